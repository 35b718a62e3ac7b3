/**
 * The secrets that unmask a decided sum (the payload of `opening`), with the data that binds them to the
 * proposal's Merkle roots. The proposal alone suffices to verify them. They are encoded as a few long byte
 * strings for fast parsing.
 */
import { z } from "zod";
import { decodeCanonical, encodeCanonical, equalBytes } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { agreementPublicKey } from "#crypto/primitives/keyAgreement.ts";
import type { PeerId } from "../../contract.ts";
import { decodeMembers, encodeMembers } from "../../memberSet.ts";
import { bytesUpTo, hashBytes, peerId } from "../../wire.ts";
import {
	ApartEdges,
	bundleLeaf,
	cohortTree,
	edgeTagIn,
	hasEdge,
	keyedLeaf,
	rosterRootOf,
	type Sharing,
} from "../cohort/cohort.ts";
import type { CohortGraph } from "../cohort/cohortGraph.ts";
import { droppedOf, survivorsOf } from "../proposal.ts";
import type { MaskRemoval } from "../tasks/tasks.ts";
import { MAX_COHORT, MAX_NEIGHBOURS } from "../wire/limits.ts";
import { type Bundle, bundleSchema, type Proposal } from "../wire/messages.ts";
import { edgeTag, seedCommitment, sessionId } from "../wire/sessionId.ts";

/** The secrets behind a dropped member's masks: its mask secret, or the seeds of its edges to survivors. */
type DroppedSecrets =
	| { readonly maskSecret: Uint8Array }
	| { readonly edges: readonly { readonly peer: PeerId; readonly seed: Uint8Array }[] };

export interface UnmaskingSecrets {
	/** Self seeds of the survivors, sorted. */
	readonly seeds: readonly Uint8Array[];
	/** For each member of U2, in sorted order, the rest of its leaf in the tree of sharings. */
	readonly rests: readonly Uint8Array[];
	/**
	 * For each dropped member, in sorted order, its seed commitment and its masks. The seed is not revealed.
	 */
	readonly dropped: readonly { readonly commitment: Uint8Array; readonly masks: DroppedSecrets }[];
	/** The roster and its leaves; empty where no mask secret is opened. */
	readonly roster: readonly {
		readonly peer: PeerId;
		readonly maskKey: Uint8Array;
		readonly rest: Uint8Array;
	}[];
	/** The sharings of dropped members whose edges are revealed individually. Their tags verify the seeds. */
	readonly bundles: readonly Bundle[];
}

const hashes = bytesUpTo(32 * MAX_COHORT);
const maskOpening = z.union([
	z.strictObject({ maskSecret: hashBytes }),
	z.strictObject({
		edges: z.array(z.strictObject({ peer: peerId, seed: hashBytes })).max(MAX_NEIGHBOURS),
	}),
]);
const openingSchema = z.strictObject({
	seeds: hashes,
	rests: hashes,
	commitments: hashes,
	masks: z.array(maskOpening).max(MAX_COHORT),
	roster: bytesUpTo(MAX_COHORT / 8),
	maskKeys: hashes,
	advertRests: hashes,
	bundles: z.array(bundleSchema).max(MAX_COHORT),
});

/** The size limit. The secrets of a thousand members are about 200 kB. */
const MAX_BYTES = 2 ** 20 + 512 * MAX_COHORT;

export function encodeSecrets(graph: CohortGraph, opening: UnmaskingSecrets): Uint8Array {
	const { roster, dropped } = opening;
	return encodeCanonical({
		seeds: Buffer.concat(opening.seeds),
		rests: Buffer.concat(opening.rests),
		commitments: Buffer.concat(dropped.map(({ commitment }) => commitment)),
		masks: dropped.map(({ masks }) =>
			"maskSecret" in masks ? masks : { edges: masks.edges.map((edge) => ({ ...edge })) },
		),
		roster: encodeMembers(
			graph.members,
			roster.map(({ peer }) => peer),
		),
		maskKeys: Buffer.concat(roster.map(({ maskKey }) => maskKey)),
		advertRests: Buffer.concat(roster.map(({ rest }) => rest)),
		bundles: opening.bundles.map((bundle) => ({ ...bundle })),
	});
}

/** @throws AlthingError `aggregation.malformed` if the bytes cannot be decoded */
export function decodeSecrets(graph: CohortGraph, encoded: Uint8Array): UnmaskingSecrets {
	const malformed = (why: string): AlthingError =>
		new AlthingError("aggregation.malformed", `The unmasking secrets are malformed: ${why}.`);
	const parsed = openingSchema.safeParse(decodeCanonical(encoded, MAX_BYTES));
	if (!parsed.success) throw malformed(parsed.error.issues[0]?.message ?? "unknown");
	const raw = parsed.data;
	const pieces = (joined: Uint8Array, count = joined.length / 32): Uint8Array[] => {
		if (joined.length !== 32 * count || !Number.isInteger(count))
			throw malformed("a list has the wrong length");
		return Array.from({ length: count }, (_, i) => joined.subarray(i * 32, (i + 1) * 32));
	};
	const roster = decodeMembers(graph.members, raw.roster);
	if (roster === undefined) throw malformed("its roster is unreadable");
	const maskKeys = pieces(raw.maskKeys, roster.length);
	const advertRests = pieces(raw.advertRests, roster.length);
	const commitments = pieces(raw.commitments, raw.masks.length);
	return {
		seeds: pieces(raw.seeds),
		rests: pieces(raw.rests),
		dropped: raw.masks.map((masks, i) => ({ commitment: commitments[i] as Uint8Array, masks })),
		bundles: raw.bundles,
		roster: roster.map((peer, i) => ({
			peer,
			maskKey: maskKeys[i] as Uint8Array,
			rest: advertRests[i] as Uint8Array,
		})),
	};
}

/** True when the seed is the one the member committed to in its bundle. */
export function isSelfSeed(sharing: Sharing, member: PeerId, seed: Uint8Array): boolean {
	const bundle = sharing.bundles.get(member);
	return (
		bundle !== undefined &&
		equalBytes(bundle.seedCommitment, seedCommitment(sharing.roster.sid, member, seed))
	);
}

/** True when the seed is the one both ends of an edge tagged. */
export function isEdgeSeed(sharing: Sharing, u: PeerId, v: PeerId, seed: Uint8Array): boolean {
	const { roster, bundles } = sharing;
	const tag = edgeTagIn(roster.graph, bundles.get(u), v);
	return hasEdge(sharing, u, v) && tag !== undefined && equalBytes(tag, edgeTag(roster.sid, seed));
}

/** True when the secret belongs to the mask key the member advertised. */
export function isMaskSecret(sharing: Sharing, member: PeerId, secret: Uint8Array): boolean {
	const advert = sharing.roster.adverts.get(member);
	return advert !== undefined && equalBytes(advert.maskKey, agreementPublicKey(secret));
}

/**
 * Verifies every secret against its owner's commitment and returns the masks that remain in the decided sum.
 * The proposal alone determines which edges are masked, so all valid secrets yield the same sum.
 * @returns the masks, or what is missing or wrong
 */
export function masksIn(
	graph: CohortGraph,
	sidPre: Uint8Array,
	proposal: Proposal,
	opening: UnmaskingSecrets,
): MaskRemoval | string {
	const sid = sessionId(sidPre, proposal.rosterRoot);
	const survivors = survivorsOf(graph, proposal);
	const gone = droppedOf(graph, proposal);
	const apart = ApartEdges.read(graph, proposal.apart);
	if (apart === undefined) return "its proposal is unreadable";
	if (opening.seeds.length !== survivors.length) return "it lacks self seeds";
	if (opening.dropped.length !== gone.length) return "it lacks masks of dropped members";
	const leaves = sharingLeaves(graph, sid, proposal, opening);
	if (typeof leaves === "string") return leaves;
	const bundles = new Map(opening.bundles.map((bundle) => [bundle.author, bundle]));
	for (const [author, bundle] of bundles) {
		const leaf = leaves.get(author);
		if (leaf === undefined || !equalBytes(leaf, bundleLeaf(bundle)))
			return `the sharing of ${author} is not the committed one`;
	}
	const flaw = rosterFlaw(graph, proposal, opening);
	if (flaw !== undefined) return flaw;
	const alive = new Set(survivors);
	const maskKeys = new Map(opening.roster.map(({ peer, maskKey }) => [peer, maskKey]));
	const edges: { survivor: PeerId; gone: PeerId; seed: Uint8Array }[] = [];
	const secrets: { peer: PeerId; secret: Uint8Array; mates: { peer: PeerId; maskKey: Uint8Array }[] }[] = [];
	for (const [i, peer] of gone.entries()) {
		const { masks } = opening.dropped[i] as UnmaskingSecrets["dropped"][number];
		const mates = graph.matesOf(peer).filter((mate) => alive.has(mate) && !apart.has(peer, mate));
		if ("maskSecret" in masks) {
			const maskKey = maskKeys.get(peer);
			if (maskKey === undefined || !equalBytes(maskKey, agreementPublicKey(masks.maskSecret)))
				return `the mask key of ${peer} is not the advertised one`;
			secrets.push({
				peer,
				secret: masks.maskSecret,
				mates: mates.map((mate) => ({ peer: mate, maskKey: maskKeys.get(mate) as Uint8Array })),
			});
			continue;
		}
		for (const mate of mates) {
			const seed = masks.edges.find((edge) => edge.peer === mate)?.seed;
			const tag = edgeTagIn(graph, bundles.get(peer), mate);
			if (seed === undefined || tag === undefined || !equalBytes(tag, edgeTag(sid, seed)))
				return `the seed between ${mate} and ${peer} is missing or not the tagged one`;
			edges.push({ survivor: mate, gone: peer, seed });
		}
	}
	return { sid, selfSeeds: opening.seeds, edges, secrets };
}

/** Leaves of the tree of sharings by member, checked against its root. */
function sharingLeaves(
	graph: CohortGraph,
	sid: Uint8Array,
	proposal: Proposal,
	opening: UnmaskingSecrets,
): ReadonlyMap<PeerId, Uint8Array> | string {
	const cohort = decodeMembers(graph.members, proposal.cohort) ?? [];
	if (opening.rests.length !== cohort.length) return "it lacks parts of sharings";
	const commitments = new Map<PeerId, Uint8Array>();
	for (const [i, survivor] of survivorsOf(graph, proposal).entries())
		commitments.set(survivor, seedCommitment(sid, survivor, opening.seeds[i] as Uint8Array));
	for (const [i, gone] of droppedOf(graph, proposal).entries())
		commitments.set(gone, opening.dropped[i]?.commitment as Uint8Array);
	const leaves = new Map(
		cohort.map((member, i) => [
			member,
			keyedLeaf(commitments.get(member) as Uint8Array, opening.rests[i] as Uint8Array),
		]),
	);
	return equalBytes(cohortTree(graph, leaves, (leaf) => leaf).root, proposal.shareTree)
		? leaves
		: "a self seed is not the committed one";
}

function rosterFlaw(
	graph: CohortGraph,
	proposal: Proposal,
	{ dropped, roster }: UnmaskingSecrets,
): string | undefined {
	if (!dropped.some(({ masks }) => "maskSecret" in masks)) return undefined;
	const leaves = new Map(roster.map(({ peer, maskKey, rest }) => [peer, keyedLeaf(maskKey, rest)]));
	const root = cohortTree(graph, leaves, (leaf) => leaf).root;
	const members = encodeMembers(graph.members, leaves.keys());
	return equalBytes(rosterRootOf(members, root), proposal.rosterRoot)
		? undefined
		: "a mask key is not the advertised one";
}
