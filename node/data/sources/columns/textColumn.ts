/** Decodes a DuckDB text column to numeric codes. Repeated values, such as dates and categories, are decoded once. */
import type { Vector } from "@duckdb/node-bindings";
import type { Floats } from "../../../../src/data/dataset.ts";
import type { CellCode } from "../../../../src/data/features/cellCodes.ts";
import { CellDictionary } from "../../../../src/data/features/cellDictionary.ts";
import { visitCells, wholeText } from "../engine/chunkTexts.ts";
import { type FrozenCode, readId } from "./idCodes.ts";

export class TextColumn {
	readonly #codes: readonly CellCode[];
	readonly #frozen: readonly FrozenCode[] | undefined;
	readonly #dictionary: CellDictionary;
	/** The codes of each cell in the dictionary. */
	#known = new Float64Array(0);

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
		const [frozen, dictionary] = [this.#frozen, this.#dictionary];
		const idCodes = new Float64Array(2);
		visitCells(vector, rows, (bytes, start, end, row) => {
			if (frozen !== undefined && readId(bytes, start, end, idCodes)) {
				for (let i = 0; i < into.length; i++) into[i]![row] = idCodes[frozen[i]!]!;
				return;
			}
			const place = dictionary.numberOf(bytes, start, end) * into.length;
			if (dictionary.isNew) this.#learn(wholeText(bytes, start, end), place);
			for (let i = 0; i < into.length; i++) into[i]![row] = this.#known[place + i]!;
		});
	}

	#learn(text: string, place: number): void {
		const size = this.#dictionary.capacity * this.#codes.length;
		if (this.#known.length < size) this.#known = new Float64Array(size);
		for (let i = 0; i < this.#codes.length; i++) this.#known[place + i] = this.#codes[i]!(text);
	}
}
