/**
 * GF(2^8) with the AES polynomial x^8 + x^4 + x^3 + x + 1, four elements per 32-bit word.
 *
 * Secret elements never index memory or decide a branch, and there are no logarithm tables. Only public
 * multipliers (a holder's x coordinate) cause branches, and gf256Evaluation.wat does its lookups within a
 * register. The sequence of operations thus depends only on public values, which the tests check by comparing
 * traces. There is no timing guarantee for the code that a just-in-time compiler produces.
 */
import { gf256Evaluation, MAX_ROWS, MAX_WIDTH_BYTES } from "./gf256Evaluation.ts";

/** Doubles the four elements of a word. */
export function double(word: number): number {
	return ((word & 0x7f7f7f7f) << 1) ^ Math.imul((word >>> 7) & 0x01010101, 0x1b);
}

/** Multiplies the four (secret) elements of a word by one public element, 0 to 255. */
export function multiplyByPublic(word: number, publicElement: number): number {
	let product = 0;
	let power = word;
	for (let bits = publicElement; bits !== 0; bits >>>= 1) {
		if ((bits & 1) === 1) product ^= power;
		power = double(power);
	}
	return product;
}

/**
 * Evaluates several polynomials in parallel at public points, by Horner's rule.
 * @param coefficients `degree + 1` rows of `width` words, lowest degree first; at most 255 rows
 * @param width the words per row: a multiple of 4, at most 32
 * @param x the first point, 1 to 255
 * @param points the number of consecutive points, starting at x
 * @returns `width` words for each point: the values of 4 x width polynomials
 */
export function evaluate(
	coefficients: Uint32Array | Uint8Array,
	width: number,
	x: number,
	points = 1,
): Uint32Array {
	const rows = coefficients.byteLength / (4 * width);
	if (
		width % 4 !== 0 ||
		4 * width > MAX_WIDTH_BYTES ||
		!Number.isInteger(rows) ||
		rows < 1 ||
		rows > MAX_ROWS
	)
		throw new RangeError(`${coefficients.byteLength} bytes do not form rows of ${width} words`);
	const kernel = gf256Evaluation();
	const bytes = new Uint8Array(coefficients.buffer, coefficients.byteOffset, coefficients.byteLength);
	kernel.coefficients.set(bytes);
	const value = kernel.value.subarray(0, width);
	const values = new Uint32Array(points * width);
	for (let i = 0; i < points; i++) {
		kernel.products.set(productsOf(x + i));
		kernel.evaluate(rows, 4 * width);
		values.set(value, i * width);
	}
	// Leave no secrets or shares in the kernel's memory.
	kernel.coefficients.fill(0, 0, bytes.length);
	kernel.value.fill(0);
	return values;
}

/**
 * Returns the sum of 16-element rows, each multiplied by its (secret) factor.
 * @param factors one per row, 1 to 255 in total
 * @returns four words
 */
export function linearCombination(rows: Uint8Array, factors: Uint8Array): Uint32Array {
	if (rows.length !== 16 * factors.length || factors.length < 1 || factors.length > MAX_ROWS)
		throw new RangeError(`${rows.length} bytes are not ${factors.length} rows of 16`);
	const kernel = gf256Evaluation();
	kernel.coefficients.set(rows);
	kernel.coefficients.set(factors, rows.length);
	kernel.combine(factors.length);
	const value = kernel.value.slice(0, 4);
	kernel.coefficients.fill(0, 0, rows.length + factors.length);
	kernel.value.fill(0);
	return value;
}

const products: Uint8Array[] = [];

/** Products of a public element with 0 to 15, then with 0, 16, .. 240. */
function productsOf(x: number): Uint8Array {
	products[x] ??= Uint8Array.from({ length: 32 }, (_, i) => multiplyByPublic(i < 16 ? i : (i - 16) << 4, x));
	return products[x];
}

/**
 * Lagrange weights at zero: `sum_j weight_j f(x_j) = f(0)` for every f of degree < points.
 * @param points distinct public elements, 1 to 255
 */
export function weightsAtZero(points: readonly number[]): number[] {
	return points.map((xj) => {
		let numerator = 1;
		let denominator = 1;
		for (const xm of points) {
			if (xm === xj) continue;
			numerator = multiplyByPublic(numerator, xm);
			denominator = multiplyByPublic(denominator, xm ^ xj);
		}
		return multiplyByPublic(numerator, invertPublic(denominator));
	});
}

/** Inverts a public nonzero element as a^254 = a^-1. */
function invertPublic(element: number): number {
	let result = 1;
	for (let i = 0; i < 254; i++) result = multiplyByPublic(result, element);
	return result;
}
