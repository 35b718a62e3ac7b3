/** The AUC and the thresholds of a score that is not a probability, such as points, from three noised passes. */

import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { sortDistinct } from "../binFinder.ts";
import type { Row } from "../passes.ts";
import { BinnedTable, countLineSums, OTHER_SPREADS, openAxis, SPREAD, thinEdges } from "./axis.ts";
import { describeTable, MAX_CURVE_EDGES, OUTCOME_LINES, type SizedPerformance } from "./classification.ts";
import { TOTAL_SHOWS } from "./limits.ts";
import { detectWholeNumbers, type Located, locateValues, OCTAVES, splitBulk, zoomIn } from "./location.ts";
import { type NoisedStatistic, shareBudget, sumWithNoise } from "./passes.ts";

export const RANKING_SHARES = [0.08, 0.1, 0.82];
const BINS = { least: 3, most: 24, perRoot: 0.6 };
/** Without the thresholds that are asked for. */
export const MAX_RANKING_BINS = BINS.most + 2;

/** Gives whole scores steps of at least 1. */
const MIN_WHOLE_RANGE = 10;

const readScore = (row: Row) => row.predictions[0]!;

/** @returns undefined if the rows are too few for the noise */
export function* measureNoisedRanking(
	asked: readonly number[] | undefined,
): NoisedStatistic<SizedPerformance | undefined> {
	const [coarse, isWhole] = yield* shareBudget(
		[locateValues(OCTAVES, readScore), detectWholeNumbers(readScore)],
		[0.88, 0.12],
	);
	if (coarse === undefined) return undefined;

	const { round, bulkRange } = chooseRoundEdges(yield* zoomIn(coarse, readScore), isWhole);
	const inner = sortDistinct([...round, ...(asked ?? [])]);
	// Scores beyond the ends count as tied.
	const [low, high] = [inner[0]! - bulkRange / 2, inner.at(-1)! + bulkRange];
	const axis = { edges: sortDistinct([low, ...inner, high]), outer: [0, 0] } as const;
	const addScore = openAxis(axis);
	const released = yield* sumWithNoise(
		OUTCOME_LINES.length * countLineSums(axis),
		(vector, start, row, weight) =>
			addScore(vector, start, Number(row.outcome === 1), readScore(row), weight),
	);

	const table = new BinnedTable(axis, released);
	const [controls, cases] = [table.sumLine(0), table.sumLine(1)];
	if (!(controls + cases > TOTAL_SHOWS * Math.SQRT2 * table.lineNoise)) return undefined;

	// The estimators take probabilities, and these keep the order of the scores.
	const toShare = (score: number) => (score - low) / (high - low);
	const toPoints = (spread: number) => table.toPoints(OUTCOME_LINES, spread, toShare);
	const listed = asked ?? [...thinEdges(round, MAX_CURVE_EDGES)];
	const { measures, thresholds } = describeTable(
		toPoints(SPREAD),
		OTHER_SPREADS.map(toPoints),
		{ inner: [], thresholds: listed.map(toShare), decisionThresholds: [] },
		Math.min(controls, cases) > TOTAL_SHOWS * table.lineNoise,
	);
	const records = Math.round(controls + cases);
	return {
		records,
		events: clamp(Math.round(cases), 0, records),
		measures: { auc: measures.auc, meanObserved: measures.meanObserved },
		thresholds: thresholds.map((row, i) => ({ ...row, threshold: listed[i]! })),
	};
}

/**
 * Returns quantiles, rounded up to a power of ten that divides the bulk of the scores into 10 to 100 steps. A bin thus ends
 * after a score that many rows share.
 */
function chooseRoundEdges(located: Located, isWhole: boolean): { round: number[]; bulkRange: number } {
	const root = Math.sqrt(sumOf(located.counts) / located.noise);
	const edges = splitBulk(located, clamp(Math.round(BINS.perRoot * root), BINS.least, BINS.most));
	const bulkRange = Math.max(isWhole ? MIN_WHOLE_RANGE : 0, edges.at(-1)! - edges[0]!);
	const exponent = Number(bulkRange.toExponential().split("e")[1]) - 1;
	const step = Number(`1e${exponent}`);
	const round = edges.slice(1, -1).map((edge) => Number(`${Math.ceil(edge / step)}e${exponent}`));
	return { round: [...sortDistinct(round)], bulkRange };
}
