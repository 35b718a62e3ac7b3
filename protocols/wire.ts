/** Shared schemas and decoding for protocol messages, which are canonical CBOR. */
import { z } from "zod";
import { decodeCanonical } from "../crypto/encoding/cbor.ts";
import type { ByteStrings } from "../crypto/encoding/cborReader.ts";
import { AlthingError } from "../crypto/error.ts";
import { isPeerId, type PeerId } from "../crypto/primitives/identity.ts";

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
	const refuse = (why: string, cause?: unknown): never => {
		throw new AlthingError(`${protocol}.malformed`, `The ${protocol} message ${why}.`, {}, { cause });
	};
	let value: unknown;
	try {
		value = decodeCanonical(encoded, maximumBytes, byteStrings);
	} catch (error) {
		return refuse(`cannot be decoded: ${error instanceof Error ? error.message : error}`, error);
	}
	const parsed = schema.safeParse(value);
	if (parsed.success) return parsed.data;
	const issue = parsed.error.issues[0];
	return refuse(
		`is malformed at ${issue?.path.join(".") || "the top level"}: ${issue?.message ?? "unknown"}`,
	);
}
