/** Connects the parts that run the jobs of one federation, starts them from the journal, and stops them. */

import { StudyTrials } from "./admission/studyTrials.ts";
import { connectDecisions } from "./decisions/index.ts";
import { DiskPauses } from "./diskPauses.ts";
import { HeldStudies } from "./heldStudies.ts";
import { JobClosing } from "./jobClosing.ts";
import { JobDrafts } from "./jobDrafts.ts";
import { JobLauncher } from "./jobLauncher.ts";
import { routeMessages } from "./jobMessages.ts";
import { JobProgress } from "./jobProgress.ts";
import { JobReports } from "./jobReports.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import { JobWatch } from "./jobWatch.ts";
import { JournalRecovery } from "./journalRecovery.ts";
import { Proposals } from "./proposals.ts";
import { restoreJobs } from "./restoreJobs.ts";
import { Resumptions } from "./resumptions.ts";
import { exactResultsBefore, otherExactJobs } from "./runtime/exactResults.ts";
import type { JobRuntime } from "./runtime/jobRuntime.ts";
import { openSharedParts, type SharedParts } from "./sharedParts.ts";
import { ShownStudies } from "./shownStudies.ts";
import { StandingShares } from "./standingShares.ts";

export type JobParts = Readonly<Awaited<ReturnType<typeof assembleJobs>>>;

/** Restores the journal's jobs that are not closed, and starts to receive messages. */
export async function assembleJobs(options: JobsOptions) {
	const restored = Promise.withResolvers<void>();
	const parts = connectParts(options, await openSharedParts(options), restored.promise);
	const { known, states, launcher, resumptions, watch } = parts;
	const unsubscribes = [() => parts.clock.stop(), parts.diskPauses.start()];

	const { models, errors: unrecovered } = await parts.recovery.recover();
	await parts.work.deleteFilesOfEnded((jobId) => states.hasEnded(jobId));
	await restoreJobs(options, {
		...parts,
		unrecovered,
		take(proposal, records) {
			const job = launcher.open(proposal, records);
			const model = models.get(job.jobId);
			if (model !== undefined) void job.guard(() => parts.progress.recoverModel(job, model));
			return job;
		},
		listen: () => unsubscribes.push(...routeMessages(options, parts), watch.start()),
	});

	// Planning the accepted jobs takes time, so new releases wait for their costs and the node's start does not.
	const restoring = known.all().map((job) => resumptions.restoreCommitment(job));
	options.budgets.commitments.awaitRestoring(Promise.all(restoring));
	restored.resolve();

	async function stop(): Promise<void> {
		parts.shutdown.begin();
		for (const unsubscribe of unsubscribes) unsubscribe();
		parts.startBeacons.stop();
		parts.trials.stop();
		await Promise.all([parts.held.settled(), parts.closing.settled()]);
		await Promise.all(known.all().map((job) => job.stop()));
		await parts.progress.settled();
		await Promise.all([parts.proposals.settled(), parts.shares.settled()]);
	}
	return { ...parts, stop };
}

/** A part calls the later ones only through the callbacks that it is given here. */
function connectParts(options: JobsOptions, shared: SharedParts, restored: Promise<void>) {
	const { known, states, shutdown } = shared;

	function mayRun(jobId: string): boolean {
		const job = known.get(jobId);
		if (job === undefined || shutdown.hasBegun || states.hasEnded(jobId)) return false;
		return job.participates || job.agreement.isOpen;
	}

	/** Gives the job's slot to the next job, and prunes its submitter's ended proposals. */
	function onEnded(job: JobRuntime): void {
		if (job.agreement.started === undefined) proposals.offerAgain(job);
		launcher.admitNext();
		shares.settleEnded();
		if (job.agreement.started === undefined || !job.participates) void shares.reconsiderStudies();
		held.advance(job);
		proposals.prune(job.proposal.submitter);
	}

	const trials = new StudyTrials(
		{ ...options, notes: shared.notes, starting: shared.starting },
		(job) => otherExactJobs(job, ...known.exactJobs()),
		restored,
	);
	const diskPauses: DiskPauses = new DiskPauses(options, {
		...shared,
		setWaiting: (job, reason) => progress.setState(job, "waiting", reason),
	});
	const progress: JobProgress = new JobProgress(options, {
		...shared,
		diskPauses,
		requireResult: (job) => reports.requireResult(job),
		onProposed: (job) => proposals.answer(job),
		onEnded,
	});
	const decisions = connectDecisions(options, {
		...shared,
		trials,
		progress,
		exactResults: (job) => exactResultsBefore(job, ...known.exactJobs()),
		mayRun,
	});
	const core = { ...shared, trials, diskPauses, progress, decisions };

	const studies: ShownStudies = new ShownStudies(options, { ...core, open: (jobId) => closing.open(jobId) });
	const reports = new JobReports(options, { ...core, studies });
	const drafts = new JobDrafts(options, core);
	const recovery = new JournalRecovery(options, core);
	const shares = new StandingShares(options, core);
	const launcher: JobLauncher = new JobLauncher(options, {
		...core,
		onStarted: (job) => proposals.offerAgain(job),
		onAgreement: (job) => held.advance(job),
	});
	const held: HeldStudies = new HeldStudies(options, { ...core, launcher }, restored);
	const proposals = new Proposals(options, { ...core, launcher });
	const resumptions = new Resumptions(options, { ...core, launcher, recovery, mayRun });
	const closing = new JobClosing(options, { ...core, launcher, reports, resumptions });
	const watch = new JobWatch(options, { ...core, launcher, resumptions, shares, closing, held });
	return {
		...core,
		reports,
		drafts,
		recovery,
		shares,
		launcher,
		proposals,
		resumptions,
		closing,
		watch,
		held,
	};
}
