/** Places the bins of a predicted probability. They begin at round probabilities where they can, which become the thresholds. */

import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { sortDistinct } from "../binFinder.ts";
import { fromLogit, toLogit } from "../intervals.ts";
import { USUAL_THRESHOLDS } from "../localPlan.ts";
import type { Row } from "../passes.ts";
import { clipProbability } from "../probabilities.ts";
import type { Axis } from "./axis.ts";
import { findShareBelow, type Located, locateValues } from "./location.ts";
import type { NoisedStatistic } from "./passes.ts";

export interface ProbabilityAxis extends Axis {
	/** The probabilities at which a bin begins, without the outer bins. */
	readonly inner: readonly number[];
	/** Those of them for the table of thresholds, and those for the decision curve. */
	readonly thresholds: readonly number[];
	readonly decisionThresholds: readonly number[];
}

/** Just beyond the logit of a clipped probability, so no prediction is clipped further than in a file's evaluation. */
const MAX_LOGIT = 36.05;
const LOGIT_CELLS = 32;
const LOGIT_EDGES = Array.from({ length: LOGIT_CELLS + 1 }, (_, i) => i - LOGIT_CELLS / 2);
/** The bins that always count reach this far beyond the located logits. */
const MARGIN = 1;
/** The distances of the outer bins' edges from those bins. */
const OUTER_EDGES = [6, 14];
const BINS = { least: 3, most: 32, perRoot: 1.1 };
/** A bin's size is the weighted mean of its shares of the rows, of the expected information and of the logits' range. */
const SIZE_WEIGHTS = { rows: 0.3, information: 0.45, range: 0.25 };
/** A bin is split if both parts keep this share of the even size. */
const MIN_SIZE = 0.65;
/** Without the thresholds that are asked for. */
export const MAX_PROBABILITY_BINS = Math.ceil(BINS.most / MIN_SIZE) + 2 * (OUTER_EDGES.length + 1) + 1;

const listSteps = (steps: number) => Array.from({ length: steps - 1 }, (_, i) => (i + 1) / steps);
const ROUND_THRESHOLDS = [...USUAL_THRESHOLDS, ...listSteps(20), ...listSteps(100)];
const OTHER_THRESHOLDS = Array.from({ length: 8 * LOGIT_CELLS }, (_, i) =>
	fromLogit(i / 8 - LOGIT_CELLS / 2),
);

export function readLogit(row: Row, output: number): number {
	return toLogit(clipProbability(row.predictions[output]!));
}

/** Takes one pass. @returns undefined if the rows are too few for the noise */
export function locateProbabilities(output: number): NoisedStatistic<Located | undefined> {
	return locateValues(LOGIT_EDGES, (row) => readLogit(row, output));
}

/**
 * More bins have less bias and more noise, so their number grows with the root of the expected events over the noise.
 * @param noise the expected standard deviation of the noise in a sum of the table
 * @param asked the thresholds that must begin a bin; by default, round ones are chosen
 */
export function placeProbabilityBins(
	located: Located,
	noise: number,
	asked?: readonly number[],
): ProbabilityAxis {
	const { edges, counts } = located;
	const askedLogits = (asked ?? []).map((threshold) => toLogit(clipProbability(threshold)));
	const low = Math.max(-MAX_LOGIT, Math.min(edges[0]!, ...askedLogits) - MARGIN);
	const high = Math.min(MAX_LOGIT, Math.max(edges.at(-1)!, ...askedLogits) + MARGIN);

	const information = counts.map((count, cell) => {
		const probability = fromLogit((edges[cell]! + edges[cell + 1]!) / 2);
		return count * probability * (1 - probability);
	});
	const bins = clamp(BINS.perRoot * Math.sqrt(sumOf(information) / noise), BINS.least, BINS.most);
	const findSizeBelow = (logit: number) =>
		SIZE_WEIGHTS.rows * findShareBelow(located, logit) +
		SIZE_WEIGHTS.information * findShareBelow({ edges, counts: information }, logit) +
		SIZE_WEIGHTS.range * clamp((logit - low) / (high - low), 0, 1);

	const chosen = [...(asked ?? [])];
	const sizesBelow = [0, 1, ...askedLogits.map(findSizeBelow)];
	for (const candidate of [...ROUND_THRESHOLDS, ...OTHER_THRESHOLDS]) {
		const size = findSizeBelow(toLogit(candidate));
		if (sizesBelow.some((other) => Math.abs(other - size) < MIN_SIZE / bins)) continue;
		chosen.push(candidate);
		sizesBelow.push(size);
	}

	const inner = [...sortDistinct(chosen)];
	const round = inner.filter((edge) => ROUND_THRESHOLDS.includes(edge) || asked?.includes(edge));
	const usual = round.filter((edge) => USUAL_THRESHOLDS.includes(edge));
	const [below, above] = [listOuterEdges(-low).map((edge) => -edge), listOuterEdges(high)];
	return {
		edges: sortDistinct([
			...below,
			low,
			...inner.map((edge) => toLogit(clipProbability(edge))),
			high,
			...above,
		]),
		outer: [below.length, above.length],
		inner,
		thresholds: asked ?? (usual.length > 0 ? usual : round),
		decisionThresholds: round,
	};
}

function listOuterEdges(end: number): number[] {
	const edges = OUTER_EDGES.map((distance) => end + distance).filter((edge) => edge < MAX_LOGIT - MARGIN);
	return end < MAX_LOGIT ? [...edges, MAX_LOGIT] : [];
}
