/** The tickets in the journal: those that this node has issued, and the one with which it asked to join. */
import { decodeCanonical, encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { defineRecordKind } from "../api/restoreRules.ts";
import type { Store } from "../store/index.ts";

export const TICKETS = defineRecordKind("ticket", "discard");

type StoredTicket = {
	readonly issued: boolean;
	readonly text: string;
	/** Whether a member holds the request that this node made with it. */
	readonly delivered?: boolean;
};

export function storedTickets(records: ReadonlyMap<string, readonly Uint8Array[]>): {
	readonly issued: StoredTicket[];
	readonly used: StoredTicket | undefined;
} {
	const tickets = (records.get(TICKETS) ?? []).map((body) => decodeCanonical(body) as StoredTicket);
	return { issued: tickets.filter(({ issued }) => issued), used: tickets.findLast(({ issued }) => !issued) };
}

export async function keepTicket(journal: Store["journal"], ticket: StoredTicket): Promise<void> {
	await journal.append(TICKETS, encodeCanonical(ticket));
}
