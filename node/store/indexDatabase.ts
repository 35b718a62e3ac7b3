/**
 * The index's LevelDB database, which outlasts a full disk. After a failed write, LevelDB's log may end in a partial
 * record, and a failed compaction blocks all writes, so it must be reopened before the next one. Until there is space
 * for that, changes stay in memory. A crash then loses nothing that the journal has.
 */
import { Level } from "level";
import { DiskFull, isDiskFull } from "../api/diskFull.ts";
import { oneAtATime } from "../api/oneAtATime.ts";
import type { DiskSpace } from "./diskSpace.ts";

type Bytes = Uint8Array;
type Entry = readonly [key: Bytes, value: Bytes];
export type Operation = { type: "put"; key: Bytes; value: Bytes } | { type: "del"; key: Bytes };

/**
 * The size of level's write log before it is sorted into tables, which store each value once. The default is
 * 4 MiB, most of it outdated.
 */
const LOG_BYTES = 2 ** 17;

/** The number of entries that a scan fetches per call. */
const READ_TOGETHER = 256;

/** The methods that `level` only has on Node. */
interface Compacting {
	compactRange(from: Bytes, to: Bytes): Promise<void>;
}

/** Its methods throw LevelDB's own errors. */
export class IndexDatabase {
	readonly #level: Level<Bytes, Bytes>;
	readonly #space: DiskSpace | undefined;
	readonly #inTurn = oneAtATime();
	readonly #stopListening: (() => void) | undefined;
	/** The changes that LevelDB lacks, by {@link textOf} their key. Undefined while it accepts writes. */
	#unwritten: Map<string, Operation> | undefined;
	#reopening: Promise<void> | undefined;
	#reopenings = 0;

	/** @param space without it, a full disk is an error like any other */
	constructor(directory: string, space: DiskSpace | undefined) {
		const encodings = { keyEncoding: "view", valueEncoding: "view" };
		this.#level = new Level<Bytes, Bytes>(directory, { ...encodings, writeBufferSize: LOG_BYTES });
		this.#space = space;
		// After a failure the changes stay in memory, and the next write reports it.
		this.#stopListening = space?.onChange(() => void this.write([], false).catch(() => undefined));
	}

	open(): Promise<void> {
		const open = () => this.#level.open();
		// Nothing can be read while the database is closed.
		return this.#space?.persist(open, { isUrgent: true }) ?? open();
	}

	async get(key: Bytes): Promise<Bytes | undefined> {
		while (this.#reopening) await this.#reopening;
		const change = this.#unwritten?.get(textOf(key));
		if (change !== undefined) return change.type === "put" ? change.value : undefined;
		// Read synchronously, because handing off to a thread costs many times more than the lookup.
		return this.#level.getSync(key);
	}

	/** Yields batches of the entries from one key up to another, in key order. */
	async *scan(gte: Bytes, lt?: Bytes): AsyncGenerator<readonly Entry[], void> {
		const changes = [...(this.#unwritten?.values() ?? [])]
			.filter(({ key }) => Buffer.compare(key, gte) >= 0 && (lt === undefined || Buffer.compare(key, lt) < 0))
			.sort((one, other) => Buffer.compare(one.key, other.key));

		for await (const entries of this.#scanWritten(gte, lt)) {
			const later = changes.findIndex(({ key }) => Buffer.compare(key, entries.at(-1)![0]) > 0);
			yield applyChanges(entries, changes.splice(0, later < 0 ? changes.length : later));
		}
		yield applyChanges([], changes);
	}

	/** @param isDurable whether the changes must be on the disk when it resolves, even if that means waiting for space */
	write(operations: Operation[], isDurable: boolean): Promise<void> {
		const space = this.#space;
		return this.#inTurn(async () => {
			if (space === undefined) return this.#level.batch(operations, { sync: isDurable });
			if (isDurable) return space.persist(() => this.#writeAll(operations, true));
			if (this.#unwritten !== undefined && space.isFull) return this.#keep(operations);

			await this.#writeAll(operations, false).catch((error: unknown) => {
				if (!isDiskFull(error)) throw error;
				space.noteFull();
			});
		});
	}

	/**
	 * Durably moves LevelDB's log into its tables, where data cannot be lost silently.
	 * @param probe a change to write afterwards, because only the next write reports a failed compaction
	 * @throws AlthingError `store.disk_full`
	 */
	async flush(probe: Operation[]): Promise<void> {
		await this.#inTurn(async () => {
			if (this.#unwritten !== undefined) throw new DiskFull();
			// Compacting any range does this, so the range is empty.
			await (this.#level as Level<Bytes, Bytes> & Compacting).compactRange(
				Uint8Array.of(0),
				Uint8Array.of(0),
			);
			await this.#writeAll(probe, false);
		});
	}

	/**
	 * Rewrites the tables from one unused key to another. LevelDB rewrites a table of the last level only to merge another
	 * into it, and the first pass can put its log there. The deletions of the two keys make a table that overlaps them all.
	 */
	async compact(from: Bytes, to: Bytes): Promise<void> {
		for (let pass = 0; pass < 2; pass++) {
			await this.write(
				[from, to].map((key) => ({ type: "del", key })),
				true,
			);
			await this.#inTurn(() => (this.#level as Level<Bytes, Bytes> & Compacting).compactRange(from, to));
		}
	}

	async close(): Promise<void> {
		this.#stopListening?.();
		await this.#inTurn(() => this.#level.close());
	}

	/** Writes the changes after any that are in memory. If the disk is full, they all stay there. */
	async #writeAll(operations: Operation[], sync: boolean): Promise<void> {
		try {
			if (this.#unwritten !== undefined) await this.#reopen();
			await this.#level.batch([...(this.#unwritten?.values() ?? []), ...operations], { sync });
			this.#unwritten = undefined;
		} catch (error) {
			if (isDiskFull(error)) this.#keep(operations);
			throw error;
		}
	}

	#keep(operations: readonly Operation[]): void {
		this.#unwritten ??= new Map();
		for (const operation of operations) this.#unwritten.set(textOf(operation.key), operation);
	}

	async #reopen(): Promise<void> {
		this.#reopenings += 1;
		this.#reopening = this.#level.close().then(() => this.open());
		try {
			await this.#reopening;
		} finally {
			this.#reopening = undefined;
		}
	}

	/** Reopening closes every iterator, so a scan then continues with a new one. */
	async *#scanWritten(gte: Bytes, lt: Bytes | undefined): AsyncGenerator<readonly Entry[], void> {
		let from: { gte: Bytes } | { gt: Bytes } = { gte };
		for (;;) {
			while (this.#reopening) await this.#reopening;
			const reopenings = this.#reopenings;
			const range: object = { ...from, ...(lt !== undefined && { lt }) };
			const iterator = this.#level.iterator(range);
			try {
				while (reopenings === this.#reopenings) {
					const entries = await iterator.nextv(READ_TOGETHER);
					if (reopenings !== this.#reopenings) break;
					if (entries.length === 0) return;
					from = { gt: entries.at(-1)![0] };
					yield entries;
				}
			} catch (error) {
				if (reopenings === this.#reopenings) throw error;
			} finally {
				await iterator.close();
			}
		}
	}
}

function applyChanges(entries: readonly Entry[], changes: readonly Operation[]): readonly Entry[] {
	if (changes.length === 0) return entries;

	const changed = new Set(changes.map(({ key }) => textOf(key)));
	const added = changes.flatMap((change): Entry[] =>
		change.type === "put" ? [[change.key, change.value]] : [],
	);
	const kept = entries.filter(([key]) => !changed.has(textOf(key)));
	return [...kept, ...added].sort(([one], [other]) => Buffer.compare(one, other));
}

function textOf(key: Bytes): string {
	return Buffer.from(key).toString("latin1");
}
