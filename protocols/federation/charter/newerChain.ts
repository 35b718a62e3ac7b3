/** Salvages a `chain` message that holds a charter version in a format that this build cannot read. */
import { z } from "zod";
import { decodeCanonical, encodeCanonical, equalBytes } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { certificateSchema, isCertified, quorumOfAll } from "../../decision/index.ts";
import { type ChainLink, type CharterChain, chainLinkSchema, charterSlot } from "./chain.ts";

const messageSchema = z.object({ kind: z.literal("chain"), links: z.array(z.unknown()) });
/** The parts of a link that keep their form in every release. */
const decidedSchema = z.object({ charter: z.unknown(), certificate: certificateSchema });

interface NewerChain {
	/** The links before the first unreadable one. They have not been verified. */
	readonly readable: ChainLink[];
	/** Whether a quorum certified the first unreadable link as the successor of `chain`. No sender can fake this. */
	readonly isCertified: boolean;
}

/** @param encoded canonical CBOR that the protocol's schema has refused */
export function readNewerChain(encoded: Uint8Array, chain: CharterChain): NewerChain {
	const links = messageSchema.safeParse(decodeCanonical(encoded)).data?.links ?? [];
	const readable: ChainLink[] = [];
	for (const link of links) {
		const { data } = chainLinkSchema.safeParse(link);
		if (data === undefined) return { readable, isCertified: isDecidedNext(link, chain) };
		readable.push(data);
	}
	return { readable: [], isCertified: false };
}

function isDecidedNext(link: unknown, { federationId, head, electorate }: CharterChain): boolean {
	const { charter, certificate } = decidedSchema.safeParse(link).data ?? {};
	if (charter === undefined || certificate?.statement.kind !== "final") return false;
	// The link may be unreadable only because its sender added a field to a version that this build can read.
	if (chainLinkSchema.shape.charter.safeParse(charter).success) return false;
	const slot = charterSlot(federationId, head.version + 1);
	return (
		equalBytes(certificate.statement.value, sha256(encodeCanonical(charter as never))) &&
		isCertified(electorate.members, quorumOfAll(electorate), slot, certificate)
	);
}
