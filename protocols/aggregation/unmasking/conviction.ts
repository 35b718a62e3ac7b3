/**
 * Proof that a dealer's shares reconstruct a secret other than its committed self seed or mask key. Such
 * shares cannot unmask the sum. The dealer is excluded from later sums, so it can spoil only one round.
 */

import { equalBytes } from "#crypto/encoding/cbor.ts";
import { agreementPublicKey } from "#crypto/primitives/keyAgreement.ts";
import { checkPart, reconstruct } from "#crypto/sharing/verifiableSharing.ts";
import type { PeerId } from "../../contract.ts";
import { encodeMembers } from "../../memberSet.ts";
import {
	advertLeaf,
	cohortTree,
	partOfTree,
	provesPart,
	type Roster,
	rosterRootOf,
} from "../cohort/cohort.ts";
import type { CohortGraph } from "../cohort/cohortGraph.ts";
import { droppedOf, survivorsOf } from "../proposal.ts";
import type { Advert, MessageOf, Proposal } from "../wire/messages.ts";
import { seedCommitment, sessionId, sharingContext } from "../wire/sessionId.ts";
import { isAuthentic } from "../wire/statements.ts";

export type Conviction = Pick<MessageOf<"conviction">, "bundle" | "parts" | "listed">;
type Listed = NonNullable<Conviction["listed"]>;

/** True when the parts prove their dealer guilty in the session that the proposal follows from. Never throws. */
export function convicts(
	graph: CohortGraph,
	sidPre: Uint8Array,
	proposal: Proposal,
	{ bundle, parts, listed }: Conviction,
): boolean {
	const sid = sessionId(sidPre, proposal.rosterRoot);
	const dealer: PeerId = bundle.author;
	const part = listed === undefined ? "seed" : "maskKey";
	const opened = (listed === undefined ? survivorsOf : droppedOf)(graph, proposal);
	if (!opened.includes(dealer) || !equalBytes(bundle.sid, sid) || !isAuthentic(bundle)) return false;
	const holders = graph.holdersOf(dealer).length;
	// If a sharing covers only some members, any threshold above the true one proves the same.
	const threshold = bundle.response.length / 16;
	const context = sharingContext(sid, dealer);
	const indices = new Set(parts.map(({ index }) => index));
	const sound = parts.every((one) => checkPart({ context, root: bundle.root, holders, part, opened: one }));
	if (!sound || !Number.isInteger(threshold) || threshold < 2 || indices.size < threshold) return false;
	const shares = parts.map(({ index, value }) => ({ index, share: value }));
	const secret = reconstruct(shares, threshold, part);
	if (listed === undefined) return !equalBytes(seedCommitment(sid, dealer, secret), bundle.seedCommitment);
	return (
		isListed(graph, proposal, dealer, listed) &&
		!equalBytes(agreementPublicKey(secret), listed.advert.maskKey)
	);
}

/**
 * Returns a member's advert with its Merkle proof.
 * @param roster must contain all adverts
 */
export function listingOf({ graph, members, adverts }: Roster, member: PeerId): Listed {
	const { root, proof } = partOfTree(graph, cohortTree(graph, adverts, advertLeaf), [member]);
	const advert = adverts.get(member) as Advert;
	return { advert, members: encodeMembers(graph.members, members), root, proof: [...proof] };
}

/**
 * A signature is not enough, because an honest member that restarted has signed different keys for the same
 * session.
 */
function isListed(graph: CohortGraph, { rosterRoot }: Proposal, dealer: PeerId, listed: Listed): boolean {
	const { advert, members, root } = listed;
	if (advert.author !== dealer || !equalBytes(rosterRootOf(members, root), rosterRoot)) return false;
	return provesPart(graph, [dealer], new Map([[dealer, advert]]), advertLeaf, listed) && isAuthentic(advert);
}
