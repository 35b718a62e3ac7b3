/** Authenticates the encrypted files that a restore needs: the journal with its archive, the blobs and the embeddings. */
import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { AlthingError, hasCode } from "../../crypto/error.ts";
import type { CheckedFiles } from "../api/operations/backups.ts";
import { DELIVERIES } from "../data/deliveries/deliveryStore.ts";
import { DATASETS } from "../data/registered.ts";
import {
	embeddingsFolderOf,
	hasIntactEmbeddings,
	type StoredEmbeddings,
	storedEmbeddingsSchema,
} from "../data/sources/embeddingFile.ts";
import { hashFile, orIfAbsent } from "../files.ts";
import { CHANGE_KIND, decodeChange, STORE_FOLDER } from "../store/index.ts";
import type { ArchivedRecord } from "../store/journalArchive.ts";
import { verifyBlobs, verifyJournal } from "../store/verification.ts";
import { FinalModels } from "./finalModels.ts";

const REPLACE_THE_NODE =
	'Keep your earlier backups, check the disk, and follow "Respond to a damaged node" in docs/how-to/backup-and-upgrade.md.';

export interface CheckOptions {
	/** The name of the store's folder. It differs between a backup and a data directory. */
	readonly storeFolder?: string;
	/** The number of journal records that the caller knows to be durable. */
	readonly writtenRecords?: number;
	readonly signal?: AbortSignal;
}

/**
 * Reads every byte of these files and changes none, so the node may be running.
 * @param directory a data directory or a backup
 * @param key the store key
 * @throws AlthingError `backup.damaged_source`, whose fact `path` is relative to the directory
 */
export async function checkRestorableFiles(
	directory: string,
	key: Uint8Array,
	{ storeFolder = STORE_FOLDER, writtenRecords, signal }: CheckOptions = {},
): Promise<CheckedFiles> {
	const store = { directory: join(directory, storeFolder), key };
	const registrations = new Map<string, Registration>();
	const models = new FinalModels();
	const take = (records: readonly ArchivedRecord[]) => {
		signal?.throwIfAborted();
		for (const { kind, body } of records) {
			if (kind !== CHANGE_KIND) continue;
			const change = decodeChange(body);
			noteRegistration(registrations, change);
			models.note(change);
		}
	};
	const { records, activeFile, archiveBytes } = await verifyJournal(store, take, writtenRecords).catch(
		(cause: unknown) => {
			if (!hasCode(cause, "store.corrupt") && !hasCode(cause, "store.wrong_key")) throw cause;
			const path = `${storeFolder}/${basename(String((cause as AlthingError).facts.file))}`;
			throw damagedSource(directory, path, REPLACE_THE_NODE, cause);
		},
	);

	const digests: Record<string, string> = {};
	async function addDigest(path: string, sizeBytes = Infinity): Promise<void> {
		signal?.throwIfAborted();
		// A running node deletes the blobs of past rounds.
		const digest = await hashFile(join(directory, path), sizeBytes).catch(orIfAbsent(undefined));
		if (digest !== undefined) digests[path] = digest;
	}

	if (archiveBytes > 0) await addDigest(`${storeFolder}/journal.archive`, archiveBytes);
	const blobs = new Set<string>();
	for await (const blob of verifyBlobs(store)) {
		const path = `${storeFolder}/${blob.path}`;
		const remedy =
			"It holds a model or a round's data. Copy the file of that name from an earlier backup over it, or delete it to accept the loss. Then back up again.";
		if (!blob.isIntact) throw damagedSource(directory, path, remedy);
		await addDigest(path);
		blobs.add(basename(path));
	}

	for (const { files, isDataset } of registrations.values())
		for (const stored of files) {
			const path = join(embeddingsFolderOf(""), stored.file);
			// An interrupted addition or removal can leave a delivery that no dataset uses, without its files.
			if (!isDataset && !existsSync(join(directory, path))) continue;

			const remedy = `Remove the dataset ${stored.file.split("/")[0]} and add it again, which keeps its budget. Then back up again.`;
			if (!(await hasIntactEmbeddings(embeddingsFolderOf(directory), stored)))
				throw damagedSource(directory, path, remedy);
			await addDigest(path);
		}
	const journal = Buffer.from(activeFile).toString("base64");
	return { records, journal, archiveBytes, digests, lostModels: models.listLost(blobs) };
}

/** @param path relative to the directory */
export function damagedSource(
	directory: string,
	path: string,
	remedy: string,
	cause?: unknown,
): AlthingError {
	return new AlthingError(
		"backup.damaged_source",
		`No backup was made, because ${join(directory, path)} is damaged or missing. ${remedy}`,
		{ path, remedy },
		{ cause },
	);
}

/** The present record of a dataset or a delivery. */
interface Registration {
	readonly files: readonly StoredEmbeddings[];
	readonly isDataset: boolean;
}

function noteRegistration(
	registrations: Map<string, Registration>,
	{ collection, key, value }: ReturnType<typeof decodeChange>,
): void {
	const isDataset = collection === DATASETS.name;
	if (isDataset || collection === DELIVERIES.name)
		registrations.set(`${collection}/${key}`, { files: findEmbeddings(value), isDataset });
}

/** Searches the whole value, because a store that has not been migrated yet may have another shape. */
function findEmbeddings(value: unknown): StoredEmbeddings[] {
	if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return [];
	return Object.entries(value).flatMap(
		([name, inner]) =>
			(name === "embeddings" && storedEmbeddingsSchema.array().safeParse(inner).data) ||
			findEmbeddings(inner),
	);
}
