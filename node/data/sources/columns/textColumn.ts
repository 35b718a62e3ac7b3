/** Decodes a DuckDB text column to numeric codes. Repeated values, such as dates and categories, are decoded once. */
import type { Vector } from "@duckdb/node-bindings";
import type { Floats } from "../../../../src/data/dataset.ts";
import type { CellCode } from "../../../../src/data/features/cellCodes.ts";
import { CellDictionary } from "../../../../src/data/features/cellDictionary.ts";
import { CELL_WORDS, ChunkCells, SHORT_BYTES, wholeText } from "../engine/chunkTexts.ts";
import { type FrozenCode, readId } from "./idCodes.ts";

const idCodes = new Float64Array(2);

export class TextColumn {
	readonly #codes: readonly CellCode[];
	readonly #frozen: readonly FrozenCode[] | undefined;
	readonly #dictionary: CellDictionary;
	/** The codes of each cell in the dictionary. */
	#known = new Float64Array(0);
	/** The codes of a chunk, one code after the other. Arrays of one type keep the loops fast. */
	#decoded = new Float64Array(0);

	/**
	 * @param columns the number of text columns in the pass
	 * @param frozen which code each of `codes` is, if the column is outside the schema and so may hold ids
	 */
	constructor(codes: readonly CellCode[], columns: number, frozen?: readonly FrozenCode[]) {
		this.#codes = codes;
		this.#frozen = frozen;
		this.#dictionary = new CellDictionary(columns);
	}

	/**
	 * @param vector a text vector without NULLs, valid for the lifetime of its chunk
	 * @param into one array for each code
	 */
	copy(vector: Vector, rows: number, into: readonly Floats[]): void {
		if (this.#decoded.length < rows * into.length) this.#decoded = new Float64Array(rows * into.length);
		const cells = new ChunkCells(vector, rows);
		if (this.#frozen === undefined) for (let row = 0; row < rows; row++) this.#lookUp(cells, row, rows);
		else for (let row = 0; row < rows; row++) this.#readId(cells, row, rows);
		for (const [i, codes] of into.entries()) codes.set(this.#decoded.subarray(i * rows, (i + 1) * rows));
	}

	#readId(cells: ChunkCells, row: number, rows: number): void {
		const frozen = this.#frozen!;
		cells.seek(row);
		if (!readId(cells.bytes, cells.start, cells.end, idCodes)) this.#lookUp(cells, row, rows);
		else for (let i = 0; i < frozen.length; i++) this.#decoded[i * rows + row] = idCodes[frozen[i]!]!;
	}

	#lookUp(cells: ChunkCells, row: number, rows: number): void {
		const { length } = this.#codes;
		const isShort = cells.words[row * CELL_WORDS]! <= SHORT_BYTES;
		if (!isShort) cells.seek(row);
		const number = isShort
			? this.#dictionary.numberOfShort(cells.words, row * CELL_WORDS)
			: this.#dictionary.numberOf(cells.bytes, cells.start, cells.end);
		if (this.#dictionary.isNew) this.#learn(cells, row, number * length);
		for (let i = 0; i < length; i++) this.#decoded[i * rows + row] = this.#known[number * length + i]!;
	}

	#learn(cells: ChunkCells, row: number, place: number): void {
		const size = this.#dictionary.capacity * this.#codes.length;
		if (this.#known.length < size) this.#known = new Float64Array(size);
		cells.seek(row);
		const text = wholeText(cells.bytes, cells.start, cells.end);
		for (let i = 0; i < this.#codes.length; i++) this.#known[place + i] = this.#codes[i]!(text);
	}
}
