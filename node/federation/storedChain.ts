/** The charter's chain as the journal holds it. */
import { decodeCanonical, toHex } from "../../crypto/encoding/cbor.ts";
import {
	type ChainLink,
	type Charter,
	CharterChain,
	charterHashText,
} from "../../protocols/federation/index.ts";
import { defineRecordKind } from "../api/restoreRules.ts";

export const LINKS = defineRecordKind("charter-link", {
	subject: "Membership",
	advice: "The node is no member until the other members have approved its return.",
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

/** Returns the charter version with this hash, if the chain has it. */
export function charterWithHash({ links }: CharterChain, hash: Uint8Array): Charter | undefined {
	const text = toHex(hash);
	return links.findLast(({ charter }) => charterHashText(charter) === text)?.charter;
}
