/** Cuts a folder into shards: runs of consecutive files, each of which one map task reads. */

import type { FileCoins } from "#src/data/batches/fileCoins.ts";
import { embeddedColumnsOf } from "#src/data/features/featureColumns.ts";
import type { FolderFile } from "../sources/location.ts";
import type { MapExecutor } from "./mapExecutor.ts";
import type { MapTask, RegisteredStream, SampledShard } from "./streamTasks.ts";

/** A lost task is repeated whole. A larger file is a task of its own. */
export const MAX_SHARD_BYTES = 2 ** 30;
/** Opening a file takes about as long as reading this much of it. */
export const OPENING_BYTES = 2 ** 20;

/** Starting a task takes as long as reading dozens of tiny files, so a task gets this many. */
const TINY_FILES_PER_TASK = 128;
const MAX_TINY_BYTES = 2 ** 16;

/** These tasks return floating-point sums, which another grouping would change. */
const FLOATING: readonly MapTask["kind"][] = ["losses", "gradient", "metrics"];
/** These tasks ignore the split, or leave the numbering of identical rows to the node. */
const NEEDS_NO_NUMBERS: readonly MapTask["kind"][] = [
	"sums",
	"study",
	"formats",
	"validate",
	"identifiers",
	"lookUp",
];

interface SizedFile {
	readonly path: string;
	readonly sizeBytes: number;
}

/** Groups files, in their order, into runs of about equal work. */
export function grouped<File extends Pick<SizedFile, "sizeBytes">>(
	files: readonly File[],
	{ minTasks }: Pick<MapExecutor, "minTasks">,
	joinsTinyFiles = true,
): File[][] {
	const workOf = ({ sizeBytes }: File) => sizeBytes + OPENING_BYTES;
	const bytes = files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
	const isTiny =
		joinsTinyFiles && files.length > TINY_FILES_PER_TASK && bytes <= files.length * MAX_TINY_BYTES;
	const share = (bytes + files.length * OPENING_BYTES) / minTasks;
	const limit = Math.min(MAX_SHARD_BYTES, Math.max(share, isTiny ? TINY_FILES_PER_TASK * OPENING_BYTES : 0));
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
	const isNumbered = set.split === "occurrences" && !NEEDS_NO_NUMBERS.includes(task.kind);
	const numberingOf = ({ delivery }: FolderFile) => (!isNumbered ? null : delivery ? delivery.numbering : 0);
	let end = 0;
	return grouped(inseparable(location.files, numberingOf), executor, !FLOATING.includes(task.kind)).map(
		(runs) => {
			const files = runs.flatMap((run) => run.files);
			const firstFile = end;
			end += files.length;
			const split = isNumbered && files.every((file) => numberingOf(file) === null) ? "cells" : set.split;
			return {
				...task,
				set: { ...set, split, location: { ...location, files }, shardRows: rowsIn(files), firstFile },
			};
		},
	);
}

/** Joins the files across which the split numbers identical rows, because one reader must count them. */
function inseparable(files: readonly FolderFile[], numberingOf: (file: FolderFile) => number | null) {
	const lastOf = new Map(files.map((file, index) => [numberingOf(file), index]));
	lastOf.delete(null);
	const runs: { files: FolderFile[]; sizeBytes: number }[] = [];
	let last = -1;
	for (const [index, file] of files.entries()) {
		if (index > last) runs.push({ files: [], sizeBytes: 0 });
		runs.at(-1)!.files.push(file);
		runs.at(-1)!.sizeBytes += file.sizeBytes;
		last = Math.max(last, lastOf.get(numberingOf(file)) ?? index);
	}
	return runs;
}

export function coinsOf({ set: { location, firstFile = 0 }, seed }: SampledShard): FileCoins {
	return {
		seed,
		firstFile,
		rows: location.kind === "folder" ? location.files.map(({ records }) => records) : [],
	};
}

export function rowsIn(files: readonly { readonly records: number }[]): number {
	return files.reduce((sum, { records }) => sum + records, 0);
}

/** Whether a dataset can be read in shards. A person's rows may be in any file, and are bounded together. */
export function isSeparable({
	location,
	description,
}: Pick<RegisteredStream, "location" | "description">): boolean {
	// Embeddings are stored on this machine, where a cluster cannot read them.
	const hasEmbeddings = embeddedColumnsOf(description.features).length > 0;
	return location.kind === "folder" && description.person === undefined && !hasEmbeddings;
}

/** Returns the files of a folder that a task reads. */
export function filesOf(task: MapTask): readonly SizedFile[] {
	if (task.kind === "examine") return task.files;
	const { location } = task.set;
	return location.kind === "folder" ? location.files : [];
}
