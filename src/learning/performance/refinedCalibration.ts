/** Removes the error that wide bins leave in the calibration intercept and slope, by Newton steps on the rows themselves. */
import { fromLogit } from "./intervals.ts";
import type { fitCalibration } from "./logisticCalibration.ts";
import { combineStatistics, type Row, type Statistic, sumRows } from "./passes.ts";

type Calibration = ReturnType<typeof fitCalibration>;
type Intercept = Calibration["intercept"];
type Slope = Calibration["slope"];

/** The error that is left after a step is about the square of its size. */
const LAST_STEP = 3e-3;

export interface Observations {
	/** Whether the predictions are in more than one bin. */
	readonly isVaried: boolean;
	isCase(row: Row): boolean;
	weigh(row: Row): number;
	readLogit(row: Row): number;
}

/** Takes one pass for each step, and usually one or two. An estimate that has not settled by then is undefined. */
export function* refineCalibration(
	start: Calibration,
	rows: Observations,
	maxSteps: number,
): Statistic<Calibration> {
	if (maxSteps === 0 || start.intercept === undefined) return start;

	// Wide bins can separate the cases from the controls although the rows do not.
	const calibrated = { value: 1, intercept: start.intercept.value, center: 0, information: 0 };
	const [intercept, slope] = yield* combineStatistics([
		refineIntercept(start.intercept.value, rows, maxSteps),
		refineSlope(start.slope ?? calibrated, rows, start.slope || rows.isVaried ? maxSteps : 0),
	]);
	return { intercept, slope };
}

function* refineIntercept(start: number, rows: Observations, maxSteps: number): Statistic<Intercept> {
	let value = start;
	for (let step = 0; step < maxSteps; step++) {
		const { residual, information } = yield* sumScores(rows, { intercept: value, value: 1, center: 0 });
		if (!(information > 0)) break;

		const change = Math.max(-1, Math.min(1, residual / information));
		value += change;
		if (Math.abs(change) < LAST_STEP) return { value, information };
	}
	return undefined;
}

function* refineSlope(start: NonNullable<Slope>, rows: Observations, maxSteps: number): Statistic<Slope> {
	let { value, intercept, center } = start;
	for (let step = 0; step < maxSteps; step++) {
		const sums = yield* sumScores(rows, { value, intercept, center });
		const drift = sums.firstMoment / sums.information;
		const information = sums.secondMoment - drift * sums.firstMoment;
		if (!(sums.information > 0 && information > 0)) break;

		const change = (sums.logitResidual - drift * sums.residual) / information;
		const shift = sums.residual / sums.information;
		const damping =
			1 / Math.max(1, Math.sqrt(shift * shift + (change * change * information) / sums.information));
		center += drift;
		value += damping * change;
		intercept += damping * (shift - center * change);
		const size = Math.max(Math.abs(shift), Math.abs(change) / Math.max(1, Math.abs(value)));
		if (size < LAST_STEP) return { value, intercept, center, information };
	}
	return undefined;
}

/** Sums the score and the information of a logistic regression. The logits are centered, which keeps their digits. */
function* sumScores(rows: Observations, fit: Omit<NonNullable<Slope>, "information">) {
	const [residual = 0, logitResidual = 0, information = 0, firstMoment = 0, secondMoment = 0] =
		yield* sumRows(5, (sums, row) => {
			const logit = rows.readLogit(row);
			const probability = fromLogit(fit.intercept + fit.value * logit);
			const weight = rows.weigh(row);
			const centered = logit - fit.center;
			const error = weight * (Number(rows.isCase(row)) - probability);
			const variance = weight * probability * (1 - probability);
			sums[0]! += error;
			sums[1]! += error * centered;
			sums[2]! += variance;
			sums[3]! += variance * centered;
			sums[4]! += variance * centered * centered;
		});
	return { residual, logitResidual, information, firstMoment, secondMoment };
}
