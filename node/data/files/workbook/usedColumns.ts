/** Finds the columns of a sheet's table. A stray cell far beside it would make every row thousands of cells wide. */
import type { Worksheet } from "./sheet.ts";
import type { SheetRow } from "./sheetRows.ts";

/** Cells are strays if at least this many empty columns part them from the table, and there are only a few. */
const MIN_GAP_COLUMNS = 100;
const MAX_STRAY_CELLS = 20;

export class UsedColumns {
	/** By column, its number of cells, and the first rows that have one. */
	readonly #columns = new Map<number, { cells: number; readonly rows: number[] }>();

	add({ number, cells }: SheetRow): void {
		for (const { column } of cells) {
			const used = this.#columns.get(column) ?? { cells: 0, rows: [] };
			if (used.cells++ === 0) this.#columns.set(column, used);
			if (used.cells <= MAX_STRAY_CELLS) used.rows.push(number);
		}
	}

	/** Returns the table's range of columns, and the cells outside it. At least one row must have been added. */
	findRange(): Pick<Worksheet, "firstColumn" | "columns" | "strayCells"> {
		const all = [...this.#columns.keys()].sort((a, b) => a - b);
		const blocks: number[][] = [];
		for (const column of all) {
			const block = blocks.at(-1);
			if (block && column - block.at(-1)! <= MIN_GAP_COLUMNS) block.push(column);
			else blocks.push([column]);
		}

		const table = blocks.reduce((best, block) => (this.#count(block) > this.#count(best) ? block : best));
		const strays = blocks.filter((block) => block !== table).flat();
		if (strays.length === 0 || this.#count(strays) > MAX_STRAY_CELLS) return spanColumns(all);
		const strayCells = strays.flatMap((column) =>
			this.#columns.get(column)!.rows.map((row) => `${nameColumn(column)}${row}`),
		);
		return { ...spanColumns(table), strayCells };
	}

	#count(columns: readonly number[]): number {
		return columns.reduce((sum, column) => sum + this.#columns.get(column)!.cells, 0);
	}
}

function spanColumns(ascending: readonly number[]): Pick<Worksheet, "firstColumn" | "columns"> {
	return { firstColumn: ascending[0]!, columns: ascending.at(-1)! - ascending[0]! + 1 };
}

/** Returns Excel's letters for a column index from 0. */
function nameColumn(column: number): string {
	const letter = String.fromCharCode(65 + (column % 26));
	return column < 26 ? letter : `${nameColumn(Math.floor(column / 26) - 1)}${letter}`;
}
