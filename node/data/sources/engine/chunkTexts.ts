/** Copies a chunk of a DuckDB text column into JavaScript strings. */
import type { Vector } from "@duckdb/node-bindings";
import bindings from "@duckdb/node-bindings";
import { CELL_BYTES, CELL_WORDS, POINTER_AT, SHORT_BYTES } from "../columns/textColumn.ts";

/** The alignment of strings in DuckDB's memory. */
const ALIGNED_BYTES = 8;

/** Decodes a cell's UTF-8 bytes in [start, end). */
export type CellDecoder = (bytes: Buffer, start: number, end: number) => string;

export const wholeText: CellDecoder = (bytes, start, end) => bytes.toString("utf8", start, end);

/**
 * Returns the strings of a chunk. Long strings are mostly contiguous in DuckDB's memory and are copied
 * together, which is several times cheaper than one buffer each.
 * @param vector a VARCHAR vector without NULLs, valid as long as its chunk
 */
export function textsOf(vector: Vector, rows: number, decode = wholeText): string[] {
	const bytes = bindings.vector_get_data(vector, rows * CELL_BYTES);
	const cells = Buffer.from(bytes.buffer, bytes.byteOffset, rows * CELL_BYTES);
	const words = new Uint32Array(bytes.buffer, bytes.byteOffset, rows * CELL_WORDS);
	const lengthOf = (row: number) => words[row * CELL_WORDS] as number;
	const addressOf = (row: number) =>
		(words[row * CELL_WORDS + 2] as number) + (words[row * CELL_WORDS + 3] as number) * 2 ** 32;
	const texts: string[] = [];
	while (texts.length < rows) {
		const row = texts.length;
		const at = row * CELL_BYTES;
		if (lengthOf(row) <= SHORT_BYTES) {
			texts.push(decode(cells, at + 4, at + 4 + lengthOf(row)));
			continue;
		}
		const first = addressOf(row);
		let end = first + lengthOf(row);
		let next = row + 1;
		for (; next < rows && lengthOf(next) > SHORT_BYTES; next++) {
			const address = addressOf(next);
			if (address < end || address >= end + ALIGNED_BYTES) break;
			end = address + lengthOf(next);
		}
		const found = bindings.get_data_from_pointer(
			bytes.buffer as ArrayBuffer,
			bytes.byteOffset + at + POINTER_AT,
			end - first,
		);
		const together = Buffer.from(found.buffer, found.byteOffset, end - first);
		for (let one = row; one < next; one++) {
			const from = addressOf(one) - first;
			texts.push(decode(together, from, from + lengthOf(one)));
		}
	}
	return texts;
}
