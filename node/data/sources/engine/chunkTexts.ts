/** Reads a chunk of a DuckDB text column, as bytes or as JavaScript strings. */
import { isAscii } from "node:buffer";
import type { Vector } from "@duckdb/node-bindings";
import bindings from "@duckdb/node-bindings";

/** The size of a DuckDB string cell: its length, followed by the inlined text or a pointer to it. */
const CELL_BYTES = 16;
const CELL_WORDS = CELL_BYTES / 4;
const POINTER_AT = 8;
/** The length of the longest inlined string. */
export const SHORT_BYTES = 12;
/** The alignment of strings in DuckDB's memory. */
const ALIGNED_BYTES = 8;

/** Receives a cell's UTF-8 bytes in [start, end), which are valid during the call. */
type CellVisitor = (bytes: Buffer, start: number, end: number, row: number) => void;

export const wholeText = (bytes: Buffer, start: number, end: number) => bytes.toString("utf8", start, end);

/**
 * Visits the cells of a chunk in order. Long strings are mostly contiguous in DuckDB's memory and are fetched
 * together, which is several times cheaper than one buffer each.
 * @param vector a VARCHAR vector without NULLs, valid as long as its chunk
 */
export function visitCells(vector: Vector, rows: number, visit: CellVisitor): void {
	const { buffer, byteOffset } = bindings.vector_get_data(vector, rows * CELL_BYTES);
	const cells = Buffer.from(buffer, byteOffset, rows * CELL_BYTES);
	const words = new Uint32Array(buffer, byteOffset, rows * CELL_WORDS);
	let together = cells;
	let first = 0;
	for (let row = 0; row < rows; row++) {
		const length = words[row * CELL_WORDS]!;
		if (length <= SHORT_BYTES) {
			visit(cells, row * CELL_BYTES + 4, row * CELL_BYTES + 4 + length, row);
			continue;
		}
		const address = addressOf(words, row);
		if (together === cells || address < first || address + length > first + together.length) {
			first = address;
			const size = endOfRun(words, row) - first;
			const pointer = byteOffset + row * CELL_BYTES + POINTER_AT;
			const found = bindings.get_data_from_pointer(buffer as ArrayBuffer, pointer, size);
			together = Buffer.from(found.buffer, found.byteOffset, size);
		}
		const start = (address - first) | 0;
		visit(together, start, start + length, row);
	}
}

/** Returns the strings of a chunk. See {@link visitCells}. */
export function textsOf(vector: Vector, rows: number, decode = wholeText): string[] {
	const texts = new Array<string>(rows);
	visitCells(vector, rows, (bytes, start, end, row) => {
		texts[row] = decode(bytes, start, end);
	});
	return texts;
}

/** Returns a decoder that slices long ASCII cells from one string. It is faster, but a kept slice keeps them all. */
export function slicingDecoder(): typeof wholeText {
	let run: Buffer | undefined;
	let text: string | undefined;
	return (bytes, start, end) => {
		if (end - start <= SHORT_BYTES) return wholeText(bytes, start, end);
		if (bytes !== run) text = bytes.length < 2 ** 20 && isAscii(bytes) ? bytes.toString("latin1") : undefined;
		run = bytes;
		return text?.slice(start, end) ?? wholeText(bytes, start, end);
	};
}

function addressOf(words: Uint32Array, row: number): number {
	return words[row * CELL_WORDS + 2]! + words[row * CELL_WORDS + 3]! * 2 ** 32;
}

/** The address at which the long strings from this row on stop being adjacent, or at most a gibibyte later. */
function endOfRun(words: Uint32Array, row: number): number {
	const first = addressOf(words, row);
	let end = first + words[row * CELL_WORDS]!;
	for (let next = row + 1; next * CELL_WORDS < words.length; next++) {
		const length = words[next * CELL_WORDS]!;
		if (length <= SHORT_BYTES) continue;
		const address = addressOf(words, next);
		if (address < end || address >= end + ALIGNED_BYTES || address - first > 2 ** 30) break;
		end = address + length;
	}
	return end;
}
