/** Gives a folder's file a name for messages, and a local path, which for an object on S3 is that of a temporary copy. */
import { changed } from "#src/data/split/split.ts";
import { versionOf } from "../fileDigest.ts";
import { type FolderFile, stampOf } from "../location.ts";
import type { FileAccess } from "../remoteSettings.ts";
import { renamedIn } from "./shownPaths.ts";

type PinnedFile = Pick<FolderFile, "path" | "sizeBytes" | "version" | "digest" | "credentialsFile">;

export interface LocalFile {
	readonly path: string;
	release(): Promise<void>;
}

/** @throws AlthingError for an object: `data.changed`, `data.unreadable`, `data.credentials`, `data.pass_ended` */
export async function localFile(file: PinnedFile, access: FileAccess): Promise<LocalFile> {
	const { path, credentialsFile } = file;
	if (credentialsFile === undefined) return { path, release: async () => {} };
	return (await import("../s3/download.ts")).download({ ...file, credentialsFile }, access);
}

/**
 * Makes a listed file readable for the duration of `use`, whose errors then name the file and not its copy.
 * @throws AlthingError `data.changed` if its size is not the listed one or it is written to meanwhile, and as
 *   {@link localFile}
 */
export async function withLocalFile<T>(
	file: PinnedFile,
	access: FileAccess,
	use: (path: string, version: string | undefined) => Promise<T>,
): Promise<T> {
	const { path, release } = await localFile(file, access);
	try {
		// The listed version cannot be compared, because another machine's mount may number inodes differently.
		const before = await versionOf({ kind: "file", path });
		const result = await use(path, before);
		if (
			before !== (await versionOf({ kind: "file", path })) ||
			(await stampOf(path)).sizeBytes !== file.sizeBytes
		)
			throw changed(`Data file ${path}`);
		return result;
	} catch (error) {
		throw renamedIn(error, path, file.path);
	} finally {
		await release();
	}
}
