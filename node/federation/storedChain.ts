/** The charter's chain as the journal holds it. */
import { decodeCanonical, encodeCanonical, toHex } from "../../crypto/encoding/cbor.ts";
import {
	type ChainLink,
	type Charter,
	CharterChain,
	charterHashText,
} from "../../protocols/federation/index.ts";
import { defineRecordKind } from "../api/restoreRules.ts";
import type { Store } from "../store/index.ts";
import { charterChanged } from "./auditEntries.ts";

export const LINKS = defineRecordKind("charter-link", {
	subject: "Membership",
	advice: "The node is not a member until the other members have approved its return.",
});

/**
 * Rebuilds the chain, if there is one. If a version was written twice, the later record wins.
 * @param records the journal's records by kind
 */
export function storedChain(records: ReadonlyMap<string, readonly Uint8Array[]>): CharterChain | undefined {
	const links = (records.get(LINKS) ?? []).map(
		(record) => decodeCanonical(record) as unknown as Partial<ChainLink>,
	);
	const versions = new Map(links.map((link) => [link.charter?.version, link]));
	return links.length === 0 ? undefined : CharterChain.verify([...versions.values()]);
}

/** Persists the links that `stored` lacks. A replaced version (see CharterChain.amended) is written again. */
export async function storeLinks(
	{ audit, journal }: Pick<Store, "audit" | "journal">,
	chain: CharterChain,
	stored: CharterChain | undefined,
): Promise<void> {
	for (const [i, link] of chain.links.entries()) {
		const earlier = stored?.links[i];
		if (earlier !== undefined && charterHashText(earlier.charter) === charterHashText(link.charter)) continue;

		await Promise.all([
			audit.append(charterChanged(chain.federationId, link.charter)),
			journal.append(LINKS, encodeCanonical(link as never)),
		]);
	}
}

/** Returns the charter version with this hash, if the chain has it. */
export function charterWithHash({ links }: CharterChain, hash: Uint8Array): Charter | undefined {
	const text = toHex(hash);
	return links.findLast(({ charter }) => charterHashText(charter) === text)?.charter;
}
