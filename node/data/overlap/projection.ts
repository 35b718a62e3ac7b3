/** The sampled rows of a sketch, reduced to some of their columns. */
import type { WordsHash } from "#src/data/hashing/wordsHash.ts";
import type { Probe, Tally } from "./evidence.ts";
import type { Sketch } from "./sketch.ts";

/** The number of rows searched for a different value of a decoy's column. */
const DONOR_ROWS = 64;

export class Projection {
	readonly #sketch: Sketch;
	readonly #hash: WordsHash;
	readonly #columns: readonly number[];
	/** The key of each sampled row, or NaN if it is left out. */
	readonly keys: Float64Array;
	#tally: Tally | undefined;

	/**
	 * @param columns for a sketch without detail, all of them in order or a subset of its remnant. Others match no row
	 * @param includes selects sampled rows by their digests
	 */
	constructor(
		sketch: Sketch,
		hash: WordsHash,
		columns: readonly number[],
		includes: (digest: number) => boolean = () => true,
	) {
		const { digests, detail, remnant } = sketch;
		const stored = remnant?.subsets.find((one) => one.columns.join() === columns.join())?.digests ?? digests;
		const width = sketch.columns.length;
		this.#sketch = sketch;
		this.#hash = hash;
		this.#columns = columns;
		this.keys = digests.map((digest, row) => {
			if (!includes(digest)) return Number.NaN;
			return detail === undefined ? stored[row]! : hash.ofWordsAt(detail.tokens, row * width, columns);
		});
	}

	get tally(): Tally {
		if (this.#tally !== undefined) return this.#tally;
		const tally = new Map<number, number>();
		this.keys.forEach((key, row) => {
			if (!Number.isNaN(key)) tally.set(key, (tally.get(key) ?? 0) + this.#sketch.counts[row]!);
		});
		this.#tally = tally;
		return tally;
	}

	/** Counts the keys that both have. Most pairs have few, so only the smaller one is tallied. */
	sharedKeys(other: Projection): number {
		if (other.keys.length < this.keys.length) return other.sharedKeys(this);
		const { tally } = this;
		return new Set(other.keys.filter((key) => tally.has(key))).size;
	}

	/** @param isAlone whether one of the tables has only these columns, such as a list of identifiers */
	probe(isAlone: boolean): Probe {
		const rarest = [...this.tally.values()].reduce(
			(min, count) => Math.min(min, count),
			Number.POSITIVE_INFINITY,
		);
		const keys = [...this.tally].flatMap(([key, count]) => (count === rarest ? [key] : []));
		const repeated = this.tally.size - keys.length;
		const { detail, columns, digests } = this.#sketch;
		if (detail === undefined) return { keys, repeated, decoys: [], entropyBits: 0 };
		const width = columns.length;
		const bits = this.#columns.map((column) => entropyBits(detail.tokens, width, column));
		const counters = this.#columns.filter((column) => detail.profiles[column]!.isCounter);
		const isList = isAlone && bits.filter((entropy) => entropy > 0).length === 1;
		const mostVaried = isList ? [] : [this.#columns[bits.indexOf(Math.max(...bits))]!];
		const ids = counters.length > 0 ? counters : mostVaried;
		const rows = new Map(Array.from(this.keys, (key, row) => [key, row]));
		const decoyOf = (key: number) => {
			const row = rows.get(key)!;
			const tokens = detail.tokens.slice(row * width, (row + 1) * width);
			// Rows are ordered by digest, so the following rows are effectively random.
			const donated = (step: number, column: number) =>
				detail.tokens[((row + step) % digests.length) * width + column]!;
			let step = 1;
			while (step < DONOR_ROWS && donated(step, ids[0]!) === tokens[ids[0]!]) step++;
			for (const column of ids) tokens[column] = donated(step, column);
			return this.#hash.ofWordsAt(tokens, 0, this.#columns);
		};
		return {
			keys,
			repeated,
			decoys: ids.length === 0 ? [] : keys.map(decoyOf),
			entropyBits: bits.reduce((sum, entropy) => sum + entropy, 0),
		};
	}
}

/** Collision entropy of a column, from up to 512 sampled rows. */
function entropyBits(tokens: Uint32Array, width: number, column: number): number {
	const rows = Math.min(512, tokens.length / width);
	const counts = new Map<number, number>();
	for (let row = 0; row < rows; row++) {
		const token = tokens[row * width + column]!;
		counts.set(token, (counts.get(token) ?? 0) + 1);
	}
	return Math.log2(rows ** 2 / [...counts.values()].reduce((sum, count) => sum + count ** 2, 0));
}
