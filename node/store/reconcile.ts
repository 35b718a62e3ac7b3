/** Reconciles the index with the journal, which also rebuilds an empty index. */
import { z } from "zod";
import { decodeCanonical } from "../../crypto/encoding/cbor.ts";
import { hasCode, unlessThrown } from "../../crypto/error.ts";
import { defineRecordKind } from "../api/restoreRules.ts";
import { corruptStore } from "./corruption.ts";
import type { IndexEntry, NewValue, SealedIndex } from "./encryptedIndex.ts";
import type { Versioned } from "./encryptedValue.ts";
import type { Journal } from "./journal.ts";
import type { ArchivePosition } from "./journalArchive.ts";
import { MAX_BODY_BYTES } from "./journalFormat.ts";

/** Journal kind of a change in a journal-backed collection. A restore asks the collection's own rule. */
export const CHANGE_KIND = defineRecordKind("collection", "keep");

const changeSchema = z.strictObject({
	collection: z.string(),
	key: z.string(),
	value: z.unknown().optional(),
});

/**
 * Updates the index to match the journal's collections, and returns the number of repaired entries. Changes
 * that a summary covers are already durable in the index and are only repaired when read. Without a summary,
 * every entry is compared, and damaged or unknown ones are removed.
 * @throws AlthingError `store.corrupt` if the index has seen records that the journal lacks, which means that
 *   the journal was truncated or rolled back
 */
export async function reconcileIndex(journal: Journal, index: SealedIndex): Promise<number> {
	const head = index.journalHead;
	if (head > journal.lastSequence) {
		throw corruptStore(
			`${journal.path} ends at record ${journal.lastSequence}, but record ${head} was already written. The file was truncated or replaced by an older copy.`,
			{ file: journal.path, sequence: journal.lastSequence, expected: head },
		);
	}
	const position = (await journal.summary())?.position;
	const since = position !== undefined && position.sequence <= head ? position : undefined;
	const latest = await latestChanges(journal, since);
	const { lacking, removed } = await (since === undefined ? compareAll : compareChanged)(index, latest);
	if (lacking.size === 0) return removed;
	for await (const records of journal.batches(since)) {
		const values: NewValue[] = [];
		for (const { kind, sequence, body } of records) {
			if (kind !== CHANGE_KIND || !lacking.has(sequence)) continue;
			const { collection, key: name, value } = decodeChange(body);
			values.push({ collection, name, stored: { sequence, value } });
		}
		if (values.length > 0) await index.putAll(values);
	}
	return removed + lacking.size;
}

interface Compared {
	/** The sequence numbers of changes that are missing from the index. */
	readonly lacking: ReadonlySet<number>;
	/** The number of entries that should not have been in the index. */
	readonly removed: number;
}

async function compareAll(index: SealedIndex, latest: Changes): Promise<Compared> {
	const lacking = new Set(
		[...latest.values()].flatMap(({ sequence, deleted }) => (deleted ? [] : [sequence])),
	);
	let removed = 0;
	for await (const entry of index.everything()) {
		const change = latest.get(changeName(entry.collection, entry.name));
		const sequence = sequenceOf(entry);
		if (change === undefined ? sequence === 0 : !change.deleted && change.sequence === sequence) {
			lacking.delete(change?.sequence ?? 0);
		} else if (change === undefined || change.deleted) {
			await index.remove(entry);
			removed += 1;
		}
	}
	return { lacking, removed };
}

async function compareChanged(index: SealedIndex, latest: Changes): Promise<Compared> {
	const lacking = new Set<number>();
	let removed = 0;
	for (const { collection, key, sequence, deleted } of latest.values()) {
		const indexed = await index.get(collection, key).then(
			(stored) => stored?.sequence,
			(error: unknown) => {
				if (hasCode(error, "store.corrupt_record")) return -1;
				throw error;
			},
		);
		if (deleted ? indexed === undefined : indexed === sequence) continue;
		if (deleted) {
			await index.delete(collection, key, sequence);
			removed += 1;
		} else lacking.add(sequence);
	}
	return { lacking, removed };
}

/** Returns the latest value in the journal, or undefined if it was deleted or never existed. */
export async function latestValue(
	journal: Journal,
	collection: string,
	name: string,
): Promise<Versioned | undefined> {
	let latest: Versioned | undefined;
	for await (const { body, sequence } of journal.replay(CHANGE_KIND)) {
		const change = decodeChange(body);
		if (change.collection !== collection || change.key !== name) continue;
		latest = change.value === undefined ? undefined : { sequence, value: change.value };
	}
	return latest;
}

interface Change {
	readonly collection: string;
	readonly key: string;
	readonly sequence: number;
	readonly deleted: boolean;
}
type Changes = ReadonlyMap<string, Change>;

/** Holds names and sequences only: the values stay on the disk until they are needed. */
async function latestChanges(journal: Journal, since: ArchivePosition | undefined): Promise<Changes> {
	const latest = new Map<string, Change>();
	for await (const records of journal.batches(since)) {
		for (const { kind, body, sequence } of records) {
			if (kind !== CHANGE_KIND) continue;
			const { collection, key, value } = decodeChange(body);
			latest.set(changeName(collection, key), { collection, key, sequence, deleted: value === undefined });
		}
	}
	return latest;
}

export function decodeChange(body: Uint8Array): z.infer<typeof changeSchema> {
	return changeSchema.parse(decodeCanonical(body, MAX_BODY_BYTES));
}

function changeName(collection: string, key: string): string {
	return `${collection}\u0000${key}`;
}

/** Returns an entry's journal sequence, 0 for an index-only entry, or undefined if it is damaged. */
function sequenceOf(entry: IndexEntry): number | undefined {
	return unlessThrown(() => entry.open().sequence);
}
