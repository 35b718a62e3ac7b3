/** Chooses a few peers where addressing all of them would cost too much. Only liveness depends on these choices. */
import type { PeerId, RandomBytes } from "./contract.ts";

/** Returns an integer in [0, bound), with a bias below bound / 2^32. */
export function randomBelow(bound: number, random: RandomBytes): number {
	return Buffer.from(random(4)).readUInt32LE() % bound;
}

/** Visits the other members in turn. Each member begins with its successor, which spreads the load. */
export class Rotation {
	/** The other members, from the successor to the predecessor. */
	readonly order: readonly PeerId[];
	#next = 0;

	/** @param members sorted */
	constructor(members: readonly PeerId[], self: PeerId) {
		this.order = [...members.filter((peer) => peer > self), ...members.filter((peer) => peer < self)];
	}

	/** Returns the next `count` wanted members, or all of them if there are fewer. */
	take(count: number, isWanted: (peer: PeerId) => boolean): PeerId[] {
		const taken: PeerId[] = [];
		for (let left = this.order.length; left > 0 && taken.length < count; left--) {
			const peer = this.order[this.#next++ % this.order.length] as PeerId;
			if (isWanted(peer)) taken.push(peer);
		}
		return taken;
	}
}
