/** Typed key-value collections on top of the journal and the index. */
import type { z } from "zod";
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import type { Encodable } from "../../crypto/encoding/cborWriter.ts";
import { AlthingError, hasCode } from "../../crypto/error.ts";
import type { Loss, PartialLoss, RestoreRule } from "../api/restoreRules.ts";
import type { SealedIndex } from "./encryptedIndex.ts";
import { parseValue, type Versioned } from "./encryptedValue.ts";

/**
 * Where a collection is stored. `journal` values are durable before `put` resolves and survive the loss of
 * the index. `index` values do not, and suit data that can be observed or computed again. A deletion is always
 * durable.
 */
export type Durability = "journal" | "index";

declare const declared: unique symbol;

/** Only {@link defineCollection} makes one, so that a restore knows every collection. */
export interface CollectionDefinition<T> {
	readonly [declared]: true;
	readonly name: string;
	readonly schema: z.ZodType<T>;
	readonly restore: RestoreRule | PartialLoss<T>;
	readonly durability: Durability;
}

const definitions = new Map<string, CollectionDefinition<unknown>>();

/** The collections of the modules that are loaded, by name. */
export const COLLECTIONS: ReadonlyMap<string, CollectionDefinition<unknown>> = definitions;

/**
 * Defines a collection for `store.collection`. Call it at the top level of a module.
 * @param name 1 to 64 lower-case letters, digits or dashes
 * @param restore see restoreRules.ts. A backup holds only the journal, so an `index` collection cannot be kept.
 * @throws AlthingError `store.bad_collection`
 */
export function defineCollection<T extends Encodable | object>(
	name: string,
	schema: z.ZodType<T>,
	...[restore, durability]:
		| [restore: RestoreRule | PartialLoss<T>]
		| [restore: "discard" | Loss, durability: "index"]
): CollectionDefinition<T> {
	if (!/^[a-z0-9-]{1,64}$/.test(name)) {
		throw new AlthingError(
			"store.bad_collection",
			"A collection's name has 1 to 64 lower-case letters, digits or dashes.",
			{ collection: name },
		);
	}
	const definition = {
		name,
		schema,
		restore,
		durability: durability ?? "journal",
	} as CollectionDefinition<T>;
	definitions.set(name, definition);
	return definition;
}

/** A typed set of records by key. Keys are not encrypted, so they must not contain secrets. */
export interface Collection<T> {
	readonly name: string;
	/**
	 * Returns the value, or undefined. A damaged value is restored from the journal, or lost if it was only in
	 * the index.
	 * @throws AlthingError `store.corrupt_record` if the value does not match the schema
	 */
	get(key: string): Promise<T | undefined>;
	/** Checks against the schema (`store.bad_record`) and stores; replaces an earlier value. */
	put(key: string, value: T): Promise<void>;
	delete(key: string): Promise<void>;
	/** Rewrites the index's files without the deleted and replaced values. The journal keeps those that it has. */
	purge(): Promise<void>;
	/** All values in key order. */
	list(): Promise<T[]>;
	/** Yields keys and values in key order, optionally only for keys with a prefix. */
	entries(prefix?: string): AsyncGenerator<[key: string, value: T], void>;
	/** Yields only the keys, in order, which is much faster. */
	keys(prefix?: string): AsyncGenerator<string, void>;
}

/** The journal, as the source of truth for a collection. */
export interface ChangeLog {
	/** Appends a change and returns its sequence. */
	append(body: Uint8Array): Promise<number>;
	/** Returns the latest value, or undefined if it was deleted or never existed. */
	latest(collection: string, key: string): Promise<Versioned | undefined>;
}

export class StoredCollection<T extends Encodable | object> implements Collection<T> {
	readonly name: string;
	readonly #schema: z.ZodType<T>;
	readonly #index: SealedIndex;
	readonly #changes: ChangeLog | undefined;
	readonly #onDamaged: (key: string) => void;
	/** Resolves when all changes and repairs so far have finished. */
	#last: Promise<void> = Promise.resolve();
	/** Repairs run exclusively, so that an older value never overwrites a newer one. */
	#repaired: Promise<void> = Promise.resolve();

	constructor(
		name: string,
		schema: z.ZodType<T>,
		index: SealedIndex,
		changes: ChangeLog | undefined,
		onDamaged: (key: string) => void,
	) {
		this.name = name;
		this.#schema = schema;
		this.#index = index;
		this.#changes = changes;
		this.#onDamaged = onDamaged;
	}

	async get(key: string): Promise<T | undefined> {
		const stored = await this.#openOrRepair(key, () => this.#index.get(this.name, key));
		return stored && parseValue(this.#schema, this.name, key, stored.value);
	}

	async put(key: string, value: T): Promise<void> {
		const parsed = this.#schema.safeParse(value);
		if (!parsed.success) {
			const issue = parsed.error.issues[0];
			throw new AlthingError(
				"store.bad_record",
				`The record ${key} does not fit ${this.name} at ${issue?.path.join(".") || "its root"}: ${issue?.message}.`,
				{ collection: this.name, record: key },
			);
		}
		await this.#change(key, parsed.data);
	}

	async delete(key: string): Promise<void> {
		await this.#change(key, undefined);
	}

	purge(): Promise<void> {
		return this.#index.purge(this.name);
	}

	async list(): Promise<T[]> {
		const values: T[] = [];
		for await (const [, value] of this.entries()) values.push(value);
		return values;
	}

	async *keys(prefix?: string): AsyncGenerator<string, void> {
		for await (const { name } of this.#index.entries(this.name, prefix)) yield name;
	}

	async *entries(prefix?: string): AsyncGenerator<[string, T], void> {
		for await (const { name: key, open } of this.#index.entries(this.name, prefix)) {
			const stored = await this.#openOrRepair(key, async () => open());
			if (stored !== undefined) yield [key, parseValue(this.#schema, this.name, key, stored.value)];
		}
	}

	/** Resolves when the index contains every change requested so far. */
	async settled(): Promise<void> {
		await this.#last;
	}

	/** The journal and the index both preserve call order, so concurrent changes share one fsync. */
	#change(key: string, value: T | undefined): Promise<void> {
		const change = this.#repaired.then(async () => {
			const sequence = (await this.#changes?.append(encodeChange(this.name, key, value))) ?? 0;
			if (value === undefined) await this.#index.delete(this.name, key, sequence);
			else await this.#index.put(this.name, key, { sequence, value });
		});
		const before = this.#last;
		this.#last = change.then(
			() => before,
			() => before,
		);
		return change;
	}

	async #openOrRepair(
		key: string,
		open: () => Promise<Versioned | undefined>,
	): Promise<Versioned | undefined> {
		try {
			return await open();
		} catch (error) {
			if (!hasCode(error, "store.corrupt_record")) throw error;
			return await this.#alone(async () => {
				const stored = await this.#changes?.latest(this.name, key);
				if (stored === undefined) await this.#index.delete(this.name, key, 0);
				else await this.#index.put(this.name, key, stored);
				this.#onDamaged(key);
				return stored;
			});
		}
	}

	#alone<Result>(work: () => Promise<Result>): Promise<Result> {
		const turn = this.#last.then(work);
		this.#last = turn.then(
			() => undefined,
			() => undefined,
		);
		this.#repaired = this.#last;
		return turn;
	}
}

/** Encodes a change for the journal. A missing value means a deletion. */
function encodeChange(collection: string, key: string, value: unknown): Uint8Array {
	return encodeCanonical({ collection, key, value: value as Encodable | undefined });
}
