/** The best split of one column, from its histogram: the gain of XGBoost (Chen and Guestrin 2016), over all outputs. */

import type { Column } from "../job/table.ts";
import type { Axis } from "../model/treeModel.ts";
import type { Candidate } from "../state/treeState.ts";

export interface SplitRules {
	/** Added to the weight of either side. */
	readonly regularization: number;
	readonly leastWeight: number;
}

/**
 * @param histogram [cells, outputs + 1]: the sums of residuals, then the weight, to which a record adds at
 *   most 1
 * @returns undefined if no split has a positive gain
 */
export function bestSplit(
	column: Column,
	axis: Axis,
	histogram: Float64Array,
	rules: SplitRules,
): Candidate | undefined {
	const width = histogram.length / axis.cells;
	const outputs = width - 1;
	const add = (sums: Float64Array, cell: number) => {
		for (let k = 0; k < width; k++) sums[k]! += histogram[cell * width + k]!;
	};
	const damped = (weight: number) => Math.max(0, weight) + rules.regularization;
	const orders =
		column.kind === "category" ? [byResidual(histogram, width, damped)] : byValue(axis, column.mayBeMissing);
	const total = new Float64Array(width);
	for (const cell of orders[0]!) add(total, cell);
	let best = { gain: 0, left: [] as number[] };
	for (const order of orders) {
		const left = new Float64Array(width);
		for (let taken = 1; taken < order.length; taken++) {
			add(left, order[taken - 1]!);
			// The first order already tried missing values against all others, with the sides that exports can
			// represent.
			if (taken === 1 && order !== orders[0]) continue;
			const rightWeight = total[outputs]! - left[outputs]!;
			if (Math.min(left[outputs]!, rightWeight) < rules.leastWeight) continue;
			const [ofLeft, ofRight, ofBoth] = [
				damped(left[outputs]!),
				damped(rightWeight),
				damped(total[outputs]!),
			];
			let gain = 0;
			for (let k = 0; k < outputs; k++) {
				const right = total[k]! - left[k]!;
				gain += (left[k]! * left[k]!) / ofLeft + (right * right) / ofRight - (total[k]! * total[k]!) / ofBoth;
			}
			if (gain > best.gain) best = { gain, left: order.slice(0, taken) };
		}
	}
	if (best.left.length === 0) return undefined;
	const left = new Set(best.left);
	return {
		column: axis.column,
		gain: best.gain,
		goesLeft: new Uint8Array(axis.cellOf.map((cell) => Number(left.has(cell)))),
	};
}

/** Returns the cell orders to try: with missing values last, and with them first. */
function byValue({ cells }: Axis, mayBeMissing: boolean): number[][] {
	const present = [...new Array(cells - 1).keys()];
	return mayBeMissing
		? [
				[...present, cells - 1],
				[cells - 1, ...present],
			]
		: [present];
}

/**
 * Orders categories by mean residual, since the best split follows that order (Fisher 1958). It uses the
 * output with the largest gain.
 */
function byResidual(histogram: Float64Array, width: number, damped: (weight: number) => number): number[] {
	const cells = [...new Array(histogram.length / width).keys()];
	const mean = (cell: number, k: number) =>
		histogram[cell * width + k]! / damped(histogram[cell * width + width - 1]!);
	const gains = Array.from({ length: width - 1 }, (_, k) =>
		cells.reduce((sum, cell) => sum + mean(cell, k) * histogram[cell * width + k]!, 0),
	);
	const output = gains.indexOf(Math.max(...gains));
	return cells.sort((a, b) => mean(a, output) - mean(b, output));
}
