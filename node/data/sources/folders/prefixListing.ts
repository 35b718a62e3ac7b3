/** Lists a prefix on S3 as a folder. */
import { AlthingError } from "#crypto/error.ts";
import type { FileAccess } from "../remoteSettings.ts";
import { bucketAndKey } from "../s3/endpoint.ts";
import { S3Failure } from "../s3/failure.ts";
import { listObjects } from "../s3/listObjects.ts";
import { badFolder, type FolderLayout, type ListedFile, logsAbove } from "./layout.ts";

/** @throws AlthingError `data.bad_address`, `data.bad_folder`, and as {@link listObjects} */
export async function listPrefix(
	folder: string,
	credentialsFile: string | undefined,
	access: FileAccess,
	layout: FolderLayout,
): Promise<ListedFile[]> {
	if (credentialsFile === undefined)
		throw new AlthingError(
			"data.bad_address",
			"A folder on S3 requires --credentials FILE. If this command has no such option, copy the folder first.",
		);
	// Without the slash, `visits` would include `visits-old`.
	const prefix = folder.endsWith("/") ? folder : `${folder}/`;
	for await (const object of listObjects(prefix, credentialsFile, access)) {
		const names = object.path.slice(prefix.length).split("/");
		// Gateways resolve them, and would serve another object.
		if (names.includes(".") || names.includes(".."))
			throw badFolder(folder, "a key contains /./ or /../. Rename it");
		const marksFolder = names.at(-1) === "" && object.sizeBytes === 0;
		if (layout.admits(names) && !marksFolder) layout.add({ ...object, credentialsFile });
	}
	const { bucket, key } = bucketAndKey(prefix.slice(0, -1));
	for (const names of logsAbove(key.split("/"))) {
		try {
			for await (const { path } of listObjects(`s3://${bucket}/${names.join("/")}/`, credentialsFile, access))
				for (const name of [names.at(-1)!, path.split("/").at(-1)!]) layout.refuseLog(name);
		} catch (error) {
			// Credentials are often limited to the dataset's own prefix.
			if (!(error instanceof S3Failure && [403, 404].includes(error.status))) throw error;
		}
	}
	return layout.files();
}
