/** The public state of a session (the roster and the secret sharings), its checks and its Merkle trees. */

import { equalBytes } from "#crypto/encoding/cbor.ts";
import { copyBytes } from "#crypto/encoding/columns.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { isLowOrder } from "#crypto/primitives/keyAgreement.ts";
import { hashesOfLeaves, leafHash, type MerkleTree, treeOfHashes } from "#crypto/primitives/merkle.ts";
import { subsetProof, verifySubset } from "#crypto/primitives/merkleSubset.ts";
import type { PeerId } from "../../contract.ts";
import { decodeMembers, encodeMembers } from "../../memberSet.ts";
import { type Advert, type Bundle, EDGE_BYTES, type InputMeta } from "../wire/messages.ts";
import { DOMAIN, sessionId } from "../wire/sessionId.ts";
import { canonical, isAuthentic, statementHash } from "../wire/statements.ts";
import { type Admission, admissionFlaw } from "./admission.ts";
import type { CohortGraph } from "./cohortGraph.ts";

/** A node's view of a session once the roster is fixed. */
export interface Roster {
	readonly graph: CohortGraph;
	readonly sidPre: Uint8Array;
	readonly sid: Uint8Array;
	readonly rosterRoot: Uint8Array;
	/** Sorted. */
	readonly members: readonly PeerId[];
	/** The adverts of this node and its neighbors. The coordinator has all of them. */
	readonly adverts: ReadonlyMap<PeerId, Advert>;
	/** The reconstruction threshold t. */
	readonly threshold: number;
}

/** A roster whose share phase has ended. */
export interface Sharing {
	readonly roster: Roster;
	/** U2, sorted: the members that completed secret sharing. */
	readonly cohort: readonly PeerId[];
	/** The sharings of this node and its neighbors in U2. The coordinator has all of them. */
	readonly bundles: ReadonlyMap<PeerId, Bundle>;
	readonly shareSetHash: Uint8Array;
	/** Set in a fast session, which masks every edge whatever the tags, and fails if two of them differ. */
	readonly hasAllEdges?: true;
}

/** A Merkle root with the proof for a subset of its leaves. */
export interface TreePart {
	readonly root: Uint8Array;
	readonly proof: readonly Uint8Array[];
}

/** Returns why an advert is invalid, or undefined. */
export function advertFlaw(advert: Advert, sidPre: Uint8Array, admission: Admission): string | undefined {
	const refused = admissionFlaw(advert, admission);
	if (refused !== undefined) return refused;
	if (!equalBytes(advert.sidPre, sidPre)) return "its keys are for another session, model or configuration";
	if (!isAuthentic(advert)) return "its signature is wrong";
	// A low-order key yields the all-zero shared secret with every mate, regardless of the mate's key.
	return [advert.maskKey, advert.channelKey].some(isLowOrder) ? "it sent a key of low order" : undefined;
}

/**
 * Builds the roster and its Merkle tree from verified adverts.
 * @throws AlthingError `aggregation.bad_roster` if there are too few
 */
export function rosterOf(
	adverts: ReadonlyMap<PeerId, Advert>,
	graph: CohortGraph,
	sidPre: Uint8Array,
	minimumSize: number,
): { readonly roster: Roster; readonly tree: MerkleTree } {
	const tree = cohortTree(graph, adverts, advertLeaf);
	const members = [...adverts.keys()].sort();
	return { roster: newRoster(graph, sidPre, members, tree.root, adverts, minimumSize), tree };
}

/**
 * Verifies and returns the roster that the coordinator sent for `self`'s neighborhood.
 * @throws AlthingError `aggregation.bad_roster`
 */
export function shownRoster(
	shown: {
		readonly members: Uint8Array;
		readonly adverts: readonly Advert[];
		readonly root: Uint8Array;
		readonly proof: readonly Uint8Array[];
	},
	self: PeerId,
	graph: CohortGraph,
	sidPre: Uint8Array,
	admission: Admission,
	minimumSize: number,
): Roster {
	const members = decodeMembers(graph.members, shown.members);
	if (members === undefined) throw badRoster("The roster's members cannot be read.");
	for (const advert of shown.adverts) {
		const flaw = advertFlaw(advert, sidPre, admission);
		if (flaw !== undefined)
			throw badRoster(`The roster's entry of ${advert.author} is bad: ${flaw}.`, advert.author);
	}
	const { capacity = Number.POSITIVE_INFINITY } = admission.buffer ?? {};
	if (members.length > capacity)
		throw badRoster(`The roster has ${members.length} members; the buffer holds ${capacity}.`);
	const expected = neighbourhoodOf(graph, self).filter((peer) => graph.isIn(shown.members, peer));
	const adverts = new Map(shown.adverts.map((advert) => [advert.author, advert]));
	if (shown.adverts.length !== expected.length || expected.some((peer) => !adverts.has(peer)))
		throw badRoster("The roster does not list exactly the keys of this node's neighbors.");
	if (!provesPart(graph, neighbourhoodOf(graph, self), adverts, advertLeaf, shown))
		throw badRoster("The roster's entries are not in its tree.");
	return newRoster(graph, sidPre, members, shown.root, adverts, minimumSize);
}

function newRoster(
	graph: CohortGraph,
	sidPre: Uint8Array,
	members: readonly PeerId[],
	treeRoot: Uint8Array,
	adverts: ReadonlyMap<PeerId, Advert>,
	minimumSize: number,
): Roster {
	if (members.length < minimumSize) {
		throw badRoster(`The roster has ${members.length} members; at least ${minimumSize} are required.`);
	}
	const rosterRoot = rosterRootOf(encodeMembers(graph.members, members), treeRoot);
	return {
		graph,
		sidPre,
		sid: sessionId(sidPre, rosterRoot),
		rosterRoot,
		members,
		adverts,
		threshold: graph.threshold(members.length),
	};
}

/** Returns the hash that identifies a roster. */
export function rosterRootOf(members: Uint8Array, treeRoot: Uint8Array): Uint8Array {
	return hashFields(`${DOMAIN}/roster`, members, treeRoot);
}

function badRoster(message: string, peer?: PeerId): AlthingError {
	return new AlthingError("aggregation.bad_roster", message, peer === undefined ? {} : { peer });
}

/** Returns a member's neighbors and the member itself: the leaves that it sees of each Merkle tree. */
export function neighbourhoodOf(graph: CohortGraph, member: PeerId): PeerId[] {
	return [...graph.neighboursOf(member), member];
}

/** Returns the roster members that `member` can share a pairwise mask with. */
export function rosterMates(roster: Roster, member: PeerId): PeerId[] {
	return roster.graph.matesOf(member).filter((mate) => roster.adverts.has(mate));
}

/** Returns why a dealer's public bundle is invalid, or undefined. */
export function bundleFlaw(bundle: Bundle, roster: Roster): string | undefined {
	if (!roster.adverts.has(bundle.author)) return "its author is not in the roster";
	if (!equalBytes(bundle.sid, roster.sid)) return "it belongs to another session";
	if (bundle.edgeTags.length !== TAG_BYTES * roster.graph.matesOf(bundle.author).length)
		return "it has the wrong number of edge tags";
	if (bundle.response.length !== 16 * roster.threshold) return "its sharing has the wrong degree";
	if (!isAuthentic(bundle)) return "its signature is wrong";
	return undefined;
}

/** H(ShareSet): binds U2 and every public part of its sharings. */
export function shareSetHashOf(sid: Uint8Array, cohort: Uint8Array, treeRoot: Uint8Array): Uint8Array {
	return hashFields(`${DOMAIN}/shareSet`, sid, cohort, treeRoot);
}

export const TAG_BYTES = 16;

/** Returns the tag for the edge to `mate` from a dealer's bundle. */
export function edgeTagIn(
	graph: CohortGraph,
	bundle: Bundle | undefined,
	mate: PeerId,
): Uint8Array | undefined {
	if (bundle === undefined) return undefined;
	const position = graph.mateIndex(bundle.author, mate);
	return position < 0
		? undefined
		: bundle.edgeTags.subarray(position * TAG_BYTES, (position + 1) * TAG_BYTES);
}

/**
 * True when both ends published the same tag, i.e. hold the same seed. An edge with
 * differing tags has a malicious end and is left out of the masks by both.
 */
export function hasEdge(
	{ roster: { graph }, bundles }: Pick<Sharing, "roster" | "bundles">,
	u: PeerId,
	v: PeerId,
): boolean {
	const [ofU, ofV] = [bundles.get(u)?.edgeTags, bundles.get(v)?.edgeTags];
	const [atU, atV] = [graph.mateIndex(u, v), graph.mateIndex(v, u)];
	return ofU !== undefined && ofV !== undefined && atU >= 0 && atV >= 0 && isSameTag(ofU, atU, ofV, atV);
}

/** Tags are public, so the comparison may stop early. */
function isSameTag(tags: Uint8Array, index: number, others: Uint8Array, otherIndex: number): boolean {
	for (let i = 0; i < TAG_BYTES; i++)
		if (tags[TAG_BYTES * index + i] !== others[TAG_BYTES * otherIndex + i]) return false;
	return true;
}

/** Returns the keys of the edges between the authors of these sharings that lack {@link hasEdge}. */
function apartAmong({ roster: { graph }, bundles }: Sharing): number[] {
	// Each member checks thousands of pairs, so no name is looked up within the loop.
	const ends = [...bundles]
		.map(([author, { edgeTags }]) => ({ at: graph.positionOf(author), edgeTags }))
		.sort((a, b) => a.at - b.at);
	const apart: number[] = [];
	for (const [i, low] of ends.entries())
		for (let j = i + 1; j < ends.length; j++) {
			const high = ends[j]!;
			const index = graph.mateIndexAt(low.at, high.at);
			if (index >= 0 && !isSameTag(low.edgeTags, index, high.edgeTags, graph.mateIndexAt(high.at, low.at)))
				apart.push(keyOfPositions(low.at, high.at));
		}
	return apart;
}

/** The edges of a cohort that neither end masked. Each is a pair of graph positions, lower first. */
export class ApartEdges {
	readonly #graph: CohortGraph;
	readonly #edges: ReadonlySet<number>;

	private constructor(graph: CohortGraph, edges: Iterable<number>) {
		this.#graph = graph;
		this.#edges = new Set(edges);
	}

	/** @param sharing must include the sharings of the whole cohort */
	static of(sharing: Sharing): ApartEdges {
		return new ApartEdges(sharing.roster.graph, apartAmong(sharing));
	}

	/** Parses the output of {@link bytes}. Returns undefined for any other input. */
	static read(graph: CohortGraph, bytes: Uint8Array): ApartEdges | undefined {
		if (bytes.length % EDGE_BYTES !== 0) return undefined;
		const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
		const edges = Array.from({ length: bytes.length / EDGE_BYTES }, (_, i) => view.getUint32(i * EDGE_BYTES));
		const sorted = edges.every((edge, i) => {
			const [low, high] = [edge >>> 16, edge & 0xffff];
			return low < high && high < graph.order.length && (i === 0 || (edges[i - 1] as number) < edge);
		});
		return sorted ? new ApartEdges(graph, edges) : undefined;
	}

	get size(): number {
		return this.#edges.size;
	}

	has(u: PeerId, v: PeerId): boolean {
		return this.#edges.size > 0 && this.#edges.has(keyOfEdge(this.#graph, u, v));
	}

	/** Returns two mates about whose edge this list is wrong, as far as these sharings show. */
	disputedBy(sharing: Sharing): readonly [PeerId, PeerId] | undefined {
		const graph = this.#graph;
		const endsOf = (edge: number) => [graph.order[edge >>> 16]!, graph.order[edge & 0xffff]!] as const;
		const isMasked = (edge: number) => hasEdge(sharing, ...endsOf(edge));
		const wrong =
			apartAmong(sharing).find((edge) => !this.#edges.has(edge)) ?? [...this.#edges].find(isMasked);
		return wrong === undefined ? undefined : endsOf(wrong);
	}

	/** Encodes the edges in sorted order, so that each set has a unique encoding. */
	bytes(): Uint8Array {
		const sorted = Uint32Array.from(this.#edges).sort();
		const bytes = new Uint8Array(EDGE_BYTES * sorted.length);
		const view = new DataView(bytes.buffer);
		for (const [i, edge] of sorted.entries()) view.setUint32(i * EDGE_BYTES, edge);
		return bytes;
	}
}

function keyOfEdge(graph: CohortGraph, u: PeerId, v: PeerId): number {
	return keyOfPositions(graph.positionOf(u), graph.positionOf(v));
}

function keyOfPositions(a: number, b: number): number {
	return a < b ? a * 65_536 + b : b * 65_536 + a;
}

/** Returns the members of U2 that share a pairwise mask with `member`. */
export function maskMates(sharing: Sharing, member: PeerId): PeerId[] {
	return sharing.roster.graph
		.matesOf(member)
		.filter((mate) => sharing.hasAllEdges ?? hasEdge(sharing, member, mate));
}

// Merkle trees over the cohort follow the graph's order. A missing member has an empty leaf.

const ABSENT = leafHash(new Uint8Array());

/** The leaf of an advert. The mask key is separate from the rest, so unmasking can present it alone. */
export function advertLeaf(advert: Advert): Uint8Array {
	return keyedLeaf(advert.maskKey, statementHash(advert));
}

/** Returns the leaf of a sharing, which covers the self-seed commitment and the hash of the bundle. */
export function bundleLeaf(bundle: Bundle): Uint8Array {
	return keyedLeaf(bundle.seedCommitment, statementHash(bundle));
}

export function metaLeaf(meta: InputMeta): Uint8Array {
	return canonical(meta);
}

/** Builds a 64-byte leaf from a value that unmasking presents and a hash of the remainder. */
export function keyedLeaf(shown: Uint8Array, rest: Uint8Array): Uint8Array {
	const leaf = new Uint8Array(64);
	leaf.set(shown);
	leaf.set(rest, 32);
	return leaf;
}

/** Builds the Merkle tree over one item per member. */
export function cohortTree<T>(
	graph: CohortGraph,
	parts: ReadonlyMap<PeerId, T>,
	leafOf: (part: T) => Uint8Array,
): MerkleTree {
	return treeOfHashes(
		hashesOfParts(
			graph.order.map((member) => parts.get(member)),
			leafOf,
		),
	);
}

/** Returns the concatenated leaf hashes. */
function hashesOfParts<T>(parts: readonly (T | undefined)[], leafOf: (part: T) => Uint8Array): Uint8Array {
	const present = hashesOfLeaves(parts.filter((part) => part !== undefined).map(leafOf));
	const size = ABSENT.length;
	const hashes = new Uint8Array(parts.length * size);
	for (let i = 0, next = 0; i < parts.length; i++) {
		if (parts[i] === undefined) hashes.set(ABSENT, i * size);
		else copyBytes(hashes, i * size, present, next++ * size, size);
	}
	return hashes;
}

/** Returns the root and the subset proof for the leaves of `members`. */
export function partOfTree(graph: CohortGraph, tree: MerkleTree, members: readonly PeerId[]): TreePart {
	const positions = members.map((member) => graph.positionOf(member));
	return { root: tree.root, proof: subsetProof(tree, graph.order.length, positions) };
}

/** True when the tree holds exactly these parts, or nothing, for each of `members`. */
export function provesPart<T>(
	graph: CohortGraph,
	members: readonly PeerId[],
	parts: ReadonlyMap<PeerId, T>,
	leafOf: (part: T) => Uint8Array,
	{ root, proof }: TreePart,
): boolean {
	const positions = members.map((member) => graph.positionOf(member)).sort((a, b) => a - b);
	const hashes = hashesOfParts(
		positions.map((position) => parts.get(graph.order[position] as PeerId)),
		leafOf,
	);
	return verifySubset(root, graph.order.length, positions, hashes, proof);
}
