/** The AUC and the thresholds of a score that is not a probability, such as points, from three noised passes. */
import { clamp } from "../../../statistics/clamp.ts";
import { sumOf } from "../../../statistics/sumOf.ts";
import {
	BinnedTable,
	countLineSums,
	OTHER_SPREADS,
	openAxis,
	SPREAD,
	sortDistinct,
	thinEdges,
} from "./axis.ts";
import { describeTable, MAX_CURVE_EDGES, OUTCOME_LINES, type SizedPerformance } from "./classification.ts";
import { TOTAL_SHOWS } from "./limits.ts";
import { type Located, locateValues, OCTAVES, splitEvenly, zoomIn } from "./location.ts";
import { type NoisedStatistic, sumWithNoise } from "./passes.ts";

export const RANKING_SHARES = [0.08, 0.1, 0.82];
const BINS = { least: 3, most: 24, perRoot: 0.6 };
/** Without the thresholds that are asked for. */
export const MAX_RANKING_BINS = BINS.most + 2;

/** @returns undefined if the rows are too few for the noise */
export function* measureNoisedRanking(
	asked: readonly number[] | undefined,
): NoisedStatistic<SizedPerformance | undefined> {
	const coarse = yield* locateValues(OCTAVES, (row) => row.predictions[0]!);
	if (coarse === undefined) return undefined;
	const located = yield* zoomIn(coarse, (row) => row.predictions[0]!);

	const round = chooseRoundEdges(located);
	const inner = sortDistinct([...round, ...(asked ?? [])]);
	const [least, largest] = [Math.min(located.edges[0]!, ...inner), Math.max(located.edges.at(-1)!, ...inner)];
	// Scores beyond the ends count as tied.
	const [low, high] = [least - (largest - least) / 8, largest + (largest - least) / 8];
	const axis = { edges: sortDistinct([low, ...inner, high]), outer: [0, 0] } as const;
	const addScore = openAxis(axis);
	const released = yield* sumWithNoise(
		OUTCOME_LINES.length * countLineSums(axis),
		(vector, start, row, weight) =>
			addScore(vector, start, Number(row.outcome === 1), row.predictions[0]!, weight),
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

/** Returns quantiles, rounded to a power of ten that divides their range into 10 to 100 steps. */
function chooseRoundEdges(located: Located): number[] {
	const bins = clamp(
		Math.round(BINS.perRoot * Math.sqrt(sumOf(located.counts) / located.noise)),
		BINS.least,
		BINS.most,
	);
	const range = located.edges.at(-1)! - located.edges[0]!;
	const exponent = Number(range.toExponential().split("e")[1]) - 1;
	const step = Number(`1e${exponent}`);
	const quantiles = splitEvenly(located, bins).slice(1, -1);
	return [...sortDistinct(quantiles.map((edge) => Number(`${Math.round(edge / step)}e${exponent}`)))];
}
