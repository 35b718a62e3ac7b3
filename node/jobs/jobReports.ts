/** Builds the RPC's views of a job: its summary, details, live status and rounds. */
import { traitsOf } from "../../src/catalog/techniques.ts";
import { excessNotice, mayExceed } from "../../src/privacy/budget/excess.ts";
import type { JobService } from "../api/jobs/jobService.ts";
import type { JobStatus } from "../api/jobs/jobStatus.ts";
import type { JobDetail, JobState, JobSummary } from "../api/jobs/jobs.ts";
import type { JobDecisions } from "./jobDecisions.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import type { AttendedClock } from "./runtime/attendedClock.ts";
import type { JobRuntime } from "./runtime/jobRuntime.ts";
import type { JobSlots } from "./runtime/jobSlots.ts";
import type { JobStates } from "./state/jobStates.ts";
import type { MemberAnswers } from "./state/memberAnswers.ts";
import type { RoundHistory } from "./state/roundHistory.ts";
import type { CoordinatorWaits } from "./status/coordinatorWaits.ts";
import { jobNow } from "./status/jobNow.ts";
import { detailOf, noticesOf, splitRounds, summaryOf } from "./status/jobViews.ts";

interface Parts {
	readonly history: RoundHistory;
	readonly states: JobStates;
	readonly answers: MemberAnswers;
	readonly decisions: JobDecisions;
	readonly waits: CoordinatorWaits;
	readonly slots: JobSlots;
	readonly clock: AttendedClock;
}

export class JobReports {
	readonly #options: JobsOptions;
	readonly #parts: Parts;

	constructor(options: JobsOptions, parts: Parts) {
		this.#options = options;
		this.#parts = parts;
	}

	async show(job: JobRuntime): Promise<JobDetail> {
		await job.wake();
		const { state } = await this.summary(job);
		const known = {
			history: await this.#parts.history.of(job.jobId),
			answers: await this.#parts.answers.of(job),
			peers: this.#options.network.peers(),
		};
		const here = await this.#parts.decisions.outlook(job);
		const excess = await this.#excess(job, state, known.history.at(-1)?.epsilonSpent ?? 0);
		const notices = [
			...noticesOf(job.spec, this.#options.datasets.get(job.spec.data.set)),
			...(excess === undefined ? [] : [excess]),
		];
		const summary = await this.summary(job);
		// A job that has ended meanwhile would be shown without its last round.
		if (summary.state !== state) return this.show(job);
		return {
			...summary,
			...detailOf(job, known),
			...(here === undefined ? {} : { here }),
			...(notices.length === 0 ? {} : { notices }),
		};
	}

	/**
	 * Returns the notice for a job that exceeds its epsilon. A waiting or failed job may have charges after its
	 * last round. A running job is judged by that round, because accounting is too slow to repeat on every
	 * call.
	 */
	async #excess(
		{ jobId, spec }: JobRuntime,
		state: JobState,
		byLastRound: number,
	): Promise<string | undefined> {
		const { budgets } = this.#options;
		const { promise } = traitsOf(spec);
		if (promise === undefined) return undefined;
		const asksLedger = state !== "running" && mayExceed(budgets.ledger.history(jobId));
		const spent = asksLedger ? await budgets.spentBy(spec.data.set, jobId, promise) : byLastRound;
		return excessNotice(spent, promise.epsilon);
	}

	async status(job: JobRuntime): Promise<JobStatus> {
		const {
			self: { peer: self },
			network,
		} = this.#options;
		const answers = await this.#parts.answers.of(job);
		const wait = await this.#parts.waits.of(job, this.#parts.clock.nowMs());
		const summary = await this.summary(job);
		if (this.#parts.states.hasEnded(job.jobId)) return summary;
		const connected = new Set([self, ...network.peers().flatMap((one) => (one.connected ? [one.peer] : []))]);
		const known = {
			self,
			connected,
			answers,
			wait,
			queue: this.#parts.slots.queue,
			nowMs: this.#parts.clock.nowMs(),
		};
		return { ...summary, now: jobNow(job, known) };
	}

	async rounds({ jobId, spec }: JobRuntime, first: number): ReturnType<JobService["rounds"]> {
		const rounds = splitRounds(spec, await this.#parts.history.from(jobId, first));
		return { ...rounds, ownFigures: traitsOf(spec).localMetrics === true };
	}

	async summary(job: JobRuntime): Promise<JobSummary> {
		const roundsOver = job.run === undefined ? await this.#parts.history.roundsOver(job.jobId) : 0;
		return summaryOf(job, this.#parts.states, roundsOver);
	}
}
