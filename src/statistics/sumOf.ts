/**
 * Adds the values from first to last, starting at 0 and without compensation. Certified results depend on the rounding
 * that this order gives, so it must not change.
 */
export function sumOf(values: ArrayLike<number>): number {
	let sum = 0;
	for (let index = 0; index < values.length; index++) sum += values[index]!;
	return sum;
}

/** Adds the squares in the same order as {@link sumOf}. */
export function sumOfSquares(values: ArrayLike<number>): number {
	let sum = 0;
	for (let i = 0; i < values.length; i++) sum += values[i]! * values[i]!;
	return sum;
}

export function meanOf(values: ArrayLike<number>): number {
	return sumOf(values) / values.length;
}
