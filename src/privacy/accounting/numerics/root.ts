/**
 * Root finding by the Illinois variant of regula falsi, which converges superlinearly and stays within the
 * bracket. Finds the root of a decreasing function between `low` (value > 0) and `high` (value <= 0), and
 * returns a point whose value is <= 0.
 */
export function decreasingRoot(
	valueAt: (x: number) => number,
	low: number,
	high: number,
	{ relative = 1e-14, absolute = 0 }: { readonly relative?: number; readonly absolute?: number } = {},
): number {
	let left = low;
	let right = high;
	let leftValue = valueAt(left);
	let rightValue = valueAt(right);
	if (leftValue <= 0) return left;
	let lastSide = 0;
	for (
		let i = 0;
		i < 200 && right - left > absolute + relative * Math.max(Math.abs(left), Math.abs(right));
		i++
	) {
		let middle = (left * rightValue - right * leftValue) / (rightValue - leftValue);
		// Bisect every third step, because an unbounded value at one end would stall the secant.
		if (i % 3 === 2 || !(middle > left && middle < right)) middle = 0.5 * (left + right);
		if (middle === left || middle === right) break;
		const value = valueAt(middle);
		if (value > 0) {
			left = middle;
			leftValue = value;
			if (lastSide === 1) rightValue *= 0.5;
			lastSide = 1;
		} else {
			right = middle;
			rightValue = value;
			if (lastSide === -1) leftValue *= 0.5;
			lastSide = -1;
		}
	}
	return right;
}
