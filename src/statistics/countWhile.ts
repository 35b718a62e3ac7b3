/**
 * Returns the first index below `length` at which `holds` fails, or `length`, by binary search.
 * @param holds must also fail at all later indices
 */
export function countWhile(length: number, holds: (index: number) => boolean): number {
	let [low, high] = [0, length];
	while (low < high) {
		const middle = (low + high) >>> 1;
		if (holds(middle)) low = middle + 1;
		else high = middle;
	}
	return low;
}
