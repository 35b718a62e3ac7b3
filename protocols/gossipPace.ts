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
	 * Returns the peers to contact in this turn.
	 * @param draw returns the peers for a full-rate turn, in random order
	 * @param version this node's state version; undefined while changes are pending
	 */
	turn<Peer>(draw: () => readonly Peer[], version: number | undefined): readonly Peer[] {
		this.#turnsSinceNews = version !== undefined && version === this.#version ? this.#turnsSinceNews + 1 : 0;
		this.#version = version;
		if (this.#turnsSinceNews < LIVELY_TURNS) return draw();
		return this.#turnsSinceNews % QUIET_TURNS === 0 ? draw().slice(0, 1) : [];
	}
}
