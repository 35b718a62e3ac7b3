/**
 * The pooled performance of a regression. Sums have a fixed resolution, and the label may have any unit, so the values are
 * centered and scaled before they are summed.
 */
import { log2 } from "#src/statistics/elementary.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { getBinFinder } from "../binFinder.ts";
import { measurePerformance } from "../index.ts";
import { CURVE_GROUPS } from "../localPlan.ts";
import type { ScoredRows } from "../localRows.ts";
import type { Pass } from "../passes.ts";
import type { Edges, RegressionPlan } from "../plan.ts";
import type { CountedPerformance, Estimate } from "../report.ts";
import type { Census } from "./census.ts";
import { ONE_CLASS, sumCounts } from "./counts.ts";
import { measureSets, noteWithheld, type SumBounds } from "./measurement.ts";
import {
	type Axis,
	boundPlanLength,
	chooseAxisBins,
	MAX_PLAN_SUMS,
	planOutput,
	surveyAxis,
} from "./outputPlan.ts";
import type { PooledPerformance } from "./result.ts";
import {
	answerPasses,
	listSpans,
	type PooledSteps,
	roundUpToPowerOfTwo,
	sumPass,
	type View,
} from "./sums.ts";
import { stepAbove } from "./survey.ts";
import { listTenths } from "./usualCuts.ts";

const BINS = 256;
/** The last of the three passes is summed twice. */
const SUMS = 4;
const LAST_PASS = 3;
/** Distances from the center are counted by powers of 4, from 4^-64 to 4^64. */
const MAX_POWER = 64;
/** The scaled values have a mean square of at most 1, and their differences one of at most 4. */
const MAX_PER_ROW = 16;
/** Bounds the rounding errors of all organizations together, as a share of the span. */
const ROUNDING = 2 ** -36;

const PREDICTION: Axis = {
	name: "prediction",
	isProbability: false,
	bins: BINS,
	partBins: 1,
	read: ({ predictions }) => predictions[0]!,
};

/** A value v is summed as (v - center) / unit. */
interface Scale {
	readonly center: number;
	readonly unit: number;
}

export function boundRegressionSums(parts: number): SumBounds {
	return {
		maxSums: MAX_PLAN_SUMS + 1 + SUMS * (parts > 0 ? 2 : 1),
		maxLength: boundPlanLength(BINS, CURVE_GROUPS, 1, parts),
	};
}

export function* measurePooledRegression(census: Census): PooledSteps<PooledPerformance> {
	const ranges = yield* surveyAxis(census, PREDICTION);
	const tenths = listTenths(ranges);
	const fine = chooseAxisBins(census, PREDICTION, ranges, tenths);
	const plan = yield* planOutput(census, PREDICTION, { ranges, fine }, ONE_CLASS, {
		first: [],
		hasCurve: true,
		last: [],
	});
	const scale = yield* findScale(census, tenths[tenths.length >> 1] ?? 0);

	return yield* measureSets(census, function* ({ part, select }) {
		const { curve } = part ? plan.parts[part.index]! : plan.all;
		return noteWithheld(yield* measureScaled(census.all.records, { curve }, scale, select), {});
	});
}

/** @param scale its unit must be at least the root mean square of the distances from its center */
export function* measureScaled(
	records: number,
	{ curve, ...options }: Pick<RegressionPlan, "curve" | "isCalibrationOnly">,
	scale: Scale,
	select: View = (rows) => rows,
): PooledSteps<CountedPerformance> {
	const scaled = curve.map((edge) => applyScale(edge, scale));
	const view: View = (rows) => scaleRows(select(rows), scale, curve, scaled);
	const measured = yield* answerPasses(
		measurePerformance({ task: "regression", curve: scaled, ...options }),
		(pass, number) =>
			number === LAST_PASS
				? sumFourthPowers(pass, view, records)
				: sumPass(`pass ${number}`, pass, view, listSpans(pass, records, MAX_PER_ROW)),
	);
	return restoreScale(measured, scale);
}

/** The unit is at least the root mean square of the distances from the center. */
function* findScale({ all }: Census, center: number): PooledSteps<Scale> {
	const counts = yield* sumCounts(
		"magnitudes",
		2 * MAX_POWER + 1,
		all.records,
		({ predictions, outcomes }) => {
			const own = new Float64Array(2 * MAX_POWER + 1);
			for (let row = 0; row < outcomes.length; row++) {
				const distance = Math.max(
					Math.abs(outcomes[row]! - center),
					Math.abs(predictions[0]![row]! - center),
				);
				own[MAX_POWER + Math.max(-MAX_POWER, Math.min(MAX_POWER, Math.ceil(log2(distance) / 2)))]!++;
			}
			return own;
		},
	);
	const squares = sumOf(counts.map((count, at) => count * 2 ** (4 * (at - MAX_POWER))));
	return { center, unit: roundUpToPowerOfTwo(Math.sqrt(squares / all.records)) };
}

/**
 * The variances of squared errors range from nearly 0 to the square of the number of rows. None is negative, so a first
 * total bounds every organization's part, and is the span of a second and more precise one.
 */
function* sumFourthPowers(pass: Pass, view: View, records: number): PooledSteps<Float64Array> {
	const spans = listSpans(pass, records, records * MAX_PER_ROW * MAX_PER_ROW);
	const rough = yield* sumPass(`pass ${LAST_PASS}`, pass, view, spans);
	const narrow = rough.map((total, at) => roundUpToPowerOfTwo(2 * total + ROUNDING * spans[at]!));
	return yield* sumPass(`pass ${LAST_PASS} again`, pass, view, narrow);
}

function applyScale(value: number, { center, unit }: Scale): number {
	return (value - center) / unit;
}

function scaleRows(rows: ScoredRows, scale: Scale, curve: Edges, scaledCurve: Edges): ScoredRows {
	const findGroup = getBinFinder(curve);
	const predictions = rows.predictions[0]!.map((value) => {
		// Rounding must not move a prediction into the next group, which could leave a small one behind.
		const end = scaledCurve[findGroup(value)] ?? Number.POSITIVE_INFINITY;
		const scaled = applyScale(value, scale);
		return scaled < end ? scaled : -stepAbove(-end);
	});
	return {
		...rows,
		predictions: [predictions],
		outcomes: rows.outcomes.map((value) => applyScale(value, scale)),
	};
}

function restoreScale(measured: CountedPerformance, { center, unit }: Scale): CountedPerformance {
	const restore = (estimate: Estimate | undefined, shift: number): Estimate | undefined =>
		estimate && {
			value: shift + unit * estimate.value,
			interval: [shift + unit * estimate.interval[0], shift + unit * estimate.interval[1]],
			standardError: unit * estimate.standardError,
		};
	const { measures, calibration = [] } = measured;
	return {
		...measured,
		measures: {
			...measures,
			calibrationIntercept: restore(measures.calibrationIntercept, 0),
			meanPredicted: restore(measures.meanPredicted, center),
			meanObserved: restore(measures.meanObserved, center),
			meanAbsoluteError: restore(measures.meanAbsoluteError, 0),
			rootMeanSquaredError: restore(measures.rootMeanSquaredError, 0),
		},
		calibration: calibration.map(({ records, predicted, observed }) => ({
			records,
			predicted: center + unit * predicted,
			observed: restore(observed, center),
		})),
	};
}
