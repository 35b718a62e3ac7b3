/** SHA-256 (FIPS 180-4), both plain and over an injective, domain-separated encoding of a list of fields. */
import { createHash, hash } from "node:crypto";
import { setImmediate as nextTurn } from "node:timers/promises";
import { type ByteParts, partsOf, sizeOf as totalSize, writtenInto } from "../encoding/byteParts.ts";
import { AlthingError } from "../error.ts";

/** Inputs of at least this size are hashed without concatenation, and their hashes can be cached. */
export const LARGE_BYTES = 2 ** 16;
const remembered = new WeakMap<ByteParts, Uint8Array>();

/**
 * Caches the hash of large input for {@link sha256}.
 * @param bytes must not be modified afterward
 */
export function rememberHash(bytes: Uint8Array, sha256: Uint8Array): void {
	if (bytes.length >= LARGE_BYTES) remembered.set(bytes, sha256);
}

export function rememberedHash(bytes: Uint8Array): Uint8Array | undefined {
	return remembered.get(bytes);
}

/** Returns the SHA-256 of immutable bytes, and caches it for large input. */
export function hashOf(bytes: ByteParts): Uint8Array {
	const known = remembered.get(bytes);
	if (known !== undefined) return known;
	const parts = partsOf(bytes);
	const hash = sha256(...parts);
	if (parts.some(({ length }) => length >= LARGE_BYTES)) remembered.set(bytes, hash);
	return hash;
}

/** About a millisecond of hashing. */
const BYTES_PER_TURN = 2 ** 20;

/** Like {@link hashOf}, but lets the event loop run while it hashes large input. */
export async function hashInTurns(bytes: Uint8Array): Promise<Uint8Array> {
	if (bytes.length <= BYTES_PER_TURN || remembered.has(bytes)) return hashOf(bytes);

	const hashing = createHash("sha256");
	for (let at = 0; at < bytes.length; at += BYTES_PER_TURN) {
		hashing.update(bytes.subarray(at, at + BYTES_PER_TURN));
		await nextTurn();
	}

	const hash = new Uint8Array(hashing.digest());
	remembered.set(bytes, hash);
	return hash;
}

/** SHA-256 of the concatenation of `parts`: 32 bytes. */
export function sha256(...parts: readonly Uint8Array[]): Uint8Array {
	if (parts.length === 1) return digest(parts[0] as Uint8Array);
	if (parts.some(({ length }) => length >= LARGE_BYTES)) {
		const hashing = createHash("sha256");
		for (const part of parts) hashing.update(part);
		return new Uint8Array(hashing.digest());
	}
	const joined = concatenated(parts);
	const digested = digest(joined);
	joined.fill(0);
	return digested;
}

const room = new Uint8Array(512);
/** Cached prefixes of `room`, by length. Creating a view costs as much as hashing it. */
const rooms = new Array<Uint8Array | undefined>(room.length + 1).fill(undefined);

/** Returns scratch space for hash input. The caller must wipe it, since it may hold secrets. */
function roomFor(size: number): Uint8Array {
	if (size > room.length) return Buffer.allocUnsafe(size);
	rooms[size] ??= room.subarray(0, size);
	return rooms[size];
}

/** Reads the digest as a string, which costs a third as much as allocating a buffer. */
function digest(data: Uint8Array): Uint8Array {
	const known = data.length >= LARGE_BYTES ? rememberedHash(data) : undefined;
	if (known !== undefined) return known;
	const characters = hash("sha256", data, "binary");
	const bytes = new Uint8Array(DIGEST_BYTES);
	for (let i = 0; i < DIGEST_BYTES; i++) bytes[i] = characters.charCodeAt(i);
	return bytes;
}

/** Joins the parts, because one hash call is several times faster than one call per short field. */
function concatenated(parts: readonly Uint8Array[]): Uint8Array {
	return writtenInto(roomFor(totalSize(parts)), parts);
}

const TYPE = { domain: 0, bytes: 1, text: 2, integer: 3 } as const;

/**
 * Returns the SHA-256 of a domain and fields, each prefixed by its type (1 byte) and length (8 bytes,
 * big-endian). The encoding is injective, so moving bytes between fields or changing the domain changes the
 * hash input. Text is UTF-8, and numbers are 8-byte two's complement integers.
 * @throws AlthingError `crypto.bad_field` for a number that is not a safe integer
 */
export function hashFields(domain: string, ...fields: (Uint8Array | string | number)[]): Uint8Array {
	const start = domainField(domain);
	let size = start.length;
	for (const field of fields) size += PREFIX_BYTES + sizeOf(field);
	if (size >= LARGE_BYTES) return hashLargeFields(domain, fields);
	const laidOut = roomFor(size);
	laidOut.set(start);
	let at = start.length;
	for (const field of fields) at = writeField(laidOut, at, field);
	const digested = digest(laidOut);
	laidOut.fill(0);
	return digested;
}

/** Like {@link hashFields}, but streams large fields instead of copying them. */
function hashLargeFields(domain: string, fields: readonly (Uint8Array | string | number)[]): Uint8Array {
	const hashing = createHash("sha256").update(domainField(domain));
	for (const field of fields) {
		const isLarge = field instanceof Uint8Array && field.length >= LARGE_BYTES;
		const laidOut = Buffer.alloc(PREFIX_BYTES + (isLarge ? 0 : sizeOf(field)));
		if (isLarge) writePrefix(laidOut, 0, TYPE.bytes, field.length);
		else writeField(laidOut, 0, field);
		hashing.update(laidOut);
		if (isLarge) hashing.update(field);
		laidOut.fill(0);
	}
	return new Uint8Array(hashing.digest());
}

/** Writes a field and returns the next offset. */
function writeField(to: Uint8Array, at: number, field: Uint8Array | string | number): number {
	if (typeof field === "string") {
		const size = sizeOf(field);
		const start = writePrefix(to, at, TYPE.text, size);
		if (size === field.length) for (let i = 0; i < size; i++) to[start + i] = field.charCodeAt(i);
		else Buffer.from(to.buffer, to.byteOffset + start, size).write(field);
		return start + size;
	}
	if (typeof field === "number")
		return writeInteger(to, writePrefix(to, at, TYPE.integer, INTEGER_BYTES), field);
	const start = writePrefix(to, at, TYPE.bytes, field.length);
	to.set(field, start);
	return start + field.length;
}

const DIGEST_BYTES = 32;
const PREFIX_BYTES = 9;
const INTEGER_BYTES = 8;

/** A cache of encoded domains. A few domains are used repeatedly. */
const domainFields = new Map<string, Uint8Array>();
const KNOWN_DOMAINS = 256;

/** Returns the cached encoding of a domain, which must not be modified. */
function domainField(domain: string): Uint8Array {
	const known = domainFields.get(domain);
	if (known !== undefined) return known;
	const size = sizeOf(domain);
	const field = Buffer.alloc(PREFIX_BYTES + size);
	writePrefix(field, 0, TYPE.domain, size);
	field.write(domain, PREFIX_BYTES);
	if (domainFields.size < KNOWN_DOMAINS) domainFields.set(domain, field);
	return field;
}

function sizeOf(field: Uint8Array | string | number): number {
	if (typeof field === "string") return Buffer.byteLength(field);
	return typeof field === "number" ? INTEGER_BYTES : field.length;
}

/** Writes a type and length prefix, and returns the next offset. */
function writePrefix(to: Uint8Array, at: number, type: number, length: number): number {
	to[at] = type;
	// Lengths are below 2^32 in memory; the upper half of the eight bytes stays zero.
	writeWord(to, at + 1, 0);
	return writeWord(to, at + 5, length);
}

function writeInteger(to: Uint8Array, at: number, value: number): number {
	if (!Number.isSafeInteger(value)) {
		throw new AlthingError("crypto.bad_field", `Only safe integers can be hashed as a field, not ${value}.`);
	}
	// Two's complement: the quotient rounds down, the remainder is below 2^32.
	writeWord(to, at, Math.floor(value / 2 ** 32));
	return writeWord(to, at + 4, value);
}

/** Writes the low 32 bits, big-endian, and returns the next offset. */
function writeWord(to: Uint8Array, at: number, word: number): number {
	to[at] = word >>> 24;
	to[at + 1] = word >>> 16;
	to[at + 2] = word >>> 8;
	to[at + 3] = word;
	return at + 4;
}
