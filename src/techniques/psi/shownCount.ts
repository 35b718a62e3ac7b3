/**
 * Returns the longest list that a job's bound admits. The bound is rounded up to two significant digits,
 * because earlier releases pad their lists that way.
 */
export function shownCount(keys: number): number {
	const unit = 10 ** Math.max(1, Math.floor(Math.log10(Math.max(1, keys))) - 1);
	return Math.max(1, Math.ceil(keys / unit)) * unit;
}
