/** Exact Kaplan-Meier curves from two sums: the groups' sizes, and then their counts on a time grid. */
import type { AnswerWarning } from "../../../jobs/results/answerWarnings.ts";
import type { ExactAnalysis, ExactSum, Steps } from "../contract/analysis.ts";
import type { KaplanMeier } from "../contract/answer.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { outsideWarnings } from "../regression/guards.ts";
import { disclosive, isSmall } from "../regression/smallCounts.ts";
import { curveOf, logRankTest } from "./curves.ts";
import type { KaplanMeierSpec } from "./survivalKeys.ts";
import { type SurvivalRecords, survivalRecordsOf } from "./survivalRecords.ts";
import { finestStep, roundedTimes, type TimeGrid, timeGridOf } from "./timeGrid.ts";

/** The limits of the default grid: for one group, and for all groups together. */
const DEFAULT_INTERVALS = 25_000;
const DEFAULT_TOTAL_INTERVALS = 100_000;
/** The limit for all groups together, with any step. */
const MAX_TOTAL_INTERVALS = 120_000;

interface Plan {
	readonly spec: KaplanMeierSpec;
	readonly records: SurvivalRecords;
	readonly grid: TimeGrid;
	readonly hasPersons: boolean;
	readonly smallestCell: number;
}

/** @throws AlthingError `job.invalid` for an unfit column, or a step that is too small for the time's bounds */
export function exactKaplanMeier(spec: KaplanMeierSpec, setting: StudySetting): ExactAnalysis<KaplanMeier> {
	const records = survivalRecordsOf(spec, setting);
	const { bounds, groups, columns } = records;
	const { horizon } = spec;
	const intervals = Math.min(DEFAULT_INTERVALS, DEFAULT_TOTAL_INTERVALS / groups.length);
	const step = spec.step ?? finestStep(bounds, horizon, intervals);
	const grid = timeGridOf(bounds, { step, horizon }, Math.floor(MAX_TOTAL_INTERVALS / groups.length) + 1);
	return {
		maxSums: 2,
		maxLength: 2 * groups.length * grid.cells + 3 + columns.length + records.faults.length,
		steps: () =>
			stepsOf({ spec, records, grid, hasPersons: setting.hasPersons, smallestCell: setting.smallestCell }),
	};
}

function* stepsOf(plan: Plan): Steps<ExactSum, KaplanMeier> {
	const { spec, records, grid, hasPersons } = plan;
	const sizes = yield {
		name: "group sizes",
		length: records.groups.length,
		span: "counts",
		local: (table) => unitsByGroup(records, table),
	};
	guardGroups(plan, sizes);
	const countsLength = 2 * records.groups.length * grid.cells;
	const totals = yield {
		name: "events and censorings",
		length: countsLength + 3 + records.columns.length + records.faults.length,
		span: "counts",
		local: (table) => localCounts(plan, table),
	};
	const [units = 0, dropped = 0, rounded = 0, ...outside] = totals.subarray(countsLength);
	const part = (index: number) => totals.subarray(index * grid.cells, (index + 1) * grid.cells);
	const groups = records.groups
		.map((group, index) => ({ group, events: part(2 * index), censored: part(2 * index + 1) }))
		.filter((_, index) => sizes[index]! > 0);
	const curves = groups.map((counts) => curveOf(counts, grid.timeOf));
	const rows = curves.reduce((sum, curve) => sum + curve.records, 0);
	const logRank = logRankTest(groups);
	return {
		kind: "kaplan_meier",
		time: spec.time,
		event: spec.event,
		eventLevel: records.eventLevel,
		...(spec.by === undefined ? {} : { by: spec.by }),
		step: grid.step,
		records: rows,
		dropped,
		...(hasPersons ? { persons: units } : {}),
		curves,
		...(logRank === undefined ? {} : { logRank }),
		warnings: [
			...roundedTimes(rounded, grid),
			...records.faults.warnings(outside.slice(records.columns.length)),
			...outsideWarnings(
				records.columns.filter(
					(name, column) => outside[column]! > 0 && !records.faults.columns.includes(name),
				),
			),
			...(units < rows ? [REPEATED_PERSONS] : []),
		],
	};
}

const REPEATED_PERSONS: AnswerWarning = {
	code: "study.repeated_persons",
	message:
		"Some persons have several records, which the bands and the log-rank test treat as independent. Select one record per person with data.where, or use a Cox model, which clusters its errors by person.",
};

/** Counts the persons, or else the records, that have a complete row in each group. */
function unitsByGroup(records: SurvivalRecords, table: StudyTable): Float64Array {
	const { group } = records.read(table);
	const sizes = new Float64Array(records.groups.length);
	const lastUnit = new Int32Array(sizes.length).fill(-1);
	for (let row = 0, unit = 0; row < table.rows; row++) {
		while (row >= table.unitStarts[unit + 1]!) unit++;
		const own = group[row]!;
		if (Number.isNaN(own) || lastUnit[own] === unit) continue;
		lastUnit[own] = unit;
		sizes[own]! += 1;
	}
	return sizes;
}

function guardGroups({ spec, records, hasPersons, smallestCell }: Plan, sizes: Float64Array): void {
	const few = `fewer than ${smallestCell} ${hasPersons ? "persons" : "records"} with a time and an event status`;
	if (sizes.every((size) => size < smallestCell))
		throw disclosive(
			`${spec.by === undefined ? "The cohort" : `Every group of "${spec.by}"`} has ${few}. Widen the cohort.`,
		);
	const small = records.groups.filter((_, group) => isSmall(sizes[group]!, smallestCell));
	if (small.length > 0)
		throw disclosive(
			`These groups of "${spec.by}" have ${few}: ${small.join(", ")}. Merge them with others in a derived column, or leave them out with data.where.`,
		);
}

/**
 * Returns each group's events and then its censorings by cell. The numbers of units, dropped rows and rounded times
 * follow, and last each column's values outside its bounds.
 */
function localCounts({ records, grid }: Plan, table: StudyTable): Float64Array {
	const { time, event, group } = records.read(table);
	const countsLength = 2 * records.groups.length * grid.cells;
	const counts = new Float64Array(countsLength + 3 + records.columns.length + records.faults.length);
	let [units, dropped, rounded, lastUnit] = [0, table.rows, 0, -1];
	for (let row = 0, unit = 0; row < table.rows; row++) {
		while (row >= table.unitStarts[unit + 1]!) unit++;
		if (Number.isNaN(group[row])) continue;
		counts[(2 * group[row]! + 1 - event[row]!) * grid.cells + grid.cellOf(time[row]!)]! += 1;
		units += Number(unit !== lastUnit);
		lastUnit = unit;
		dropped -= 1;
		rounded += Number(grid.isRounded(time[row]!));
	}
	counts.set(
		[
			units,
			dropped,
			rounded,
			...records.columns.map((name) => table.outside(name)),
			...records.faults.local(table),
		],
		countsLength,
	);
	return counts;
}
