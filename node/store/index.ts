/** The store's public interface: `openStore` for a node, and `openJournal` for a standalone journal. */
export type { Blobs } from "./blobs.ts";
export type { Collection, CollectionDefinition, Durability } from "./collection.ts";
export {
	type Journal,
	type JournalLocation,
	type JournalRecord,
	type JournalRecovery,
	openJournal,
	summariseJournal,
} from "./journal.ts";
export type { ArchivePosition } from "./journalArchive.ts";
export type { Choose, Condense, JournalState } from "./journalSummary.ts";
export { CHANGE_KIND, decodeChange } from "./reconcile.ts";
export * from "./records.ts";
export {
	JOBS,
	MODELS,
	openStore,
	rewriteStore,
	STORE_FOLDER,
	type Store,
	type StoreOptions,
	type StoreRecovery,
} from "./store.ts";
export { isStoreFailure } from "./storeFailure.ts";
