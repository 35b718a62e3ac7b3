/** Counts the distinct cells of some text columns during a pass that decodes them anyway. */
import { AlthingError } from "#crypto/error.ts";
import type { CellGroup } from "#src/data/columns.ts";
import type { Floats } from "#src/data/dataset.ts";
import type { CellCode } from "#src/data/features/cellCodes.ts";

const MAX_GROUPS = 2 ** 17;
const MAX_CELL_LENGTH = 256;
/** With smaller groups, decoding the cells costs more than a pass in which the engine counts them. */
const MIN_MEAN_ROWS = 8;

export class CellCounts {
	readonly places: readonly number[];
	readonly #cells: (readonly [place: number, cell: string])[] = [];
	readonly #rows: Float64Array;

	constructor(places: readonly number[], records: number) {
		this.places = places;
		this.#rows = new Float64Array(Math.min(MAX_GROUPS, Math.floor(records / MIN_MEAN_ROWS)));
	}

	/** Returns a code that opens a group for each cell it decodes, and throws `data.past_limit` for too many or too long ones. */
	codeOf(place: number): CellCode {
		return (cell) => {
			if (this.#cells.length < this.#rows.length && cell.length <= MAX_CELL_LENGTH)
				return this.#cells.push([place, cell]) - 1;
			throw new AlthingError(
				"data.past_limit",
				"The cells of these columns cannot be counted, because they have too many distinct values, or a value that is too long.",
			);
		};
	}

	add(codes: Floats, rows: number): void {
		const counts = this.#rows;
		for (let row = 0; row < rows; row++) counts[codes[row]! | 0]!++;
	}

	/** A cell may have several groups. */
	groups(): CellGroup[] {
		return this.#cells.map((cell, group) => [...cell, this.#rows[group]!]);
	}
}
