/** Finds consecutive small files that one statement can read. A statement takes longer than a few thousand records. */
import { isDeepStrictEqual } from "node:util";
import { needsCopy } from "../../files/textBytes.ts";
import type { EngineLimits, SharedEngine } from "../engine/lockedEngine.ts";
import type { TableColumn } from "../engine/table.ts";
import type { FolderFile, FolderLocation } from "../location.ts";
import { isOnS3 } from "../s3/endpoint.ts";
import { layoutsOf } from "../tables/parquetTable.ts";
import { FILE_INDEX, partitionOf } from "../tables/partitions.ts";

export const MAX_SMALL_BYTES = 2 ** 20;
const MAX_BATCH_FILES = 128;
/** Each of the engine's threads opens a file of the run. */
const MIB_PER_THREAD = 16;

export interface Run {
	readonly files: readonly FolderFile[];
	/** The columns that Parquet files have in common. */
	readonly layout?: readonly TableColumn[] | undefined;
}

/** Groups files in their order. A large file, or an object on S3, stays alone. */
export function batchesOf<File extends Pick<FolderFile, "path" | "sizeBytes">>(
	files: readonly File[],
	areAlike: (first: File, next: File) => boolean = () => true,
): File[][] {
	const isSmall = ({ path, sizeBytes }: File) => sizeBytes <= MAX_SMALL_BYTES && !isOnS3(path);
	const batches: File[][] = [];
	for (const file of files) {
		const last = batches.at(-1);
		if (
			last &&
			last.length < MAX_BATCH_FILES &&
			isSmall(last[0]!) &&
			isSmall(file) &&
			areAlike(last[0]!, file)
		)
			last.push(file);
		else batches.push([file]);
	}
	return batches;
}

/** Groups the files to which the manifest gives the same reader. */
export function alikeBatches(
	{ path, files }: FolderLocation,
	{ memoryMiB, threads }: EngineLimits,
): FolderFile[][] {
	return batchesOf(
		files,
		(first, next) => memoryMiB >= threads * MIB_PER_THREAD && areReadAlike(path, first, next),
	);
}

function areReadAlike(folder: string, first: FolderFile, next: FolderFile): boolean {
	const { kind, format } = first;
	// The filter for blank rows would join the chunks of several files.
	const isPlain = format?.blankRows === "none" && !needsCopy(format);
	// A small gzip file may hold a large text, which stays alone.
	const readerOf = ({ kind, format, delivery, path }: FolderFile) => [
		kind,
		{ ...format, records: 0, bytes: (format?.bytes ?? 0) > MAX_SMALL_BYTES && path },
		delivery,
		partitionOf(delivery?.path ?? folder, path).map(({ name }) => name),
	];
	return (kind === "parquet" || isPlain) && isDeepStrictEqual(readerOf(first), readerOf(next));
}

/** Cuts a batch where its Parquet files differ in their columns. */
export async function runsOf(files: readonly FolderFile[], shared: SharedEngine): Promise<Run[]> {
	if (files.length === 1 || files[0]!.kind !== "parquet") return [{ files }];
	const layouts = await shared.tryWith(files, layoutsOf);

	const runs: (Run & { files: FolderFile[] })[] = [];
	for (const [i, file] of files.entries()) {
		const layout = layouts?.[i];
		const canJoin = layout?.every(({ name }) => name.toLowerCase() !== FILE_INDEX);
		if (canJoin && layout === runs.at(-1)?.layout) runs.at(-1)!.files.push(file);
		else runs.push({ files: [file], layout });
	}
	return runs;
}
