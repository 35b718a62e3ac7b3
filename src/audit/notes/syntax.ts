/** Parses numbers and bytes in transparency log formats. Non-canonical encodings throw `audit.malformed`. */
import { isUtf8 } from "node:buffer";
import { AlthingError } from "#crypto/error.ts";
import { HASH_BYTES } from "../tree/frontier.ts";

export function malformed(what: string): AlthingError {
	return new AlthingError("audit.malformed", `${what}.`);
}

export function toBase64(bytes: Uint8Array): string {
	return Buffer.from(bytes).toString("base64");
}

/** RFC 4648 section 4, with padding. @param what begins the error's sentence */
export function parseBase64(text: string, what: string): Buffer {
	const bytes = Buffer.from(text, "base64");
	if (bytes.toString("base64") !== text) throw malformed(`${what} is not base64`);
	return bytes;
}

export function parseHash(text: string): Uint8Array {
	const hash = parseBase64(text, "A hash");
	if (hash.length !== HASH_BYTES) throw malformed(`A hash has ${hash.length} bytes, not ${HASH_BYTES}`);
	return hash;
}

/** At most 15 digits, without leading zeros. */
export function parseDecimal(text: string, what: string): number {
	if (!/^(0|[1-9]\d{0,14})$/.test(text)) throw malformed(`${what} is not a decimal number`);
	return Number(text);
}

export function parseUtf8(bytes: Uint8Array, what: string): string {
	if (!isUtf8(bytes)) throw malformed(`${what} is not UTF-8`);
	return Buffer.from(bytes).toString();
}
