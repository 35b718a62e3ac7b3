/**
 * The grid of trees' losses and scores, on which plain sums are exact in any order. A job must use it on every path or on
 * none: the exact size of a dataset can decide the path.
 */
import type { Evaluation } from "#src/learning/trainer.ts";
import { LOSS_BOUND } from "./metrics.ts";

/** The steps from 0 to the largest loss or score. */
export const STEPS = 2 ** 18;
/** The most records or persons whose sums are exact in doubles. */
export const MAX_TEST_RECORDS = 2 ** 53 / STEPS;
/** Widens the intervals from 64-bit sums. It covers a mean's rounding to the grid, and their own floating-point error. */
export const WIDE_MARGIN = 1 / STEPS;

type EvaluationSums = { -readonly [Sum in keyof Evaluation]: number };

/** Adds one record or person, with a loss from 0 to {@link LOSS_BOUND} and a score from 0 to 1. */
export function addExactly(sums: EvaluationSums, loss: number, score: number): void {
	sums.lossSum += (LOSS_BOUND * Math.round((loss / LOSS_BOUND) * STEPS)) / STEPS;
	sums.correct += Math.round(score * STEPS) / STEPS;
	sums.examples++;
}
