/**
 * Oblivious table lookup with a secret-shared result (1-out-of-N OT: Naor and Pinkas 1999). The table's owner
 * does not learn the index, and neither party learns the selected value. Each index bit corresponds to a
 * previously transferred label (labelTransfer.ts), and each entry is masked with a hash of its labels. The
 * first entry is normalized to 0 and not sent.
 *
 * Multiplication uses a two-entry table, 0 and x 2^i, for each bit i of the other factor (Gilboa 1999).
 */
import { LABEL_BYTES, LABEL_WORDS, LabelHash } from "../circuits/labelHash.ts";
import type { Field } from "../fields/field.ts";

/** For each index bit, lowest first, the position of each table's label. */
export type TableIndex = readonly Int32Array[];

/** Hashes labels to field elements. Both parties must make the same calls in the same order. */
class Covers {
	readonly #field: Field;
	readonly #hash: LabelHash;
	#next = 0;

	constructor(field: Field, key: Uint8Array) {
		this.#field = field;
		this.#hash = new LabelHash(key);
	}

	/**
	 * Returns the mask for one entry of each table.
	 * @param differences the offset to add to the labels, for each index bit
	 */
	of(labels: Int32Array, index: TableIndex, differences: readonly Int32Array[]): BigUint64Array {
		const tables = (index[0] as Int32Array).length;
		const cover = new Int32Array(tables * LABEL_WORDS);
		for (const [bit, places] of index.entries()) {
			const chosen = labelsAt(labels, places, differences[bit] as Int32Array);
			const hashes = new Int32Array(
				this.#hash.of(new Uint8Array(chosen.buffer), "inputs", this.#next).buffer,
			);
			this.#next += tables;
			for (let i = 0; i < cover.length; i++) (cover[i] as number) ^= hashes[i] as number;
		}
		const elements = new BigUint64Array(tables * this.#field.words);
		this.#field.addBits(elements, [this.#bytesOf(cover)], [1]);
		return elements;
	}

	/** Truncates hashes to the element size, which is half a hash for the smaller field. */
	#bytesOf(cover: Int32Array): Uint8Array {
		const words = 2 * this.#field.words;
		if (words === LABEL_WORDS) return new Uint8Array(cover.buffer);
		const halves = new Int32Array((cover.length / LABEL_WORDS) * words);
		for (let i = 0; i < halves.length; i++)
			halves[i] = cover[Math.floor(i / words) * LABEL_WORDS + (i % words)] as number;
		return new Uint8Array(halves.buffer);
	}
}

const NO_DIFFERENCE = new Int32Array(LABEL_WORDS);

/** The party that holds the tables and both labels of each bit. */
export class TableOwner {
	readonly #field: Field;
	readonly #covers: Covers;
	readonly #difference: Int32Array;

	/** @param key 16 bytes that neither party chose, shared only with the matching {@link TableReader} */
	constructor(field: Field, key: Uint8Array, difference: Int32Array) {
		this.#field = field;
		this.#covers = new Covers(field, key);
		this.#difference = difference;
	}

	/**
	 * Masks the tables.
	 * @param labels the labels for 0
	 * @param tables for each entry index, one element per table
	 * @returns the message for the reader, and this party's shares
	 */
	cover(
		labels: Int32Array,
		index: TableIndex,
		tables: readonly BigUint64Array[],
	): { readonly covered: readonly BigUint64Array[]; readonly shares: BigUint64Array } {
		const field = this.#field;
		const [first, ...others] = tables.map((entries, number) => {
			const differences = index.map((_, bit) => ((number >> bit) & 1 ? this.#difference : NO_DIFFERENCE));
			return field.subtract(entries, this.#covers.of(labels, index, differences));
		}) as [BigUint64Array, ...BigUint64Array[]];
		return { covered: others.map((entries) => field.subtract(entries, first)), shares: first };
	}
}

/** The party that selects entries, and holds the labels of its index bits. */
export class TableReader {
	readonly #field: Field;
	readonly #covers: Covers;

	/** @param key the same key as the {@link TableOwner}'s */
	constructor(field: Field, key: Uint8Array) {
		this.#field = field;
		this.#covers = new Covers(field, key);
	}

	/**
	 * Unmasks the selected entries.
	 * @param labels one label for each of `bits`
	 * @param covered from {@link TableOwner.cover}
	 * @returns this party's shares
	 */
	read(
		labels: Int32Array,
		bits: Uint8Array,
		index: TableIndex,
		covered: readonly BigUint64Array[],
	): BigUint64Array {
		const field = this.#field;
		const differences = index.map(() => NO_DIFFERENCE);
		const tables = (index[0] as Int32Array).length;
		const shares = new BigUint64Array(tables * field.words);
		const words = 2 * field.words;
		const into = new Int32Array(shares.buffer);
		for (let number = 0; number < 2 ** index.length; number++) {
			const cover = this.#covers.of(labels, index, differences);
			const entries = number === 0 ? cover : field.add(cover, covered[number - 1] as BigUint64Array);
			const from = new Int32Array(entries.buffer, entries.byteOffset, into.length);
			// Scan all entries, so that the access pattern does not depend on the choice.
			for (let table = 0; table < tables; table++) {
				let differs = 0;
				for (let bit = 0; bit < index.length; bit++)
					differs |= (bits[(index[bit] as Int32Array)[table] as number] as number) ^ ((number >> bit) & 1);
				const mask = differs - 1;
				for (let at = table * words; at < (table + 1) * words; at++)
					(into[at] as number) |= (from[at] as number) & mask;
			}
		}
		return shares;
	}
}

/** The size in bytes of the label hash's key. */
export const COVER_KEY_BYTES = LABEL_BYTES;

function labelsAt(labels: Int32Array, places: Int32Array, difference: Int32Array): Int32Array {
	const [a, b, c, d] = difference as unknown as [number, number, number, number];
	const chosen = new Int32Array(places.length * LABEL_WORDS);
	for (let i = 0, at = 0; i < places.length; i++, at += LABEL_WORDS) {
		const from = (places[i] as number) * LABEL_WORDS;
		chosen[at] = (labels[from] as number) ^ a;
		chosen[at + 1] = (labels[from + 1] as number) ^ b;
		chosen[at + 2] = (labels[from + 2] as number) ^ c;
		chosen[at + 3] = (labels[from + 3] as number) ^ d;
	}
	return chosen;
}
