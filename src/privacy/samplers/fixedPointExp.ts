/** Fixed-point e^-x for rational x, for tables and decisions that must not depend on floating point. */

/** The default number of fractional bits in a result. */
export const EXPONENTIAL_BITS = 256n;

const GUARD_BITS = 64n;

/**
 * Returns exp(-numerator / denominator) in units of 2^-bits, by range reduction and a Taylor series with
 * B = bits + 64 fractional bits.
 *
 * The argument x is halved h times to at most 1/16 and truncated, with an error of at most 2 units of 2^-B.
 * For up to 2048 bits, the series has fewer than 2^8 terms, each with an error of at most 2 units. Each
 * squaring doubles the error and adds one unit. The total is below 2^(h + 11) units, where 2^h < 32 x. That
 * is less than one unit of the result for x < bits <= 2048, and below 2^-240 for the 256-bit noise tables.
 * @param numerator >= 0
 * @param denominator > 0
 */
export function fixedPointExp(
	numerator: bigint,
	denominator: bigint,
	bits: bigint = EXPONENTIAL_BITS,
): bigint {
	const precision = bits + GUARD_BITS;
	const one = 1n << precision;
	let argument = (numerator << precision) / denominator;
	let halvings = 0;
	while (argument > one >> 4n) {
		argument >>= 1n;
		halvings++;
	}
	let term = one;
	let sum = one;
	for (let i = 1n; term !== 0n && term !== -1n; i++) {
		term = -((term * argument) >> precision) / i;
		sum += term;
	}
	for (let i = 0; i < halvings; i++) sum = (sum * sum) >> precision;
	return sum >> GUARD_BITS;
}
