/**
 * A query as cells, and what one record or person adds to them. A value v is clamped to its bounds, whose largest
 * magnitude is M, and becomes round(F v / M) steps. The kernel caps and adds the terms.
 */
import { countNorms, drawContribution } from "../../data/persons/contributions.ts";
import { contributionBoundsOf } from "../../jobs/keys/contributionBounds.ts";
import {
	type AddToCell,
	type CellRule,
	countCells,
	type RowLayout,
	VALUE_STEPS,
} from "../../privacy/kernel/cells.ts";
import type { RandomWords } from "../../privacy/samplers/randomWords.ts";
import { gridCells, gridPlaces } from "./columnGrids.ts";
import { type CappedQuery, grainOf } from "./grain.ts";
import { levelStart, nodeAbove } from "./quantileTree.ts";
import { numberOf, outerCodes, type QueryRecords, rowFilter } from "./records.ts";
import { ROW_COUNT_LEVELS, rowCountCell } from "./rowCounts.ts";
import { cellCount, type QueryOf, type QuerySpec } from "./spec.ts";
import { clamp, rangeOf, sumScale, tableCellOf } from "./values.ts";

/** A query without the keys that do not affect its vector. */
export type Question = Distributed<QuerySpec>;
type Distributed<Spec> = Spec extends QuerySpec
	? Omit<Spec, "privacy" | "maximumRecordsPerSite" | "k" | "fractions"> & CappedQuery
	: never;

/** What is public about some records. */
export interface QueryColumns extends Omit<QueryRecords, "dataset"> {
	readonly dataset: Pick<QueryRecords["dataset"], "columns" | "labelNames">;
}

export function queryLayout(spec: Question): RowLayout {
	const sections = sectionLengths(spec).map((length) => ({ length }));
	const bounds = contributionBoundsOf(spec.privacy ?? {});
	// A person cannot be in more cells than there are.
	const cellsPerPerson = bounds?.cellsPerPerson && Math.min(bounds.cellsPerPerson, countCells({ sections }));
	const norms = countNorms({ rowsPerPerson: 1, ...bounds, cellsPerPerson });
	return { kind: "rows", sections, grain: grainOf(spec), ...norms };
}

/** A row adds to one cell of each section. */
function sectionLengths(spec: Question): number[] {
	const tree = (length: number) => Array.from({ length }, (_, i) => levelStart(i + 2) - levelStart(i + 1));
	switch (spec.kind) {
		case "count":
		case "persons":
		case "sum":
			return [1];
		case "mean":
			return [1, 1];
		case "variance":
			return [1, 1, 1];
		case "histogram":
		case "topK":
		case "contingencyTable":
			return [[spec.by].flat().reduce((cells, one) => cells * cellCount(one), 1)];
		case "columns":
			return spec.columns.map(({ grid }) => gridCells(grid));
		case "quantiles":
			return tree(spec.levels);
		case "rowsPerPerson":
			return tree(ROW_COUNT_LEVELS);
	}
}

/** @param words draws among a person's rows */
export function queryRule(
	columns: QueryColumns,
	spec: Question,
	words?: RandomWords,
): CellRule<"features" | "labels"> {
	const codes = listLandmarks(columns, spec);
	return {
		layout: queryLayout(spec),
		landmarks: { features: codes, labels: codes },
		open(unit, add) {
			const dataset = { ...columns.dataset, ...unit, rows: unit.labels.length };
			return openUnit({ ...columns, dataset }, spec, add, words);
		},
	};
}

/** Returns codes that lie in the query's cells or meet its conditions. */
function listLandmarks(columns: QueryColumns, spec: Question): number[] {
	const none = new Float64Array();
	const records = { ...columns, dataset: { ...columns.dataset, features: none, labels: none, rows: 0 } };
	const conditions = spec.where.map(({ column, ...test }) =>
		"equals" in test ? { column, categories: [test.equals] } : { column, edges: test.between },
	);
	return [...("by" in spec ? [spec.by].flat() : []), ...conditions].flatMap((one) =>
		outerCodes(records, one),
	);
}

/**
 * Returns the function that adds a unit. A person's rows are bounded after the conditions are applied.
 * @throws AlthingError `query.*`, depending only on the columns
 */
export function openUnit(
	records: QueryRecords,
	spec: Question,
	add: AddToCell,
	words?: RandomWords,
): (rows: number) => void {
	const meets = rowFilter(records, spec.where, "column" in spec ? [spec.column] : []);
	if (spec.kind === "rowsPerPerson")
		return (rows) => {
			const { length } = rowsWhere(rows, meets);
			if (length > 0) addToTree(add, rowCountCell(length), ROW_COUNT_LEVELS);
		};

	const addRow = contributionOf(records, spec, add);
	const bounds = contributionBoundsOf(spec.privacy ?? {});
	if (bounds === undefined)
		return () => {
			if (meets(0)) addRow(0);
		};

	if (spec.kind === "sum") {
		const total = totalOf(records, spec, bounds.rowsPerPerson);
		return (rows) => add(0, total(rowsWhere(rows, meets)));
	}
	const cell = "by" in spec ? tableCellOf(records, [spec.by].flat()) : () => 0;
	const counts = (row: number) => meets(row) && cell(row) >= 0;
	return (rows) => drawContribution(rowsWhere(rows, counts), bounds, cell, words).forEach(addRow);
}

function rowsWhere(rows: number, meets: (row: number) => boolean): number[] {
	const matching: number[] = [];
	for (let row = 0; row < rows; row++) if (meets(row)) matching.push(row);
	return matching;
}

/**
 * Returns a person's total in steps, clamped to what `maxRows` rows can add. It is rounded once, so that the rounding
 * error of the answer follows from the public number of persons.
 */
function totalOf(
	records: QueryRecords,
	spec: Pick<QueryOf<"sum">, "column" | "bounds"> & CappedQuery,
	maxRows: number,
): (rows: readonly number[]) => number {
	const value = numberOf(records, spec.column);
	const largest = sumScale(spec);
	const grain = grainOf(spec);
	return (rows) =>
		steps(
			grain,
			rows.reduce((total, row) => total + clamp(value(row), spec.bounds) / largest, 0),
			maxRows,
		);
}

/** Returns the function that adds one row. */
function contributionOf(
	records: QueryRecords,
	spec: Exclude<Question, { kind: "rowsPerPerson" }>,
	add: AddToCell,
): (row: number) => void {
	const grain = grainOf(spec);
	switch (spec.kind) {
		case "count":
		case "persons":
			return () => {
				add(0, VALUE_STEPS);
			};
		case "sum": {
			const value = numberOf(records, spec.column);
			const largest = sumScale(spec);
			return (row) => {
				add(0, steps(grain, clamp(value(row), spec.bounds) / largest));
			};
		}
		case "mean":
		case "variance": {
			const value = numberOf(records, spec.column);
			const { centre, halfWidth } = rangeOf(spec);
			return (row) => {
				const deviation = (clamp(value(row), spec.bounds) - centre) / halfWidth;
				add(0, VALUE_STEPS);
				add(1, steps(grain, deviation));
				if (spec.kind === "variance") add(2, steps(grain, deviation * deviation));
			};
		}
		case "histogram":
		case "topK":
		case "contingencyTable": {
			const cell = tableCellOf(records, [spec.by].flat());
			return (row) => add(cell(row), VALUE_STEPS);
		}
		case "columns": {
			const places = gridPlaces(records, spec.columns);
			return (row) => {
				for (const place of places) add(place(row), VALUE_STEPS);
			};
		}
		case "quantiles": {
			const value = numberOf(records, spec.column);
			const [least, largest] = spec.bounds;
			const cells = 4 ** spec.levels;
			return (row) => {
				const share = (clamp(value(row), spec.bounds) - least) / (largest - least);
				addToTree(add, Math.min(cells - 1, Math.floor(share * cells)), spec.levels);
			};
		}
	}
}

function addToTree(add: AddToCell, cell: number, levels: number): void {
	for (let level = 1; level <= levels; level++) add(nodeAbove(cell, level, levels), VALUE_STEPS);
}

/** Returns F share in whole grains, clamped to F times `maxShare`, which also covers floating-point error in the division. */
function steps(grain: number, share: number, maxShare = 1): number {
	const limit = maxShare * VALUE_STEPS;
	return Math.max(-limit, Math.min(limit, grain * Math.round((share * VALUE_STEPS) / grain)));
}
