/** Timeouts and retransmission for one consensus instance. */
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Decision, DecisionSink } from "./decision.ts";

export interface PaceOptions {
	/** How long a leader that inherits a notarized value waits for its decision, which is usually on its way. */
	readonly pauseMs: number;
	/**
	 * Whether the iteration has timed out. `factor` doubles with each local timeout, so that the limit
	 * eventually exceeds any network delay.
	 * @param elapsedMs since this member entered the iteration or {@link Pace.wake} was called
	 */
	readonly isOver: (elapsedMs: number, factor: number) => boolean;
	/** The number of timeouts before a restart. Defaults to 0. */
	readonly lostBefore?: number | undefined;
	/** Returns the peers to which all statements are gossiped. By default retransmissions go to the leaders. */
	readonly passesOnTo?: (() => readonly PeerId[]) | undefined;
}

const FIRST_REPETITION_MS = 1000;
const SLOWEST_REPETITION_MS = 30_000;
/** 2^20 times the initial timeout is longer than any absence. */
const MAX_DOUBLINGS = 20;

export class Pace {
	readonly #options: PaceOptions;
	#iteration = -1;
	#sinceMs = 0;
	#repeatedMs = 0;
	#repeatMs = FIRST_REPETITION_MS;
	#doublings: number;

	constructor(options: PaceOptions) {
		this.#options = options;
		this.#doublings = Math.min(MAX_DOUBLINGS, options.lostBefore ?? 0);
	}

	/** Restarts the timeout, because there is something to decide or progress was made. */
	wake(nowMs: number): void {
		this.#sinceMs = nowMs;
	}

	/** Call about four times a second while the decision is open. */
	tick(decision: Decision, out: DecisionSink, nowMs: number): void {
		if (decision.certificate !== undefined) return;
		if (decision.iteration !== this.#iteration) this.#enter(decision.iteration, nowMs);
		const elapsedMs = nowMs - this.#sinceMs;
		if (elapsedMs >= this.#options.pauseMs && !decision.state.paused) decision.endPause(out);
		if (decision.iteration === this.#iteration && this.#options.isOver(elapsedMs, 2 ** this.#doublings)) {
			// Only a local timeout doubles the limit. A leader that gave up says nothing about delays.
			if (!decision.hasSkipped) this.#doublings = Math.min(MAX_DOUBLINGS, this.#doublings + 1);
			decision.skip(out);
		}
		if (decision.iteration !== this.#iteration) this.#enter(decision.iteration, nowMs);
		else if (nowMs - this.#repeatedMs >= this.#repeatMs) {
			this.#repeatedMs = nowMs;
			this.#repeatMs = Math.min(2 * this.#repeatMs, SLOWEST_REPETITION_MS);
			decision.repeat(out, this.#options.passesOnTo?.());
		}
	}

	#enter(iteration: number, nowMs: number): void {
		this.#iteration = iteration;
		this.#sinceMs = nowMs;
		this.#repeatedMs = nowMs;
		this.#repeatMs = FIRST_REPETITION_MS;
	}
}
