/** Reads a chunk of a DuckDB text column, as bytes or as JavaScript strings. */
import { isAscii } from "node:buffer";
import type { Vector } from "@duckdb/node-bindings";
import bindings from "@duckdb/node-bindings";
import { type CellBytes, viewOf } from "#src/data/features/cellBytes.ts";
import type { CellDictionary } from "#src/data/features/cellDictionary.ts";

/** The size of a DuckDB string cell: its length, followed by the inlined text or a pointer to it. */
const CELL_BYTES = 16;
const CELL_WORDS = CELL_BYTES / 4;
const POINTER_AT = 8;
/** The length of the longest inlined string. */
export const SHORT_BYTES = 12;
/** The alignment of strings in DuckDB's memory. */
const ALIGNED_BYTES = 8;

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
	/** Some adjacent long strings, and their address. */
	#run: Buffer;
	#runView: DataView;
	#first = Number.POSITIVE_INFINITY;

	/** @param vector a VARCHAR vector without NULLs, valid as long as its chunk */
	constructor(vector: Vector, rows: number) {
		const { buffer, byteOffset } = bindings.vector_get_data(vector, rows * CELL_BYTES);
		this.bytes = this.#run = this.#inlined = Buffer.from(buffer, byteOffset, rows * CELL_BYTES);
		this.view = this.#runView = this.#inlinedView = viewOf(this.bytes);
		this.words = new Int32Array(buffer, byteOffset, rows * CELL_WORDS);
	}

	seek(row: number): this {
		const length = this.words[row * CELL_WORDS]!;
		if (length <= SHORT_BYTES) {
			this.bytes = this.#inlined;
			this.view = this.#inlinedView;
			this.start = row * CELL_BYTES + 4;
		} else {
			const address = addressOf(this.words, row);
			if (address < this.#first || address + length > this.#first + this.#run.length) this.#fetchRun(row);
			this.bytes = this.#run;
			this.view = this.#runView;
			this.start = (address - this.#first) | 0;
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

	/** Long strings are mostly contiguous in DuckDB's memory. One buffer for all is several times cheaper than one each. */
	#fetchRun(row: number): void {
		const { buffer, byteOffset } = this.words;
		this.#first = addressOf(this.words, row);
		const size = endOfRun(this.words, row) - this.#first;
		const pointer = byteOffset + row * CELL_BYTES + POINTER_AT;
		const found = bindings.get_data_from_pointer(buffer as ArrayBuffer, pointer, size);
		this.#run = Buffer.from(found.buffer, found.byteOffset, size);
		this.#runView = viewOf(this.#run);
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

function addressOf(words: Int32Array, row: number): number {
	return (words[row * CELL_WORDS + 2]! >>> 0) + (words[row * CELL_WORDS + 3]! >>> 0) * 2 ** 32;
}

/** The address at which the long strings from this row on stop being adjacent, or at most a gibibyte later. */
function endOfRun(words: Int32Array, row: number): number {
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
