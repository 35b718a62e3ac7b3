/**
 * Groups of cells. A group is the frequent buckets of one column's codes, or a table of two columns. Each cell has a weight
 * for each output, which is added to the scores of its rows.
 */

import { z } from "zod";
import type { Row } from "../../../../jobs/kernel/statistic.ts";
import { finiteVector } from "../../automatic/storedVectors.ts";
import type { Terms } from "../terms.ts";
import { type Axis, axisSchema, levelCount, positionReader } from "./axes.ts";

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
	/** For codes, from edition 5 on: each bucket's counted share of the rows, and the standard deviation of its noise. */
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

/** The cells of the last row that was located. Their parts add up to 1, and a cell may repeat with the part 0. */
export interface Locator {
	readonly cells: Int32Array;
	readonly parts: Float64Array;
	locate(row: Row): void;
}

export function locatorOf(terms: Terms, { axes }: Pick<Group, "axes">): Locator {
	const [first, second] = axes.map((axis) => positionReader(terms, axis));
	const [cells, parts] = [new Int32Array(second ? 4 : 1), new Float64Array(second ? 4 : 1).fill(1)];
	if (second === undefined) return { cells, parts, locate: (row) => void cells.fill(first!(row)) };

	const [height, width] = axes.map(levelCount) as [number, number];
	const locate = (row: Row): void => {
		const [down, across] = [first!(row), second(row)];
		const [i, j] = [Math.floor(down), Math.floor(across)];
		for (let corner = 0; corner < 4; corner++) {
			const [below, right] = [corner >> 1, corner & 1];
			cells[corner] = Math.min(i + below, height - 1) * width + Math.min(j + right, width - 1);
			parts[corner] = product(below ? down - i : 1 - down + i, right ? across - j : 1 - across + j);
		}
	};
	return { cells, parts, locate };
}

/**
 * Stands in for the product of two numbers from 0 to 1, because ReLUs compute it. It is the mean of the Fréchet bounds, so it
 * is exact if either number is 0 or 1, and the parts of four corners add up to 1.
 */
function product(a: number, b: number): number {
	return (Math.min(a, b) + Math.max(0, a + b - 1)) / 2;
}

/** Returns the function that adds the weights of a row's cells to its scores. */
export function cellAdder(terms: Terms, groups: readonly Group[]) {
	const locators = groups.map((group) => locatorOf(terms, group));
	return (row: Row, scores: Float64Array): void => {
		for (let g = 0; g < groups.length; g++) {
			const [{ weights }, { cells, parts, locate }] = [groups[g]!, locators[g]!];
			locate(row);
			for (let i = 0; i < cells.length; i++)
				for (let k = 0; k < scores.length; k++)
					scores[k]! += parts[i]! * weights[cells[i]! * scores.length + k]!;
		}
	};
}
