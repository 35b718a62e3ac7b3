/** From a model's inputs, which is how a site holds its records, to the bin of each column. */
import { type FeatureEncoder, scaled } from "../../data/features/featureEncoder.ts";
import type { Rows } from "../../data/plannedBatches.ts";
import { edgesUpTo } from "../model/treeModel.ts";

/**
 * @param edges of each column, as codes
 * @returns [rows, columns], numbered as `ColumnBins` says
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
		// Scaled and rounded as the records were, so that a value on an edge stays on it.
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
