/**
 * The tests of Wilcoxon (1945) and of Kruskal and Wallis (1952), corrected for ties. Each value gets the middle rank of
 * its bin, and only each group's sum of ranks is revealed. ../README.md derives the bounds.
 */
import { chiSquaredQuantile, chiSquaredTail } from "#src/statistics/distributions.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExactSum, Steps } from "../../contract/analysis.ts";
import type { TableTest } from "../../contract/answer.ts";
import type { StudyTable } from "../../contract/table.ts";
import { preciseSum } from "../../regression/preciseSum.ts";
import { unitsTogether } from "../../regression/smallCounts.ts";
import { roundOutward } from "../../rounding.ts";
import type { Layout } from "../layout.ts";
import {
	findIntervals,
	type Interval,
	locateValue,
	MAX_BIN_SUMS,
	type Range,
	type RankedColumn,
} from "./rankBins.ts";

export const MAX_RANK_SUMS = MAX_BIN_SUMS + 1;

/** A normal variable lies within this many standard deviations with a probability of 99 %. */
const LIKELY_DEVIATIONS = 2.576;

/** These names are certified. */
const WILCOXON = "Wilcoxon rank-sum test";
const KRUSKAL_WALLIS = "Kruskal-Wallis test";

export interface TestedColumn extends RankedColumn {
	/** The number of values in each of the layout's groups. At least two have some. */
	readonly sizes: readonly number[];
}

/** Neighboring intervals whose values share a rank. */
interface Bin extends Range {
	readonly parts: readonly Interval[];
	readonly rows: number;
}

/**
 * Returns the tests by column. One whose values all fall into one bin has none.
 * @param hasRepeats whether a person has several records, and so may be in several intervals
 */
export function* testRanks(
	layout: Layout,
	columns: readonly TestedColumn[],
	{ participants, hasRepeats }: { readonly participants: number; readonly hasRepeats: boolean },
): Steps<ExactSum, Map<string, TableTest>> {
	const intervals = yield* findIntervals(layout, columns);
	const binned = columns
		.map((column, c) => ({
			...column,
			bins: mergeSmallIntervals(intervals[c]!, layout.smallestCell, hasRepeats),
		}))
		.filter(({ bins }) => bins.length > 1);
	if (binned.length === 0) return new Map();

	const groups = layout.groups.length;
	const local = (table: StudyTable) =>
		Float64Array.from(binned.flatMap(({ name, bins }) => [...sumCenteredRanks(layout, table, name, bins)]));
	const span = Float64Array.from(
		binned.flatMap(({ sizes, moments }) => sizes.map((size) => (size + 1) * moments.count)),
	);
	const sum = { name: "rank sums", length: span.length, span, local };
	const { total } = yield* preciseSum(sum, participants);

	return new Map(
		binned.map(({ name, sizes, bins }, c) => {
			const excesses = sizes.map((_, group) => Math.round(2 * total[c * groups + group]!) / 2);
			const hasValues = (_: number, group: number) => sizes[group]! > 0;
			return [name, computeTest(excesses.filter(hasValues), sizes.filter(hasValues), bins)];
		}),
	);
}

/** Joins each small interval with its smaller neighbor, so that a rank never belongs to a few units only. */
function mergeSmallIntervals(
	intervals: readonly Interval[],
	smallestCell: number,
	hasRepeats: boolean,
): Bin[] {
	const countRows = (parts: readonly Interval[]) => sumOf(parts.map(({ rows }) => rows));
	const merged: Interval[][] = [];
	let pending: Interval[] = [];
	for (const [at, interval] of intervals.entries()) {
		pending.push(interval);
		const [previous, next] = [merged.at(-1), intervals[at + 1]];
		const units = unitsTogether(
			pending.map((one) => one.units),
			hasRepeats,
		);
		if (units >= smallestCell) merged.push(pending);
		else if (previous && countRows(previous) < (next?.rows ?? Infinity)) previous.push(...pending);
		else continue;
		pending = [];
	}
	return merged.map((parts) => ({
		low: parts[0]!.low,
		high: parts.at(-1)!.high,
		parts,
		rows: countRows(parts),
	}));
}

/** Returns, for each group, the sum of its ranks' distances from the mean rank. */
function sumCenteredRanks(
	layout: Layout,
	table: StudyTable,
	column: string,
	bins: readonly Bin[],
): Float64Array {
	let below = -sumOf(bins.map(({ rows }) => rows)) / 2;
	const ranks = bins.map(({ rows }) => {
		below += rows;
		return below - rows / 2;
	});

	const [values, groups] = [table.values(column), layout.groupsOf(table)];
	const sums = new Float64Array(layout.groups.length);
	for (let row = 0; row < values.length; row++)
		if (!Number.isNaN(values[row]! + groups[row]!))
			sums[groups[row]!]! += ranks[locateValue(bins, values[row]!)]!;
	return sums;
}

/** @param excesses each group's sum of ranks, minus its expectation */
function computeTest(excesses: readonly number[], sizes: readonly number[], bins: readonly Bin[]): TableTest {
	const total = sumOf(sizes);
	const between = Math.sqrt(sumOf(excesses.map((excess, group) => (excess * excess) / sizes[group]!)));
	const scatter = computeScatter(total) - sumScatters(bins);
	const pValue = computePValue(between, scatter, sizes);
	const test =
		sizes.length === 2
			? { name: WILCOXON, statistic: excesses[0]! + (sizes[0]! * sizes[1]!) / 2, degreesOfFreedom: [] }
			: {
					name: KRUSKAL_WALLIS,
					statistic: ((total - 1) * between * between) / scatter,
					degreesOfFreedom: [sizes.length - 1],
				};

	const isExact = bins.every(({ parts }) => parts.length === 1 && parts[0]!.state === "tied");
	if (isExact) return { ...test, pValue };

	const parts = bins.flatMap((bin) => bin.parts);
	const knownTies = sumScatters(parts.filter(({ state }) => state === "tied"));
	const unknownScatter = sumScatters(bins) - knownTies;
	const maxShift = Math.min(
		Math.sqrt(unknownScatter),
		sumOf(bins.map(boundRankShift)) * Math.sqrt(sumOf(sizes.map((size) => 1 / size))),
	);
	const findLower = (norm: number) => computePValue(norm, computeScatter(total) - sumScatters(parts), sizes);
	const findUpper = (norm: number) =>
		computePValue(Math.max(0, norm), computeScatter(total) - knownTies, sizes);

	// A random order within the bins moves the norm in one direction, and adds to its square in all others.
	const variance = unknownScatter / (total - bins.length);
	const reach = Math.min(maxShift, LIKELY_DEVIATIONS * Math.sqrt(variance));
	const across = sizes.length > 2 ? chiSquaredQuantile(0.995, sizes.length - 2) * variance : 0;
	const largest = Math.min(between + maxShift, Math.sqrt((between + reach) * (between + reach) + across));
	return {
		...test,
		pValue,
		pValueBounds: [
			roundOutward(findLower(between + maxShift), -1, 2),
			roundOutward(findUpper(between - maxShift), 1, 2),
		],
		likelyPValues: [roundOutward(findLower(largest), -1, 3), roundOutward(findUpper(between - reach), 1, 3)],
	};
}

/** Returns the sum of squares of this many consecutive ranks around their mean. A tie removes it. */
function computeScatter(rows: number): number {
	return (rows * (rows * rows - 1)) / 12;
}

function sumScatters(ties: readonly { readonly rows: number }[]): number {
	return sumOf(ties.map(({ rows }) => computeScatter(rows)));
}

/** Each pair of a bin's values that is not tied, and has one value in a group, moves that group's rank sum by ½. */
function boundRankShift({ rows, parts }: Bin): number {
	const tied = sumOf(parts.map((part) => (part.state === "tied" ? part.rows * part.rows : part.rows)));
	return Math.min(Math.floor((rows * rows) / 4), (rows * rows - tied) / 2) / 2;
}

/**
 * Two groups get the normal approximation with a continuity correction, as in R's `wilcox.test`.
 * @param between the root of the ranks' sum of squares between the groups, and `scatter` their total sum of squares
 */
function computePValue(between: number, scatter: number, sizes: readonly number[]): number {
	const total = sumOf(sizes);
	const correction = sizes.length === 2 ? Math.sqrt(total / (sizes[0]! * sizes[1]!)) / 2 : 0;
	const corrected = Math.max(0, between - correction);
	return chiSquaredTail(((total - 1) * corrected * corrected) / scatter, sizes.length - 1);
}
