/** Table 1 without noise: guarded counts, then moments, then the searches for quartiles and ranks. */
import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExactAnalysis, ExactSum, Steps } from "../../contract/analysis.ts";
import type { NumberSummary, TableOne, TableOneRow, TableTest } from "../../contract/answer.ts";
import { together } from "../../contract/composition.ts";
import type { Finding } from "../../contract/finding.ts";
import type { StudySetting } from "../../contract/table.ts";
import { createFinding } from "../../findings/shared.ts";
import { SITE } from "../../formula/columns.ts";
import { outsideWarnings } from "../../regression/guards.ts";
import type { Sample } from "../../regression/moments.ts";
import { differenceOfMeans } from "../differences.ts";
import type { Layout, LevelColumn, NumberColumn } from "../layout.ts";
import { categoryRow, type GroupCells, MIN_EXPECTED } from "./categoryRow.ts";
import {
	type ColumnCounts,
	type Counts,
	guardedCounts,
	MAX_COUNT_SUMS,
	rareValueReason,
	smallLevelReason,
	valuesIn,
} from "./counts.ts";
import { HIDDEN_NUMBER, hideFewMissing } from "./fewMissing.ts";
import { MAX_MOMENT_SUMS, type Moments, pooledMoments, sampleMoments } from "./moments.ts";
import { MAX_SEARCH_SLOTS, MAX_SEARCH_SUMS, quartilesOf } from "./quartiles.ts";
import { MAX_BIN_SLOTS } from "./rankBins.ts";
import { MAX_RANK_SUMS, testRanks } from "./rankTests.ts";
import { joinSmallSites, MAX_JOINING_SUMS } from "./smallSites.ts";
import { comparison, testOfMeans } from "./tests.ts";

/** A numeric column in one group, or without `group` in all. */
interface Measured {
	readonly column: NumberColumn;
	readonly group?: number;
	readonly moments: Moments;
	readonly quartiles: readonly number[];
	/** Of a skewed column, in the entry of all groups. */
	readonly rankTest?: TableTest | undefined;
}

/** The groups that the table shows, and the number of records in every group. */
interface Groups {
	readonly shown: readonly number[];
	readonly sizes: readonly number[];
}

/**
 * Measures every numeric column that passed the guards, in each group that has enough values. If none has too
 * few, it also measures all groups together, and tests a skewed column's ranks.
 */
function* measure(layout: Layout, counts: Counts, participants: number): Steps<ExactSum, Measured[]> {
	const sampleOf = (column: NumberColumn, count: number, group?: number): Sample => ({
		count,
		bounds: column.bounds,
		values: (table) => valuesIn(layout, table, column.name, (one) => one === (group ?? one)),
	});
	const countsOf = (column: NumberColumn) => counts.columns[layout.columns.indexOf(column)]!;
	const parts = layout.numbers.flatMap((column) => {
		const { values, withheld, hasFew } = countsOf(column);
		return values.flatMap((count, group) =>
			count > 0 && withheld === undefined && !hasFew[group] ? [{ column, group, count }] : [],
		);
	});
	const samples = parts.map(({ column, count, group }) => sampleOf(column, count, group));
	const moments = yield* sampleMoments(samples, participants);
	const byGroup = parts.map(({ column, group }, index) => ({ column, group, moments: moments[index]! }));
	const overall = [...Map.groupBy(byGroup, ({ column }) => column)]
		.filter(([column, groups]) => groups.length > 1 && !countsOf(column).hasFew.includes(true))
		.map(([column, groups]) => ({ column, moments: pooledMoments(groups.map((one) => one.moments)) }));
	const all = [...overall, ...byGroup];
	const searching = quartilesOf(
		[...overall.map((one) => sampleOf(one.column, one.moments.count)), ...samples],
		all.map((one) => one.moments),
		participants,
	);
	const ranked = overall.flatMap(({ column, moments }) =>
		column.isSkewed && moments.variance > 0
			? { name: column.name, moments, sizes: countsOf(column).values }
			: [],
	);
	if (ranked.length === 0) {
		const quartiles = yield* searching;
		return all.map((one, index) => ({ ...one, quartiles: quartiles[index]! }));
	}

	const ranking = testRanks(layout, ranked, {
		participants,
		hasRepeats: counts.units < sumOf(counts.groups),
	});
	const [quartiles, tests] = yield* together([searching, ranking]);
	return all.map((one, index) => ({
		...one,
		quartiles: quartiles[index]!,
		rankTest: "group" in one ? undefined : tests.get(one.column.name),
	}));
}

function numberSummary(records: number, measured: Measured | undefined): NumberSummary {
	const count = measured?.moments.count ?? 0;
	const [lowerQuartile = null, median = null, upperQuartile = null] = measured?.quartiles ?? [];
	return {
		count,
		missing: records - count,
		mean: measured?.moments.mean ?? null,
		standardDeviation: measured ? Math.sqrt(measured.moments.variance) : null,
		lowerQuartile,
		median,
		upperQuartile,
	};
}

/** @param measured the column's, beginning with all groups together or with the only group that has values */
function numberRow(
	{ name, kind, isSkewed }: NumberColumn,
	measured: readonly Measured[],
	{ hasFew, fewMissing }: ColumnCounts,
	{ shown, sizes }: Groups,
	setting: StudySetting,
): TableOneRow {
	const groups = shown.map((group) => measured.find((one) => one.group === group));
	const moments = groups.flatMap((one) => one?.moments ?? []);
	const hasHidden = hasFew.includes(true);
	const test = isSkewed ? measured[0]?.rankTest : testOfMeans(moments);
	const row = {
		column: name,
		kind,
		...(isSkewed && { isSkewed }),
		overall: hasHidden ? HIDDEN_NUMBER : numberSummary(sumOf(sizes), measured[0]),
		groups: shown.map((group, index) =>
			hasFew[group] ? HIDDEN_NUMBER : numberSummary(sizes[group]!, groups[index]),
		),
		...(hasHidden ? { hasHidden } : comparison(differenceOfMeans(moments), test)),
	};

	const listed = (shown.length > 0 ? shown : [0]).map((group) => ({
		records: sizes[group]!,
		hasFewMissing: fewMissing[group]! > 0 && !hasFew[group],
	}));
	return hideFewMissing(row, listed, setting);
}

function cellsOf({ levels }: LevelColumn, counts: ColumnCounts, sizes: readonly number[]): GroupCells[] {
	const zeros = levels.map(() => 0);
	return sizes.map((records, group) => ({
		records,
		rows: counts.cells?.[group] ?? zeros,
		units: counts.cellUnits?.[group] ?? zeros,
		isHidden: counts.hasFew[group]!,
		fewMissing: counts.fewMissing[group]!,
	}));
}

function withheldIfBlank(row: TableOneRow, reason: Finding): TableOneRow {
	if (row.kind !== "category") return row;
	const cells = [row.overall, ...row.groups].flatMap(({ levels }) => levels);
	const isBlank = cells.every(({ count, withMissing }) => count === null && withMissing === undefined);
	return isBlank ? { column: row.column, kind: "withheld", reason } : row;
}

function* steps(stated: Layout, setting: StudySetting): Steps<ExactSum, TableOne> {
	const { organizations, hasPersons } = setting;
	const layout = stated.by === SITE ? yield* joinSmallSites(stated) : stated;
	const counts = yield* guardedCounts(layout, setting);
	const measured = yield* measure(layout, counts, organizations.length);
	const [sizes, records] = [counts.groups, sumOf(counts.groups)];
	const shown = layout.by === undefined ? [] : [...sizes.keys()].filter((group) => sizes[group]! > 0);
	const warnings = outsideWarnings(counts.outside, setting);
	// A person with one record is in one cell, so no more cells need hiding than without persons.
	const rules = { ...setting, hasPersons: counts.units < records };
	const rows = layout.columns.map((column, c): TableOneRow => {
		const own = counts.columns[c]!;
		if (own.withheld !== undefined) return { column: column.name, kind: "withheld", reason: own.withheld };
		if (column.kind !== "category") {
			const summaries = measured.filter((one) => one.column === column);
			return withheldIfBlank(
				numberRow(column, summaries, own, { shown, sizes }, rules),
				rareValueReason(layout),
			);
		}
		const { row, isSparse, isTooLarge } = categoryRow(column, cellsOf(column, own, sizes), shown, rules);
		if (isTooLarge) warnings.push(createFinding("study.fisher_too_large", { column: column.name }));
		if (isSparse)
			warnings.push(
				createFinding("study.small_expected_counts", { column: column.name, minExpected: MIN_EXPECTED }),
			);
		return withheldIfBlank(row, smallLevelReason(layout));
	});
	if (layout !== stated)
		warnings.push(createFinding("study.sites_joined", { smallestCell: setting.smallestCell }));
	if (counts.units < records) warnings.push(createFinding("study.repeated_persons/table"));
	return {
		kind: "table_one",
		...(layout.by !== undefined && { by: layout.by }),
		records,
		dropped: counts.dropped,
		...(hasPersons && { persons: counts.units }),
		groups: shown.map((group) => ({ group: layout.groups[group]!, records: sizes[group]! })),
		rows,
		warnings,
	};
}

export function exactTable(layout: Layout, setting: StudySetting): ExactAnalysis<TableOne> {
	const { groups, columns, numbers, categories } = layout;
	const gaps = setting.hasPersons ? columns.length : 0;
	const parts = 1 + gaps + 3 * numbers.length + sumOf(categories.map(({ levels }) => levels.length));
	const skewed = groups.length > 1 ? numbers.filter(({ isSkewed }) => isSkewed).length : 0;
	return {
		maxSums:
			(layout.by === SITE ? MAX_JOINING_SUMS : 0) +
			MAX_COUNT_SUMS +
			(numbers.length > 0 ? MAX_MOMENT_SUMS + MAX_SEARCH_SUMS : 0) +
			(skewed > 0 ? MAX_RANK_SUMS : 0),
		maxLength: Math.max(
			2 * (groups.length * parts + columns.length + 2),
			numbers.length * (groups.length + 1) * MAX_SEARCH_SLOTS + skewed * MAX_BIN_SLOTS,
		),
		steps: () => steps(layout, setting),
	};
}
