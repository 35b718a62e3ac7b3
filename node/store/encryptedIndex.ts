/** The LevelDB index of the journal: encrypted values by collection and key. */
import { AlthingError } from "../../crypto/error.ts";
import { SealingKey } from "../../crypto/primitives/aead.ts";
import type { DiskSpace } from "./diskSpace.ts";
import { openValue, sealValue, type Versioned } from "./encryptedValue.ts";
import { IndexDatabase, type Operation } from "./indexDatabase.ts";
import { levelFailure } from "./levelFailure.ts";
import { StoreFailure } from "./storeFailure.ts";

type Bytes = Uint8Array;
/** Separates the collection from the key, and is not allowed in either. */
const SEPARATOR = "\u0000";
/** The plaintext key that some stored indexes have instead of {@link SEALED_HEAD}. */
const HEAD = `${SEPARATOR}journal-head`;
/** Holds the last journal sequence that the index has seen. Unencrypted, a flipped bit could make a journal look truncated. */
const SEALED_HEAD = "sealed-head";

const UTF8 = new TextDecoder();

export interface IndexEntry {
	readonly key: Bytes;
	readonly collection: string;
	readonly name: string;
	/** Throws `store.corrupt_record`. */
	readonly open: () => Versioned;
}

export interface NewValue {
	readonly collection: string;
	readonly name: string;
	readonly stored: Versioned;
}

export class SealedIndex {
	readonly #directory: string;
	readonly #database: IndexDatabase;
	readonly #key: SealingKey;
	#head = 0;
	/** Changes not yet passed to level. They are written as one batch, after the earlier ones. */
	#next: { readonly operations: Operation[]; readonly written: Promise<void> } | undefined;
	#written: Promise<void> = Promise.resolve();
	#writtenHead: number | undefined;
	/** Whether the next batch must be on the disk before it resolves. */
	#needsSync = false;

	private constructor(directory: string, database: IndexDatabase, key: Uint8Array) {
		this.#directory = directory;
		this.#database = database;
		this.#key = new SealingKey(key);
	}

	/**
	 * Opens or creates the index.
	 * @throws AlthingError `store.locked` if another process has it open, `store.unreadable` on a disk error,
	 *   `store.damaged_index` if its files are damaged. In the last case, a new index is built from the
	 *   journal.
	 */
	static async open(directory: string, key: Uint8Array, space?: DiskSpace): Promise<SealedIndex> {
		const database = new IndexDatabase(directory, space);
		const index = new SealedIndex(directory, database, key);
		try {
			await database.open();
			index.#head = await index.#readHead();
			return index;
		} catch (cause) {
			await database.close();
			throw index.#failure(cause);
		}
	}

	async #readHead(): Promise<number> {
		const sealed = await this.#database.get(utf8(SEPARATOR + SEALED_HEAD));
		if (sealed !== undefined) {
			try {
				return openValue(this.#key, "", SEALED_HEAD, sealed).sequence;
			} catch {
				return 0;
			}
		}
		const head = Number(new TextDecoder().decode(await this.#database.get(utf8(HEAD))));
		return Number.isSafeInteger(head) ? head : 0;
	}

	/** Throws `store.corrupt_record` if the value cannot be decrypted. */
	async get(collection: string, name: string): Promise<Versioned | undefined> {
		const key = levelKey(collection, name);
		const sealed = await this.#read(() => this.#database.get(utf8(key)));
		return sealed && openValue(this.#key, collection, name, sealed);
	}

	put(collection: string, name: string, stored: Versioned): Promise<void> {
		return this.putAll([{ collection, name, stored }]);
	}

	async putAll(values: readonly NewValue[]): Promise<void> {
		const puts = values.map(({ collection, name, stored }) => ({
			type: "put" as const,
			key: utf8(levelKey(collection, name)),
			value: sealValue(this.#key, collection, name, stored),
		}));
		await this.#write(puts, Math.max(0, ...values.map(({ stored }) => stored.sequence)));
	}

	/** @param sequence 0 if the journal does not have the deletion. It is then synced, because it may be an erasure. */
	async delete(collection: string, name: string, sequence: number): Promise<void> {
		this.#needsSync ||= sequence === 0;
		await this.#write([{ type: "del", key: utf8(levelKey(collection, name)) }], sequence);
	}

	/** Removes a collection's deleted and replaced values from the files. */
	purge(collection: string): Promise<void> {
		return this.#read(() =>
			this.#database.compact(utf8(collection + SEPARATOR), utf8(`${collection}\u0001`)),
		);
	}

	/** Yields a collection's entries in key order, optionally only for names with a prefix. */
	async *entries(collection: string, prefix = ""): AsyncGenerator<IndexEntry, void> {
		for await (const entry of this.#scan(collection + SEPARATOR + prefix, `${collection}\u0001`)) {
			if (!entry.name.startsWith(prefix)) return;
			yield entry;
		}
	}

	/** The entries of all collections. */
	everything(): AsyncGenerator<IndexEntry, void> {
		return this.#scan("\u0001");
	}

	/** Removes an entry whose names may be damaged as well. */
	async remove({ key }: IndexEntry): Promise<void> {
		await this.#write([{ type: "del", key }], 0);
	}

	/**
	 * Makes every change durable, in a form that cannot be lost silently.
	 * @param sequence the journal sequence up to which the index has every change
	 */
	async flush(sequence: number): Promise<void> {
		await this.#write([], sequence);
		await this.#database.flush([{ type: "del", key: utf8(SEPARATOR) }]);
	}

	/** The highest journal sequence written into the index; 0 for a new one. */
	get journalHead(): number {
		return this.#head;
	}

	async close(): Promise<void> {
		await this.#written;
		await this.#database.close();
	}

	async *#scan(from: string, to?: string): AsyncGenerator<IndexEntry, void> {
		const batches = this.#database.scan(utf8(from), to === undefined ? undefined : utf8(to));
		try {
			for await (const entries of batches) {
				for (const [key, sealed] of entries) {
					const [collection = "", name = ""] = UTF8.decode(key).split(SEPARATOR);
					yield { key, collection, name, open: () => openValue(this.#key, collection, name, sealed) };
				}
			}
		} catch (cause) {
			throw this.#failure(cause);
		}
	}

	async #read<T>(read: () => Promise<T>): Promise<T> {
		try {
			return await read();
		} catch (cause) {
			throw this.#failure(cause);
		}
	}

	#failure(cause: unknown): AlthingError {
		const directory = this.#directory;
		const { kind, reason } = levelFailure(cause);
		const [code, message] = {
			locked: ["store.locked", `Another process has the store ${directory} open. Stop it first.`] as const,
			disk: [
				"store.unreadable",
				`Cannot use the store's index ${directory}: ${reason}. Check the disk, its free space and its permissions, then restart the node.`,
			] as const,
			damaged: [
				"store.damaged_index",
				`The store's index ${directory} is damaged: ${reason}. Restart the node to rebuild it from the journal.`,
			] as const,
		}[kind];
		return new StoreFailure(code, message, { directory }, { cause });
	}

	#write(operations: readonly Operation[], sequence: number): Promise<void> {
		this.#head = Math.max(this.#head, sequence);
		if (this.#next === undefined) {
			const batch: Operation[] = [];
			const written = this.#written.then(() => this.#writeBatch(batch));
			this.#next = { operations: batch, written };
			this.#written = written.catch(() => undefined);
		}
		for (const operation of operations) this.#next.operations.push(operation);
		return this.#next.written;
	}

	async #writeBatch(operations: Operation[]): Promise<void> {
		// Wait for the callbacks of promises that have already settled, so that their changes join this batch.
		await new Promise((resolve) => process.nextTick(resolve));
		this.#next = undefined;
		const sync = this.#needsSync;
		this.#needsSync = false;
		const head = this.#head;
		if (head !== this.#writtenHead) {
			const sealedHead = sealValue(this.#key, "", SEALED_HEAD, { sequence: head, value: null });
			operations.push({ type: "put", key: utf8(SEPARATOR + SEALED_HEAD), value: sealedHead });
		}
		try {
			await this.#database.write(operations, sync);
			this.#writtenHead = head;
		} catch (cause) {
			throw new StoreFailure(
				"store.index_failed",
				`Writing the store's index failed: ${cause instanceof Error ? cause.message : cause}. The node must be restarted. All acknowledged writes are safe in the journal.`,
				{},
				{ cause },
			);
		}
	}
}

function utf8(text: string): Bytes {
	return Buffer.from(text);
}

function levelKey(collection: string, name: string): string {
	if (name.length === 0 || name.length > 512 || name.includes(SEPARATOR)) {
		throw new AlthingError(
			"store.bad_record",
			`A key in ${collection} must have 1 to 512 characters and no NUL.`,
			{
				collection,
			},
		);
	}
	return collection + SEPARATOR + name;
}
