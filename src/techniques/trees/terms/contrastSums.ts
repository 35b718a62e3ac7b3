/**
 * A participant's contribution to a round of explainable boosting: histograms of residuals by term and cell,
 * summed along contrasts.
 */

import { sumOfSquares } from "#src/statistics/sumOf.ts";
import type { Table } from "../job/table.ts";
import { cellOf } from "../model/treeModel.ts";
import { onGrid, type Step, startsOf, weighted } from "../state/step.ts";
import type { TreeState } from "../state/treeState.ts";
import { type Contrasts, squaredReach } from "./contrasts.ts";

export interface ContrastSums extends Omit<Step, "next"> {
	/** The part of a vector for each term: [contrasts, outputs]. */
	parts(vector: Float64Array): Float64Array[];
}

/** Bounds what a record adds to a histogram, even if no contrast covers it. */
const MAX_VALUE = 8;
const MIN_SQUARED_REACH = 1 / MAX_VALUE ** 2;

/**
 * A record adds the outer product of its residual and its values in all contrasts. The norm of that product
 * is the product of the two norms, and it is clipped as a whole. Typical records lose less this way than
 * under a per-column bound.
 *
 * Sums are exact only for values up to 1. The bulk of a larger value therefore goes into a second set of histograms,
 * whose grid is coarser by {@link MAX_VALUE}. The two sets are added before anything is rounded or noised.
 */
export function contrastSums(
	{ spec, outputs }: Table,
	state: TreeState,
	all: readonly Contrasts[],
): ContrastSums {
	const clippingNorm = spec.privacy.mechanism === "none" ? undefined : spec.privacy.clippingNorm;
	const reaches = all.map(squaredReach);
	const histogramStarts = startsOf(all.map(({ shares }) => shares.length * outputs));
	const vectorStarts = startsOf(all.map(({ values }) => values.length * outputs));
	const places = new Int32Array(all.length);
	const bulkStart = histogramStarts.at(-1)!;
	const addToTerms = (histograms: Float64Array, offset: number, value: number) => {
		if (value !== 0)
			for (let term = 0; term < places.length; term++) histograms[places[term]! + offset]! += value;
	};
	const parts = (vector: Float64Array) =>
		all.map((_, i) => vector.subarray(vectorStarts[i], vectorStarts[i + 1]));
	return {
		edges: state.bins.map(({ edges }) => edges),
		histogramLength: 2 * bulkStart,
		parts,
		add(histograms, example) {
			const { bins, offset, residual } = example;
			let reach = 0;
			for (let term = 0; term < all.length; term++) {
				const cell = cellOf(all[term]!.axes, bins, offset);
				places[term] = histogramStarts[term]! + cell * outputs;
				reach += reaches[term]![cell]!;
			}
			const length = Math.sqrt(Math.max(MIN_SQUARED_REACH, reach) * sumOfSquares(residual));
			const factor = clippingNorm === undefined ? 1 : 1 / Math.max(clippingNorm, length);
			for (let k = 0; k < outputs; k++) {
				const value = weighted(example, residual[k]! * factor);
				const bulk = Math.abs(value) > example.weight ? onGrid(value, example.grid / MAX_VALUE) : 0;
				addToTerms(histograms, k, value - bulk);
				addToTerms(histograms, bulkStart + k, bulk);
			}
		},
		vector(histograms) {
			const vector = new Float64Array(vectorStarts.at(-1)!);
			for (const [term, part] of parts(vector).entries())
				for (const [i, contrast] of all[term]!.values.entries())
					for (let cell = 0, at = histogramStarts[term]!; cell < contrast.length; cell++)
						for (let k = 0; k < outputs; k++, at++)
							part[i * outputs + k]! += contrast[cell]! * (histograms[at]! + histograms[bulkStart + at]!);
			return vector;
		},
	};
}
