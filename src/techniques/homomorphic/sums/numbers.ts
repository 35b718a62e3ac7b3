/** Signed integers laid out in ciphertexts, each as its residues (crypto/homomorphic/residues.ts). */
import { AlthingError } from "#crypto/error.ts";
import { integerOf, RESIDUES_PER_INTEGER, residuesOf } from "#crypto/homomorphic/residues.ts";

/**
 * The bits of one organization's value, including its sign. The sum of 128 such values does not wrap around.
 */
const VALUE_BITS = 112;

/** The number of ciphertexts of `length` coefficients that hold this many values. */
export function ciphertextCount(values: number, length: number): number {
	return Math.ceil(values / Math.floor(length / RESIDUES_PER_INTEGER));
}

/**
 * The plaintext of each ciphertext.
 * @param length coefficients of a ciphertext
 * @throws AlthingError `mpc.number_too_large`
 */
export function summandsOf(values: readonly bigint[], length: number): BigUint64Array[] {
	if (values.some((value) => BigInt.asIntN(VALUE_BITS, value) !== value))
		throw new AlthingError(
			"mpc.number_too_large",
			`Encrypted sums hold values of at most ${VALUE_BITS} bits.`,
		);
	const perCiphertext = Math.floor(length / RESIDUES_PER_INTEGER);
	return Array.from({ length: ciphertextCount(values.length, length) }, (_, index) =>
		BigUint64Array.from(values.slice(index * perCiphertext, (index + 1) * perCiphertext).flatMap(residuesOf)),
	);
}

/**
 * Returns the totals, followed by zeros.
 * @param sums the decrypted sums of all parties' {@link summandsOf}
 */
export function valuesOf(sums: readonly BigUint64Array[]): bigint[] {
	return sums.flatMap((residues) =>
		Array.from({ length: Math.floor(residues.length / RESIDUES_PER_INTEGER) }, (_, index) =>
			integerOf(residues.subarray(index * RESIDUES_PER_INTEGER, (index + 1) * RESIDUES_PER_INTEGER)),
		),
	);
}
