/** Rounds values whose last digits would give a small count away. It goes through decimal text, which is the same on every processor. */

/** Returns the power of ten of a significant digit, which counts from 1. The third digit of 13.27 has the place −1. */
export function placeOfDigit(value: number, digit: number): number {
	return Number(value.toExponential().split("e")[1]) + 1 - digit;
}

/** Returns the nearest multiple of 10 to the power of `place`. */
export function roundedAt(value: number, place: number): number {
	const multiple = Math.round(value / Number(`1e${place}`));
	return Number.isSafeInteger(multiple) ? Number(`${multiple}e${place}`) : value;
}
