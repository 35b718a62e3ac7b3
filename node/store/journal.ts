/**
 * The node's append-only, encrypted write-ahead log. It is the source of truth for budget charges, votes,
 * revealed secrets, certificates and the audit log. Consensus and the privacy ledger both rely on its one
 * guarantee: once `append` resolves, the record survives a crash.
 *
 *     const journal = await openJournal({ path, key });
 *     const sequence = await journal.append("vote", body);
 *     for await (const record of journal.replay("vote")) ...
 *
 * Each record has a *kind*. A kind such as `training/ID` also names a *subject*, here a job's id. A keyed
 * hash chain links the records, so that modifying, reordering or removing earlier records is detected. The
 * journal has three files:
 *
 * - The *active file* holds the newest records (journalFile.ts).
 * - The *archive* holds older records in immutable blocks (journalArchive.ts). When the active file is full,
 *   its records are appended to the archive, and then an empty file replaces it. A crash between the two
 *   steps leaves the records in both places, and the active file's copy is used.
 * - The *summary* is a snapshot that saves reading the archive at startup (journalSummary.ts). It can be
 *   rebuilt from the archive.
 *
 * The journal refuses to open if the records that it reads fail their integrity checks, and accepts no more
 * records after a failed write. On its own, it cannot detect that its newest records are missing, as after a
 * rollback to an older copy. Only one process may write a journal, which node/lifecycle/instanceLock.ts
 * enforces.
 */

import { toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError, hasCode, messageOf } from "../../crypto/error.ts";
import { closing } from "../../src/resources.ts";
import { corruptStore } from "./corruption.ts";
import type { DiskSpace } from "./diskSpace.ts";
import {
	type ArchivedRecord,
	type ArchivePosition,
	type Block,
	JournalArchive,
	recordsOf,
} from "./journalArchive.ts";
import { JournalFile, type NewRecord } from "./journalFile.ts";
import { MAX_BODY_BYTES } from "./journalFormat.ts";
import { addPlaces, encodeShelving, type Places, SHELF_KIND, subjectOf } from "./journalShelf.ts";
import {
	type Choose,
	type Condense,
	type JournalState,
	type JournalSummary,
	readSummary,
	stateAfter,
	writeSummary,
} from "./journalSummary.ts";
import { StoreFailure } from "./storeFailure.ts";
import { SubjectIndex } from "./subjectIndex.ts";

export interface JournalRecord {
	/** The record's sequence number. Numbers are consecutive and start at 1. */
	readonly sequence: number;
	readonly kind: string;
	readonly body: Uint8Array;
}

/** The result of opening a journal. */
export interface JournalRecovery {
	readonly records: number;
	/** The number of bytes truncated from a torn, unacknowledged final write. Normally 0. */
	readonly truncatedBytes: number;
	/** Set if the summary was unusable and the archive had to be read. */
	readonly damagedSummary?: true;
}

export interface AppendOptions {
	/** Whether this record supersedes all earlier ones of its kind at startup. Audits still read them. */
	readonly replaces?: boolean;
	/**
	 * Whether the body is one line of text without a terminator. Consecutive lines of a kind may then share one
	 * record and its sequence number, which saves the per-record cost of encryption. {@link linesOf} separates
	 * them again.
	 */
	readonly isLine?: boolean;
}

export interface Journal<Kind extends string = string> {
	readonly path: string;
	/** Changes when the journal is rewritten. Archive positions are only valid for one id. */
	readonly id: string;
	readonly recovery: JournalRecovery;
	/** The number of records that a summary covered when the journal was opened. Startup does not read them. */
	readonly skippedRecords: number;
	/** Resolves with `store.journal_failed` at the first write error, after which the process must exit. */
	readonly failed: Promise<AlthingError>;
	/** The sequence number of the last acknowledged record, or 0 if the journal is empty. */
	readonly lastSequence: number;
	/** The end of the archive. All future records come after it. */
	readonly archived: ArchivePosition;
	/**
	 * Adds a record, and resolves with its sequence number once it is on disk (fsync). Records that are
	 * appended during an fsync share the next one. The call may wait while the disk is full.
	 * @param kind 1 to 255 bytes of UTF-8
	 * @param body at most 16 MiB
	 * @throws AlthingError `store.bad_record` beyond these limits, `store.closed`, or `store.journal_failed`
	 *   after any other write error. That last error leaves the journal unusable, and the process must exit and
	 *   reopen it.
	 */
	append(kind: Kind, body: Uint8Array, options?: AppendOptions): Promise<number>;
	/**
	 * Replaces a subject's records in the {@link state} with a short note, so that startup need not load
	 * finished jobs (journalShelf.ts). The records stay in the journal. The subject's next record, or a call
	 * without a note, brings them back. The change is durable when the call resolves.
	 */
	shelve(subject: string, note: string | undefined): Promise<void>;
	/**
	 * Yields the acknowledged records in order, optionally only those of one kind. Every link of the hash chain
	 * is checked again. For a kind with a subject, only the blocks that hold that subject's records are read.
	 */
	replay(kind?: string): AsyncGenerator<JournalRecord, void>;
	/** Yields the acknowledged records in batches, from an archive position or from the start. */
	batches(after?: ArchivePosition): AsyncGenerator<readonly ArchivedRecord[], void>;
	/** Yields the acknowledged records in blocks, each with its position. */
	blocks(after?: ArchivePosition): AsyncGenerator<Block, void>;
	/** Returns the summary of the archive, or undefined if there is no usable one. */
	summary(): Promise<JournalSummary | undefined>;
	/**
	 * Returns what startup needs, optionally for one kind: the summary's content and the records since, without
	 * those that are superseded or shelved. The caller may modify the result.
	 */
	state(kind?: string): Promise<JournalState>;
	/** Resolves with the archive's end position once the archive contains a record after `sequence`. */
	archivedBeyond(sequence: number): Promise<ArchivePosition>;
	/** Waits for pending appends and closes the files. */
	close(): Promise<void>;
}

export interface JournalLocation {
	readonly path: string;
	/** The 32-byte secret from which the keys for encryption and for the hash chain are derived. */
	readonly key: Uint8Array;
	/** The record kinds that startup reads from an index instead of the journal's state. Defaults to none. */
	readonly indexed?: readonly string[];
}

export interface JournalOptions extends JournalLocation {
	/**
	 * The size at which the newest records move to the archive, and the approximate size of an archive block.
	 * Defaults to {@link ARCHIVED_BYTES}.
	 */
	readonly archivedBytes?: number;
	/**
	 * Lets appends wait for space on a full disk. Without it, a full disk fails the journal like any other
	 * write error.
	 */
	readonly space?: DiskSpace | undefined;
}

interface Pending extends NewRecord, PromiseWithResolvers<number> {
	body: Uint8Array;
	readonly isLine: boolean;
}

/** The maximum number of bytes joined into one write, so that a burst does not double its memory use. */
const MAX_BATCH_BYTES = 8 * 1024 * 1024;
/**
 * The maximum size of a record of joined lines. A summary is written after a fixed number of records, so
 * larger records would leave more to read at startup.
 */
const JOINED_BYTES = 8 * 1024;
const LINE_FEED = Uint8Array.of(10);
/**
 * Larger blocks would barely compress better, and blocks that hold fewer than a few dozen rounds would
 * compress worse.
 */
const ARCHIVED_BYTES = 256 * 1024;

/**
 * Opens or creates the journal at `path`, and verifies the active file. Archived records are verified when
 * they are read. A torn last write, which was never acknowledged, is truncated and reported in `recovery`.
 *
 * Bodies are encrypted with AES-256-GCM and bound to their file, sequence number and kind. The hash chain is
 * keyed, so nobody without the key can rewrite a record undetected.
 * @throws AlthingError `store.corrupt`, `store.wrong_key`, `store.unreadable`
 */
export async function openJournal(options: JournalOptions): Promise<Journal> {
	try {
		return await ArchivingJournal.load(options);
	} catch (cause) {
		if (cause instanceof AlthingError) throw cause;
		throw new AlthingError(
			"store.unreadable",
			`Cannot open the journal ${options.path}: ${messageOf(cause)}.`,
			{ file: options.path },
			{ cause },
		);
	}
}

class ArchivingJournal implements Journal {
	readonly path: string;
	readonly id: string;
	readonly recovery: JournalRecovery;
	readonly skippedRecords: number;
	readonly failed: Promise<AlthingError>;
	readonly #options: JournalOptions;
	readonly #reportFailure: (failure: AlthingError) => void;
	readonly #archive: JournalArchive;
	/** Where the archive ends. */
	#archived: ArchivePosition;
	#file: JournalFile;
	/** The size in bytes at which the active file's records are moved to the archive. */
	#fullAt: number;
	/** The cached summary. Several components read it before startup takes the state. */
	#found: JournalSummary | undefined;
	/** Callbacks that wait for the archive to grow. Each returns true when it is satisfied. */
	#waiting: ((position: ArchivePosition) => boolean)[] = [];
	#pending: Pending[] = [];
	#writing: Promise<void> | undefined;
	#failure: AlthingError | undefined;
	#closed = false;
	readonly #subjects: SubjectIndex;

	private constructor(
		options: JournalOptions,
		archive: JournalArchive,
		archived: ArchivePosition,
		file: JournalFile,
		summary: JournalSummary | "damaged" | undefined,
		truncatedBytes: number,
	) {
		this.path = options.path;
		this.id = toHex(archive.id);
		const isDamaged = summary === "damaged";
		this.#found = isDamaged ? undefined : summary;
		this.skippedRecords = this.#found?.position.sequence ?? 0;
		this.recovery = {
			records: file.lastSequence,
			truncatedBytes,
			...(isDamaged ? { damagedSummary: true } : {}),
		};
		const { promise, resolve } = Promise.withResolvers<AlthingError>();
		this.failed = promise;
		this.#reportFailure = resolve;
		this.#options = options;
		this.#fullAt = this.#blockBytes;
		this.#archive = archive;
		this.#archived = archived;
		this.#file = file;
		this.#subjects = new SubjectIndex(archive, () => this.summary());
	}

	static async load(options: JournalOptions): Promise<ArchivingJournal> {
		const { path, key } = options;
		const found = await JournalFile.open(path, key);
		let { file } = found;
		let archive: JournalArchive | undefined;
		try {
			archive = await openArchive(path, key, file);
			const summary = await readSummary(summaryPath(path), key, archive.id);
			const from = summary === "damaged" ? undefined : summary?.position;
			file ??= await JournalFile.create(path, key, archive.start);
			if (from !== undefined && from.sequence > file.sequenceBefore)
				throw olderCopy(path, file, from.sequence);
			const archived = await archive.find(from ?? archive.start, file.sequenceBefore, file.before);
			// Anything after this position is left from an interrupted move, and is still in the active file.
			await archive.cut(archived);
			return new ArchivingJournal(options, archive, archived, file, summary, found.truncatedBytes);
		} catch (error) {
			await file?.close();
			await archive?.close();
			throw error;
		}
	}

	get lastSequence(): number {
		return this.#file.lastSequence;
	}

	get archived(): ArchivePosition {
		return this.#archived;
	}

	get #blockBytes(): number {
		return this.#options.archivedBytes ?? ARCHIVED_BYTES;
	}

	append(
		kind: string,
		body: Uint8Array,
		{ replaces = false, isLine = false }: AppendOptions = {},
	): Promise<number> {
		const kindBytes = Buffer.byteLength(kind);
		if (kindBytes === 0 || kindBytes > 255) {
			return Promise.reject(
				new AlthingError("store.bad_record", `A journal kind has 1 to 255 bytes, not ${kindBytes}.`, {
					kind,
				}),
			);
		}
		if (body.length > MAX_BODY_BYTES) {
			return Promise.reject(
				new AlthingError(
					"store.bad_record",
					`A journal record of kind ${kind} has ${body.length} bytes, more than ${MAX_BODY_BYTES}. Keep large bytes as a blob and journal its hash.`,
					{ kind, sizeBytes: body.length, maximumBytes: MAX_BODY_BYTES },
				),
			);
		}
		if (this.#failure) return Promise.reject(this.#failure);
		if (this.#closed) {
			return Promise.reject(
				new StoreFailure("store.closed", `The journal ${this.path} is closed.`, { file: this.path }),
			);
		}
		const last = this.#pending.at(-1);
		if (
			isLine &&
			!replaces &&
			last?.isLine &&
			last.kind === kind &&
			last.body.length + body.length < JOINED_BYTES
		) {
			last.body = Buffer.concat([last.body, LINE_FEED, body]);
			return last.promise;
		}
		// The body is copied, because the caller may reuse its buffer before the write happens.
		const pending = {
			kind,
			body: new Uint8Array(body),
			replaces,
			isLine,
			...Promise.withResolvers<number>(),
		};
		this.#pending.push(pending);
		this.#writing ??= this.#writeAll();
		return pending.promise;
	}

	async shelve(subject: string, note: string | undefined): Promise<void> {
		await this.append(SHELF_KIND, encodeShelving({ subject, note }));
	}

	/**
	 * Writes the pending records in batches, with one fsync for each batch. Only one such loop runs at a time.
	 */
	async #writeAll(): Promise<void> {
		// Waiting one turn of the event loop lets the appends of the same tick join the batch.
		await new Promise(setImmediate);
		while (this.#pending.length > 0) {
			const batch = this.#takeBatch();
			try {
				const first = this.#file.lastSequence + 1;
				this.#subjects.noteAppended(this.#file, batch);
				await this.#file.append(batch, this.#options.space);
				batch.forEach(({ resolve }, i) => {
					resolve(first + i);
				});
				await this.#archiveFull();
			} catch (cause) {
				this.#failure = writeFailure(this.path, cause);
				this.#reportFailure(this.#failure);
				for (const pending of [...batch, ...this.#pending]) pending.reject(this.#failure);
				this.#pending = [];
			}
		}
		this.#writing = undefined;
	}

	#takeBatch(): Pending[] {
		let bytes = 0;
		let count = 0;
		for (const pending of this.#pending) {
			bytes += pending.body.length;
			if (count > 0 && bytes > MAX_BATCH_BYTES) break;
			count += 1;
		}
		return this.#pending.splice(0, count);
	}

	/** Moves the newest records to the archive when there are enough of them. */
	async #archiveFull(): Promise<void> {
		if (this.#file.sizeBytes < this.#fullAt) return;
		let archived: ArchivePosition;
		try {
			archived = await this.#archiveAll();
		} catch (error) {
			if (hasCode(error, "store.corrupt")) throw error;
			// The records are still safe in the active file, so the move is retried later. A full disk may have
			// room again by then.
			this.#fullAt = this.#file.sizeBytes + this.#blockBytes;
			return;
		}
		const moved = this.#file;
		const create = () => JournalFile.create(this.path, this.#options.key, archived);
		this.#file = await (this.#options.space?.persist(create) ?? create());
		this.#archived = archived;
		this.#fullAt = this.#blockBytes;
		await moved.close();
		this.#waiting = this.#waiting.filter((isDone) => !isDone(archived));
	}

	async #archiveAll(): Promise<ArchivePosition> {
		let position = this.#archived;
		let block: ArchivedRecord[] = [];
		let sizeBytes = 0;
		for await (const records of this.#file.read()) {
			for (const record of records) {
				block.push(record);
				sizeBytes += record.body.length;
				if (sizeBytes < this.#blockBytes) continue;
				position = await this.#archive.add(position, block);
				block = [];
				sizeBytes = 0;
			}
		}
		if (block.length > 0) position = await this.#archive.add(position, block);
		await this.#archive.sync();
		return position;
	}

	async *replay(kind?: string): AsyncGenerator<JournalRecord, void> {
		const subject = kind && subjectOf(kind);
		for await (const records of subject === undefined ? this.batches() : this.#batchesOf(subject)) {
			for (const record of records) {
				if (kind === undefined || record.kind === kind)
					yield { sequence: record.sequence, kind: record.kind, body: record.body };
			}
		}
	}

	#batchesOf(subject: string): AsyncGenerator<readonly ArchivedRecord[], void> {
		return this.#subjects.read(subject, this.#archived, this.#file);
	}

	batches(after?: ArchivePosition): AsyncGenerator<readonly ArchivedRecord[], void> {
		return recordsOf(this.blocks(after));
	}

	blocks(after: ArchivePosition = this.#archive.start): AsyncGenerator<Block, void> {
		return this.#read(after, this.#archived, this.#file);
	}

	async *#read(
		after: ArchivePosition,
		archived: ArchivePosition,
		file: JournalFile,
	): AsyncGenerator<Block, void> {
		const release = file.hold();
		try {
			yield* this.#archive.read(after, archived);
			for await (const records of file.read()) yield { after: archived, records };
		} finally {
			release();
		}
	}

	async summary(): Promise<JournalSummary | undefined> {
		if (this.#found !== undefined) return this.#found;
		const summary = await readSummary(summaryPath(this.path), this.#options.key, this.#archive.id);
		return summary === "damaged" ? undefined : summary;
	}

	async state(kind?: string): Promise<JournalState> {
		const { indexed = [] } = this.#options;
		const summary = await this.summary();
		// The caller owns the state and may modify it, so the next caller reads it from the file.
		if (kind === undefined) this.#found = undefined;
		const isLeftOut = (other: string) => indexed.includes(other) || (kind !== undefined && other !== kind);
		const { unshelved, ...state } = await stateAfter(summary, this.batches(summary?.position), isLeftOut);
		if (kind !== undefined && subjectOf(kind) === undefined) return state;

		const records = new Map(state.records);
		for (const subject of unshelved) {
			const whole = await stateAfter(undefined, this.#batchesOf(subject), isLeftOut);
			for (const [own, bodies] of whole.records) records.set(own, bodies);
		}
		return { ...state, records };
	}

	archivedBeyond(sequence: number): Promise<ArchivePosition> {
		return new Promise((resolve) => {
			const isDone = (position: ArchivePosition): boolean => {
				if (position.sequence > sequence) resolve(position);
				return position.sequence > sequence;
			};
			if (!isDone(this.#archived)) this.#waiting.push(isDone);
		});
	}

	async close(): Promise<void> {
		if (this.#closed) return;
		this.#closed = true;
		await this.#writing;
		await this.#file.close();
		await this.#archive.close();
	}
}

/**
 * Writes a summary of the archive up to a position, from the previous summary and the records since. It reads
 * only immutable data, so a worker thread can run it while the journal is being written.
 * @param condensers by record kind, functions that fold the records into one state, such as the ledger's. The
 *   summary keeps that state in place of the records.
 * @param choose selects the records of other kinds that are still needed. By default, all are kept.
 */
export async function summariseJournal(
	{ path, key, indexed = [] }: JournalLocation,
	condensers: ReadonlyMap<string, Condense>,
	to: ArchivePosition,
	choose: Choose = (_, records) => records,
): Promise<void> {
	const archive = await JournalArchive.open(archivePath(path), key);
	if (archive === undefined) return;
	await using _archive = closing(archive);
	const known = await readSummary(summaryPath(path), key, archive.id);
	const before = known === "damaged" ? undefined : known;
	const places: Places = before?.places ?? new Map();
	const { condensed, records, ...shelf } = await stateAfter(
		before,
		recordsOf(placed(archive.read(before?.position ?? archive.start, to), places)),
		(kind) => indexed.includes(kind),
	);
	const states = new Map(condensed);
	const counting = new Map(records);
	for (const [kind, condense] of condensers) {
		const since = records.get(kind);
		if (since !== undefined) states.set(kind, condense(condensed.get(kind), since));
		counting.delete(kind);
	}
	for (const [kind, known] of counting)
		if (known.length !== before?.records.get(kind)?.length) counting.set(kind, choose(kind, known));
	const summary = { position: to, condensed: states, records: counting, ...shelf, places };
	await writeSummary(summaryPath(path), key, archive.id, summary);
}

/** Passes the blocks through, and notes in `places` which of them hold each subject's records. */
async function* placed(blocks: AsyncIterable<Block>, places: Places): AsyncGenerator<Block, void> {
	for await (const block of blocks) {
		addPlaces(places, block);
		yield block;
	}
}

/** Splits a record's body into lines without copying. */
export function linesOf(body: Uint8Array): Uint8Array[] {
	const bytes = Buffer.from(body.buffer, body.byteOffset, body.length);
	const lines: Uint8Array[] = [];
	let from = 0;
	for (let end = bytes.indexOf(LINE_FEED); end >= 0; end = bytes.indexOf(LINE_FEED, from)) {
		lines.push(body.subarray(from, end));
		from = end + 1;
	}
	return [...lines, body.subarray(from)];
}

export function archivePath(journalPath: string): string {
	return `${journalPath}.archive`;
}

export function summaryPath(journalPath: string): string {
	return `${journalPath}.summary`;
}

/**
 * Opens the archive that precedes the active file, or creates an empty one if no records precede that file.
 * @throws AlthingError `store.corrupt` if one of the two files is missing although it must have held records
 */
async function openArchive(
	path: string,
	key: Uint8Array,
	file: JournalFile | undefined,
): Promise<JournalArchive> {
	const archive = await JournalArchive.open(archivePath(path), key);
	if (archive !== undefined && (file !== undefined || archive.isEmpty)) return archive;
	if (archive === undefined && (file === undefined || file.sequenceBefore === 0))
		return JournalArchive.create(archivePath(path), key);
	await archive?.close();
	const missing = archive === undefined ? archivePath(path) : path;
	throw corruptStore(`${missing} is missing or empty, but this node had stored records in it.`, {
		file: missing,
	});
}

/** Returns the error for an active file that ends before a record that is known to have been written. */
export function olderCopy(path: string, { lastSequence }: JournalFile, expected: number): AlthingError {
	return corruptStore(
		`${path} ends at record ${lastSequence}, but record ${expected} was already written. The file was truncated or replaced by an older copy.`,
		{ file: path, sequence: lastSequence, expected },
	);
}

function writeFailure(path: string, cause: unknown): AlthingError {
	return new StoreFailure(
		"store.journal_failed",
		`Writing the journal ${path} failed: ${messageOf(cause)}. The node must stop, because it cannot persist its write-ahead records. ` +
			"Free disk space or repair the disk, then start it again.",
		{ file: path },
		{ cause },
	);
}
