/**
 * The keyed hashes that assign a row to the training or test set, and to a round of a participation cycle.
 */
import { AlthingError } from "../../../crypto/error.ts";
import { hashFields } from "../../../crypto/primitives/hash.ts";
import { SipHash } from "../../../crypto/primitives/sipHash.ts";
import type { ColumnChunk } from "../columns.ts";

/**
 * Content hashes are compared across datasets, so their key is public. Secret values are derived by hashing
 * them again.
 */
const CONTENT_KEY = new Uint8Array(32);

/** All results are integers in [0, 2^48). */
export class RowHashes {
	readonly #content = new NumbersHash("althing/row-content/1", CONTENT_KEY);
	readonly #reading: NumbersHash;
	readonly #split: NumbersHash;
	readonly #lot: NumbersHash;

	/** @param key the dataset's secret 32-byte split key */
	constructor(key: Uint8Array) {
		this.#reading = new NumbersHash("althing/row-reading/1", key);
		this.#split = new NumbersHash("althing/row-split/1", key);
		this.#lot = new NumbersHash("althing/row-lot/1", key);
	}

	/**
	 * Hashes a row's canonical cells: the same in every file format and under every schema.
	 * @throws AlthingError `data.bad_split`
	 */
	content({ cells }: ColumnChunk, row: number): number {
		if (cells === undefined) throw new AlthingError("data.bad_split", "The source has no canonical cells.");
		return this.#content.ofRow(cells, row, 0, 0);
	}

	/** Hashes everything that a job reads of a row, together with its content hash. */
	reading({ columns, labels }: ColumnChunk, row: number, content: number): number {
		return this.#reading.ofRow(columns, row, labels[row]!, content);
	}

	/**
	 * Returns the hash that assigns the row with this content and occurrence number to the training or test
	 * set.
	 */
	split(content: number, occurrence: number): number {
		return this.#split.ofRow(NO_COLUMNS, 0, content, occurrence);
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

/** SipHash over float64 values. */
class NumbersHash {
	readonly #hash: SipHash;
	#values = new Float64Array(0);
	#words = new Uint32Array(0);

	constructor(domain: string, key: Uint8Array) {
		this.#hash = new SipHash(hashFields(domain, key).subarray(0, 16));
	}

	/** Hashes one row of `columns`, followed by two more values. */
	ofRow(columns: readonly Float64Array[], row: number, first: number, second: number): number {
		const width = columns.length;
		if (this.#values.length !== width + 2) {
			this.#values = new Float64Array(width + 2);
			this.#words = new Uint32Array(this.#values.buffer);
		}
		const values = this.#values;
		for (let i = 0; i < width; i++) values[i] = onePattern(columns[i]![row]!);
		values[width] = onePattern(first);
		values[width + 1] = second;
		return this.#hash.uint48(this.#words);
	}
}

/** Canonicalizes NaN and zero, which each have several bit patterns. */
export function onePattern(value: number): number {
	return Number.isNaN(value) ? Number.NEGATIVE_INFINITY : value + 0;
}
