/**
 * Computes a dataset's train/test split during registration: its kind, its sizes and the digests that
 * identify it.
 */
import type { ColumnChunk } from "../columns.ts";
import { MAX_DISTINCT, OccurrenceCounter } from "../occurrenceCounter.ts";
import { heldOutThreshold } from "./partition.ts";
import { RowHashes } from "./rowHashes.ts";
import type { Split } from "./split.ts";

/**
 * Occurrences are counted if and only if a dataset's public number of training rows is at most this (about 5 million
 * rows in all). A limit on distinct rows would fit memory better, but then one record could change the whole split.
 */
export const MAX_COUNTED_TRAINING_ROWS = 4_000_000;

/** Digests of records add up modulo this. */
export const DIGEST_RANGE = 2 ** 52;

export interface SurveyedSplit {
	/** `cells` if occurrences were not requested or the dataset is too large. */
	readonly kind: "occurrences" | "cells";
	readonly heldOutRows: number;
	/** Rows whose occurrence number is above 0. */
	readonly repeatedRows: number;
	/** Equal for the same rows in any file format, order and schema. */
	readonly fingerprint: number;
	/**
	 * Under the same key, two datasets have equal values only if removing a row takes it out of the same part
	 * in both.
	 */
	readonly assignment: string;
}

/** The survey of a shard, as plain data. */
export interface SplitPart {
	/** With the occurrence number 0 for every row. */
	readonly heldOutRows: number;
	readonly fingerprint: number;
	/** If occurrences are counted, the content and reading hashes of each row, in pairs. */
	readonly rows: Float64Array;
}

export class SplitSurvey {
	readonly #hashes: RowHashes;
	readonly #threshold: number;
	readonly #maxTrainingRows: number;
	#counted: CountedRows | undefined;
	/** A shard lists its rows instead of counting them, because they may recur in other shards. */
	readonly #listed: number[] | undefined;
	#heldOutRows = 0;
	#fingerprint = 0;

	/**
	 * @param split occurrences are counted only if its kind is `occurrences`; the fingerprint is always
	 *   computed
	 */
	constructor(
		{ kind, key, heldOutFraction, isShard }: Split & { readonly isShard?: boolean },
		maxTrainingRows = MAX_COUNTED_TRAINING_ROWS,
	) {
		this.#hashes = new RowHashes(key);
		this.#threshold = heldOutThreshold(heldOutFraction);
		this.#maxTrainingRows = maxTrainingRows;
		if (kind !== "occurrences") return;
		if (isShard) this.#listed = [];
		else this.#counted = new CountedRows(this.#hashes, this.#threshold);
	}

	add(chunk: ColumnChunk): void {
		for (let row = 0; row < chunk.rows; row++) {
			const content = this.#hashes.content(chunk, row);
			const hash = this.#hashes.split(content, 0);
			this.#fingerprint = (this.#fingerprint + content) % DIGEST_RANGE;
			if (hash < this.#threshold) this.#heldOutRows++;
			this.#listed?.push(content, this.#hashes.reading(chunk, row, content));
			if (this.#counted) this.#count(content, this.#hashes.reading(chunk, row, content), hash);
		}
	}

	get fingerprint(): number {
		return this.#fingerprint;
	}

	part(): SplitPart {
		const rows = new Float64Array(this.#listed ?? []);
		return { heldOutRows: this.#heldOutRows, fingerprint: this.#fingerprint, rows };
	}

	merge({ heldOutRows, fingerprint, rows }: SplitPart): void {
		this.#heldOutRows += heldOutRows;
		this.#fingerprint = (this.#fingerprint + fingerprint) % DIGEST_RANGE;
		for (let at = 0; at < rows.length; at += 2)
			this.#count(rows[at]!, rows[at + 1]!, this.#hashes.split(rows[at]!, 0));
	}

	#count(content: number, reading: number, firstHash: number): void {
		this.#counted?.add(content, reading, firstHash);
		if (this.#counted?.exceeds(this.#maxTrainingRows)) this.#counted = undefined;
	}

	finish(): SurveyedSplit {
		const fingerprint = this.#fingerprint;
		const counted = this.#counted;
		if (counted === undefined)
			return {
				kind: "cells",
				heldOutRows: this.#heldOutRows,
				repeatedRows: 0,
				fingerprint,
				assignment: `${fingerprint}`,
			};
		const { heldOutRows, repeatedRows } = counted;
		// Which rows share a counter then depends on how the schema reads them.
		const readings = counted.hasSeveralReadings() ? `/${counted.readings}` : "";
		return {
			kind: "occurrences",
			heldOutRows,
			repeatedRows,
			fingerprint,
			assignment: `${fingerprint}${readings}`,
		};
	}
}

/** Tallies of the split by content and occurrence number. */
class CountedRows {
	heldOutRows = 0;
	repeatedRows = 0;
	/** The sum of the hashes of each row as jobs read it. */
	readings = 0;
	#trainingRows = 0;
	readonly #hashes: RowHashes;
	readonly #threshold: number;
	readonly #counter = new OccurrenceCounter();
	/** The content hash of each counter. */
	readonly #contents: number[] = [];

	constructor(hashes: RowHashes, threshold: number) {
		this.#hashes = hashes;
		this.#threshold = threshold;
	}

	/** @param firstHash the split hash of this content's first occurrence */
	add(content: number, reading: number, firstHash: number): void {
		const occurrence = this.#counter.add(content, reading);
		if (occurrence === 0) this.#contents.push(content);
		else this.repeatedRows++;
		const hash = occurrence === 0 ? firstHash : this.#hashes.split(content, occurrence);
		if (hash < this.#threshold) this.heldOutRows++;
		else this.#trainingRows++;
		this.readings = (this.readings + reading) % DIGEST_RANGE;
	}

	exceeds(maxTrainingRows: number): boolean {
		return this.#trainingRows > maxTrainingRows || this.#counter.distinct > MAX_DISTINCT;
	}

	/** Whether two rows have the same canonical cells and different codes. */
	hasSeveralReadings(): boolean {
		return new Float64Array(this.#contents).sort().some((content, i, all) => content === all[i - 1]);
	}
}
