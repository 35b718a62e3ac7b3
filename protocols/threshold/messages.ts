/** Wire messages of the threshold key protocol, encoded as canonical CBOR and validated on receipt. */
import { z } from "zod";
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { decisionMessageSchema } from "../decision/index.ts";
import { bytes, bytesUpTo, decodeMessageOf, hashBytes, peerId } from "../wire.ts";
import { dealingSchema, dealtValuesSchema, secretValuesSchema } from "./dealing.ts";
import { certifiedEpochSchema, epochRecordSchema, MAX_HOLDERS, packedCommitmentsSchema } from "./epoch.ts";
import { proofSchema } from "./proofs.ts";

const MAX_MESSAGE_BYTES = 1024 * 1024;
/** The length of a hash prefix, which is enough to distinguish two dealings of one dealer. */
export const HASH_PREFIX_BYTES = 8;
/** The number of dealings per message. At the largest threshold, they occupy 400 kB. */
export const DEALINGS_AT_ONCE = 16;

const place = z.strictObject({ charterVersion: z.int().min(1), epoch: z.int().min(1) });

/** A holder's request to repair its share. */
const repairSchema = z.strictObject({
	/** Hash of the epoch. */
	epoch: hashBytes,
	/** The index of the requesting holder, and the ascending indices of its helpers. */
	lost: z.int().min(1).max(MAX_HOLDERS),
	helpers: z.array(z.int().min(1).max(MAX_HOLDERS)).min(2).max(MAX_HOLDERS),
	nonce: bytes(16),
});

export const keyMessageSchema = z.discriminatedUnion("kind", [
	/** The sender's state. The receiver replies with whatever the sender lacks. */
	z.strictObject({
		kind: z.literal("status"),
		latest: place.extend({ hash: hashBytes }).nullable(),
		hasShare: z.boolean(),
		/** Requests the receiver's status in return. */
		asks: z.literal(true).optional(),
		/** The dealings that the sender has for the epoch in progress, as one hash prefix per dealer. */
		held: z
			.strictObject({ plan: hashBytes, dealings: bytesUpTo(HASH_PREFIX_BYTES * MAX_HOLDERS) })
			.optional(),
	}),
	/** A dealing with the receiver's values, or without values when it is forwarded for comparison. */
	z.strictObject({
		kind: z.literal("dealing"),
		dealing: dealingSchema,
		values: dealtValuesSchema.optional(),
		/** The dealer's operator has requested a renewal. */
		isRequested: z.literal(true).optional(),
		/** Holders whose repair needs approval at the dealer, in the new epoch too. */
		withheld: z.array(peerId).max(MAX_HOLDERS).optional(),
	}),
	z.strictObject({ kind: z.literal("proof"), proof: proofSchema }),
	/** A consensus message about an epoch, with the proposed record. */
	z.strictObject({
		kind: z.literal("decision"),
		...place.shape,
		message: decisionMessageSchema,
		record: epochRecordSchema.optional(),
	}),
	/** A decided epoch, its predecessor, and some of its dealings. Further messages carry the rest. */
	z.strictObject({
		kind: z.literal("epoch"),
		certified: certifiedEpochSchema,
		previous: certifiedEpochSchema.optional(),
		dealings: z.array(dealingSchema).max(DEALINGS_AT_ONCE),
	}),
	/** To a holder without its share: whether the sender would help to repair it. */
	z.strictObject({ kind: z.literal("permit"), epoch: hashBytes, isGranted: z.boolean() }),
	z.strictObject({ kind: z.literal("repair"), repair: repairSchema }),
	/** From helper to helper: a piece of the sender's contribution, with commitments to all pieces. */
	z.strictObject({
		kind: z.literal("piece"),
		repair: repairSchema,
		commitments: packedCommitmentsSchema,
		piece: secretValuesSchema,
	}),
	/** From a helper to the holder: the sum of its pieces, and the data needed to detect a wrong sum. */
	z.strictObject({
		kind: z.literal("pieces"),
		repair: hashBytes,
		sum: secretValuesSchema,
		/** The commitments to the sender's own pieces, as sent to the other helpers. */
		commitments: packedCommitmentsSchema,
		/** A hash of all helpers' commitments, as the sender received them. */
		heard: hashBytes,
	}),
	/** From a helper to the holder: the helpers whose pieces were missing or invalid. */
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

/** @throws AlthingError `keys.malformed` for an invalid message */
export function decodeKeyMessage(encoded: Uint8Array): KeyMessage {
	return decodeMessageOf("keys", keyMessageSchema, encoded, MAX_MESSAGE_BYTES);
}
