/**
 * 8-bit floats for numbers in [-1, 1]: a sign, four exponent bits and three mantissa bits, with zero as the
 * middle code. Codes are ordered like their values, so the median of the codes is the code of the median. The
 * relative rounding error is at most 1/16, down to 2^-17.
 */

export const CODE_BITS = 8;
/** The code of zero. */
const ZERO = 2 ** (CODE_BITS - 1);
const MANTISSAS = 8;
const LARGEST = magnitudeOf(ZERO - 1);

/** @returns the code of the nearest representable number, from 1 to 255 */
export function encodeSmallFloat(value: number): number {
	const units = Math.min(1, Math.abs(value)) * LARGEST;
	if (!(units >= 0.5)) return ZERO;
	// Numbers with the same exponent are spaced by a power of two. The two smallest exponents both have a
	// spacing of 1.
	const exponent = Math.max(0, Math.floor(Math.log2(units)) - 3);
	const code = MANTISSAS * exponent + Math.round(units / 2 ** exponent);
	return value < 0 ? ZERO - code : ZERO + code;
}

/** Decodes a value exactly, with the same result on every platform. */
export function decodeSmallFloat(code: number): number {
	const magnitude = magnitudeOf(Math.abs(code - ZERO)) / LARGEST;
	return code < ZERO ? -magnitude : magnitude;
}

function magnitudeOf(code: number): number {
	const exponent = Math.floor(code / MANTISSAS);
	return exponent === 0 ? code : (MANTISSAS + (code % MANTISSAS)) * 2 ** (exponent - 1);
}
