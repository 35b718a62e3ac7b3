/**
 * Stores the audit log in the journal, interleaved with the write-ahead records and budget charges that it
 * describes.
 */
import { EventEmitter, once } from "node:events";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { leafHash, merkleRoot } from "#crypto/primitives/merkle.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { type Entry, type EntryType, encodeEntry, type NewEntry, SALT_BYTES } from "#src/audit/entry.ts";
import { type EntryFilter, matches } from "#src/audit/entryFilter.ts";
import { Frontier, type TreeHead } from "#src/audit/tree/frontier.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import { corruptStore } from "../../store/corruption.ts";
import { type Journal, type JournalRecord, linesOf } from "../../store/journal.ts";
import type { ArchivePosition } from "../../store/journalArchive.ts";
import {
	addTopics,
	ENTRY_KIND,
	MARK_KIND,
	type Mark,
	mayMatch,
	noTopics,
	RECENT_ENTRIES,
	TILE_ENTRIES,
	type Topics,
} from "./tiles.ts";
import { TileTree } from "./tileTree.ts";

interface Tile {
	readonly after: ArchivePosition;
	readonly topics: Topics;
}

const utf8 = new TextDecoder();

export class JournalLog implements AuditLog {
	readonly #journal: Journal;
	readonly #earlierRecords: number;
	/** These two fields include entries that are still being written to disk. */
	readonly #tiles: Tile[];
	#lastTile = new Frontier();
	/** The Merkle tree of the durable entries. */
	readonly #tree: TileTree;
	/** The most recent leaves, which followers and checkpoints request repeatedly. */
	readonly #recent: Uint8Array[] = [];
	readonly #salts = salts();
	readonly #growth = new EventEmitter().setMaxListeners(0);

	private constructor(journal: Journal, marks: readonly Mark[], earlierRecords: number) {
		this.#journal = journal;
		this.#earlierRecords = earlierRecords;
		this.#tiles = marks.map(({ after }, i) => ({
			after,
			topics: marks[i + 1]?.previous?.topics ?? noTopics(),
		}));
		this.#tree = new TileTree(marks.flatMap(({ previous }) => (previous ? [previous.hash] : [])));
	}

	/**
	 * @param earlierRecords recorded in the first entry if the log is new
	 * @throws AlthingError `store.corrupt`
	 */
	static async open(journal: Journal, earlierRecords: number): Promise<JournalLog> {
		const written = (await journal.state(MARK_KIND)).records.get(MARK_KIND) ?? [];
		const marks = written
			.map((body) => decodeCanonical(body) as unknown as Mark)
			.filter((mark) => mark.journal === journal.id);
		// A tile without its list of jobs would be read in every search for a job, so such marks are rebuilt once.
		const isComplete = marks.every(({ previous }) => previous?.topics.jobs !== null);
		const log = new JournalLog(journal, isComplete ? marks : [], earlierRecords);
		if (written.length > 0) await log.#readFromLastMark();
		return log;
	}

	async #readFromLastMark(): Promise<void> {
		const first = this.size;
		for await (const { after, records } of this.#journal.blocks(this.#tiles.at(-1)?.after)) {
			for (const leaf of leavesIn(records)) {
				const entry = entryOf(leaf);
				if (entry.index < first) continue;
				if (entry.index !== this.size) throw this.#missing(this.size);
				const hash = leafHash(leaf);
				this.#place(entry, hash, after);
				this.#acknowledge(leaf, hash);
			}
		}
	}

	get size(): number {
		return this.#tree.size;
	}

	head(): TreeHead {
		return this.#tree.head();
	}

	async append<Type extends EntryType>(entry: NewEntry<Type>): Promise<Entry<Type>> {
		if (this.#nextIndex === 0)
			this.#write({ type: "log.began", facts: { earlierRecords: this.#earlierRecords } }).catch(
				reportedByNextAppend,
			);
		return (await this.#write(entry as NewEntry)) as Entry<Type>;
	}

	get #nextIndex(): number {
		return Math.max(0, this.#tiles.length - 1) * TILE_ENTRIES + this.#lastTile.size;
	}

	async #write(happened: NewEntry): Promise<Entry> {
		const salt = this.#salts.next().value;
		const entry = { ...happened, index: this.#nextIndex, time: new Date().toISOString(), salt };
		const leaf = encodeEntry(entry);
		const hash = leafHash(leaf);
		this.#place(entry, hash, this.#journal.archived);
		// The journal acknowledges in order, and acknowledges nothing after a failure.
		await this.#journal.append(ENTRY_KIND, leaf, { isLine: true });
		this.#acknowledge(leaf, hash);
		return entry;
	}

	/** Adds an entry to the last tile, or starts a new tile for it. */
	#place(entry: Entry, hash: Uint8Array, after: ArchivePosition): void {
		let tile = this.#tiles.at(-1);
		if (tile === undefined || this.#lastTile.size === TILE_ENTRIES) {
			const previous = tile && { hash: this.#lastTile.head().root, topics: tile.topics };
			const mark: Mark = { journal: this.#journal.id, after, previous };
			const replaces = previous === undefined;
			this.#journal
				.append(MARK_KIND, encodeCanonical(mark as never), { replaces })
				.catch(reportedByNextAppend);
			tile = { after, topics: noTopics() };
			this.#tiles.push(tile);
			this.#lastTile = new Frontier();
		}
		addTopics(tile.topics, entry);
		this.#lastTile.append(hash);
	}

	#acknowledge(leaf: Uint8Array, hash: Uint8Array): void {
		this.#tree.append(hash);
		// Copied, because a view would keep a whole journal block, or a slab of Node's buffer pool, in memory.
		if (this.#recent.push(new Uint8Array(leaf)) > RECENT_ENTRIES + TILE_ENTRIES)
			this.#recent.splice(0, TILE_ENTRIES);
		this.#growth.emit("entry");
	}

	async *leaves(from = 0, to = this.size): AsyncGenerator<readonly Uint8Array[], void> {
		const end = Math.min(to, this.size);
		if (from >= end) return;
		const firstRecent = this.size - this.#recent.length;
		if (from >= firstRecent) {
			// Callers size their pages by whole batches.
			const recent = this.#recent.slice(from - firstRecent, end - firstRecent);
			for (let at = 0; at < recent.length; at += TILE_ENTRIES) yield recent.slice(at, at + TILE_ENTRIES);
			return;
		}
		let next = from;
		for await (const records of this.#journal.batches(this.#tiles[tileOf(from)]?.after)) {
			const leaves = leavesIn(records);
			if (leaves[0] === undefined) continue;
			const first = entryOf(leaves[0]).index;
			if (first > next) break;
			const wanted = leaves.slice(next - first, end - first);
			if (wanted.length > 0) yield wanted;
			next += wanted.length;
			if (next === end) return;
		}
		throw this.#missing(next);
	}

	async *entries<Type extends EntryType>(filter: EntryFilter<Type> = {}): AsyncGenerator<Entry<Type>, void> {
		for (const { from, to } of this.#ranges(filter, Infinity)) {
			for await (const leaves of this.leaves(from, to))
				yield* leaves.map(entryOf).filter((entry) => matches(entry, filter)) as Entry<Type>[];
		}
	}

	async latest<Type extends EntryType>(
		limit: number,
		filter: EntryFilter<Type> = {},
	): Promise<Entry<Type>[]> {
		const newestFirst: Entry<Type>[] = [];
		for (const range of this.#ranges(filter, TILE_ENTRIES).reverse()) {
			if (newestFirst.length >= limit) break;
			newestFirst.push(...(await Array.fromAsync(this.entries({ ...filter, ...range }))).reverse());
		}
		return newestFirst.slice(0, limit).reverse();
	}

	/**
	 * Returns the ranges that may contain matching entries, in order. Adjacent tiles are merged up to a maximum
	 * length.
	 */
	#ranges(filter: EntryFilter, mostEntries: number): { from: number; to: number }[] {
		const ranges: { from: number; to: number }[] = [];
		const end = Math.min(filter.to ?? Infinity, this.size);
		for (let from = filter.from ?? 0, to = from; from < end; from = to) {
			to = Math.min(end, (tileOf(from) + 1) * TILE_ENTRIES);
			if (!mayMatch((this.#tiles[tileOf(from)] as Tile).topics, filter)) continue;
			const last = ranges.at(-1);
			if (last?.to === from && to - last.from <= mostEntries) last.to = to;
			else ranges.push({ from, to });
		}
		return ranges;
	}

	async subtreeHash(level: number, index: number): Promise<Uint8Array> {
		const [from, to] = [index * 2 ** level, (index + 1) * 2 ** level];
		if (!(from >= 0 && to <= this.size)) throw noSuchEntry(to - 1, this.size);
		return (
			this.#tree.subtree(level, index) ?? merkleRoot((await Array.fromAsync(this.leaves(from, to))).flat())
		);
	}

	async grownBeyond(size: number, signal: AbortSignal): Promise<void> {
		// `once` rejects only when the signal aborts.
		while (this.size <= size && !signal.aborted)
			await once(this.#growth, "entry", { signal }).catch(() => undefined);
	}

	#missing(index: number): AlthingError {
		const file = this.#journal.path;
		return corruptStore(`${file} lacks entry ${index} of the audit log.`, { file, index });
	}
}

export function noSuchEntry(index: number, size: number): AlthingError {
	const message = `There is no entry ${index}: the audit log has ${size}, numbered from 0. \`althing audit tail\` shows the newest.`;
	return new AlthingError("audit.not_found", message, { index, size });
}

function leavesIn(records: readonly JournalRecord[]): Uint8Array[] {
	return records.flatMap(({ kind, body }) => (kind === ENTRY_KIND ? linesOf(body) : []));
}

/** Generates salts in bulk, because one CSPRNG call costs as much as the rest of an entry. */
function* salts(): Generator<string, never> {
	for (;;) {
		const drawn = Buffer.from(randomBytes(TILE_ENTRIES * SALT_BYTES));
		for (let at = 0; at < drawn.length; at += SALT_BYTES)
			yield drawn.toString("base64url", at, at + SALT_BYTES);
	}
}

function tileOf(index: number): number {
	return Math.floor(index / TILE_ENTRIES);
}

/**
 * Parses a local leaf without validation. It was validated when written, and the journal authenticates it.
 */
function entryOf(leaf: Uint8Array): Entry {
	return JSON.parse(utf8.decode(leaf));
}

/** Ignores an append error. The journal rejects every later append too, so the next one reports it. */
function reportedByNextAppend(): void {}
