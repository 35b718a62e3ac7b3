import { readdir, rename, rm, stat, writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import { KEYSTORE_FILE } from "../keystore/keystore.ts";
import { leaveBackupNote } from "../lifecycle/backupNotes.ts";
import {
	BACKUP_FILE,
	refuseUnfinishedAbandonment,
	refuseUnfinishedRestore,
} from "../lifecycle/dataDirectory.ts";
import { copyOwnersFile } from "../lifecycle/ownersFiles.ts";
import { syncDirectory } from "../store/directorySync.ts";
import { createFolder, settleTree } from "../store/durableFiles.ts";
import { STORE_FOLDER } from "../store/index.ts";
import { VERSION } from "../version.ts";
import { copyIfThere, exists, keptEntries } from "./copying.ts";
import { digestsOf, type Manifest, SEALED } from "./manifest.ts";
import { otherFilesAmong } from "./rules.ts";

/** The journal is archived every few hundred KiB, so one retry is almost always enough. */
const MAX_TRIES = 20;

export interface BackupMade {
	readonly directory: string;
	/** ISO 8601 time of the backup. */
	readonly takenAt: string;
	readonly sizeBytes: number;
	/** Whether the node's audit log will record the backup. */
	readonly isLogged: boolean;
	/** The entries of the data directory that the node did not write, such as certificates. They are not copied. */
	readonly otherFiles: readonly string[];
}

/**
 * Atomically copies a node's data directory into a new backup directory.
 * @param nowMs wall clock
 * @throws AlthingError `backup.exists`, `backup.nothing_there`, `backup.unfinished_upgrade`, `lifecycle.data_directory`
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
	await refuseUnfinishedRestore(dataDirectory);
	await refuseUnfinishedAbandonment(dataDirectory);
	const store = join(dataDirectory, STORE_FOLDER);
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
	const entries = (await readdir(dataDirectory)).sort();
	const unfinished = `${directory}.unfinished`;
	const sealed = join(unfinished, SEALED);
	await rm(unfinished, { recursive: true, force: true });
	await createFolder(sealed);
	const copy = (from: string, target: string) => copyOwnersFile(dataDirectory, from, target);
	try {
		await copy(join(dataDirectory, KEYSTORE_FILE), join(sealed, KEYSTORE_FILE));
		await copyJournal(store, sealed, copy);
		await copyIfThere(join(store, "version.json"), join(sealed, "version.json"), undefined, copy);
		// These follow the journal, because the node writes each file before any record that refers to it.
		await copyIfThere(join(store, "blobs"), join(sealed, "blobs"), (name) => /^[0-9a-f]+$/.test(name), copy);
		for (const name of keptEntries())
			await copyIfThere(join(dataDirectory, name), join(unfinished, name), undefined, copy);
		const files = await digestsOf(unfinished);
		const manifest: Manifest = {
			format: "althing-backup",
			version: 1,
			takenAt,
			software: VERSION,
			entries,
			files,
		};
		await writeFile(join(unfinished, BACKUP_FILE), `${JSON.stringify(manifest, null, "\t")}\n`);

		await settleTree(unfinished);
		await rename(unfinished, directory);
		await syncDirectory(dirname(directory));
	} catch (error) {
		await rm(unfinished, { recursive: true, force: true });
		throw error;
	}
	const made = { directory, takenAt, sizeBytes: await sizeOf(directory) };
	return {
		...made,
		isLogged: await leaveBackupNote(dataDirectory, made),
		otherFiles: otherFilesAmong(entries),
	};
}

/**
 * Copies the journal and its archive. Startup repairs a torn tail or records that appear in both. Records
 * archived during the copy could appear in neither, so the copy is then retried.
 */
async function copyJournal(
	store: string,
	to: string,
	copy: (from: string, to: string) => Promise<void>,
): Promise<void> {
	const journal = join(store, "journal");
	for (let tries = 0; tries < MAX_TRIES; tries += 1) {
		const { ino } = await stat(journal);
		await copy(journal, join(to, "journal"));
		await copyIfThere(`${journal}.archive`, join(to, "journal.archive"), undefined, copy);
		if ((await stat(journal)).ino === ino) return;
	}
	throw new AlthingError(
		"backup.too_busy",
		"The node is writing faster than its journal can be copied. Back up when it is less busy, or stop it first.",
	);
}

async function sizeOf(directory: string): Promise<number> {
	let sizeBytes = 0;
	for (const entry of await readdir(directory, { recursive: true, withFileTypes: true }))
		if (entry.isFile()) sizeBytes += (await stat(join(entry.parentPath, entry.name))).size;
	return sizeBytes;
}
