/** Hides small numbers of missing values in a finished row: a number's, or any row of a stored answer. */
import type { LevelSummary, NumberSummary, TableOne, TableOneRow, TableTest } from "../../contract/answer.ts";
import type { StudySetting } from "../../contract/table.ts";
import { findColumn } from "../../formula/columns.ts";
import { isSmall } from "../../regression/smallCounts.ts";
import { placeOfDigit, roundedAt } from "../../rounding.ts";
import { type CellRules, categoryRow } from "./categoryRow.ts";
import { comparison } from "./tests.ts";

type ShownRow = Exclude<TableOneRow, { kind: "withheld" }>;
type NumberRow = Exclude<ShownRow, { kind: "category" }>;

/** A listed group, or all records in a table without groups. */
interface Group {
	readonly records: number;
	readonly hasFewMissing: boolean;
}

export const HIDDEN_NUMBER: NumberSummary = {
	count: null,
	missing: null,
	mean: null,
	standardDeviation: null,
	lowerQuartile: null,
	median: null,
	upperQuartile: null,
};
/** Those of a constant, which has no standard deviation to go by. */
const CONSTANT_DIGITS = 7;

/** Whether a count that is known to hold the smallest cell and a missing value has room for only one of those. */
export function leavesOneMissing(records: number, smallestCell: number): boolean {
	return records === smallestCell + 1;
}

/** An earlier version's answer has its small counts of missing records, but not of persons. */
export function withoutStoredMissing(table: TableOne, setting: StudySetting): TableOne {
	const sizes = table.groups.length > 0 ? table.groups : [table];
	const rows = table.rows.map((row) => {
		if (row.kind === "withheld") return row;
		const groups = sizes.map(({ records }, at) => ({
			records,
			hasFewMissing: isSmall((row.groups[at] ?? row.overall).missing ?? 0, setting.smallestCell),
		}));
		return hideFewMissing(row, groups, setting);
	});
	return { ...table, rows };
}

export function hideFewMissing(row: ShownRow, groups: readonly Group[], setting: StudySetting): ShownRow {
	if (!groups.some(({ hasFewMissing }) => hasFewMissing)) return row;
	if (row.kind === "category") {
		const summaries = groups.map((_, at): LevelSummary => row.groups[at] ?? row.overall);
		const counts = summaries.map(({ levels }) => levels.map(({ count }) => count));
		return rowOfCounts(
			row,
			row.overall.levels.map(({ level }) => level),
			counts,
			groups,
			setting,
		);
	}

	// The mean of 0 and 1 is a fraction whose denominator is the hidden count.
	const column = findColumn(setting, row.column);
	const bounds = column?.kind === "number" ? column.bounds : undefined;
	const counts = groups.map((_, at) => bounds && countsAtBounds(row.groups[at] ?? row.overall, bounds));
	if (bounds && counts.every((own) => own !== undefined))
		return rowOfCounts(row, bounds.map(String), counts, groups, setting);
	return roundedRow(row, groups, setting);
}

/** @param counts by group and level. They have passed a guard, so a reader knows that none is small. */
function rowOfCounts(
	row: ShownRow,
	levels: readonly string[],
	counts: readonly (readonly (number | null)[])[],
	groups: readonly Group[],
	rules: CellRules,
): ShownRow {
	const cells = groups.map(({ records, hasFewMissing }, at) => {
		const own = counts[at]!;
		const fewMissing = hasFewMissing ? ((row.groups[at] ?? row.overall).missing ?? 0) : 0;
		const joined = (own.find((count) => count !== 0) ?? 0) + fewMissing;
		const isHidden = own.includes(null) || (hasFewMissing && leavesOneMissing(joined, rules.smallestCell));
		const rows = own.map((count) => (isHidden ? 0 : (count ?? 0)));
		return { records, rows, units: rows, isHidden, fewMissing };
	});
	return categoryRow({ name: row.column, levels }, cells, [...row.groups.keys()], rules).row;
}

/** Returns undefined unless every value is a bound. Only then does the variance reach its Bhatia-Davis limit. */
function countsAtBounds(
	{ count, mean, standardDeviation }: NumberSummary,
	[low, high]: readonly [number, number],
): (number | null)[] | undefined {
	if (count === null || mean === null) return [count, count];
	const [share, spread] = [(mean - low) / (high - low), (standardDeviation ?? 0) / (high - low)];
	const above = Math.round(count * share);
	const excess = count * share * (1 - share) - (count - 1) * spread * spread;
	const isAtBounds = Math.abs(excess) + Math.abs(count * share - above) < 1e-9 * count;
	return isAtBounds ? [count - above, above] : undefined;
}

/** All digits would give the counts back: as a mean's denominator, as the overall mean's weights, or by a test. */
function roundedRow(row: NumberRow, groups: readonly Group[], { smallestCell }: CellRules): NumberRow {
	const { column, kind, isSkewed, standardizedDifference: difference, test } = row;
	const coarse = (summary: NumberSummary, records: number) =>
		leavesOneMissing(records, smallestCell) ? HIDDEN_NUMBER : roundedSummary(summary, records);
	const fewest = Math.min(...groups.flatMap(({ records, hasFewMissing }) => (hasFewMissing ? records : [])));
	const overall = coarse(row.overall, fewest);
	return {
		column,
		kind,
		...(isSkewed && { isSkewed }),
		overall,
		groups: row.groups.map((one, at) => (groups[at]!.hasFewMissing ? coarse(one, groups[at]!.records) : one)),
		...(overall.mean === null
			? { hasHidden: true }
			: comparison(difference && roundedAt(difference, -2), test && roundedTest(test, isSkewed))),
	};
}

/** Returns the power of ten to round to: the standard deviation's third digit, or its second if one record outweighs the third. */
function roundingPlace(deviation: number, records: number): number {
	const third = placeOfDigit(deviation, 3);
	return placeOfDigit(deviation / records, 1) < third ? third : third + 1;
}

export function roundedSummary(summary: NumberSummary, records: number): NumberSummary {
	const { mean, standardDeviation: deviation } = summary;
	if (mean === null || deviation === null) return summary;
	const place = deviation > 0 ? roundingPlace(deviation, records) : placeOfDigit(mean, CONSTANT_DIGITS);
	return {
		...summary,
		count: null,
		missing: null,
		mean: roundedAt(mean, place),
		standardDeviation: roundedAt(deviation, place),
		hasFewMissing: true,
		decimals: 0 - place,
	};
}

/** The last degrees of freedom of a test of means follow from the counts. */
function roundedTest(test: TableTest, isOfRanks = false): TableTest {
	const { name, statistic, degreesOfFreedom, pValue, pValueBounds: bounds, likelyPValues: likely } = test;
	const shown = roundPValue(pValue);
	return {
		name,
		statistic: roundedAt(statistic, Math.max(-1, placeOfDigit(statistic, 2))),
		degreesOfFreedom: isOfRanks ? degreesOfFreedom : degreesOfFreedom.slice(0, -1),
		pValue: shown,
		...(bounds && { pValueBounds: [Math.min(bounds[0], shown), Math.max(bounds[1], shown)] }),
		...(likely && { likelyPValues: [roundPValue(likely[0]), roundPValue(likely[1])] }),
	};
}

/** It stays on its side of 0.05. */
function roundPValue(pValue: number): number {
	const rounded = roundedAt(pValue, placeOfDigit(pValue, pValue < 0.01 ? 1 : 2));
	return pValue < 0.05 ? Math.min(rounded, 0.049) : rounded;
}
