/**
 * Migrates a store from one format version to the next.
 *
 * A migration maps every decrypted journal record and value into a new store next to the old one. The new
 * store replaces the old one only when it is complete and durable. A failure or crash leaves one or the
 * other, never a mixture, so migrations need not be idempotent.
 *
 *     migrating/   an incomplete new store, deleted at the next start
 *     migrated/    a complete new store, moved into place now or at the next start
 */
import { mkdir, readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import type { Encodable } from "../../crypto/encoding/cborWriter.ts";
import { orIfAbsent } from "../files.ts";
import type { Blobs } from "./blobs.ts";
import { syncDirectory } from "./directorySync.ts";
import type { SealedIndex } from "./encryptedIndex.ts";
import type { Journal, JournalRecord } from "./journal.ts";
import { CHANGE_KIND, decodeChange, reconcileIndex } from "./reconcile.ts";
import { encodeVersion, stateVersion, VERSION_KIND } from "./storeVersion.ts";

/** A collection value in the old version's format. */
export interface StoredValue {
	readonly collection: string;
	readonly key: string;
	readonly value: unknown;
}

type Entry = Pick<JournalRecord, "kind" | "body">;

/** A migration from one version to the next. An omitted function leaves that part unchanged. */
export interface Migration {
	/**
	 * Returns a value's replacement, or undefined to delete it. It is also called, in order, for a key's
	 * earlier values in the journal.
	 */
	readonly value?: (stored: StoredValue, blobs: StoredBytes) => unknown;
	/** Returns the replacement of a non-collection record, or undefined to delete it. */
	readonly record?: (record: Entry, blobs: StoredBytes) => Entry | undefined | Promise<Entry | undefined>;
}

/** Both stores share their blobs during a migration step. The step may read and add blobs. */
export type StoredBytes = Pick<Blobs, "get" | "put">;

/** The migration steps in order. The first upgrades version 1 to version 2. */
export const MIGRATIONS: readonly Migration[] = [
	// Adds the journal archive, which earlier releases do not read.
	{},
	// Adds fields to datasets, schemas and audit entries that earlier releases would report as damaged.
	{},
	// Adds protocol write-ahead records that earlier releases cannot read.
	{},
	// Adds column formats and a new split to datasets, and intervals to models. Earlier releases would reject
	// them.
	{},
	// Adds persons, derived columns and mappings to datasets, and units of privacy to the ledger. Earlier releases
	// would reject them, or read an account for persons from a snapshot as one for records.
	{},
	// Adds digests to datasets, the version of the rules to votes on amendments, and the records of fast rounds. Earlier
	// releases would report such votes and records as damaged.
	{},
	// Adds folders, deliveries with their accounts, schedules and large charters. Earlier releases would misread them.
	{},
	// Adds a job's stated cost and its submitter's token to the ledger. Earlier releases would reject them.
	{},
	// Adds the protocol version to job proposals. Unfinished jobs without it end at the next start (jobs/restoreJobs.ts).
	{},
];

const WRITING = "migrating";
const WHOLE = "migrated";
/** The size of one batch of rewritten records. */
const BATCH_BYTES = 8 * 1024 * 1024;

/** The open parts of a store that a migration reads, or writes. */
export interface StoreParts {
	readonly journal: Journal;
	readonly index: SealedIndex;
}

/**
 * Writes the store of version `to` next to the open one. {@link finishMigration} swaps it in once the old
 * store is closed.
 * @param open opens or creates the journal and index in a directory
 */
export async function migrate(
	directory: string,
	before: StoreParts,
	blobs: StoredBytes,
	{ change, to }: { readonly change: Migration; readonly to: number },
	open: (directory: string) => Promise<StoreParts>,
): Promise<void> {
	if (change.value === undefined && change.record === undefined) {
		// Write the version first, because an older release would report the updated journal as damaged.
		await stateVersion(directory, to);
		await before.journal.append(VERSION_KIND, encodeVersion(to), { replaces: true });
		return;
	}
	const writing = join(directory, WRITING);
	await mkdir(writing, { mode: 0o700 });
	const after = await open(writing);
	try {
		await after.journal.append(VERSION_KIND, encodeVersion(to));
		await rewriteJournal(before.journal, after.journal, (record) => changedRecord(change, record, blobs));
		await reconcileIndex(after.journal, after.index);
		await rewriteIndex(before.index, after.index, (stored) => changedValue(change, stored, blobs));
	} finally {
		await after.journal.close();
		await after.index.close();
	}
	// Lock out older releases from here on. They would write to the store that is about to be replaced.
	await stateVersion(directory, to);
	await rename(writing, join(directory, WHOLE));
	await syncDirectory(directory);
}

/** Replaces the old store with a completely migrated one, and discards an incomplete one. */
export async function finishMigration(directory: string): Promise<void> {
	await rm(join(directory, WRITING), { recursive: true, force: true });
	const whole = join(directory, WHOLE);
	for (const name of await readdir(whole).catch(orIfAbsent([]))) {
		await rm(join(directory, name), { recursive: true, force: true });
		await rename(join(whole, name), join(directory, name));
		await syncDirectory(directory);
	}
	await rm(whole, { recursive: true, force: true });
}

async function rewriteJournal(
	before: Journal,
	after: Journal,
	change: (record: JournalRecord) => Promise<Entry | undefined>,
): Promise<void> {
	let batch: Entry[] = [];
	let bytes = 0;
	const write = async () => {
		await Promise.all(batch.map(({ kind, body }) => after.append(kind, body)));
		batch = [];
		bytes = 0;
	};
	for await (const record of before.replay()) {
		if (record.kind === VERSION_KIND) continue;
		const changed = await change(record);
		if (changed === undefined) continue;
		batch.push(changed);
		bytes += changed.body.length;
		if (bytes >= BATCH_BYTES) await write();
	}
	await write();
}

/** Rewrites the values that only the index holds. The others came from the journal. */
async function rewriteIndex(
	before: SealedIndex,
	after: SealedIndex,
	change: (stored: StoredValue) => Promise<unknown>,
): Promise<void> {
	for await (const { collection, name: key, open } of before.everything()) {
		const { sequence, value } = open();
		if (sequence !== 0) continue;
		const changed = await change({ collection, key, value });
		if (changed !== undefined) await after.put(collection, key, { sequence, value: changed });
	}
}

async function changedRecord(
	step: Migration,
	{ kind, body }: Entry,
	blobs: StoredBytes,
): Promise<Entry | undefined> {
	if (kind !== CHANGE_KIND)
		return step.record === undefined ? { kind, body } : step.record({ kind, body }, blobs);
	const { collection, key, value } = decodeChange(body);
	// A deletion has no value for a step to change.
	if (value === undefined) return { kind, body };
	const changed = (await changedValue(step, { collection, key, value }, blobs)) as Encodable | undefined;
	return { kind, body: encodeCanonical({ collection, key, value: changed }) };
}

async function changedValue(step: Migration, stored: StoredValue, blobs: StoredBytes): Promise<unknown> {
	return step.value === undefined ? stored.value : await step.value(stored, blobs);
}
