/** Checks that this machine can reach a folder's files, without reading a record. */
import { AlthingError } from "../../../../crypto/error.ts";
import { changed } from "../../../../src/data/split/split.ts";
import { FAULTS, faultOf } from "../fileDigest.ts";
import type { FolderFile, FolderLocation } from "../location.ts";
import type { FileAccess } from "../remoteSettings.ts";
import { bucketAndKey } from "../s3/endpoint.ts";
import { withoutValues } from "./shownPaths.ts";

/**
 * Tries each local file, and one object for each bucket and credentials file. Comparing contents takes a pass.
 * @throws AlthingError `data.unreadable`, `data.changed`, and as `getFromS3`
 */
export async function probeFolder(folder: FolderLocation, how: FileAccess): Promise<void> {
	const placeOf = ({ path, credentialsFile }: FolderFile) =>
		credentialsFile === undefined ? path : `${bucketAndKey(path).bucket}:${credentialsFile}`;
	for (const file of new Map(folder.files.map((file) => [placeOf(file), file])).values())
		await probeFile(file, how).catch((error: unknown) => {
			throw withoutValues(error, (file.delivery ?? folder).path, file.path);
		});
}

async function probeFile(
	{ kind, path, sizeBytes, credentialsFile }: FolderFile,
	how: FileAccess,
): Promise<void> {
	if (credentialsFile !== undefined)
		return (await import("../s3/download.ts")).probeObject({ path, sizeBytes, credentialsFile }, how);
	const fault = await faultOf({ kind, path, sizeBytes });
	if (fault === "changed") throw changed(`Data file ${path}`);
	if (fault !== undefined)
		throw new AlthingError(
			"data.unreadable",
			`Data file ${path} ${FAULTS[fault]}. Check its mount and permissions.`,
		);
}
