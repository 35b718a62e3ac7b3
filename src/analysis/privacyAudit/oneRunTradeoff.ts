/**
 * One-run auditing against a full trade-off curve (Mahloujifar, Melis, Chaudhuri 2024, "Auditing
 * f-differential privacy in one run", arXiv 2410.22235, Algorithm 2). It is tighter than testing a single
 * (epsilon, delta) pair.
 */

import { requireSignificance } from "./clopperPearson.ts";
import { type Guesses, requireGuesses } from "./oneRun.ts";

/**
 * The inverse of a symmetric trade-off curve: the smallest false-positive rate at which a membership test can
 * reach a given true-positive rate. It is increasing and never exceeds its argument.
 */
export type MinFalsePositiveRate = (truePositiveRate: number) => number;

/**
 * Whether this many correct guesses have probability below `significance` for every mechanism with this
 * trade-off curve.
 * @throws AlthingError `audit.bad_argument`
 */
export function refutesTradeoff(
	guesses: Guesses,
	leastFalsePositiveRate: MinFalsePositiveRate,
	significance: number,
): boolean {
	requireGuesses(guesses, 0);
	requireSignificance(significance);
	const { canaries, guesses: total, correct } = guesses;
	if (total === 0) return false;
	// r and h bound, per canary, the mass of right and of wrong guesses among the outcomes with at
	// least i right ones; the recursion runs i down to 0, where both together are total / canaries.
	let right = (significance * correct) / canaries;
	let wrong = (significance * (total - correct)) / canaries;
	for (let i = correct - 1; i >= 0; i--) {
		const atLeast = Math.max(wrong, leastFalsePositiveRate(right));
		// This is a fixed point: the remaining steps would change nothing.
		if (atLeast === wrong) break;
		right = Math.min(1, right + (i / (total - i)) * (atLeast - wrong));
		wrong = atLeast;
	}
	return right + wrong > total / canaries;
}
