/**
 * The alias table of the bulk Gaussian sampler. It divides the integers into 4096 cells of 2^lowBits each,
 * and maps each of 4096 columns to two cells. See tableGaussian.ts for the algorithm.
 */
import { EXPONENTIAL_BITS, fixedPointExp } from "./fixedPointExp.ts";
import { exactSquare, type Rational } from "./rational.ts";
import { COLUMN_BITS } from "./wasmNoise.ts";

export const CELLS = 1 << COLUMN_BITS;
/** The index of the cell that starts at zero. Half of the cells are below it. */
export const ZERO_CELL = CELLS / 2;
/**
 * The number of bits in a word below its column. They hold the leading bits of u, then the offset within the
 * cell.
 */
export const FRACTION_BITS = 32 - COLUMN_BITS;
/** Thresholds are multiples of 2^-106. */
export const THRESHOLD_BITS = 106n;
/**
 * Bounds the error of every double in the sampler, with more than ten bits to spare. A comparison of doubles
 * that differ by more is correct.
 */
export const DOUBLE_MARGIN = 2 ** -40;
/**
 * The number of standard deviations covered on each side. The remaining tail is below 2 exp(-75) < 2^-107.
 */
const COVERED_DEVIATIONS = 12.25;

export interface CellTable {
	readonly sigma: number;
	readonly variance: Rational;
	/** Cell c holds the 2^lowBits integers starting at (c - 2048) 2^lowBits. */
	readonly lowBits: number;
	/** Column i selects cell i below its threshold, in units of 2^-106, and cell alias[i] otherwise. */
	readonly thresholds: readonly bigint[];
	readonly alias: Uint16Array;
	/** The thresholds as fractions in [0, 1], each accurate to 2^-53. */
	readonly roundedThresholds: Float64Array;
	/** The columns in the WebAssembly kernel's format. */
	readonly entries: Uint32Array;
	/** See GaussianSampler. */
	readonly totalVariationDistance: number;
}

/**
 * Builds the table. Each cell has probability proportional to exp(-peak^2 / (2 sigma^2)), where peak is its
 * integer closest to zero. That is the cell's maximum weight, so rejection sampling yields the target
 * distribution.
 * @param sigma in the range that tableGaussian checks
 */
export function buildCellTable(sigma: number): CellTable {
	const lowBits = Math.max(0, Math.ceil(Math.log2((COVERED_DEVIATIONS * sigma) / ZERO_CELL)));
	const variance = exactSquare(sigma);
	const { thresholds, alias } = aliasColumns(cellWeights(variance, BigInt(2 ** lowBits)));
	const unit = 2 ** Number(THRESHOLD_BITS);
	const roundedThresholds = Float64Array.from(thresholds, (threshold) => Number(threshold) / unit);
	return {
		sigma,
		variance,
		lowBits,
		thresholds,
		alias,
		roundedThresholds,
		entries: kernelEntries(sigma, lowBits, roundedThresholds, alias),
		totalVariationDistance: distance(sigma, lowBits),
	};
}

/** Returns a cell's smallest integer, and its integers closest to and farthest from zero. */
export function cellAt(cell: number, lowBits: number): { first: number; peak: number; far: number } {
	const size = 1 << lowBits;
	const first = (cell - ZERO_CELL) * size;
	const last = first + size - 1;
	return first >= 0 ? { first, peak: first, far: last } : { first, peak: last, far: first };
}

/**
 * Returns the acceptance probability exp(-(x^2 - peak^2) / (2 sigma^2)) to within 2^-48, for x in the cell of
 * `peak`. The argument is below 0.3, so a Taylor series of degree 12 omits less than 2^-54. Math.exp is
 * avoided because its accuracy is unspecified.
 */
export function survival(x: number, peak: number, sigma: number): number {
	// Both factors of the numerator, and their product, are integers below 2^53.
	const argument = ((x - peak) * (x + peak)) / (2 * sigma * sigma);
	let sum = 1;
	for (let i = RECIPROCALS.length - 1; i > 0; i--) sum = 1 - argument * RECIPROCALS[i]! * sum;
	return sum;
}

const RECIPROCALS = Float64Array.from({ length: 13 }, (_, i) => 1 / Math.max(i, 1));

/** Fixed-point exp(-peak^2 / (2 sigma^2)) of every cell. */
function cellWeights(variance: Rational, size: bigint): bigint[] {
	const { numerator, denominator } = variance;
	// From one cell to the next, w(i+1) = w(i) step(i) and step(i+1) = step(i) curvature. Rounding of at
	// most 2^-255 each compounds to less than CELLS^2 2^-254 < 2^-229 absolute.
	const curvature = fixedPointExp(size * size * denominator, numerator);
	const run = (firstPeak: bigint): bigint[] => {
		const half = (square: bigint) => fixedPointExp(square * denominator, 2n * numerator);
		let weight = half(firstPeak * firstPeak);
		let step = half((firstPeak + size) ** 2n - firstPeak * firstPeak);
		return Array.from({ length: ZERO_CELL }, () => {
			const own = weight;
			weight = (weight * step) >> EXPONENTIAL_BITS;
			step = (step * curvature) >> EXPONENTIAL_BITS;
			return own;
		});
	};
	return [...run(1n).reverse(), ...run(0n)];
}

/**
 * Vose's alias method in integer arithmetic. The weights are rounded to exactly one unit per column in total,
 * so the table samples exactly the rounded weights.
 */
function aliasColumns(weights: readonly bigint[]): { thresholds: bigint[]; alias: Uint16Array } {
	const full = 1n << THRESHOLD_BITS;
	const total = weights.reduce((sum, weight) => sum + weight, 0n);
	const target = full * BigInt(CELLS);
	const scaled = weights.map((weight) => (weight * target) / total);
	// Rounding down lost less than one unit per cell. Assign the remainder to the mode.
	scaled[ZERO_CELL]! += target - scaled.reduce((sum, weight) => sum + weight, 0n);

	// The totals match exactly, so any column that never gets an alias is already full.
	const thresholds = weights.map(() => full);
	const alias = Uint16Array.from(weights, (_, column) => column);
	const light: number[] = [];
	const heavy: number[] = [];
	for (let i = 0; i < CELLS; i++) (scaled[i]! < full ? light : heavy).push(i);
	while (light.length > 0 && heavy.length > 0) {
		const small = light.pop()!;
		const large = heavy.at(-1)!;
		thresholds[small] = scaled[small]!;
		alias[small] = large;
		scaled[large]! -= full - scaled[small]!;
		if (scaled[large]! < full) light.push(heavy.pop()!);
	}
	return { thresholds, alias };
}

/**
 * Encodes the outcomes that a word's leading bits determine. Let t be a column's threshold, and r and s the
 * minimum acceptance probabilities in its own cell and its alias. Then u < t r always accepts the column's
 * own cell, and u >= 1 - (1 - t) s always accepts the alias. Values in between are unsure. Both bounds are
 * rounded conservatively.
 */
function kernelEntries(
	sigma: number,
	lowBits: number,
	thresholds: Float64Array,
	alias: Uint16Array,
): Uint32Array {
	const least = (cell: number): number => {
		const { peak, far } = cellAt(cell, lowBits);
		return survival(far, peak, sigma);
	};
	const leading = 2 ** (FRACTION_BITS - lowBits);
	const entries = new Uint32Array(2 * CELLS);
	for (let column = 0; column < CELLS; column++) {
		const threshold = thresholds[column]!;
		const own = Math.floor((threshold * least(column) - DOUBLE_MARGIN) * leading);
		const other = Math.ceil((1 - (1 - threshold) * least(alias[column]!) + DOUBLE_MARGIN) * leading);
		const from = Math.max(own, 0);
		const to = Math.min(other, leading);
		entries[2 * column] = (column * leading + from) * 2 ** lowBits;
		// The width fits in 20 bits, because the larger part of a column always has some sure values.
		entries[2 * column + 1] = (to - from) * 2 ** (lowBits + COLUMN_BITS) + alias[column]!;
	}
	return entries;
}

/**
 * Bounds the total variation distance between one sample and the exact discrete Gaussian.
 *
 * The proposal probabilities have an L1 error e: less than 2^-118 per cell, the sum of those errors for the
 * mode, and less than 2^-200 from computing the weights. With exact acceptance, the distance is at most
 * e / a, where a is the minimum acceptance probability in any cell. A decision is wrong with probability
 * below 2^-200. The table covers a range T of at least 12.25 sigma on each side, and the remaining tail is at
 * most 2 exp(-T^2 / 2 sigma^2) (Canonne, Kamath, Steinke 2020, Cor. 17).
 */
function distance(sigma: number, lowBits: number): number {
	const proposal = 2 * CELLS * 2 ** -(Number(THRESHOLD_BITS) + COLUMN_BITS) + 2 ** -199;
	const covered = ZERO_CELL * 2 ** lowBits;
	const tail = 2 * Math.exp(-(covered * covered) / (2 * sigma * sigma));
	return proposal / MIN_ACCEPTANCE + tail;
}

/**
 * The cell width is the smallest power of two that covers 12.25 sigma. A cell of several integers is thus
 * narrower than sigma / 83 and within 25 sigma of zero, so its acceptance probability is at least
 * exp(-25 / 83) > 0.7.
 */
const MIN_ACCEPTANCE = 0.7;
