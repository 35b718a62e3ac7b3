/** Ratios of sums, such as means and proportions, with their variances. */
import { buildWaldInterval, buildWilsonInterval, type Measured } from "./intervals.ts";
import { type AddRow, type Row, type Statistic, sumRows } from "./passes.ts";
import { type Edges, findBin } from "./plan.ts";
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
	const values = Float64Array.from({ length: count }, (_, i) => totals[2 * i]! / (totals[2 * i + 1]! || 1));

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
	const squares = yield { length: count, open };
	return Array.from(values, (value, i) => {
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
	const bins = edges.length + 1;
	const ratios = yield* estimateRatios(2 * bins, (sums, row) => {
		const predicted = row.predictions[output]!;
		const bin = findBin(edges, predicted);
		addToMean(sums, bin, predicted, row.weight);
		addToMean(sums, bins + bin, observe(row), row.weight);
	});
	return ratios.slice(0, bins).flatMap((predicted, bin) => {
		if (predicted === undefined) return [];
		const observed = toEstimate(ratios[bins + bin]);
		return { records: predicted.denominator, predicted: predicted.value, observed };
	});
}
