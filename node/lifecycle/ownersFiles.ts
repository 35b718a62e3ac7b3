/** Copies files out of a data directory without lending root's rights to the links in it. */
import { closeSync, constants, createReadStream, createWriteStream, existsSync, openSync } from "node:fs";
import { copyFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { pipeline } from "node:stream/promises";
import { asOwnerOfSync } from "./directoryOwner.ts";
import { explainDiskFailure } from "./diskFailure.ts";

/**
 * Copies a file that the data directory's owner can read. The copy is this process's, and is not durable yet.
 * @throws AlthingError `lifecycle.data_directory` if the owner may not read it; the file system's other errors
 */
export async function copyOwnersFile(directory: string, from: string, to: string): Promise<void> {
	if (process.geteuid?.() !== 0) return copyFile(from, to, constants.COPYFILE_FICLONE);

	let descriptor: number;
	try {
		descriptor = asOwnerOfSync(directory, (own) => openSync(join(own, relative(directory, from)), "r"));
	} catch (error) {
		throw (error as NodeJS.ErrnoException).code === "EACCES" ? explainDiskFailure(error, directory) : error;
	}

	try {
		// This path names the open file, whatever has become of `from`, and lets the file system clone it.
		const opened = `/proc/self/fd/${descriptor}`;
		if (existsSync(opened)) return await copyFile(opened, to, constants.COPYFILE_FICLONE);
		const source = createReadStream(from, { fd: descriptor, autoClose: false });
		await pipeline(source, createWriteStream(to, { mode: 0o600 }));
	} finally {
		closeSync(descriptor);
	}
}
