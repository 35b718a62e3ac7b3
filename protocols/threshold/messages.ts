/** Wire messages of the threshold key protocol, encoded as canonical CBOR and validated on receipt. */
import { z } from "zod";
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { decisionMessageSchema } from "../decision/index.ts";
import { bytes, bytesUpTo, decodeMessageOf, hashBytes, peerId } from "../wire.ts";
import { dealingSchema, dealtValuesSchema, secretValuesSchema } from "./dealing.ts";
import { certifiedEpochSchema, epochRecordSchema, MAX_HOLDERS, packedCommitmentsSchema } from "./epoch.ts";
import { proofSchema } from "./proofs.ts";

const MAX_MESSAGE_BYTES = 1024 * 1024;
/** Of a dealing's hash, enough to tell two of one dealer apart. */
export const HASH_PREFIX_BYTES = 8;
/** Dealings in one message: at the largest threshold they take 400 kB. */
export const DEALINGS_AT_ONCE = 16;

const place = z.strictObject({ charterVersion: z.int().min(1), epoch: z.int().min(1) });

/** What a holder asks for that lacks its share. */
const repairSchema = z.strictObject({
	/** Hash of the epoch. */
	epoch: hashBytes,
	/** Indices, ascending: the holder that asks, and who is to help it. */
	lost: z.int().min(1).max(MAX_HOLDERS),
	helpers: z.array(z.int().min(1).max(MAX_HOLDERS)).min(2).max(MAX_HOLDERS),
	nonce: bytes(16),
});

export const keyMessageSchema = z.discriminatedUnion("kind", [
	/** "This is what I have": answered with what the sender lacks. */
	z.strictObject({
		kind: z.literal("status"),
		latest: place.extend({ hash: hashBytes }).nullable(),
		hasShare: z.boolean(),
		/** The sender wants the receiver's status in any case. */
		asks: z.literal(true).optional(),
		/** Of the epoch being made: whose dealings the sender has, as the first bytes of their hashes by dealer. */
		held: z
			.strictObject({ plan: hashBytes, dealings: bytesUpTo(HASH_PREFIX_BYTES * MAX_HOLDERS) })
			.optional(),
	}),
	/** A dealing with the receiver's values; without them, to show what the dealer told the sender. */
	z.strictObject({
		kind: z.literal("dealing"),
		dealing: dealingSchema,
		values: dealtValuesSchema.optional(),
		/** A person at the dealer has asked for a renewal. */
		isRequested: z.literal(true).optional(),
		/** Holders whose repair needs approval at the dealer, in the new epoch too. */
		withheld: z.array(peerId).max(MAX_HOLDERS).optional(),
	}),
	z.strictObject({ kind: z.literal("proof"), proof: proofSchema }),
	/** Statements and certificates about an epoch; with what the proposed one is. */
	z.strictObject({
		kind: z.literal("decision"),
		...place.shape,
		message: decisionMessageSchema,
		record: epochRecordSchema.optional(),
	}),
	/** A decided epoch, the one before it, and some of its dealings; further messages bring the others. */
	z.strictObject({
		kind: z.literal("epoch"),
		certified: certifiedEpochSchema,
		previous: certifiedEpochSchema.optional(),
		dealings: z.array(dealingSchema).max(DEALINGS_AT_ONCE),
	}),
	/** To a holder without its share: whether the sender would help to repair it. */
	z.strictObject({ kind: z.literal("permit"), epoch: hashBytes, isGranted: z.boolean() }),
	z.strictObject({ kind: z.literal("repair"), repair: repairSchema }),
	/** From helper to helper: a piece of the sender's part, with commitments to all pieces. */
	z.strictObject({
		kind: z.literal("piece"),
		repair: repairSchema,
		commitments: packedCommitmentsSchema,
		piece: secretValuesSchema,
	}),
	/** From a helper to the holder: the sum of its pieces, and what tells a wrong one. */
	z.strictObject({
		kind: z.literal("pieces"),
		repair: hashBytes,
		sum: secretValuesSchema,
		/** To the pieces of the sender's own part, as the other helpers got them. */
		commitments: packedCommitmentsSchema,
		/** Hash over all helpers' commitments, as the sender got them. */
		heard: hashBytes,
	}),
	/** From a helper to the holder: who has sent it no piece, or a wrong one. */
	z.strictObject({
		kind: z.literal("missing"),
		repair: hashBytes,
		helpers: z.array(z.int().min(1).max(MAX_HOLDERS)).max(MAX_HOLDERS),
	}),
]);

export type KeyMessage = z.infer<typeof keyMessageSchema>;
export type Repair = z.infer<typeof repairSchema>;
export type DealingMessage = Extract<KeyMessage, { kind: "dealing" }>;
export type EpochMessage = Extract<KeyMessage, { kind: "epoch" }>;
export type StatusMessage = Extract<KeyMessage, { kind: "status" }>;

export function encodeKeyMessage(message: KeyMessage): Uint8Array {
	return encodeCanonical(message as never);
}

/** @throws AlthingError `keys.malformed` when the bytes are no message of this protocol */
export function decodeKeyMessage(encoded: Uint8Array): KeyMessage {
	return decodeMessageOf("keys", keyMessageSchema, encoded, MAX_MESSAGE_BYTES);
}
