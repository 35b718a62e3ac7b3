/** The wire messages of two-party PSI. */
import { z } from "zod";
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { bytes, bytesUpTo, decodeMessageOf, hashBytes } from "../wire.ts";

/** Keys that go in one message: a worker has them blinded in a fraction of a second. */
export const CHUNK_KEYS = 4096;
/** A chunk of bins (crypto/psi/transfer) is the largest. */
const MAX_CONTENT_BYTES = 983_040;
/** A path in the tree of a million chunks, or a proof of one secret. */
const MAX_PROOF_BYTES = 20 * 32;
const MAX_MESSAGE_BYTES = MAX_CONTENT_BYTES + 2048;

/** Of one exchange: 32 bytes that follow from a nonce of each. */
const exchange = hashBytes;
/**
 * By multiplied points, `commitment`: to the sender's keys and its secret, in one chunk; `blinded`: the sender's keys;
 * `returned`: tags of the receiver's, blinded by both. By oblivious transfer: see transfer/lists.ts.
 */
const list = z.enum(["commitment", "blinded", "returned", "offer", "answer", "bins", "tags", "claims"]);
const chunk = z.int().min(0).max(1_000_000);

export const psiMessageSchema = z.discriminatedUnion("kind", [
	/**
	 * `plan`: what the sender would compare, and with whom. `needs`: it is to learn the result, and has not yet. `asks`:
	 * it wants to be told the same.
	 */
	z.strictObject({
		kind: z.literal("ready"),
		plan: hashBytes,
		nonce: bytes(16),
		needs: z.boolean(),
		asks: z.boolean(),
	}),
	z.strictObject({ kind: z.literal("want"), exchange, list, chunk }),
	/** `chunks`: of the whole list. */
	z.strictObject({
		kind: z.literal("part"),
		exchange,
		list,
		chunk,
		chunks: z.int().min(1).max(1_000_000),
		content: bytesUpTo(MAX_CONTENT_BYTES),
		/** Where both commit to their keys: that these are of the list, or were multiplied by the one secret. */
		proof: bytesUpTo(MAX_PROOF_BYTES).optional(),
	}),
	/** The sender compares no more. */
	z.strictObject({ kind: z.literal("end"), code: z.string().max(100), reason: z.string().max(1000) }),
]);

export type PsiMessage = z.infer<typeof psiMessageSchema>;
export type MessageOf<Kind extends PsiMessage["kind"]> = Extract<PsiMessage, { kind: Kind }>;

/** Canonical CBOR of a message. */
export function encodePsiMessage(message: PsiMessage): Uint8Array {
	return encodeCanonical(message as never);
}

/** @throws AlthingError `psi.malformed` when the bytes are no message of this protocol */
export function decodePsiMessage(encoded: Uint8Array): PsiMessage {
	return decodeMessageOf("psi", psiMessageSchema, encoded, MAX_MESSAGE_BYTES);
}
