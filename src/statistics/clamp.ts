/** Returns the number from `least` to `largest` that is closest to `value`. */
export function clamp(value: number, least: number, largest: number): number {
	return Math.min(largest, Math.max(least, value));
}
