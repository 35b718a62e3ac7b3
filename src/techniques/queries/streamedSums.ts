/**
 * Computes a query's exact sums block by block. The result is bit-identical to the in-memory one, or has the same
 * distribution if rows of a person are drawn.
 */

import { chunksUntil } from "../../data/cancellation.ts";
import type { RecordSource } from "../../data/columns.ts";
import type { CodedRecords } from "../../data/dataset.ts";
import { columnsOf } from "../../data/features/featureColumns.ts";
import { caseless } from "../../data/features/text.ts";
import { type GroupingOptions, personGroups } from "../../data/persons/personGroups.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { labelNamesOf } from "../../data/schema.ts";
import { exactSums } from "./localVector.ts";
import { layoutOf } from "./plan.ts";
import type { QuerySpec } from "./spec.ts";

/**
 * Streams the records and returns the same sums as `exactSums`. They are integers, so the order of the
 * records does not matter.
 * @throws AlthingError `query.*`, depending only on the columns; `data.*`
 */
export async function streamedSums(
	source: RecordSource,
	description: DatasetSchema,
	spec: QuerySpec,
	pass: Pick<GroupingOptions, "memoryMiB" | "folder" | "signal">,
): Promise<Float64Array> {
	const { label } = description;
	const labelNames = labelNamesOf(label);
	const isByPerson = spec.privacy.unit === "person";
	const read = isByPerson ? [...source.columns.keys()] : placesIn(source.columns, spec);
	const all = columnsOf(description.features);
	const features = read.map((place) => all[place]!);
	const { length } = layoutOf(spec);
	const sums = new Float64Array(length);
	const blocks = isByPerson ? personGroups(source, pass) : rowBlocks(source, read, pass.signal);
	for await (const block of blocks) {
		const part = exactSums({ dataset: { ...block, labelNames }, label, features }, spec, length);
		for (let i = 0; i < length; i++) sums[i]! += part[i]!;
	}
	return sums;
}

/** Returns the indices of the columns that a query names, in any case. */
function placesIn(columns: readonly string[], spec: QuerySpec): number[] {
	const users = [
		...spec.where,
		...("column" in spec ? [spec] : []),
		...("columns" in spec ? spec.columns : []),
		...("by" in spec ? [spec.by].flat() : []),
	];
	const named = new Set(users.map(({ column }) => caseless(column)));
	return columns.flatMap((name, place) => (named.has(caseless(name)) ? [place] : []));
}

/** Yields the label and the features at these places. */
async function* rowBlocks(
	source: RecordSource,
	places: readonly number[],
	signal?: AbortSignal,
): AsyncIterable<Omit<CodedRecords, "labelNames">> {
	const names = places.map((place) => source.columns[place]!);
	const narrow = {
		name: source.name,
		interrupt: () => source.interrupt(),
		chunks: () => source.chunks(undefined, { features: places }),
	};
	for await (const { rows, columns, labels } of chunksUntil(narrow, signal)) {
		const features = new Float64Array(rows * places.length);
		for (const [i, place] of places.entries())
			for (let row = 0; row < rows; row++) features[row * places.length + i] = columns[place]![row]!;
		yield { features, labels: labels.subarray(0, rows), rows, columns: names };
	}
}
