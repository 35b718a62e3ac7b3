/**
 * Numbers from -1 to 1 as floats of eight bits: a sign, four bits of exponent, three of mantissa, and zero in the middle
 * of the codes. So codes stand in the order of their numbers, and a median of codes is the code of the median. A number
 * is rounded by a sixteenth of itself at most, down to 2^-17.
 */

export const CODE_BITS = 8;
/** The code of zero. */
const ZERO = 2 ** (CODE_BITS - 1);
const MANTISSAS = 8;
const LARGEST = magnitudeOf(ZERO - 1);

/** @returns from 1 to 255; that of the nearest number */
export function encodeSmallFloat(value: number): number {
	const units = Math.min(1, Math.abs(value)) * LARGEST;
	if (!(units >= 0.5)) return ZERO;
	// Numbers of one exponent are a power of two apart; the two least exponents have whole numbers in common.
	const exponent = Math.max(0, Math.floor(Math.log2(units)) - 3);
	const code = MANTISSAS * exponent + Math.round(units / 2 ** exponent);
	return value < 0 ? ZERO - code : ZERO + code;
}

/** Exact, and the same everywhere. */
export function decodeSmallFloat(code: number): number {
	const magnitude = magnitudeOf(Math.abs(code - ZERO)) / LARGEST;
	return code < ZERO ? -magnitude : magnitude;
}

function magnitudeOf(code: number): number {
	const exponent = Math.floor(code / MANTISSAS);
	return exponent === 0 ? code : (MANTISSAS + (code % MANTISSAS)) * 2 ** (exponent - 1);
}
