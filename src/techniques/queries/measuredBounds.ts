/**
 * Estimates a column's unknown bounds from a noisy histogram whose bins lie between powers of two on both
 * sides of zero. The estimate is post-processing. See Wilson et al. 2020, "Differentially Private SQL with
 * Bounded User Contribution", section 5.1.
 */

const MIN_EXPONENT = -20;
const MAX_EXPONENT = 40;
const powers = Array.from({ length: MAX_EXPONENT - MIN_EXPONENT + 1 }, (_, i) => 2 ** (MIN_EXPONENT + i));

/** The bin edges for numbers, in ascending order. */
export const NUMBER_EDGES: readonly number[] = [...powers.map((power) => -power).reverse(), 0, ...powers];

/** The bin edges for dates: the years from 1900 to 2100, in days since 1970-01-01. */
export const DATE_EDGES: readonly number[] = Array.from(
	{ length: 201 },
	(_, year) => Date.UTC(1900 + year) / 86_400_000,
);

/**
 * The number of standard errors above zero at which a cell counts as non-empty. With at most 200 cells per
 * column, noise alone exceeds it in one of 6,000 columns (the Gaussian tail is 7.9e-7 per cell).
 */
export const CLEARLY_FILLED = 4.8;

/**
 * Estimates a column's bounds from a noisy histogram.
 * @param edges the cells' edges
 * @param counts the noisy count of each cell
 * @returns undefined if the noise is too large for any cell to be clearly non-empty
 */
export function boundsFrom(
	edges: readonly number[],
	counts: readonly number[],
	standardError: number,
): readonly [least: number, largest: number] | undefined {
	const isFilled = (count: number) => count > CLEARLY_FILLED * standardError;
	const first = counts.findIndex(isFilled);
	if (first < 0) return undefined;
	const least = edges[first]!;
	const largest = edges[counts.findLastIndex(isFilled) + 1]!;
	// A bound in a cell next to zero means that all values that matter on that side are zero.
	return [least === -powers[0]! ? 0 : least, largest === powers[0] ? 1 : largest];
}
