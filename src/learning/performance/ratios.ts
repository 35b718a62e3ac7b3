/** Ratios of sums, such as means and proportions, with their variances. */

import { sumOf } from "../../statistics/sumOf.ts";
import { getBinFinder } from "./binFinder.ts";
import { buildWaldInterval, buildWilsonInterval, type Measured } from "./intervals.ts";
import { type AddRow, addSquares, combineStatistics, type Row, type Statistic, sumRows } from "./passes.ts";
import type { Edges } from "./plan.ts";
import type { CalibrationPoint, Estimate } from "./report.ts";

export interface Ratio extends Measured {
	readonly denominator: number;
}

/**
 * Estimates ratios in two passes. A unit's influence on N / D is (n - d N / D) / D, where n and d are its own sums.
 * @param add adds the row to the numerator of ratio i at index 2i, and to its denominator at 2i + 1
 * @returns undefined for a ratio whose denominator is 0
 */
export function* estimateRatios(count: number, add: AddRow): Statistic<(Ratio | undefined)[]> {
	const totals = yield* sumRows(2 * count, add);
	const values = divideTotals(totals);

	const open = (sums: Float64Array) => {
		const ofUnit = new Float64Array(2 * count);
		return (row: Row) => {
			add(ofUnit, row);
			if (!row.endsUnit) return;
			for (let i = 0; i < count; i++) {
				const residual = ofUnit[2 * i]! - values[i]! * ofUnit[2 * i + 1]!;
				sums[i]! += residual * residual;
				ofUnit[2 * i] = 0;
				ofUnit[2 * i + 1] = 0;
			}
		};
	};
	return listRatios(totals, yield { length: count, open });
}

/**
 * Like {@link estimateRatios}, for rows that differ only in their weight and in which of a few cells they are. A unit of
 * one row then takes one addition, however many ratios there are.
 * @param terms for each cell, what a row of weight 1 adds to the numerators and denominators
 */
export function* estimateCellRatios(
	terms: readonly Float64Array[],
	findCell: (row: Row) => number,
): Statistic<(Ratio | undefined)[]> {
	const weights = yield* sumRows(terms.length, (sums, row) => {
		sums[findCell(row)]! += row.weight;
	});
	const totals = terms[0]!.map((_, i) => sumOf(terms.map((own, cell) => weights[cell]! * own[i]!)));
	const values = divideTotals(totals);
	const residuals = terms.map((own) => values.map((value, i) => own[2 * i]! - value * own[2 * i + 1]!));

	// The squared residuals of larger units are followed by the squared weights of single rows, by cell.
	const { length: count } = values;
	const open = (sums: Float64Array) => {
		const ofUnit = new Float64Array(count);
		let startsUnit = true;
		return (row: Row) => {
			const { weight, endsUnit } = row;
			const isSingle = startsUnit && endsUnit;
			startsUnit = endsUnit;
			if (isSingle) {
				sums[count + findCell(row)]! += weight * weight;
				return;
			}
			const own = residuals[findCell(row)]!;
			for (let i = 0; i < count; i++) ofUnit[i]! += weight * own[i]!;
			if (endsUnit) addSquares(sums, ofUnit);
		};
	};
	const sums = yield { length: count + terms.length, open };
	const squares = values.map(
		(_, i) => sums[i]! + sumOf(residuals.map((own, cell) => sums[count + cell]! * own[i]! * own[i]!)),
	);
	return listRatios(totals, squares);
}

function divideTotals(totals: Float64Array): Float64Array {
	return Float64Array.from(
		{ length: totals.length / 2 },
		(_, i) => totals[2 * i]! / (totals[2 * i + 1]! || 1),
	);
}

function listRatios(totals: Float64Array, squares: Float64Array): (Ratio | undefined)[] {
	return Array.from(divideTotals(totals), (value, i) => {
		const denominator = totals[2 * i + 1]!;
		if (!(denominator > 0)) return undefined;
		return { value, variance: squares[i]! / (denominator * denominator), denominator };
	});
}

/** Adds a value to the weighted mean that is ratio `index`. */
export function addToMean(sums: Float64Array, index: number, value: number, weight: number): void {
	sums[2 * index]! += weight * value;
	sums[2 * index + 1]! += weight;
}

export function toProportion(ratio: Ratio | undefined): Estimate | undefined {
	return ratio && buildWilsonInterval(ratio, ratio.denominator);
}

export function toMean(ratio: Ratio | undefined): Estimate | undefined {
	return ratio && buildWaldInterval(ratio);
}

/** Returns the weight and the mean prediction of each bin of the predictions, or undefined for an empty one. */
export function* averagePredictions(
	edges: Edges,
	output: number,
): Statistic<(CalibrationPoint | undefined)[]> {
	const findBin = getBinFinder(edges);
	const bins = edges.length + 1;
	const totals = yield* sumRows(2 * bins, (sums, { predictions, weight }) =>
		addToMean(sums, findBin(predictions[output]!), predictions[output]!, weight),
	);
	return Array.from({ length: bins }, (_, bin) => {
		const records = totals[2 * bin + 1]!;
		return records > 0 ? { records, predicted: totals[2 * bin]! / records } : undefined;
	});
}

/**
 * Returns the mean prediction and the mean outcome in each bin of the predictions that has a row.
 * @param toEstimate builds the interval of a mean outcome
 */
export function* estimateCalibrationCurve(
	edges: Edges,
	output: number,
	observe: (row: Row) => number,
	toEstimate: (observed: Ratio | undefined) => Estimate | undefined,
): Statistic<CalibrationPoint[]> {
	const findBin = getBinFinder(edges);
	const [points, observed] = yield* combineStatistics([
		averagePredictions(edges, output),
		estimateRatios(edges.length + 1, (sums, row) =>
			addToMean(sums, findBin(row.predictions[output]!), observe(row), row.weight),
		),
	]);
	return points.flatMap((point, bin) => (point ? { ...point, observed: toEstimate(observed[bin]) } : []));
}
