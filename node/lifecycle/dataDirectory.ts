import { access, chmod, constants, mkdir, rm, stat } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import { ADMIN_TOKEN_FILE, TOKENS_FILE } from "../api/paths.ts";
import { explainDiskFailure } from "./diskFailure.ts";

/** What tells a backup (node/backup) from a data directory. */
export const BACKUP_FILE = "backup.json";

/**
 * Makes sure the data directory exists, belongs to us and is closed to others (0700);
 * a mode that is too open is tightened. Returns its absolute path.
 * Throws `lifecycle.data_directory`.
 */
export async function prepareDataDirectory(path: string): Promise<string> {
	const directory = resolve(path);
	if (await exists(join(directory, BACKUP_FILE))) {
		throw new AlthingError(
			"lifecycle.data_directory",
			`${directory} is a backup: no node runs on it, since it would have forgotten what was promised and spent since. Make a new node of it: althing --data-dir NEW restore ${directory}`,
			{ directory },
		);
	}
	try {
		await makeDirectory(directory);
		const found = await stat(directory);
		const user = process.geteuid?.();
		if (user !== undefined && user !== 0 && found.uid !== user) {
			throw new AlthingError(
				"lifecycle.data_directory",
				`The data directory ${directory} belongs to user ${found.uid}, not to user ${user}: run the node as its owner, or choose another with --data-dir.`,
				{ directory },
			);
		}
		if ((found.mode & 0o777) !== 0o700) await chmod(directory, 0o700);
		return directory;
	} catch (cause) {
		throw explainDiskFailure(cause, directory);
	}
}

/** A folder for what lasts no longer than the process: what a killed one has left is removed. Returns its path. */
export async function emptyFolder(path: string): Promise<string> {
	await rm(path, { recursive: true, force: true });
	await mkdir(path, { mode: 0o700 });
	return path;
}

async function makeDirectory(directory: string): Promise<void> {
	try {
		await mkdir(directory, { recursive: true, mode: 0o700 });
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
		// On a disk that is mounted read-only, Node.js reports the missing directory; the one above says why.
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

/** Whether a node has run here: its tokens are made at the first start, when the store is there. */
export async function hasRunBefore(directory: string): Promise<boolean> {
	const found = await Promise.all(
		[TOKENS_FILE, ADMIN_TOKEN_FILE].map((name) => exists(join(directory, name))),
	);
	return found.includes(true);
}
