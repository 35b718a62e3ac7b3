/** What a voter checks before it votes for a survivor set, and a holder before it opens anything. */
import { equalBytes } from "../../crypto/encoding/cbor.ts";
import { hashFields } from "../../crypto/primitives/hash.ts";
import type { PeerId } from "../contract.ts";
import { decodeMembers } from "../memberSet.ts";
import { ApartEdges, hasEdge, metaLeaf, provesPart, type Sharing, shareSetHashOf } from "./cohort/cohort.ts";
import type { CohortGraph } from "./cohort/cohortGraph.ts";
import type { Context } from "./runtime/context.ts";
import type { Evidence, Proposal, Proposed } from "./wire/messages.ts";
import { DOMAIN, sessionId } from "./wire/sessionId.ts";
import { canonical, isAuthentic } from "./wire/statements.ts";

/** What is voted on: 32 bytes over session, U2, U3, every signed meta and the masked sum. */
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
 * Judges a proposal; `sharing` is this node's own view if it has one. A node without one (late, or
 * restarted) can still vote: what makes the vote safe is signed by the survivors themselves, and each
 * of them is answered for by its neighbours.
 * @returns what is wrong, or undefined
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
	if (!members.includes(proposal.proposer)) return "its proposer is no participant";
	const cohort = decodeMembers(graph.members, proposal.cohort);
	const survivors = decodeMembers(graph.members, proposal.survivors);
	if (cohort === undefined || survivors === undefined) return "its sets of members are unreadable";
	const other = sharing && sharingFlaw(proposal, sharing);
	if (other !== undefined) return other;
	if ((proposal.screening !== undefined) !== (config.screening !== undefined))
		return "it does not say how its inputs were screened, or should not";
	if (proposal.survivors.some((byte, i) => (byte & ~(proposal.cohort[i] as number)) !== 0))
		return "its survivors are not among its cohort";
	if (survivors.length < config.minimumSurvivors) {
		return `it has ${survivors.length} survivors; at least ${config.minimumSurvivors} are required`;
	}
	return edgesFlaw(context, proposal, sharing) ?? graph.thinSpot(survivors);
}

/** Checks that a proposal follows from a node's view of the session; returns what is wrong, or undefined. */
export function sharingFlaw(proposal: Proposal, { roster, shareSetHash }: Sharing): string | undefined {
	if (!equalBytes(proposal.rosterRoot, roster.rosterRoot)) return "it follows from another roster";
	return equalBytes(shareSetOf(roster.sidPre, proposal), shareSetHash)
		? undefined
		: "it follows from another share set";
}

/**
 * Judges the signed metas of a member's neighbourhood, which must be all of them there.
 * @returns what is wrong, or undefined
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
		return "it shows inputs of others than the survivors around the node it is for";
	for (const meta of metas) {
		// A member that was shown another roster or share set masked against other mates: with its self mask opened,
		// the coordinator could take the rest away.
		if (!equalBytes(meta.sid, sid) || !equalBytes(meta.shareSetHash, shareSetHash)) {
			return `the input of ${meta.author} was made for another session or share set`;
		}
		if ((meta.publicHash === undefined) !== (config.publicBytes === undefined))
			return `the input of ${meta.author} has not the public part that the job asks for`;
		if (!isAuthentic(meta)) return `the input of ${meta.author} is not signed by it`;
	}
	if (around.some((member) => survivors.has(member) && !byAuthor.has(member)))
		return "it lacks the signed input of a survivor around the node it is for";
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
	if (sharing === undefined) return undefined;
	const { bundles } = sharing;
	for (const low of bundles.keys()) {
		const wrong = graph
			.matesOf(low)
			.find(
				(high) => low < high && bundles.has(high) && edges.has(low, high) === hasEdge(sharing, low, high),
			);
		if (wrong !== undefined) return `it is wrong about the mask between ${low} and ${wrong}`;
	}
	return undefined;
}

function shareSetOf(sidPre: Uint8Array, { rosterRoot, cohort, shareTree }: Proposal): Uint8Array {
	return shareSetHashOf(sessionId(sidPre, rosterRoot), cohort, shareTree);
}
