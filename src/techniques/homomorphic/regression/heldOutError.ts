/**
 * The root mean squared error of a linear regression on the held-out records, without revealing any record's score.
 *
 * With r the submitter's part of a score minus the label and v the other organization's part, the squared errors add up
 * to r.r + 2 r.v + v.v. The inner product is computed under the other's key and masked, as for a gradient. The other
 * organization adds up the masked products of all chunks and v.v, so the submitter can unmask only the total.
 */
import { PLAIN_BITS } from "#crypto/homomorphic/coefficientRing.ts";
import {
	type MatrixOwner,
	productLayout,
	unmasked,
	type VectorOwner,
} from "#crypto/homomorphic/maskedProducts.ts";
import type { SecurityBits } from "#crypto/homomorphic/parameters.ts";
import { type Exchange, exchanged, wrongLength } from "./exchange.ts";
import { MAX_SCORE } from "./gradient.ts";

/** Records per ciphertext: the smallest ring has this many coefficients. */
const CHUNK_RECORDS = 8192;
/** The maximum error of a record: two parts of a score, plus a label in [-1, 1]. */
const MAX_ERROR = 2 * MAX_SCORE + 1;
/** Keeps 2 r below the 2^17 that a masked product allows. */
const MAX_SCALE = 2 ** 13;

/**
 * The submitter's side.
 * @param residuals its part of each score minus the label
 * @throws AlthingError `encryption.malformed`
 */
export async function* measureError(
	residuals: Float64Array,
	other: MatrixOwner,
	securityBits: SecurityBits,
): Exchange<number> {
	const integers = quantized(residuals);
	let mask = 0n;
	for (const chunk of chunksOf(integers)) {
		const { vectors } = yield* exchanged("vectors", { vectors: [] });
		const layout = productLayout(securityBits, 1, chunk.length);
		const { replies, masks } = other.multiply(vectors, [chunk.map((value) => 2 * value)], layout);
		mask += masks[0] as bigint;
		yield* exchanged("products", { replies });
	}
	const { products } = yield* exchanged("masked", { products: new BigUint64Array() });
	if (products.length !== 1) throw wrongLength();
	const [squares = 0] = unmasked(products, BigUint64Array.of(mask - sumOfSquares(integers)));
	return Math.sqrt(Math.max(0, squares) / residuals.length) / scaleFor(residuals.length);
}

/**
 * The other organization's side; it learns nothing.
 * @param scores its part of each score
 * @throws AlthingError `encryption.malformed`, `encryption.noise_exhausted`
 */
export async function* contributeToError(
	scores: Float64Array,
	own: VectorOwner,
	securityBits: SecurityBits,
): Exchange<void> {
	const integers = quantized(scores);
	let total = sumOfSquares(integers);
	for (const chunk of chunksOf(integers)) {
		yield* exchanged("vectors", { vectors: [own.encrypt(chunk)] });
		const { replies } = yield* exchanged("products", { replies: [] });
		total += own.open(replies, productLayout(securityBits, 1, chunk.length))[0] as bigint;
	}
	// Reduce the sum, because the number of wrap-arounds would depend on the individual chunks.
	yield* exchanged("masked", { products: BigUint64Array.of(BigInt.asUintN(PLAIN_BITS, total)) });
}

/**
 * Returns a fixed-point scale at which the sum of squared errors stays below a quarter of the plaintext
 * modulus.
 */
function scaleFor(records: number): number {
	return Math.min(MAX_SCALE, Math.floor(Math.sqrt(2 ** (PLAIN_BITS - 2) / records) / MAX_ERROR));
}

function quantized(values: Float64Array): Float64Array {
	const scale = scaleFor(values.length);
	return values.map((value) => Math.round(value * scale));
}

function sumOfSquares(integers: Float64Array): bigint {
	return BigInt(integers.reduce((sum, value) => sum + value * value, 0));
}

function* chunksOf(values: Float64Array): Generator<Float64Array> {
	for (let from = 0; from < values.length; from += CHUNK_RECORDS)
		yield values.subarray(from, from + CHUNK_RECORDS);
}
