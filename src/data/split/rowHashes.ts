/**
 * The keyed hashes that assign a row to the training or test set, and to a round of a participation cycle.
 */
import { AlthingError } from "#crypto/error.ts";
import type { ColumnChunk } from "../columns.ts";
import { WordsHash } from "../hashing/wordsHash.ts";

/**
 * Content hashes are compared across datasets, so their key is public. Secret values are derived by hashing
 * them again.
 */
const CONTENT_KEY = new Uint8Array(32);

/** All results are integers in [0, 2^48). */
export class RowHashes {
	readonly #content = new WordsHash("althing/row-content/1", CONTENT_KEY);
	readonly #reading: WordsHash;
	readonly #split: WordsHash;
	readonly #lot: WordsHash;

	/** @param key the dataset's secret 32-byte split key */
	constructor(key: Uint8Array) {
		this.#reading = new WordsHash("althing/row-reading/1", key);
		this.#split = new WordsHash("althing/row-split/1", key);
		this.#lot = new WordsHash("althing/row-lot/1", key);
	}

	/**
	 * Hashes a row's canonical cells: the same in every file format and under every schema.
	 * @throws AlthingError `data.bad_split`
	 */
	content(chunk: ColumnChunk, row: number): number {
		return this.#content.ofRow(cellsOf(chunk), row, 0, 0);
	}

	/** Hashes everything that a job reads of a row, together with its content hash. */
	reading(chunk: ColumnChunk, row: number, content: number): number {
		return this.#reading.ofRow(featuresOf(chunk), row, chunk.labels[row]!, content);
	}

	/**
	 * Returns the hash that assigns the row with this content and occurrence number to the training or test
	 * set.
	 */
	split(content: number, occurrence: number): number {
		return this.#split.ofRow(NO_COLUMNS, 0, content, occurrence);
	}

	/** Writes {@link content} for the first rows. */
	contents(chunk: ColumnChunk, into: Float64Array): void {
		this.#content.ofColumns([...cellsOf(chunk), 0, 0], into);
	}

	/** Writes {@link reading} for the first rows. */
	readings(chunk: ColumnChunk, contents: Float64Array, into: Float64Array): void {
		this.#reading.ofColumns([...featuresOf(chunk), chunk.labels, contents], into);
	}

	/** Writes {@link split} for the first occurrence of each content. */
	firstSplits(contents: Float64Array, into: Float64Array): void {
		this.#split.ofColumns([contents, 0], into);
	}

	/**
	 * Returns the hash that assigns the row to a round of a participation cycle, independently of the
	 * train/test split.
	 */
	lot(content: number, occurrence: number): number {
		return this.#lot.ofRow(NO_COLUMNS, 0, content, occurrence);
	}
}

const NO_COLUMNS: readonly Float64Array[] = [];

function featuresOf({ columns, cellDigests }: ColumnChunk): readonly Float64Array[] {
	return cellDigests === undefined ? columns : columns.map((codes, i) => cellDigests[i] ?? codes);
}

function cellsOf({ cells }: ColumnChunk): readonly Float64Array[] {
	if (cells === undefined)
		throw new AlthingError(
			"data.bad_split",
			"The records cannot be split into training and test sets, because they were read without the cell values that the split is computed from.",
		);
	return cells;
}
