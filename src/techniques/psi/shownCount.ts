/** The longest list that a job's bound admits: rounded up to two digits, as earlier releases pad their lists. */
export function shownCount(keys: number): number {
	const unit = 10 ** Math.max(1, Math.floor(Math.log10(Math.max(1, keys))) - 1);
	return Math.max(1, Math.ceil(keys / unit)) * unit;
}
