/** Tracks the jobs to whose current round this node could not contribute, and ends those that cannot recover. */
import type { AlthingError } from "#crypto/error.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { contributionMsOf } from "#src/jobs/keys/commonKeys.ts";
import { DISK_FULL } from "../../api/diskFull.ts";
import { awaitsRemedy } from "../runs/failures.ts";

/** The number of phases within which the others finish a round without this node, if they can. */
const PHASES = 6;
/** The number of failed attempts that shows the same sooner. */
const ATTEMPTS = 3;

interface Withdrawal {
	readonly error: AlthingError;
	readonly round?: number | undefined;
	sinceMs: number;
	failedAttempts: number;
}

export class Withdrawals {
	readonly #byJob = new Map<string, Withdrawal>();

	/** Notes why this node has no contribution. A repetition does not start the count again. */
	note(jobId: string, cause: Pick<Withdrawal, "error" | "round">, nowMs: number): void {
		// The run is stopping, and what it still reports must not keep it from being resumed.
		if (this.lacksDisk(jobId)) return;

		const known = this.#byJob.get(jobId);
		const isRepeated = known !== undefined && known.round === cause.round && !awaitsRemedy(known.error.code);
		this.#byJob.set(
			jobId,
			isRepeated ? { ...known, ...cause } : { ...cause, sinceMs: nowMs, failedAttempts: 0 },
		);
	}

	/** Starts the wait again, because others are still working on the round. */
	noteProgress(jobId: string, nowMs: number): void {
		const known = this.#byJob.get(jobId);
		if (known !== undefined) known.sinceMs = nowMs;
	}

	noteFailedAttempt(jobId: string): void {
		const known = this.#byJob.get(jobId);
		if (known !== undefined) known.failedAttempts++;
	}

	/** Forgets a withdrawal, because the job was resumed or has ended. */
	forget(jobId: string): void {
		this.#byJob.delete(jobId);
	}

	/**
	 * Forgets a withdrawal, because the run has moved on. A pause for disk space stays: its run is stopping, and only
	 * that pause makes the job resume.
	 * @param round keeps a withdrawal from a later round, since rounds overlap
	 */
	forgetThroughRound(jobId: string, round = Infinity): void {
		if (!this.lacksDisk(jobId) && (this.#byJob.get(jobId)?.round ?? 0) <= round) this.forget(jobId);
	}

	has(jobId: string): boolean {
		return this.#byJob.has(jobId);
	}

	/** Whether more budget would help. It must not lift the refusal of a repeated round, which peers can provoke. */
	lacksBudget(jobId: string): boolean {
		const code = this.#byJob.get(jobId)?.error.code ?? "";
		return code.startsWith("budget.") && awaitsRemedy(code);
	}

	/** Whether diskPauses.ts has paused the job. A trainer's error may have the same code, but has a round. */
	lacksDisk(jobId: string): boolean {
		const known = this.#byJob.get(jobId);
		return known?.error.code === DISK_FULL && known.round === Infinity;
	}

	lacksFiles(jobId: string): boolean {
		return this.#byJob.get(jobId)?.error.code === "data.changed";
	}

	reasonOf(jobId: string): string | undefined {
		return this.#byJob.get(jobId)?.error.message;
	}

	/** Returns an error that will recur, once it is clear that the others cannot complete the round without this node. */
	failure(
		jobId: string,
		aggregation: ResolvedSpecification["aggregation"],
		nowMs: number,
	): AlthingError | undefined {
		const known = this.#byJob.get(jobId);
		if (known === undefined || awaitsRemedy(known.error.code)) return undefined;

		const roundMs = (PHASES - 1) * aggregation.phaseTimeoutMs + contributionMsOf(aggregation);
		return known.failedAttempts >= ATTEMPTS || nowMs - known.sinceMs > roundMs ? known.error : undefined;
	}
}
