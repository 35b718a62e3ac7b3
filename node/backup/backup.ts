/**
 * Backs up a node's data directory. `restore.ts` creates a new node from the backup.
 *
 * A backup only copies files, so it works while the node is running and needs no passphrase: keys and records
 * stay encrypted. Its layout deliberately differs from a data directory. A node started on an old copy would
 * have forgotten its later write-ahead records and could contradict them.
 *
 *     backup.json   time and release
 *     node.yaml
 *     sealed/       keystore, journal, journal.archive, version.json, blobs/
 *     embeddings/   encrypted under keys that are in the journal
 *     encoders/     public models. A new download or conversion may not have the hash that a schema pins.
 */
import { constants } from "node:fs";
import { copyFile, mkdir, open, readdir, rename, rm, stat, writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import { embeddingsFolderOf } from "../data/sources/embeddingFile.ts";
import { encodersFolderOf } from "../encoders/installed.ts";
import { KEYSTORE_FILE } from "../keystore/keystore.ts";
import { BACKUP_FILE } from "../lifecycle/dataDirectory.ts";
import { syncDirectory } from "../store/directorySync.ts";
import { VERSION } from "../version.ts";
import { leaveBackupNote } from "./backupNotes.ts";

export const SEALED = "sealed";
const CONFIGURATION = "node.yaml";
/** The journal is archived every few hundred KiB, so one retry is almost always enough. */
const MAX_TRIES = 20;

export interface BackupMade {
	readonly directory: string;
	/** ISO 8601 time of the backup. */
	readonly takenAt: string;
	readonly sizeBytes: number;
	/** Whether the node's audit log will record the backup. */
	readonly isLogged: boolean;
}

/**
 * Atomically copies a node's data directory into a new backup directory.
 * @param nowMs wall clock
 * @throws AlthingError `backup.exists`, `backup.nothing_there`, `backup.unfinished_upgrade`
 */
export async function backUp(dataDirectory: string, to: string, nowMs = Date.now()): Promise<BackupMade> {
	const directory = resolve(to);
	if (await exists(directory)) {
		throw new AlthingError(
			"backup.exists",
			`${directory} already exists and will not be overwritten. Use a new directory for each backup, for example one named after the date.`,
			{ directory },
		);
	}
	const store = join(dataDirectory, "store");
	if (!(await exists(join(store, "journal"))) || !(await exists(join(dataDirectory, KEYSTORE_FILE)))) {
		throw new AlthingError(
			"backup.nothing_there",
			`There is nothing to back up in ${dataDirectory}: no node has run there. Specify the node's directory with --data-dir.`,
			{ directory: dataDirectory },
		);
	}
	if (await exists(join(store, "migrated"))) {
		throw new AlthingError(
			"backup.unfinished_upgrade",
			`The store in ${store} is in the middle of an upgrade. Start the node to finish the upgrade, then back up again.`,
			{ directory: store },
		);
	}
	const takenAt = new Date(nowMs).toISOString();
	const unfinished = `${directory}.unfinished`;
	await rm(unfinished, { recursive: true, force: true });
	await mkdir(join(unfinished, SEALED, "blobs"), { recursive: true, mode: 0o700 });
	try {
		await copyWhole(join(dataDirectory, KEYSTORE_FILE), join(unfinished, SEALED, KEYSTORE_FILE));
		await copyJournal(store, join(unfinished, SEALED));
		await copyIfThere(join(store, "version.json"), join(unfinished, SEALED, "version.json"));
		await copyIfThere(join(dataDirectory, CONFIGURATION), join(unfinished, CONFIGURATION));
		// These follow the journal, because the node writes each file before any record that refers to it.
		await copyBlobs(join(store, "blobs"), join(unfinished, SEALED, "blobs"));
		await copyEmbeddingsAndEncoders(dataDirectory, unfinished);
		const facts = { format: "althing-backup", version: 1, takenAt, software: VERSION };
		await writeFile(join(unfinished, BACKUP_FILE), `${JSON.stringify(facts, null, "\t")}\n`, { mode: 0o600 });
		await syncDirectory(unfinished);
		await rename(unfinished, directory);
		await syncDirectory(dirname(directory));
	} catch (error) {
		await rm(unfinished, { recursive: true, force: true });
		throw error;
	}
	const made = { directory, takenAt, sizeBytes: await sizeOf(directory) };
	return { ...made, isLogged: await leaveBackupNote(dataDirectory, made) };
}

/**
 * Copies the journal and its archive. Startup repairs a torn tail or records that appear in both. Records
 * archived during the copy could appear in neither, so the copy is then retried.
 */
async function copyJournal(store: string, to: string): Promise<void> {
	const journal = join(store, "journal");
	for (let tries = 0; tries < MAX_TRIES; tries += 1) {
		const { ino } = await stat(journal);
		await copyWhole(journal, join(to, "journal"));
		await copyIfThere(`${journal}.archive`, join(to, "journal.archive"));
		if ((await stat(journal)).ino === ino) return;
	}
	throw new AlthingError(
		"backup.too_busy",
		"The node is writing faster than its journal can be copied. Back up when it is less busy, or stop it first.",
	);
}

/** Blobs are written atomically, and one that is deleted during the copy is not needed. */
async function copyBlobs(from: string, to: string): Promise<void> {
	for (const entry of await readdir(from, { recursive: true, withFileTypes: true })) {
		if (!entry.isFile() || !/^[0-9a-f]+$/.test(entry.name)) continue;
		const path = join(entry.parentPath, entry.name);
		const target = join(to, path.slice(from.length));
		await mkdir(dirname(target), { recursive: true, mode: 0o700 });
		await copyIfThere(path, target);
	}
}

/**
 * Copies them from a data directory to a backup, or back. Both have a subfolder for each dataset or encoder. A file that is
 * still being written is not referred to yet, and a node ignores it.
 */
export async function copyEmbeddingsAndEncoders(from: string, to: string): Promise<void> {
	for (const folderOf of [embeddingsFolderOf, encodersFolderOf])
		for (const subfolder of await namesIn(folderOf(from))) {
			const [source, target] = [join(folderOf(from), subfolder), join(folderOf(to), subfolder)];
			const files = await namesIn(source);
			if (files.length === 0) continue;

			await mkdir(target, { recursive: true, mode: 0o700 });
			for (const file of files) await copyIfThere(join(source, file), join(target, file));
			await syncDirectory(target);
		}
}

/** Returns none if there is no such folder. */
function namesIn(folder: string): Promise<string[]> {
	return readdir(folder).catch((error: NodeJS.ErrnoException) => {
		if (error.code === "ENOENT" || error.code === "ENOTDIR") return [];
		throw error;
	});
}

async function copyIfThere(from: string, to: string): Promise<void> {
	try {
		await copyWhole(from, to);
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
	}
}

async function copyWhole(from: string, to: string): Promise<void> {
	await copyFile(from, to, constants.COPYFILE_FICLONE);
	const file = await open(to, "r+");
	try {
		await file.chmod(0o600);
		await file.sync();
	} finally {
		await file.close();
	}
}

async function sizeOf(directory: string): Promise<number> {
	let sizeBytes = 0;
	for (const entry of await readdir(directory, { recursive: true, withFileTypes: true }))
		if (entry.isFile()) sizeBytes += (await stat(join(entry.parentPath, entry.name))).size;
	return sizeBytes;
}

async function exists(path: string): Promise<boolean> {
	return stat(path).then(
		() => true,
		(error: NodeJS.ErrnoException) => {
			if (error.code === "ENOENT") return false;
			throw error;
		},
	);
}
