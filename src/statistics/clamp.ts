/** Returns the number from `least` to `largest` that is closest to `value`. */
export function clamp(value: number, least: number, largest: number): number {
	return Math.min(largest, Math.max(least, value));
}

/** Clamps predictions to their model's bounds, if it has any. One that is not finite stays so, because it shows a fault. */
export function clampAll(values: Float64Array, bounds: readonly [number, number] | undefined): Float64Array {
	if (bounds === undefined) return values;
	return values.map((value) => (Number.isFinite(value) ? clamp(value, bounds[0], bounds[1]) : value));
}
