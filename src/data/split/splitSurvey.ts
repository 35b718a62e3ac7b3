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

/** Adds two digests. The remainder operator is slow for such large numbers. */
export function addDigests(one: number, other: number): number {
	const sum = one + other;
	return sum < DIGEST_RANGE ? sum : sum - DIGEST_RANGE;
}

function sumOfDigests(digests: Float64Array): number {
	let sum = 0;
	for (let i = 0; i < digests.length; i++) sum = addDigests(sum, digests[i]!);
	return sum;
}

function countBelow(hashes: Float64Array, threshold: number): number {
	let count = 0;
	for (let i = 0; i < hashes.length; i++) count += Number(hashes[i]! < threshold);
	return count;
}

export interface SurveyedSplit {
	/** `cells` if occurrences were not requested or the dataset is too large. */
	readonly kind: "occurrences" | "cells";
	/** 0 if the split is by persons, or that of an earlier release. */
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

/** A shard's rows are counted in chunks of this size. */
const MERGED_ROWS = 2048;

/** The content, split and reading hashes of a chunk. */
type Room = [Float64Array, Float64Array, Float64Array];

export class SplitSurvey {
	readonly #hashes: RowHashes;
	readonly #threshold: number;
	readonly #maxTrainingRows: number;
	readonly #splitsCells: boolean;
	#counted: CountedRows | undefined;
	/** A shard lists its rows instead of counting them, because they may recur in other shards. */
	readonly #listed: number[] | undefined;
	#room = new Float64Array(0);
	#heldOutRows = 0;
	#fingerprint = 0;

	/**
	 * @param split occurrences are counted only if its kind is `occurrences`; the fingerprint is always
	 *   computed. `rows` is the expected number, for which room is made at once.
	 */
	constructor(
		{
			kind,
			key,
			heldOutFraction,
			isShard,
			rows = 0,
		}: Split & { readonly isShard?: boolean; readonly rows?: number },
		maxTrainingRows = MAX_COUNTED_TRAINING_ROWS,
	) {
		this.#hashes = new RowHashes(key);
		this.#threshold = heldOutThreshold(heldOutFraction);
		this.#maxTrainingRows = maxTrainingRows;
		this.#splitsCells = kind === "occurrences" || kind === "cells";
		if (kind !== "occurrences") return;
		if (isShard) this.#listed = [];
		else this.#counted = new CountedRows(this.#hashes, this.#threshold, rows);
	}

	add(chunk: ColumnChunk): void {
		const { rows } = chunk;
		const [contents, hashes, readings] = this.#roomFor(rows);
		this.#hashes.contents(chunk, contents);
		this.#fingerprint = addDigests(this.#fingerprint, sumOfDigests(contents));
		if (!this.#splitsCells) return;

		this.#hashes.firstSplits(contents, hashes);
		this.#heldOutRows += countBelow(hashes, this.#threshold);
		if (this.#listed === undefined && this.#counted === undefined) return;

		this.#hashes.readings(chunk, contents, readings);
		this.#count(contents, readings, hashes);
		if (this.#listed) for (let row = 0; row < rows; row++) this.#listed.push(contents[row]!, readings[row]!);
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
		this.#fingerprint = addDigests(this.#fingerprint, fingerprint);
		for (let at = 0; at < rows.length && this.#counted !== undefined; at += 2 * MERGED_ROWS) {
			const pairs = rows.subarray(at, at + 2 * MERGED_ROWS);
			const [contents, hashes, readings] = this.#roomFor(pairs.length / 2);
			for (let row = 0; row < contents.length; row++) {
				contents[row] = pairs[2 * row]!;
				readings[row] = pairs[2 * row + 1]!;
			}
			this.#hashes.firstSplits(contents, hashes);
			this.#count(contents, readings, hashes);
		}
	}

	#roomFor(rows: number): Room {
		if (this.#room.length < 3 * rows) this.#room = new Float64Array(3 * rows);
		return [0, 1, 2].map((i) => this.#room.subarray(i * rows, (i + 1) * rows)) as Room;
	}

	#count(contents: Float64Array, readings: Float64Array, firstHashes: Float64Array): void {
		this.#counted?.addAll(contents, readings, firstHashes);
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
		// If rows have the same cells and different codes, which of them share a counter depends on the schema.
		const readings = counted.counter.hasSharedFirst ? `/${counted.readings}` : "";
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
	#rows = 0;
	readonly #hashes: RowHashes;
	readonly #threshold: number;
	/** Counts by content, then reading. */
	readonly counter: OccurrenceCounter;

	constructor(hashes: RowHashes, threshold: number, rows: number) {
		this.counter = new OccurrenceCounter(rows);
		this.#hashes = hashes;
		this.#threshold = threshold;
	}

	/** @param firstHashes the split hash of each content's first occurrence */
	addAll(contents: Float64Array, readings: Float64Array, firstHashes: Float64Array): void {
		const occurrences = this.counter.addAll(contents, readings);
		this.heldOutRows += countBelow(firstHashes, this.#threshold);
		this.#addRepeated(contents, occurrences, firstHashes);
		this.readings = addDigests(this.readings, sumOfDigests(readings));
		this.#rows += contents.length;
	}

	/** Corrects the counts for later occurrences, which have a split hash of their own. */
	#addRepeated(contents: Float64Array, occurrences: Uint32Array, firstHashes: Float64Array): void {
		for (let row = 0; row < contents.length; row++) {
			if (occurrences[row] === 0) continue;
			const hash = this.#hashes.split(contents[row]!, occurrences[row]!);
			this.heldOutRows += Number(hash < this.#threshold) - Number(firstHashes[row]! < this.#threshold);
			this.repeatedRows++;
		}
	}

	exceeds(maxTrainingRows: number): boolean {
		return this.#rows - this.heldOutRows > maxTrainingRows || this.counter.distinct > MAX_DISTINCT;
	}
}
