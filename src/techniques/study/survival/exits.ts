/** The sums of exact survival curves: the groups' sizes, and then who leaves when and why. */

import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExactAnalysis, ExactSum, RowWeights, Steps } from "../contract/analysis.ts";
import type { CurveAnalysis } from "../contract/answer.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { createFinding, createRefusal } from "../findings/shared.ts";
import { SITE } from "../formula/columns.ts";
import { outsideWarnings } from "../regression/guards.ts";
import { momentsOf } from "../regression/moments.ts";
import { canMergeLevels, isSmall, unitsByPart } from "../regression/smallCounts.ts";
import { checkTimes } from "./chosenTimes.ts";
import type { ByExit, GroupExits } from "./exitCounts.ts";
import { curveFindings } from "./findings.ts";
import { moveToEnds, sumGroupedExits } from "./groupedExits.ts";
import { computeScores } from "./groupedScores.ts";
import { totalsAtRisk } from "./jackknife.ts";
import type { CurveKeys } from "./survivalKeys.ts";
import type { SurvivalRecords } from "./survivalRecords.ts";
import { finestStep, roundedTimes, type TimeGrid, timeGridOf } from "./timeGrid.ts";
import { MAX_INTERVALS, MAX_SEARCH_SUMS } from "./timeIntervals.ts";

/** The limits of the default grid: the intervals of one group, and the values of all groups together. */
const DEFAULT_INTERVALS = 25_000;
const DEFAULT_VALUES = 200_000;
/** The limit with any step. */
const MAX_VALUES = 240_000;
/** With grouped times, the limit for all groups together. */
const MAX_ALL_INTERVALS = 4000;
const MAX_MOMENT_SUMS = 8;
/** The numbers of units, dropped rows and rounded times. */
const ROW_COUNTS = 3;
/** The share of its span to which a sum is rounded. */
const RESOLUTION = 2 ** -50;

interface Exits {
	/** Without the empty ones. */
	readonly groups: readonly GroupExits[];
	/** For the tests, the same groups within each stratum, where they can be empty. Without the key `strata`, there is one. */
	readonly strata: readonly (readonly GroupExits[])[];
	readonly grid: TimeGrid;
	readonly summary: CurveAnalysis;
	/** Present if the times are grouped. By cause, the groups' scores in its test, unless it has too few events for one. */
	readonly scores?: readonly (Float64Array | undefined)[];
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
	const [sums, length] = spec.revealTimes
		? [2, valuesPerCell * grid.cells]
		: [4 + 2 * (MAX_SEARCH_SUMS + 2), 2 * parts * Math.min(grid.cells, limitIntervals(records))];
	return {
		maxSums: sums + (isWeighted ? 1 + MAX_MOMENT_SUMS : 0),
		maxLength: length + tailLength(records),
		*steps(weights?: RowWeights) {
			const read = (table: StudyTable) => records.read(table, weights);
			return resultOf(yield* exitsOf({ spec, records, grid, setting, slots: parts * grid.cells, read }));
		},
	};
}

function limitIntervals({ parts }: SurvivalRecords): number {
	return Math.min(MAX_INTERVALS, Math.floor(MAX_ALL_INTERVALS / parts));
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
	const occupied = [...addStrata(sizes, records).entries()].filter(([, size]) => size > 0).map(([g]) => g);
	if (!spec.revealTimes) return yield* sumGrouped(plan, occupied, scales);

	const counts = yield {
		name: "events and censorings",
		length: slots + tailLength(records),
		span: "counts",
		isPastGuards: true,
		local: (table) => localCounts(plan, table),
	};
	const [weights, squares] = scales ? yield* weightSums(plan, counts, scales) : [counts, counts];

	const strata = arrangeStrata(records, occupied, (part) => ({
		counts: readPart(plan, counts, part),
		weights: readPart(plan, weights, part),
		squaredWeights: readPart(plan, squares, part),
	}));
	const groups = strata.reduce((all, own) => all.map((one, g) => addExits(one, own[g]!)));
	return { groups, strata, grid, summary: summaryOf(plan, groups, counts.subarray(slots)) };
}

function readPart({ records, grid }: Plan, bySlot: Float64Array, part: number): ByExit {
	const exits = records.causes.length + 1;
	return Array.from({ length: exits }, (_, exit) =>
		bySlot.subarray((part * exits + exit) * grid.cells).subarray(0, grid.cells),
	);
}

function arrangeStrata<Own>(
	{ parts, groups }: SurvivalRecords,
	occupied: readonly number[],
	read: (part: number) => Own,
) {
	return Array.from({ length: parts / groups.length }, (_, stratum) =>
		occupied.map((g) => ({ group: groups[g]!, ...read(stratum * groups.length + g) })),
	);
}

function* sumGrouped(
	stated: Plan,
	occupied: readonly number[],
	scales: number[][] | undefined,
): Steps<ExactSum, Exits> {
	const { spec, records, read, setting } = stated;
	const [fractional, ...tail] = yield {
		name: "records",
		length: 1 + tailLength(records),
		span: "counts",
		isPastGuards: true,
		local: (table) =>
			Float64Array.of(
				read(table).time.filter((time) => time % 1 > 0).length,
				...localCounts(stated, table).subarray(stated.slots),
			),
	};
	// Whole months are ties, which a finer grid would spread. Negative times are dropped, so this grid starts at 0.
	const step = spec.step ?? Math.max(stated.grid.step, Number(fractional === 0));
	const grid = timeGridOf([0, records.bounds[1]], { step, horizon: spec.horizon }, Infinity);
	const exits = records.causes.length + 1;
	const plan = { ...stated, grid, slots: records.parts * exits * grid.cells };

	const sumParts = (parts: number) =>
		sumGroupedExits({
			parts,
			exits,
			scales: scales
				?.slice(0, parts)
				.map((_, own) =>
					[0, 1].map((power) => sumOf(scales.map((one, part) => (part % parts === own ? one[power]! : 0)))),
				),
			lastCell: grid.cells - 1,
			chosen: (spec.times ?? []).map((time) => grid.cellOf(time) - Number(grid.isRounded(time))),
			smallestCell: setting.smallestCell,
			maxIntervals: limitIntervals(records),
			locate(table) {
				const { time, event, group, weight } = read(table);
				const series = group.map((part, row) => (part % parts) * exits + (event[row] || exits) - 1);
				return { series, cell: time.map(grid.cellOf), weight, unitStarts: table.unitStarts };
			},
		});
	// The curves get intervals of their own, because those of the strata are wider.
	const byGroup = yield* sumParts(records.groups.length);
	// The gate hides a small count of records, but cannot tell that a larger one belongs to only a few persons.
	const steps = byGroup.flatMap(({ grouped }) => grouped!.steps.flat());
	if (steps.some(({ rows, units }) => rows >= setting.smallestCell && units < setting.smallestCell))
		throw curveFindings.refuse("study.disclosive/curve_persons", { smallestCell: setting.smallestCell });
	const byPart = spec.strata === undefined ? byGroup : yield* sumParts(records.parts);
	const groups = occupied.map((g) => ({ group: records.groups[g]!, ...byGroup[g]! }));
	// A test compares the groups with each other, so a tie in one of them must be a tie in all.
	const ties = byPart.flatMap(({ grouped }) => grouped!.ties).sort((one, other) => one.to - other.to);
	const joinTies = (byExit: ByExit) => byExit.map((cells) => moveToEnds(cells, ties));
	const strata = arrangeStrata(records, occupied, (part) => {
		const { counts, weights, squaredWeights } = byPart[part]!;
		return { counts: joinTies(counts), weights: joinTies(weights), squaredWeights: joinTies(squaredWeights) };
	});
	const scores = yield* sumScores(plan, occupied, { groups, strata }, joinTies);
	const summary = { ...summaryOf(plan, groups, Float64Array.from(tail)), isGrouped: true as const };
	return { groups, strata, grid, summary, scores };
}

/** The score of a few events would show when they occurred, so such a cause has none. */
function* sumScores(
	plan: Plan,
	occupied: readonly number[],
	{ groups, strata }: Pick<Exits, "groups" | "strata">,
	joinTies: (byExit: ByExit) => ByExit,
): Steps<ExactSum, Exits["scores"] & {}> {
	const { records, setting } = plan;
	const countUnits = (cause: number) =>
		groups.flatMap(({ grouped }) => grouped!.steps[cause]!.map(({ units }) => units));
	const tested = [...records.causes.keys()].filter(
		(cause) => sumOf(countUnits(cause)) >= setting.smallestCell,
	);
	if (groups.length < 2 || tested.length === 0) return [];

	const local = (table: StudyTable) => {
		const [values, bySlot] = [plan.read(table), new Float64Array(plan.slots)];
		for (const [row, slot] of slotsOf(plan, values).entries())
			if (slot >= 0) bySlot[slot]! += values.weight[row]!;
		const own = arrangeStrata(records, occupied, (part) => ({
			weights: joinTies(readPart(plan, bySlot, part)),
		}));
		return Float64Array.from(tested.flatMap((cause) => [...computeScores(own, strata, cause)]));
	};
	const span = 4 * sumOf(groups.map(({ weights }) => totalsAtRisk(weights)[0]!));
	const totals = yield { name: "scores", length: tested.length * groups.length, span, local };
	const scores: Float64Array[] = [];
	for (const [at, cause] of tested.entries())
		scores[cause] = totals.subarray(at * groups.length, (at + 1) * groups.length);
	return scores;
}

function addExits(one: GroupExits, other: GroupExits): GroupExits {
	const add = (key: Exclude<keyof GroupExits, "group" | "grouped">) =>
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

function summaryOf(
	{ spec, records, grid, setting }: Plan,
	groups: readonly GroupExits[],
	tail: Float64Array,
): CurveAnalysis {
	const rows = Math.round(sumOf(groups.map(({ counts }) => totalsAtRisk(counts)[0]!)));
	const { columns, faults } = records;
	const [units = 0, dropped = 0, rounded = 0, ...outside] = tail;
	return {
		time: spec.time,
		event: spec.event,
		...(spec.by === undefined ? {} : { by: spec.by }),
		step: grid.step,
		...(spec.intervalScale !== "log-log" && { intervalScale: "log" }),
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
