/**
 * Decodes a DuckDB text column to numeric codes. Repeated values, such as classes and categories, are decoded
 * once and cached.
 */
import type { Vector } from "@duckdb/node-bindings";
import bindings from "@duckdb/node-bindings";
import type { Floats } from "../../../../src/data/dataset.ts";
import type { CellCode } from "../../../../src/data/features/cellCodes.ts";

/** The size of a DuckDB string cell: its length, followed by the inlined text or a pointer to it. */
export const CELL_BYTES = 16;
export const CELL_WORDS = CELL_BYTES / 4;
/** The length of the longest inlined string. */
export const SHORT_BYTES = 12;
export const POINTER_AT = 8;
/** The number of slots in the direct-mapped cache. */
const REMEMBERED = 1024;
const MAX_LONG = 4096;

export class TextColumn {
	readonly #codes: readonly CellCode[];
	/** The cached short strings, and below them their codes. */
	readonly #words = new Uint32Array(REMEMBERED * CELL_WORDS).fill(0xffffffff);
	readonly #known: Float64Array;
	readonly #long = new Map<string, Float64Array>();

	constructor(codes: readonly CellCode[]) {
		this.#codes = codes;
		this.#known = new Float64Array(REMEMBERED * codes.length);
	}

	/**
	 * @param vector a text vector without NULLs, valid for the lifetime of its chunk
	 * @param into one array for each code
	 */
	copy(vector: Vector, rows: number, into: readonly Floats[]): void {
		const bytes = bindings.vector_get_data(vector, rows * CELL_BYTES);
		const words = new Uint32Array(bytes.buffer, bytes.byteOffset, rows * CELL_WORDS);
		for (let row = 0; row < rows; row++) {
			const at = row * CELL_WORDS;
			if (words[at]! > SHORT_BYTES) {
				const meaning = this.#longText(bytes, row * CELL_BYTES, words[at]!);
				for (let i = 0; i < into.length; i++) into[i]![row] = meaning[i]!;
				continue;
			}
			const place = this.#shortText(bytes, words, at);
			for (let i = 0; i < into.length; i++) into[i]![row] = this.#known[place + i]!;
		}
	}

	/** @returns the offset of the string's codes in the cache */
	#shortText(bytes: Uint8Array, words: Uint32Array, at: number): number {
		const length = words[at]!;
		const first = words[at + 1]!;
		const second = words[at + 2]!;
		const third = words[at + 3]!;
		const mixed = Math.imul(
			first ^ Math.imul(second ^ Math.imul(third ^ length, 0x9e3779b1), 0x85ebca6b),
			0xc2b2ae35,
		);
		const slot = (mixed ^ (mixed >>> 15)) & (REMEMBERED - 1);
		const known = slot * CELL_WORDS;
		const place = slot * this.#codes.length;
		const remembered = this.#words;
		if (
			remembered[known] !== length ||
			remembered[known + 1] !== first ||
			remembered[known + 2] !== second ||
			remembered[known + 3] !== third
		) {
			const start = bytes.byteOffset + at * 4 + 4;
			const text = Buffer.from(bytes.buffer, start, length).toString();
			for (const [i, code] of this.#codes.entries()) this.#known[place + i] = code(text);
			remembered.set([length, first, second, third], known);
		}
		return place;
	}

	#longText(bytes: Uint8Array, at: number, length: number): Float64Array {
		const pointer = bytes.byteOffset + at + POINTER_AT;
		const found = bindings.get_data_from_pointer(bytes.buffer as ArrayBuffer, pointer, length);
		const text = Buffer.from(found.buffer, found.byteOffset, length).toString();
		const known = this.#long.get(text);
		if (known !== undefined) return known;
		const meaning = Float64Array.from(this.#codes, (code) => code(text));
		// Free text does not repeat, so the cache is bounded.
		if (this.#long.size >= MAX_LONG) this.#long.clear();
		this.#long.set(text, meaning);
		return meaning;
	}
}
