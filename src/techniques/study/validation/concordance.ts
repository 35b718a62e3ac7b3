/** Harrell's C over the pairs within each site, with the infinitesimal jackknife's variance. */
import { dot } from "#src/statistics/matrices.ts";
import { normalQuantile } from "#src/statistics/normal.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { Estimate } from "../contract/answer.ts";
import { raiseMaximum } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import { RankedWeights } from "../survival/concordance.ts";

/** The sums of {@link pairSums}, and the number of sites that stream their records. */
export const CONCORDANCE_VALUES = 6;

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
