/**
 * The checks on a proposed survivor set, which voters run before voting and holders before revealing secrets.
 */
import { equalBytes } from "../../crypto/encoding/cbor.ts";
import { hashFields } from "../../crypto/primitives/hash.ts";
import type { PeerId } from "../contract.ts";
import { decodeMembers } from "../memberSet.ts";
import { ApartEdges, metaLeaf, provesPart, type Sharing, shareSetHashOf } from "./cohort/cohort.ts";
import type { CohortGraph } from "./cohort/cohortGraph.ts";
import type { Context } from "./runtime/context.ts";
import type { Evidence, Proposal, Proposed } from "./wire/messages.ts";
import { DOMAIN, sessionId } from "./wire/sessionId.ts";
import { canonical, isAuthentic } from "./wire/statements.ts";

/**
 * Returns the 32-byte hash that is voted on. It covers the session, U2, U3, the signed inputs and the masked
 * sum.
 */
export function proposalHash(sidPre: Uint8Array, proposal: Proposal): Uint8Array {
	return hashFields(`${DOMAIN}/proposal`, sidPre, canonical(proposal));
}

/** U3, sorted. */
export function survivorsOf(graph: CohortGraph, proposal: Proposal): PeerId[] {
	return decodeMembers(graph.members, proposal.survivors) ?? [];
}

/** U2 \ U3, sorted. */
export function droppedOf(graph: CohortGraph, proposal: Proposal): PeerId[] {
	const dropped = proposal.cohort.map((byte, i) => byte & ~(proposal.survivors[i] ?? 0));
	return decodeMembers(graph.members, dropped) ?? [];
}

/**
 * Returns why a proposal is invalid, or undefined. A node without its own view (`sharing`), such as one that
 * restarted, can still vote: the survivors sign what makes the vote safe, and their neighbors check it.
 */
export function proposalFlaw(
	context: Context,
	{ proposal, origin }: Proposed,
	sharing: Sharing | undefined,
): string | undefined {
	const { config, sidPre, graph, members } = context;
	if (origin.author !== proposal.proposer || !isAuthentic(origin)) return "its proposer did not sign it";
	if (!equalBytes(origin.sidPre, sidPre)) return "it belongs to another session";
	if (!equalBytes(origin.proposalHash, proposalHash(sidPre, proposal)))
		return "its proposer signed another one";
	if (!members.includes(proposal.proposer)) return "its proposer is not a participant";
	const cohort = decodeMembers(graph.members, proposal.cohort);
	const survivors = decodeMembers(graph.members, proposal.survivors);
	if (cohort === undefined || survivors === undefined) return "its sets of members are unreadable";
	const other = sharing && sharingFlaw(proposal, sharing);
	if (other !== undefined) return other;
	if ((proposal.screening !== undefined) !== (config.screening !== undefined))
		return "its use of input validation does not match the session's";
	if (proposal.survivors.some((byte, i) => (byte & ~(proposal.cohort[i] as number)) !== 0))
		return "its survivors are not among its cohort";
	if (survivors.length < config.minimumSurvivors) {
		return `it has ${survivors.length} survivors; at least ${config.minimumSurvivors} are required`;
	}
	return edgesFlaw(context, proposal, sharing) ?? graph.thinSpot(survivors);
}

/** Checks that a proposal follows from a node's view of the session. Returns the flaw, or undefined. */
export function sharingFlaw(proposal: Proposal, { roster, shareSetHash }: Sharing): string | undefined {
	if (!equalBytes(proposal.rosterRoot, roster.rosterRoot)) return "it is based on another roster";
	return equalBytes(shareSetOf(roster.sidPre, proposal), shareSetHash)
		? undefined
		: "it is based on another share set";
}

/**
 * Checks that the evidence has exactly the signed inputs of the survivors in a member's neighborhood.
 * @returns why it is invalid, or undefined
 */
export function evidenceFlaw(
	context: Context,
	{ proposal }: Proposed,
	{ metas, proof }: Evidence,
	viewer: PeerId,
): string | undefined {
	const { config, sidPre, graph } = context;
	const sid = sessionId(sidPre, proposal.rosterRoot);
	const shareSetHash = shareSetOf(sidPre, proposal);
	const around = context.shownTo(viewer);
	const survivors = new Set(around.filter((member) => graph.isIn(proposal.survivors, member)));
	const byAuthor = new Map(metas.map((meta) => [meta.author, meta]));
	if (byAuthor.size !== metas.length || metas.some(({ author }) => !survivors.has(author)))
		return "it includes inputs from outside the surviving neighbors";
	for (const meta of metas) {
		// A member that saw another roster or share set used other pairwise masks. Once its self mask is
		// revealed, the coordinator could remove those too.
		if (!equalBytes(meta.sid, sid) || !equalBytes(meta.shareSetHash, shareSetHash)) {
			return `the input of ${meta.author} was made for another session or share set`;
		}
		if ((meta.publicHash === undefined) !== (config.publicBytes === undefined))
			return `the public part of the input of ${meta.author} does not match the job's configuration`;
		if (!isAuthentic(meta)) return `the input of ${meta.author} is not signed by it`;
	}
	if (around.some((member) => survivors.has(member) && !byAuthor.has(member)))
		return "it lacks the signed input of a surviving neighbor";
	return provesPart(graph, around, byAuthor, metaLeaf, { root: proposal.metaTree, proof })
		? undefined
		: "the signed inputs it shows are not the proposed ones";
}

/**
 * Checks the list of unmasked edges wherever this node holds the sharings of both ends: everywhere in a complete graph.
 * If only the two ends checked, a quorum would certify a list that leaves an honest survivor's mask in the sum.
 */
function edgesFlaw(
	{ graph }: Context,
	{ apart }: Proposal,
	sharing: Sharing | undefined,
): string | undefined {
	const edges = ApartEdges.read(graph, apart);
	if (edges === undefined) return "its list of edges is unreadable";
	const wrong = sharing && edges.disputedBy(sharing);
	return wrong && `it is wrong about the mask between ${wrong.toSorted().join(" and ")}`;
}

function shareSetOf(sidPre: Uint8Array, { rosterRoot, cohort, shareTree }: Proposal): Uint8Array {
	return shareSetHashOf(sessionId(sidPre, rosterRoot), cohort, shareTree);
}
