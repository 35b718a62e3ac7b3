/** Reads the active journal file, verifies the HMAC chain, and distinguishes a torn write from corruption. */
import type { KeyObject } from "node:crypto";
import type { FileHandle } from "node:fs/promises";
import { equalBytes } from "../../crypto/encoding/cbor.ts";
import type { AlthingError } from "../../crypto/error.ts";
import { corruptStore } from "./corruption.ts";
import { readExactly } from "./fileBytes.ts";
import {
	decodeRecordHeader,
	LINK_BYTES,
	link,
	RECORD_HEADER_BYTES,
	type RecordHeader,
} from "./journalFormat.ts";

/** A record as stored, with its body still encrypted. */
export interface StoredRecord {
	readonly sequence: number;
	readonly kind: string;
	readonly replaces: boolean;
	readonly storedBody: Uint8Array;
}

/** A position between two records. */
export interface RecordPosition {
	readonly offset: number;
	/** The sequence of the preceding record. */
	readonly sequence: number;
	/** The previous checksum, from which the next one is chained. */
	readonly link: Uint8Array;
}

/** Bytes per read, since a system call costs more than a small record. */
const CHUNK_BYTES = 2 ** 20;
const utf8 = new TextDecoder();

/**
 * Yields batches of records up to `endOffset`, and returns the position where valid data ends.
 *
 * A record is torn if the file ends inside it, or if only zeros follow some point inside it, since a file
 * system may extend a file before writing the data. A torn record was never acknowledged, because
 * acknowledgment waits for fsync.
 * @throws AlthingError `store.corrupt` for any other failed check, since the record may have been
 *   acknowledged
 */
export async function* readRecords(
	file: FileHandle,
	path: string,
	chainKey: KeyObject,
	from: RecordPosition,
	endOffset: number,
): AsyncGenerator<readonly StoredRecord[], RecordPosition> {
	let position = from;
	while (position.offset < endOffset) {
		const chunkAt = position.offset;
		const chunk = await readChunk(file, chunkAt, endOffset);
		const records: StoredRecord[] = [];
		while (position.offset < chunkAt + chunk.length) {
			const found = recordAt(chunk.subarray(position.offset - chunkAt), chainKey, position);
			if ("record" in found) {
				records.push(found.record);
				position = found.next;
				continue;
			}
			const { offset, sequence } = position;
			if (found.problem === undefined) {
				// The record continues beyond this chunk, unless the file ends here.
				if (records.length > 0 && chunkAt + chunk.length < endOffset) break;
			} else if (!(await zerosFrom(file, offset, found.sizeBytes, endOffset)))
				throw corrupt(path, offset, sequence + 1, found.problem);
			yield records;
			return position;
		}
		yield records;
	}
	return position;
}

/**
 * Returns a complete record or the problem that prevents reading it. If no problem is given, the record is
 * merely truncated.
 */
function recordAt(
	bytes: Uint8Array,
	chainKey: KeyObject,
	{ offset, sequence, link: previous }: RecordPosition,
):
	| { readonly record: StoredRecord; readonly next: RecordPosition }
	| { readonly problem: string | undefined; readonly sizeBytes: number } {
	if (bytes.length < RECORD_HEADER_BYTES) return { problem: undefined, sizeBytes: 0 };
	const header = decodeRecordHeader(bytes);
	if (header === undefined) return { problem: "its header is damaged", sizeBytes: RECORD_HEADER_BYTES };
	if (header.sequence !== sequence + 1)
		return { problem: `it carries sequence ${header.sequence}`, sizeBytes: RECORD_HEADER_BYTES };
	const sizeBytes = sizeOf(header);
	if (sizeBytes > bytes.length) return { problem: undefined, sizeBytes };
	const checksumAt = sizeBytes - LINK_BYTES;
	const checksum = link(chainKey, previous, bytes.subarray(0, checksumAt));
	if (!equalBytes(checksum, bytes.subarray(checksumAt, sizeBytes)))
		return { problem: "its checksum does not match", sizeBytes };
	const bodyAt = RECORD_HEADER_BYTES + header.kindBytes;
	return {
		record: {
			sequence: header.sequence,
			kind: utf8.decode(bytes.subarray(RECORD_HEADER_BYTES, bodyAt)),
			replaces: header.replaces,
			storedBody: bytes.subarray(bodyAt, checksumAt),
		},
		next: { offset: offset + sizeBytes, sequence: header.sequence, link: checksum },
	};
}

function sizeOf({ payloadBytes }: RecordHeader): number {
	return RECORD_HEADER_BYTES + payloadBytes + LINK_BYTES;
}

/** Reads at least one whole record, unless the file ends inside it. */
async function readChunk(file: FileHandle, offset: number, endOffset: number): Promise<Uint8Array> {
	const chunk = await readExactly(file, offset, Math.min(CHUNK_BYTES, endOffset - offset));
	const header = chunk.length < RECORD_HEADER_BYTES ? undefined : decodeRecordHeader(chunk);
	if (header === undefined || sizeOf(header) <= chunk.length) return chunk;
	return readExactly(file, offset, Math.min(sizeOf(header), endOffset - offset));
}

/**
 * True when the record at `offset` ends in zeros for at least {@link MISSING_TAIL_BYTES}
 * and nothing but zeros follows it: data that never reached the disk.
 */
async function zerosFrom(
	file: FileHandle,
	offset: number,
	sizeBytes: number,
	endOffset: number,
): Promise<boolean> {
	const tailFrom = offset + Math.max(0, sizeBytes - MISSING_TAIL_BYTES);
	for (let at = tailFrom; at < endOffset;) {
		const chunk = await readExactly(file, at, Math.min(65_536, endOffset - at));
		if (chunk.some((byte) => byte !== 0)) return false;
		at += chunk.length;
	}
	return true;
}

/**
 * A record ends with its checksum, and a header holds its sequence in these bytes. Neither is ever all zeros.
 */
const MISSING_TAIL_BYTES = LINK_BYTES;

function corrupt(path: string, offset: number, sequence: number, what: string): AlthingError {
	return corruptStore(`${path} is corrupt at offset ${offset}, record ${sequence}: ${what}.`, {
		file: path,
		offset,
		sequence,
	});
}
