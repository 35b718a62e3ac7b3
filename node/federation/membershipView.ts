/** Classifies peers for the network layer as charter members, invited candidates or strangers. */
import { decodeCanonical, encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { unlessThrown } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { peersOf, ticketKey } from "../../protocols/federation/charter/ticket.ts";
import {
	type CharterChain,
	type Grant,
	grantSchema,
	memberOf,
	type Ticket,
	verifyGrant,
} from "../../protocols/federation/index.ts";
import type { Membership, PeerClass } from "../network/libp2p/index.ts";
import type { Seat } from "./seat.ts";

/** A member can sign any number of grants, so only the latest few of each seat open the gate. */
const MAX_CLAIMANTS_PER_SEAT = 4;

export class MembershipView implements Membership {
	readonly #listeners = new Set<() => void>();
	#chain: CharterChain | undefined;
	/** The ticket that names the members while this node is a candidate. */
	#ticket: Ticket | undefined;
	/** The seat that names them while this node asks to succeed a member. */
	#seat: Seat | undefined;
	readonly #invitations: Ticket[] = [];
	/** The peers that have shown a member's grant, oldest first. */
	readonly #claimants = new Map<PeerId, Grant>();

	set chain(chain: CharterChain | undefined) {
		this.#chain = chain;
		this.#notifyListeners();
	}

	set ticket(ticket: Ticket | undefined) {
		this.#ticket = ticket;
		this.#notifyListeners();
	}

	set seat(seat: Seat | undefined) {
		this.#seat = seat;
		this.#notifyListeners();
	}

	get introduction(): Uint8Array | undefined {
		return this.#chain === undefined && this.#seat !== undefined
			? encodeCanonical(this.#seat.grant)
			: undefined;
	}

	/** Lets a peer with a member's grant ask for that member's seat. */
	introduce(peer: PeerId, introduction: Uint8Array): void {
		const [chain, grant] = [this.#chain, readGrant(introduction)];
		if (chain === undefined || grant === undefined || this.#isClaimant(chain, peer)) return;
		if (
			!holdsSeat(chain, grant) ||
			!verifyGrant(grant, { federationId: chain.federationId, successor: peer })
		)
			return;

		const rivals = [...this.#claimants].filter(([, { predecessor }]) => predecessor === grant.predecessor);
		for (const [rival] of rivals.slice(0, 1 - MAX_CLAIMANTS_PER_SEAT)) this.#claimants.delete(rival);
		this.#claimants.set(peer, grant);
	}

	/** Lets unknown peers send join requests until the invitation is used or expires. */
	addInvitation(ticket: Ticket): void {
		this.#invitations.push(ticket);
		this.#notifyListeners();
	}

	classify(peer: PeerId): PeerClass {
		if (this.#chain !== undefined) {
			if (this.#chain.hasMember(peer)) return "member";
			return this.#hasOpenInvitation(this.#chain) || this.#isClaimant(this.#chain, peer)
				? "candidate"
				: "stranger";
		}
		return this.members().some((member) => member.peer === peer) ? "member" : "stranger";
	}

	isFormerMember(peer: PeerId): boolean {
		const chain = this.#chain;
		if (chain === undefined || chain.hasMember(peer)) return false;
		return chain.links.some(({ charter }) => memberOf(charter, peer) !== undefined);
	}

	members(): ReturnType<Membership["members"]> {
		if (this.#chain !== undefined) return this.#chain.head.members;
		const ticket = this.#ticket;
		if (ticket === undefined) return this.#seat?.members ?? [];
		return peersOf(ticket).map((peer) => ({ peer, addresses: ticket.addresses }));
	}

	onChange(listener: () => void): () => void {
		this.#listeners.add(listener);
		return () => this.#listeners.delete(listener);
	}

	#isClaimant(chain: CharterChain, peer: PeerId): boolean {
		const grant = this.#claimants.get(peer);
		return grant !== undefined && holdsSeat(chain, grant);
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

function holdsSeat({ head }: CharterChain, { predecessor, joinedVersion }: Grant): boolean {
	return memberOf(head, predecessor)?.joinedVersion === joinedVersion;
}

function readGrant(bytes: Uint8Array): Grant | undefined {
	return unlessThrown(() => grantSchema.safeParse(decodeCanonical(bytes)).data);
}
