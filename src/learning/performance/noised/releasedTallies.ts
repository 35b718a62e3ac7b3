/**
 * Further figures from the score histograms that a private training and an evaluation job release anyway. Those jobs have
 * their own estimates of the AUC and the other measures, which are not repeated here.
 */

import { clamp } from "#src/statistics/clamp.ts";
import { cholesky } from "#src/statistics/matrices.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { SCORE_KNOTS, SCORE_STEP } from "../../measures/quality/knots.ts";
import type { ScoreCurves } from "../../measures/quality/scoreCurves.ts";
import type { ScoreHistogram as KnotHistogram } from "../../measures/quality/scoreHistogram.ts";
import { type ScoreHistogram, scoreBin } from "../../measures/ranking.ts";
import { sortDistinct } from "../binFinder.ts";
import { fromLogit, toLogit } from "../intervals.ts";
import { USUAL_THRESHOLDS } from "../localPlan.ts";
import type { DecisionPoint, Measures, ThresholdRow } from "../report.ts";
import { OTHER_SPREADS, SPREAD, thinEdges } from "./axis.ts";
import { describeTable } from "./classification.ts";
import type { NoiseSource, NoisyTable } from "./propagation.ts";

/** Both lists have the same thresholds. */
export interface Decisions {
	readonly thresholds: ThresholdRow[];
	readonly decisionCurve: DecisionPoint[];
}

export const MAX_TALLY_THRESHOLDS = 8;
/** A threshold is listed if it leaves at least this share of the records on each side. */
const MIN_SIDE = 0.01;
/** In log-odds. */
const MAX_BIN_WIDTH = 2.5;
/**
 * A record is split between two knots, so it may lie on the other side of a threshold that is near. For smooth scores, these
 * errors cancel. The shift is in log-odds.
 */
const ALLOWANCES = {
	smooth: { spreads: OTHER_SPREADS, shift: SCORE_STEP / 2 },
	clustered: { spreads: [0.3, 0.98], shift: 1.5 * SCORE_STEP },
};
/** Compares two knots with the two on either side of them. */
const PEAK = [-0.5, -0.5, 1, 1, -0.5, -0.5];
/** In standard deviations. The calibration rests on the tails of the rarer class, which show only if it is this large. */
const [PEAK_SHOWS, CLASS_SHOWS] = [3.5, 12];
/** Keeps the covariance of the points positive definite, as a share of each variance. */
const RIDGE = 1e-9;
const EDGE_STEPS = 1_000_000;

/** Measures the histograms of a training's final evaluation. They must have noise. */
export function measureKnotHistograms({
	occupied,
	range,
}: ScoreCurves): (Decisions & Pick<Measures, "calibrationIntercept" | "calibrationSlope">) | undefined {
	// The knots at 0 and 1 count as one step beyond their neighbors.
	const logits = SCORE_KNOTS.map((_, knot) => (knot - (SCORE_KNOTS.length - 1) / 2) * SCORE_STEP).slice(
		...range,
	);
	const [low, high] = [logits[0]! - SCORE_STEP, logits.at(-1)! + SCORE_STEP];
	const records = sumOf(occupied.map(({ total }) => total.value));
	const dividing = USUAL_THRESHOLDS.filter((threshold) => {
		const logit = toLogit(threshold);
		const isAbove = logits.map((one) => Number(one >= logit));
		const isWithin = logit > low + 3 * SCORE_STEP && logit < high - 3 * SCORE_STEP;
		return isWithin && dividesRecords(sumOf(occupied.map((one) => one.over(isAbove))) / records);
	});
	const thresholds = [...thinEdges(dividing, MAX_TALLY_THRESHOLDS)];
	const edges = fillGaps([low, ...thresholds.map(toLogit), high]);

	const { terms, table } = gatherKnots(occupied, logits, edges, SPREAD, 0);
	const noise = occupied.map((histogram, side) => listNoiseSources(histogram, terms, side * terms.length));
	if (noise.includes(undefined)) return undefined;

	const { spreads, shift } = hasClusters(occupied) ? ALLOWANCES.clustered : ALLOWANCES.smooth;
	const variants = [
		...spreads.map((spread) => gatherKnots(occupied, logits, edges, spread, 0).table),
		...[-shift, shift].map((moved) => gatherKnots(occupied, logits, edges, SPREAD, moved).table),
	];
	const found = describeTable(
		{ ...table, noise: noise.flatMap((sources) => sources!) },
		variants,
		{ inner: [], thresholds, decisionThresholds: thresholds },
		occupied.every(({ total }) => total.value > CLASS_SHOWS * Math.sqrt(total.variance)),
	);
	const { calibrationIntercept, calibrationSlope } = found.measures;
	return { calibrationIntercept, calibrationSlope, ...selectDecisions(found) };
}

/**
 * Measures the histograms of an evaluation job, whose bins' edges are the only possible thresholds. The bins are too wide
 * for a calibration intercept or slope.
 */
export function measureScoreBins([positives, negatives]: readonly [
	ScoreHistogram,
	ScoreHistogram,
]): Decisions {
	const thresholds = listScoreEdges(positives.counts.length);
	const middles = [0, ...thresholds].map((edge, bin) => (edge + (thresholds[bin] ?? 1)) / 2);
	const sides = [negatives, positives];
	const points = {
		predictions: [Float64Array.from([...middles, ...middles])],
		outcomes: Float64Array.from(sides.flatMap(({ counts }, side) => counts.map(() => side))),
		weights: Float64Array.from(sides.flatMap(({ counts }) => counts)),
	};
	const noise = Array.from(
		points.outcomes,
		(side, point): NoiseSource => [[point, Math.sqrt(sides[side]!.noiseVariance)]],
	);
	return selectDecisions(
		describeTable({ points, noise }, [], { inner: [], thresholds, decisionThresholds: thresholds }, false),
	);
}

/** Returns the probability at which each bin after the first begins, by bisection, to six decimals. */
function listScoreEdges(bins: number): number[] {
	return Array.from({ length: bins - 1 }, (_, below) => {
		let [low, high] = [0, EDGE_STEPS];
		while (high - low > 1) {
			const middle = (low + high) >> 1;
			if (scoreBin(middle / EDGE_STEPS, 2, bins) > below) high = middle;
			else low = middle;
		}
		return high / EDGE_STEPS;
	});
}

/** Whether some score has more records than its neighbors, by more than noise and chance explain. */
function hasClusters(histograms: readonly KnotHistogram[]): boolean {
	const counts = histograms[0]!.counts.map((count, knot) => count + histograms[1]!.counts[knot]!);
	const middle = (counts.length - PEAK.length) >> 1;
	const noise = sumOf(
		histograms.map((one) => one.noiseIn(counts.map((_, knot) => PEAK[knot - middle] ?? 0))),
	);
	return counts.slice(PEAK.length - 1).some((_, first) => {
		const terms = PEAK.map((term, i) => term * counts[first + i]!);
		const chance = Math.max(0, sumOf(terms.map((term, i) => term * PEAK[i]!)));
		return sumOf(terms) > PEAK_SHOWS * Math.sqrt(noise + chance);
	});
}

function dividesRecords(share: number): boolean {
	return share >= MIN_SIDE && share <= 1 - MIN_SIDE;
}

function selectDecisions({ thresholds, decisionCurve }: Decisions): Decisions {
	const kept = decisionCurve.flatMap((point) => {
		const row = thresholds.find(({ threshold }) => threshold === point.threshold)!;
		return row.positiveRate && dividesRecords(row.positiveRate.value) ? { row, point } : [];
	});
	return { thresholds: kept.map(({ row }) => row), decisionCurve: kept.map(({ point }) => point) };
}

function fillGaps(edges: readonly number[]): Float64Array {
	const added = edges.slice(1).flatMap((end, i) => {
		const parts = Math.ceil((end - edges[i]!) / MAX_BIN_WIDTH);
		return Array.from(
			{ length: parts - 1 },
			(_, part) => edges[i]! + ((part + 1) * (end - edges[i]!)) / parts,
		);
	});
	return sortDistinct([...edges, ...added]);
}

/**
 * Gathers the knots in two points for each bin, as axis.ts does with rows.
 * @param shift is added to the knots' logits when they are assigned to bins
 * @returns also, for each point of one class, what a record at each knot adds to it
 */
function gatherKnots(
	histograms: readonly KnotHistogram[],
	logits: readonly number[],
	edges: Float64Array,
	spread: number,
	shift: number,
): { terms: number[][]; table: NoisyTable } {
	const [terms, predictions]: [number[][], number[]] = [[], []];
	for (let bin = 0; bin + 1 < edges.length; bin++) {
		const [middle, reach] = [
			(edges[bin]! + edges[bin + 1]!) / 2,
			(spread * (edges[bin + 1]! - edges[bin]!)) / 2,
		];
		const findShareAbove = (logit: number, edge: number) =>
			clamp((logit + shift - edges[edge]!) / SCORE_STEP + 0.5, 0, 1);
		const shares = logits.map((logit) => findShareAbove(logit, bin) - findShareAbove(logit, bin + 1));
		for (const side of [-1, 1]) {
			predictions.push(fromLogit(middle + side * reach));
			terms.push(shares.map((share, knot) => (share * (1 + (side * (logits[knot]! - middle)) / reach)) / 2));
		}
	}
	const points = {
		predictions: [Float64Array.from(histograms.flatMap(() => predictions))],
		outcomes: Float64Array.from(histograms.flatMap((_, side) => predictions.map(() => side))),
		weights: Float64Array.from(histograms.flatMap((histogram) => terms.map((own) => histogram.over(own)))),
	};
	return { terms, table: { points, noise: [] } };
}

/** The columns of the Cholesky factor of the points' covariance are independent sources of noise. */
function listNoiseSources(
	histogram: KnotHistogram,
	terms: readonly number[][],
	firstPoint: number,
): NoiseSource[] | undefined {
	const { length } = terms;
	const variances = terms.map((own) => histogram.noiseIn(own));
	const covariance = new Float64Array(length * length);
	for (let i = 0; i < length; i++) {
		covariance[i * length + i] = variances[i]! * (1 + RIDGE);
		for (let j = 0; j < i; j++) {
			const ofBoth = histogram.noiseIn(terms[i]!.map((term, knot) => term + terms[j]![knot]!));
			covariance[i * length + j] = (ofBoth - variances[i]! - variances[j]!) / 2;
		}
	}
	const factor = cholesky(covariance);
	return (
		factor &&
		terms.map((_, column) =>
			terms
				.slice(column)
				.map((_, i) => [firstPoint + column + i, factor[(column + i) * length + column]!] as const),
		)
	);
}
