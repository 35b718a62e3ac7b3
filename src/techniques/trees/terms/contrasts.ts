/**
 * Splits of a term's cells, as contrasts: 1 - p on one side and -p on the other, where p of the records are on the
 * first. Unlike the sums of two leaves, a contrast spends nothing on their total, which every column would repeat.
 */

import { sumOf } from "#src/statistics/sumOf.ts";
import { cellShares } from "../bins/axes.ts";
import type { Table } from "../job/table.ts";
import type { Axis, ColumnBins } from "../model/treeModel.ts";
import { type Draw, startsOf, stratified } from "../state/step.ts";

export interface Contrasts {
	readonly axes: readonly Axis[];
	/** The contrasts, each with one value per cell. */
	readonly values: readonly Float64Array[];
	/** The share of the training records in each cell, assuming independent columns. */
	readonly shares: Float64Array;
}

/** The contrast for the total, which moves the intercept. */
const CONSTANT: Contrasts = { axes: [], values: [Float64Array.of(1)], shares: Float64Array.of(1) };

/**
 * Returns a term's contrasts. For one column, these are up to `splits` random splits and one for missing
 * values, or each category against the others. For a pair, they are the products, which exclude both main
 * effects.
 */
export function contrastsOf(
	table: Table,
	bins: readonly ColumnBins[],
	axes: readonly Axis[],
	splits: number,
	draw: Draw,
): Contrasts {
	let { values, shares } = CONSTANT;
	for (const axis of axes) {
		const column = table.columns[axis.column]!;
		const own = cellShares(axis, bins);
		const contrasts =
			column.kind === "category"
				? own.map((_, cell) => againstOthers(own, cell))
				: [
						...orderedSplits(own, splits, draw),
						...(column.mayBeMissing ? [againstOthers(own, own.length - 1)] : []),
					];
		values = values.flatMap((first) => contrasts.map((second) => outer(first, second)));
		shares = outer(shares, own);
	}
	return { axes, values, shares };
}

/**
 * Returns the maximum number of contrasts per column, if its axis has at most `cells` cells plus one for the
 * rest.
 */
export function maxContrasts({ columns }: Table, splits: number, cells = Infinity): number[] {
	return columns.map((column) => {
		const own = Math.min(column.bins - 1, cells);
		return column.kind === "category" ? own + 1 : Math.min(splits, own - 1) + Number(column.mayBeMissing);
	});
}

/**
 * Returns the contrasts of an ordered column. They are doubled, so that an even split has a mean square of 1.
 */
function orderedSplits(shares: readonly number[], splits: number, draw: Draw): number[][] {
	const missing = shares.length - 1;
	const below = startsOf(shares);
	const cuts = stratified(draw, splits, missing - 1);
	return cuts.map((cut) => {
		const left = below[missing]! > 0 ? below[cut + 1]! / below[missing]! : 0.5;
		const weight = 2 / Math.sqrt(cuts.length);
		return shares.map((_, cell) => (cell === missing ? 0 : weight * (Number(cell <= cut) - left)));
	});
}

function againstOthers(shares: readonly number[], own: number): number[] {
	return shares.map((_, cell) => Number(cell === own) - shares[own]!);
}

function outer(first: Float64Array, second: readonly number[]): Float64Array {
	const products = new Float64Array(first.length * second.length);
	for (let i = 0, at = 0; i < first.length; i++)
		for (const value of second) products[at++] = first[i]! * value;
	return products;
}

/** Returns, for each cell, the squared norm of one record's contribution to all the contrasts. */
export function squaredReach({ values, shares }: Contrasts): Float64Array {
	const reach = new Float64Array(shares.length);
	for (const contrast of values)
		for (let cell = 0; cell < reach.length; cell++) reach[cell]! += contrast[cell]! * contrast[cell]!;
	return reach;
}

/**
 * Scales the contrasts so that an average record adds a vector of norm 1 across all of them.
 * @param weights each term's weight in the budget
 */
export function normalized(all: readonly Contrasts[], weights: readonly number[]): Contrasts[] {
	const meanReach = (one: Contrasts) =>
		sumOf(squaredReach(one).map((reach, cell) => reach * one.shares[cell]!));
	const total = sumOf(all.map((one, i) => weights[i]! * meanReach(one))) || 1;
	return all.map((one, i) => {
		const factor = Math.sqrt(weights[i]! / total);
		return { ...one, values: one.values.map((contrast) => contrast.map((value) => value * factor)) };
	});
}
