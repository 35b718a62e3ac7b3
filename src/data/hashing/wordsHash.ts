/**
 * The keyed hash of rows and persons: SipHash-2-4 as in crypto/primitives/sipHash.ts, on WebAssembly's 64-bit integers.
 * A pass computes several for every row.
 */
import { wasmInstance } from "#crypto/kernels/wasmModule.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { WORDS_HASH_KERNEL } from "./wordsHashBytes.ts";

interface Exports {
	readonly memory: { readonly buffer: ArrayBuffer };
	readonly hash: (k0: number, k1: number, k2: number, k3: number, words: number) => number;
	readonly hashColumns: (...keyAddressWidthAndRows: number[]) => void;
}

/** Twice the limit on a file's columns. */
const MAX_NUMBERS = 2 ** 17;

function openKernel() {
	const { memory, hash, hashColumns } = wasmInstance<Exports>(WORDS_HASH_KERNEL);
	return {
		hash,
		hashColumns,
		words: new Uint32Array(memory.buffer),
		numbers: new Float64Array(memory.buffer),
	};
}

type Kernel = ReturnType<typeof openKernel>;
/** All hashes of a thread share it. */
let kernel: Kernel | undefined;

/** Results are integers in [0, 2^48). */
export class WordsHash {
	readonly #kernel: Kernel;
	readonly #key: Int32Array;

	/** @param domain separates the uses of one key */
	constructor(domain: string, key: Uint8Array) {
		kernel ??= openKernel();
		this.#kernel = kernel;
		const bytes = Buffer.from(hashFields(domain, key));
		this.#key = Int32Array.from({ length: 4 }, (_, i) => bytes.readInt32LE(4 * i));
	}

	/** Hashes `count` words, from index `from` on. */
	ofWords(words: Uint32Array, from: number, count: number): number {
		const input = this.#kernel.words;
		for (let i = 0; i < count; i++) input[i] = words[from + i]!;
		return this.#hash(count);
	}

	/** Hashes the words at `from` plus each of the `offsets`. */
	ofWordsAt(words: Uint32Array, from: number, offsets: readonly number[]): number {
		const input = this.#kernel.words;
		for (let i = 0; i < offsets.length; i++) input[i] = words[from + offsets[i]!]!;
		return this.#hash(offsets.length);
	}

	/** Hashes one row of `columns` and two more values, as float64. */
	ofRow(columns: readonly Float64Array[], row: number, first: number, second: number): number {
		const input = this.#kernel.numbers;
		const width = columns.length;
		for (let i = 0; i < width; i++) input[i] = onePattern(columns[i]![row]!);
		input[width] = onePattern(first);
		input[width + 1] = second;
		return this.#hash(2 * width + 4);
	}

	/**
	 * Hashes the first rows of some columns, as {@link ofRow} does if the last two hold its further values.
	 * @param columns a number stands for a constant column
	 * @param into receives the hash of each row, and sets their number
	 */
	ofColumns(columns: readonly (Float64Array | number)[], into: Float64Array): void {
		const { numbers, hashColumns } = this.#kernel;
		const width = columns.length;
		if (width > MAX_NUMBERS) throw tooWide();
		const first = width + 1;
		const maxRows = Math.floor((numbers.length - first) / (width + 1));

		for (let from = 0; from < into.length; from += maxRows) {
			const rows = Math.min(maxRows, into.length - from);
			let at = first;
			for (const column of columns) {
				if (typeof column === "number") numbers.fill(column, at, at + rows);
				else numbers.set(column.subarray(from, from + rows), at);
				at += rows;
			}
			hashColumns(...this.#key, first * numbers.BYTES_PER_ELEMENT, width, rows);
			into.set(numbers.subarray(at, at + rows), from);
		}
	}

	#hash(words: number): number {
		if (words > 2 * MAX_NUMBERS) throw tooWide();
		const key = this.#key;
		return this.#kernel.hash(key[0]!, key[1]!, key[2]!, key[3]!, words);
	}
}

function tooWide(): RangeError {
	return new RangeError(`Cannot hash a row of more than ${MAX_NUMBERS} numbers.`);
}

/** Canonicalizes NaN and zero, which each have several bit patterns. */
export function onePattern(value: number): number {
	return Number.isNaN(value) ? Number.NEGATIVE_INFINITY : value + 0;
}
