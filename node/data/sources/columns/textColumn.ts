/** Decodes a DuckDB text column to numeric codes. Repeated values, such as dates and categories, are decoded once. */
import type { Vector } from "@duckdb/node-bindings";
import type { Floats } from "#src/data/dataset.ts";
import type { CellCode } from "#src/data/features/cellCodes.ts";
import { CellDictionary } from "#src/data/features/cellDictionary.ts";
import { ChunkCells, wholeText } from "../engine/chunkTexts.ts";
import { type FrozenCode, readDecimal, readId } from "./idCodes.ts";

const idCodes = new Float64Array(2);
/** Until a column has shown this many distinct cells, it is taken for a category, whose cells are faster to look up than to read. */
const MAX_CATEGORY_CELLS = 512;

export class TextColumn {
	readonly #codes: readonly CellCode[];
	readonly #frozen: readonly FrozenCode[] | undefined;
	readonly #hasDecimalPoint: boolean;
	readonly #dictionary: CellDictionary;
	/** For each code, its value for each cell in the dictionary, and after those for each id in the chunk. */
	#known: Float64Array[] = [];
	/** The number that was learned last. */
	#learned = -1;
	#learnedCells = 0;
	/** For each row of a chunk, its index in `known`. */
	#numbers = new Int32Array(0);

	/**
	 * @param columns the number of text columns in the pass
	 * @param frozen which code each of `codes` is, if the column is outside the schema and so may hold ids
	 * @param hasDecimalPoint whether the raw code reads a point as the decimal mark
	 */
	constructor(
		codes: readonly CellCode[],
		columns: number,
		frozen?: readonly FrozenCode[],
		hasDecimalPoint = false,
	) {
		this.#hasDecimalPoint = hasDecimalPoint;
		this.#codes = codes;
		this.#frozen = frozen;
		this.#dictionary = new CellDictionary(columns);
	}

	/**
	 * @param vector a text vector without NULLs, valid for the lifetime of its chunk
	 * @param into one array for each code
	 */
	copy(vector: Vector, rows: number, into: readonly Floats[]): void {
		const cells = new ChunkCells(vector, rows);
		if (this.#numbers.length < rows) this.#numbers = new Int32Array(rows);
		this.#makeRoom();

		let written = 0;
		for (let row = this.#number(cells, 0, rows); row < rows; row = this.#number(cells, row + 1, rows)) {
			// The dictionary gives a number to another cell, so the rows above need their codes now.
			if (this.#numbers[row]! <= this.#learned) {
				this.#write(written, row, into);
				written = row;
			}
			this.#learn(cells, row);
		}
		this.#write(written, rows, into);
	}

	/** Numbers the rows up to the first new cell. @returns its row, or `to` */
	#number(cells: ChunkCells, from: number, to: number): number {
		const dictionary = this.#dictionary;
		const numbers = this.#numbers;
		const frozen = this.#learnedCells > MAX_CATEGORY_CELLS ? this.#frozen : undefined;
		for (let row = from; row < to; row++) {
			if (frozen === undefined) row = dictionary.numberKnown(cells.words, row, to, numbers);
			if (row === to || (frozen !== undefined && this.#readId(cells, row, frozen))) continue;
			numbers[row] = cells.numberIn(dictionary, row);
			if (dictionary.isNew) return row;
		}
		return to;
	}

	#readId(cells: ChunkCells, row: number, frozen: readonly FrozenCode[]): boolean {
		cells.seek(row);
		if (!readId(cells, idCodes) && !(this.#hasDecimalPoint && readDecimal(cells, idCodes))) return false;
		const number = this.#dictionary.capacity + row;
		this.#numbers[row] = number;
		for (let i = 0; i < frozen.length; i++) this.#known[i]![number] = idCodes[frozen[i]!]!;
		return true;
	}

	#learn(cells: ChunkCells, row: number): void {
		this.#makeRoom();
		this.#learned = this.#numbers[row]!;
		this.#learnedCells++;
		cells.seek(row);
		const text = wholeText(cells.bytes, cells.start, cells.end);
		for (const [i, code] of this.#codes.entries()) this.#known[i]![this.#learned] = code(text);
	}

	#makeRoom(): void {
		const size = this.#dictionary.capacity + (this.#frozen ? this.#numbers.length : 0);
		if ((this.#known[0]?.length ?? 0) >= size) return;
		this.#known = this.#codes.map((_, i) => {
			const larger = new Float64Array(size);
			larger.set(this.#known[i] ?? []);
			return larger;
		});
	}

	#write(from: number, to: number, into: readonly Floats[]): void {
		const numbers = this.#numbers;
		for (let i = 0; i < into.length; i++) {
			const known = this.#known[i]!;
			const codes = into[i]!;
			// A loop that sees one type of array is twice as fast.
			if (codes instanceof Float32Array)
				for (let row = from; row < to; row++) codes[row] = known[numbers[row]!]!;
			else for (let row = from; row < to; row++) codes[row] = known[numbers[row]!]!;
		}
	}
}
