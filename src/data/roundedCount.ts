/** Rounds record counts before they leave the node. */

export function roundingUnit(records: number): number {
	return 10 ** Math.max(1, Math.floor(Math.log10(Math.max(1, records))) - 1);
}

/** Rounds up to two significant digits, and at least to a multiple of ten. */
export function roundedCount(records: number): number {
	const unit = roundingUnit(records);
	return Math.ceil(records / unit) * unit;
}
