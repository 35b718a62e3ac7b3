/** Golden-section search (Kiefer 1953). */

const RATIO = (Math.sqrt(5) - 1) / 2;

/**
 * Minimizes a unimodal function between `low` and `high`, narrowing the interval to `width`. Returns the
 * better of the last two points evaluated.
 */
export function lowestPoint(
	f: (x: number) => number,
	low: number,
	high: number,
	width: number,
): { readonly x: number; readonly value: number } {
	let left = high - RATIO * (high - low);
	let right = low + RATIO * (high - low);
	let atLeft = f(left);
	let atRight = f(right);
	while (high - low > width) {
		if (atLeft <= atRight) {
			high = right;
			right = left;
			atRight = atLeft;
			left = high - RATIO * (high - low);
			atLeft = f(left);
		} else {
			low = left;
			left = right;
			atLeft = atRight;
			right = low + RATIO * (high - low);
			atRight = f(right);
		}
	}
	return atLeft <= atRight ? { x: left, value: atLeft } : { x: right, value: atRight };
}
