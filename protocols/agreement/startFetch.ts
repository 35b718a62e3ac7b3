/**
 * Fetches a whole start from one member at a time. A start lists every participant, so in a large federation a copy
 * from each member would cost O(n²) bytes.
 */
import type { PeerId, RandomBytes } from "../contract.ts";
import { randomBelow } from "../peerChoice.ts";

/** How long a member may take to answer before another one is asked. */
const ANSWER_MS = 2000;

export class StartFetch {
	/** The members that claim to have the start, and have not been asked since. */
	readonly #holders = new Set<PeerId>();
	#askedMs = Number.NEGATIVE_INFINITY;

	get isPending(): boolean {
		return this.#holders.size > 0;
	}

	offered(holder: PeerId): void {
		this.#holders.add(holder);
	}

	/** Returns the member to ask now, if any. It is drawn at random, so that false claims cannot take every turn. */
	next(nowMs: number, random: RandomBytes): PeerId | undefined {
		if (!this.isPending || nowMs - this.#askedMs < ANSWER_MS) return undefined;
		this.#askedMs = nowMs;
		const holder = [...this.#holders][randomBelow(this.#holders.size, random)] as PeerId;
		this.#holders.delete(holder);
		return holder;
	}
}
