/** Creates and checks the node's data directory. */
import { access, chmod, constants, mkdir, readdir, rm, stat } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import { quotePath } from "../../src/shell.ts";
import { ADMIN_TOKEN_FILE, TOKENS_FILE } from "../api/paths.ts";
import { defineDataFile, ruleOfDataFile } from "../api/restoreRules.ts";
import { createFolder } from "../store/durableFiles.ts";
import { refusePlantedLink, refusePlantedPath } from "./directoryOwner.ts";
import { explainDiskFailure } from "./diskFailure.ts";

/** The file that distinguishes a backup (node/backup) from a data directory. */
export const BACKUP_FILE = "backup.json";

/** A restore's working folder. It exists from before the restore writes anything until all of it is durable. */
export const RESTORING_FILE = defineDataFile("restore-unfinished", "discard");
/** Exists while `althing federation abandon` changes the node. */
export const ABANDONING_FILE = defineDataFile("abandon-unfinished", "discard");
/** A file system has this folder at its top, so a mount point is never quite empty. */
export const LOST_AND_FOUND = defineDataFile("lost+found", "discard");

/**
 * Like {@link claimDataDirectory}, but refuses what an interrupted restore or abandonment has left.
 * @throws AlthingError `lifecycle.data_directory`
 */
export async function prepareDataDirectory(path: string): Promise<string> {
	await refuseUnfinishedRestore(resolve(path));
	await refuseUnfinishedAbandonment(resolve(path));
	return claimDataDirectory(path);
}

/** @throws AlthingError `lifecycle.data_directory` */
export async function refuseUnfinishedAbandonment(directory: string): Promise<void> {
	if (!(await exists(join(directory, ABANDONING_FILE)))) return;
	throw new AlthingError(
		"lifecycle.data_directory",
		`The node in ${directory} has not finished abandoning its federation. If that was interrupted, run \`althing federation abandon\` again.`,
		{ directory },
	);
}

/** @throws AlthingError `lifecycle.data_directory` */
export async function refuseUnfinishedRestore(directory: string): Promise<void> {
	if (!(await exists(join(directory, RESTORING_FILE)))) return;
	throw new AlthingError(
		"lifecycle.data_directory",
		`A restore into ${directory} has not finished. If it was interrupted, run \`althing restore\` again.`,
		{ directory },
	);
}

/**
 * Creates the data directory if needed, checks its owner, and restricts its mode to 0700.
 * @returns the absolute path
 * @throws AlthingError `lifecycle.data_directory`
 */
export async function claimDataDirectory(path: string): Promise<string> {
	const directory = resolve(path);
	if (await exists(join(directory, BACKUP_FILE))) {
		throw new AlthingError(
			"lifecycle.data_directory",
			`${directory} is a backup. A node cannot run on it, because it lacks the votes and privacy charges made since it was taken. Restore it into a new directory: althing --data-dir NEW restore ${quotePath(directory)}`,
			{ directory },
		);
	}
	try {
		refusePlantedPath(directory);
		await makeDirectory(directory);
		const found = await stat(directory);
		const user = process.geteuid?.();
		if (user !== undefined && user !== 0 && found.uid !== user) {
			throw new AlthingError(
				"lifecycle.data_directory",
				`The data directory ${directory} belongs to user ${found.uid}, not to user ${user}. Run the node as its owner, or choose another directory with --data-dir.`,
				{ directory },
			);
		}
		// Root has become the owner by now, unless it has always run this node itself.
		for (const name of user === 0 && found.uid !== 0 ? await readdir(directory) : [])
			if (ruleOfDataFile(name) !== undefined) refusePlantedLink(join(directory, name));
		if ((found.mode & 0o777) !== 0o700) await chmod(directory, 0o700);
		return directory;
	} catch (cause) {
		throw explainDiskFailure(cause, directory);
	}
}

/**
 * Creates an empty folder for temporary files, removing any that a killed process left behind. Returns its
 * path.
 */
export async function emptyFolder(path: string): Promise<string> {
	await rm(path, { recursive: true, force: true });
	await mkdir(path, { mode: 0o700 });
	return path;
}

async function makeDirectory(directory: string): Promise<void> {
	try {
		await createFolder(directory);
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
		// On a read-only file system, Node.js reports ENOENT. The nearest existing parent gives the real error.
		let above = dirname(directory);
		while (!(await exists(above))) above = dirname(above);
		await access(above, constants.W_OK);
		throw error;
	}
}

async function exists(path: string): Promise<boolean> {
	return access(path).then(
		() => true,
		() => false,
	);
}

/** Whether a node has run in this directory. Tokens are created during the first start, after the store. */
export async function hasRunBefore(directory: string): Promise<boolean> {
	const found = await Promise.all(
		[TOKENS_FILE, ADMIN_TOKEN_FILE].map((name) => exists(join(directory, name))),
	);
	return found.includes(true);
}
