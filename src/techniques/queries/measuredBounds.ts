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
 * Standard errors above zero at which a cell counts as one that has records. Noise alone passes in one of a
 * column's cells, 200 at most, once in 6,000 columns (Gaussian tail 7.9e-7 each).
 */
export const CLEARLY_FILLED = 4.8;

/**
 * @param edges of the cells
 * @param counts noisy, of each cell
 * @returns undefined where no cell clearly has records: there are too few for so much noise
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
	// Next to zero: all values that matter are zero.
	return [least === -powers[0]! ? 0 : least, largest === powers[0] ? 1 : largest];
}
