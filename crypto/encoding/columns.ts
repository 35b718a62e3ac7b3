/**
 * Fixed-length byte strings packed into one array. Allocating an array per string would cost more than
 * processing it.
 */
import { AlthingError } from "../error.ts";

/** Row i has `sizeBytes` bytes at offset `i * strideBytes`. */
export interface Column {
	readonly bytes: Uint8Array;
	readonly sizeBytes: number;
	readonly strideBytes: number;
}

/** Views `bytes` as rows without copying. Rows are contiguous unless a stride is given. */
export function column(bytes: Uint8Array, sizeBytes: number, strideBytes = sizeBytes): Column {
	return { bytes, sizeBytes, strideBytes };
}

/**
 * Copies rows into a new column.
 * @throws AlthingError `crypto.bad_length` if a row has the wrong size
 */
export function columnOf(rows: readonly Uint8Array[], sizeBytes: number): Column {
	const bytes = new Uint8Array(rows.length * sizeBytes);
	for (let i = 0; i < rows.length; i++) {
		const row = rows[i] as Uint8Array;
		if (row.length !== sizeBytes) throw uneven();
		bytes.set(row, i * sizeBytes);
	}
	return column(bytes, sizeBytes);
}

/**
 * Returns a view of one row.
 * @throws AlthingError `crypto.bad_length` if the row is out of range
 */
export function rowOf({ bytes, sizeBytes, strideBytes }: Column, row: number): Uint8Array {
	if (row * strideBytes + sizeBytes > bytes.length)
		throw new AlthingError("crypto.bad_length", `A column has no row ${row}.`);
	return bytes.subarray(row * strideBytes, row * strideBytes + sizeBytes);
}

/** Returns a view of the same byte range in every row. */
export function partOfRows({ bytes, strideBytes }: Column, from: number, sizeBytes: number): Column {
	return column(bytes.subarray(from), sizeBytes, strideBytes);
}

/** Copies the first `count` rows into another column with the same row size. */
export function copyRows(count: number, to: Column, source: Column): void {
	for (let i = 0; i < count; i++)
		copyBytes(to.bytes, i * to.strideBytes, source.bytes, i * source.strideBytes, source.sizeBytes);
}

/** Copies a short range with a loop, which is cheaper than creating a view. */
export function copyBytes(to: Uint8Array, at: number, source: Uint8Array, from: number, count: number): void {
	for (let i = 0; i < count; i++) to[at + i] = source[from + i] as number;
}

function uneven(): AlthingError {
	return new AlthingError("crypto.bad_length", "The rows of a column must all have the same size.");
}
