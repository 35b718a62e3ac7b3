/**
 * The journal's older records, in compressed and encrypted blocks. Blocks are only ever appended. Startup
 * skips the blocks that the summary covers, whereas audits read all of them.
 *
 *     file header   magic 8 | file id 16
 *     block         ciphertext bytes u32 | records u32 | first sequence u64 | previous link 16
 *                   | CRC-32 of the preceding 32 bytes | nonce 12, ciphertext, tag 16
 *     plaintext     zstd of each record's flags u8 | kind bytes u8 | body bytes u32 | kind | body
 *
 * A block's link is its authentication tag. The next block, or the active journal file, includes that link,
 * so removing, changing or substituting a block is detected.
 */
import { constants } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import zlib, { crc32 } from "node:zlib";
import type { AlthingError } from "../../crypto/error.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { orIfAbsent } from "../files.ts";
import { corruptStore } from "./corruption.ts";
import { createFile, readExactly, writeFully } from "./fileBytes.ts";
import { LINK_BYTES } from "./journalFormat.ts";
import { type JournalKeys, keysOf } from "./journalKeys.ts";

const MAGIC = "ALTHARC1";
const FILE_HEADER_BYTES = 24;
const BLOCK_HEADER_BYTES = 36;
const RECORD_HEADER_BYTES = 6;
const REPLACES = 1;

export interface ArchivedRecord {
	readonly sequence: number;
	readonly kind: string;
	readonly body: Uint8Array;
	/** Whether it supersedes all earlier records of its kind. */
	readonly replaces: boolean;
}

/** A position between two blocks. */
export interface ArchivePosition {
	readonly offset: number;
	/** The sequence of the preceding record, or 0 at the start. */
	readonly sequence: number;
	/** The link of the preceding block, or zeros at the start. */
	readonly link: Uint8Array;
}

/** Records that are read together. */
export interface Block {
	/** The position from which the records can be read again. */
	readonly after: ArchivePosition;
	readonly records: readonly ArchivedRecord[];
}

export async function* recordsOf(
	blocks: AsyncIterable<Block>,
): AsyncGenerator<readonly ArchivedRecord[], void> {
	for await (const { records } of blocks) yield records;
}

const START: ArchivePosition = { offset: FILE_HEADER_BYTES, sequence: 0, link: new Uint8Array(LINK_BYTES) };

interface BlockHeader {
	readonly bytes: Uint8Array;
	readonly sealedBytes: number;
	readonly records: number;
	readonly firstSequence: number;
}

export class JournalArchive {
	readonly path: string;
	/** Identifies this archive. A summary belongs to exactly one archive. */
	readonly id: Uint8Array;
	readonly start = START;
	readonly #file: FileHandle;
	readonly #keys: JournalKeys;

	/** Whether the archive had no blocks when it was opened. */
	readonly isEmpty: boolean;

	private constructor(path: string, file: FileHandle, id: Uint8Array, key: Uint8Array, sizeBytes: number) {
		this.path = path;
		this.id = id;
		this.isEmpty = sizeBytes <= FILE_HEADER_BYTES;
		this.#file = file;
		this.#keys = keysOf(key, id);
	}

	/**
	 * @returns undefined if the archive is missing or holds only a damaged header
	 * @throws AlthingError `store.corrupt`
	 */
	static async open(
		path: string,
		key: Uint8Array,
		{ isReadOnly = false } = {},
	): Promise<JournalArchive | undefined> {
		const file = await open(path, isReadOnly ? constants.O_RDONLY : constants.O_RDWR).catch(
			orIfAbsent(undefined),
		);
		if (file === undefined) return undefined;
		const header = await readExactly(file, 0, FILE_HEADER_BYTES);
		const { size } = await file.stat();
		if (
			Buffer.from(header.subarray(0, 8)).toString("latin1") === MAGIC &&
			header.length === FILE_HEADER_BYTES
		)
			return new JournalArchive(path, file, header.slice(8), key, size);
		await file.close();
		if (size <= FILE_HEADER_BYTES) return undefined;
		throw corrupt(path, 0, "it does not start with an archive header");
	}

	/** Creates an empty archive. */
	static async create(path: string, key: Uint8Array): Promise<JournalArchive> {
		const id = randomBytes(FILE_HEADER_BYTES - MAGIC.length);
		const file = await createFile(path, Buffer.concat([Buffer.from(MAGIC), id]));
		return new JournalArchive(path, file, id, key, 0);
	}

	/**
	 * Writes records as one block after a position, overwriting anything there. {@link sync} makes it durable.
	 * @param records consecutive records, starting with the one after the position
	 */
	async add(at: ArchivePosition, records: readonly ArchivedRecord[]): Promise<ArchivePosition> {
		const header = new Uint8Array(BLOCK_HEADER_BYTES);
		const view = new DataView(header.buffer);
		view.setUint32(4, records.length, true);
		view.setBigUint64(8, BigInt(at.sequence + 1), true);
		header.set(at.link, 16);
		const compressed = zlib.zstdCompressSync(Buffer.concat(records.flatMap(encodeRecord)));
		const sealed = this.#keys.sealing.seal(compressed, header.subarray(4, 32));
		view.setUint32(0, sealed.length, true);
		view.setUint32(32, crc32(header.subarray(0, 32)), true);
		await writeFully(this.#file, Buffer.concat([header, sealed]), at.offset);
		return {
			offset: at.offset + header.length + sealed.length,
			sequence: at.sequence + records.length,
			// Copied: positions are kept, and a slice of a Buffer would keep the whole block.
			link: new Uint8Array(sealed.subarray(-LINK_BYTES)),
		};
	}

	sync(): Promise<void> {
		return this.#file.datasync();
	}

	/**
	 * Returns the position after the block that ends with a given record, reading only headers. Throws
	 * `store.corrupt` if there is no such block or its link differs.
	 */
	async find(from: ArchivePosition, sequence: number, link: Uint8Array): Promise<ArchivePosition> {
		let position = from;
		while (position.sequence < sequence) {
			const header = await this.#header(position);
			const end = position.offset + BLOCK_HEADER_BYTES + header.sealedBytes;
			position = {
				offset: end,
				sequence: position.sequence + header.records,
				link: await readExactly(this.#file, end - LINK_BYTES, LINK_BYTES),
			};
		}
		if (position.sequence === sequence && Buffer.compare(position.link, link) === 0) return position;
		throw corrupt(
			this.path,
			position.offset,
			`the block that ends at record ${sequence} is not the expected one`,
		);
	}

	/** Yields the records between two positions, one block at a time. Throws `store.corrupt`. */
	async *read(from: ArchivePosition, to: ArchivePosition): AsyncGenerator<Block, void> {
		for (let position = from; position.offset < to.offset;) {
			const header = await this.#header(position);
			const sealedAt = position.offset + BLOCK_HEADER_BYTES;
			const sealed = await readExactly(this.#file, sealedAt, header.sealedBytes);
			yield { after: position, records: this.#records(position, header, sealed) };
			position = {
				offset: sealedAt + header.sealedBytes,
				sequence: position.sequence + header.records,
				link: sealed.slice(-LINK_BYTES),
			};
		}
	}

	/** Truncates the bytes that an interrupted move left after the last block. */
	async cut({ offset }: ArchivePosition): Promise<void> {
		if ((await this.#file.stat()).size <= offset) return;
		await this.#file.truncate(offset);
		await this.#file.sync();
	}

	close(): Promise<void> {
		return this.#file.close();
	}

	async #header({ offset, sequence, link }: ArchivePosition): Promise<BlockHeader> {
		const bytes = await readExactly(this.#file, offset, BLOCK_HEADER_BYTES);
		if (bytes.length < BLOCK_HEADER_BYTES) throw corrupt(this.path, offset, "it ends too early");
		const view = new DataView(bytes.buffer, bytes.byteOffset);
		const firstSequence = Number(view.getBigUint64(8, true));
		const isSound =
			view.getUint32(32, true) === crc32(bytes.subarray(0, 32)) &&
			firstSequence === sequence + 1 &&
			Buffer.compare(bytes.subarray(16, 32), link) === 0;
		if (!isSound) throw corrupt(this.path, offset, "the block header is damaged or belongs to another block");
		return { bytes, sealedBytes: view.getUint32(0, true), records: view.getUint32(4, true), firstSequence };
	}

	#records({ offset }: ArchivePosition, header: BlockHeader, sealed: Uint8Array): ArchivedRecord[] {
		let plain: Buffer;
		try {
			plain = zlib.zstdDecompressSync(this.#keys.sealing.open(sealed, header.bytes.subarray(4, 32)));
		} catch (cause) {
			throw corrupt(this.path, offset, "the block failed authentication", { cause });
		}
		const records: ArchivedRecord[] = [];
		for (let at = 0; at < plain.length;) {
			const kindAt = at + RECORD_HEADER_BYTES;
			const bodyAt = kindAt + plain.readUInt8(at + 1);
			const end = bodyAt + plain.readUInt32LE(at + 2);
			records.push({
				sequence: header.firstSequence + records.length,
				kind: plain.toString("utf8", kindAt, bodyAt),
				body: new Uint8Array(plain.buffer, plain.byteOffset + bodyAt, end - bodyAt),
				replaces: (plain.readUInt8(at) & REPLACES) !== 0,
			});
			at = end;
		}
		return records;
	}
}

function encodeRecord({ kind, body, replaces }: ArchivedRecord): readonly Uint8Array[] {
	const kindBytes = Buffer.from(kind);
	const header = Buffer.alloc(RECORD_HEADER_BYTES);
	header.writeUInt8(replaces ? REPLACES : 0, 0);
	header.writeUInt8(kindBytes.length, 1);
	header.writeUInt32LE(body.length, 2);
	return [header, kindBytes, body];
}

function corrupt(path: string, offset: number, what: string, options?: ErrorOptions): AlthingError {
	return corruptStore(`${path} is corrupt at offset ${offset}: ${what}.`, { file: path, offset }, options);
}
