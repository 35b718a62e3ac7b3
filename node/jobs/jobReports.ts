/** Builds the RPC's views of a job: its summary, details, live status and rounds. */

import { hasCode } from "../../crypto/error.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import { excessNotice, mayExceed } from "../../src/privacy/budget/excess.ts";
import type { Caller } from "../api/call.ts";
import { JOB_TRAINER_ERROR_EVENT } from "../api/eventTypes.ts";
import type { JobService } from "../api/jobs/jobService.ts";
import type { JobStatus } from "../api/jobs/jobStatus.ts";
import type { JobDetail, JobSummary } from "../api/jobs/jobs.ts";
import { spentNotices } from "../data/deliveries/selection.ts";
import { findJobVersion } from "../store/auditLog/jobVersion.ts";
import { outdatedMembers } from "./admission/upgrades.ts";
import type { JobDecisions } from "./decisions/index.ts";
import type { JobProgress } from "./jobProgress.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import { jobErrorOf } from "./runs/failures.ts";
import { organizationOf } from "./runs/jobEvents.ts";
import type { JobRuntime } from "./runtime/jobRuntime.ts";
import type { SharedParts } from "./sharedParts.ts";
import type { ShownStudies } from "./shownStudies.ts";
import {
	type RecordedStatement,
	recordedStatement,
	withRecordedStatement,
} from "./status/approvedStatement.ts";
import { earlierCharterNotices } from "./status/charterNotices.ts";
import { awaitedDecisions, jobNow } from "./status/jobNow.ts";
import { JobPeople } from "./status/jobPeople.ts";
import {
	detailOf,
	detailWithResult,
	noticesOf,
	splitRounds,
	summaryOf,
	withKnownEpsilon,
} from "./status/jobViews.ts";
import { describeRefusals } from "./status/linkNotices.ts";
import { lostFilesOf } from "./status/lostFiles.ts";
import { describeOmittedRounds } from "./tasks/hardLimit.ts";

interface Parts
	extends Pick<
		SharedParts,
		| "absences"
		| "history"
		| "states"
		| "answers"
		| "waits"
		| "slots"
		| "clock"
		| "withdrawals"
		| "code"
		| "trainerErrors"
		| "splits"
	> {
	readonly decisions: JobDecisions;
	readonly studies: ShownStudies;
	readonly progress: Pick<JobProgress, "shortfall" | "ownHindrance" | "queuedElsewhere">;
}

export class JobReports {
	readonly #options: JobsOptions;
	readonly #parts: Parts;
	readonly #people: JobPeople;
	readonly #statements = new WeakMap<JobRuntime, RecordedStatement>();

	constructor(options: JobsOptions, parts: Parts) {
		this.#options = options;
		this.#parts = parts;
		this.#people = new JobPeople(options.store.audit);
	}

	async show(job: JobRuntime, caller?: Caller): Promise<JobDetail> {
		return this.#withLostFiles(await this.#withStatement(await this.#detail(job), job), job, caller);
	}

	/** Only a job that an earlier process knew, and that can no longer be approved, may have another statement on record. */
	async #withStatement(detail: JobDetail, job: JobRuntime): Promise<JobDetail> {
		const isUndecided = job.agreement.ownResponse === undefined && job.agreement.isOpen;
		if (isUndecided || job.arrivedMs !== undefined) return detail;

		const recorded =
			this.#statements.get(job) ?? (await recordedStatement(this.#options.store.audit, detail));
		// A decision's entry is durable a moment after the decision.
		if (this.#parts.states.hasEnded(job.jobId)) this.#statements.set(job, recorded);
		return withRecordedStatement(detail, recorded);
	}

	async status(job: JobRuntime, caller?: Caller): Promise<JobStatus> {
		return this.#withLostFiles(await this.#status(job), job, caller);
	}

	/** Names the files that a job lacks, to the operator alone. The stored reason has no paths. */
	async #withLostFiles<View extends JobSummary>(view: View, job: JobRuntime, caller?: Caller): Promise<View> {
		const lacksFiles =
			this.#parts.withdrawals.lacksFiles(job.jobId) || hasCode(job.lastError, "data.changed");
		if (!lacksFiles || caller?.role !== "admin" || view.reason === undefined) return view;
		const files = await lostFilesOf(this.#options.datasets, job);
		return files === undefined ? view : { ...view, reason: `${files}. ${view.reason}` };
	}

	async #detail(job: JobRuntime): Promise<JobDetail> {
		await job.wake();
		const { state } = await this.summary(job);
		const known = await this.#known(job);
		const { self, datasets } = this.#options;
		const pinned = known.answers.get(self.peer)?.accept ? datasets.deliveries.rangeOf(job.jobId) : undefined;
		const {
			here,
			notices: foreseen = [],
			deliveries = pinned,
			ring,
		} = (await this.#parts.decisions.outlook.describe(job)) ?? {};
		const excess = known.earlierVersion && (await this.#excess(job, known.history.at(-1)?.epsilonSpent ?? 0));
		const omission = describeOmittedRounds(job, this.#options.budgets.ledger);
		const split = this.#parts.splits.find(job);
		const trainerErrors = this.#parts.trainerErrors.notices(job);
		const codedNotices = [
			...trainerErrors.map((message) => ({ code: JOB_TRAINER_ERROR_EVENT, message })),
			...(excess === undefined ? [] : [{ code: "job.epsilon_exceeded", message: excess }]),
			...(omission === undefined ? [] : [{ code: "job.records_omitted", message: omission }]),
		];
		const notices = [
			...(split === undefined ? [] : [split.notice]),
			...(here === undefined ? [] : this.#charterNotices(job)),
			...noticesOf(job.spec, this.#options.datasets.get(job.spec.data.set)),
			...foreseen,
			...trainerErrors,
			...spentNotices(job.spec.data.set, deliveries),
			...(this.#parts.states.hasEnded(job.jobId) ? [] : this.#upgradeNotices(job)),
			...(excess === undefined ? [] : [excess]),
			...(omission === undefined ? [] : [omission]),
		];
		const people = await this.#people.of(job);
		const summary = await this.summary(job);
		// A job that has ended meanwhile would be shown without its last round.
		if (summary.state !== state) return this.#detail(job);

		if (state === "completed" && job.lastError !== undefined)
			notices.push(`The result may be incomplete. ${jobErrorOf(job.lastError).message}`);
		let detail: ReturnType<typeof detailOf>;
		try {
			detail = await detailWithResult(job, known, this.#parts.studies);
		} catch (error) {
			this.#options.log.error({ job: job.jobId, err: error }, "could not present the job's result");
			detail = detailOf(job, known);
			notices.push(`The result cannot be shown. ${jobErrorOf(error).message}`);
		}
		return {
			...summary,
			...(ring && { ring }),
			...detail,
			...people,
			...(deliveries && { deliveries }),
			...(split && { resultSplit: split.view }),
			...(here === undefined ? {} : { here }),
			...(notices.length === 0 ? {} : { notices }),
			...(codedNotices.length === 0 ? {} : { codedNotices }),
		};
	}

	/** Throws the technique's error if a finished job's result cannot be presented. */
	async requireResult(job: JobRuntime): Promise<void> {
		await detailWithResult(job, await this.#known(job));
	}

	async #known(job: JobRuntime): Promise<Parameters<typeof detailOf>[1]> {
		return {
			hasEnded: this.#parts.states.hasEnded(job.jobId),
			history: (await this.#parts.history.of(job.jobId)).map((round) => withKnownEpsilon(job, round)),
			answers: await this.#parts.answers.of(job),
			peers: this.#options.network.peers(),
			earlierVersion: await this.#findVersion(job),
		};
	}

	#findVersion({ jobId, proposal }: JobRuntime): Promise<string | undefined> {
		return findJobVersion(this.#options.store.audit, jobId, proposal.createdAt);
	}

	/** Returns the notice for an earlier version's job that exceeded its epsilon. It may have charges after its last round. */
	async #excess({ jobId, spec }: JobRuntime, byLastRound: number): Promise<string | undefined> {
		const { budgets } = this.#options;
		const { promise } = traitsOf(spec);
		if (promise === undefined) return undefined;
		const asksLedger = mayExceed(budgets.ledger.history(jobId));
		const spent = asksLedger ? await budgets.spentBy(spec.data.set, jobId, promise) : byLastRound;
		return excessNotice(spent, promise.epsilon);
	}

	async #status(job: JobRuntime): Promise<JobStatus> {
		const {
			self: { peer: self },
			network,
		} = this.#options;
		const answers = await this.#parts.answers.of(job);
		const wait = await this.#parts.waits.of(job, this.#parts.clock.nowMs());
		const summary = await this.summary(job);
		if (this.#parts.states.hasEnded(job.jobId)) return summary;
		const connected = new Set([self, ...network.peers().flatMap((one) => (one.connected ? [one.peer] : []))]);
		const absences = [...this.#parts.absences.of(job)];
		const lackingDisk = absences.flatMap(([peer, absence]) => (absence === "disk_full" ? peer : []));
		if (this.#options.store.space.isStalled) lackingDisk.push(self);
		const known = {
			self,
			connected,
			lackingDisk,
			answers,
			isLeftToPerson: this.#parts.decisions.byPolicy.isLeftToPerson(job),
			wait,
			queue: this.#parts.slots.queue,
			shortfall:
				this.#parts.progress.shortfall(job) ??
				this.#parts.progress.ownHindrance(job) ??
				this.#parts.progress.queuedElsewhere(job),
			nowMs: this.#parts.clock.nowMs(),
		};
		const now = jobNow(job, known);
		if (now === undefined) return { ...summary, now };

		const split = this.#parts.splits.find(job);
		const loading = this.#parts.code.notice(job);
		const cause = loading === undefined ? now.cause : { code: "trainer" as const, members: [self] };
		const sentences = [
			loading ?? now.message,
			...(split?.isOpen ? [split.notice] : []),
			...this.#upgradeNotices(job),
			...describeRefusals(job.charter, network.peers()),
		];
		return { ...summary, now: { ...now, cause, message: sentences.join(" ") } };
	}

	/** Names the members whose builds keep them out of the job. */
	#upgradeNotices({ spec, charter }: JobRuntime): string[] {
		return outdatedMembers(spec, charter, this.#options.network).map(({ message }) => message);
	}

	async rounds(job: JobRuntime, first: number): ReturnType<JobService["rounds"]> {
		const { jobId, spec } = job;
		const stored = await this.#parts.history.from(jobId, first);
		const rounds = splitRounds(
			spec,
			stored.map((round) => withKnownEpsilon(job, round)),
			await this.#findVersion(job),
		);
		return { ...rounds, ownFigures: traitsOf(spec).localMetrics === true };
	}

	async summary(job: JobRuntime): Promise<JobSummary> {
		const roundsOver = job.run === undefined ? await this.#parts.history.roundsOver(job.jobId) : 0;
		const answers = this.#parts.states.of(job.jobId) === "proposed" && (await this.#parts.answers.of(job));
		const summary = summaryOf(job, this.#parts.states, roundsOver);
		if (!answers || summary.state !== "proposed") return summary;

		const loading = this.#parts.code.notice(job);
		return {
			...summary,
			...(loading !== undefined && { reason: loading }),
			awaited: awaitedDecisions(job, answers).map((peer) => organizationOf(job.charter, peer)),
			...(job.expiryMs !== undefined && { expiresAt: new Date(job.expiryMs).toISOString() }),
		};
	}

	#charterNotices(job: JobRuntime): string[] {
		const { charter, unconfirmed } = this.#options;
		const warning = unconfirmed?.();
		return [...(warning === undefined ? [] : [warning]), ...earlierCharterNotices(job.charter, charter())];
	}
}
