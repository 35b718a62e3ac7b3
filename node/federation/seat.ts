/** The seat that a restored node asks for: what `althing restore` carries over from the backup's membership. */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "../../crypto/encoding/cbor.ts";
import type { PeerId, SigningKey } from "../../crypto/primitives/identity.ts";
import { chainLinkSchema } from "../../protocols/federation/charter/chain.ts";
import { peersOf } from "../../protocols/federation/charter/ticket.ts";
import { grantSchema, memberOf, parseTicket, signGrant } from "../../protocols/federation/index.ts";
import { defineRecordKind } from "../api/restoreRules.ts";
import type { Store } from "../store/index.ts";
import { Confirmation } from "./confirmation.ts";
import { readLastAddresses } from "./lastAddresses.ts";
import { storedChain } from "./storedChain.ts";
import { storedTickets } from "./storedTickets.ts";

export const SEAT = defineRecordKind("seat", "discard");

const seatSchema = z.strictObject({
	federationId: z.string(),
	grant: grantSchema,
	/** The newest charter version in the backup. */
	head: chainLinkSchema,
	/** The other members of that version, and where they were last reached. */
	members: z.array(z.strictObject({ peer: z.string(), addresses: z.array(z.string()) })),
	/** The addresses in the ticket with which the organization joined. They name its relays. */
	ticketAddresses: z.array(z.string()),
	isConfirmed: z.boolean(),
	holdsJobs: z.boolean(),
});

export type Seat = z.infer<typeof seatSchema>;

type Records = ReadonlyMap<string, readonly Uint8Array[]>;

/**
 * Grants the seat of a backup's node to its successor.
 * @param store a copy of the backup's store
 * @returns undefined if that node was no member
 */
export async function grantSeat(
	store: Store,
	predecessor: SigningKey,
	successor: PeerId,
): Promise<Seat | undefined> {
	const { records } = await store.journal.state();
	const chain = storedChain(records);
	const own = chain && memberOf(chain.head, predecessor.peer);
	if (chain === undefined || own === undefined) return undefined;

	const { federationId, head, links } = chain;
	const { used } = storedTickets(records);
	const ticket = used && parseTicket(used.text);
	const ticketAddresses = ticket?.addresses ?? storedSeat(records)?.ticketAddresses ?? [];
	const reached = await readLastAddresses(store);
	const members = head.members
		.filter((member) => member !== own)
		.map(({ peer, addresses }) => {
			const invited = ticket && peersOf(ticket).includes(peer) ? ticketAddresses : [];
			const direct = invited.filter(
				(address) => !address.includes("/p2p/") || address.endsWith(`/p2p/${peer}`),
			);
			return { peer, addresses: [...new Set([...(reached.get(peer) ?? []), ...addresses, ...direct])] };
		});

	const { warning, holdsJobs } = new Confirmation(store.journal, records);
	return {
		federationId,
		grant: signGrant(predecessor, own.joinedVersion, { federationId, successor }),
		head: links.at(-1) as Seat["head"],
		members,
		ticketAddresses,
		isConfirmed: warning === undefined,
		holdsJobs,
	};
}

/** Stores the seat in the restored node's journal. The node asks for it when it starts. */
export async function keepSeat(journal: Store["journal"], seat: Seat): Promise<void> {
	await journal.append(SEAT, encodeCanonical(seat as never));
}

export function storedSeat(records: Records): Seat | undefined {
	const record = records.get(SEAT)?.at(-1);
	return record && seatSchema.parse(decodeCanonical(record));
}

/** Adds the nodes that `network.bootstrap` names by peer id, since the members may have changed or moved. */
export function withBootstrap(seat: Seat, bootstrap: readonly string[]): Seat {
	const addresses = new Map(seat.members.map((member) => [member.peer, member.addresses]));
	for (const address of bootstrap) {
		const peer = /\/p2p\/([^/]+)$/.exec(address)?.[1];
		if (peer !== undefined && peer !== seat.grant.predecessor)
			addresses.set(peer, [address, ...(addresses.get(peer) ?? [])]);
	}
	return { ...seat, members: Array.from(addresses, ([peer, known]) => ({ peer, addresses: known })) };
}
