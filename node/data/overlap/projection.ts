/** The sampled rows of a sketch, reduced to some of their columns. */
import type { SipHash } from "../../../crypto/primitives/sipHash.ts";
import type { Probe, Tally } from "./evidence.ts";
import type { Sketch } from "./sketch.ts";

/** The number of rows searched for a different value of a decoy's column. */
const DONOR_ROWS = 64;

/** @returns the digest of some columns of the row at an offset */
export function keyReader(
	hash: SipHash,
	columns: readonly number[],
): (tokens: Uint32Array, offset: number) => number {
	const words = new Uint32Array(columns.length);
	return (tokens, offset) => {
		for (let i = 0; i < words.length; i++) words[i] = tokens[offset + columns[i]!]!;
		return hash.uint48(words);
	};
}

export class Projection {
	readonly tally: Tally;
	readonly #sketch: Sketch;
	readonly #hash: SipHash;
	readonly #columns: readonly number[];
	/** One sampled row for each key. */
	readonly #rows = new Map<number, number>();

	/**
	 * @param columns all of them, in order, for a sketch without detail
	 * @param includes selects sampled rows by their digests
	 */
	constructor(
		sketch: Sketch,
		hash: SipHash,
		columns: readonly number[],
		includes: (digest: number) => boolean,
	) {
		const { digests, counts, detail } = sketch;
		const keyAt = keyReader(hash, columns);
		const tally = new Map<number, number>();
		for (const [row, digest] of digests.entries()) {
			if (!includes(digest)) continue;
			const key = detail === undefined ? digest : keyAt(detail.tokens, row * sketch.columns.length);
			tally.set(key, (tally.get(key) ?? 0) + counts[row]!);
			this.#rows.set(key, row);
		}
		this.tally = tally;
		this.#sketch = sketch;
		this.#hash = hash;
		this.#columns = columns;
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
		const keyAt = keyReader(this.#hash, this.#columns);
		const decoyOf = (key: number) => {
			const row = this.#rows.get(key)!;
			const tokens = detail.tokens.slice(row * width, (row + 1) * width);
			// Rows are ordered by digest, so the following rows are effectively random.
			const donated = (step: number, column: number) =>
				detail.tokens[((row + step) % digests.length) * width + column]!;
			let step = 1;
			while (step < DONOR_ROWS && donated(step, ids[0]!) === tokens[ids[0]!]) step++;
			for (const column of ids) tokens[column] = donated(step, column);
			return keyAt(tokens, 0);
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
