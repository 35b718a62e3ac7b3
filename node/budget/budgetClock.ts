/**
 * The time by which budgets are renewed and expire. A clock that was set wrong must not renew a budget, nor open one
 * again that has expired: neither could be taken back.
 */

/** Further ahead of what this node has seen, the wall clock counts for no renewal before somebody confirms it. */
export const MAX_JUMP_MS = 7 * 86_400_000;
/** Clocks are corrected by so much now and then. */
const CORRECTION_MS = 3_600_000;

export interface BudgetTime {
	/** What the wall clock says. */
	readonly wallMs: number;
	/** What renewals go by: it never goes back, and does not follow a large jump. */
	readonly trustedMs: number;
	/** Whether the wall clock is so far ahead that a person has to confirm it. */
	readonly hasJumped: boolean;
}

export class BudgetClock {
	readonly #wallMs: () => number;
	readonly #monotonicMs: () => number;
	/** The latest time that counted, and when that was by the monotonic clock. */
	#seen: { readonly atMs: number; readonly monotonicMs: number };

	/**
	 * @param seenMs the latest time that counted before this process; undefined where none was written down
	 * @param monotonicMs runs with the process, whatever the wall clock is set to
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
		// Set back, or not to be followed: time goes on as the process runs.
		const trustedMs = hasJumped || wallMs < expectedMs - CORRECTION_MS ? expectedMs : Math.max(atMs, wallMs);
		this.#seen = { atMs: trustedMs, monotonicMs };
		return { wallMs, trustedMs, hasJumped };
	}

	/** Somebody says that the wall clock is right. */
	confirm(): BudgetTime {
		this.#seen = { atMs: this.#wallMs(), monotonicMs: this.#monotonicMs() };
		return this.read();
	}
}
