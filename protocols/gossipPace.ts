/** The number of turns after a change during which gossip runs at full rate. */
const LIVELY_TURNS = 6;
/** After that, the node contacts one peer every this many turns. */
const QUIET_TURNS = 6;

/**
 * Slows anti-entropy gossip while nothing changes, similar to Trickle (RFC 6206). A node that learns of a
 * change returns to the full rate.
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
