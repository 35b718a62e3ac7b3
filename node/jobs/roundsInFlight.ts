/** Graceful shutdown: lets each job finish its current round, and keeps it out of the next. */
import { traitsOf } from "../../src/catalog/techniques.ts";
import type { Logger } from "../logging/logger.ts";
import type { JobRuntime } from "./runtime/jobRuntime.ts";
import type { JobStates } from "./state/jobStates.ts";

/** The polling interval for changes that emit no job event, such as an abort or a lost connection. */
const CHECK_MS = 100;

/**
 * A job stops once its round's sum is unmasked and applied. It does not wait for the certificate, which is
 * the next round's decision. By then this node would have paid for another sum that needs its shares.
 */
export class RoundsInFlight {
	readonly #states: Pick<JobStates, "of" | "isRunning">;
	readonly #log: Logger;
	readonly #rounds = new Map<JobRuntime, number>();
	readonly #over = Promise.withResolvers<void>();

	constructor(jobs: Iterable<JobRuntime>, states: Pick<JobStates, "of" | "isRunning">, log: Logger) {
		this.#log = log;
		this.#states = states;
		for (const job of jobs) if (states.isRunning(job.jobId)) this.#rounds.set(job, roundOf(job.run));
	}

	/**
	 * Resolves when all rounds have ended, or at the deadline.
	 * @returns the ids of the jobs that are still in a round
	 */
	async finish(deadlineMs: number): Promise<string[]> {
		const checkAll = () => {
			for (const job of this.#rounds.keys()) this.check(job);
			if (this.#rounds.size === 0) this.#over.resolve();
		};
		const checks = setInterval(checkAll, CHECK_MS);
		const deadline = setTimeout(this.#over.resolve, deadlineMs);
		checkAll();
		await this.#over.promise;
		clearInterval(checks);
		clearTimeout(deadline);
		return [...this.#rounds.keys()].map(({ jobId }) => jobId);
	}

	/** Call on each job event, so that the job stops before the next round is charged. */
	check(job: JobRuntime): void {
		const round = this.#rounds.get(job);
		if (round === undefined || this.#isInFlight(job, round)) return;
		this.#rounds.delete(job);
		// A completed job keeps answering the others.
		if (!this.#states.isRunning(job.jobId)) return;
		this.#log.info({ job: job.jobId, roundsApplied: roundOf(job.run) }, "job drained");
		// Stopping the job waits for this pause, and reports its failure.
		job.pause().catch(() => undefined);
	}

	/** A job that is `waiting` may wait for days. After the last round only the final evaluation and the closing decision are left. */
	#isInFlight({ jobId, run, spec }: JobRuntime, round: number): boolean {
		if (run === undefined || this.#states.of(jobId) !== "running") return false;
		return roundOf(run) <= round || roundOf(run) >= traitsOf(spec).rounds;
	}
}

function roundOf(run: JobRuntime["run"]): number {
	return run?.roundInFlight ?? run?.round ?? 0;
}
