/** Which queries are summed modulo 2^64. They state a record cap that builds without `wide-sums` refuse. */

export const MAX_NARROW_CAP = 1e9;
export const MAX_WIDE_CAP = 2e10;
/** Sums of this many rows stay below 2^53 grains, so doubles hold them exactly. */
export const MAX_WIDE_ROWS = 2 ** 35;

interface Capped {
	readonly maximumRecordsPerSite?: number | undefined;
}

export function isWide({ maximumRecordsPerSite = 0 }: Capped): boolean {
	return maximumRecordsPerSite > MAX_NARROW_CAP;
}

/** Each record's value is rounded to a multiple of this many steps. */
export function grainOf(spec: Capped): number {
	return isWide(spec) ? 32 : 1;
}
