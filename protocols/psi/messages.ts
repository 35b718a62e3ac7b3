/** The wire messages of two-party PSI. */
import { z } from "zod";
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { POINT_BYTES } from "../../crypto/psi/x25519Points.ts";
import { bytes, bytesUpTo, decodeMessageOf, hashBytes } from "../wire.ts";

/** The keys per message. A worker blinds them in a fraction of a second. */
export const CHUNK_KEYS = 4096;
/** A chunk of points is the largest. */
const MAX_CONTENT_BYTES = CHUNK_KEYS * POINT_BYTES;
/** Large enough for a Merkle path over a million chunks, or a proof of one secret. */
const MAX_PROOF_BYTES = 20 * 32;
const MAX_MESSAGE_BYTES = MAX_CONTENT_BYTES + 2048;

/** The exchange ID, derived from both parties' nonces. */
const exchange = hashBytes;
/**
 * The list that a chunk belongs to: `commitment` (a single chunk), `blinded` (the sender's keys) or `returned`
 * (tags of the receiver's keys, blinded by both).
 */
const list = z.enum(["commitment", "blinded", "returned"]);
const chunk = z.int().min(0).max(1_000_000);

export const psiMessageSchema = z.discriminatedUnion("kind", [
	/**
	 * `plan`: the hash of the sender's plan. `needs`: the sender is a recipient without a result yet. `asks`:
	 * the sender wants a `ready` in reply.
	 */
	z.strictObject({
		kind: z.literal("ready"),
		plan: hashBytes,
		nonce: bytes(16),
		needs: z.boolean(),
		asks: z.boolean(),
	}),
	z.strictObject({ kind: z.literal("want"), exchange, list, chunk }),
	/** `chunks` is the chunk count of the whole list. */
	z.strictObject({
		kind: z.literal("part"),
		exchange,
		list,
		chunk,
		chunks: z.int().min(1).max(1_000_000),
		content: bytesUpTo(MAX_CONTENT_BYTES),
		/** With commitments, a Merkle path for a blinded chunk, or a DLEQ proof for a returned one. */
		proof: bytesUpTo(MAX_PROOF_BYTES).optional(),
	}),
	/** The sender aborts. */
	z.strictObject({ kind: z.literal("end"), code: z.string().max(100), reason: z.string().max(1000) }),
]);

export type PsiMessage = z.infer<typeof psiMessageSchema>;
export type MessageOf<Kind extends PsiMessage["kind"]> = Extract<PsiMessage, { kind: Kind }>;

/** Canonical CBOR of a message. */
export function encodePsiMessage(message: PsiMessage): Uint8Array {
	return encodeCanonical(message as never);
}

/** @throws AlthingError `psi.malformed` if the bytes are not a message of this protocol */
export function decodePsiMessage(encoded: Uint8Array): PsiMessage {
	return decodeMessageOf("psi", psiMessageSchema, encoded, MAX_MESSAGE_BYTES);
}
