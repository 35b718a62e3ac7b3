/** Token-bucket rate limiting with one bucket per key, so that one caller cannot exhaust another's limit. */
import type { Clock } from "../api/clock.ts";

export interface RateLimit {
	/** The maximum number of requests in a burst. */
	readonly burst: number;
	/** The sustained number of requests per second. */
	readonly perSecond: number;
}

export class RateLimiter {
	readonly #limit: RateLimit;
	readonly #clock: Clock;
	readonly #buckets = new Map<string, { level: number; atMs: number }>();

	constructor(limit: RateLimit, clock: Clock) {
		this.#limit = limit;
		this.#clock = clock;
	}

	/** Counts one request. Returns 0 if it is allowed, or else the seconds to wait, rounded up. */
	take(key: string): number {
		const nowMs = this.#clock.nowMs();
		const bucket = this.#buckets.get(key) ?? { level: this.#limit.burst, atMs: nowMs };
		// A clock that moves backward must not drain the bucket.
		const elapsedSeconds = Math.max(0, nowMs - bucket.atMs) / 1000;
		const level = Math.min(this.#limit.burst, bucket.level + elapsedSeconds * this.#limit.perSecond);
		const granted = level >= 1;
		this.#buckets.set(key, { level: granted ? level - 1 : level, atMs: nowMs });
		return granted ? 0 : Math.ceil((1 - level) / this.#limit.perSecond);
	}
}
