/**
 * Groups of cells. A group is the frequent buckets of one column's codes, or a table of two columns. Each cell has a weight
 * for each output, which is added to the scores of its rows.
 */

import { z } from "zod";
import { finiteVector } from "../../automatic/storedVectors.ts";
import { type Axis, axisSchema, levelCount } from "./axes.ts";

export const groupSchema = z.strictObject({
	axes: z.array(axisSchema).min(1).max(2),
	/** How promising the group was before its test, from 0 to 1. */
	prior: z.number().min(0).max(1),
	/** Cells × outputs. A table's cells are row-major. */
	weights: finiteVector,
	/** Means over the group's rounds: of the weights then, of the residuals' sums and of each cell's curvature, per row. */
	meanWeights: finiteVector,
	residuals: finiteVector,
	curvatures: finiteVector,
	/** The total of the rounds' weights in these means. */
	total: z.number().min(0),
	/** The variance of the noise on a residual and on a curvature. */
	residualNoise: z.number().min(0),
	curvatureNoise: z.number().min(0),
	/** The variance of a mean over the sampled rows, where a row's is 1. */
	samplingNoise: z.number().min(0),
	/** The number of rounds so far. */
	rounds: z.int().min(0),
	/** For codes: each bucket's counted share of the rows, and the standard deviation of its noise. */
	counts: z.strictObject({ shares: finiteVector, noise: z.number().positive() }).optional(),
});

export type Group = Readonly<z.output<typeof groupSchema>>;

export function cellCount(axes: readonly Axis[]): number {
	return axes.reduce((count, axis) => count * levelCount(axis), 1);
}

export function newGroup(axes: Axis[], outputs: number, prior: number): Group {
	const cells = cellCount(axes);
	const weights = new Float64Array(cells * outputs);
	const noises = { residualNoise: 0, curvatureNoise: 0, samplingNoise: 0 };
	const curvatures = new Float64Array(cells);
	return {
		axes,
		prior,
		weights,
		meanWeights: weights,
		residuals: weights,
		curvatures,
		...noises,
		total: 0,
		rounds: 0,
	};
}

/** Returns about each cell's share of the rows. */
export function sharesOf({ curvatures }: Pick<Group, "curvatures">): Float64Array {
	const positive = curvatures.map((curvature) => Math.max(0, curvature));
	const total = positive.reduce((sum, curvature) => sum + curvature, 0);
	return total > 0 ? positive.map((curvature) => curvature / total) : positive;
}

/** Returns the total variance that a group adds to the outputs. */
export function varianceOf(group: Group, outputs: number): number {
	const shares = sharesOf(group);
	return group.weights.reduce(
		(sum, weight, at) => sum + shares[Math.floor(at / outputs)]! * weight * weight,
		0,
	);
}
