/**
 * The clock for budget renewal and expiry. A wrong wall clock must not renew a budget or reopen an expired
 * one, because spending cannot be undone.
 */

/** If the wall clock jumps further ahead than this, renewals ignore it until a person confirms it. */
const MAX_JUMP_MS = 7 * 86_400_000;
/** The largest backward step that counts as a routine clock correction. */
const CORRECTION_MS = 3_600_000;

export interface BudgetTime {
	/** The wall clock's time. */
	readonly wallMs: number;
	/** The time used for renewals. It never goes backward or follows a large jump. */
	readonly trustedMs: number;
	/** Whether the wall clock has jumped so far ahead that a person must confirm it. */
	readonly hasJumped: boolean;
}

export class BudgetClock {
	readonly #wallMs: () => number;
	readonly #monotonicMs: () => number;
	/** The latest trusted time, with the monotonic clock's reading at that moment. */
	#seen: { readonly atMs: number; readonly monotonicMs: number };

	/**
	 * @param seenMs the latest trusted time recorded before this process started, if any
	 * @param monotonicMs a clock that is independent of the wall clock
	 */
	constructor(seenMs: number | undefined, wallMs: () => number, monotonicMs: () => number) {
		this.#wallMs = wallMs;
		this.#monotonicMs = monotonicMs;
		this.#seen = { atMs: seenMs ?? wallMs(), monotonicMs: monotonicMs() };
	}

	read(): BudgetTime {
		const wallMs = this.#wallMs();
		const monotonicMs = this.#monotonicMs();
		const { atMs } = this.#seen;
		const expectedMs = atMs + monotonicMs - this.#seen.monotonicMs;
		const hasJumped = wallMs > expectedMs + MAX_JUMP_MS;
		// If the wall clock was set back or jumped ahead, follow the monotonic clock.
		const trustedMs = hasJumped || wallMs < expectedMs - CORRECTION_MS ? expectedMs : Math.max(atMs, wallMs);
		this.#seen = { atMs: trustedMs, monotonicMs };
		return { wallMs, trustedMs, hasJumped };
	}

	/** Accepts the wall clock as correct, after a person has confirmed it. */
	confirm(): BudgetTime {
		this.#seen = { atMs: this.#wallMs(), monotonicMs: this.#monotonicMs() };
		return this.read();
	}
}
