/**
 * Canonical CBOR (RFC 8949, section 4.2.1, with keys sorted by their encoded bytes). Each value has exactly
 * one encoding, so hashes and signatures over encodings are unambiguous.
 */
import { timingSafeEqual } from "node:crypto";
import { AlthingError, messageOf } from "../error.ts";
import { type ByteStrings, readCanonical, SHORT_BYTES } from "./cborReader.ts";
import { type Encodable, writeCanonical, writeCanonicalParts } from "./cborWriter.ts";

/**
 * The maximum nesting of arrays and maps. It is far more than any message needs, and far below the stack's
 * limit.
 */
const MAX_DEPTH = 32;

/**
 * Encodes a value canonically. Map entries whose value is undefined are left out.
 * @throws AlthingError `encoding.unsupported` for values outside {@link Encodable}
 *   (NaN, infinities, undefined in an array, functions, integers beyond 64 bits)
 */
export function encodeCanonical(value: Encodable): Uint8Array {
	return encoded(() => writeCanonical(value));
}

/**
 * Like {@link encodeCanonical}, but returns consecutive parts. Long byte strings are not copied, and must not
 * be modified.
 * @throws AlthingError `encoding.unsupported`
 */
export function encodeCanonicalParts(value: Encodable): readonly Uint8Array[] {
	return encoded(() => writeCanonicalParts(value));
}

function encoded<T>(write: () => T): T {
	try {
		return write();
	} catch (cause) {
		throw new AlthingError(
			"encoding.unsupported",
			`This value has no canonical encoding: ${messageOf(cause)}.`,
			{},
			{ cause },
		);
	}
}

/**
 * Decodes canonical CBOR and rejects every other form, so that a signed value has only one encoding. Integers
 * beyond 2^53 are returned as bigint. Byte strings are copied by default.
 * @param maxBytes longer input is rejected before parsing. Give it for untrusted bytes that the network has not bounded.
 *   There is no default, because a node must be able to read whatever it has stored
 * @param maxItems the most entries of all arrays and maps together
 * @throws AlthingError `encoding.not_canonical` | `encoding.too_large`
 */
export function decodeCanonical(
	bytes: Uint8Array,
	maxBytes: number = bytes.length,
	byteStrings: ByteStrings = "copies",
	maxItems = Number.POSITIVE_INFINITY,
): unknown {
	if (bytes.length > maxBytes) {
		throw new AlthingError(
			"encoding.too_large",
			`The encoding has ${bytes.length} bytes; at most ${maxBytes} are accepted here.`,
			{ sizeBytes: bytes.length, maxBytes },
		);
	}
	try {
		return readCanonical(plain(bytes), MAX_DEPTH, byteStrings, maxItems);
	} catch (cause) {
		throw new AlthingError(
			"encoding.not_canonical",
			`This is not canonical CBOR: ${messageOf(cause)}.`,
			{},
			{ cause },
		);
	}
}

const short = Buffer.alloc(SHORT_BYTES);

/** Lower-case hexadecimal text. */
export function toHex(bytes: Uint8Array): string {
	if (bytes.length > SHORT_BYTES)
		return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("hex");
	short.set(bytes);
	const text = short.toString("hex", 0, bytes.length);
	short.fill(0);
	return text;
}

/**
 * Parses hexadecimal text in either case.
 * @throws AlthingError `encoding.not_hex`
 */
export function fromHex(text: string): Uint8Array {
	if (text.length % 2 !== 0 || !/^[0-9a-f]*$/i.test(text)) {
		throw new AlthingError("encoding.not_hex", "Expected an even number of hexadecimal digits.", {
			length: text.length,
		});
	}
	return Uint8Array.from(Buffer.from(text, "hex"));
}

/** True when both have the same bytes; constant time in the contents (the lengths are public). */
export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
	return a.length === b.length && timingSafeEqual(a, b);
}

/** {@link equalBytes} for 32-bit words. */
export function equalWords<Words extends Int32Array | Uint32Array>(a: Words, b: Words): boolean {
	return a.length === b.length && timingSafeEqual(a, b);
}

function plain(bytes: Uint8Array): Uint8Array {
	return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
}
