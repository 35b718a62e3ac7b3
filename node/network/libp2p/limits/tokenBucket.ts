/**
 * A token bucket that allows `rate` units per second with bursts up to `burst`. The caller passes the time in
 * milliseconds.
 */
export class TokenBucket {
	readonly #ratePerMs: number;
	readonly #burst: number;
	#level: number;
	#atMs: number;

	constructor(ratePerSecond: number, burst: number, nowMs: number) {
		this.#ratePerMs = ratePerSecond / 1000;
		this.#burst = burst;
		this.#level = burst;
		this.#atMs = nowMs;
	}

	/** Consumes `units` if they are available, and returns whether they were. */
	take(units: number, nowMs: number): boolean {
		this.#refill(nowMs);
		if (this.#level < units) return false;
		this.#level -= units;
		return true;
	}

	/**
	 * Consumes `units`, going into debt if necessary, and returns the milliseconds that the caller must wait.
	 */
	reserve(units: number, nowMs: number): number {
		this.#refill(nowMs);
		this.#level -= units;
		return this.#level >= 0 ? 0 : Math.ceil(-this.#level / this.#ratePerMs);
	}

	#refill(nowMs: number): void {
		this.#level = Math.min(this.#burst, this.#level + (nowMs - this.#atMs) * this.#ratePerMs);
		this.#atMs = nowMs;
	}
}
