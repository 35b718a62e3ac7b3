/** Text with Ed25519 signatures and cosignatures: c2sp.org/signed-note and c2sp.org/tlog-cosignature. */
import { toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { peerIdFromPublicKey, type SigningKey, verifySignature } from "#crypto/primitives/identity.ts";
import { malformed, parseBase64, toBase64 } from "./syntax.ts";

const SIGNATURE_TYPES = { log: 0x01, witness: 0x04 } as const;
const KEY_ID_BYTES = 4;
const TIMESTAMP_BYTES = 8;
export const COSIGNATURE_BYTES = TIMESTAMP_BYTES + 64;
/** One signature per member of the largest supported federation. */
const MAX_SIGNATURES = 1024;
/** The end of the year 9999. */
const LATEST_SECONDS = 253_402_300_799;
const KEY_NAME = /^[^\p{White_Space}+]+$/u;

export interface VerifierKey {
	readonly role: keyof typeof SIGNATURE_TYPES;
	readonly name: string;
	/**
	 * Eight hexadecimal digits. Together with the name, it identifies the key that a signature claims. It
	 * proves nothing.
	 */
	readonly id: string;
	readonly publicKey: Uint8Array;
}

interface NoteSignature extends Pick<VerifierKey, "name" | "id"> {
	readonly signature: Uint8Array;
}

export interface Note {
	/** Ends with a newline. */
	readonly text: string;
	readonly signatures: readonly NoteSignature[];
}

/**
 * @throws AlthingError `crypto.bad_key` for a wrong length, or for a small-order key, whose signatures can be
 *   forged
 */
export function verifierKey(role: VerifierKey["role"], name: string, publicKey: Uint8Array): VerifierKey {
	peerIdFromPublicKey(publicKey);
	const hash = sha256(Buffer.from(`${name}\n`), Uint8Array.of(SIGNATURE_TYPES[role]), publicKey);
	return { role, name, id: toHex(hash.subarray(0, KEY_ID_BYTES)), publicKey };
}

/** The "vkey": `name+id+base64(type, key)`. */
export function formatVerifierKey({ role, name, id, publicKey }: VerifierKey): string {
	return `${name}+${id}+${toBase64(Uint8Array.of(SIGNATURE_TYPES[role], ...publicKey))}`;
}

/** @throws AlthingError `audit.malformed`, `crypto.bad_key` */
export function parseVerifierKey(role: VerifierKey["role"], text: string): VerifierKey {
	const [name = "", , ...encoded] = text.split("+");
	const key = verifierKey(role, name, parseBase64(encoded.join("+"), "The key").subarray(1));
	if (!KEY_NAME.test(name) || formatVerifierKey(key) !== text)
		throw malformed(`This is not the Ed25519 key of a ${role}`);
	return key;
}

export function formatNote({ text, signatures }: Note): string {
	const lines = signatures.map(
		({ name, id, signature }) =>
			`— ${name} ${toBase64(Buffer.concat([Buffer.from(id, "hex"), signature]))}\n`,
	);
	return `${text}\n${lines.join("")}`;
}

/**
 * Parses a note without verifying it.
 * @throws AlthingError `audit.malformed`
 */
export function parseNote(note: string): Note {
	const end = note.lastIndexOf("\n\n");
	if (end < 0 || !note.endsWith("\n") || /[^\n -\uffff]/.test(note))
		throw malformed(
			"A signed note is text, an empty line and signatures, with no control character but newline",
		);
	const lines = note.slice(end + 2, -1).split("\n");
	if (lines.length > MAX_SIGNATURES) throw malformed(`A note has more than ${MAX_SIGNATURES} signatures`);
	return { text: note.slice(0, end + 1), signatures: lines.map(parseSignatureLine) };
}

function parseSignatureLine(line: string): NoteSignature {
	const [dash, name = "", encoded = "", ...more] = line.split(" ");
	const bytes = parseBase64(encoded, "A signature");
	if (dash !== "—" || !KEY_NAME.test(name) || more.length > 0 || bytes.length <= KEY_ID_BYTES)
		throw malformed("A signature line is a dash, a name and a signature");
	return { name, id: toHex(bytes.subarray(0, KEY_ID_BYTES)), signature: bytes.subarray(KEY_ID_BYTES) };
}

/**
 * Cosigns a checkpoint. The witness asserts that at this time it had seen no larger or conflicting tree of
 * the log.
 */
export function cosign(key: SigningKey, text: string, unixSeconds: number): Uint8Array {
	const timestamp = Buffer.alloc(TIMESTAMP_BYTES);
	timestamp.writeBigUInt64BE(BigInt(unixSeconds));
	return Uint8Array.of(...timestamp, ...key.sign(cosignedMessage(text, unixSeconds)));
}

/** Returns a cosignature's timestamp, in seconds since 1970. */
export function cosignedSeconds(cosignature: Uint8Array): number {
	return Number(Buffer.from(cosignature).readBigUInt64BE());
}

/**
 * Whether `signature` is a valid log signature or witness cosignature of `text`, depending on the key's role.
 */
export function isSignedBy({ role, publicKey }: VerifierKey, text: string, signature: Uint8Array): boolean {
	const signer = peerIdFromPublicKey(publicKey);
	if (role === "log") return verifySignature(signer, Buffer.from(text), signature);
	if (signature.length !== COSIGNATURE_BYTES) return false;
	const seconds = cosignedSeconds(signature);
	return (
		seconds <= LATEST_SECONDS &&
		verifySignature(signer, cosignedMessage(text, seconds), signature.subarray(TIMESTAMP_BYTES))
	);
}

function cosignedMessage(text: string, unixSeconds: number): Uint8Array {
	return Buffer.from(`cosignature/v1\ntime ${unixSeconds}\n${text}`);
}
