/** Reads a chunk of a DuckDB text column, as bytes or as JavaScript strings. */
import type { Vector } from "@duckdb/node-bindings";
import bindings from "@duckdb/node-bindings";
import { type CellBytes, viewOf } from "../../../../src/data/features/cellBytes.ts";
import type { CellDictionary } from "../../../../src/data/features/cellDictionary.ts";

/** The size of a DuckDB string cell: its length, followed by the inlined text or a pointer to it. */
const CELL_BYTES = 16;
const CELL_WORDS = CELL_BYTES / 4;
/** The length of the longest inlined string. */
export const SHORT_BYTES = 12;

export const wholeText = (bytes: Buffer, start: number, end: number) => bytes.toString("utf8", start, end);

/** The cells of a chunk as UTF-8 bytes. After {@link seek}, it is one of them. */
export class ChunkCells implements CellBytes {
	bytes: Buffer;
	view: DataView;
	start = 0;
	end = 0;
	/** {@link CELL_WORDS} for each row: the cell's length and, up to {@link SHORT_BYTES}, its text padded with zeros. */
	readonly words: Int32Array;
	readonly #inlined: Buffer;
	readonly #inlinedView: DataView;
	readonly #vector: Vector;
	/** The long string that was read last. It is copied here, so that no cell needs a view of its own. */
	#long = Buffer.alloc(0);
	#longView = viewOf(this.#long);
	#longRow = -1;

	/** @param vector a VARCHAR vector without NULLs, valid as long as its chunk */
	constructor(vector: Vector, rows: number) {
		const { buffer, byteOffset } = bindings.vector_get_data(vector, rows * CELL_BYTES);
		this.#vector = vector;
		this.bytes = this.#inlined = Buffer.from(buffer, byteOffset, rows * CELL_BYTES);
		this.view = this.#inlinedView = viewOf(this.bytes);
		this.words = new Int32Array(buffer, byteOffset, rows * CELL_WORDS);
	}

	seek(row: number): this {
		const length = this.words[row * CELL_WORDS]!;
		if (length <= SHORT_BYTES) {
			this.bytes = this.#inlined;
			this.view = this.#inlinedView;
			this.start = row * CELL_BYTES + 4;
		} else {
			if (row !== this.#longRow) this.#fetchLong(row, length);
			this.bytes = this.#long;
			this.view = this.#longView;
			this.start = 0;
		}
		this.end = this.start + length;
		return this;
	}

	/** Returns the number of a row's cell. */
	numberIn(dictionary: CellDictionary, row: number): number {
		if (this.words[row * CELL_WORDS]! <= SHORT_BYTES)
			return dictionary.numberOfShort(this.words, row * CELL_WORDS);
		this.seek(row);
		return dictionary.numberOf(this.bytes, this.start, this.end);
	}

	#fetchLong(row: number, length: number): void {
		if (this.#long.length < length) {
			this.#long = Buffer.alloc(2 ** Math.ceil(Math.log2(length)));
			this.#longView = viewOf(this.#long);
		}
		this.#long.set(bindings.vector_get_string_data(this.#vector, row)!);
		this.#longRow = row;
	}
}

/** Returns the strings of a chunk. See {@link ChunkCells}. */
export function textsOf(vector: Vector, rows: number, decode = wholeText): string[] {
	const cells = new ChunkCells(vector, rows);
	const texts = new Array<string>(rows);
	for (let row = 0; row < rows; row++) {
		cells.seek(row);
		texts[row] = decode(cells.bytes, cells.start, cells.end);
	}
	return texts;
}

/** Returns a function like {@link textsOf} for the chunks of one column, which gives a repeated cell the same string. */
export function repeatedTextsOf(dictionary: CellDictionary): (vector: Vector, rows: number) => string[] {
	const known: string[] = [];
	return (vector, rows) => {
		const cells = new ChunkCells(vector, rows);
		const texts = new Array<string>(rows);
		for (let row = 0; row < rows; row++) {
			const number = cells.numberIn(dictionary, row);
			if (dictionary.isNew) known[number] = wholeText(cells.seek(row).bytes, cells.start, cells.end);
			texts[row] = known[number]!;
		}
		return texts;
	};
}
