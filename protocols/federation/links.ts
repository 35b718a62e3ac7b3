/** The members that this node is linked to, and which of them it gossips with. */
import type { PeerId, RandomBytes } from "../contract.ts";
import { quorum } from "../decision/index.ts";
import { randomBelow } from "../peerChoice.ts";
import type { CharterChain } from "./charter/chain.ts";
import { isLarge } from "./charter/rules.ts";
import { GOSSIP_FANOUT, GREETED_LINKS } from "./constants.ts";

export class Links {
	readonly #self: PeerId;
	readonly #random: RandomBytes;
	readonly #peers = new Set<PeerId>();
	/** The other linked members, until the links or the chain change. */
	#known: { readonly chain: CharterChain; readonly members: readonly PeerId[] } | undefined;

	constructor(self: PeerId, random: RandomBytes) {
		this.#self = self;
		this.#random = random;
	}

	set(peer: PeerId, isUp: boolean): void {
		if (isUp) this.#peers.add(peer);
		else this.#peers.delete(peer);
		this.#known = undefined;
	}

	has(peer: PeerId): boolean {
		return this.#peers.has(peer);
	}

	/** Whether this member and those linked to it form a quorum. */
	reachQuorum(chain: CharterChain): boolean {
		return this.#members(chain).length + 1 >= quorum(chain.electorate);
	}

	/** Picks a few of the linked members, different ones each time. */
	draw(chain: CharterChain): PeerId[] {
		const left = [...this.#members(chain)];
		const drawn: PeerId[] = [];
		while (drawn.length < GOSSIP_FANOUT && left.length > 0)
			drawn.push(...left.splice(randomBelow(left.length, this.#random), 1));
		return drawn;
	}

	/**
	 * Whether to compare states over a new link at once. Every member that is asked sends all that a returning member
	 * has missed, so in a large federation it asks O(log n) of them.
	 */
	greets({ head }: CharterChain): boolean {
		return !isLarge(head.rules) || randomBelow(this.#peers.size, this.#random) < GREETED_LINKS;
	}

	#members(chain: CharterChain): readonly PeerId[] {
		if (this.#known?.chain !== chain) {
			const members = chain.electorate.members.filter((peer) => peer !== this.#self && this.has(peer));
			this.#known = { chain, members };
		}
		return this.#known.members;
	}
}
