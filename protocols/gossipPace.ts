/** Turns after the last news in which gossip keeps its full pace. */
const LIVELY_TURNS = 6;
/** After that, one peer is told in so many turns. */
const QUIET_TURNS = 6;

/**
 * Slows down the comparing of states while nothing changes, after Trickle (RFC 6206). News spreads as fast as ever:
 * whoever learns it takes up the full pace.
 */
export class GossipPace {
	#version: number | undefined;
	#turnsSinceNews = 0;

	/**
	 * Takes a turn.
	 * @param draw gives peers for a turn at full pace, in random order
	 * @param version of this node's state; undefined while it is unsettled
	 * @returns those to tell now
	 */
	turn<Peer>(draw: () => readonly Peer[], version: number | undefined): readonly Peer[] {
		this.#turnsSinceNews = version !== undefined && version === this.#version ? this.#turnsSinceNews + 1 : 0;
		this.#version = version;
		if (this.#turnsSinceNews < LIVELY_TURNS) return draw();
		return this.#turnsSinceNews % QUIET_TURNS === 0 ? draw().slice(0, 1) : [];
	}
}
