/**
 * The interface of the node's audit log. Every store has one, as `store.audit`.
 *
 *     await store.audit.append({ type: "data.removed", dataset, facts: {} });
 *     for await (const entry of store.audit.entries({ types: ["job.ended"] })) ...
 *
 * Reads return only durable data, so a crash never rolls back an entry, size or root that a reader has seen.
 */
import type { Entry, EntryType, NewEntry } from "#src/audit/entry.ts";
import type { EntryFilter } from "#src/audit/entryFilter.ts";

export interface AuditLog {
	/** Number of entries. */
	readonly size: number;
	/**
	 * Appends an entry and resolves once it is durable. The entry is ordered in the journal immediately, so a
	 * later journal record is never durable without it. Records appended in the same event-loop turn share one
	 * fsync.
	 * @throws AlthingError `audit.bad_entry`, `store.journal_failed`, `store.closed`
	 */
	append<Type extends EntryType>(entry: NewEntry<Type>): Promise<Entry<Type>>;
	/** Yields matching entries, oldest first, and skips tiles that cannot match. Throws `store.corrupt`. */
	entries<Type extends EntryType = EntryType>(filter?: EntryFilter<Type>): AsyncGenerator<Entry<Type>, void>;
	/** The newest `limit` entries that match, oldest first. Throws `store.corrupt`. */
	latest<Type extends EntryType = EntryType>(
		limit: number,
		filter?: EntryFilter<Type>,
	): Promise<Entry<Type>[]>;
	/** Yields the leaves in [`from`, `to`), in order and in batches. Throws `store.corrupt`. */
	leaves(from?: number, to?: number): AsyncGenerator<readonly Uint8Array[], void>;
	/** Size and RFC 6962 root of the tree over all leaves. */
	head(): { readonly size: number; readonly root: Uint8Array };
	/**
	 * Returns the hash of the complete subtree of 2^level leaves that starts at `index` * 2^level. Proofs are
	 * built from these hashes.
	 * @throws AlthingError `audit.not_found` beyond the end of the log
	 */
	subtreeHash(level: number, index: number): Promise<Uint8Array>;
	/** Resolves when there are more than `size` entries, or the signal aborts. */
	grownBeyond(size: number, signal: AbortSignal): Promise<void>;
}
