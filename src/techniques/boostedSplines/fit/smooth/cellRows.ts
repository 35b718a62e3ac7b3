/** A site's rows as sparse vectors over the cells of the smooth model. */
import { packUpper } from "#src/statistics/matrices.ts";
import { findKey, locateOnKnots, readSource } from "../../model/model.ts";
import type { SiteRows } from "../siteRows.ts";
import type { Design } from "../state.ts";
import type { Block, Layout } from "./layout.ts";

export class CellRows {
	readonly #terms: number;
	readonly #curves: number;
	readonly #outputs: number;
	/** [rows, terms]: the row's cell in each curve and table. */
	readonly #cells: Uint16Array;
	/** [rows, curves]: the part of the row that belongs to the next cell, because it lies between two knots. */
	readonly #fractions: Float32Array;

	/** Returns the site's rows, which it encodes once. */
	static open(site: SiteRows, design: Design, layout: Layout): CellRows {
		return site.keep("cells", () => new CellRows(site, design, layout));
	}

	private constructor(site: SiteRows, { curves, tables }: Design, layout: Layout) {
		const terms = curves.length + tables.length;
		this.#terms = terms;
		this.#curves = curves.length;
		this.#outputs = site.setting.outputs;
		this.#cells = new Uint16Array(site.count * terms);
		this.#fractions = new Float32Array(site.count * curves.length);
		for (let row = 0; row < site.count; row++) {
			for (let t = 0; t < curves.length; t++) {
				const { column, knots } = curves[t]!;
				const value = Math.fround(site.readCode(row, column));
				const position = Number.isNaN(value) ? knots.length : locateOnKnots(knots, value);
				this.#cells[row * terms + t] = layout.terms[t]!.firstCell + Math.floor(position);
				this.#fractions[row * curves.length + t] = position - Math.floor(position);
			}
			for (let t = curves.length; t < terms; t++) {
				const { column, reads, keys } = tables[t - curves.length]!;
				const index = findKey(keys, readSource(reads, site.readCode(row, column)));
				this.#cells[row * terms + t] = layout.terms[t]!.firstCell + index;
			}
		}
	}

	/**
	 * Writes the scores of some rows.
	 * @param cellScores [cells, outputs]
	 * @param scores [all rows, outputs]
	 */
	score(cellScores: Float64Array, rows: Int32Array, scores: Float64Array): void {
		const [terms, curves, outputs] = [this.#terms, this.#curves, this.#outputs];
		const [cells, fractions] = [this.#cells, this.#fractions];
		for (let i = 0; i < rows.length; i++) {
			const row = rows[i]!;
			for (let k = 0; k < outputs; k++) {
				let sum = cellScores[k]!;
				for (let t = 0; t < terms; t++) {
					const at = cells[row * terms + t]! * outputs + k;
					const fraction = t < curves ? fractions[row * curves + t]! : 0;
					sum += cellScores[at]!;
					if (fraction > 0) sum += fraction * (cellScores[at + outputs]! - cellScores[at]!);
				}
				scores[row * outputs + k] = sum;
			}
		}
	}

	/**
	 * Adds the values of some rows to the sums of their cells.
	 * @param values [all rows, width]
	 * @param sums [cells, width]
	 */
	addUp(values: Float64Array, width: number, rows: Int32Array, sums: Float64Array): void {
		const [terms, curves] = [this.#terms, this.#curves];
		const [cells, fractions] = [this.#cells, this.#fractions];
		for (let i = 0; i < rows.length; i++) {
			const row = rows[i]!;
			for (let k = 0; k < width; k++) {
				const value = values[row * width + k]!;
				sums[k]! += value;
				for (let t = 0; t < terms; t++) {
					const at = cells[row * terms + t]! * width + k;
					const fraction = t < curves ? fractions[row * curves + t]! : 0;
					sums[at]! += value * (1 - fraction);
					if (fraction > 0) sums[at + width]! += value * fraction;
				}
			}
		}
	}

	/**
	 * Returns the weighted cross products of a block's cells, as a packed upper triangle.
	 * @param isFrozen 1 for each cell that is left out
	 */
	multiply(
		layout: Layout,
		block: Block,
		weights: Float64Array,
		rows: Int32Array,
		isFrozen: Uint8Array,
	): Float64Array {
		const [terms, curves, size] = [this.#terms, this.#curves, block.cells];
		const [cells, fractions] = [this.#cells, this.#fractions];
		const members = Int32Array.from(block.terms);
		let filled = 0;
		const offsets = members.map((t) => {
			filled += layout.terms[t]!.cells;
			return filled - layout.terms[t]!.cells - layout.terms[t]!.firstCell;
		});
		const products = new Float64Array(size * size);
		const indices = new Int32Array(2 * members.length);
		const values = new Float64Array(2 * members.length);
		for (let i = 0; i < rows.length; i++) {
			const row = rows[i]!;
			let length = 0;
			for (let m = 0; m < members.length; m++) {
				const t = members[m]!;
				const cell = cells[row * terms + t]!;
				if (isFrozen[cell] === 1) continue;
				const fraction = t < curves ? fractions[row * curves + t]! : 0;
				indices[length] = cell + offsets[m]!;
				values[length++] = 1 - fraction;
				if (fraction === 0) continue;
				indices[length] = cell + offsets[m]! + 1;
				values[length++] = fraction;
			}
			for (let a = 0; a < length; a++) {
				const factor = weights[row]! * values[a]!;
				const first = indices[a]! * size;
				for (let b = a; b < length; b++) products[first + indices[b]!]! += factor * values[b]!;
			}
		}
		return packUpper(products);
	}
}
