/** Cuts a folder into shards: runs of consecutive files, each of which one map task reads. */
import type { MapExecutor } from "./mapExecutor.ts";
import type { MapTask, RegisteredStream } from "./streamTasks.ts";

/** A lost task is repeated whole. A larger file is a task of its own. */
export const MAX_SHARD_BYTES = 2 ** 30;
/** Opening a file takes about as long as reading this much of it. */
export const OPENING_BYTES = 2 ** 20;

interface SizedFile {
	readonly path: string;
	readonly sizeBytes: number;
}

/** Groups files, in their order, into runs of about equal work. */
export function grouped<File extends Pick<SizedFile, "sizeBytes">>(
	files: readonly File[],
	{ minTasks }: Pick<MapExecutor, "minTasks">,
): File[][] {
	const workOf = ({ sizeBytes }: File) => sizeBytes + OPENING_BYTES;
	const limit = Math.min(MAX_SHARD_BYTES, files.reduce((sum, file) => sum + workOf(file), 0) / minTasks);
	const groups: File[][] = [];
	let work = Number.POSITIVE_INFINITY;
	for (const file of files) {
		if (work + workOf(file) > limit) {
			groups.push([]);
			work = 0;
		}
		groups.at(-1)!.push(file);
		work += workOf(file);
	}
	return groups;
}

/** Returns a task for each shard of a folder. Any other dataset is its own only shard. */
export function shardTasks<Task extends MapTask>(
	task: Task,
	executor: Pick<MapExecutor, "minTasks">,
): Task[] {
	const { set } = task;
	const { location } = set;
	if (location.kind !== "folder") return [task];
	return grouped(location.files, executor).map((files) => ({
		...task,
		set: { ...set, location: { ...location, files }, shardRows: rowsIn(files) },
	}));
}

export function rowsIn(files: readonly { readonly records: number }[]): number {
	return files.reduce((sum, { records }) => sum + records, 0);
}

/**
 * Whether a dataset is a folder in which no record's contribution depends on other files. A person's rows are bounded
 * together, and the split `occurrences` numbers identical rows across files.
 * @param usesSplit whether the pass distinguishes training and test records
 */
export function isSeparable(
	{ location, description, split }: RegisteredStream,
	{ usesSplit = true } = {},
): boolean {
	return (
		location.kind === "folder" && description.person === undefined && !(usesSplit && split === "occurrences")
	);
}

/** Returns the files of a folder that a task reads. */
export function filesOf(task: MapTask): readonly SizedFile[] {
	if (task.kind === "examine") return task.files;
	const { location } = task.set;
	return location.kind === "folder" ? location.files : [];
}
