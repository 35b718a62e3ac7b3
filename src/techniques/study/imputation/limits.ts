/** How many sums a chain may take, and how long they are. The plan needs both before anyone knows which columns have gaps. */
import { packedLength } from "#src/statistics/matrices.ts";
import type { StudyColumn } from "../contract/table.ts";
import { predictorCount } from "./copies.ts";
import { DEFAULT_MAX_SWEEPS, MIN_SWEEPS } from "./imputeKey.ts";
import { levelCodes } from "./survey.ts";

/** Newton's method on a category goes on from the last sweep, so it takes several steps only in the first. */
export const FIRST_STEPS = 4;
/**
 * A study's state keeps every total, and must fit in one message. Unless the job sets `maxSweeps`, the sweeps after
 * the first five may add this many values to it, which are 32 MiB, in all of its analyses together.
 */
const SPARE_VALUES = 2 ** 22;

export interface Limits {
	readonly maxSweeps: number;
	readonly maxSums: number;
}

/**
 * @param maxSweeps the job's, if it sets any
 * @param roundValues the length of the analysis's longest sum, times the number of the study's analyses that impute
 */
export function limitsOf(
	columns: readonly StudyColumn[],
	maxSweeps: number | undefined,
	roundValues: number,
): Limits {
	// Each column may also need another count of the gaps, and the shapes take one sum.
	const sumsFor = (sweeps: number) => (FIRST_STEPS + sweeps) * columns.length + 1;
	if (maxSweeps !== undefined) return { maxSweeps, maxSums: sumsFor(maxSweeps) };

	const categories = columns.filter(levelCodes).length;
	const guaranteed = MIN_SWEEPS * columns.length + (FIRST_STEPS - 1) * categories;
	const affordable = guaranteed + Math.floor(SPARE_VALUES / roundValues);
	return { maxSweeps: DEFAULT_MAX_SWEEPS, maxSums: Math.min(sumsFor(DEFAULT_MAX_SWEEPS), affordable) };
}

/** A column is no predictor of itself, which leaves room for the sums of its imputed values. */
export function chainLength(columns: readonly StudyColumn[], copies: number): number {
	const widths = columns.map((column) => (levelCodes(column)?.length ?? 2) - 1);
	return copies * Math.max(...widths) * regressionLength(predictorCount(widths));
}

/** The residuals' sum of squares, the score and the packed information. */
export function regressionLength(predictors: number): number {
	return 1 + predictors + packedLength(predictors);
}
