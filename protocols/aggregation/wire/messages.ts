/** Wire messages: canonical CBOR, every field bounded, every statement signed by its author. */
import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { Encodable } from "#crypto/encoding/cborWriter.ts";
import { PROJECTIONS } from "#crypto/masking/ringProjection.ts";
import { SIGN_PROJECTIONS } from "#crypto/masking/signProjection.ts";
import { SHORT_VECTOR_PROOF_BYTES } from "#crypto/proofs/shortVectorProof.ts";
import {
	MAX_HOLDERS,
	MAX_PROOF_BYTES,
	PART_SALT_BYTES,
	SEALED_SHARE_BYTES,
	SHARE_BYTES,
	SHARE_LEAF_BYTES,
	SHARE_SALT_BYTES,
} from "#crypto/sharing/verifiableSharing.ts";
import { bytes, bytesUpTo, decodeMessageOf } from "../../wire.ts";
import { OWN_COMPUTATIONS, type PublicComputations } from "./computations.ts";
import { LENGTH_CLASSES, MAX_COHORT, MAX_COMPLETE_COHORT, MAX_NEIGHBOURS } from "./limits.ts";
import { canonical, carried } from "./statements.ts";

/** The maximum size of an encoded message. Vectors are sent alongside it as blobs. */
export const MAX_MESSAGE_BYTES = 1024 * 1024;

const hash = bytes(32);
const peer = z.string().min(40).max(64);
/** Sibling hashes in a tree over what was dealt, joined (crypto/primitives/merkle.ts). */
const path = bytesUpTo(MAX_PROOF_BYTES);
/** One bit per eligible contributor (memberSet.ts). */
const members = bytesUpTo(MAX_COHORT / 8);
/** One entry per member of a neighborhood, including the member itself. */
const perNeighbour = <T extends z.ZodType>(of: T) => z.array(of).max(MAX_NEIGHBOURS + 1);
/** A subset proof in a Merkle tree over the cohort (crypto/primitives/merkleSubset.ts). */
const proof = z.array(hash).max(MAX_COHORT);
/** A statement and its author's signature over domain, kind and every other field. */
const signed = <K extends string, T extends z.ZodRawShape>(kind: K, fields: T) =>
	z.strictObject({ kind: z.literal(kind), author: peer, ...fields, signature: bytes(64) });

/** Phase 0: the author's keys for this session. */
const advert = signed("advert", {
	sidPre: hash,
	maskKey: hash,
	channelKey: hash,
	/** Buffered rounds: the version of the model that its contribution was computed from. */
	version: z.int().min(0).max(1_000_000).optional(),
});
/** Phase 0: the coordinator's commitment to one roster; two for one sidPre prove equivocation. */
const rosterHeader = signed("roster", { sidPre: hash, rosterRoot: hash });
/** Phase 1: the public part of a dealer's sharing. The root also binds the encrypted shares. */
export const bundleSchema = signed("bundle", {
	sid: hash,
	root: hash,
	seedCommitment: hash,
	response: bytesUpTo(16 * MAX_HOLDERS),
	/** A 16-byte tag for each mate, in the graph's order, which shows that both ends hold the same seed. */
	edgeTags: bytesUpTo(16 * MAX_NEIGHBOURS),
});
/** Phase 1: the author could not verify its share of `dealer`. */
const complaint = signed("complaint", { sid: hash, dealer: peer });
/** Phase 1: the dealer's public answer to a complaint of `holder`. */
const openedShare = signed("openedShare", {
	sid: hash,
	holder: peer,
	share: bytes(SHARE_BYTES),
	salt: bytes(SHARE_SALT_BYTES),
	proof: path,
});
/** Phase 1: the coordinator's commitment to U2. */
const shareSetHeader = signed("shareSet", { sid: hash, shareSetHash: hash });
/** Phase 2: binds the author's masked input, and any public part, to this session and U2. */
const meta = signed("input", {
	sid: hash,
	shareSetHash: hash,
	inputHash: hash,
	publicHash: hash.optional(),
});
/** The maximum number of disputed edges that one transcript resolves. Beyond it, both ends are excluded. */
export const MAX_DISPUTES = 256;

/** The size of each entry of a `shareList`. */
export const LISTED_HASH_BYTES = 32;

/** An edge is two member indices of 2 bytes each. */
export const EDGE_BYTES = 4;
/** Enough for every edge of a complete graph. On a ring, dozens of dealers with false tags can exceed it and fail the session. */
const MAX_APART = 16_384;

const perMember = <T extends z.ZodType>(of: T) => z.array(of).max(MAX_COMPLETE_COHORT);
/** Input validation: the coordinator's commitment to the inputs that seed the projections. */
const screenHeader = signed("screen", { sid: hash, commitment: hash });
/** The maximum number of projections per vector. Reputation adds one. */
const MAX_PROJECTIONS = SIGN_PROJECTIONS + 1;
/**
 * Input validation: the projections of the author's masked input, with either its masks' projections or
 * commitments to them and a norm proof.
 */
const screenStatement = signed("statement", {
	sid: hash,
	commitment: hash,
	input: bytesUpTo(4 * MAX_PROJECTIONS),
	self: bytesUpTo(4 * MAX_PROJECTIONS),
	/** One entry per pairwise mask, in mate order. */
	mates: perMember(bytesUpTo(4 * MAX_PROJECTIONS)),
	/** The bound that the proof is for (tasks/normProof.ts). */
	lengthClass: z
		.int()
		.min(0)
		.max(LENGTH_CLASSES - 1)
		.optional(),
	/** Empty if the author's input is too long to have a proof. */
	proof: bytesUpTo(SHORT_VECTOR_PROOF_BYTES).optional(),
});
const partOf = z.literal("input");
/** The validation transcript, which determines the outcome of input validation. */
const screening = z.strictObject({
	metas: perMember(meta),
	/** Drawn by the coordinator after the inputs are fixed. Absent in transcripts stored under protocol 2. */
	nonce: hash.optional(),
	statements: perMember(screenStatement),
	/** The members whose statement does not match their input. Only the proposer can check this. */
	leftOut: perMember(peer),
	/** The seeds of edges whose ends disagree, revealed by an end that was shown the other's statement. */
	edges: z.array(z.strictObject({ low: peer, high: peer, seed: hash })).max(MAX_DISPUTES),
});
/** Phase 3: the proposer's signature, which attributes the proposal to it. */
const proposalHeader = signed("proposal", { sidPre: hash, proposalHash: hash });
/** Phase 3: linear fingerprints of the author's masked input. */
const projection = signed("projection", {
	proposalHash: hash,
	/** Packed like a masked vector. */
	packed: bytesUpTo(8 * PROJECTIONS),
});
/** Phase 4: a survivor's self seed. */
const reveal = signed("reveal", { proposalHash: hash, seed: hash });

/** A proposed sum. Its hash is part of the value that consensus decides. */
const proposal = z.strictObject({
	/** The member that summed the inputs and signs `origin`. */
	proposer: peer,
	rosterRoot: hash,
	/** U2 and the root of the tree over its sharings, which together form the share set. */
	cohort: members,
	shareTree: hash,
	/**
	 * The edges within U2 that are unmasked because their tags differ (cohort.ts). Fixing them here makes the
	 * sum independent of the collector.
	 */
	apart: bytesUpTo(EDGE_BYTES * MAX_APART),
	/** U3, and the root of the tree over its signed inputs' hashes. */
	survivors: members,
	metaTree: hash,
	sumHash: hash,
	/** The hash of the validation transcript, if inputs are validated. */
	screening: hash.optional(),
});

/** The signed inputs of the survivors in a member's neighborhood, with their Merkle proof. */
const evidenceSchema = (computations: PublicComputations) =>
	z.strictObject({ metas: perNeighbour(carried<z.infer<typeof meta>>(meta, computations)), proof });

const openedPart = z.strictObject({
	target: peer,
	part: z.enum(["seed", "maskKey"]),
	index: z.int().min(1).max(MAX_HOLDERS),
	value: hash,
	partSalt: bytes(PART_SALT_BYTES),
	others: z.tuple([hash, hash]),
	proof: path,
});

const edgeSeeds = perNeighbour(z.strictObject({ peer, seed: hash }));

/** The member to ask for the payload, which is then left out. */
const relay = peer.optional();

const header = z.discriminatedUnion("kind", [rosterHeader, shareSetHeader, proposalHeader]);
const proposed = z.strictObject({ proposal, origin: proposalHeader });

const screenMessage = z.strictObject({
	kind: z.literal("screen"),
	header: screenHeader,
	metas: perMember(meta),
	nonce: hash,
});
const statementMessage = z.strictObject({ kind: z.literal("statement"), statement: screenStatement });

/** The schemas that fast sessions use too. */
export const sessionParts = {
	bundle: bundleSchema,
	meta,
	openedPart,
	proposalHeader,
	screen: screenMessage,
	statement: statementMessage,
	transcript: screening,
};

/** Forwarded statements are sent as bytes (statements.ts), which `computations` decodes. */
function messageSchema(computations: PublicComputations) {
	const evidence = evidenceSchema(computations);
	const carriedAdvert = carried<z.infer<typeof advert>>(advert, computations);
	const carriedBundle = carried<z.infer<typeof bundleSchema>>(bundleSchema, computations);
	const carriedMeta = carried<z.infer<typeof meta>>(meta, computations);
	const dealt = { bundle: carriedBundle, sealed: bytesUpTo(SEALED_SHARE_BYTES), path };
	return z.discriminatedUnion("kind", [
		z.strictObject({ kind: z.literal("open"), sidPre: hash }),
		z.strictObject({ kind: z.literal("keys"), advert: carriedAdvert }),
		z.strictObject({
			kind: z.literal("roster"),
			header: rosterHeader,
			members,
			root: hash,
			/** The adverts of the receiver's neighborhood. */
			adverts: perNeighbour(carriedAdvert),
			proof,
		}),
		z.strictObject({
			kind: z.literal("bundle"),
			bundle: carriedBundle,
			/** One entry per holder, in graph order. The entry is all zeros for a holder outside the roster. */
			leaves: bytesUpTo(SHARE_LEAF_BYTES * MAX_HOLDERS),
			sealed: bytesUpTo(SEALED_SHARE_BYTES * MAX_HOLDERS),
		}),
		z.strictObject({
			kind: z.literal("shares"),
			sid: hash,
			/** How many dealers the receiver holds shares of, over all messages of this kind. */
			dealers: z.int().min(0).max(MAX_NEIGHBOURS),
			/** `sealed` is empty for a mate whose shares the receiver does not hold. */
			dealt: perNeighbour(z.strictObject(dealt)),
		}),
		/** One entry of `shares`, sent by its dealer. */
		z.strictObject({ kind: z.literal("directShare"), ...dealt }),
		/** The hash of each neighbor's bundle, in graph order. It is all zeros for a neighbor that has not shared. */
		z.strictObject({
			kind: z.literal("shareList"),
			sid: hash,
			hashes: bytesUpTo(LISTED_HASH_BYTES * MAX_NEIGHBOURS),
		}),
		/** Asks the coordinator for the listed sharings that did not arrive from their dealers. */
		z.strictObject({ kind: z.literal("missingShares"), sid: hash, dealers: perNeighbour(peer) }),
		z.strictObject({ kind: z.literal("ack"), sid: hash, complaints: perNeighbour(complaint) }),
		z.strictObject({ kind: z.literal("openRequest"), complaints: perNeighbour(complaint) }),
		z.strictObject({ kind: z.literal("openShares"), opened: perNeighbour(openedShare) }),
		z.strictObject({
			kind: z.literal("shareSet"),
			header: shareSetHeader,
			cohort: members,
			root: hash,
			proof,
			/** Answers to the receiver's complaints. */
			opened: perNeighbour(openedShare),
		}),
		z.strictObject({ kind: z.literal("input"), meta: carriedMeta }),
		z.strictObject({ kind: z.literal("receipt"), sid: hash }),
		/** The author has no input yet, and need not be awaited unless the sum requires it. */
		z.strictObject({ kind: z.literal("absent"), sid: hash }),
		/** Buffered rounds: the coordinator gave up, and these members held a seat without a usable input. */
		z.strictObject({ kind: z.literal("idleSeats"), members }),
		/** The blob is the unmasked part of the author's input. */
		z.strictObject({ kind: z.literal("publicPart"), of: partOf, author: peer }),
		z.strictObject({ kind: z.literal("publicPartRequest"), of: partOf, author: peer, hash }),
		/**
		 * Requests a masked input again, to check a projection or to rebuild the sum. The hash is the proposal's,
		 * or that of the inputs under validation.
		 */
		z.strictObject({ kind: z.literal("inputRequest"), proposalHash: hash }),
		screenMessage,
		statementMessage,
		/** Shows the receiver the statements of mates that contradict its own. */
		z.strictObject({ kind: z.literal("disputed"), statements: perMember(screenStatement) }),
		z.strictObject({ kind: z.literal("edgeSeeds"), sid: hash, edges: edgeSeeds }),
		/** Sent with the masked sum as its payload. */
		z.strictObject({
			kind: z.literal("propose"),
			proposed,
			evidence,
			screening: screening.optional(),
			relay,
			/** Found only in state that earlier releases stored. The records travel in a `records` message. */
			session: z
				.strictObject({ adverts: perNeighbour(carriedAdvert), bundles: perNeighbour(carriedBundle) })
				.optional(),
		}),
		/** The author accepts the proposal and has all its data. */
		z.strictObject({
			kind: z.literal("judged"),
			proposalHash: hash,
			/** Whether the author has its own secrets and its shares of the others' secrets on disk. */
			holds: z.boolean(),
			projection: projection.optional(),
		}),
		/** Requests the receiver's secrets for the decided proposal. */
		z.strictObject({ kind: z.literal("collect"), proposed, evidence }),
		z.strictObject({
			kind: z.literal("reveal"),
			reveal,
			/** Shares of the mask keys of dropped members. */
			parts: z.array(openedPart).max(MAX_HOLDERS),
		}),
		/**
		 * Sent in place of `opening`: a dealer's shares reconstruct a secret that does not match its commitment.
		 */
		z.strictObject({
			kind: z.literal("conviction"),
			proposalHash: hash,
			bundle: carriedBundle,
			parts: z.array(openedPart).max(MAX_HOLDERS),
			/**
			 * Present if the secret is a dropped member's mask key: the member's advert and its position in the
			 * roster.
			 */
			listed: z.strictObject({ advert, members, root: hash, proof }).optional(),
		}),
		z.strictObject({ kind: z.literal("shareRequest"), proposalHash: hash, targets: perNeighbour(peer) }),
		z.strictObject({
			kind: z.literal("shareReply"),
			sid: hash,
			parts: z.array(openedPart).max(MAX_HOLDERS),
		}),
		/**
		 * Requests the seeds of edges to dropped members that shared a different mask key than they advertised.
		 */
		z.strictObject({ kind: z.literal("edgeRequest"), proposalHash: hash, targets: perNeighbour(peer) }),
		z.strictObject({ kind: z.literal("edgeReply"), sid: hash, edges: edgeSeeds }),
		/**
		 * A dropped member's own seeds for its edges to survivors, sent when too few holders of its mask key
		 * shares remain.
		 */
		z.strictObject({ kind: z.literal("ownEdges"), sid: hash, edges: edgeSeeds }),
		/** Requests the adverts, sharings and signed inputs of members in the receiver's neighborhood. */
		z.strictObject({ kind: z.literal("recordsRequest"), targets: perNeighbour(peer) }),
		z.strictObject({
			kind: z.literal("records"),
			adverts: perNeighbour(carriedAdvert),
			bundles: perNeighbour(carriedBundle),
			/** The input metadata of the survivors among them. */
			metas: perNeighbour(carriedMeta),
		}),
		/** Asks for the outcome of the decided sum, if the receiver knows it. */
		z.strictObject({ kind: z.literal("outcomeRequest"), proposalHash: hash }),
		/** The unmasking secrets travel as the payload (unmasking/secrets.ts). */
		z.strictObject({
			kind: z.literal("opening"),
			proposalHash: hash,
			screening: screening.optional(),
			relay,
		}),
		/** The author knows the outcome of the decided sum. */
		z.strictObject({ kind: z.literal("done"), proposalHash: hash }),
		z.strictObject({ kind: z.literal("sumRequest"), sumHash: hash }),
		z.strictObject({ kind: z.literal("sum"), sumHash: hash }),
	]);
}

export const aggregationMessageSchema = messageSchema(OWN_COMPUTATIONS);
const schemas = new WeakMap<PublicComputations, typeof aggregationMessageSchema>([
	[OWN_COMPUTATIONS, aggregationMessageSchema],
]);

export type AggregationMessage = z.infer<typeof aggregationMessageSchema>;
export type MessageOf<K extends AggregationMessage["kind"]> = Extract<AggregationMessage, { kind: K }>;
export type Advert = z.infer<typeof advert>;
export type RosterHeader = z.infer<typeof rosterHeader>;
export type Bundle = z.infer<typeof bundleSchema>;
export type Complaint = z.infer<typeof complaint>;
export type OpenedShare = z.infer<typeof openedShare>;
export type ShareSetHeader = z.infer<typeof shareSetHeader>;
export type InputMeta = z.infer<typeof meta>;
export type ProposalHeader = z.infer<typeof proposalHeader>;
export type Projection = z.infer<typeof projection>;
export type Reveal = z.infer<typeof reveal>;
export type Proposal = z.infer<typeof proposal>;
export type Proposed = z.infer<typeof proposed>;
export type Evidence = z.infer<ReturnType<typeof evidenceSchema>>;
export type ValidationHeader = z.infer<typeof screenHeader>;
export type ValidationStatement = z.infer<typeof screenStatement>;
export type ValidationTranscript = z.infer<typeof screening>;
export type Header = z.infer<typeof header>;
export type OpenedPartMessage = z.infer<typeof openedPart>;

/** Caches encodings, so that a broadcast is encoded once. */
const encodedMessages = new WeakMap<AggregationMessage, Uint8Array>();

/** Returns the message's bytes, which must not be modified. */
export function encodeMessage(message: AggregationMessage): Uint8Array {
	return encodedMessages.getOrInsertComputed(message, () => encodeCanonical(wireForm(message) as Encodable));
}

/**
 * @param encoded must not be modified afterward, because long fields are views of it
 * @param computations a cache shared among simulated members
 * @throws AlthingError `aggregation.malformed` if the bytes are not a valid message
 */
export function decodeMessage(
	encoded: Uint8Array,
	computations: PublicComputations = OWN_COMPUTATIONS,
): AggregationMessage {
	const schema = schemas.getOrInsertComputed(computations, () => messageSchema(computations));
	return decodeMessageOf("aggregation", schema, encoded, MAX_MESSAGE_BYTES, "views");
}

/** Returns the message with its embedded statements encoded as bytes. */
function wireForm(message: AggregationMessage): object {
	switch (message.kind) {
		case "keys":
			return { ...message, advert: canonical(message.advert) };
		case "roster":
			return { ...message, adverts: message.adverts.map(canonical) };
		case "bundle":
		case "directShare":
			return { ...message, bundle: canonical(message.bundle) };
		case "shares":
			return {
				...message,
				dealt: message.dealt.map((dealt) => ({ ...dealt, bundle: canonical(dealt.bundle) })),
			};
		case "input":
			return { ...message, meta: canonical(message.meta) };
		case "records":
			return {
				...message,
				adverts: message.adverts.map(canonical),
				bundles: message.bundles.map(canonical),
				metas: message.metas.map(canonical),
			};
		case "propose": {
			const { evidence, session } = message;
			return {
				...message,
				evidence: { ...evidence, metas: evidence.metas.map(canonical) },
				...(session === undefined
					? {}
					: {
							session: {
								adverts: session.adverts.map(canonical),
								bundles: session.bundles.map(canonical),
							},
						}),
			};
		}
		case "conviction":
			return { ...message, bundle: canonical(message.bundle) };
		case "collect": {
			const { evidence } = message;
			return { ...message, evidence: { ...evidence, metas: evidence.metas.map(canonical) } };
		}
		default:
			return message;
	}
}
