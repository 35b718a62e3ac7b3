/** Shared schemas and decoding for protocol messages, which are canonical CBOR. */
import { z } from "zod";
import { decodeCanonical } from "../crypto/encoding/cbor.ts";
import type { ByteStrings } from "../crypto/encoding/cborReader.ts";
import { AlthingError } from "../crypto/error.ts";
import { isPeerId, type PeerId } from "../crypto/primitives/identity.ts";

/** The limit on a membership or agreement message. It holds the longest entries of the largest federation. */
export const MAX_LONG_MESSAGE_BYTES = 12 * 2 ** 20;
/**
 * The most array and map entries in a message. An entry of one byte can take 250 bytes of memory, so a long message
 * may hold no more of them than fit in a control message.
 */
export const MAX_MESSAGE_ITEMS = 2 ** 20;

/** A byte string of exactly `length` bytes. */
export function bytes(length: number): z.ZodType<Uint8Array> {
	return z.custom<Uint8Array>(
		(value) => value instanceof Uint8Array && value.length === length,
		`must be ${length} bytes`,
	);
}

/** A byte string of at most `maximum` bytes. */
export function bytesUpTo(maximum: number): z.ZodType<Uint8Array> {
	return z.custom<Uint8Array>(
		(value) => value instanceof Uint8Array && value.length <= maximum,
		`must be at most ${maximum} bytes`,
	);
}

export const hashBytes = bytes(32);
export const signatureBytes = bytes(64);
export const peerId: z.ZodType<PeerId> = z.string().max(64).refine(isPeerId, "must be an Ed25519 peer id");

/**
 * Decodes a peer's message, checking its size, canonical encoding, shape and ranges.
 * @param protocol the protocol's name in errors, such as `training`
 * @throws AlthingError `<protocol>.malformed` with the problem and its location
 */
export function decodeMessageOf<T>(
	protocol: string,
	schema: z.ZodType<T>,
	encoded: Uint8Array,
	maximumBytes: number,
	byteStrings?: ByteStrings,
): T {
	const code = `${protocol}.malformed`;
	let value: unknown;
	try {
		value = decodeCanonical(encoded, maximumBytes, byteStrings, MAX_MESSAGE_ITEMS);
	} catch (cause) {
		const why = cause instanceof Error ? cause.message : cause;
		throw new AlthingError(code, `The ${protocol} message cannot be decoded: ${why}.`, {}, { cause });
	}
	const parsed = schema.safeParse(value);
	if (parsed.success) return parsed.data;
	const issue = parsed.error.issues[0];
	const where = issue?.path.join(".") || "the top level";
	throw new AlthingError(
		code,
		`The ${protocol} message is malformed at ${where}: ${issue?.message ?? "unknown"}.`,
	);
}

/**
 * Reads a record of a protocol's journal. Continuing without it could contradict what the node has sent.
 * @param owner such as "a gossip job"
 */
export function decodeRecord<T>(code: string, owner: string, schema: z.ZodType<T>, record: Uint8Array): T {
	const { success, data, error } = schema.safeParse(decodeCanonical(record, record.length));
	if (success) return data;
	throw new AlthingError(code, `a journal record of ${owner} cannot be read`, {
		issue: error.issues[0]?.message,
	});
}
