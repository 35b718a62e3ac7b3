/**
 * A participant's contribution to a query before noise: exact integers that do not depend on the order of the
 * records.
 *
 * A value v is clamped to its bounds, whose largest magnitude is M, and becomes the integer k = round(F v /
 * M), with |k| <= F = 2^22. Sums of these integers are exact in doubles for up to 2^31 records, so no record
 * changes how the others are rounded. Floating-point sums lack this property (Casacuberta et al. 2022). Larger
 * sums stay exact because k is then a multiple of a grain (grain.ts).
 *
 * The participant's sum a is then rounded to U units per record: floor((a + c/2) / c), where c = F / U is an
 * integer. For |k| <= F, |floor((a + k)/c) - floor(a/c)| <= ceil(|k| / c) <= U, so rounding adds nothing to
 * the sensitivity. Clamping to the coordinate bound is 1-Lipschitz and never takes effect, because a dataset
 * whose public size exceeds the record cap is refused (jobs/keys/recordCap.ts).
 *
 * If the unit of privacy is the person, each person adds an integer vector that depends on their rows alone. An entry
 * of at most r F moves the rounded sum by at most r U in the same way, and the cap counts persons.
 */
import { contributedRows, matchingRows } from "../../data/persons/contributions.ts";
import { contributionBoundsOf } from "../../jobs/keys/contributionBounds.ts";
import type { RandomWords } from "../../privacy/samplers/randomWords.ts";
import { gridPlaces } from "./columnGrids.ts";
import { type CappedQuery, grainOf } from "./grain.ts";
import { nodeAbove } from "./quantileTree.ts";
import { cellOf, numberOf, type QueryRecords, rowFilter } from "./records.ts";
import { ROW_COUNT_LEVELS, rowCountCell } from "./rowCounts.ts";
import { cellCount, type Dimension, type QueryOf, type QuerySpec } from "./spec.ts";

/**
 * F, the number of fixed-point steps in a record's value. It is a power of two and a multiple of every plan's
 * unitsPerRecord.
 */
export const VALUE_STEPS = 2 ** 22;

/**
 * The maximum rounding error of one record's value, as a fraction of its maximum contribution. Equal values
 * have the same error.
 */
export const VALUE_ROUNDING = 0.5 / VALUE_STEPS;

/** Records, or the query's exact sums over records that do not fit in memory. */
export type Queried = QueryRecords | { readonly sums: Float64Array };

/** The part of a plan that a participant's vector depends on. */
export interface LocalVectorPlan {
	readonly length: number;
	readonly unitsPerRecord: number;
	/** The bound on a participant's absolute coordinates, in integer units, is below 2^53. */
	readonly encoding: { readonly coordinateBound: number };
}

/**
 * @returns `plan.length` integers, which must not leave the node without its noise share
 * @throws AlthingError `query.unknown_column`, `query.not_numeric`, `query.not_categorical`
 */
export function queryLocalVector(records: Queried, spec: QuerySpec, plan: LocalVectorPlan): Float64Array {
	return inUnits(exactSums(records, spec, plan.length), plan);
}

/** Rounds sums from steps to the plan's units and clamps them to its bound. */
export function inUnits(sums: Float64Array, plan: LocalVectorPlan): Float64Array {
	const bound = plan.encoding.coordinateBound;
	const coarse = VALUE_STEPS / plan.unitsPerRecord;
	// Math.round is floor(x + 1/2) without an inexact addition. Adding 0 turns -0 into 0.
	return sums.map((sum) => clamp(Math.round(sum / coarse), [-bound, bound]) + 0);
}

/** A query without the keys that do not affect its vector. */
type Question = Distributed<QuerySpec>;
type Distributed<Spec> = Spec extends QuerySpec
	? Omit<Spec, "privacy" | "maximumRecordsPerSite" | "k" | "fractions"> & CappedQuery
	: never;

/**
 * Sums in steps of 1 / VALUE_STEPS of what one record can add, exact in any order of the records or persons. A
 * person's rows are bounded after the conditions are applied.
 * @param words draws among a person's rows
 */
export function exactSums(
	records: Queried,
	spec: Question,
	length: number,
	words?: RandomWords,
): Float64Array {
	if ("sums" in records) return records.sums;
	const sums = new Float64Array(length);
	const meets = rowFilter(records, spec.where, "column" in spec ? [spec.column] : []);
	const { dataset } = records;
	const bounds = contributionBoundsOf(spec.privacy ?? {});
	if (spec.kind === "rowsPerPerson") {
		for (const rows of matchingRows(dataset, meets))
			addToTree(sums, rowCountCell(rows.length), ROW_COUNT_LEVELS);
		return sums;
	}
	const add = contributionOf(records, spec, sums);
	if (bounds === undefined) {
		for (let row = 0; row < dataset.rows; row++) if (meets(row)) add(row);
	} else if (spec.kind === "sum") {
		const total = totalOf(records, spec, bounds.rowsPerPerson);
		for (const rows of matchingRows(dataset, meets)) sums[0]! += total(rows);
	} else {
		const cell = "by" in spec ? tableCellOf(records, [spec.by].flat()) : () => 0;
		for (const rows of contributedRows(dataset, bounds, (row) => (meets(row) ? cell(row) : -1), words))
			rows.forEach(add);
	}
	return sums;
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

/** Returns a row's cell in row-major order, or -1 for a row outside the public domain. */
export function tableCellOf(
	records: QueryRecords,
	dimensions: readonly Dimension[],
): (row: number) => number {
	const cells = dimensions.map((dimension) => cellOf(records, dimension));
	return (row) => {
		let index = 0;
		for (let axis = 0; axis < cells.length; axis++) {
			const along = cells[axis]!(row);
			if (along < 0) return -1;
			index = index * cellCount(dimensions[axis]!) + along;
		}
		return index;
	};
}

/** Adds one record to the sums. */
function contributionOf(
	records: QueryRecords,
	spec: Exclude<Question, { kind: "rowsPerPerson" }>,
	sums: Float64Array,
): (row: number) => void {
	const grain = grainOf(spec);
	switch (spec.kind) {
		case "count":
		case "persons":
			return () => {
				sums[0]! += VALUE_STEPS;
			};
		case "sum": {
			const value = numberOf(records, spec.column);
			const largest = sumScale(spec);
			return (row) => {
				sums[0]! += steps(grain, clamp(value(row), spec.bounds) / largest);
			};
		}
		case "mean":
		case "variance": {
			const value = numberOf(records, spec.column);
			const { centre, halfWidth } = rangeOf(spec);
			return (row) => {
				const deviation = (clamp(value(row), spec.bounds) - centre) / halfWidth;
				sums[0]! += VALUE_STEPS;
				sums[1]! += steps(grain, deviation);
				if (spec.kind === "variance") sums[2]! += steps(grain, deviation * deviation);
			};
		}
		case "histogram":
		case "topK":
		case "contingencyTable": {
			const cell = tableCellOf(records, [spec.by].flat());
			return (row) => addTo(sums, cell(row));
		}
		case "columns": {
			const places = gridPlaces(records, spec.columns);
			return (row) => {
				for (const place of places) addTo(sums, place(row));
			};
		}
		case "quantiles": {
			const value = numberOf(records, spec.column);
			const [least, largest] = spec.bounds;
			const cells = 4 ** spec.levels;
			return (row) => {
				const share = (clamp(value(row), spec.bounds) - least) / (largest - least);
				addToTree(sums, Math.min(cells - 1, Math.floor(share * cells)), spec.levels);
			};
		}
	}
}

function addToTree(sums: Float64Array, cell: number, levels: number): void {
	for (let level = 1; level <= levels; level++) addTo(sums, nodeAbove(cell, level, levels));
}

function addTo(sums: Float64Array, index: number): void {
	if (index >= 0) sums[index]! += VALUE_STEPS;
}

export function clamp(value: number, [least, largest]: readonly [number, number]): number {
	// Readers reject non-numeric values, but a record that slips through must still be bounded.
	return Number.isNaN(value) ? least : Math.max(least, Math.min(largest, value));
}

/** Returns F share in whole grains, clamped to F times `maxShare`, which also covers floating-point error in the division. */
function steps(grain: number, share: number, maxShare = 1): number {
	const limit = maxShare * VALUE_STEPS;
	return Math.max(-limit, Math.min(limit, grain * Math.round((share * VALUE_STEPS) / grain)));
}

/** M: the largest absolute value within the bounds. */
export function sumScale({ bounds }: Pick<QueryOf<"sum">, "bounds">): number {
	return Math.max(Math.abs(bounds[0]), Math.abs(bounds[1]));
}

/** Values are summed as deviations from the bounds' centre, so that one record moves a sum by half their width. */
export function rangeOf({ bounds: [least, largest] }: { readonly bounds: readonly [number, number] }): {
	readonly centre: number;
	readonly halfWidth: number;
} {
	return { centre: least + (largest - least) / 2, halfWidth: (largest - least) / 2 };
}
