/**
 * An external sort. Entries are partitioned by their leading bits, and each partition is sorted in memory.
 * Partitions spill to files when their buffers fill.
 */
import { appendFileSync, existsSync, readFileSync, rmSync } from "node:fs";
import { AlthingError } from "../../../../crypto/error.ts";

/** Of a part, if the first bits of the entries are random: some MiB. */
const PART_ENTRIES = 2 ** 17;
/** The same first bits in so many more entries are no accident. */
const MAX_PART_ENTRIES = 2 ** 21;
/** Of a part, before they are written to its file. */
const BUFFER_BYTES = 2 ** 16;
const WORD_BYTES = 4;

/** Entries of one part, as many words each, and their places in ascending order; equal ones in the order they came in. */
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
	 * @param path that files' names begin with; what an earlier process left there is removed
	 * @property words of 32 bits that an entry has
	 * @property sortedWords the first so many decide the order
	 * @property expected number of entries, from above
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
		// A shift by 32 is one by 0.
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
			yield { entries, order: sortedPlaces(entries, this.#words, this.#sortedWords) };
		}
	}

	/** Nothing is left of the entries. */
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

function sortedPlaces(entries: Uint32Array, words: number, sortedWords: number): Uint32Array {
	const count = entries.length / words;
	if (count > MAX_PART_ENTRIES)
		throw new AlthingError(
			"psi.same_keys",
			"Millions of records have the same key, so the key does not identify them. Register the dataset with another key column.",
		);
	// Numbers are sorted many times as fast as by a comparison: the first word and the place fill the 53 bits of one.
	const numbers = new Float64Array(count);
	for (let i = 0; i < count; i++)
		numbers[i] = (entries[i * words] as number) * MAX_PART_ENTRIES + (i % MAX_PART_ENTRIES);
	numbers.sort();
	const order = Uint32Array.from(numbers, (number) => number % MAX_PART_ENTRIES);
	const firstOf = (i: number) => entries[(order[i] as number) * words];
	// Few have the same first word, unless somebody has chosen them. Those that are equal stay in the order they came in.
	for (let from = 0, to = 1; from < count; from = to++) {
		while (to < count && firstOf(to) === firstOf(from)) to++;
		if (to - from > 1)
			order
				.subarray(from, to)
				.sort((a, b) => compared(entries, a * words, entries, b * words, sortedWords) || a - b);
	}
	return order;
}

/** By so many words that begin at `i` and at `j`: below zero where those of `a` come first, zero where they are alike. */
export function compared(a: Uint32Array, i: number, b: Uint32Array, j: number, words: number): number {
	for (let word = 0; word < words; word++) {
		const difference = (a[i + word] as number) - (b[j + word] as number);
		if (difference !== 0) return difference;
	}
	return 0;
}

/** Words of bytes that may begin anywhere. */
export function wordsOf(bytes: Uint8Array): Uint32Array {
	return bytes.byteOffset % WORD_BYTES === 0
		? new Uint32Array(bytes.buffer, bytes.byteOffset, bytes.length / WORD_BYTES)
		: new Uint32Array(bytes.slice().buffer);
}
