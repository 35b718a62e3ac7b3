/**
 * The byte format of the active journal file. All integers are little-endian.
 *
 *     file header   magic 8 | file id 16 | first sequence u64 | previous link 16
 *                   | HMAC(chain key, preceding bytes)[0..16]
 *     record        payload bytes u32 | sequence u64 | kind bytes u8 | flags u8 | zero 2
 *                   | CRC-32 of the preceding 16 bytes | kind | body | checksum 16
 *
 * checksum = HMAC-SHA256(chain key, previous checksum | record header | kind | body)[0..16]
 *
 * The CRC protects the length field. Without it, a flipped bit there would look like a torn write, and all
 * later records would be truncated. The chained checksum detects removed, reordered and rewritten records.
 *
 * Version 1 stores had no archive, and their header is magic | file id | HMAC.
 */
import { createHmac, type KeyObject } from "node:crypto";
import { crc32 } from "node:zlib";
import { equalBytes } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { corruptStore } from "./corruption.ts";

export const FILE_HEADER_BYTES = 64;
const FILE_HEADER_BYTES_1 = 40;
/** The smallest header of any version. A shorter file was torn during creation. */
export const MIN_JOURNAL_BYTES = FILE_HEADER_BYTES_1;
export const RECORD_HEADER_BYTES = 20;
export const LINK_BYTES = 16;
/** The maximum body size. It bounds what a reader allocates for a length field. */
export const MAX_BODY_BYTES = 16 * 1024 * 1024;
const MAX_STORED_BYTES = MAX_BODY_BYTES + 255 + 64;
const MAGIC = "ALTHJNL2";
const MAGIC_1 = "ALTHJNL1";
const REPLACES = 1;

export interface FileHeader {
	readonly fileId: Uint8Array;
	/** The sequence of the file's first record. */
	readonly firstSequence: number;
	/** The archive's last link, or zeros if the archive is empty. */
	readonly before: Uint8Array;
}

export interface RecordHeader {
	/** The combined size of the kind and the stored body, in bytes. */
	readonly payloadBytes: number;
	readonly sequence: number;
	readonly kindBytes: number;
	readonly replaces: boolean;
}

/** Encodes the file header. Its last bytes are the first link of the chain. */
export function encodeFileHeader(
	chainKey: KeyObject,
	{ fileId, firstSequence, before }: FileHeader,
): Uint8Array {
	const header = new Uint8Array(FILE_HEADER_BYTES);
	header.set(Buffer.from(MAGIC), 0);
	header.set(fileId, 8);
	new DataView(header.buffer).setBigUint64(24, BigInt(firstSequence), true);
	header.set(before, 32);
	header.set(link(chainKey, header.subarray(0, 48)), 48);
	return header;
}

/**
 * Reads a header of any version.
 * @param bytes the file's first {@link FILE_HEADER_BYTES}, or all of a shorter one
 * @returns undefined when the file is shorter than its header: it was torn while it was created
 * Throws `store.corrupt` (not a journal) or `store.wrong_key` (written under another key).
 */
export function decodeFileHeader(
	bytes: Uint8Array,
	chainKeyOf: (fileId: Uint8Array) => KeyObject,
	path: string,
): (FileHeader & { readonly firstLink: Uint8Array; readonly sizeBytes: number }) | undefined {
	const magic = Buffer.from(bytes.subarray(0, 8)).toString("latin1");
	const isFirstVersion = magic === MAGIC_1;
	const sizeBytes = isFirstVersion ? FILE_HEADER_BYTES_1 : FILE_HEADER_BYTES;
	if (bytes.length < sizeBytes && MAGIC.startsWith(magic)) return undefined;
	if (bytes.length < sizeBytes && MAGIC_1.startsWith(magic)) return undefined;
	if (!isFirstVersion && magic !== MAGIC) {
		throw corruptStore(`${path} is not a journal that this release can read: its first bytes are wrong.`, {
			file: path,
			offset: 0,
			sequence: 0,
		});
	}
	const fileId = bytes.slice(8, 24);
	const linkAt = sizeBytes - LINK_BYTES;
	const firstLink = bytes.slice(linkAt, sizeBytes);
	if (!equalBytes(link(chainKeyOf(fileId), bytes.subarray(0, linkAt)), firstLink)) {
		throw new AlthingError(
			"store.wrong_key",
			`${path} was written under another store key, or its header is damaged. Use the keystore that belongs to this data directory.`,
			{ file: path },
		);
	}
	if (isFirstVersion)
		return { fileId, firstSequence: 1, before: new Uint8Array(LINK_BYTES), firstLink, sizeBytes };
	const view = new DataView(bytes.buffer, bytes.byteOffset);
	const firstSequence = Number(view.getBigUint64(24, true));
	return { fileId, firstSequence, before: bytes.slice(32, 48), firstLink, sizeBytes };
}

/** Encodes a record, which ends with its checksum. */
export function encodeRecord(
	chainKey: KeyObject,
	previous: Uint8Array,
	sequence: number,
	{
		kind,
		body,
		replaces,
	}: { readonly kind: Uint8Array; readonly body: Uint8Array; readonly replaces: boolean },
): Uint8Array {
	const checksumAt = RECORD_HEADER_BYTES + kind.length + body.length;
	const bytes = new Uint8Array(checksumAt + LINK_BYTES);
	const view = new DataView(bytes.buffer);
	view.setUint32(0, kind.length + body.length, true);
	view.setBigUint64(4, BigInt(sequence), true);
	view.setUint8(12, kind.length);
	view.setUint8(13, replaces ? REPLACES : 0);
	view.setUint32(16, crc32(bytes.subarray(0, 16)), true);
	bytes.set(kind, RECORD_HEADER_BYTES);
	bytes.set(body, RECORD_HEADER_BYTES + kind.length);
	bytes.set(link(chainKey, previous, bytes.subarray(0, checksumAt)), checksumAt);
	return bytes;
}

/** Decodes a record header. Returns undefined if it fails the CRC or limit checks. */
export function decodeRecordHeader(bytes: Uint8Array): RecordHeader | undefined {
	const view = new DataView(bytes.buffer, bytes.byteOffset, RECORD_HEADER_BYTES);
	if (view.getUint32(16, true) !== crc32(bytes.subarray(0, 16))) return undefined;
	const payloadBytes = view.getUint32(0, true);
	const kindBytes = view.getUint8(12);
	const sequence = Number(view.getBigUint64(4, true));
	if (kindBytes === 0 || kindBytes > payloadBytes || payloadBytes > MAX_STORED_BYTES) return undefined;
	return { payloadBytes, sequence, kindBytes, replaces: (view.getUint8(13) & REPLACES) !== 0 };
}

/** The chain's link after `parts`. */
export function link(chainKey: KeyObject, ...parts: Uint8Array[]): Uint8Array {
	const hmac = createHmac("sha256", chainKey);
	for (const part of parts) hmac.update(part);
	return new Uint8Array(hmac.digest().subarray(0, LINK_BYTES));
}
