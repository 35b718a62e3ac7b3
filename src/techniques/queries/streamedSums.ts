/** Computes a query's exact sums chunk by chunk. The result is bit-identical to the in-memory one. */

import { chunksUntil } from "../../data/batches/streamedPass.ts";
import type { ColumnChunk, RecordSource } from "../../data/columns.ts";
import { columnsOf } from "../../data/features/featureColumns.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { exactSums } from "./localVector.ts";
import { layoutOf } from "./plan.ts";
import type { QueryRecords } from "./records.ts";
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
	signal?: AbortSignal,
): Promise<Float64Array> {
	const { length } = layoutOf(spec);
	const sums = new Float64Array(length);
	for await (const chunk of chunksUntil(source, signal)) {
		const part = exactSums(recordsOf(chunk, source, description), spec, length);
		for (let i = 0; i < length; i++) sums[i]! += part[i]!;
	}
	return sums;
}

function recordsOf(chunk: ColumnChunk, source: RecordSource, description: DatasetSchema): QueryRecords {
	const { label } = description;
	const width = chunk.columns.length;
	const features = new Float64Array(chunk.rows * width);
	for (const [i, column] of chunk.columns.entries())
		for (let row = 0; row < chunk.rows; row++) features[row * width + i] = column[row]!;
	return {
		dataset: {
			features,
			labels: chunk.labels.subarray(0, chunk.rows),
			rows: chunk.rows,
			columns: source.columns,
			labelNames: label.kind === "class" ? label.classes : [],
		},
		label,
		features: columnsOf(description.features),
	};
}
