/** Checks that this machine can reach a folder's files, without reading a record. */
import { AlthingError } from "#crypto/error.ts";
import { changed } from "#src/data/split/split.ts";
import { FAULTS, faultOf, type LostFile } from "../fileDigest.ts";
import type { FolderFile, FolderLocation, StreamedLocation } from "../location.ts";
import type { FileAccess } from "../remoteSettings.ts";
import { bucketAndKey } from "../s3/endpoint.ts";
import { shownFile, withoutValues } from "./shownPaths.ts";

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

/** Builds the check of a folder's objects on S3 against a listing, which shows 1,000 at once. Each prefix is listed once. */
export function objectChecker(
	how: FileAccess,
): (location: StreamedLocation | undefined) => Promise<LostFile[]> {
	const listings = new Map<string, Map<string, string>>();
	return async (folder) => {
		const credentialsFile = folder?.kind === "folder" ? folder.files[0]!.credentialsFile : undefined;
		if (folder?.kind !== "folder" || credentialsFile === undefined) return [];

		if (!listings.has(folder.path)) {
			const { listObjects } = await import("../s3/listObjects.ts");
			const objects = await Array.fromAsync(
				listObjects(folder.path.replace(/\/?$/, "/"), credentialsFile, how),
			);
			listings.set(folder.path, new Map(objects.map(({ path, version }) => [path, version])));
		}
		const versions = listings.get(folder.path)!;
		return folder.files.flatMap(({ path, version }, index): LostFile | [] =>
			versions.get(path) === version
				? []
				: { shown: shownFile(folder.path, path, index), fault: versions.has(path) ? "changed" : "gone" },
		);
	};
}
