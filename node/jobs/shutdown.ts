/** Graceful shutdown: starts no new work, lets each job finish its current round, and keeps it out of the next. */
import { AlthingError } from "../../crypto/error.ts";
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
export class Shutdown {
	readonly #states: Pick<JobStates, "of" | "isRunning">;
	readonly #log: Logger;
	readonly #rounds = new Map<JobRuntime, number>();
	#hasBegun = false;

	constructor(states: Pick<JobStates, "of" | "isRunning">, log: Logger) {
		this.#log = log;
		this.#states = states;
	}

	get hasBegun(): boolean {
		return this.#hasBegun;
	}

	begin(): void {
		this.#hasBegun = true;
	}

	/** @throws AlthingError `rpc.stopping` once the shutdown has begun */
	refuseNewJobs(): void {
		if (!this.#hasBegun) return;
		throw new AlthingError(
			"rpc.stopping",
			"The node is shutting down and cannot start a job. Try again after it restarts.",
		);
	}

	/**
	 * Begins the shutdown. Resolves when the current rounds have ended, or at the deadline.
	 * @returns the ids of the jobs that are still in a round
	 */
	async drain(jobs: readonly JobRuntime[], deadlineMs: number): Promise<string[]> {
		this.begin();
		// No round needs a job's recipient.
		for (const job of jobs)
			if (this.#states.isRunning(job.jobId) && !job.isRecipient) this.#rounds.set(job, roundOf(job.run));

		const over = Promise.withResolvers<void>();
		const checkAll = () => {
			for (const job of this.#rounds.keys()) this.check(job);
			if (this.#rounds.size === 0) over.resolve();
		};
		const checks = setInterval(checkAll, CHECK_MS);
		const deadline = setTimeout(over.resolve, deadlineMs);
		checkAll();
		await over.promise;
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
