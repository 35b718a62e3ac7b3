/**
 * Decides whether the sums of a proportional odds model describe a few records of a group, such as one level of a factor.
 * `units` has the group's units in each level of the outcome. ../categorical/README.md derives the rules.
 */
import { sumOf } from "#src/statistics/sumOf.ts";
import { isSmall } from "../regression/smallCounts.ts";

/** The greatest share that a small level may have of a sum's squared weights. */
const MAX_SHARE = 0.9;

/** Whether the fit's information matrix does. @param levelRecords the records of all groups in each level */
export function isExposedByFit(
	units: readonly number[],
	levelRecords: readonly number[],
	smallestCell: number,
): boolean {
	const total = sumOf(units);
	if ([...sumNeighbors(units), total - Math.max(...units)].some((one) => isSmall(one, smallestCell)))
		return true;

	// A level's leverage in the regression on these weights is the most that a combination with the plain total gives it.
	const weights = weighLevels(levelRecords);
	const mean = sumOf(units.map((count, k) => count * weights[k]!)) / total;
	const squares = units.map((count, k) => count * (weights[k]! - mean) * (weights[k]! - mean));
	return units.some(
		(count, k) => isSmall(count, smallestCell) && count / total + squares[k]! / sumOf(squares) > MAX_SHARE,
	);
}

/** Whether the test of proportional odds does. Its sums minus the fit's are those outside two neighboring levels. */
export function isExposedByTest(units: readonly number[], smallestCell: number): boolean {
	return sumNeighbors(units).some((pair) => isSmall(sumOf(units) - pair, smallestCell));
}

function sumNeighbors(units: readonly number[]): number[] {
	return units.slice(1).map((count, k) => units[k]! + count);
}

/** Returns each level's weight in the products of the terms at the first step: the densities at its two thresholds. */
function weighLevels(levelRecords: readonly number[]): number[] {
	const computeDensity = (end: number) => {
		const share = sumOf(levelRecords.slice(0, end)) / sumOf(levelRecords);
		return share * (1 - share);
	};
	return levelRecords.map((_, k) => computeDensity(k) + computeDensity(k + 1));
}
