/**
 * A protocol clock that pauses while the event loop is blocked or the machine is asleep. A peer counts as
 * silent only while this node is listening. Otherwise a busy node would suspect every coordinator as soon as
 * it caught up with its messages.
 */

/** The sampling interval. One sample advances the clock by at most three intervals. */
const LOOK_MS = 100;
const MAX_PER_LOOK_MS = 3 * LOOK_MS;

export class AttendedClock {
	readonly #wallMs: () => number;
	#attendedMs = 0;
	#lookedMs: number;
	#mostPerLookMs = MAX_PER_LOOK_MS;
	#timer: NodeJS.Timeout | undefined;

	/** @param wallMs a monotonic clock; default `performance.now` */
	constructor(wallMs: () => number = () => performance.now()) {
		this.#wallMs = wallMs;
		this.#lookedMs = wallMs();
	}

	start(): void {
		if (this.#timer !== undefined) return;
		this.look();
		this.#mostPerLookMs = MAX_PER_LOOK_MS;
		this.#timer = setInterval(() => this.look(), LOOK_MS).unref();
	}

	/** Stops sampling. Until the next start, the clock follows the wall clock and sets no timer. */
	stop(): void {
		this.look();
		this.#mostPerLookMs = Number.POSITIVE_INFINITY;
		clearInterval(this.#timer);
		this.#timer = undefined;
	}

	/** Returns the elapsed responsive time in milliseconds. Monotonic. */
	nowMs(): number {
		return this.#attendedMs + Math.min(this.#mostPerLookMs, this.#wallMs() - this.#lookedMs);
	}

	/** Takes a sample: the event loop is responsive. */
	look(): void {
		this.#attendedMs = this.nowMs();
		this.#lookedMs = this.#wallMs();
	}
}
