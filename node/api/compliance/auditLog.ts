/**
 * The node's audit log, as its parts see it. Every store has one: `store.audit`.
 *
 *     await store.audit.append({ type: "data.removed", dataset, facts: {} });
 *     for await (const entry of store.audit.entries({ types: ["job.ended"] })) ...
 *
 * Whatever is read here is on the disk: a crash takes back no entry, size or root that anybody has seen.
 */
import type { Entry, EntryType, NewEntry } from "../../../src/audit/entry.ts";
import type { EntryFilter } from "../../../src/audit/entryFilter.ts";

export interface AuditLog {
	/** Number of entries. */
	readonly size: number;
	/**
	 * Adds an entry, and resolves with it when it is on the disk. It takes its place in the journal at once: what is
	 * journaled after this call is never durable without it, and shares its fsync if it follows in the same turn.
	 * Rejects with `audit.bad_entry`, `store.journal_failed`, `store.closed`.
	 */
	append<Type extends EntryType>(entry: NewEntry<Type>): Promise<Entry<Type>>;
	/** Oldest first. Parts of the log without the types, job or times asked for are not read. Throws `store.corrupt`. */
	entries<Type extends EntryType = EntryType>(filter?: EntryFilter<Type>): AsyncGenerator<Entry<Type>, void>;
	/** The newest `limit` entries that match, oldest first. Throws `store.corrupt`. */
	latest<Type extends EntryType = EntryType>(
		limit: number,
		filter?: EntryFilter<Type>,
	): Promise<Entry<Type>[]>;
	/** The leaves from index `from` up to but without `to`, in order and many at once. Throws `store.corrupt`. */
	leaves(from?: number, to?: number): AsyncGenerator<readonly Uint8Array[], void>;
	/** Size and RFC 6962 root of the tree over all leaves. */
	head(): { readonly size: number; readonly root: Uint8Array };
	/**
	 * Hash of the complete subtree over the 2^level leaves from `index` * 2^level on: what proofs are made of.
	 * Rejects with `audit.not_found` beyond the log's end.
	 */
	subtreeHash(level: number, index: number): Promise<Uint8Array>;
	/** Resolves when there are more than `size` entries, or the signal aborts. */
	grownBeyond(size: number, signal: AbortSignal): Promise<void>;
}
