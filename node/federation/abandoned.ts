/** The charters of the federations that this node has abandoned. */
import { decodeCanonical } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { type ChainLink, charterHashText } from "../../protocols/federation/index.ts";
import { defineDataFile, defineRecordKind } from "../api/restoreRules.ts";

/** Holds a copy of the store while `althing federation abandon` reads the jobs. */
export const ABANDONING_FOLDER = defineDataFile("abandoning", "discard");

/** A restored node has a new identity, which has never voted in them. */
export const ABANDONED_LINKS = defineRecordKind("abandoned-charter-link", "discard");

/**
 * The node has dropped its votes in such a federation, so it could contradict them there.
 * @param records the journal's records by kind
 * @throws AlthingError `federation.abandoned`
 */
export function requireNotAbandoned(
	records: ReadonlyMap<string, readonly Uint8Array[]>,
	federationId: string,
): void {
	for (const record of records.get(ABANDONED_LINKS) ?? []) {
		const { charter } = decodeCanonical(record) as unknown as ChainLink;
		if (charter.version === 1 && charterHashText(charter) === federationId)
			throw new AlthingError(
				"federation.abandoned",
				`This node has abandoned "${charter.federation}", and cannot rejoin it with the same identity. To get a new identity and keep the budget ledger, back the node up and restore it.`,
			);
	}
}
