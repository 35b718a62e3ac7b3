/** Measures the files of a data directory other than its blobs. */
import { lstat, readdir } from "node:fs/promises";
import { join } from "node:path";
import type { DiskKind } from "../api/operations/diskKinds.ts";

/** By the path in the data directory. The first match counts. */
const KINDS: readonly (readonly [RegExp, DiskKind])[] = [
	[/^store\/journal[^/]*$/, "journal"],
	[/^store\/index\//, "index"],
	[/^results\//, "psi_results"],
	[/^embeddings\//, "embeddings"],
	[/^(encoders|downloads)\//, "encoders"],
	[/^(node|trainers\/[^/]+)\.log(\.\d+)?$/, "logs"],
];
const BLOB = /^store\/blobs\/[0-9a-f]{2}\/[0-9a-f]{64}$/;
/** A PSI job's list has the job's name and the first digits of its id. */
const RESULT = /^results\/[^/]+-([0-9a-f]{12})\.csv$/;

export interface DataFile {
	/** Relative to the data directory. */
	readonly path: string;
	readonly kind: DiskKind;
	readonly sizeBytes: number;
	/** The first 12 digits of the id of the job whose result it is. */
	readonly jobPrefix: string | undefined;
}

/** Follows no link, and skips what the node deletes meanwhile or may not read, such as `lost+found`. */
export async function* dataFilesIn(directory: string, folder = ""): AsyncGenerator<DataFile, void> {
	const entries = await readdir(join(directory, folder), { withFileTypes: true }).catch(unlessOutOfReach);
	for (const entry of entries ?? []) {
		const path = join(folder, entry.name);
		if (entry.isDirectory()) yield* dataFilesIn(directory, path);
		if (!entry.isFile() || BLOB.test(path)) continue;

		const found = await lstat(join(directory, path)).catch(unlessOutOfReach);
		const kind = KINDS.find(([pattern]) => pattern.test(path))?.[1] ?? "other";
		if (found !== undefined) yield { path, kind, sizeBytes: found.size, jobPrefix: RESULT.exec(path)?.[1] };
	}
}

function unlessOutOfReach(error: NodeJS.ErrnoException): undefined {
	if (error.code === "ENOENT" || error.code === "EACCES") return undefined;
	throw error;
}
