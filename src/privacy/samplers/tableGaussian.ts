/**
 * The bulk discrete Gaussian sampler. About 99% of samples need only one 32-bit word. The distance from the
 * exact distribution is bounded and charged to delta.
 *
 * The integers are divided into cells of size 2^l. The sampler chooses a cell with probability proportional
 * to its maximum weight, using Walker's alias method on 4096 columns. It then chooses a uniform x in the cell
 * and accepts with probability p = exp(-(x^2 - peak^2) / (2 sigma^2)), which averages at least 0.995. For
 * sigma up to 167, each cell is one integer and is always accepted.
 *
 * From the top, a word holds the column, the leading bits of a uniform u in [0, 1), and the offset in the
 * cell. In a column with threshold t, u < t selects the column's own cell and accepts if u < t p. Otherwise u
 * selects the alias and accepts if 1 - u < (1 - t) p. The leading bits usually decide both steps, and
 * WebAssembly handles those words four at a time. The other words draw more bits of u. They are decided in
 * doubles where that is provably correct, and otherwise in integers with an error below 2^-200.
 *
 * Side channels: the number of slow words depends only on the randomness, never on the data. Every cell has a
 * boundary that causes slow words, so their count in a block of 16,384 reveals almost nothing about any one
 * sample. The table is read at secret indices, so cache timing attacks from the same core are not excluded.
 */

import { AlthingError } from "#crypto/error.ts";
import { MAX_SIGMA } from "../integerNoise.ts";
import {
	buildCellTable,
	type CellTable,
	cellAt,
	DOUBLE_MARGIN,
	FRACTION_BITS,
	survival,
	THRESHOLD_BITS,
	ZERO_CELL,
} from "./bulkTable.ts";
import { EXPONENTIAL_BITS, fixedPointExp } from "./fixedPointExp.ts";
import { type FillWords, RandomWords, systemWords } from "./randomWords.ts";
import { type WasmNoise, wasmNoise } from "./wasmNoise.ts";

/** A sampler for one sigma. Building its table takes milliseconds, so reuse it. */
export interface GaussianSampler {
	readonly sigma: number;
	/** Upper bound on the total-variation distance of one sample to N_Z(0, sigma^2). Charge it to delta. */
	readonly totalVariationDistance: number;
	/** Fills `target` with independent samples. */
	fill(target: Int32Array, words?: FillWords): void;
	/**
	 * Generates `length` samples and calls `visit` for each block while it is in `wasm.noise`. The samples are
	 * erased afterward. `visit` must not use a sampler itself.
	 */
	forEachBlock(length: number, visit: VisitBlock, words?: FillWords): void;
}

/** Receives a block of `count` samples that begins at position `start`. */
export type VisitBlock = (wasm: WasmNoise, start: number, count: number) => void;

/** Below this sigma, nearly every sample is zero. */
const MIN_SIGMA = 0.1;

/**
 * Builds a sampler for N_Z(0, sigma^2).
 * @throws AlthingError `privacy.bad_sigma` unless 0.1 <= sigma <= 2^22
 */
export function tableGaussian(sigma: number): GaussianSampler {
	if (!(sigma >= MIN_SIGMA && sigma <= MAX_SIGMA)) {
		throw new AlthingError(
			"privacy.bad_sigma",
			`The table sampler covers standard deviations from ${MIN_SIGMA} to ${MAX_SIGMA} integer units, not ${sigma}.`,
			{ sigma },
		);
	}
	const table = buildCellTable(sigma);
	const forEachBlock: GaussianSampler["forEachBlock"] = (length, visit, words = systemWords) => {
		const wasm = wasmNoise();
		wasm.table.set(table.entries);
		const further = new RandomWords(words);
		const blockValues = wasm.noise.length;
		try {
			for (let start = 0; start < length; start += blockValues) {
				const count = Math.min(blockValues, length - start);
				words(wasm.words.subarray(0, count));
				sampleBlock(wasm, table, count, further);
				visit(wasm, start, count);
			}
		} finally {
			wasm.wipe();
		}
	};
	return {
		sigma,
		totalVariationDistance: table.totalVariationDistance,
		forEachBlock,
		fill: (target, words) =>
			forEachBlock(
				target.length,
				(wasm, start, count) => target.set(wasm.noise.subarray(0, count), start),
				words,
			),
	};
}

/** Converts the block's first `count` words to samples. */
function sampleBlock(wasm: WasmNoise, table: CellTable, count: number, further: RandomWords): void {
	const unsure = wasm.sample(count, table.lowBits, ZERO_CELL * 2 ** table.lowBits);
	for (let i = 0; i < unsure; i++) {
		const position = wasm.unsure[i]!;
		// The kernel may report up to three stale lanes beyond the count.
		if (position < count) wasm.noise[position] = settle(table, wasm.words[position]!, further);
	}
}

/** Resolves an unsure word, drawing fresh words until one is accepted. */
function settle(table: CellTable, unsureWord: number, further: RandomWords): number {
	let sample = decide(table, unsureWord, further);
	while (sample === REJECTED) sample = decide(table, further.word(), further);
	return sample;
}

/** Sentinel outcomes. All samples are below 2^27. */
export const REJECTED = 1 << 30;
const UNDECIDED = REJECTED - 1;

/**
 * Returns the sample for a word, or REJECTED. This is the reference definition that the kernel's entries
 * precompute. More bits of u are drawn only if needed.
 */
export function decide(table: CellTable, word: number, further: RandomWords): number {
	const leadingBits = FRACTION_BITS - table.lowBits;
	const column = word >>> FRACTION_BITS;
	const place = word & ((1 << table.lowBits) - 1);
	const leading = (word >>> table.lowBits) & ((1 << leadingBits) - 1);
	const unit = 1 / (1 << leadingBits);
	const coarse = decideBetween(table, column, place, leading * unit, (leading + 1) * unit);
	if (coarse !== UNDECIDED) return coarse;
	const next = further.word53();
	const uniform = (leading + next / 2 ** 53) * unit;
	const fine = decideBetween(table, column, place, uniform, uniform);
	if (fine !== UNDECIDED) return fine;
	return decideInIntegers(table, column, place, (BigInt(leading) << 53n) | BigInt(next), further);
}

/**
 * Returns the outcome shared by every u in [least, most], or UNDECIDED if it could depend on u or on
 * rounding.
 */
function decideBetween(table: CellTable, column: number, place: number, least: number, most: number): number {
	const threshold = table.roundedThresholds[column]!;
	const isOwn = most < threshold - DOUBLE_MARGIN;
	if (!isOwn && least < threshold + DOUBLE_MARGIN) return UNDECIDED;
	const cell = isOwn ? column : table.alias[column]!;
	const { first, peak } = cellAt(cell, table.lowBits);
	const sample = first + place;
	const probability = survival(sample, peak, table.sigma);
	// Accepted where `used` is below `whole` times the probability.
	const whole = isOwn ? threshold : 1 - threshold;
	const mostUsed = isOwn ? most : 1 - least;
	const leastUsed = isOwn ? least : 1 - most;
	if (mostUsed < whole * probability - DOUBLE_MARGIN) return sample;
	if (leastUsed > whole * probability + DOUBLE_MARGIN) return REJECTED;
	return UNDECIDED;
}

/**
 * Decides in integer arithmetic. `uniform` extends the word's u by 53 bits, and this function draws 160 more.
 */
export function decideInIntegers(
	table: CellTable,
	column: number,
	place: number,
	uniform: bigint,
	further: RandomWords,
): number {
	const { lowBits, variance } = table;
	let used = uniform;
	for (let i = 0; i < 5; i++) used = (used << 32n) | BigInt(further.word());
	const bits = BigInt(FRACTION_BITS - lowBits) + 53n + 160n;
	let whole = table.thresholds[column]! << (bits - THRESHOLD_BITS);
	const isOwn = used < whole;
	if (!isOwn) {
		used = (1n << bits) - used;
		whole = (1n << bits) - whole;
	}
	const { first, peak } = cellAt(isOwn ? column : table.alias[column]!, lowBits);
	const sample = first + place;
	const excess = BigInt(sample) ** 2n - BigInt(peak) ** 2n;
	const probability = fixedPointExp(excess * variance.denominator, 2n * variance.numerator);
	return used << EXPONENTIAL_BITS < whole * probability ? sample : REJECTED;
}
