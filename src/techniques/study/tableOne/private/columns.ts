/** A column's noised totals, as summaries of any set of groups and as a comparison of groups. */

import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { TableOneRow } from "../../contract/answer.ts";
import { OTHER } from "../../formula/columns.ts";
import { shownIfClear } from "../../noisyCounts/estimates.ts";
import type { LevelColumn, NumberColumn } from "../layout.ts";
import { type Comparison, compareMeans, compareShares } from "./comparisons.ts";
import type { Residuals } from "./dependence.ts";
import type { Location } from "./location.ts";
import { levelSummary, momentsOf, numberSummary, proportionsOf, quartilesOf, sharesOf } from "./summaries.ts";
import { type ByGroup, merged } from "./sums.ts";

/** Indices of groups. */
export type Members = readonly number[];

export interface NoisyColumn {
	residuals(members: Members): Residuals | undefined;
	/** Returns undefined unless every one of these groups has an estimate. */
	compare(groups: Members): Comparison | undefined;
	/** @param sets all groups together, then each group to show; `effects` has their design effects */
	row(sets: readonly Members[], effects: readonly number[]): TableOneRow;
}

export interface NumberTotals {
	readonly location: Location;
	readonly cuts: readonly number[];
	readonly cells: ByGroup;
	/** Undefined if too many values were outside the first window. */
	readonly squares: ByGroup | undefined;
}

function allOf<Value>(values: readonly (Value | undefined)[]): Value[] | undefined {
	return values.length > 1 && !values.includes(undefined) ? (values as Value[]) : undefined;
}

export function noisyNumber(
	column: NumberColumn,
	records: ByGroup,
	main: ByGroup,
	totals: NumberTotals,
): NoisyColumn {
	const { location, cuts, cells, squares } = totals;
	const recordsOf = (members: Members) => merged(records, members).totals[0]!;
	const moments = (members: Members) =>
		momentsOf(location, recordsOf(members), merged(main, members), squares && merged(squares, members));
	return {
		residuals(members) {
			const own = moments(members);
			if (own === undefined || !own.isVarianceClear) return undefined;
			return {
				size: 1,
				expected: (own.count * own.variance) / location.radius ** 2,
				add(value, weight, vector, at) {
					vector[at]! += weight * clamp((value - own.mean) / location.radius, -1, 1);
				},
			};
		},
		compare(groups) {
			const all = allOf(groups.map((group) => moments([group])));
			return all && compareMeans(all);
		},
		row(sets, effects) {
			const [overall, ...groups] = sets.map((members, set) => {
				const quartiles = quartilesOf(cuts, location.window, merged(cells, members));
				const counts = { records: recordsOf(members), main: merged(main, members), quartiles };
				return numberSummary(column.bounds, counts, moments(members), effects[set]!);
			});
			return { column: column.name, kind: column.kind, overall: overall!, groups };
		},
	};
}

export function noisyCategory(column: LevelColumn, records: ByGroup, main: ByGroup): NoisyColumn {
	const { name, levels } = column;
	const { totals, noise } = merged(main, [...main.groups.keys()]);
	if (levels.length > 2 && levels.at(-1) === OTHER && shownIfClear(totals.at(-2)!, noise) === 0) {
		const groups = main.groups.map((own) => own.filter((_, at) => at !== levels.length - 1));
		return noisyCategory({ ...column, levels: levels.slice(0, -1) }, records, { ...main, groups });
	}
	return {
		residuals(members) {
			const own = sharesOf(merged(main, members));
			if (own === undefined) return undefined;
			const proportions = proportionsOf(own.shares);
			return {
				size: levels.length,
				expected: (own.count * sumOf(proportions.map((p) => p * (1 - p)))) / 2,
				add(value, weight, vector, at) {
					for (let level = 0; level < levels.length; level++)
						vector[at + level]! += weight * Math.SQRT1_2 * (Number(level === value) - proportions[level]!);
				},
			};
		},
		compare(groups) {
			const all = allOf(groups.map((group) => sharesOf(merged(main, [group]))));
			return all && compareShares(all);
		},
		row(sets, effects) {
			const [overall, ...groups] = sets.map((members, set) =>
				levelSummary(levels, merged(records, members).totals[0]!, merged(main, members), effects[set]!),
			);
			return { column: name, kind: "category", overall: overall!, groups };
		},
	};
}
