/**
 * A survival model's performance from three noised passes. Two locate the scores, times and risks, and estimate censoring.
 * The third has the table of the concordance, and for each horizon a table of risks by outcome in which each case has its
 * inverse probability of censoring weight.
 */
import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { fromLogit } from "../intervals.ts";
import type { Row, Statistic } from "../passes.ts";
import { addToMean, estimateRatios, toMean } from "../ratios.ts";
import type { HorizonPerformance, Measures } from "../report.ts";
import { BinnedTable, countLineSums, type Line, OTHER_SPREADS, openAxis, SPREAD } from "./axis.ts";
import { type CensoringWeights, estimateCensoringWeights, MAX_INTERVALS } from "./censoring.ts";
import { describeTable, type SizedPerformance } from "./classification.ts";
import { estimateNoisedConcordance } from "./concordance.ts";
import { PROBABILITY_LIMITS, TOTAL_SHOWS } from "./limits.ts";
import { detectWholeNumbers, type Located, locateValues, OCTAVES, zoomIn } from "./location.ts";
import { countWithNoise, type NoisedStatistic, shareBudget, sumWithNoise } from "./passes.ts";
import { locateProbabilities, placeProbabilityBins, readLogit } from "./probabilityBins.ts";
import { estimateFromTable, type NoisyTable } from "./propagation.ts";

export const SURVIVAL_SHARES = [0.08, 0.22, 0.7];
/** The third line has what is left of each row's weight of 1, so that the lines add up to all rows. */
const [CONTROLS, CASES, REST] = [0, 1, 2];
export const HORIZON_LINES = 3;
const MIN_INTERVALS = 3;
/** The noise in a horizon's table, as a share of that in the histogram that places its bins. */
const NOISE_RATIO = 0.35;

/**
 * A horizon is left out if the rows that reach it are too few for the noise.
 * @returns undefined if all rows are
 */
export function* measureNoisedSurvival(
	horizons: readonly number[],
): NoisedStatistic<SizedPerformance | undefined> {
	const [coarseScores, coarseTimes, isDiscrete] = yield* shareBudget(
		[
			locateValues(OCTAVES, (row) => row.score),
			locateValues(OCTAVES, (row) => row.time),
			detectWholeNumbers((row) => row.time),
		],
		[0.5, 0.42, 0.08],
	);
	if (coarseScores === undefined || coarseTimes === undefined) return undefined;

	const intervals = clamp(
		Math.round(Math.sqrt(sumOf(coarseTimes.counts) / coarseTimes.noise)),
		MIN_INTERVALS,
		MAX_INTERVALS,
	);
	const [scores, eventTimes, [weights, risks]] = yield* shareBudget(
		[
			zoomIn(coarseScores, (row) => row.score),
			zoomIn(coarseTimes, (row) => (row.outcome === 1 ? row.time : Number.NaN)),
			prepareHorizons(horizons, intervals, isDiscrete),
		],
		[0.1, 0.15, 0.75],
	);

	const [{ totals }, concordance, atHorizons] = yield* shareBudget(
		[
			countWithNoise(2, (row) => Number(row.outcome === 1)),
			estimateNoisedConcordance(scores, eventTimes, isDiscrete),
			shareBudget(
				horizons.map((time, output) => measureHorizon(time, output, risks[output], weights[output])),
			),
		],
		[0.04, 0.36, 0.6],
	);
	const records = Math.max(0, Math.round(sumOf(totals)));
	return {
		records,
		events: clamp(Math.round(totals[1]!), 0, records),
		measures: { concordance },
		horizons: atHorizons.filter((one) => one !== undefined),
	};
}

function* prepareHorizons(
	horizons: readonly number[],
	intervals: number,
	isDiscrete: boolean,
): NoisedStatistic<[(CensoringWeights | undefined)[], (Located | undefined)[]]> {
	if (horizons.length === 0) return [[], []];
	return yield* shareBudget(
		[
			estimateCensoringWeights(horizons, intervals, isDiscrete),
			shareBudget(horizons.map((_, output) => locateProbabilities(output))),
		],
		[0.55, 0.45],
	);
}

function* measureHorizon(
	time: number,
	output: number,
	located: Located | undefined,
	weights: CensoringWeights | undefined,
): NoisedStatistic<HorizonPerformance | undefined> {
	if (located === undefined || weights === undefined) return undefined;

	const { weighCase, caseScale, caseMeans, controlWeight, ratioError } = weights;
	const axis = placeProbabilityBins(located, NOISE_RATIO * located.noise * caseScale);
	const addLogit = openAxis(axis);
	const addRow = (vector: Float64Array, start: number, row: Row, weight: number) => {
		const isCase = row.outcome === 1 && row.time <= time;
		const known = isCase ? weighCase(row.time) : Number(row.time >= time);
		const logit = readLogit(row, output);
		addLogit(vector, start, isCase ? CASES : CONTROLS, logit, weight * known);
		addLogit(vector, start, REST, logit, weight * (1 - known));
	};
	const table = new BinnedTable(axis, yield* sumWithNoise(HORIZON_LINES * countLineSums(axis), addRow));

	const weighted: Line[] = [
		{ outcome: 0, scale: controlWeight },
		{ outcome: 1, scale: caseScale, meanWeight: caseMeans[1] },
	];
	const all = Array.from({ length: HORIZON_LINES }, () => ({ outcome: 0 }));
	const listTables = (lines: readonly Line[]) => {
		const toPoints = (spread: number) => table.toPoints(lines, spread, fromLogit);
		return [toPoints(SPREAD), OTHER_SPREADS.map(toPoints)] as const;
	};
	const [controls, cases] = [table.sumLine(CONTROLS), table.sumLine(CASES)];
	const [points, variants] = listTables(weighted);
	const { measures, calibration } = describeTable(
		addRatioError(points, ratioError),
		variants,
		{ inner: axis.inner, thresholds: [], decisionThresholds: [] },
		Math.min(controls, cases) > TOTAL_SHOWS * table.lineNoise,
	);
	const { logLoss: _, ...own } = measures;
	return {
		time,
		events: Math.max(0, Math.round((cases * caseScale) / caseMeans[0])),
		eventFree: Math.max(0, Math.round(controls)),
		measures: { ...own, ...estimateFromTable(...listTables(all), averageRisks, PROBABILITY_LIMITS) },
		calibration,
	};
}

function addRatioError(table: NoisyTable, error: number): NoisyTable {
	const { outcomes, weights } = table.points;
	const source = Array.from(
		weights,
		(weight, point) => [point, outcomes[point] === 0 ? error * weight : 0] as const,
	);
	return { ...table, noise: [...table.noise, source] };
}

function* averageRisks(): Statistic<Measures> {
	const [mean] = yield* estimateRatios(1, (sums, row) => addToMean(sums, 0, row.predictions[0]!, row.weight));
	return { meanPredicted: toMean(mean) };
}
