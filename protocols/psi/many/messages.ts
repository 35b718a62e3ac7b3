/** The wire messages between the hub and the spokes of multi-party PSI. */
import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { MAX_EXCHANGES } from "#src/jobs/traits.ts";
import { MAX_COMPARED } from "#src/techniques/psi/organizations.ts";
import { bytes, bytesUpTo, decodeMessageOf, hashBytes, signatureBytes } from "../../wire.ts";
import { CHUNK_KEYS } from "../messages.ts";

/** The size of one piece of a list: {@link CHUNK_KEYS} blinded keys. */
export const PIECE_BYTES = 32 * CHUNK_KEYS;
const MAX_MESSAGE_BYTES = PIECE_BYTES + 2048;
/** The maximum number of characters in a party's reason for ending the comparison. */
export const MAX_REASON_LENGTH = 1000;

const chunk = z.int().min(0).max(1_000_000);
const chunks = z.int().min(1).max(1_000_000);
const content = bytesUpTo(PIECE_BYTES);

/** A party's signed session key, from which pairwise secrets are derived. */
const cardSchema = z.strictObject({ nonce: bytes(16), publicKey: bytes(32), signature: signatureBytes });
export type Card = z.infer<typeof cardSchema>;

const sealedKeys = z.array(bytesUpTo(PIECE_BYTES)).min(2).max(MAX_COMPARED);

/** The session ID, derived from the attempt number and all parties' cards. */
const session = hashBytes;

const sideMessageSchema = z.discriminatedUnion("kind", [
	// To the hub.
	/**
	 * `plan` identifies what the sender would compare, and with whom. `session` is the sender's current
	 * session.
	 */
	z.strictObject({
		kind: z.literal("hello"),
		plan: hashBytes,
		card: cardSchema,
		session: session.optional(),
	}),
	/** The keys in the hub's request, multiplied by the sender's secret. */
	z.strictObject({ kind: z.literal("answer"), session, chunk, content }),
	z.strictObject({ kind: z.literal("table"), session, chunk, chunks, content }),
	z.strictObject({ kind: z.literal("want_common"), chunk }),
	/**
	 * `sealed`: by party index, the set keys that the sender drew, encrypted so that the hub cannot read them.
	 */
	z.strictObject({ kind: z.literal("deal"), session, sealed: sealedKeys }),

	// From the hub.
	/** The indices of the missing parties. */
	z.strictObject({ kind: z.literal("gathering"), missing: z.array(z.int().min(0)).max(MAX_COMPARED) }),
	/** `attempt` counts the job's sessions from 1. `cards` is ordered by party index. */
	z.strictObject({
		kind: z.literal("begin"),
		attempt: z.int().min(1).max(MAX_EXCHANGES),
		cards: z.array(cardSchema).min(2).max(MAX_COMPARED),
	}),
	z.strictObject({ kind: z.literal("ask"), session, chunk, content }),
	z.strictObject({ kind: z.literal("want_table"), session, chunk }),
	/** `sealed` holds the encrypted keys that each other party drew for the recipient, by party index. */
	z.strictObject({ kind: z.literal("dealt"), session, sealed: sealedKeys }),
	/** The intersection, for recipients. */
	z.strictObject({ kind: z.literal("common"), chunk, chunks, content }),
	/** Notifies a party that is not a recipient that the session is over. */
	z.strictObject({ kind: z.literal("over") }),

	// Either way.
	/** A keepalive: the sender is still computing. */
	z.strictObject({ kind: z.literal("working") }),
	/** The sender aborts. */
	z.strictObject({
		kind: z.literal("end"),
		code: z.string().max(100),
		reason: z.string().max(MAX_REASON_LENGTH),
	}),
]);

export type SideMessage = z.infer<typeof sideMessageSchema>;
export type MessageOf<Kind extends SideMessage["kind"]> = Extract<SideMessage, { kind: Kind }>;

export const manyMessageSchema = z.discriminatedUnion("kind", [
	...sideMessageSchema.options,
	/** A message of one of several concurrent sessions. `hub` is the index of that session's hub. */
	z.strictObject({
		kind: z.literal("part"),
		hub: z.int().min(0).max(MAX_COMPARED),
		message: sideMessageSchema,
	}),
]);
export type ManyMessage = z.infer<typeof manyMessageSchema>;

/** Canonical CBOR of a message. */
export function encodeManyMessage(message: ManyMessage): Uint8Array {
	return encodeCanonical(message as never);
}

/** @throws AlthingError `psi.malformed` if the bytes are not a message of this protocol */
export function decodeManyMessage(encoded: Uint8Array): ManyMessage {
	return decodeMessageOf("psi", manyMessageSchema, encoded, MAX_MESSAGE_BYTES);
}
