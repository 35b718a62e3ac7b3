/**
 * An oblivious key-value store (OKVS). Looking up an encoded name returns its value, and any other name
 * returns a random-looking value. If the values are random, the table hides which names it encodes.
 *
 * This is the random band construction (Bienstock, Patel, Seo and Yeo 2023): a value is the XOR of table
 * cells chosen within a band of 128. With 25% more cells than names, the rows are linearly dependent with
 * probability below 2^-43 for up to 20 million names (a union bound, computed in the test). The encoder then
 * draws a new seed, so this probability also bounds how much the seed depends on the names.
 */

import { AlthingError } from "../error.ts";
import { randomBytes } from "../primitives/random.ts";
import { encrypted, VALUE_BYTES, wordsOf } from "./keyedValues.ts";

/** A table starts with the seed that maps names to cells. */
const SEED_BYTES = 32;
const BAND = 128;
const SPARE = 0.25;
/** The number of 32-bit words in a value, and in a band. */
const WORDS = 4;
/** The number of names whose bands are derived per batch. */
const BLOCK = 2 ** 16;
const MAX_SEEDS = 4;

/** Returns the size in bytes of a table for this many names. */
export function tableBytes(names: number): number {
	return SEED_BYTES + (Math.ceil(names * (1 + SPARE)) + BAND) * VALUE_BYTES;
}

/**
 * Returns the number of names that a table of this size was built for. This is the inverse of
 * {@link tableBytes}.
 */
export function namesIn(sizeBytes: number): number {
	return Math.max(0, Math.floor(((sizeBytes - SEED_BYTES) / VALUE_BYTES - BAND) / (1 + SPARE)));
}

/**
 * Encodes names and values as a table.
 * @param names distinct, {@link VALUE_BYTES} each
 * @param values one per name; they must look random to anyone without the names
 * @throws AlthingError `psi.no_table` for duplicate names
 */
export function encodeTable(names: Uint8Array, values: Uint8Array): Uint8Array {
	const count = names.length / VALUE_BYTES;
	for (let attempt = 0; attempt < MAX_SEEDS; attempt++) {
		// Unconstrained cells stay random.
		const table = randomBytes(tableBytes(count));
		const rows = placesOf(table, names);
		const solved = solve(rows, wordsOf(values), (table.length - SEED_BYTES) / VALUE_BYTES);
		if (solved === undefined) continue;
		fillIn(wordsOf(table.subarray(SEED_BYTES)), solved);
		return table;
	}
	throw new AlthingError("psi.no_table", "Cannot build the key-value store: two keys are identical.");
}

/**
 * Looks up the value of each name.
 * @throws AlthingError `psi.bad_table` for a malformed table
 */
export function valuesIn(table: Uint8Array, names: Uint8Array): Uint8Array {
	const places = (table.length - SEED_BYTES) / VALUE_BYTES;
	if (!Number.isInteger(places) || places < BAND)
		throw new AlthingError("psi.bad_table", "These bytes are not a valid key-value store.");
	const from = wordsOf(table.subarray(SEED_BYTES));
	const values = new Uint8Array(names.length);
	const to = new Int32Array(values.buffer);
	for (let first = 0; first < names.length; first += BLOCK * VALUE_BYTES) {
		const block = names.subarray(first, first + BLOCK * VALUE_BYTES);
		const { starts, bands } = placesOf(table, block);
		for (let i = 0; i < starts.length; i++)
			addPlaces(from, starts[i] as number, bands, i * WORDS, to, first / 4 + i * WORDS);
	}
	return values;
}

interface Rows {
	/** The first cell of each name's band. */
	readonly starts: Uint32Array;
	/** {@link WORDS} words per name: a bit mask of the cells in its band. */
	readonly bands: Int32Array;
}

function placesOf(table: Uint8Array, names: Uint8Array): Rows {
	const count = names.length / VALUE_BYTES;
	const range = (table.length - SEED_BYTES) / VALUE_BYTES - BAND + 1;
	const blocks = new Uint8Array(2 * names.length);
	for (let i = 0; i < count; i++) {
		const name = names.subarray(i * VALUE_BYTES, (i + 1) * VALUE_BYTES);
		blocks.set(name, 2 * i * VALUE_BYTES);
		blocks.set(name, (2 * i + 1) * VALUE_BYTES);
		// Flip a bit to get a second cipher input.
		blocks[(2 * i + 1) * VALUE_BYTES] = (name[0] as number) ^ 1;
	}
	const drawn = wordsOf(encrypted(table.subarray(0, SEED_BYTES), blocks));
	const starts = new Uint32Array(count);
	const bands = new Int32Array(count * WORDS);
	for (let i = 0; i < count; i++) {
		bands.set(drawn.subarray(2 * i * WORDS, (2 * i + 1) * WORDS), i * WORDS);
		starts[i] = Math.floor((((drawn[(2 * i + 1) * WORDS] as number) >>> 0) / 2 ** 32) * range);
	}
	return { starts, bands };
}

/** XORs the selected cells of a band into a value. */
function addPlaces(
	table: Int32Array,
	start: number,
	bands: Int32Array,
	band: number,
	values: Int32Array,
	value: number,
): void {
	let a = 0;
	let b = 0;
	let c = 0;
	let d = 0;
	for (let word = 0; word < WORDS; word++) {
		for (let bits = bands[band + word] as number; bits !== 0; bits &= bits - 1) {
			const at = (start + 32 * word + 31 - Math.clz32(bits & -bits)) * WORDS;
			a ^= table[at] as number;
			b ^= table[at + 1] as number;
			c ^= table[at + 2] as number;
			d ^= table[at + 3] as number;
		}
	}
	values[value] = (values[value] as number) ^ a;
	values[value + 1] = (values[value + 1] as number) ^ b;
	values[value + 2] = (values[value + 2] as number) ^ c;
	values[value + 3] = (values[value + 3] as number) ^ d;
}

/** The system in echelon form. A pivot cell and the selected later cells of its band XOR to the value. */
interface Equations {
	/** {@link WORDS} words per cell, all zero if the cell has no equation. */
	readonly bands: Int32Array;
	readonly values: Int32Array;
}

/**
 * Runs banded Gaussian elimination, in order of the bands' starts.
 * @returns undefined if the rows are linearly dependent
 */
function solve({ starts, bands }: Rows, values: Int32Array, places: number): Equations | undefined {
	const equations = { bands: new Int32Array(places * WORDS), values: new Int32Array(places * WORDS) };
	// Pack start and row into one number, because sorting numbers is much faster than comparing rows.
	const order = Float64Array.from(starts, (start, i) => start * 2 ** 26 + i).sort();
	for (const one of order) {
		const row = one % 2 ** 26;
		const start = Math.floor(one / 2 ** 26);
		if (!insert(equations, start, bands, values, row * WORDS)) return undefined;
	}
	return equations;
}

/**
 * Reduces a row until it starts at a cell without a pivot, and stores it.
 * @returns false if the row reduces to zero
 */
function insert(
	equations: Equations,
	start: number,
	bands: Int32Array,
	values: Int32Array,
	row: number,
): boolean {
	let b0 = bands[row] as number;
	let b1 = bands[row + 1] as number;
	let b2 = bands[row + 2] as number;
	let b3 = bands[row + 3] as number;
	let v0 = values[row] as number;
	let v1 = values[row + 1] as number;
	let v2 = values[row + 2] as number;
	let v3 = values[row + 3] as number;
	const { bands: known, values: sums } = equations;
	for (let place = start; ;) {
		while (b0 === 0) {
			if ((b1 | b2 | b3) === 0) return false;
			b0 = b1;
			b1 = b2;
			b2 = b3;
			b3 = 0;
			place += 32;
		}
		const shift = 31 - Math.clz32(b0 & -b0);
		if (shift > 0) {
			b0 = (b0 >>> shift) | (b1 << (32 - shift));
			b1 = (b1 >>> shift) | (b2 << (32 - shift));
			b2 = (b2 >>> shift) | (b3 << (32 - shift));
			b3 >>>= shift;
			place += shift;
		}
		const at = place * WORDS;
		if (known[at] === 0) {
			known[at] = b0;
			known[at + 1] = b1;
			known[at + 2] = b2;
			known[at + 3] = b3;
			sums[at] = v0;
			sums[at + 1] = v1;
			sums[at + 2] = v2;
			sums[at + 3] = v3;
			return true;
		}
		b0 ^= known[at] as number;
		b1 ^= known[at + 1] as number;
		b2 ^= known[at + 2] as number;
		b3 ^= known[at + 3] as number;
		v0 ^= sums[at] as number;
		v1 ^= sums[at + 1] as number;
		v2 ^= sums[at + 2] as number;
		v3 ^= sums[at + 3] as number;
	}
}

/** Solves by back substitution, from the last cell to the first. */
function fillIn(table: Int32Array, { bands, values }: Equations): void {
	for (let at = table.length - WORDS; at >= 0; at -= WORDS) {
		if (bands[at] === 0) continue;
		// Exclude the pivot cell itself, which is the first of its band.
		bands[at] = (bands[at] as number) & ~1;
		table.set(values.subarray(at, at + WORDS), at);
		addPlaces(table, at / WORDS, bands, at, table, at);
	}
}
