/**
 * Keeps sums of many rows exact in doubles. A row adds at most 2^22 steps, so 2^31 rows fit the 53 bits of a double. For
 * more rows, each value is rounded to a multiple of a grain, and every partial sum is at most 2^53 grains.
 */
import { countNorms } from "../../data/persons/contributions.ts";
import { type ContributionChoice, contributionBoundsOf } from "../../jobs/keys/contributionBounds.ts";

const ROWS_PER_GRAIN = 2 ** 31;
/** The most rows in one of an organization's sums. A value then still has 2^13 grains. */
export const MAX_SUMMED_ROWS = 2 ** 40;

/** Returns the smallest grain, a power of two in steps, for a public bound on an organization's rows. */
export function grainFor(rows: number): number {
	let grain = 1;
	while (grain * ROWS_PER_GRAIN < rows) grain *= 2;
	return grain;
}

export interface CappedQuery {
	/** The record cap of the query's plan. It may be left out for records in memory. */
	readonly maximumRecordsPerSite?: number | undefined;
	readonly privacy?: ContributionChoice | undefined;
}

/** Returns the grain of a query's values. */
export function grainOf({ maximumRecordsPerSite = 0, privacy = {} }: CappedQuery): number {
	const bounds = contributionBoundsOf(privacy);
	return grainFor(maximumRecordsPerSite * (bounds === undefined ? 1 : countNorms(bounds).lInfinity));
}
