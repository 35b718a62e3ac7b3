/** A worker's half of `althing doctor`. */
import { access, constants } from "node:fs/promises";
import { withLocalFile } from "../sources/folders/localFile.ts";
import type { ProbedSet } from "./messages.ts";

/**
 * Whether each file is readable and has its registered size. Comparing contents takes a pass. On S3, only the smallest
 * object under each credentials file is tried.
 */
export async function canRead({ location, settings: { remote } }: ProbedSet): Promise<boolean> {
	if (location.kind !== "folder") return false;
	const bySize = location.files.toSorted((a, b) => a.sizeBytes - b.sizeBytes);
	try {
		for (const [credentials, files] of Map.groupBy(bySize, (file) => file.credentialsFile))
			for (const file of credentials === undefined ? files : files.slice(0, 1))
				await withLocalFile(file, { remote }, (path) => access(path, constants.R_OK));
		return true;
	} catch {
		return false;
	}
}
