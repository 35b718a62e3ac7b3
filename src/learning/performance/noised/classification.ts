/** A classifier's performance from two noised passes: one places the bins, and one fills a table of bins by outcome. */

import { clamp } from "#src/statistics/clamp.ts";
import { log } from "#src/statistics/elementary.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { sortDistinct } from "../binFinder.ts";
import { measureClassifier } from "../classification.ts";
import { fromLogit } from "../intervals.ts";
import type { ScoredRows } from "../localRows.ts";
import type { Statistic } from "../passes.ts";
import { addToMean, estimateRatios, toMean } from "../ratios.ts";
import type { ClassPerformance, Estimate, Performance } from "../report.ts";
import { BinnedTable, countLineSums, OTHER_SPREADS, openAxis, SPREAD, thinEdges } from "./axis.ts";
import { dependsOnNoisySurprises } from "./extremeRisks.ts";
import { PROBABILITY_LIMITS, TOTAL_SHOWS } from "./limits.ts";
import { type NoisedStatistic, shareBudget, sumWithNoise } from "./passes.ts";
import {
	locateProbabilities,
	type ProbabilityAxis,
	placeProbabilityBins,
	readLogit,
} from "./probabilityBins.ts";
import { estimateFromTable, type NoisyTable } from "./propagation.ts";
import { restoreOrder } from "./thresholdOrder.ts";

/** A performance with its noisy number of records or persons. */
export interface SizedPerformance extends Performance {
	readonly records: number;
}

export const CLASSIFICATION_SHARES = [0.12, 0.88];
export const MAX_CURVE_EDGES = 9;
export const OUTCOME_LINES = [{ outcome: 0 }, { outcome: 1 }];

/**
 * @param outputs 1 for two classes, and otherwise their number
 * @returns undefined if the rows are too few for the noise
 */
export function* measureNoisedClassifier(
	outputs: number,
	thresholds: readonly number[] | undefined,
): NoisedStatistic<SizedPerformance | undefined> {
	const each = yield* shareBudget(
		Array.from({ length: outputs }, (_, output) =>
			measureClass(output, outputs === 1 ? 1 : output, thresholds),
		),
	);
	if (outputs === 1) return each[0]?.performance;

	const known = each.filter((one) => one !== undefined);
	if (known.length < outputs) return undefined;
	const classes = known.map((one): ClassPerformance => {
		const { events, measures, calibration, thresholds: table } = one.performance;
		const { brier: _brier, logLoss: _logLoss, ...own } = measures;
		return { events, measures: own, calibration, thresholds: table };
	});
	const measures = {
		auc: addEstimates(
			classes.map((one) => one.measures.auc),
			1 / outputs,
		),
		brier: addEstimates(known.map((one) => one.performance.measures.brier)),
		logLoss: addEstimates(known.map((one) => one.estimateOwnLoss())),
	};
	const records = Math.round(sumOf(known.map(({ performance }) => performance.records)) / known.length);
	return { records, measures, classes };
}

function* measureClass(output: number, positive: number, thresholds: readonly number[] | undefined) {
	const located = yield* locateProbabilities(output);
	if (located === undefined) return undefined;

	const noise = located.noise * Math.sqrt(CLASSIFICATION_SHARES[0]! / CLASSIFICATION_SHARES[1]!);
	const axis = placeProbabilityBins(located, noise, thresholds);
	const addLogit = openAxis(axis);
	const released = yield* sumWithNoise(
		OUTCOME_LINES.length * countLineSums(axis),
		(vector, start, row, weight) =>
			addLogit(vector, start, Number(row.outcome === positive), readLogit(row, output), weight),
	);

	const table = new BinnedTable(axis, released);
	const [controls, cases] = [table.sumLine(0), table.sumLine(1)];
	if (!(controls + cases > TOTAL_SHOWS * Math.SQRT2 * table.lineNoise)) return undefined;

	const toPoints = (spread: number) => table.toPoints(OUTCOME_LINES, spread, fromLogit);
	const [points, variants] = [toPoints(SPREAD), OTHER_SPREADS.map(toPoints)];
	const hasBoth = Math.min(controls, cases) > TOTAL_SHOWS * table.lineNoise;
	const records = Math.round(controls + cases);
	return {
		performance: {
			...describeTable(points, variants, axis, hasBoth),
			records,
			events: clamp(Math.round(cases), 0, records),
		},
		estimateOwnLoss: () => estimateFromTable(points, variants, measureOwnLoss, PROBABILITY_LIMITS).logLoss,
	};
}

/**
 * Measures a table of controls and cases. The thresholds must not divide what a point stands for.
 * @param hasBoth whether both the cases and the controls stand out from the noise
 */
export function describeTable(
	table: NoisyTable,
	variants: readonly NoisyTable[],
	{
		inner,
		thresholds,
		decisionThresholds,
	}: Pick<ProbabilityAxis, "inner" | "thresholds" | "decisionThresholds">,
	hasBoth: boolean,
): Required<Pick<Performance, "measures" | "calibration" | "thresholds" | "decisionCurve">> {
	const createStatistic = ({ predictions }: ScoredRows) =>
		measureClassifier({
			task: "classification",
			outputs: [{ fine: sortDistinct(predictions[0]!), curve: thinEdges(inner, MAX_CURVE_EDGES) }],
			thresholds: Float64Array.from(thresholds),
			decisionThresholds: Float64Array.from(decisionThresholds),
		});
	const found = estimateFromTable(table, variants, createStatistic, PROBABILITY_LIMITS);
	const { auc, calibrationIntercept, calibrationSlope, ...means } = found.measures;
	const isSlopeNoise = calibrationSlope && dependsOnNoisySurprises(table, calibrationSlope);
	return {
		measures: hasBoth ? { ...found.measures, ...(isSlopeNoise && { calibrationSlope: undefined }) } : means,
		calibration: (found.calibration ?? []).flatMap(({ records, predicted, observed }) =>
			observed ? { records: Math.round(records), predicted: clamp(predicted, 0, 1), observed } : [],
		),
		thresholds: restoreOrder(found.thresholds ?? []),
		decisionCurve: (found.decisionCurve ?? []).filter(({ netBenefit }) => netBenefit !== undefined),
	};
}

/** The part of the log loss of several classes that the rows of one class add. */
function* measureOwnLoss(): Statistic<{ readonly logLoss: Estimate | undefined }> {
	const [loss] = yield* estimateRatios(1, (sums, { predictions, outcome, weight }) =>
		addToMean(sums, 0, outcome === 1 ? -log(predictions[0]!) : 0, weight),
	);
	return { logLoss: toMean(loss) };
}

/** The classes share their rows, so their errors are added up as if they were fully correlated. */
function addEstimates(terms: readonly (Estimate | undefined)[], factor = 1): Estimate | undefined {
	if (terms.includes(undefined)) return undefined;
	const add = (read: (term: Estimate) => number) => factor * sumOf(terms.map((term) => read(term!)));
	return {
		value: add(({ value }) => value),
		interval: [add(({ interval }) => interval[0]), add(({ interval }) => interval[1])],
		standardError: add(({ standardError }) => standardError),
	};
}
