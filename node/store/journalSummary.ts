/**
 * A snapshot of the journal's archive that lets the node start without reading the archive. It holds the
 * records that are still needed and, for kinds with a condenser such as the privacy ledger, one state in
 * place of their records.
 *
 *     summary   magic 8 | nonce 12 | ciphertext of the compressed content, tag 16
 *
 * The summary is encrypted under a key derived for this archive, and names the last record and link that it
 * covers. The node ignores a summary that is damaged, belongs to another archive or was written by different
 * code, and reads the archive instead. Condensed states therefore need no stable format, and a corrected
 * accountant recomputes from the first charge.
 */
import { readFile } from "node:fs/promises";
import { Deserializer, Serializer } from "node:v8";
import zlib from "node:zlib";
import { createFile } from "./fileBytes.ts";
import type { ArchivedRecord, ArchivePosition } from "./journalArchive.ts";
import { keysOf } from "./journalKeys.ts";
import {
	decodeShelving,
	NOTE_WRITER,
	type Places,
	SHELF_KIND,
	type Shelving,
	subjectOf,
} from "./journalShelf.ts";

const MAGIC = Buffer.from("ALTHSUM1");
/**
 * Increment this whenever a condenser's output changes, because a node may run from a checkout between
 * releases. test/node/budget/summaries.test.ts detects such changes.
 */
const STATES = 9;
/** Includes Node's version, because the content uses Node's structured clone format. */
const WRITER = `${NOTE_WRITER}, states ${STATES}, Node ${process.version}`;
/**
 * Much larger than the default chunk size, which is several times slower for a summary of several megabytes.
 */
const CHUNK_BYTES = 2 ** 22;

/** The journal state needed at startup. */
export interface JournalState {
	/** The condensed state of each kind's earlier records. */
	readonly condensed: ReadonlyMap<string, unknown>;
	/** Each kind's live records in order, following its condensed state if there is one. */
	readonly records: ReadonlyMap<string, readonly Uint8Array[]>;
	/** The note of each subject on the shelf (journalShelf.ts). Its records are not among the others. */
	readonly shelved: ReadonlyMap<string, string>;
}

interface PartialState extends JournalState {
	/** The subjects that have left the shelf. Their earlier records are only in the archive. */
	readonly unshelved: ReadonlySet<string>;
}

export interface JournalSummary extends PartialState {
	readonly places: Places;
	/** The archive position up to which the summary applies. */
	readonly position: ArchivePosition;
}

/** Folds records into an earlier state, if any. The result must be structured-cloneable. */
export type Condense = (earlier: unknown, records: readonly Uint8Array[]) => unknown;

/** Selects the records of a kind that are still needed, for kinds without a condenser. */
export type Choose = (kind: string, records: readonly Uint8Array[]) => readonly Uint8Array[];

/**
 * @param archive the id of the archive that the summary must belong to
 * @param writer overridden only in tests
 * @returns undefined if the summary is missing or other code wrote it, and "damaged" if it is unusable
 */
export async function readSummary(
	path: string,
	key: Uint8Array,
	archive: Uint8Array,
	writer = WRITER,
): Promise<JournalSummary | "damaged" | undefined> {
	let stored: Buffer;
	try {
		stored = await readFile(path);
	} catch (cause) {
		if ((cause as NodeJS.ErrnoException).code === "ENOENT") return undefined;
		return "damaged";
	}
	if (Buffer.compare(stored.subarray(0, MAGIC.length), MAGIC) !== 0) return "damaged";
	try {
		const plain = keysOf(key, archive).sealing.open(stored.subarray(MAGIC.length), MAGIC);
		const content = new Deserializer(zlib.zstdDecompressSync(plain, { chunkSize: CHUNK_BYTES }));
		if (content.readHeader() && content.readValue() !== writer) return undefined;
		return content.readValue();
	} catch {
		return "damaged";
	}
}

/** Atomically replaces the summary. */
export async function writeSummary(
	path: string,
	key: Uint8Array,
	archive: Uint8Array,
	summary: JournalSummary,
	writer = WRITER,
): Promise<void> {
	const content = new Serializer();
	content.writeHeader();
	content.writeValue(writer);
	content.writeValue(summary);
	const sealed = keysOf(key, archive).sealing.seal(zlib.zstdCompressSync(content.releaseBuffer()), MAGIC);
	const file = await createFile(path, Buffer.concat([MAGIC, sealed]));
	await file.close();
}

/**
 * Applies further records to a state.
 * @param before a summary, if there is one
 * @param isLeftOut selects the kinds to omit
 */
export async function stateAfter(
	before: PartialState | undefined,
	batches: AsyncIterable<readonly ArchivedRecord[]>,
	isLeftOut: (kind: string) => boolean,
): Promise<PartialState> {
	const condensed = new Map(before?.condensed);
	const records = new Map<string, Uint8Array[]>();
	for (const [kind, bodies] of before?.records ?? []) if (!isLeftOut(kind)) records.set(kind, [...bodies]);
	const shelved = new Map(before?.shelved);
	const unshelved = new Set(before?.unshelved);
	/** The part of a kind before its subject. There are few. */
	const families = new Set([...records.keys()].flatMap((kind) => familyOf(kind) ?? []));

	function unshelve(subject: string | undefined): void {
		if (subject !== undefined && shelved.delete(subject)) unshelved.add(subject);
	}

	function shelve({ subject, note }: Shelving): void {
		if (note === undefined) {
			unshelve(subject);
			return;
		}
		for (const family of families) records.delete(family + subject);
		shelved.set(subject, note);
		unshelved.delete(subject);
	}

	for await (const batch of batches) {
		for (const { kind, body, replaces } of batch) {
			if (kind === SHELF_KIND) shelve(decodeShelving(body));
			else unshelve(subjectOf(kind));
			if (kind === SHELF_KIND || isLeftOut(kind)) continue;

			const family = familyOf(kind);
			if (family !== undefined) families.add(family);
			// Copy it, because a view would keep the whole block in memory.
			const own = body.slice();
			const known = records.get(kind);
			if (replaces) condensed.delete(kind);
			if (known === undefined || replaces) records.set(kind, [own]);
			else known.push(own);
		}
	}
	return { condensed, records, shelved, unshelved };
}

function familyOf(kind: string): string | undefined {
	const subject = subjectOf(kind);
	return subject === undefined ? undefined : kind.slice(0, kind.length - subject.length);
}
