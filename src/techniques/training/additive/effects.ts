/** How much each column moves the outputs of the model so far, from its weights and the measured covariances. */
import { diagonalAt } from "../automatic/columns.ts";
import type { Terms } from "./terms.ts";

/** Added to each term's variance, because noise may have hidden it. */
const MIN_VARIANCE = 0.02;

/**
 * Returns the variance of each output's part that comes from the terms from `start` up to `end`. Covariances between blocks
 * count as zero.
 * @param weights of the centered terms, with a column for each output
 */
function variancesOf(
	{ blocks, outputs }: Terms,
	covariances: Float64Array,
	weights: Float64Array,
	[start, end]: readonly [number, number],
	ridge = MIN_VARIANCE,
): Float64Array {
	const variances = new Float64Array(outputs);
	for (const block of blocks) {
		const last = Math.min(end, block.first + block.size);
		for (let i = Math.max(start, block.first); i < last; i++) {
			const diagonal = diagonalAt(block, i);
			for (let j = i; j < last; j++) {
				const covariance = i === j ? covariances[diagonal]! + ridge : 2 * covariances[diagonal + j - i]!;
				for (let k = 0; k < outputs; k++)
					variances[k]! += covariance * weights[i * outputs + k]! * weights[j * outputs + k]!;
			}
		}
	}
	return variances;
}

export interface Effect {
	/** The first of its terms, and the one after its last. */
	readonly range: readonly [number, number];
	/** The total variance of the outputs. */
	readonly importance: number;
	/** The output that varies most, and its standard deviation. */
	readonly output: number;
	readonly deviation: number;
}

/** Returns the effect of the terms in a range. */
function effectOf(
	terms: Terms,
	covariances: Float64Array,
	weights: Float64Array,
	range: Effect["range"],
	ridge?: number,
): Effect {
	const variances = variancesOf(terms, covariances, weights, range, ridge);
	const largest = variances.reduce((one, other) => Math.max(one, other));
	return {
		range,
		importance: variances.reduce((sum, variance) => sum + variance),
		output: variances.indexOf(largest),
		deviation: Math.sqrt(Math.max(0, largest)),
	};
}

export function columnEffects(terms: Terms, covariances: Float64Array, weights: Float64Array): Effect[] {
	const { columnStarts } = terms;
	return columnStarts
		.slice(1)
		.map((end, column) => effectOf(terms, covariances, weights, [columnStarts[column]!, end]));
}

/** Returns the effect of all columns together. */
export function scoreEffect(terms: Terms, covariances: Float64Array, weights: Float64Array): Effect {
	return effectOf(terms, covariances, weights, [0, terms.count], 0);
}
