/** Maps a record's model inputs to the bin of each column. */

import type { Rows } from "#src/data/batches/plannedBatches.ts";
import type { Bounds } from "#src/data/features/featureColumns.ts";
import { type FeatureEncoder, scaled } from "#src/data/features/featureEncoder.ts";
import { findLeastFloat32 } from "../model/codeEdges.ts";
import { edgesUpTo } from "../model/treeModel.ts";

/**
 * Assigns each value to its bin.
 * @param edges each column's bin edges, as codes
 * @returns [rows, columns], numbered as described in `ColumnBins`
 */
export function binned(
	{ layout, width, scale }: FeatureEncoder,
	edges: readonly (readonly number[])[],
	{ features, rows }: Rows,
): Uint16Array {
	const columns = layout.length;
	const bins = new Uint16Array(rows * columns);
	for (const [column, inputs] of layout.entries()) {
		if (inputs.kind === "oneHot") {
			for (let row = 0, at = inputs.first; row < rows; row++, at += width) {
				let value = 0;
				while (value < inputs.values && features[at + value] !== 1) value++;
				bins[row * columns + column] = value;
			}
			continue;
		}
		if (inputs.kind === "vector") throw new RangeError("An embedding has no bins.");
		// Scale and round the edges like the records, so that a value on an edge stays on it.
		const scaledEdges = Float32Array.from(edges[column]!, (edge) => scaled(edge, inputs.bounds, scale));
		const mayBeMissing = inputs.fill !== undefined;
		for (let row = 0, at = inputs.first; row < rows; row++, at += width)
			bins[row * columns + column] =
				mayBeMissing && features[at + 1] === 1
					? scaledEdges.length + 1
					: edgesUpTo(scaledEdges, features[at]!);
	}
	return bins;
}

/**
 * Returns the smallest float32 code that equals an edge once both are scaled and rounded. Used as an edge, it
 * splits the codes that predictions use exactly as {@link binned} splits a participant's records.
 */
export function leastAlike(edge: number, bounds: Bounds, scale: FeatureEncoder["scale"]): number {
	const held = Math.fround(scaled(edge, bounds, scale));
	const isAlike = (code: number) => Math.fround(scaled(code, bounds, scale)) === held;
	return findLeastFloat32(Math.fround(bounds[0]), edge, isAlike);
}
