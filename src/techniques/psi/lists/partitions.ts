/**
 * An external sort. Entries are partitioned by their leading bits, and each partition is sorted in memory.
 * Partitions spill to files when their buffers fill.
 */
import { appendFileSync, existsSync, readFileSync, rmSync } from "node:fs";
import { AlthingError } from "#crypto/error.ts";

/** The expected entries per partition (a few MiB), if their leading bits are uniform. */
const PART_ENTRIES = 2 ** 17;
/** A partition this large cannot arise by chance. */
const MAX_PART_ENTRIES = 2 ** 21;
/** The bytes that a partition buffers before writing to its file. */
const BUFFER_BYTES = 2 ** 16;
const WORD_BYTES = 4;

/** A partition's entries, and their indices in stable ascending order. */
export interface SortedPart {
	readonly entries: Uint32Array;
	readonly order: Uint32Array;
}

export class Partitions {
	readonly #path: string;
	readonly #words: number;
	readonly #sortedWords: number;
	readonly #shift: number;
	readonly #buffers: Uint32Array[];
	readonly #filled: Uint32Array;

	/**
	 * @param path the prefix of the files' names; leftovers of an earlier process are removed
	 * @property words the 32-bit words per entry
	 * @property sortedWords the number of leading words that form the sort key
	 * @property expected an upper bound on the number of entries
	 */
	constructor(
		path: string,
		{
			words,
			sortedWords,
			expected,
		}: { readonly words: number; readonly sortedWords: number; readonly expected: number },
	) {
		this.#path = path;
		this.#words = words;
		this.#sortedWords = sortedWords;
		const bits = Math.max(0, Math.ceil(Math.log2(expected / PART_ENTRIES)));
		this.#shift = 32 - bits;
		const length = words * Math.floor(BUFFER_BYTES / (words * WORD_BYTES));
		this.#buffers = Array.from({ length: 2 ** bits }, () => new Uint32Array(length));
		this.#filled = new Uint32Array(2 ** bits);
		this.remove();
	}

	/** @param from where the entry begins in `source`, in words */
	add(source: Uint32Array, from = 0): void {
		// JavaScript treats a shift by 32 as a shift by 0.
		const part = this.#shift === 32 ? 0 : (source[from] as number) >>> this.#shift;
		const buffer = this.#buffers[part] as Uint32Array;
		let to = this.#filled[part] as number;
		if (to === buffer.length) {
			appendFileSync(this.#pathOf(part), new Uint8Array(buffer.buffer), { mode: 0o600 });
			to = 0;
		}
		for (let word = 0; word < this.#words; word++) buffer[to + word] = source[from + word] as number;
		this.#filled[part] = to + this.#words;
	}

	/**
	 * All entries, in ascending order from part to part. More can be added afterwards.
	 * @throws AlthingError `psi.same_keys`
	 */
	*parts(): Generator<SortedPart> {
		for (const [part, buffer] of this.#buffers.entries()) {
			const path = this.#pathOf(part);
			const written = existsSync(path) ? readFileSync(path) : new Uint8Array();
			const filled = this.#filled[part] as number;
			const entries = new Uint32Array(written.length / WORD_BYTES + filled);
			new Uint8Array(entries.buffer).set(written);
			entries.set(buffer.subarray(0, filled), written.length / WORD_BYTES);
			yield { entries, order: sortedIndices(entries, this.#words, this.#sortedWords) };
		}
	}

	/** Deletes all entries, on disk and in memory. */
	remove(): void {
		for (const [part, buffer] of this.#buffers.entries()) {
			rmSync(this.#pathOf(part), { force: true });
			buffer.fill(0);
		}
		this.#filled.fill(0);
	}

	#pathOf(part: number): string {
		return `${this.#path}.${part}`;
	}
}

function sortedIndices(entries: Uint32Array, words: number, sortedWords: number): Uint32Array {
	const count = entries.length / words;
	if (count > MAX_PART_ENTRIES)
		throw new AlthingError(
			"psi.same_keys",
			"Millions of records have the same key, so the key does not identify them. Register the dataset with another key column.",
		);
	// A numeric sort is much faster than a comparator. The first word and the index fit the 53 bits of a
	// double.
	const numbers = new Float64Array(count);
	for (let i = 0; i < count; i++)
		numbers[i] = (entries[i * words] as number) * MAX_PART_ENTRIES + (i % MAX_PART_ENTRIES);
	numbers.sort();
	const order = Uint32Array.from(numbers, (number) => number % MAX_PART_ENTRIES);
	const firstOf = (i: number) => entries[(order[i] as number) * words];
	// Ties in the first word are rare unless an adversary chose the entries. The sort is stable.
	for (let from = 0, to = 1; from < count; from = to++) {
		while (to < count && firstOf(to) === firstOf(from)) to++;
		if (to - from > 1)
			order
				.subarray(from, to)
				.sort((a, b) => compared(entries, a * words, entries, b * words, sortedWords) || a - b);
	}
	return order;
}

/** Compares `words` words of `a` from `i` with those of `b` from `j`, like a sort comparator. */
export function compared(a: Uint32Array, i: number, b: Uint32Array, j: number, words: number): number {
	for (let word = 0; word < words; word++) {
		const difference = (a[i + word] as number) - (b[j + word] as number);
		if (difference !== 0) return difference;
	}
	return 0;
}

/** Views bytes as 32-bit words, copying them if they are unaligned. */
export function wordsOf(bytes: Uint8Array): Uint32Array {
	return bytes.byteOffset % WORD_BYTES === 0
		? new Uint32Array(bytes.buffer, bytes.byteOffset, bytes.length / WORD_BYTES)
		: new Uint32Array(bytes.slice().buffer);
}
