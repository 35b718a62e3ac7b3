/** Copies files between a data directory and a backup. */
import { constants } from "node:fs";
import { copyFile, mkdir, readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { DATA_FILES } from "../api/restoreRules.ts";
import { exists, isAbsent } from "../files.ts";
import { STORE_FOLDER } from "../store/index.ts";

/** The entries that a backup holds under the same name. The store has its own place. */
export function keptEntries(): string[] {
	return [...DATA_FILES].flatMap(([name, rule]) => (rule === "keep" && name !== STORE_FOLDER ? name : []));
}

/**
 * Copies a file or a folder, and skips what a running node deletes meanwhile. The copy is not durable yet.
 * @param isWanted selects the files by name
 * @param copy copies one file
 */
export async function copyIfThere(
	from: string,
	to: string,
	isWanted = (_name: string) => true,
	copy = (file: string, target: string) => copyFile(file, target, constants.COPYFILE_FICLONE),
): Promise<void> {
	try {
		if (!(await stat(from)).isDirectory()) return await copy(from, to);

		const entries = await readdir(from, { withFileTypes: true });
		await mkdir(to, { recursive: true, mode: 0o700 });
		for (const entry of entries)
			if (entry.isDirectory() || isWanted(entry.name))
				await copyIfThere(join(from, entry.name), join(to, entry.name), isWanted, copy);
	} catch (error) {
		// The same code can mean that the target's disk is gone.
		if (!isAbsent(error) || (await exists(from))) throw error;
	}
}

/** Returns the total size of a folder's files, in bytes. */
export async function measureFolder(directory: string): Promise<number> {
	let sizeBytes = 0;
	for (const entry of await readdir(directory, { recursive: true, withFileTypes: true }))
		if (entry.isFile()) sizeBytes += (await stat(join(entry.parentPath, entry.name))).size;
	return sizeBytes;
}
