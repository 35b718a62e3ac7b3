/** Lists the data files of a folder. Only registration does this: passes read the manifest. */
import { readdir, realpath } from "node:fs/promises";
import { dirname, join, sep } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { stat } from "../../files/fileCalls.ts";
import { isS3Folder } from "../address.ts";
import { versionOf } from "../fileDigest.ts";
import type { FileAccess } from "../remoteSettings.ts";
import { isOnS3 } from "../s3/endpoint.ts";
import { badFolder, FolderLayout, type ListedFile, logsAbove } from "./layout.ts";

export { badFolder, type ListedFile };

export async function isFolder(path: string): Promise<boolean> {
	if (isS3Folder(path)) return true;
	return (await stat(path).catch(() => undefined))?.isDirectory() ?? false;
}

/**
 * Returns the data files of a local folder or a prefix on S3, in the same order for both.
 * @param layout keeps the names that are skipped
 * @throws AlthingError `data.bad_folder`, `data.unreadable`; for S3 also `data.remote_not_allowed`, `data.credentials`
 */
export async function listFolder(
	{ path, credentialsFile }: { readonly path: string; readonly credentialsFile?: string | undefined },
	access: FileAccess = {},
	layout = new FolderLayout(path),
): Promise<ListedFile[]> {
	if (isOnS3(path))
		return (await import("./prefixListing.ts")).listPrefix(path, credentialsFile, access, layout);
	return listLocal(path, layout).catch((error: NodeJS.ErrnoException) => {
		if (error instanceof AlthingError) throw error;
		throw new AlthingError(
			"data.unreadable",
			`Cannot list data folder ${path} (${error.code}). Check that it has no broken link, and holds only files and folders that the daemon's user can read.`,
			{ path },
		);
	});
}

async function listLocal(folder: string, layout: FolderLayout): Promise<ListedFile[]> {
	const seen = new Set<string>();
	const visit = async (names: readonly string[], realParent?: string): Promise<void> => {
		const path = join(folder, ...names);
		const [real, found] = await Promise.all([realpath(path), stat(path)]);
		if (seen.has(real)) throw badFolder(folder, "a link leads to the same files twice. Remove the link");
		seen.add(real);
		// The engine would expand them, and read other files.
		if (/[*?[]/.test(path)) throw badFolder(folder, "a name contains *, ? or [. Rename it");
		if (found.isFile()) {
			const version = await versionOf({ kind: "file", path });
			return layout.add({ path, sizeBytes: found.size, modifiedMs: found.mtimeMs, version });
		}
		// The folder itself, or the target of a link, may be part of a table.
		if (dirname(real) !== realParent) await refuseLogsAbove(real, layout);
		for (const name of await readdir(path))
			if (layout.admits([...names, name])) await visit([...names, name], real);
	};
	await visit([]);
	return layout.files();
}

async function refuseLogsAbove(folder: string, layout: FolderLayout): Promise<void> {
	for (const names of logsAbove(folder.split(sep))) {
		const log = names.join(sep);
		if (!(await isFolder(log))) continue;
		for (const name of [names.at(-1)!, ...(await readdir(log).catch(() => []))]) layout.refuseLog(name);
	}
}
