/** How well propensity weights balance the two treatment groups. */

import { log } from "#src/statistics/elementary.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { Propensity } from "../contract/answer.ts";
import type { Finding } from "../contract/finding.ts";
import type { StudyTable } from "../contract/table.ts";
import { createFinding, createRefusal } from "../findings/shared.ts";
import type { Design, Frame } from "../formula/types.ts";
import type { Guarded } from "./guards.ts";
import { preciseSum } from "./preciseSum.ts";

export const BALANCE_SUMS = 2;
/** A propensity is extreme if its odds differ from the cohort's by more than this factor. */
const EXTREME_ODDS = 20;
const MAX_EXTREME_SHARE = 0.05;
const MIN_EFFECTIVE_SHARE = 0.25;
/** The usual limit on a standardized difference (Austin, 2009). */
const MAX_DIFFERENCE = 0.1;
const GROUP_SUMS = 5;
/** Only 64-bit sums can count this many. */
const MANY_RECORDS = 2 ** 32;

export interface Weighted {
	readonly frame: Frame;
	readonly logOdds: Float64Array;
	readonly weight: Float64Array;
}

type WeightedOf = (table: StudyTable) => Weighted;
type Estimand = Propensity["estimand"];

interface Group {
	readonly records: number;
	readonly totalWeight: number;
	readonly effectiveRecords: number;
	readonly effectiveUnits: number;
	readonly extremes: number;
}

/** Returns the words of the longest sum of {@link balanceOf}. */
export function balanceLength({ terms }: Design): number {
	return 4 * Math.max(GROUP_SUMS, 3 * terms.length);
}

/** @throws AlthingError `study.disclosive` if a group's weighted sums would rest on a few units */
export function* balanceOf(
	data: Guarded,
	estimand: Estimand,
	weightedOf: WeightedOf,
): Steps<ExactSum, Pick<Propensity, "groups" | "balance" | "warnings">> {
	const groups = yield* groupsOf(data, estimand, weightedOf);
	if (groups.some(({ effectiveUnits }) => effectiveUnits < data.smallestCell - 1e-6))
		throw createRefusal("study.disclosive/treatment_weights", { smallestCell: data.smallestCell });
	const balance = yield* differences(data, estimand, groups, weightedOf);
	const names = data.design.response.levels!;
	return {
		groups: groups.map(({ records, effectiveRecords }, g) => ({
			group: names[g]!,
			records,
			effectiveRecords,
		})),
		balance,
		warnings: [...overlapWarning(groups, data.records), ...balanceWarning(balance)],
	};
}

function* groupsOf(data: Guarded, estimand: Estimand, weightedOf: WeightedOf): Steps<ExactSum, Group[]> {
	const { records, response } = data;
	const treated = response.mean;
	const expectedTotal = records * { ate: 1, att: treated, overlap: treated * (1 - treated) }[estimand];
	const cohortLogOdds = log(treated / (1 - treated));
	const local = (table: StudyTable) => {
		const { frame, logOdds, weight } = weightedOf(table);
		const sums = new Float64Array(2 * GROUP_SUMS);
		for (let unit = 0; unit + 1 < frame.unitStarts.length; unit++) {
			const own = [0, 0];
			for (let row = frame.unitStarts[unit]!; row < frame.unitStarts[unit + 1]!; row++) {
				const at = GROUP_SUMS * frame.y[row]!;
				const share = weight[row]! / expectedTotal;
				own[frame.y[row]!]! += share;
				sums[at]! += 1;
				sums[at + 1]! += share;
				sums[at + 2]! += share * share;
				if (Math.abs(logOdds[row]! - cohortLogOdds) > log(EXTREME_ODDS)) sums[at + 4]! += 1;
			}
			for (const g of [0, 1]) sums[GROUP_SUMS * g + 3]! += own[g]! ** 2;
		}
		for (const at of [0, 4, GROUP_SUMS, GROUP_SUMS + 4]) sums[at]! /= records;
		return sums;
	};
	// The squared shares add up to the inverse of the effective size.
	const ofSquares = [1 - treated, treated].map((part) =>
		records < MANY_RECORDS ? 2 : Math.min(2, 2 ** 16 / (part * records)),
	);
	const span = Float64Array.from(ofSquares.flatMap((squares) => [2, 2, squares, squares, 2]));
	const sum = { name: "treatment groups", length: 2 * GROUP_SUMS, span, local };
	const { total } = yield* preciseSum(sum, data.organizations);
	return [0, 1].map((g) => {
		const [size = 0, share = 0, squares = 0, unitSquares = 0, extreme = 0] = total.subarray(GROUP_SUMS * g);
		return {
			records: Math.round(size * records),
			totalWeight: share * expectedTotal,
			effectiveRecords: share ** 2 / squares,
			effectiveUnits: share ** 2 / unitSquares,
			extremes: Math.round(extreme * records),
		};
	});
}

/**
 * Divides each difference of means by the same unweighted standard deviation, before and after weighting, as cobalt's
 * `bal.tab` does with `binary = "std"`: that of the treated for `att`, and otherwise the root of the two groups' mean
 * variance. The variance of a column of zeros and ones is p(1 - p).
 */
function* differences(data: Guarded, estimand: Estimand, groups: readonly Group[], weightedOf: WeightedOf) {
	const { design, terms } = data;
	const local = (table: StudyTable) => groupMoments(data, groups, weightedOf(table));
	const span = data.records / Math.min(...groups.map(({ records }) => records)) + Math.sqrt(data.records);
	const sum = { name: "balance", length: 6 * terms.length, span, local };
	const { total } = yield* preciseSum(sum, data.organizations);
	return terms.flatMap(({ mean, spread }, j) => {
		if (spread === 0) return [];
		const isBinary = Math.abs(mean * (1 - mean) - spread ** 2) < 1e-6 * spread ** 2;
		const [control, treated] = groups.map(({ records }, g) => {
			const [first = 0, second = 0, weighted = 0] = total.subarray(6 * j + 3 * g);
			return { first, weighted, variance: (second - first ** 2) * (isBinary ? 1 : records / (records - 1)) };
		});
		const isTreatedScale = estimand === "att" && treated!.variance > 1e-6;
		const deviation = Math.sqrt(
			isTreatedScale ? treated!.variance : (control!.variance + treated!.variance) / 2,
		);
		return {
			term: design.terms[j]!.name,
			before: (treated!.first - control!.first) / deviation,
			after: (treated!.weighted - control!.weighted) / deviation,
		};
	});
}

/** Returns this participant's part of each standardized column's mean, mean square and weighted mean, by group. */
function groupMoments(
	{ terms }: Guarded,
	groups: readonly Group[],
	{ frame, weight }: Weighted,
): Float64Array {
	const sums = new Float64Array(6 * terms.length);
	for (const [j, { mean, spread }] of terms.entries())
		for (let row = 0; row < frame.rows && spread > 0; row++) {
			const { records, totalWeight } = groups[frame.y[row]!]!;
			const at = 6 * j + 3 * frame.y[row]!;
			const value = (frame.x[row * terms.length + j]! - mean) / spread;
			sums[at]! += value / records;
			sums[at + 1]! += (value * value) / records;
			sums[at + 2]! += (value * weight[row]!) / totalWeight;
		}
	return sums;
}

function overlapWarning(groups: readonly Group[], records: number): Finding[] {
	const extremeShare = (groups[0]!.extremes + groups[1]!.extremes) / records;
	const effectiveShare = Math.min(...groups.map((group) => group.effectiveRecords / group.records));
	if (extremeShare <= MAX_EXTREME_SHARE && effectiveShare >= MIN_EFFECTIVE_SHARE) return [];
	return [
		createFinding("study.poor_overlap", {
			extremePercent: Math.round(100 * extremeShare),
			oddsFactor: EXTREME_ODDS,
			effectivePercent: Math.round(100 * effectiveShare),
		}),
	];
}

function balanceWarning(balance: Propensity["balance"]): Finding[] {
	const terms = balance.filter(({ after }) => Math.abs(after) > MAX_DIFFERENCE).map(({ term }) => term);
	return terms.length === 0
		? []
		: [createFinding("study.imbalance", { terms, maxDifference: MAX_DIFFERENCE })];
}
