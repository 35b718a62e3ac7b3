/** The wire messages of a fast session. Vectors travel beside them as payloads. */
import { z } from "zod";
import { MAX_FAST_MEMBERS } from "#crypto/aggregation/fastSums.ts";
import { SEALED_SHARE_BYTES, SHARE_LEAF_BYTES } from "#crypto/sharing/verifiableSharing.ts";
import { bytesUpTo, decodeMessageOf, hashBytes } from "../../wire.ts";
import { MAX_MESSAGE_BYTES, sessionParts } from "../wire/messages.ts";

const { bundle, meta, openedPart, proposalHeader, screen, statement, transcript } = sessionParts;

/** The most slices of one vector. Only a pipelined session has more than one for each member. */
export const MAX_SLICES = 1024;

const perMember = <T extends z.ZodType>(of: T) => z.array(of).max(MAX_FAST_MEMBERS);
const perSlice = <T extends z.ZodType>(of: T) => z.array(of).max(MAX_SLICES);
const slice = z
	.int()
	.min(0)
	.max(MAX_SLICES - 1);
/** The index of a member in U. */
const position = z
	.int()
	.min(0)
	.max(MAX_FAST_MEMBERS - 1);

/** A member's sharing of its self seed, with one leaf and one encrypted share for each member of U. */
const dealing = z.strictObject({
	bundle,
	leaves: bytesUpTo(SHARE_LEAF_BYTES * MAX_FAST_MEMBERS),
	sealed: bytesUpTo(SEALED_SHARE_BYTES * MAX_FAST_MEMBERS),
});

/** It is the same for all members, so that any of them can pass it on. */
const proposal = z.strictObject({
	/** In the order of U. */
	dealings: perMember(dealing),
	/** The hash of each slice of the masked sum. */
	sliceHashes: perSlice(hashBytes),
	transcript: transcript.optional(),
});

export const fastMessageSchema = z.discriminatedUnion("kind", [
	/** To the leader: the sender cannot take part. `isSpent`: nor can it contribute to a full session in iteration 0. */
	z.strictObject({ kind: z.literal("decline"), isSpent: z.boolean() }),
	/** To the leader. If there is one slice, the payload is the masked input. `meta` is for input validation. */
	z.strictObject({ kind: z.literal("input"), dealing, meta: meta.optional() }),
	/** To a slice's owner: the payload is that slice of the sender's masked input. A pipelined session names it. */
	z.strictObject({ kind: z.literal("slice"), slice: slice.optional() }),
	/** The payload is a slice of the masked sum. */
	z.strictObject({ kind: z.literal("summed"), slice }),
	/** The dealings let a member refuse a bad share before the proposal, so that no dealer can get the leader replaced. */
	z.strictObject({ kind: z.literal("screen"), request: screen, dealings: perMember(dealing) }),
	statement,
	/** If there is one slice, the leader sends the masked sum as the payload. */
	z.strictObject({ kind: z.literal("propose"), proposal, origin: proposalHeader }),
	/** Self seeds, and shares of those that the sender lacks. */
	z.strictObject({
		kind: z.literal("seeds"),
		seeds: perMember(z.strictObject({ dealer: position, seed: hashBytes })),
		shares: z.array(openedPart).max(MAX_FAST_MEMBERS * MAX_FAST_MEMBERS),
	}),
	/** Asks for what the sender lacks to unmask a decided sum, or asks the leader for the slices that it needs to vote. */
	z.strictObject({
		kind: z.literal("request"),
		proposalHash: hashBytes,
		proposal: z.boolean(),
		slices: perSlice(slice),
		seeds: perMember(position),
	}),
]);

export type FastMessage = z.infer<typeof fastMessageSchema>;
export type FastMessageOf<Kind extends FastMessage["kind"]> = Extract<FastMessage, { kind: Kind }>;
export type Dealing = z.infer<typeof dealing>;
export type FastProposal = z.infer<typeof proposal>;

/**
 * @param encoded must not be modified afterward, because long fields are views of it
 * @throws AlthingError `aggregation.malformed`
 */
export function decodeFastMessage(encoded: Uint8Array): FastMessage {
	return decodeMessageOf("aggregation", fastMessageSchema, encoded, MAX_MESSAGE_BYTES, "views");
}
