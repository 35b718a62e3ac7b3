/**
 * Timeouts for consensus on a charter version.
 *
 * Members may never be online together, so two clocks run. One counts the time during which this member is
 * linked to a quorum. The other is the wall clock, which also counts time offline, is persisted and may jump.
 */
import { ABSENCE_MS, AWAY_LEADER_MS, CHARTER_PATIENCE_MS, DECISION_TICK_MS } from "../constants.ts";

/** The maximum time counted per tick, so that a suspended node does not time out on waking. */
const MAX_PER_LOOK_MS = 3 * DECISION_TICK_MS;

export interface IterationStart {
	readonly iteration: number;
	/** Unix time in ms. */
	readonly sinceMs: number;
}

export class Patience {
	#start: IterationStart | undefined;
	#unixMs = 0;
	#linkedMs = 0;
	#lookedMs: number | undefined;
	#isLeaderLinked = true;

	/** @param start the last persisted start, after a restart */
	constructor(start: IterationStart | undefined) {
		this.#start = start;
	}

	/**
	 * Advances the clock. Call every {@link DECISION_TICK_MS} while there is something to decide.
	 * @returns the record to persist, if the iteration is new or the wall clock moved back before its start
	 */
	look(
		iteration: number,
		now: { readonly monotonicMs: number; readonly unixMs: number },
		links: { readonly toQuorum: boolean; readonly toLeader: boolean },
	): IterationStart | undefined {
		const elapsedMs = Math.min(MAX_PER_LOOK_MS, now.monotonicMs - (this.#lookedMs ?? now.monotonicMs));
		this.#lookedMs = now.monotonicMs;
		this.#unixMs = now.unixMs;
		this.#isLeaderLinked = links.toLeader;
		if (this.#start?.iteration !== iteration) this.#linkedMs = 0;
		else if (this.#start.sinceMs <= now.unixMs) {
			if (links.toQuorum) this.#linkedMs += elapsedMs;
			return undefined;
		}
		this.#start = { iteration, sinceMs: now.unixMs };
		return this.#start;
	}

	/** @param factor doubles with every iteration that timed out at this member */
	isOver(factor: number): boolean {
		// Use a shorter timeout for a leader that is not linked.
		const patienceMs = this.#isLeaderLinked ? CHARTER_PATIENCE_MS : AWAY_LEADER_MS;
		const absentMs = this.#unixMs - (this.#start?.sinceMs ?? this.#unixMs);
		return this.#linkedMs >= patienceMs * factor || absentMs >= ABSENCE_MS * factor;
	}

	/** Resets the state when nothing is left to decide, so that the next request starts afresh. */
	sleep(): void {
		if (this.#lookedMs === undefined) return;
		this.#lookedMs = undefined;
		this.#start = undefined;
	}
}
