/** Tells which of some columns have a value in several rows, from a sample of the codes that a pass has anyway. */
import type { ColumnChunk, RecordSource } from "../columns.ts";
import { scramble } from "../hashing/scramble.ts";
import { SmallestHashes } from "../hashing/smallestHashes.ts";

const SAMPLED_VALUES = 2 ** 15;
/** Each takes 768 KiB. Further columns are taken to repeat. */
const MAX_COLUMNS = 32;

interface Screened {
	/** The column's index among a chunk's raw codes, and among its canonical ones. */
	readonly raw: number;
	readonly cell: number;
	readonly sample: SmallestHashes;
}

export class RepeatScreen<Column extends { readonly place: number }> {
	readonly #columns: readonly Column[];
	/** For each column. Undefined if it cannot be screened, or has a repeat. */
	readonly #screened: (Screened | undefined)[];

	constructor(
		{ allPlaces = [], texts }: Pick<RecordSource, "allPlaces" | "texts">,
		columns: readonly Column[],
	) {
		const cellPlaces = allPlaces.filter((place) => !texts?.columns[place]?.isRowNames);
		this.#columns = columns;
		this.#screened = columns.map(({ place }, i) => {
			const [raw, cell] = [allPlaces.indexOf(place), cellPlaces.indexOf(place)];
			if (cell < 0 || i >= MAX_COLUMNS) return undefined;
			return { raw, cell, sample: new SmallestHashes(SAMPLED_VALUES, 2 ** 48) };
		});
	}

	/** @param chunk with raw codes and cells */
	add({ raw, cells, rows }: ColumnChunk): void {
		for (const [i, column] of this.#screened.entries()) {
			if (column === undefined) continue;
			addCodes(column.sample, raw![column.raw]!, cells![column.cell]!, rows);
			if (column.sample.hasRepeats) this.#screened[i] = undefined;
		}
	}

	/** For each column, its sample, or null if it may repeat. */
	part(): (Float64Array | null)[] {
		return this.#screened.map((column) => {
			const hashes = column?.sample.sample();
			return hashes === undefined || column?.sample.hasRepeats ? null : hashes;
		});
	}

	merge(part: readonly (Float64Array | null)[]): void {
		for (const [i, hashes] of part.entries()) {
			if (hashes === null) this.#screened[i] = undefined;
			else for (const hash of hashes) this.#screened[i]?.sample.add(hash);
		}
	}

	/** The columns that may repeat. Up to 32,768 distinct values, no repeat is missed. */
	suspects(): Column[] {
		const samples = this.part();
		return this.#columns.filter((_, i) => samples[i] === null);
	}
}

/** Both codes are hashed, because each alone confuses some whole numbers. Missing values are left out. */
function addCodes(sample: SmallestHashes, raw: Float32Array, cells: Float64Array, rows: number): void {
	const rawWords = new Int32Array(raw.buffer, raw.byteOffset, rows);
	const cellWords = new Int32Array(cells.buffer, cells.byteOffset, 2 * rows);
	for (let row = 0; row < rows; row++) {
		if (Number.isNaN(cells[row])) continue;
		const low = scramble(scramble(cellWords[2 * row]!) ^ cellWords[2 * row + 1]!);
		const high = scramble(low + rawWords[row]!);
		sample.add((high >>> 0) * 2 ** 16 + (low >>> 16));
	}
}
