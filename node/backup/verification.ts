/** Verifies the files of a backup. Only the keystore and the encoders can be verified without the store key. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { AlthingError, hasCode } from "../../crypto/error.ts";
import { splitSealed } from "../../crypto/primitives/passphraseEncryption.ts";
import type { CheckedFiles } from "../api/operations/backups.ts";
import { encodersFolderOf } from "../encoders/installed.ts";
import { RECIPE_FILE, recipeSchema } from "../encoders/recipe.ts";
import { KEYSTORE_FILE, type Keystore, unsealKeystore } from "../keystore/keystore.ts";
import { leaveBackupNote } from "../lifecycle/backupNotes.ts";
import { asOwnerOf } from "../lifecycle/directoryOwner.ts";
import { checkRestorableFiles, damagedSource } from "../recovery/restorableFiles.ts";
import { measureFolder } from "./copying.ts";
import { damaged, type Manifest, readManifest, requireWhole, SEALED } from "./manifest.ts";

export interface BackupVerified {
	readonly directory: string;
	/** ISO 8601 time of the backup. */
	readonly takenAt: string;
	readonly journalRecords: number;
	/** The ids of the completed jobs whose models the backup lacks. */
	readonly lostModels: readonly string[];
}

/**
 * Verifies an existing backup, and changes nothing in it. If it was made of this data directory without verification, the
 * node's audit log then records it.
 * @throws AlthingError `backup.none`, `backup.damaged`, `keystore.wrong_passphrase`
 */
export async function verifyBackup(options: {
	backup: string;
	passphrase: string;
	dataDirectory?: string;
}): Promise<BackupVerified> {
	const { backup, passphrase, dataDirectory } = options;
	const manifest = await readManifest(backup);
	const digests = await requireWhole(backup, manifest);

	let checked: CheckedFiles;
	try {
		await checkWithoutKey(backup, digests, backup);
		const { storeKey } = await unsealBackup(backup, manifest, passphrase);
		checked = await checkRestorableFiles(backup, storeKey, { storeFolder: SEALED });
	} catch (error) {
		if (!(error instanceof AlthingError) || error.code !== "backup.damaged_source") throw error;
		const { path } = error.facts;
		throw damaged(backup, path === KEYSTORE_FILE ? `${SEALED}/${path}` : String(path), "fails verification");
	}

	const { takenAt } = manifest;
	if (manifest.isVerified === false && dataDirectory !== undefined && (await isCopyOf(dataDirectory, backup)))
		await leaveBackupNote(dataDirectory, { takenAt, sizeBytes: await measureFolder(backup) });
	return { directory: backup, takenAt, journalRecords: checked.records, lostModels: checked.lostModels };
}

async function isCopyOf(dataDirectory: string, backup: string): Promise<boolean> {
	const own = asOwnerOf(dataDirectory, (directory) => readFile(join(directory, KEYSTORE_FILE)));
	const keystore = await own.catch(() => undefined);
	return keystore?.equals(await readFile(join(backup, SEALED, KEYSTORE_FILE))) === true;
}

/**
 * Verifies a data directory's files with its passphrase. The node may be running.
 * @throws AlthingError `backup.damaged_source`, `keystore.*`
 */
export function checkWithPassphrase(dataDirectory: string, passphrase: string): Promise<CheckedFiles> {
	return asOwnerOf(dataDirectory, async (directory) => {
		const { storeKey } = await unsealKeystore(join(directory, KEYSTORE_FILE), passphrase).catch(
			(error: unknown) =>
				Promise.reject(hasCode(error, "keystore.corrupt") ? damagedKeystore(directory, error) : error),
		);
		return checkRestorableFiles(directory, storeKey);
	});
}

/**
 * Verifies the keystore's checksum, and each encoder's files against the hash that names its folder.
 * @param digests the SHA-256 of each file in the copy
 * @param source the directory that an error names
 * @throws AlthingError `backup.damaged_source`
 */
export async function checkWithoutKey(
	copy: string,
	digests: Readonly<Record<string, string>>,
	source: string,
): Promise<void> {
	try {
		splitSealed(await readFile(join(copy, SEALED, KEYSTORE_FILE)));
	} catch (cause) {
		throw damagedKeystore(source, cause);
	}

	const encoders = encodersFolderOf("");
	const hashes = Object.keys(digests).flatMap((path) => {
		const [folder, hash = ""] = path.split("/");
		return folder === encoders && /^[0-9a-f]{64}$/.test(hash) ? hash : [];
	});
	for (const hash of new Set(hashes)) {
		const folder = `${encoders}/${hash}`;
		const requireDigest = (file: string, digest: string) => {
			const remedy =
				"Delete its folder and add the encoder again with `althing encoder add`. Then back up again.";
			if (digests[`${folder}/${file}`] !== digest) throw damagedSource(source, `${folder}/${file}`, remedy);
		};
		requireDigest(RECIPE_FILE, hash);
		const recipe = recipeSchema.parse(JSON.parse(await readFile(join(copy, folder, RECIPE_FILE), "utf8")));
		for (const [file, digest] of Object.entries(recipe.files)) requireDigest(file, digest);
	}
}

function damagedKeystore(directory: string, cause: unknown): AlthingError {
	const remedy = `Copy ${SEALED}/${KEYSTORE_FILE} over it from a backup that this node made under its present peer id, keeping its owner and mode. The node then needs the passphrase that it had at that time.`;
	return damagedSource(directory, KEYSTORE_FILE, remedy, cause);
}

/** @throws AlthingError as {@link unsealKeystore} */
export async function unsealBackup(
	backup: string,
	{ takenAt }: Manifest,
	passphrase: string,
): Promise<Keystore> {
	try {
		return await unsealKeystore(join(backup, SEALED, KEYSTORE_FILE), passphrase);
	} catch (cause) {
		if (!hasCode(cause, "keystore.wrong_passphrase")) throw cause;
		throw new AlthingError(
			"keystore.wrong_passphrase",
			`The passphrase does not unlock this backup. Give the one that the node had on ${takenAt.slice(0, 10)}, when the backup was taken. A later \`althing passphrase change\` does not apply to it.`,
			{},
			{ cause },
		);
	}
}
