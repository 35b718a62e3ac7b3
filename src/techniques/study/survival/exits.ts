/** The sums of exact survival curves: the groups' sizes, and then who leaves when and why, on a time grid. */

import type { ExactAnalysis, ExactSum, RowWeights, Steps } from "../contract/analysis.ts";
import type { CurveAnalysis } from "../contract/answer.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { createFinding, createRefusal } from "../findings/shared.ts";
import { SITE } from "../formula/columns.ts";
import { outsideWarnings } from "../regression/guards.ts";
import { momentsOf } from "../regression/moments.ts";
import { canMergeLevels, isSmall, unitsByPart } from "../regression/smallCounts.ts";
import { checkTimes } from "./chosenTimes.ts";
import { curveFindings } from "./findings.ts";
import type { CurveKeys } from "./survivalKeys.ts";
import type { SurvivalRecords } from "./survivalRecords.ts";
import { finestStep, roundedTimes, type TimeGrid, timeGridOf } from "./timeGrid.ts";

/** The limits of the default grid: the intervals of one group, and the values of all groups together. */
const DEFAULT_INTERVALS = 25_000;
const DEFAULT_VALUES = 200_000;
/** The limit with any step. */
const MAX_VALUES = 240_000;
const MAX_MOMENT_SUMS = 8;
/** The numbers of units, dropped rows and rounded times. */
const ROW_COUNTS = 3;
/** The share of its span to which a sum is rounded. */
const RESOLUTION = 2 ** -50;

/** One array for each cause and a last one for the censorings, each with a value for each cell of the grid. */
export type ByExit = readonly Float64Array[];

/** The records of one group. Without weights, all three are the counts. */
export interface GroupExits {
	readonly group: string;
	readonly counts: ByExit;
	readonly weights: ByExit;
	readonly squaredWeights: ByExit;
}

interface Exits {
	/** Without the empty ones. */
	readonly groups: readonly GroupExits[];
	/** The same groups within each stratum, where they can be empty. Without the key `strata`, there is one. */
	readonly strata: readonly (readonly GroupExits[])[];
	readonly grid: TimeGrid;
	readonly summary: CurveAnalysis;
}

interface Plan {
	readonly spec: CurveKeys;
	readonly records: SurvivalRecords;
	readonly grid: TimeGrid;
	readonly setting: StudySetting;
	/** The cells of all groups and exits. */
	readonly slots: number;
	read(table: StudyTable): ReturnType<SurvivalRecords["read"]>;
}

/** @throws AlthingError `job.invalid` for a step that is too small for the time's bounds, and as {@link checkTimes} */
export function exitsAnalysis<Result>(
	spec: CurveKeys,
	records: SurvivalRecords,
	setting: StudySetting,
	resultOf: (exits: Exits) => Result,
): ExactAnalysis<Result> {
	const { bounds, causes } = records;
	const { horizon } = spec;
	const isWeighted = spec.weights !== undefined;
	const parts = records.parts * (causes.length + 1);
	const valuesPerCell = parts * (isWeighted ? 2 : 1);
	const step =
		spec.step ?? finestStep(bounds, horizon, Math.min(DEFAULT_INTERVALS, DEFAULT_VALUES / valuesPerCell));
	const grid = timeGridOf(bounds, { step, horizon }, Math.floor(MAX_VALUES / valuesPerCell) + 1);
	checkTimes(spec, bounds);
	return {
		maxSums: isWeighted ? 3 + MAX_MOMENT_SUMS : 2,
		maxLength: valuesPerCell * grid.cells + tailLength(records),
		*steps(weights?: RowWeights) {
			const read = (table: StudyTable) => records.read(table, weights);
			return resultOf(yield* exitsOf({ spec, records, grid, setting, slots: parts * grid.cells, read }));
		},
	};
}

function tailLength({ columns, faults }: SurvivalRecords): number {
	return ROW_COUNTS + columns.length + faults.length;
}

function* exitsOf(plan: Plan): Steps<ExactSum, Exits> {
	const { spec, records, grid, slots } = plan;
	const sizes = yield {
		name: "group sizes",
		length: records.parts,
		span: "counts",
		local: (table) => unitsByGroup(plan, table),
	};
	guardGroups(plan, addStrata(sizes, records));
	guardStrata(plan, sizes);
	const scales = spec.weights === undefined ? undefined : yield* guardWeights(plan, sizes);

	const counts = yield {
		name: "events and censorings",
		length: slots + tailLength(records),
		span: "counts",
		isPastGuards: true,
		local: (table) => localCounts(plan, table),
	};
	const [weights, squares] = scales ? yield* weightSums(plan, counts, scales) : [counts, counts];

	const exits = records.causes.length + 1;
	const byExit = (values: Float64Array, group: number) =>
		Array.from({ length: exits }, (_, exit) =>
			values.subarray((group * exits + exit) * grid.cells).subarray(0, grid.cells),
		);
	const occupied = [...addStrata(sizes, records).entries()].filter(([, size]) => size > 0).map(([g]) => g);
	const strata: GroupExits[][] = Array.from({ length: records.parts / records.groups.length }, (_, stratum) =>
		occupied.map((g) => {
			const part = stratum * records.groups.length + g;
			return {
				group: records.groups[g]!,
				counts: byExit(counts, part),
				weights: byExit(weights, part),
				squaredWeights: byExit(squares, part),
			};
		}),
	);
	const groups = strata.reduce((all, own) => all.map((one, g) => addExits(one, own[g]!)));
	const rows = groups
		.flatMap((one) => one.counts)
		.reduce((all, part) => part.reduce((sum, count) => sum + count, all), 0);
	return { groups, strata, grid, summary: summaryOf(plan, rows, counts.subarray(slots)) };
}

function addExits(one: GroupExits, other: GroupExits): GroupExits {
	const add = (key: Exclude<keyof GroupExits, "group">) =>
		one[key].map((cells, exit) => cells.map((value, cell) => value + other[key][exit]![cell]!));
	return {
		group: one.group,
		counts: add("counts"),
		weights: add("weights"),
		squaredWeights: add("squaredWeights"),
	};
}

/** Returns the sizes of the groups, from those of the groups in each stratum. */
function addStrata(sizes: Float64Array, { groups }: SurvivalRecords): Float64Array {
	const totals = new Float64Array(groups.length);
	for (const [part, size] of sizes.entries()) totals[part % groups.length]! += size;
	return totals;
}

function summaryOf({ spec, records, grid, setting }: Plan, rows: number, tail: Float64Array): CurveAnalysis {
	const { columns, faults } = records;
	const [units = 0, dropped = 0, rounded = 0, ...outside] = tail;
	return {
		time: spec.time,
		event: spec.event,
		...(spec.by === undefined ? {} : { by: spec.by }),
		step: grid.step,
		...(spec.intervalScale && { intervalScale: spec.intervalScale }),
		records: rows,
		dropped,
		...(setting.hasPersons ? { persons: units } : {}),
		warnings: [
			...roundedTimes(rounded, grid),
			...faults.warnings(outside.slice(columns.length)),
			...outsideWarnings(
				columns.filter((name, at) => outside[at]! > 0 && !faults.columns.includes(name)),
				setting,
			),
			...(units < rows ? [createFinding("study.repeated_persons/curves")] : []),
		],
	};
}

/** Counts the persons, or else the records, that have a complete row in each group of each stratum. */
function unitsByGroup({ records, read }: Plan, table: StudyTable): Float64Array {
	const { group } = read(table);
	const partOf = (_: StudyTable, row: number) => (Number.isNaN(group[row]) ? -1 : group[row]!);
	return unitsByPart(table, { parts: records.parts, partOf });
}

function guardGroups(
	{ spec, records, setting: { hasPersons, smallestCell } }: Plan,
	sizes: Float64Array,
): void {
	const few = { smallestCell, unit: hasPersons ? "persons" : "records" } as const;
	if (spec.by === SITE && sizes.some((size) => isSmall(size, smallestCell)))
		throw createRefusal("study.disclosive/curve_sites", few);
	if (sizes.every((size) => size < smallestCell))
		throw createRefusal("study.disclosive/curve_cohort", { by: spec.by, ...few });
	const small = records.groups.filter((_, group) => isSmall(sizes[group]!, smallestCell));
	if (small.length > 0)
		throw createRefusal("study.disclosive/curve_groups", {
			by: spec.by!,
			groups: small,
			...few,
			canMerge: canMergeLevels(sizes, smallestCell),
		});
}

/** The sums list each stratum's records as they do a group's. The refusal names none, because it may be an organization. */
function guardStrata({ setting: { smallestCell } }: Plan, sizes: Float64Array): void {
	if (sizes.some((size) => isSmall(size, smallestCell)))
		throw curveFindings.refuse("study.disclosive/curve_strata", { smallestCell });
}

/**
 * Refuses weights under which a group's effective number of units, by Kish, is below the smallest cell.
 * @returns by group, the sums of its units' weights and of their squares
 */
function* guardWeights(plan: Plan, sizes: Float64Array): Steps<ExactSum, [number, number][]> {
	const { records, setting } = plan;
	const occupied = [...sizes.keys()].filter((group) => sizes[group]! > 0);
	const samples = occupied.map((group) => ({
		count: sizes[group]!,
		bounds: records.weights?.bounds ?? ([0, Number.POSITIVE_INFINITY] as const),
		values: (table: StudyTable) => unitWeights(plan, table, group),
	}));
	const moments = yield* momentsOf(samples, setting.organizations.length, MAX_MOMENT_SUMS);

	const scales = Array.from(sizes, (): [number, number] => [1, 1]);
	for (const [at, { mean, spread, isFinal }] of moments.entries()) {
		const group = occupied[at]!;
		const [total, squares] = [sizes[group]! * mean, sizes[group]! * (mean * mean + spread * spread)];
		if (!isFinal || !(mean > 0)) throw createRefusal("study.underflow/weights");
		if (total * total * (1 + 1e-9) < setting.smallestCell * squares)
			throw createRefusal("study.disclosive/curve_weights", {
				group: records.groups[group % records.groups.length]!,
				smallestCell: setting.smallestCell,
			});
		scales[group] = [total, squares];
	}
	return scales;
}

/** Returns the weight of each unit that has a row in the group. */
function unitWeights({ read }: Plan, table: StudyTable, own: number): Float64Array {
	const { group, weight } = read(table);
	const totals = new Float64Array(table.unitStarts.length - 1);
	for (let unit = 0; unit < totals.length; unit++)
		for (let row = table.unitStarts[unit]!; row < table.unitStarts[unit + 1]!; row++)
			if (group[row] === own) totals[unit]! += weight[row]!;
	return totals.filter((total) => total > 0);
}

/** Returns each row's index among the cells of all groups and exits, or NaN. */
function slotsOf({ records, grid }: Plan, { time, event, group }: ReturnType<Plan["read"]>): Float64Array {
	const exits = records.causes.length + 1;
	return group.map(
		(own, row) => (own * exits + (event[row] || exits) - 1) * grid.cells + grid.cellOf(time[row]!),
	);
}

/** Returns the rows in each slot, the {@link ROW_COUNTS}, each column's values outside its bounds, and the time's faults. */
function localCounts(plan: Plan, table: StudyTable): Float64Array {
	const { records, grid } = plan;
	const values = plan.read(table);
	const slots = slotsOf(plan, values);
	const counts = new Float64Array(plan.slots + tailLength(records));
	let [units, dropped, rounded, lastUnit] = [0, table.rows, 0, -1];
	for (let row = 0, unit = 0; row < table.rows; row++) {
		while (row >= table.unitStarts[unit + 1]!) unit++;
		if (Number.isNaN(slots[row])) continue;
		counts[slots[row]!]! += 1;
		units += Number(unit !== lastUnit);
		lastUnit = unit;
		dropped -= 1;
		rounded += Number(grid.isRounded(values.time[row]!));
	}
	const outside = records.columns.map((name) => table.outside(name));
	counts.set([units, dropped, rounded, ...outside, ...records.faults.local(table)], plan.slots);
	return counts;
}

/** Adds the weights, and their squares, in the occupied slots. Returns both by slot. */
function* weightSums(
	plan: Plan,
	counts: Float64Array,
	scales: readonly [number, number][],
): Steps<ExactSum, [Float64Array, Float64Array]> {
	const occupied = [...counts.subarray(0, plan.slots).keys()].filter((slot) => counts[slot]! > 0);
	const indexOf = new Map(occupied.map((slot, index) => [slot, 2 * index]));
	const local = (table: StudyTable) => {
		const values = plan.read(table);
		const sums = new Float64Array(2 * occupied.length);
		for (const [row, slot] of slotsOf(plan, values).entries()) {
			const [at, weight] = [indexOf.get(slot), values.weight[row]!];
			if (at === undefined) continue;
			sums[at]! += weight;
			sums[at + 1]! += weight * weight;
		}
		return sums;
	};
	const groupOf = (slot: number) => Math.floor((slot * scales.length) / plan.slots);
	const span = Float64Array.from(
		occupied.flatMap((slot) => scales[groupOf(slot)]!),
		(scale) => 2 * scale,
	);
	const totals = yield { name: "weights", length: span.length, span, local };

	const bySlot = (power: number) => {
		const values = new Float64Array(plan.slots);
		// An occupied cell has some weight, even if it was rounded away.
		for (const [slot, at] of indexOf)
			values[slot] = Math.max(totals[at + power]!, RESOLUTION * span[at + power]!);
		return values;
	};
	return [bySlot(0), bySlot(1)];
}
