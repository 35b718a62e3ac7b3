/**
 * Schedules the jobs that have updates for MLflow. Each job backs off independently, so none blocks another.
 * Only the server's `Retry-After` pauses them all.
 */

const FIRST_RETRY_MS = 1000;
const LONGEST_RETRY_MS = 300_000;

export class Backlog {
	/** The waiting jobs, in queue order. */
	readonly #waiting = new Set<string>();
	readonly #pauses = new Map<string, { readonly untilMs: number; readonly retryMs: number }>();
	#allPausedUntilMs = 0;

	/** Queues a job without ending its current pause. */
	add(job: string): void {
		this.#waiting.add(job);
	}

	has(job: string): boolean {
		return this.#waiting.has(job);
	}

	/**
	 * Removes and returns the first job that is due. Otherwise returns the time until one is, or Infinity if
	 * none is waiting.
	 */
	take(nowMs: number): { job: string } | { waitMs: number } {
		let waitMs = Number.POSITIVE_INFINITY;
		for (const job of this.#waiting) {
			waitMs = Math.min(
				waitMs,
				Math.max(this.#pauses.get(job)?.untilMs ?? 0, this.#allPausedUntilMs) - nowMs,
			);
			if (waitMs > 0) continue;
			this.#waiting.delete(job);
			return { job };
		}
		return { waitMs };
	}

	/** Records a success. The job's next changes are batched until `untilMs`. */
	succeeded(job: string, untilMs: number): void {
		this.#pauses.set(job, { untilMs, retryMs: FIRST_RETRY_MS });
	}

	/** @param retryAfterMs how long the server asked for no requests */
	failed(job: string, nowMs: number, retryAfterMs = 0): void {
		this.#allPausedUntilMs = nowMs + retryAfterMs;
		const retryMs = this.#pauses.get(job)?.retryMs ?? FIRST_RETRY_MS;
		this.#pauses.set(job, { untilMs: nowMs + retryMs, retryMs: Math.min(LONGEST_RETRY_MS, 2 * retryMs) });
		this.#waiting.add(job);
	}

	endPauses(): void {
		this.#pauses.clear();
		this.#allPausedUntilMs = 0;
	}
}
