/**
 * Wire messages between a requester and the key's holders, encoded as canonical CBOR and validated on
 * receipt.
 */
import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { bytes, bytesUpTo, decodeMessageOf, hashBytes, signatureBytes } from "../../wire.ts";
import { MAX_HOLDERS } from "../epoch.ts";
import { keyUseSchema, MAX_SUBJECT_BYTES } from "./uses.ts";

const id = hashBytes;
const index = z.int().min(1).max(MAX_HOLDERS);
/** Each signing attempt uses fresh nonces. */
const attempt = z.int().min(0);

export const commitmentSchema = z.strictObject({ index, hiding: bytes(32), binding: bytes(32) });

export const answerSchema = z.discriminatedUnion("kind", [
	z.strictObject({ kind: z.literal("signature"), share: bytes(32) }),
	z.strictObject({ kind: z.literal("element"), value: bytes(32), proof: bytes(64) }),
]);

/** A holder's share of the result. It is signed, so an invalid one proves misbehavior. */
export type Answer = z.infer<typeof answerSchema>;

export const keyRequestMessageSchema = z.discriminatedUnion("kind", [
	/** A request, which is resent until it is answered. */
	z.strictObject({ kind: z.literal("ask"), epoch: z.int().min(0), attempt, use: keyUseSchema }),
	/** A holder agrees to sign, and sends its nonce commitments. */
	z.strictObject({ kind: z.literal("commitment"), id, attempt, commitment: commitmentSchema }),
	/** The commitments of the chosen signers. */
	z.strictObject({
		kind: z.literal("sign"),
		id,
		attempt,
		commitments: z.array(commitmentSchema).min(1).max(MAX_HOLDERS),
	}),
	z.strictObject({
		kind: z.literal("answer"),
		id,
		attempt,
		epoch: z.int().min(0),
		answer: answerSchema,
		signature: signatureBytes,
	}),
	/** The holder is waiting for an operator's approval. */
	z.strictObject({ kind: z.literal("waiting"), id }),
	z.strictObject({ kind: z.literal("refusal"), id, code: z.string().max(64), reason: z.string().max(512) }),
	/** The request is finished or withdrawn. */
	z.strictObject({ kind: z.literal("withdrawal"), id }),
	/** A signed statement, for every member to store. */
	z.strictObject({
		kind: z.literal("signed"),
		statement: bytesUpTo(MAX_SUBJECT_BYTES),
		signature: signatureBytes,
	}),
]);

export type KeyRequestMessage = z.infer<typeof keyRequestMessageSchema>;
export type MessageOf<Kind extends KeyRequestMessage["kind"]> = Extract<KeyRequestMessage, { kind: Kind }>;

const MAX_MESSAGE_BYTES = 64 * 1024;

export function encodeKeyRequestMessage(message: KeyRequestMessage): Uint8Array {
	return encodeCanonical(message as never);
}

/** @throws AlthingError `threshold.malformed` for an invalid message */
export function decodeKeyRequestMessage(encoded: Uint8Array): KeyRequestMessage {
	return decodeMessageOf("threshold", keyRequestMessageSchema, encoded, MAX_MESSAGE_BYTES);
}
