/** Table 1 with differential privacy. ../README.md has the method and the bounds of its sums. */
import type { PersonBounds } from "#src/jobs/keys/privacyUnit.ts";
import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { NoisedSum, PrivateAnalysis, Steps } from "../../contract/analysis.ts";
import type { TableOne, TableOneRow } from "../../contract/answer.ts";
import type { Finding } from "../../contract/finding.ts";
import type { Prospect } from "../../contract/kind.ts";
import { createFinding } from "../../findings/shared.ts";
import { OTHER } from "../../formula/columns.ts";
import { CLEAR, shownCount, shownIfClear, Z_95 } from "../../noisyCounts/estimates.ts";
import { weightedPersons } from "../../noisyCounts/rowSums.ts";
import type { Layout } from "../layout.ts";
import { type NoisyColumn, type NumberTotals, noisyCategory, noisyNumber } from "./columns.ts";
import { designEffects } from "./dependence.ts";
import { locate, MAX_CELLS, ZOOMS } from "./location.ts";
import { narrowedWarning } from "./narrowedBounds.ts";
import { type ByGroup, mainSum, merged, sumOfCells, sumOfSquares, type TableSumming } from "./sums.ts";

/** The share of mu² of each sum. A sum that is not taken has none. */
type Shares = Readonly<Record<"zoom" | "tails" | "cells" | "squares" | "main" | "persons", number>>;

function sharesFor({ numbers }: Layout, hasPersons: boolean): Shares {
	const persons = hasPersons ? 0.15 : 0;
	const unit = numbers.length > 0 ? 1 - persons : 0;
	const [zoom, tails, cells, squares] = [0.035 * unit, 0.115 * unit, 0.2 * unit, 0.15 * unit];
	return { zoom, tails, cells, squares, main: 1 - ZOOMS * zoom - tails - cells - squares - persons, persons };
}

/** Whether the count of values outside the window stands out from its noise, in a group or in all. */
function isCutOff(squares: ByGroup): boolean {
	const all = merged(squares, [...squares.groups.keys()]);
	return (
		all.totals[1]! > 2.5 * all.noise || squares.groups.some((totals) => totals[1]! > 3.5 * squares.noise)
	);
}

/** Takes the sums that only numeric columns need. A column whose window proves too narrow gets its public bounds. */
function* numberTotals(summing: TableSumming, shares: Shares): Steps<NoisedSum, NumberTotals[]> {
	const { numbers, groups } = summing.layout;
	if (numbers.length === 0) return [];
	const locations = yield* locate(summing, numbers, shares);
	const noise =
		((summing.bounds?.rowsPerPerson ?? 1) * Math.sqrt(numbers.length / shares.cells)) / summing.mu;
	// More cells interpolate better, but each adds noise.
	const cuts = locations.map((one) =>
		one.cuts(clamp(Math.round(Math.sqrt(Math.max(0, one.count) / groups.length / noise)), 6, MAX_CELLS - 1)),
	);
	const cells = yield* sumOfCells(summing, cuts, shares.cells);
	const squares = yield* sumOfSquares(summing, locations, shares.squares);
	return locations.map((location, c) => {
		const { bounds } = numbers[c]!;
		const common = { cuts: cuts[c]!, cells: cells[c]! };
		if (!isCutOff(squares[c]!)) return { ...common, location, squares: squares[c]! };
		return { ...common, location: { ...location, window: bounds }, squares: undefined };
	});
}

function warningsOf(summing: TableSumming, totals: readonly NumberTotals[], noise: number): Finding[] {
	const { numbers, by } = summing.layout;
	const narrowed = numbers
		.map(({ name, bounds }, c) => ({ name, bounds, window: totals[c]!.location.window }))
		.filter(({ bounds, window }) => window.some((edge, side) => edge !== bounds[side]));
	const warnings = [
		createFinding("study.noisy_table", { noise: Math.ceil(noise) }),
		...weightedPersons(summing),
	];
	if (narrowed.length > 0) warnings.push(narrowedWarning(narrowed));
	if (by !== undefined && summing.bounds !== undefined) warnings.push(createFinding("study.no_tests"));
	return warnings;
}

function compared(column: NoisyColumn, groups: readonly number[], hasPersons: boolean): Partial<TableOneRow> {
	const { standardizedDifference, test } = column.compare(groups) ?? {};
	return {
		...(standardizedDifference !== undefined && { standardizedDifference }),
		...(test !== undefined && !hasPersons && { test }),
	};
}

function* steps(summing: TableSumming, shares: Shares): Steps<NoisedSum, TableOne> {
	const { layout, bounds } = summing;
	const totals = yield* numberTotals(summing, shares);
	const windows = totals.map(({ location }) => location.window);
	const { records, dropped, numbers, categories } = yield* mainSum(summing, windows, shares.main);
	const columns = layout.columns.map((column) => {
		if (column.kind === "category")
			return noisyCategory(column, records, categories[layout.categories.indexOf(column)]!);
		const c = layout.numbers.indexOf(column);
		return noisyNumber(column, records, numbers[c]!, totals[c]!);
	});
	const [all, sizes] = [[...layout.groups.keys()], records.groups.map(([size]) => size!)];
	const isShown = (group: number) => layout.groups[group] !== OTHER || sizes[group]! > CLEAR * records.noise;
	const shown = layout.by === undefined ? [] : all.filter(isShown);
	const sets = [all, ...shown.map((group) => [group])];
	const residuals = columns.map((column) => [all, ...all.map((group) => [group])].map(column.residuals));
	const effects = bounds && (yield* designEffects(summing, residuals, shares.persons));
	// A level of `by` that nobody has must not prevent comparing the others.
	const present = shown.filter((group) => sizes[group]! > CLEAR * records.noise);
	const warnings = warningsOf(summing, totals, records.noise);
	const absent = shown.filter((group) => !present.includes(group)).map((group) => layout.groups[group]!);
	if (absent.length > 0) warnings.push(createFinding("study.small_groups/table", { groups: absent }));
	return {
		kind: "table_one",
		...(layout.by !== undefined && { by: layout.by }),
		records: shownCount(sumOf(sizes)),
		dropped: layout.by === undefined ? 0 : shownIfClear(dropped, records.noise),
		groups: shown.map((group) => ({ group: layout.groups[group]!, records: shownCount(sizes[group]!) })),
		rows: columns.map((column, c) =>
			Object.assign(column.row(sets, effects?.[c] ?? sets.map(() => 1)), compared(column, present, !!bounds)),
		),
		warnings,
	};
}

export function privateTable(layout: Layout, bounds: PersonBounds | undefined): PrivateAnalysis<TableOne> {
	const shares = sharesFor(layout, bounds !== undefined);
	const { zoom, tails, cells, squares, main, persons } = shares;
	const slots =
		1 + layout.numbers.length * MAX_CELLS + sumOf(layout.categories.map(({ levels }) => levels.length + 1));
	const isComplete: TableSumming["isComplete"] = (table) => {
		const groups = layout.groupsOf(table);
		return (row) => !Number.isNaN(groups[row]);
	};
	return {
		shares: [...new Array<number>(ZOOMS).fill(zoom), tails, cells, squares, main, persons].filter(
			(share) => share > 0,
		),
		maxLength: slots * layout.groups.length + 1,
		steps: (mu) => steps({ mu, bounds, layout, isComplete }, shares),
	};
}

/** Warns if the noise alone would leave wide intervals, even in groups of equal size. */
export function foreseeTable(layout: Layout, hasPersons: boolean, { mu, units }: Prospect): AnswerWarning[] {
	const noise = Math.sqrt((layout.columns.length + 1) / sharesFor(layout, hasPersons).main) / mu;
	const size = units / layout.groups.length;
	// The margin of error of a proportion of one half.
	const margin = (Z_95 * noise * Math.SQRT1_2) / size;
	if (margin <= 0.1) return [];
	const outcome =
		size < CLEAR * Math.SQRT2 * noise
			? "most means and proportions will be left out"
			: `the noise alone will move proportions by up to ${Math.round(100 * margin)} percentage points`;
	return [
		{
			code: "study.too_noisy",
			message: `Table 1 has about ${Math.round(size)} ${hasPersons ? "persons" : "records"} per group, so ${outcome}. Use fewer columns, groups or analyses, a larger epsilon, or an exact study.`,
		},
	];
}
