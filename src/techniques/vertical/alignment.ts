/**
 * Checks that all organizations have the same records in the same order. Multi-party PSI (protocols/psi/many)
 * gives each a digest of the order that outsiders cannot guess, and the first round compares the digests
 * under secure aggregation.
 */
import { AlthingError } from "#crypto/error.ts";

/**
 * The number of digest words that are summed, and the bits in each. The sum of n squared words fits a 32-bit
 * ring.
 */
const WORDS = 21;
const WORD_BITS = 12;

/** The vector length of the round that compares digests. */
export const ALIGNMENT_LENGTH = 2 * WORDS;

/** The maximum number of organizations whose squared words fit the ring. */
export const MAX_FEDERATION = 127;

/** Returns an organization's input to the sum: the words of its digest and their squares. */
export function alignmentVector(digest: Uint8Array): Uint32Array {
	const vector = new Uint32Array(ALIGNMENT_LENGTH);
	for (let word = 0; word < WORDS; word++) {
		const bit = word * WORD_BITS;
		const value = ((digest[bit >> 3]! << 8) | digest[(bit >> 3) + 1]!) >> (4 - (bit & 7));
		vector[word] = value & (2 ** WORD_BITS - 1);
		vector[WORDS + word] = vector[word]! ** 2;
	}
	return vector;
}

/**
 * Whether all summed digests are equal. By the Cauchy-Schwarz inequality, n sum d^2 = (sum d)^2 holds only
 * for equal numbers. This compares 252 bits and reveals only their sums.
 */
export function areAligned(sum: Uint32Array, survivors: number): boolean {
	for (let word = 0; word < WORDS; word++) {
		if (survivors * sum[WORDS + word]! !== sum[word]! ** 2) return false;
	}
	return true;
}

/** @throws AlthingError `vertical.misaligned` unless all digests that were summed are equal */
export function requireAligned(sum: Uint32Array, survivors: number): void {
	if (areAligned(sum, survivors)) return;
	throw new AlthingError(
		"vertical.misaligned",
		"The organizations do not have their common records in the same order, which can happen after one is restored from an older backup. Submit the job again.",
	);
}
