/** Classifies peers for the network layer as charter members, invited candidates or strangers. */
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { peersOf, ticketKey } from "../../protocols/federation/charter/ticket.ts";
import { type CharterChain, memberOf, type Ticket } from "../../protocols/federation/index.ts";
import type { Membership, PeerClass } from "../network/libp2p/index.ts";

export class MembershipView implements Membership {
	readonly #listeners = new Set<() => void>();
	#chain: CharterChain | undefined;
	/** The ticket that names the members while this node is a candidate. */
	#ticket: Ticket | undefined;
	readonly #invitations: Ticket[] = [];

	set chain(chain: CharterChain | undefined) {
		this.#chain = chain;
		this.#notifyListeners();
	}

	set ticket(ticket: Ticket | undefined) {
		this.#ticket = ticket;
		this.#notifyListeners();
	}

	/** Lets unknown peers send join requests until the invitation is used or expires. */
	addInvitation(ticket: Ticket): void {
		this.#invitations.push(ticket);
		this.#notifyListeners();
	}

	classify(peer: PeerId): PeerClass {
		if (this.#chain !== undefined) {
			if (this.#chain.hasMember(peer)) return "member";
			return this.#hasOpenInvitation(this.#chain) ? "candidate" : "stranger";
		}
		return this.#ticket !== undefined && peersOf(this.#ticket).includes(peer) ? "member" : "stranger";
	}

	isFormerMember(peer: PeerId): boolean {
		const chain = this.#chain;
		if (chain === undefined || chain.hasMember(peer)) return false;
		return chain.links.some(({ charter }) => memberOf(charter, peer) !== undefined);
	}

	members(): ReturnType<Membership["members"]> {
		if (this.#chain !== undefined) return this.#chain.head.members;
		const ticket = this.#ticket;
		if (ticket === undefined) return [];
		return peersOf(ticket).map((peer) => ({ peer, addresses: ticket.addresses }));
	}

	onChange(listener: () => void): () => void {
		this.#listeners.add(listener);
		return () => this.#listeners.delete(listener);
	}

	#hasOpenInvitation(chain: CharterChain): boolean {
		const now = Date.now();
		return this.#invitations.some(
			(ticket) => Date.parse(ticket.expiresAt) > now && !chain.usedTickets.has(ticketKey(ticket)),
		);
	}

	#notifyListeners(): void {
		for (const listener of this.#listeners) listener();
	}
}
