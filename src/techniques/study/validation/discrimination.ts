/** How well scores rank the outcomes: the AUC with DeLong's variance, and Harrell's C with the infinitesimal jackknife's. */
import { clamp } from "#src/statistics/clamp.ts";
import { addTerm } from "#src/statistics/exactSummation.ts";
import { dot } from "#src/statistics/matrices.ts";
import { normalQuantile } from "#src/statistics/normal.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { Estimate } from "../contract/answer.ts";
import { addToSet, raiseMaximum, type Scans, type Tally, valuesFrom } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Moments } from "../regression/moments.ts";
import { RankedWeights } from "../survival/concordance.ts";
import { BINS, binOf } from "./histogram.ts";

/** A site ranks up to this many distinct scores exactly. With more, it uses as many equal bins. */
const MAX_RANKS = 2 ** 16;
/** The least distance between points of the ROC curve, in both rates together. */
const ROC_STEP = 0.02;
/** The sums of {@link pairSums}, and the number of sites that stream their records. */
export const CONCORDANCE_VALUES = 6;

/** The numbers of rows without and with an event, by rising score. */
type Histogram = readonly Float64Array[];

/** Returns by class and bin the share of the other class that a record is in the right order with. A tie counts half. */
function placementsIn([controls, cases]: Histogram): Float64Array[] {
	const sharesBelow = (counts: Float64Array) => {
		const all = sumOf(counts);
		let upTo = 0;
		return counts.map((count) => {
			upTo += count;
			return (upTo - count / 2) / all;
		});
	};
	return [sharesBelow(cases!).map((share) => 1 - share), sharesBelow(controls!)];
}

/** Returns each class's sums of its records' placements, and of their squares. */
function placementSums(histogram: Histogram, placements: readonly Float64Array[]): Float64Array {
	return Float64Array.from(
		placements.flatMap((own, one) => [
			dot(histogram[one]!, own),
			dot(
				histogram[one]!,
				own.map((share) => share * share),
			),
		]),
	);
}

function delongVariance(histogram: Histogram, sums: Float64Array): number {
	const [controls = 0, cases = 0] = histogram.map((counts, one) => {
		const [size, first, second] = [sumOf(counts), sums[2 * one]!, sums[2 * one + 1]!];
		return (second - (first * first) / size) / (size * (size - 1));
	});
	return controls + cases;
}

/**
 * Returns the AUC of all sites' records. Smoothing moves both classes in the histogram. Placing the true records of one
 * class in the other's histogram measures the error of each move, and leaves only their product.
 */
export function* pooledAuc(histogram: Histogram, score: Moments): Steps<ExactSum, Estimate> {
	const placements = placementsIn(histogram);
	const local = (table: StudyTable) => {
		const [outcome, own] = [table.values("outcome"), histogram.map(() => new Float64Array(BINS))];
		for (const [row, value] of table.values("score").entries()) own[outcome[row]!]![binOf(value, score)]!++;
		return placementSums(own, placements);
	};
	const [controls = 0, cases = 0] = histogram.map((counts) => sumOf(counts));
	const sums = yield { name: "placements", length: 4, span: controls + cases, local };

	const ofHistogram = placementSums(histogram, placements)[0]! / controls;
	const auc = sums[0]! / controls + sums[2]! / cases - ofHistogram;
	return shareWith(clamp(auc, 0, 1), delongVariance(histogram, sums));
}

export function rocOf([controls, cases]: Histogram): [number, number][] {
	const rateFrom = (counts: Float64Array, bin: number) => sumOf(counts.subarray(bin)) / sumOf(counts);
	const points: [number, number][] = [[0, 0]];
	for (let bin = cases!.length - 1; bin > 0; bin--) {
		const [x, y] = [rateFrom(controls!, bin), rateFrom(cases!, bin)];
		const [lastX, lastY] = points.at(-1)!;
		if (x - lastX + y - lastY >= ROC_STEP) points.push([x, y]);
	}
	return [...points, [1, 1]];
}

/** Returns the AUC of one site's records. Its sum must not be pooled. */
export function* ownAuc(): Steps<ExactSum, Estimate> {
	function* scans(): Scans<Float64Array> {
		const { ranks, rankOf } = yield* ranking();
		const add = (block: StudyTable, { sums }: Tally) => {
			const outcome = block.values("outcome");
			for (const [row, score] of block.values("score").entries())
				addTerm(sums, outcome[row]! * ranks + rankOf(score), 1);
		};
		const { sums } = yield { sums: 2 * ranks, add };

		const histogram = [sums.subarray(0, ranks), sums.subarray(ranks)];
		const placed = placementSums(histogram, placementsIn(histogram));
		return Float64Array.of(placed[0]! / sumOf(histogram[0]!), delongVariance(histogram, placed));
	}
	const [auc = 0, variance = 0] = yield { name: "AUC", length: 2, span: 1, ...valuesFrom(scans) };
	return shareWith(auc, variance);
}

function* ranking(): Scans<{ ranks: number; rankOf(score: number): number }> {
	const add = (block: StudyTable, tally: Tally) => {
		addToSet(tally, 0, block.values("score"));
		for (const score of block.values("score")) raiseMaximum(tally, 0, score);
	};
	const { maxima, sets } = yield { maxima: 1, sets: [MAX_RANKS + 1], add };
	const scores = sets[0]!;
	if (scores.length <= MAX_RANKS) {
		const ranks = ranksOf(scores);
		return { ranks: scores.length, rankOf: (score) => ranks.get(score)! };
	}
	const step = (maxima[0]! - scores[0]!) / (MAX_RANKS - 1);
	return { ranks: MAX_RANKS, rankOf: (score) => Math.round((score - scores[0]!) / step) };
}

function ranksOf(ascending: Float64Array): Map<number, number> {
	return new Map(Array.from(ascending, (score, rank) => [score, rank]));
}

/** Returns Harrell's C over the pairs within each site, or undefined if a site streams: ranking needs all records at once. */
export function* concordanceOf(records: number): Steps<ExactSum, Estimate | undefined> {
	const [pairs, squares] = [records * records, records * records * records];
	const [agreeing = 0, comparable = 0, aa = 0, ac = 0, cc = 0, streaming = 0] = yield {
		name: "concordance",
		length: CONCORDANCE_VALUES,
		span: Float64Array.of(pairs, pairs, squares, squares, squares, 1),
		local: (table) => Float64Array.of(...pairSums(table), 0),
		*scans() {
			const { maxima } = yield { maxima: 1, add: (block, tally) => raiseMaximum(tally, 0, block.rows) };
			return Float64Array.of(0, 0, 0, 0, 0, Number(maxima[0]! > 0));
		},
	};
	if (streaming > 0.5 || comparable < 0.5) return undefined;
	const share = agreeing / comparable;
	return shareWith(share, (4 * (aa - 2 * share * ac + share * share * cc)) / (comparable * comparable));
}

/** With a row's numbers a of concordant and c of comparable pairs, returns the sums of a, c, a², ac and c². */
function pairSums(table: StudyTable): number[] {
	const [score, outcome, time] = [table.values("score"), table.values("outcome"), table.values("time")];
	const ranks = ranksOf(score.toSorted());
	const order = [...time.keys()].sort((i, j) => time[i]! - time[j]! || outcome[j]! - outcome[i]!);
	const tied = [...Map.groupBy(order, (row) => `${time[row]} ${outcome[row]}`).values()];
	const [agreeing, comparable] = [new Float64Array(table.rows), new Float64Array(table.rows)];
	// An event should score above the records that outlast it, and any record below the events before it.
	for (const isForward of [false, true]) {
		const passed = new RankedWeights(table.rows);
		for (const rows of isForward ? tied : tied.toReversed()) {
			const isEvent = outcome[rows[0]!] === 1;
			const all = passed.below(table.rows);
			for (const row of isForward || isEvent ? rows : []) {
				const rank = ranks.get(score[row]!)!;
				const below = (passed.below(rank) + passed.below(rank + 1)) / 2;
				agreeing[row]! += isForward ? all - below : below;
				comparable[row]! += all;
			}
			for (const row of !isForward || isEvent ? rows : []) passed.add(ranks.get(score[row]!)!, 1);
		}
	}
	return [
		sumOf(agreeing),
		sumOf(comparable),
		dot(agreeing, agreeing),
		dot(agreeing, comparable),
		dot(comparable, comparable),
	];
}

function shareWith(estimate: number, variance: number): Estimate {
	const margin = normalQuantile(0.975) * Math.sqrt(Math.max(0, variance));
	return { estimate, lower: Math.max(0, estimate - margin), upper: Math.min(1, estimate + margin) };
}
