/** Computes the moments or joined columns that an organization shares for correlations and regressions. */

import { z } from "zod";
import { columnNamed, numberOf, type QueryRecords, rowFilter } from "#src/techniques/queries/records.ts";
import { boundsSchema, columnName } from "#src/techniques/queries/spec.ts";
import { clamp, rangeOf } from "#src/techniques/queries/values.ts";
import { upperPairs } from "../../arithmetic/semidefinite.ts";
import { countedRows, oneCell } from "../../countedRows.ts";
import { capOf, deviationOf, type GroupLimits, type GroupQuery } from "./recordGroups.ts";
import { type Moments, momentBits, momentInputs } from "./validatedMoments.ts";

/** Bits of a deviation in a noised sum, where the noise outweighs its rounding. */
export const NOISED_BITS = 10;
/** Bits of a deviation in joined columns, which are shared value by value. */
export const JOINED_BITS = 16;

export const measure = z.strictObject({ column: columnName, bounds: boundsSchema });
export type Measure = z.infer<typeof measure>;
export const measures = z
	.array(measure)
	.max(64)
	.refine(
		(columns) => new Set(columns.map(({ column }) => column)).size === columns.length,
		"each column may appear only once",
	);

/**
 * @param inputs the input names that the circuit expects, which show whether it is joined, noised or exact
 */
export function localInputs(
	columns: readonly Measure[],
	limits: GroupLimits & GroupQuery,
	records: QueryRecords,
	inputs: readonly string[],
): Readonly<Record<string, Float64Array>> {
	if (inputs.includes("table")) return localTable(columns, records);
	if (inputs.includes("products")) {
		const unit = 2 ** NOISED_BITS;
		return localMomentsOf(columns, limits, records, (deviation) => Math.round(deviation * unit));
	}
	// The sums are rounded, not the values: that keeps the digits of narrow data within wide bounds.
	const cap = capOf(limits);
	const { records: count, persons, sums, products } = localMomentsOf(columns, limits, records, (one) => one);
	const unit = 2 ** momentBits(cap);
	const rounded = (sum: number) => Math.round(clamp(sum, [-count[0]!, count[0]!]) * unit);
	const moments = { records: count, sums: sums.map(rounded), products: products.map(rounded) };
	return { ...momentInputs(moments, cap), persons };
}

/** A column's values as deviations in [-1, 1]; NaN where one is missing. */
function deviationsIn(records: QueryRecords, measured: Measure): (row: number) => number {
	const value = numberOf(records, measured.column);
	const range = { ...measured, ...rangeOf(measured) };
	return (row) => (Number.isNaN(value(row)) ? Number.NaN : deviationOf(value(row), range));
}

/**
 * Returns this organization's columns, record by record. Other organizations' columns and missing values are
 * 0.
 */
function localTable(
	columns: readonly Measure[],
	records: QueryRecords,
): Record<"table" | "has" | "hasGaps", Float64Array> {
	const { dataset } = records;
	const table = new Float64Array(dataset.rows * columns.length);
	const has = Float64Array.from(columns, ({ column }) => Number(columnNamed(records, column) !== undefined));
	const hasGaps = new Float64Array(columns.length);
	for (const [index, measured] of columns.entries()) {
		if (has[index] === 0) continue;
		const deviation = deviationsIn(records, measured);
		for (let row = 0; row < dataset.rows; row++) {
			const steps = Math.round(deviation(row) * 2 ** JOINED_BITS);
			if (Number.isNaN(steps)) hasGaps[index] = 1;
			else table[row * columns.length + index] = steps;
		}
	}
	return { table, has, hasGaps };
}

/** The moments of the complete records that match. @param encode turns a deviation into the number that is summed */
function localMomentsOf(
	columns: readonly Measure[],
	query: GroupQuery,
	records: QueryRecords,
	encode: (deviation: number) => number,
): Moments<Float64Array> & { readonly persons: Float64Array } {
	const names = columns.map(({ column }) => column);
	const meets = rowFilter(records, query.where, names);
	const deviations = columns.map((measured) => deviationsIn(records, measured));
	const pairs = upperPairs(columns.length);
	const sums = new CompensatedSums(columns.length);
	const products = new CompensatedSums(pairs.length);
	const row = new Float64Array(columns.length);
	const add = (record: number) => {
		for (const [i, deviation] of deviations.entries()) {
			row[i] = encode(deviation(record));
			sums.add(i, row[i]!);
		}
		for (const [index, [i, j]] of pairs.entries()) products.add(index, row[i]! * row[j]!);
	};
	const [count, persons] = [new Float64Array(1), new Float64Array(1)];
	for (const rows of countedRows(records.dataset, query, oneCell(meets))) {
		persons[0]! += 1;
		count[0]! += rows.length;
		rows.forEach(add);
	}
	return { records: count, persons, sums: sums.totals, products: products.totals };
}

/** Kahan summation: the error of n terms in [-1, 1] is about n 2^-52, in whatever order they come. */
class CompensatedSums {
	readonly totals: Float64Array;
	readonly #errors: Float64Array;

	constructor(length: number) {
		this.totals = new Float64Array(length);
		this.#errors = new Float64Array(length);
	}

	add(index: number, term: number): void {
		const corrected = term - this.#errors[index]!;
		const total = this.totals[index]! + corrected;
		this.#errors[index] = total - this.totals[index]! - corrected;
		this.totals[index] = total;
	}
}
