/** Lists the data files of a folder. Only registration does this: passes read the manifest. */
import { readdir, realpath, stat } from "node:fs/promises";
import { join } from "node:path";
import { AlthingError } from "../../../../crypto/error.ts";

/** The manifest is stored as one value, and every pass checks all its files. */
const MAX_FILES = 10_000;
/** Such folders also hold files with deleted or uncommitted records. */
const TRANSACTION_LOGS = ["_delta_log", ".hoodie", "_spark_metadata"];
/** Hidden files, checksums and markers such as _SUCCESS. A partition column may begin with an underscore. */
const MARKER = /^\.|^_[^=]*$|_\$folder\$$/;

export async function isFolder(path: string): Promise<boolean> {
	return (await stat(path).catch(() => undefined))?.isDirectory() ?? false;
}

/**
 * Returns the paths of all data files, depth first and in the order of their names, whatever the locale.
 * @throws AlthingError `data.bad_folder`, `data.unreadable`
 */
export async function dataFilesIn(folder: string): Promise<string[]> {
	const files: string[] = [];
	const seen = new Set<string>();
	const visit = async (path: string): Promise<void> => {
		const [real, found] = await Promise.all([realpath(path), stat(path)]);
		if (seen.has(real)) throw badFolder(folder, "a link leads to the same files twice. Remove the link");
		seen.add(real);
		// The engine would expand them, and read other files.
		if (/[*?[]/.test(path)) throw badFolder(folder, "a name contains *, ? or [. Rename it");
		if (found.isFile()) {
			if (files.push(path) > MAX_FILES)
				throw badFolder(folder, `it has more than ${MAX_FILES} files. Merge them into larger ones`);
			return;
		}
		for (const name of (await readdir(path)).sort()) {
			if (TRANSACTION_LOGS.includes(name))
				throw badFolder(
					folder,
					`the node cannot read its transaction log, ${name}. Export the table as plain Parquet`,
				);
			if (name === "_temporary")
				throw badFolder(folder, "it contains _temporary, so its export is unfinished. Complete the export");
			if (!MARKER.test(name)) await visit(join(path, name));
		}
	};
	await visit(folder).catch((error: NodeJS.ErrnoException) => {
		if (error instanceof AlthingError) throw error;
		throw new AlthingError(
			"data.unreadable",
			`Cannot list data folder ${folder} (${error.code}). Check that it holds only files and folders that the daemon's user can read.`,
			{ path: folder },
		);
	});
	return files;
}

export function badFolder(path: string, why: string): AlthingError {
	return new AlthingError("data.bad_folder", `Data folder ${path} cannot be read as one table: ${why}.`, {
		path,
	});
}
