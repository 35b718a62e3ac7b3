/** Removes the error that wide bins leave in the calibration intercept and slope, by Newton steps on the rows themselves. */
import { fromLogit } from "./intervals.ts";
import type { fitCalibration } from "./logisticCalibration.ts";
import { combineStatistics, type Row, type Statistic, sumRows } from "./passes.ts";

type Calibration = ReturnType<typeof fitCalibration>;

export interface Observations {
	isCase(row: Row): boolean;
	weigh(row: Row): number;
	readLogit(row: Row): number;
}

/** Takes one pass for each step. The bins' estimates are close, so each step about doubles the correct digits. */
export function* refineCalibration(
	start: Calibration,
	rows: Observations,
	steps: number,
): Statistic<Calibration> {
	let { intercept, slope } = start;
	for (let step = 0; step < steps; step++)
		[intercept, slope] = yield* combineStatistics([stepIntercept(intercept, rows), stepSlope(slope, rows)]);
	return { intercept, slope };
}

function* stepIntercept(
	intercept: Calibration["intercept"],
	rows: Observations,
): Statistic<Calibration["intercept"]> {
	if (intercept === undefined) return undefined;
	const [residual = 0, information = 0] = yield* sumRows(2, (sums, row) => {
		const probability = fromLogit(intercept.value + rows.readLogit(row));
		const weight = rows.weigh(row);
		sums[0]! += weight * (Number(rows.isCase(row)) - probability);
		sums[1]! += weight * probability * (1 - probability);
	});
	if (!(information > 0)) return intercept;
	return { value: intercept.value + residual / Math.max(information, Math.abs(residual)), information };
}

function* stepSlope(slope: Calibration["slope"], rows: Observations): Statistic<Calibration["slope"]> {
	if (slope === undefined) return undefined;
	const [residual = 0, product = 0, total = 0, first = 0, second = 0] = yield* sumRows(5, (sums, row) => {
		const logit = rows.readLogit(row);
		const probability = fromLogit(slope.intercept + slope.value * logit);
		const weight = rows.weigh(row);
		const centered = logit - slope.center;
		const own = weight * (Number(rows.isCase(row)) - probability);
		const variance = weight * probability * (1 - probability);
		sums[0]! += own;
		sums[1]! += own * centered;
		sums[2]! += variance;
		sums[3]! += variance * centered;
		sums[4]! += variance * centered * centered;
	});
	const drift = first / total;
	const information = second - drift * first;
	if (!(total > 0 && information > 0)) return slope;

	const [center, change] = [slope.center + drift, (product - drift * residual) / information];
	const shift = residual / total;
	const damping = 1 / Math.max(1, Math.sqrt(shift * shift + (change * change * information) / total));
	return {
		value: slope.value + damping * change,
		intercept: slope.intercept + damping * (shift - center * change),
		center,
		information,
	};
}
