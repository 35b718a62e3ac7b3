/** Restarts a waiting or failed job from its journal, while the node runs. */

import { AlthingError } from "../../crypto/error.ts";
import { isCurrentProposal } from "../../protocols/agreement/index.ts";
import type { AuditLog } from "../api/compliance/auditLog.ts";
import { isFinal } from "../api/jobs/jobEnds.ts";
import { RESTART_COMMANDS } from "../api/restartText.ts";
import { jobRemoved, removedJobs } from "../models/removedJobs.ts";
import type { JobDecisions } from "./decisions/index.ts";
import type { JobLauncher } from "./jobLauncher.ts";
import type { JobProgress } from "./jobProgress.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import type { JournalRecovery } from "./journalRecovery.ts";
import { channelOf } from "./runs/run.ts";
import { settlementOf } from "./runs/settlement.ts";
import type { JobRuntime } from "./runtime/jobRuntime.ts";
import { detectOtherVersion } from "./runtime/otherVersion.ts";
import type { SharedParts } from "./sharedParts.ts";

interface Parts extends Pick<SharedParts, "states" | "runs" | "slots" | "entries" | "withdrawals"> {
	readonly decisions: JobDecisions;
	readonly progress: JobProgress;
	readonly recovery: JournalRecovery;
	readonly launcher: JobLauncher;
	readonly mayRun: (jobId: string) => boolean;
}

/** Whether a failed job can still be resumed, if need be after a restart of the node. */
export async function isResumable(job: JobRuntime, audit: AuditLog): Promise<boolean> {
	return isCurrentProposal(job.proposal) && !isGivenUp(job) && !(await hasLostMember(job, audit));
}

function isGivenUp({ agreement }: Pick<JobRuntime, "agreement">): boolean {
	return agreement.aborted !== undefined || agreement.ownResponse?.accept === false;
}

async function hasLostMember({ jobId }: Pick<JobRuntime, "jobId">, audit: AuditLog): Promise<boolean> {
	const [ended] = await audit.latest(1, { types: ["job.ended"], job: jobId });
	return ended?.facts.code === "job.member_gone";
}

export class Resumptions {
	readonly #options: JobsOptions;
	readonly #parts: Parts;
	readonly #resuming = new Map<JobRuntime, Promise<void>>();

	constructor(options: JobsOptions, parts: Parts) {
		this.#options = options;
		this.#parts = parts;
	}

	/** Concurrent calls share one restart. */
	async resume(job: JobRuntime): Promise<void> {
		if (!this.#resuming.has(job))
			this.#resuming.set(
				job,
				this.#restart(job).finally(() => this.#resuming.delete(job)),
			);
		await this.#resuming.get(job);
	}

	async #restart(job: JobRuntime): Promise<void> {
		const { states, slots, entries, launcher, progress, decisions, withdrawals } = this.#parts;
		this.#requireResumable(job);
		const state = states.of(job.jobId);
		if (state !== "waiting" && state !== "failed") return;

		const removal = await removedJobs(this.#options.store).get(job.jobId);
		if (removal !== undefined) throw jobRemoved(job.jobId, removal);
		if (state === "failed") await this.#requireMembers(job);

		await job.pause();
		await job.settled();
		if (states.of(job.jobId) === "failed" || withdrawals.lacksDisk(job.jobId)) await this.reconcile(job);
		// The job may have started while it was halted.
		if (job.isInvolved) await entries.logStart(job);
		// The job may have been aborted in the meantime.
		this.#requireResumable(job);

		if (withdrawals.lacksDisk(job.jobId)) withdrawals.forget(job.jobId);
		const started = job.isInvolved;
		if (started && slots.enter(job, this.#options.nowMs())) {
			await launcher.takeUp(job);
			// A full disk may have paused the job before it was planned, which is when its cost is counted.
			if (withdrawals.lacksDisk(job.jobId)) await this.restoreCommitment(job);
		} else {
			job.unpause();
			await progress.setState(job, started ? "queued" : "proposed");
			await this.restoreCommitment(job);
			if (job.agreement.ownResponse === undefined) await job.guard(() => decisions.byPolicy.decide(job));
		}
	}

	/** Counts the cost of an accepted job again. Never rejects, because the job meets the same error when it starts. */
	async restoreCommitment(job: JobRuntime): Promise<void> {
		const { jobId, agreement } = job;
		if (!agreement.ownResponse?.accept || !this.#parts.mayRun(jobId)) return;

		await this.#parts.decisions.costs.restoreCommitment(job).catch((error: unknown) => {
			this.#options.log.debug({ job: jobId, err: error }, "could not plan an accepted job");
		});
	}

	/** @throws AlthingError `job.ended` if the job failed because a member is gone for good */
	async #requireMembers({ jobId }: JobRuntime): Promise<void> {
		if (!(await hasLostMember({ jobId }, this.#options.store.audit))) return;

		const message = `job ${jobId} cannot be resumed. ${this.#parts.states.reasonOf(jobId)}`;
		throw new AlthingError("job.ended", message, { job: jobId, state: "failed" });
	}

	/** Settles a stopped job's charges, and completes the records of a round that was certified just before it stopped. */
	async reconcile(job: JobRuntime): Promise<void> {
		const { runs, launcher, recovery } = this.#parts;
		const { jobId, spec, participants = [] } = job;
		const kind = runs.of(spec);
		const written = await launcher.recordsOf(channelOf(kind, jobId));
		if (written.length > 0)
			await recovery.recoverJob(jobId, kind, written, { ...settlementOf(spec), spec, participants });
	}

	/** @throws AlthingError `job.ended` */
	#requireResumable({ jobId, proposal, agreement, needsRestart }: JobRuntime): void {
		const state = this.#parts.states.of(jobId);
		const facts = { job: jobId, state };
		if (isFinal(state) || isGivenUp({ agreement }))
			throw new AlthingError(
				"job.ended",
				`job ${jobId} is ${state} and cannot be resumed. Submit a new job instead`,
				facts,
			);
		const otherVersion = detectOtherVersion(proposal);
		if (otherVersion !== undefined) throw new AlthingError("job.ended", otherVersion.message, facts);
		if (needsRestart)
			throw new AlthingError(
				"job.ended",
				`job ${jobId} must be restored from the journal. Restart the node (${RESTART_COMMANDS}), then resume it`,
				facts,
			);
	}
}
