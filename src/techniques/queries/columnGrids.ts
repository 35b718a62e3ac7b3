/**
 * The query `columns`: one histogram of each column on a fixed public grid, so that no bounds or categories need to be
 * known. A record adds 1 to at most one cell of each column.
 */
import { AlthingError } from "#crypto/error.ts";
import { BUCKETS, bucketOfText, bucketOfUnlisted } from "../../data/features/buckets.ts";
import { cellsText, EDGES, FILLED_BUCKET, ZERO_CELL } from "./gridEdges.ts";
import { columnOf, numberOf, type QueryRecords } from "./records.ts";
import type { GriddedColumn } from "./spec.ts";

type Grid = GriddedColumn["grid"];

export type ColumnCounts = { readonly column: string; readonly missing: number } & (
	| { readonly grid: "magnitudes" | "years"; readonly counts: readonly number[] }
	| {
			readonly grid: "buckets";
			/** Those whose count is above {@link FILLED_BUCKET} standard errors, the largest first. */
			readonly buckets: readonly { readonly bucket: number; readonly count: number }[];
	  }
);

/** Counts are rounded to whole records. */
export interface ColumnsAnswer {
	readonly kind: "columns";
	/** Of each count. */
	readonly standardError: number;
	readonly columns: readonly ColumnCounts[];
}

export { cellsText, EDGES, FILLED_BUCKET };

/** Returns the number of a column's cells. The last one counts missing values. */
export function gridCells(grid: Grid): number {
	return (grid === "buckets" ? BUCKETS : EDGES[grid].length - 1) + 1;
}

/**
 * Returns, for each column, a row's place in the query's vector.
 * @throws AlthingError `query.unknown_column`, `query.not_numeric`, `query.not_categorical`
 */
export function gridPlaces(
	records: QueryRecords,
	columns: readonly GriddedColumn[],
): ((row: number) => number)[] {
	let next = 0;
	return columns.map((one) => {
		const first = next;
		next += gridCells(one.grid);
		return placeReader(records, one, first, next - 1);
	});
}

function placeReader(
	records: QueryRecords,
	{ column, grid }: GriddedColumn,
	first: number,
	missing: number,
): (row: number) => number {
	if (grid !== "buckets") {
		const valueAt = numberOf(records, column);
		const cellOf = grid === "years" ? yearCell : magnitudeCell;
		return (row) => {
			const value = valueAt(row);
			return Number.isNaN(value) ? missing : first + cellOf(value);
		};
	}

	const { names, at } = columnOf(records, column);
	if (names === undefined)
		throw new AlthingError(
			"query.not_categorical",
			`Column "${column}" holds numbers, which have no buckets. Use the grid magnitudes.`,
			{ column },
		);
	const listed = names.map(bucketOfText);
	return (row) => first + (listed[at(row)] ?? bucketOfUnlisted(at(row)) ?? missing - first);
}

const BITS = new DataView(new ArrayBuffer(8));
const MIN_EXPONENT = Math.log2(EDGES.magnitudes[ZERO_CELL + 1]!);
const DAYS_PER_YEAR = 365.2425;

/** Values beyond the grid count toward its ends. Zero has a cell of its own, and any other cell includes its outer edge. */
function magnitudeCell(value: number): number {
	if (value === 0) return ZERO_CELL;

	// The edges are powers of two, and the bits give ceil(log2 |value|) exactly, without a search.
	BITS.setFloat64(0, Math.abs(value));
	const exponent = ((BITS.getInt32(0) - (BITS.getInt32(4) === 0 ? 1 : 0)) >> 20) - 1022;
	const steps = Math.min(exponent - MIN_EXPONENT, ZERO_CELL - 1);
	return value > 0 ? ZERO_CELL + Math.max(1, steps) : ZERO_CELL - 1 - Math.max(0, steps);
}

/** Days beyond the grid count toward its ends. */
function yearCell(day: number): number {
	const edges = EDGES.years;
	const nearest = Math.max(1, Math.min(edges.length - 2, Math.round((day - edges[0]!) / DAYS_PER_YEAR)));
	return day < edges[nearest]! ? nearest - 1 : nearest;
}

/** @param values the query's vector, in records */
export function columnsAnswer(
	columns: readonly GriddedColumn[],
	standardError: number,
	values: Float64Array,
): ColumnsAnswer {
	let next = 0;
	const counted = columns.map(({ column, grid }): ColumnCounts => {
		const cells = values.subarray(next, next + gridCells(grid));
		next += cells.length;
		// Adding 0 turns -0 into 0.
		const counts = Array.from(cells, (count) => Math.round(count) + 0);
		const missing = counts.pop()!;
		if (grid !== "buckets") return { column, grid, missing, counts };

		const buckets = counts.flatMap((count, bucket) =>
			count > FILLED_BUCKET * standardError ? { bucket, count } : [],
		);
		return { column, grid, missing, buckets: buckets.sort((a, b) => b.count - a.count) };
	});
	return { kind: "columns", standardError, columns: counted };
}
