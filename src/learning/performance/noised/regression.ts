/**
 * A regression's performance from three noised passes. Two locate the predictions and the errors. The third has the
 * histograms of a training's final evaluation, and a table of predictions by errors for the calibration. Both cap the errors.
 */

import { VALUE_STEPS } from "#src/privacy/kernel/cells.ts";
import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { placeAmong } from "../../measures/quality/knots.ts";
import { QualityTally } from "../../measures/quality/qualityTally.ts";
import {
	countValueRecords,
	estimateValueQuality,
	type ValueQuality,
} from "../../measures/quality/valueQuality.ts";
import { type Estimated, Z_95 } from "../../measures/shares.ts";
import { sortDistinct } from "../binFinder.ts";
import type { Row } from "../passes.ts";
import { measureRegression } from "../regression.ts";
import type { Estimate } from "../report.ts";
import { type Axis, BinnedTable, countLineSums, OTHER_SPREADS, openAxis, SPREAD, thinEdges } from "./axis.ts";
import { MAX_CURVE_EDGES, type SizedPerformance } from "./classification.ts";
import { limitRegression } from "./limits.ts";
import { findQuantile, type Located, locateValues, OCTAVES, splitBulk, zoomIn } from "./location.ts";
import { type NoisedStatistic, shareBudget, sumWithNoise } from "./passes.ts";
import { estimateFromTable } from "./propagation.ts";

export const REGRESSION_SHARES = [0.07, 0.13, 0.8];
/** An error is split between its two nearest knots, which keeps its mean. They are in units of the largest error that shows. */
const ERROR_KNOTS = [-1, -1 / 3, 0, 1 / 3, 1];
/** Larger errors count as the last knot. The intervals allow for that knot to stand for this many times its size. */
const CLIPPED_SIZE = 1.5;
/** The histograms of errors reach this many times as far as the errors and the predictions that show. */
const HEADROOM = 256;
const BINS = { least: 2, most: 20, perRoot: 0.4 };
/** The edges beyond the located predictions, in units of their range. */
const OUTER_EDGES = [0.75, 3, 12, 100];
/** The share of the errors beyond the last knot. Within these limits, it is as small as the noise can tell. */
const CLIPPED_SHARE = { least: 0.002, most: 0.05 };
const SIZES = OCTAVES.filter((edge) => edge >= 0);

export const MAX_REGRESSION_SUMS =
	createTally(1).sums.length + 2 * ERROR_KNOTS.length * (BINS.most + 2 * OUTER_EDGES.length);

const readPrediction = (row: Row) => row.predictions[0]!;
const readError = (row: Row) => row.outcome - row.predictions[0]!;

/** @returns undefined if the rows are too few for the noise */
export function* measureNoisedRegression(): NoisedStatistic<SizedPerformance | undefined> {
	const coarse = yield* locateValues(OCTAVES, readPrediction);
	if (coarse === undefined) return undefined;
	const [predictions, errors] = yield* shareBudget([
		zoomIn(coarse, readPrediction),
		locateValues(SIZES, (row) => Math.abs(readError(row))),
	]);
	if (errors === undefined) return undefined;

	const clipped = clamp(errors.noise / sumOf(errors.counts), CLIPPED_SHARE.least, CLIPPED_SHARE.most);
	const errorSize = findQuantile(errors, 1 - clipped);
	const range = findQuantile(predictions, 0.9) - findQuantile(predictions, 0.1);
	const centre = findQuantile(predictions, 0.5);
	const [{ records, quality }, { calibrationSlope, calibration }] = yield* shareBudget(
		[
			measureErrors(HEADROOM * Math.max(errorSize, range / 4), centre),
			measureCalibration(placeBins(predictions), errorSize),
		],
		[0.7, 0.3],
	);
	if (quality === undefined) return { records, measures: {} };

	const measures = {
		r2: toEstimate(quality.r2),
		calibrationIntercept: toEstimate(quality.bias, (bias) => -bias),
		calibrationSlope,
		meanAbsoluteError: toEstimate(quality.meanAbsoluteError),
		rootMeanSquaredError: toEstimate(quality.meanSquaredError, Math.sqrt),
	};
	const caps = { errorCap: quality.errorCap!, gainCap: quality.gainCap!, centre, calibrationCap: errorSize };
	return { records, measures, calibration, caps };
}

function createTally(width: number): QualityTally {
	return new QualityTally({ classes: 0, width });
}

/** @param centre a guess of the mean label */
function* measureErrors(
	width: number,
	centre: number,
): NoisedStatistic<{ records: number; quality: ValueQuality | undefined }> {
	const tally = createTally(width);
	const norm = Math.sqrt(tally.squaredNorm);
	const factors = tally
		.layout()
		.sections.flatMap(({ length, weight = 1 }) =>
			new Array<number>(length).fill(weight / norm / VALUE_STEPS),
		);
	const predictions = { classes: 0, outputs: new Float64Array(1), labels: new Float64Array(1) };
	const { totals, noise } = yield* sumWithNoise(factors.length, (vector, start, row, weight) => {
		predictions.outputs[0] = readPrediction(row);
		predictions.labels[0] = row.outcome;
		const add = (cell: number, steps: number) => {
			vector[start + cell]! += weight * factors[cell]! * steps;
		};
		tally.openUnit({ predictions, centre }, add, false)(1);
	});

	tally.sums.set(totals.map((total) => total * norm));
	const noiseVariance = tally.squaredNorm * noise * noise;
	const records = Math.max(0, Math.round(countValueRecords(tally, noiseVariance).value));
	return { records, quality: estimateValueQuality(tally, noiseVariance) };
}

/**
 * Gives an estimate the standard error that its interval's width implies.
 * @param convert a monotonic function
 */
function toEstimate(
	estimated: Estimated | undefined,
	convert = (value: number) => value,
): Estimate | undefined {
	if (estimated === undefined) return undefined;
	const ends = estimated.interval.map(convert);
	const [value, low, high] = [convert(estimated.value), Math.min(...ends), Math.max(...ends)];
	if (!Number.isFinite(value + high - low)) return undefined;
	return { value, interval: [low, high], standardError: (high - low) / (2 * Z_95) };
}

function placeBins(located: Located): Axis {
	const bins = clamp(
		Math.round(BINS.perRoot * Math.sqrt(sumOf(located.counts) / located.noise)),
		BINS.least,
		BINS.most,
	);
	const edges = splitBulk(located, bins);
	const [low, high] = [edges[0]!, edges.at(-1)!];
	const beyond = OUTER_EDGES.flatMap((distance) => [
		low - distance * (high - low),
		high + distance * (high - low),
	]);
	return { edges: sortDistinct([...edges, ...beyond]), outer: [OUTER_EDGES.length, OUTER_EDGES.length] };
}

function* measureCalibration(axis: Axis, errorSize: number) {
	const addPrediction = openAxis(axis);
	const released = yield* sumWithNoise(
		ERROR_KNOTS.length * countLineSums(axis),
		(vector, start, row, weight) => {
			const { knot, share } = placeAmong(ERROR_KNOTS, readError(row) / errorSize);
			addPrediction(vector, start, knot, readPrediction(row), weight * (1 - share));
			addPrediction(vector, start, knot + 1, readPrediction(row), weight * share);
		},
	);

	const table = new BinnedTable(axis, released);
	const toPoints = (spread: number, lastKnot = 1) => {
		const lines = ERROR_KNOTS.map((knot) => ({
			outcome: (prediction: number) => prediction + errorSize * knot * (Math.abs(knot) === 1 ? lastKnot : 1),
		}));
		return table.toPoints(lines, spread);
	};
	const variants = [...OTHER_SPREADS.map((spread) => toPoints(spread)), toPoints(SPREAD, CLIPPED_SIZE)];
	const inner = [...axis.edges.subarray(OUTER_EDGES.length + 1, -OUTER_EDGES.length - 1)];
	const plan = { task: "regression", curve: thinEdges(inner, MAX_CURVE_EDGES) } as const;
	const found = estimateFromTable(
		toPoints(SPREAD),
		variants,
		() => measureRegression(plan),
		limitRegression(errorSize),
	);
	return {
		calibrationSlope: found.measures.calibrationSlope,
		calibration: (found.calibration ?? []).flatMap((point) =>
			point.observed ? { ...point, records: Math.round(point.records) } : [],
		),
	};
}
