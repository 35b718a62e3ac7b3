import { hash } from "node:crypto";
import { readdir, rename, rm, stat, truncate, writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import type { CheckedFiles } from "../api/operations/backups.ts";
import { exists } from "../files.ts";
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
import { copyIfThere, keptEntries, measureFolder } from "./copying.ts";
import { digestsOf, type Manifest, SEALED } from "./manifest.ts";
import { otherFilesAmong } from "./rules.ts";
import { checkWithoutKey } from "./verification.ts";

/** The journal is archived every few hundred KiB, so one retry is almost always enough. */
const MAX_TRIES = 20;

type Copy = (from: string, to: string) => Promise<void>;

export interface BackupMade {
	readonly directory: string;
	/** ISO 8601 time of the backup. */
	readonly takenAt: string;
	readonly sizeBytes: number;
	/** Whether the copy is known to be intact. */
	readonly isVerified: boolean;
	/** The number of its journal records, if it is verified. */
	readonly journalRecords?: number;
	/** If it is verified, the ids of the completed jobs whose models the node had already lost. */
	readonly lostModels?: readonly string[];
	/** Whether the node's audit log will record the backup. An unverified one must not end the alert `backup.old`. */
	readonly isLogged: boolean;
	/** The entries of the data directory that the node did not write, such as certificates. They are not copied. */
	readonly otherFiles: readonly string[];
}

/**
 * Atomically copies a node's data directory into a new backup directory. If a file is damaged, no directory appears.
 * @param options.verify authenticates the node's files, which needs the store key. If it is absent or returns undefined,
 *   the backup is made unverified.
 * @throws AlthingError `backup.exists`, `backup.nothing_there`, `backup.unfinished_upgrade`, `backup.damaged_source`,
 *   `backup.bad_copy`, `lifecycle.data_directory`
 */
export async function backUp(
	dataDirectory: string,
	to: string,
	{ verify }: { readonly verify?: () => Promise<CheckedFiles | undefined> } = {},
): Promise<BackupMade> {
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
			`There is nothing to back up in ${dataDirectory}: no node has run there. If this is the node's directory, run \`althing start\` first. Otherwise, specify its directory with --data-dir.`,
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
	const takenAt = new Date().toISOString();
	const checked = await verify?.();
	const isVerified = checked !== undefined;
	const entries = (await readdir(dataDirectory)).sort();
	const unfinished = `${directory}.unfinished`;
	const sealed = join(unfinished, SEALED);
	await rm(unfinished, { recursive: true, force: true });
	await createFolder(sealed);
	const copy = (from: string, target: string) => copyOwnersFile(dataDirectory, from, target);
	try {
		await copy(join(dataDirectory, KEYSTORE_FILE), join(sealed, KEYSTORE_FILE));
		await (checked ? copyVerifiedStore(store, sealed, checked, copy) : copyStore(store, sealed, copy));
		await copyIfThere(join(store, "version.json"), join(sealed, "version.json"), undefined, copy);
		for (const name of keptEntries())
			await copyIfThere(join(dataDirectory, name), join(unfinished, name), undefined, copy);
		const files = await digestsOf(unfinished);
		if (checked !== undefined) requireSameAsVerified(checked, files);
		await checkWithoutKey(unfinished, files, dataDirectory);

		const manifest: Manifest = {
			format: "althing-backup",
			version: 1,
			takenAt,
			software: VERSION,
			isVerified,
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
	const made = { directory, takenAt, sizeBytes: await measureFolder(directory) };
	return {
		...made,
		isVerified,
		...(checked && { journalRecords: checked.records, lostModels: checked.lostModels }),
		isLogged: isVerified && (await leaveBackupNote(dataDirectory, made)),
		otherFiles: otherFilesAmong(entries),
	};
}

async function copyStore(store: string, to: string, copy: Copy): Promise<void> {
	await copyJournal(store, to, copy);
	// These follow the journal, because the node writes each file before any record that refers to it.
	await copyIfThere(join(store, "blobs"), join(to, "blobs"), (name) => /^[0-9a-f]+$/.test(name), copy);
}

/**
 * Copies the journal and its archive. Startup repairs a torn tail or records that appear in both. Records
 * archived during the copy could appear in neither, so the copy is then retried.
 */
async function copyJournal(store: string, to: string, copy: Copy): Promise<void> {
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

/** Copies the store as it was verified. The node may have added records and blobs since, which are left out. */
async function copyVerifiedStore(
	store: string,
	to: string,
	checked: CheckedFiles,
	copy: Copy,
): Promise<void> {
	await writeFile(join(to, "journal"), Buffer.from(checked.journal, "base64"), { mode: 0o600 });
	if (checked.archiveBytes > 0) {
		await copy(join(store, "journal.archive"), join(to, "journal.archive"));
		await truncate(join(to, "journal.archive"), checked.archiveBytes);
	}
	const isVerified = (name: string) => `${STORE_FOLDER}/blobs/${name.slice(0, 2)}/${name}` in checked.digests;
	await copyIfThere(join(store, "blobs"), join(to, "blobs"), isVerified, copy);
}

/** @param copied the SHA-256 of each file of the backup, as it was read back */
function requireSameAsVerified(checked: CheckedFiles, copied: Readonly<Record<string, string>>): void {
	const journal = hash("sha256", Buffer.from(checked.journal, "base64"));
	for (const [path, digest] of Object.entries({ ...checked.digests, [`${STORE_FOLDER}/journal`]: journal })) {
		const found = copied[path.replace(new RegExp(`^${STORE_FOLDER}/`), `${SEALED}/`)];
		// A running node deletes the blobs of past rounds.
		if (found === digest || (found === undefined && path.startsWith(`${STORE_FOLDER}/blobs/`))) continue;
		throw new AlthingError(
			"backup.bad_copy",
			`No backup was made, because the copy of ${JSON.stringify(path)} differs from the file that was verified. Back up again. If this error repeats, back up to another disk.`,
			{ path },
		);
	}
}
