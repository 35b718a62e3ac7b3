/** The active journal file, which receives appends until its records move to the archive. */
import { type FileHandle, open } from "node:fs/promises";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { orIfAbsent } from "../files.ts";
import { corruptStore } from "./corruption.ts";
import type { DiskSpace } from "./diskSpace.ts";
import { createFile, openDurable, readExactly, writeDurably } from "./fileBytes.ts";
import type { ArchivedRecord } from "./journalArchive.ts";
import {
	decodeFileHeader,
	encodeFileHeader,
	encodeRecord,
	FILE_HEADER_BYTES,
	LINK_BYTES,
} from "./journalFormat.ts";
import { type JournalKeys, keysOf } from "./journalKeys.ts";
import { type RecordPosition, readRecords } from "./journalReader.ts";

/** A record to be appended. */
export type NewRecord = Omit<ArchivedRecord, "sequence">;

export class JournalFile {
	readonly path: string;
	readonly #file: FileHandle;
	readonly #keys: JournalKeys;
	readonly #start: RecordPosition;
	/** The archive's link that the first record follows. */
	readonly before: Uint8Array;
	#end: RecordPosition;
	#readers = 0;
	#isClosing = false;

	private constructor(
		path: string,
		file: FileHandle,
		keys: JournalKeys,
		{ start, end, before }: { start: RecordPosition; end: RecordPosition; before: Uint8Array },
	) {
		this.path = path;
		this.before = before;
		this.#file = file;
		this.#keys = keys;
		this.#start = start;
		this.#end = end;
	}

	/**
	 * Opens and verifies the whole file, truncating a torn last write.
	 * @param isReadOnly leaves a torn write in place and ignores it, so that another process may be writing
	 * @returns no file if it is missing or was torn during creation
	 * @throws AlthingError `store.corrupt`, `store.wrong_key`
	 */
	static async open(
		path: string,
		key: Uint8Array,
		{ isReadOnly = false } = {},
	): Promise<{ readonly file?: JournalFile; readonly truncatedBytes: number }> {
		const file = await (isReadOnly ? open(path, "r") : openDurable(path)).catch(orIfAbsent(undefined));
		if (file === undefined) return { truncatedBytes: 0 };
		try {
			const { size } = await file.stat();
			const header = decodeFileHeader(
				await readExactly(file, 0, FILE_HEADER_BYTES),
				(id) => keysOf(key, id).chain,
				path,
			);
			if (header === undefined) {
				await file.close();
				return { truncatedBytes: size };
			}
			const keys = keysOf(key, header.fileId);
			const { before, firstSequence, firstLink: link, sizeBytes: offset } = header;
			const start = { offset, sequence: firstSequence - 1, link };
			const reader = readRecords(file, path, keys.chain, start, size);
			let step = await reader.next();
			while (!step.done) step = await reader.next();
			const end = step.value;
			if (end.offset < size && !isReadOnly) await file.truncate(end.offset);
			// The content may be only in the page cache, for example after a copy, and later writes sync only their
			// own bytes.
			if (!isReadOnly) await file.sync();
			return {
				file: new JournalFile(path, file, keys, { start, end, before }),
				truncatedBytes: size - end.offset,
			};
		} catch (error) {
			await file.close();
			throw error;
		}
	}

	/** Replaces the file at `path` with a new one for the records that follow the archive. */
	static async create(
		path: string,
		key: Uint8Array,
		archived: { readonly sequence: number; readonly link: Uint8Array },
	): Promise<JournalFile> {
		const fileId = randomBytes(16);
		const keys = keysOf(key, fileId);
		const before = archived.link;
		const header = encodeFileHeader(keys.chain, { fileId, firstSequence: archived.sequence + 1, before });
		const file = await createFile(path, header);
		const start = { offset: header.length, sequence: archived.sequence, link: header.slice(-LINK_BYTES) };
		return new JournalFile(path, file, keys, { start, end: start, before });
	}

	get sizeBytes(): number {
		return this.#end.offset;
	}

	/** The sequence of the last record before this file. */
	get sequenceBefore(): number {
		return this.#start.sequence;
	}

	get lastSequence(): number {
		return this.#end.sequence;
	}

	/** Returns the file as it is stored, up to the end of its last record. */
	readBytes(): Promise<Uint8Array> {
		return readExactly(this.#file, 0, this.#end.offset);
	}

	/** Writes records durably. After an error the file must not be written to again. */
	async append(records: readonly NewRecord[], space?: DiskSpace): Promise<void> {
		let { offset, sequence, link } = this.#end;
		const encoded: Uint8Array[] = [];
		for (const { kind, body, replaces } of records) {
			sequence += 1;
			const sealed = this.#keys.sealing.seal(body, associatedData(sequence, kind));
			const record = { kind: Buffer.from(kind), body: sealed, replaces };
			const bytes = encodeRecord(this.#keys.chain, link, sequence, record);
			link = bytes.subarray(-LINK_BYTES);
			encoded.push(bytes);
		}
		const bytes = Buffer.concat(encoded);
		// A repetition writes the same bytes, so a crash at any point leaves only a torn end.
		const write = () => writeDurably(this.#file, bytes, offset);
		await (space?.persist(write) ?? write());
		offset += bytes.length;
		this.#end = { offset, sequence, link };
	}

	/** Yields this file's current records in batches, verifying every link. */
	async *read(): AsyncGenerator<readonly ArchivedRecord[], void> {
		const end = this.#end;
		const release = this.hold();
		try {
			const reader = readRecords(this.#file, this.path, this.#keys.chain, this.#start, end.offset);
			for await (const records of reader)
				yield records.map(({ storedBody, ...rest }) => ({ ...rest, body: this.#openBody(rest, storedBody) }));
		} finally {
			release();
		}
	}

	/**
	 * Keeps the file open for a reader, even if it is closed in the meantime.
	 * @returns a function that releases the hold
	 */
	hold(): () => void {
		this.#readers += 1;
		return () => {
			this.#readers -= 1;
			if (this.#isClosing && this.#readers === 0) this.#file.close().catch(() => undefined);
		};
	}

	async close(): Promise<void> {
		if (this.#isClosing) return;
		this.#isClosing = true;
		if (this.#readers === 0) await this.#file.close();
	}

	#openBody({ sequence, kind }: { sequence: number; kind: string }, stored: Uint8Array): Uint8Array {
		try {
			return this.#keys.sealing.open(stored, associatedData(sequence, kind));
		} catch (cause) {
			throw corruptStore(
				`${this.path}: the body of record ${sequence} (${kind}) is not authentic.`,
				{ file: this.path, sequence, kind },
				{ cause },
			);
		}
	}
}

function associatedData(sequence: number, kind: string): Uint8Array {
	return Buffer.from(`${sequence}|${kind}`);
}
