/**
 * Sums of losses and scores that are exact in any order. Over billions of records, the rounding errors of plain
 * floating-point sums could exceed the margin in their sensitivity.
 */
import type { Evaluation } from "../../../learning/trainer.ts";
import { LOSS_BOUND } from "./metrics.ts";

/** The steps from 0 to the largest loss or score. */
const STEPS = 2 ** 18;
/** The most records or persons whose sums are exact in doubles. */
export const MAX_TEST_RECORDS = 2 ** 53 / STEPS;

type EvaluationSums = { -readonly [Sum in keyof Evaluation]: number };

/** Adds one record or person, with a loss from 0 to {@link LOSS_BOUND} and a score from 0 to 1. */
export function addExactly(sums: EvaluationSums, loss: number, score: number): void {
	sums.lossSum += (LOSS_BOUND * Math.round((loss / LOSS_BOUND) * STEPS)) / STEPS;
	sums.correct += Math.round(score * STEPS) / STEPS;
	sums.examples++;
}
