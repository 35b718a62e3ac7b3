/**
 * BFV plaintexts whose coefficients are residues modulo three coprime numbers in turn, so that three neighbouring
 * coefficients hold one integer modulo about 2^141 (Chinese remainder theorem). Residues add up without carries: the
 * decrypted sum depends on the total alone, whereas sums of digits would also reveal the summands' signs and carries.
 *
 * A residue m modulo p is encoded as round(q m / p) modulo the ciphertext modulus q, as SEAL does for its single plaintext
 * modulus. Wrapping around p then leaves nothing in the noise; each summand adds a rounding error of at most 1/2.
 */
import { AlthingError } from "../error.ts";
import type { CoefficientRing, Polynomial } from "./coefficientRing.ts";

/** The moduli are odd and at most 4 apart, hence pairwise coprime. */
const MODULI: readonly bigint[] = [2n ** 47n - 1n, 2n ** 47n - 3n, 2n ** 47n - 5n];
export const RESIDUES_PER_INTEGER = MODULI.length;
const INTEGERS = remainderSystem(MODULI);

/** The plaintext modulus of the coefficient with this index. */
export function modulusAt(index: number): bigint {
	return MODULI[index % MODULI.length] as bigint;
}

/** The {@link RESIDUES_PER_INTEGER} residues of a signed integer. */
export function residuesOf(integer: bigint): bigint[] {
	return MODULI.map((modulus) => reduced(integer, modulus));
}

/** The integer closest to zero with these residues: the inverse of {@link residuesOf} below 2^139 in absolute value. */
export function integerOf(residues: ArrayLike<bigint>): bigint {
	const value = INTEGERS.combine((k) => residues[k] as bigint);
	return 2n * value > INTEGERS.product ? value - INTEGERS.product : value;
}

/**
 * The polynomial that is added to the first part of an encryption of zero.
 * @param residues at most one per coefficient, each below {@link modulusAt} its index
 * @throws AlthingError `encryption.too_large`
 */
export function encodeResidues({ degree, primes }: CoefficientRing, residues: BigUint64Array): Polynomial {
	if (residues.length > degree || residues.some((residue, i) => residue >= modulusAt(i)))
		throw new AlthingError(
			"encryption.too_large",
			`A ciphertext holds at most ${degree} residues, each below its modulus.`,
		);
	const q = productOf(primes);
	const polynomial: Polynomial = new BigUint64Array(degree * primes.length);
	for (const [i, residue] of residues.entries()) {
		const scaled = roundedQuotient(q * residue, modulusAt(i));
		for (const [k, prime] of primes.entries()) polynomial[k * degree + i] = scaled % prime;
	}
	return polynomial;
}

/**
 * The residues in a decrypted polynomial, one per coefficient.
 * @param noiseBits at most 131, since encoded residues are about 2^133 apart
 * @returns undefined if the noise of any coefficient reaches 2^noiseBits
 */
export function decodeResidues(
	{ degree, primes }: CoefficientRing,
	polynomial: Polynomial,
	noiseBits: number,
): BigUint64Array | undefined {
	const { product: q, combine } = remainderSystem(primes);
	const bound = 1n << BigInt(noiseBits);
	const residues = new BigUint64Array(degree);
	for (let i = 0; i < degree; i++) {
		const modulus = modulusAt(i);
		const value = combine((k) => polynomial[k * degree + i] as bigint);
		const residue = roundedQuotient(value * modulus, q);
		const noise = value - roundedQuotient(q * residue, modulus);
		if (noise >= bound || noise <= -bound) return undefined;
		residues[i] = residue % modulus;
	}
	return residues;
}

interface RemainderSystem {
	readonly product: bigint;
	/** The number in [0, product) with the given residue for each modulus index. */
	combine(residueAt: (index: number) => bigint): bigint;
}

function remainderSystem(moduli: readonly bigint[]): RemainderSystem {
	const product = productOf(moduli);
	const weights = moduli.map((modulus) => (product / modulus) * inverse(product / modulus, modulus));
	return {
		product,
		combine: (residueAt) => weights.reduce((sum, weight, k) => sum + weight * residueAt(k), 0n) % product,
	};
}

/** The modular inverse, by the extended Euclidean algorithm; for public numbers only. */
function inverse(value: bigint, modulus: bigint): bigint {
	let [a, b, x, y] = [value % modulus, modulus, 1n, 0n];
	while (b !== 0n) [a, b, x, y] = [b, a % b, y, x - (a / b) * y];
	return reduced(x, modulus);
}

function productOf(factors: readonly bigint[]): bigint {
	return factors.reduce((product, factor) => product * factor, 1n);
}

function reduced(value: bigint, modulus: bigint): bigint {
	return ((value % modulus) + modulus) % modulus;
}

function roundedQuotient(dividend: bigint, divisor: bigint): bigint {
	return (dividend + divisor / 2n) / divisor;
}
