/**
 * The wire messages of reconciliation, with which two members compare the job messages sent from one to the
 * other.
 */
import { z } from "zod";
import { toHex } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { bytes, bytesUpTo, decodeMessageOf } from "../../wire.ts";

/** These limits keep an answer within the size of one network message. */
export const MAX_STATEMENTS = 512;
export const MAX_HASHES = 2 ** 14;
export const MAX_UNDER_WAY = 1024;
export const MAX_PROOFS = 32;
const MAX_BYTES = 2 ** 20;

export const NONCE_BYTES = 16;
/** 192 bits, so that a sender cannot find two messages with the same hash. */
const HASH_BYTES = 24;

const count = z.int().min(0);
const hash = z.string().length((HASH_BYTES * 4) / 3);

/** A run of the sender's process, and the number of its next statement to this receiver. */
const cursorSchema = z.strictObject({ session: z.string().max(2 * NONCE_BYTES), next: count });

const statementSchema = z.strictObject({
	/** The leaf of the sender's `messages.sent` entry. The other fields open its digest. */
	leaf: bytesUpTo(1024),
	salt: bytes(NONCE_BYTES),
	/** Messages that the receiver has acknowledged. */
	delivered: z.array(hash).max(MAX_HASHES),
	/** Messages that may have arrived, may still arrive, or may be lost. */
	uncertain: z.array(hash).max(MAX_HASHES),
});

export const questionSchema = z.strictObject({
	/** The cursor of the last answer that the receiver got. */
	cursor: cursorSchema.optional(),
	/** Entries to be proven in the sender's tree of this size. */
	prove: z.strictObject({ size: count, indices: z.array(count).max(MAX_PROOFS) }),
});

export const answerSchema = z.strictObject({
	/** The position after the last statement. */
	cursor: cursorSchema,
	statements: z.array(statementSchema).max(MAX_STATEMENTS),
	/** The messages in flight, repeated for a receiver that has lost the statements that named them. */
	underWay: z.array(hash).max(MAX_UNDER_WAY),
	/** RFC 6962 inclusion proofs in the requested order, each with its hashes concatenated. */
	proofs: z.array(bytesUpTo(64 * 32)).max(MAX_PROOFS),
});

export type Cursor = z.infer<typeof cursorSchema>;
export type Statement = z.infer<typeof statementSchema>;
export type Question = z.infer<typeof questionSchema>;
export type Answer = z.infer<typeof answerSchema>;

/** @throws AlthingError `reconciliation.malformed` */
export function decodeQuestion(body: Uint8Array): Question {
	return decodeMessageOf("reconciliation", questionSchema, body, MAX_BYTES);
}

/** @throws AlthingError `reconciliation.malformed` */
export function decodeAnswer(body: Uint8Array): Answer {
	return decodeMessageOf("reconciliation", answerSchema, body, MAX_BYTES);
}

/**
 * Returns a message's hash in base64.
 * @param payloadHash SHA-256 of the payload; empty for a message without one
 */
export function messageHash(channel: string, body: Uint8Array, payloadHash: Uint8Array): string {
	return Buffer.from(hashFields("althing/message/1", channel, body, payloadHash)).toString(
		"base64",
		0,
		HASH_BYTES,
	);
}

/**
 * Returns the digest of a batch. It is salted because outsiders read the log and could brute-force a short
 * message.
 */
export function digestOf({ salt, delivered, uncertain }: Omit<Statement, "leaf">): string {
	return toHex(hashFields("althing/messages/1", salt, delivered.join(""), uncertain.join("")));
}

export function messagesIn({ delivered, uncertain }: Pick<Statement, "delivered" | "uncertain">): number {
	return delivered.length + uncertain.length;
}
