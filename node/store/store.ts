/**
 * The node's store: a write-ahead journal, a LevelDB index of it, and content-addressed blobs, all encrypted
 * under keys derived from one master key.
 *
 *     const store = await openStore({ directory, key });
 *     await store.jobs.put(job.id, job);
 *     await store.journal.append(VOTES, bytes);
 *     const hash = await store.blobs.put(parameters);
 *
 * A single flipped bit in LevelDB's own log can silently lose synced records. At every start, changes that no
 * summary covers are therefore compared with the journal and repaired from it.
 */
import { readdir, rename, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Encodable } from "../../crypto/encoding/cborWriter.ts";
import { AlthingError, hasCode } from "../../crypto/error.ts";
import { deriveKey } from "../../crypto/primitives/keyAgreement.ts";
import type { AuditLog } from "../api/compliance/auditLog.ts";
import type { RecordKind } from "../api/restoreRules.ts";
import { defineDataFile } from "../api/restoreRules.ts";
import { JournalLog } from "./auditLog/journalLog.ts";
import { ENTRY_KIND } from "./auditLog/tiles.ts";
import { type Blobs, openBlobs } from "./blobs.ts";
import {
	type ChangeLog,
	type Collection,
	type CollectionDefinition,
	type Durability,
	defineCollection,
	StoredCollection,
} from "./collection.ts";
import { corruptStore } from "./corruption.ts";
import { DiskSpace } from "./diskSpace.ts";
import { createFolder, removeDurably } from "./durableFiles.ts";
import { SealedIndex } from "./encryptedIndex.ts";
import { type Journal, type JournalLocation, openJournal } from "./journal.ts";
import type { ArchivePosition } from "./journalArchive.ts";
import { MIN_JOURNAL_BYTES } from "./journalFormat.ts";
import { finishMigration, MIGRATIONS, type Migration, migrate, type StoreParts } from "./migration.ts";
import { CHANGE_KIND, latestValue, reconcileIndex } from "./reconcile.ts";
import {
	type MechanismExecution,
	type Model,
	mechanismExecutionSchema,
	modelSchema,
	type Participant,
	type PrivacyBudget,
	participantSchema,
	privacyBudgetSchema,
	type SecureSession,
	secureSessionSchema,
	type TrainingJob,
	trainingJobSchema,
} from "./records.ts";
import {
	encodeVersion,
	refuseNewer,
	statedVersion,
	stateVersion,
	VERSION_KIND,
	versionIn,
} from "./storeVersion.ts";

export const STORE_FOLDER = defineDataFile("store", "keep");

export const JOBS = defineCollection("jobs", trainingJobSchema, "keep");
const BUDGETS = defineCollection("budgets", privacyBudgetSchema, "keep");
const MECHANISM_EXECUTIONS = defineCollection("mechanism-executions", mechanismExecutionSchema, "keep");
export const MODELS = defineCollection("models", modelSchema, "keep");
const JOB_RECORDS = {
	subject: "Participation",
	advice:
		"`althing compliance records` omits the participants and sessions of earlier jobs. The audit log has them.",
};
const PARTICIPANTS = defineCollection("participants", participantSchema, JOB_RECORDS, "index");
const SESSIONS = defineCollection("sessions", secureSessionSchema, JOB_RECORDS, "index");

/** What opening the store found and repaired, for the log. */
export interface StoreRecovery {
	/** Records in the journal. */
	readonly journalRecords: number;
	/** The number of bytes truncated from a torn, unacknowledged final journal write. */
	readonly truncatedBytes: number;
	/** Index entries restored from the journal. */
	readonly repairedRecords: number;
	/** Set if the index was damaged and had to be rebuilt. */
	readonly damagedIndex?: true | undefined;
	/** Set if the journal's summary was damaged and its archive had to be read. */
	readonly damagedSummary?: true;
	/** The previous version, if the store was migrated to the current one. */
	readonly migratedFrom?: number | undefined;
}

export interface Store {
	readonly directory: string;
	readonly recovery: StoreRecovery;
	readonly journal: Journal<RecordKind>;
	/** The audit log, whose entries are journal records. */
	readonly audit: AuditLog;
	readonly blobs: Blobs;
	readonly space: DiskSpace;
	readonly jobs: Collection<TrainingJob>;
	readonly budgets: Collection<PrivacyBudget>;
	readonly mechanismExecutions: Collection<MechanismExecution>;
	readonly models: Collection<Model>;
	readonly participants: Collection<Participant>;
	readonly sessions: Collection<SecureSession>;
	/**
	 * Returns an additional collection. The same name always returns the same collection. Requesting it with a
	 * different schema or durability throws `store.collection_exists`.
	 */
	collection<T extends Encodable | object>(definition: CollectionDefinition<T>): Collection<T>;
	close(): Promise<void>;
}

export interface StoreOptions {
	readonly directory: string;
	/** 32-byte master key from the keystore. */
	readonly key: Uint8Array;
	/** Lets the store outlast a full disk. Without it, a write that does not fit fails. */
	readonly space?: DiskSpace;
	/** Whether a missing store is an error rather than a first start. */
	readonly mustExist?: boolean;
	/**
	 * Called for each damaged record or blob. By then a record has been restored from the journal, or dropped
	 * if it was only in the index.
	 */
	readonly onDamaged?: (collection: string, key: string) => void;
	/** Writes a summary of the journal up to a position in its archive. If absent, no summaries are written. */
	readonly summarise?: (journal: JournalLocation, to: ArchivePosition) => Promise<void>;
	/** The migrations from version 1 to the current version. */
	readonly migrations?: readonly Migration[];
}

/** A new summary is written after this many records, so startup reads at most about this many. */
const SUMMARISED_RECORDS = 4096;
/** One is also written once the archive has not grown for this long, so that an idle node has little to read. */
const QUIET_MS = 20_000;

/**
 * Opens or creates the store in `directory` (mode 0700), and migrates it to the current version.
 * @throws AlthingError `store.corrupt`, `store.wrong_key`, `store.newer_version`, `store.locked`,
 *   `store.unreadable`
 */
export async function openStore(options: StoreOptions): Promise<Store> {
	const { directory, key, space, migrations = MIGRATIONS } = options;
	const present = 1 + migrations.length;
	await createFolder(directory);
	const stated = await statedVersion(directory);
	refuseNewer(directory, stated ?? 1, present);
	await finishMigration(directory);
	const isNew = await requireJournal(directory, options.mustExist ?? false);
	const onDamaged = (hash: string) => options.onDamaged?.("blobs", hash);
	const blobs = await openBlobs(join(directory, "blobs"), subkey(key, "blobs"), onDamaged, space);
	let parts = await openParts(directory, key, space);
	try {
		if (isNew && present > 1) await parts.journal.append(VERSION_KIND, encodeVersion(present));
		const found = await versionIn(parts.journal);
		refuseNewer(directory, found, present);
		for (let version = found; version < present; version += 1) {
			const step = { change: migrations[version - 1] as Migration, to: version + 1 };
			await migrate(directory, parts, blobs, step, (path) => openParts(path, key));
			await closeParts(parts);
			await finishMigration(directory);
			parts = await openParts(directory, key, space);
		}
		if (stated !== present) await stateVersion(directory, present);
		// The first record holds the store version and is not node activity.
		const audit = await JournalLog.open(parts.journal, Math.max(0, parts.journal.lastSequence - 1));
		const store = new JournaledStore(options, parts, audit, blobs, found === present ? undefined : found);
		if (options.summarise !== undefined) void store.summariseAsItGrows(options.summarise);
		return store;
	} catch (error) {
		await closeParts(parts);
		throw error;
	}
}

/**
 * Rewrites a closed store through `change`, with the same key and version.
 * @throws AlthingError as {@link openStore}
 */
export async function rewriteStore(
	{ directory, key }: Pick<StoreOptions, "directory" | "key">,
	change: Migration,
): Promise<void> {
	// Migrate an older store to the current version first.
	await (await openStore({ directory, key })).close();
	const blobs = await openBlobs(join(directory, "blobs"), subkey(key, "blobs"));
	const parts = await openParts(directory, key);
	try {
		const step = { change, to: 1 + MIGRATIONS.length };
		await migrate(directory, parts, blobs, step, (path) => openParts(path, key));
	} finally {
		await closeParts(parts);
	}
	await finishMigration(directory);
}

/**
 * Rejects a store whose journal is missing, because a new one would forget all write-ahead records.
 * @returns whether the store does not exist yet
 */
async function requireJournal(directory: string, mustExist: boolean): Promise<boolean> {
	const names = await readdir(directory);
	const path = join(directory, "journal");
	if (names.includes("journal") && (await stat(path)).size >= MIN_JOURNAL_BYTES) return false;
	// The index is created only after the journal's header is on disk, so an earlier crash leaves neither.
	if (!mustExist && !names.includes("index")) return true;
	throw corruptStore(`${path} is missing or empty, though this node has run before.`, { file: path });
}

interface OpenParts extends StoreParts {
	readonly repairedRecords: number;
	readonly damagedIndex: true | undefined;
}

async function openParts(directory: string, key: Uint8Array, space?: DiskSpace): Promise<OpenParts> {
	const journal = await openJournal({ ...journalIn(directory, key), space });
	try {
		await deleteDamagedIndexes(directory);
		return { journal, ...(await openIndex(journal, join(directory, "index"), subkey(key, "index"), space)) };
	} catch (error) {
		await journal.close();
		throw error;
	}
}

export function journalIn(directory: string, key: Uint8Array): JournalLocation {
	return {
		path: join(directory, "journal"),
		key: subkey(key, "journal"),
		indexed: [CHANGE_KIND, ENTRY_KIND],
	};
}

/** An index that cannot be read is deleted, and the journal fills a new one. */
async function openIndex(
	journal: Journal,
	directory: string,
	key: Uint8Array,
	space: DiskSpace | undefined,
	damagedIndex?: true,
): Promise<Omit<OpenParts, "journal">> {
	let index: SealedIndex | undefined;
	try {
		index = await SealedIndex.open(directory, key, space);
		return { index, repairedRecords: await reconcileIndex(journal, index), damagedIndex };
	} catch (error) {
		await index?.close();
		if (damagedIndex !== undefined || !hasCode(error, "store.damaged_index")) throw error;
		// A crash during the deletion must not leave a part of it in use.
		await rename(directory, `${directory}.damaged-${Date.now()}`);
		await deleteDamagedIndexes(dirname(directory));
		return await openIndex(journal, directory, key, space, true);
	}
}

/** They hold samples of records, which no removal or erasure would reach. Earlier releases kept them. */
async function deleteDamagedIndexes(directory: string): Promise<void> {
	for (const name of await readdir(directory))
		if (name.startsWith("index.damaged-")) await removeDurably(join(directory, name));
}

async function closeParts({ journal, index }: StoreParts): Promise<void> {
	await journal.close();
	await index.close();
}

interface KnownCollection {
	readonly schema: unknown;
	readonly durability: Durability;
	readonly collection: Pick<StoredCollection<object>, "settled">;
}

class JournaledStore implements Store {
	readonly directory: string;
	readonly recovery: StoreRecovery;
	readonly journal: Journal;
	readonly audit: AuditLog;
	readonly blobs: Blobs;
	readonly space: DiskSpace;
	readonly jobs: Collection<TrainingJob>;
	readonly budgets: Collection<PrivacyBudget>;
	readonly mechanismExecutions: Collection<MechanismExecution>;
	readonly models: Collection<Model>;
	readonly participants: Collection<Participant>;
	readonly sessions: Collection<SecureSession>;
	readonly #index: SealedIndex;
	readonly #key: Uint8Array;
	readonly #onDamaged: NonNullable<StoreOptions["onDamaged"]>;
	readonly #collections = new Map<string, KnownCollection>();
	/** The summary that is being written. */
	#summarising: Promise<void> | undefined;
	#isClosing = false;

	constructor(
		{ directory, key, space = new DiskSpace(directory), onDamaged = () => undefined }: StoreOptions,
		{ journal, index, repairedRecords, damagedIndex }: OpenParts,
		audit: AuditLog,
		blobs: Blobs,
		migratedFrom: number | undefined,
	) {
		this.directory = directory;
		this.journal = journal;
		this.audit = audit;
		this.blobs = blobs;
		this.space = space;
		this.#index = index;
		this.#key = key;
		this.#onDamaged = onDamaged;
		const { records: journalRecords, ...found } = journal.recovery;
		this.recovery = { journalRecords, ...found, repairedRecords, damagedIndex, migratedFrom };
		this.jobs = this.collection(JOBS);
		this.budgets = this.collection(BUDGETS);
		this.mechanismExecutions = this.collection(MECHANISM_EXECUTIONS);
		this.models = this.collection(MODELS);
		// This data is refreshed on the next contact. Journaling every heartbeat would grow the journal
		// needlessly.
		this.participants = this.collection(PARTICIPANTS);
		this.sessions = this.collection(SESSIONS);
	}

	collection<T extends Encodable | object>({
		name,
		schema,
		durability,
	}: CollectionDefinition<T>): Collection<T> {
		const known = this.#collections.get(name);
		if (known) {
			if (known.schema !== schema || known.durability !== durability) {
				throw new AlthingError(
					"store.collection_exists",
					`The collection ${name} is already defined with a different schema or durability.`,
					{
						collection: name,
					},
				);
			}
			return known.collection as unknown as Collection<T>;
		}
		const changes: ChangeLog = {
			append: (body) => this.journal.append(CHANGE_KIND, body),
			latest: (of, key) => latestValue(this.journal, of, key),
		};
		const collection = new StoredCollection(
			name,
			schema,
			this.#index,
			durability === "journal" ? changes : undefined,
			(key) => this.#onDamaged(name, key),
		);
		this.#collections.set(name, { schema, durability, collection });
		return collection;
	}

	/** Writes summaries as the archive grows, until the store is closed. */
	async summariseAsItGrows(summarise: NonNullable<StoreOptions["summarise"]>): Promise<void> {
		for (let last = (await this.journal.summary())?.position.sequence ?? 0; ;) {
			const position = await this.#nextSummaryAt(last);
			if (this.#isClosing) return;
			last = position.sequence;
			// A failed summary is harmless. The archive is complete, and another summary will follow.
			this.#summarising = this.#summariseTo(position, summarise).catch(() => undefined);
			await this.#summarising;
		}
	}

	/** Resolves with the archive's end once it is far beyond a sequence, or is beyond it and has stopped growing. */
	async #nextSummaryAt(last: number): Promise<ArchivePosition> {
		for (let position = await this.journal.archivedBeyond(last); ;) {
			if (position.sequence > last + SUMMARISED_RECORDS) return position;
			const quiet = sleep(QUIET_MS, undefined, { ref: false });
			const grown = await Promise.race([this.journal.archivedBeyond(position.sequence), quiet]);
			if (grown === undefined) return position;
			position = grown;
		}
	}

	async #summariseTo(
		position: ArchivePosition,
		summarise: NonNullable<StoreOptions["summarise"]>,
	): Promise<void> {
		// Records that a summary covers are never compared with the index again, so they must be durable in the
		// index first.
		await Promise.all([...this.#collections.values()].map(({ collection }) => collection.settled()));
		await this.#index.flush(position.sequence);
		await summarise(journalIn(this.directory, this.#key), position);
	}

	async close(): Promise<void> {
		this.#isClosing = true;
		await this.#summarising;
		await closeParts({ journal: this.journal, index: this.#index });
	}
}

export function subkey(key: Uint8Array, purpose: string): Uint8Array {
	return deriveKey(key, new Uint8Array(0), `althing/store/${purpose}/v1`, 32);
}
