/**
 * Computes a query's exact sums block by block. The result is bit-identical to the in-memory one, or has the same
 * distribution if rows of a person are drawn.
 */

import { chunksUntil } from "../../data/cancellation.ts";
import type { RecordSource } from "../../data/columns.ts";
import type { CodedRecords } from "../../data/dataset.ts";
import { columnsOf } from "../../data/features/featureColumns.ts";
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
	const features = columnsOf(description.features);
	const { length } = layoutOf(spec);
	const sums = new Float64Array(length);
	const blocks = spec.privacy.unit === "person" ? personGroups(source, pass) : rowBlocks(source, pass.signal);
	for await (const block of blocks) {
		const part = exactSums({ dataset: { ...block, labelNames }, label, features }, spec, length);
		for (let i = 0; i < length; i++) sums[i]! += part[i]!;
	}
	return sums;
}

async function* rowBlocks(
	source: RecordSource,
	signal?: AbortSignal,
): AsyncIterable<Omit<CodedRecords, "labelNames">> {
	for await (const { rows, columns, labels } of chunksUntil(source, signal)) {
		const features = new Float64Array(rows * columns.length);
		for (const [i, column] of columns.entries())
			for (let row = 0; row < rows; row++) features[row * columns.length + i] = column[row]!;
		yield { features, labels: labels.subarray(0, rows), rows, columns: source.columns };
	}
}
