/**
 * The write-ahead state of a session: everything needed to unmask its sum. A member stores it encrypted
 * before voting and keeps it until the next decision, so a decided sum survives a restart of all members.
 */
import { z } from "zod";
import { type ByteParts, joined } from "#crypto/encoding/byteParts.ts";
import { decodeCanonical, encodeCanonicalParts } from "#crypto/encoding/cbor.ts";
import type { Encodable } from "#crypto/encoding/cborWriter.ts";
import { AlthingError } from "#crypto/error.ts";
import type { DealtShare } from "#crypto/sharing/verifiableSharing.ts";
import type { PeerId } from "../../contract.ts";
import { decodeMembers, encodeMembers } from "../../memberSet.ts";
import { hashBytes, peerId } from "../../wire.ts";
import type { Sharing } from "../cohort/cohort.ts";
import type { ShownSession } from "../inputValidation/index.ts";
import type { Context } from "../runtime/context.ts";
import { decodeMessage, encodeMessage, type MessageOf } from "../wire/messages.ts";
import { sessionId } from "../wire/sessionId.ts";

/** A member's own secrets in a session. */
export interface HeldSecrets {
	/** The member's view of the session. */
	readonly sharing: Sharing;
	/** The seed that removes the member's own mask. Absent if the member only holds shares of others. */
	readonly selfSeed: Uint8Array | undefined;
	/** Towards each mate. */
	readonly pairSeeds: ReadonlyMap<PeerId, Uint8Array>;
	/** The share received from each dealer. */
	readonly shares: Iterable<readonly [PeerId, DealtShare]>;
}

/** A public part of an input (runtime/publicParts.ts). */
export interface HeldPart {
	readonly of: MessageOf<"publicPart">["of"];
	readonly author: PeerId;
	readonly hash: Uint8Array;
	readonly part: Uint8Array;
}

export interface HeldSession {
	readonly proposal: MessageOf<"propose">;
	/** The masked sum, packed. */
	readonly sum: Uint8Array;
	readonly secrets: HeldSecrets | undefined;
	/** For a member outside the roster, the records that it evaluated the proposal with. */
	readonly shown: ShownSession | undefined;
	readonly parts: readonly HeldPart[];
}

const anyBytes = z.custom<Uint8Array>((value) => value instanceof Uint8Array, "must be bytes");
const secretsSchema = z.strictObject({
	rosterRoot: hashBytes,
	members: anyBytes,
	cohort: anyBytes,
	shareSetHash: hashBytes,
	/** A session message with the adverts and sharings of the member's neighborhood. */
	records: anyBytes,
	selfSeed: hashBytes.optional(),
	pairSeeds: z.array(z.strictObject({ mate: peerId, seed: hashBytes })),
	shares: z.array(
		z.strictObject({
			dealer: peerId,
			index: z.int().min(1),
			share: anyBytes,
			salt: anyBytes,
			proof: anyBytes,
		}),
	),
});
const heldSchema = z.strictObject({
	proposal: anyBytes,
	sum: anyBytes,
	secrets: secretsSchema.optional(),
	/** A message with adverts and sharings. */
	shown: anyBytes.optional(),
	parts: z.array(z.strictObject({ of: z.literal("input"), author: peerId, hash: hashBytes, part: anyBytes })),
});

/** Encodes the state in parts, so that the masked sum is not copied. */
export function encodeHeld(
	{ graph }: Context,
	{ proposal, sum, secrets, shown, parts }: HeldSession,
): readonly Uint8Array[] {
	return encodeCanonicalParts({
		proposal: encodeMessage(proposal),
		sum,
		...(secrets === undefined ? {} : { secrets: encodableSecrets(graph.members, secrets) }),
		...(shown === undefined ? {} : { shown: encodeMessage({ kind: "records", ...shown, metas: [] }) }),
		parts: parts.map((part) => ({ ...part })),
	});
}

function encodableSecrets(members: readonly PeerId[], secrets: HeldSecrets): Encodable {
	const { sharing, selfSeed, pairSeeds, shares } = secrets;
	const { roster, cohort, bundles, shareSetHash } = sharing;
	const records = { adverts: [...roster.adverts.values()], bundles: [...bundles.values()] };
	return {
		rosterRoot: roster.rosterRoot,
		members: encodeMembers(members, roster.members),
		cohort: encodeMembers(members, cohort),
		shareSetHash,
		records: encodeMessage({ kind: "records", ...records, metas: [] }),
		...(selfSeed === undefined ? {} : { selfSeed }),
		pairSeeds: [...pairSeeds].map(([mate, seed]) => ({ mate, seed })),
		shares: [...shares].map(([dealer, { index, share, salt, proof }]) => ({
			dealer,
			index,
			share,
			salt,
			proof,
		})),
	};
}

/** @throws AlthingError `aggregation.bad_held_session`; the node then behaves as if its disk were lost */
export function decodeHeld(context: Context, held: ByteParts): HeldSession {
	try {
		const encoded = joined(held);
		const { proposal: body, sum, secrets, shown, parts } = heldSchema.parse(decodeCanonical(encoded));
		const proposal = decodeMessage(body) as MessageOf<"propose">;
		return {
			proposal,
			sum,
			parts,
			secrets: secrets && readSecrets(context, secrets),
			shown: shown && (decodeMessage(shown) as MessageOf<"records">),
		};
	} catch (cause) {
		throw unreadableHeld(cause);
	}
}

export function unreadableHeld(cause: unknown): AlthingError {
	return new AlthingError(
		"aggregation.bad_held_session",
		"This node's stored state of an aggregation session cannot be read. The other members will unmask the sum without it.",
		{},
		{ cause },
	);
}

function readSecrets({ graph, sidPre }: Context, raw: z.infer<typeof secretsSchema>): HeldSecrets {
	const { rosterRoot, shareSetHash, selfSeed } = raw;
	const records = decodeMessage(raw.records) as MessageOf<"records">;
	const members = decodeMembers(graph.members, raw.members) ?? [];
	return {
		sharing: {
			roster: {
				graph,
				sidPre,
				sid: sessionId(sidPre, rosterRoot),
				rosterRoot,
				members,
				adverts: new Map(records.adverts.map((advert) => [advert.author, advert])),
				threshold: graph.threshold(members.length),
			},
			cohort: decodeMembers(graph.members, raw.cohort) ?? [],
			bundles: new Map(records.bundles.map((bundle) => [bundle.author, bundle])),
			shareSetHash,
		},
		selfSeed,
		pairSeeds: new Map(raw.pairSeeds.map(({ mate, seed }) => [mate, seed])),
		shares: new Map(raw.shares.map(({ dealer, ...share }) => [dealer, share])),
	};
}
