/**
 * Tests a privacy claim against membership inference scores, with two complementary bounds:
 * - `oneRun` holds however the canaries interact (Steinke, Nasr, Jagielski 2023), and is therefore loose.
 * - `independent` is tight, and treats each canary as a separate run. It holds only if canaries do not
 *   interact, as with gradient canaries on distinct coordinates with independent noise. It can therefore
 *   prove that an implementation is not the mechanism that it claims to be.
 */

import { epsilonOfMu } from "../../privacy/accounting/gaussian.ts";
import { normalQuantile } from "../../statistics/normal.ts";
import { clopperPearsonUpper, requireSignificance } from "./clopperPearson.ts";
import { type Guesses, oneRunEpsilonLower } from "./oneRun.ts";
import { type MinFalsePositiveRate, refutesTradeoff } from "./oneRunTradeoff.ts";

export interface CanaryScores {
	/** Whether each canary was included, decided by an independent fair coin. */
	readonly included: readonly boolean[];
	/** Attack scores. A higher score means that the canary was more likely included. */
	readonly scores: Float64Array;
	/** Thresholds fixed before the run, if any are known: with log-likelihood ratios as scores, 0 is the middle. */
	readonly thresholds?: readonly number[];
}

export interface ScoreClaim {
	/** The delta that lower bounds on epsilon are stated at, in (0, 1). */
	readonly delta: number;
	/** The claimed trade-off curve. */
	readonly curve: MinFalsePositiveRate;
}

interface OneRunBound extends Guesses {
	readonly epsilonLower: number;
	/** Whether the claimed curve as a whole is refuted. */
	readonly refutesClaim: boolean;
}

interface IndependentBound {
	/** The bound from one pair of rates, with no assumption about the curve. */
	readonly epsilonLower: number;
	/** A lower bound on epsilon, assuming that the mechanism is Gaussian. */
	readonly gaussianEpsilonLower: number;
	readonly refutesClaim: boolean;
	/** The rates at the threshold that gave `gaussianEpsilonLower`, with confidence bounds. */
	readonly truePositiveRate: RateBounds;
	readonly falsePositiveRate: RateBounds;
}

interface RateBounds {
	readonly measured: number;
	readonly lower: number;
	readonly upper: number;
}

export interface ScoreAudit {
	readonly canaries: number;
	/** If the claim is true, the probability that any reported bound is wrong is at most this. */
	readonly significance: number;
	readonly oneRun: OneRunBound;
	readonly independent: IndependentBound;
}

/** The fractions of canaries to guess, most confident first. All are tested, with a Bonferroni correction. */
const GUESSED_SHARES = [0.01, 0.025, 0.05, 0.1, 0.25, 0.5] as const;

/**
 * Returns both bounds, which hold jointly except with probability at most `significance`.
 * @param claim the claim under audit
 * @param significance in (0, 1)
 * @throws AlthingError `audit.bad_argument`
 */
export function auditScores(canaries: CanaryScores, claim: ScoreClaim, significance: number): ScoreAudit {
	requireSignificance(significance);
	return {
		canaries: canaries.scores.length,
		significance,
		oneRun: oneRunBound(canaries, claim, significance / 2),
		independent: independentBound(canaries, claim, significance / 2),
	};
}

/**
 * Makes the most confident guesses, for the scores furthest from the median: high scores are guessed as
 * included, low scores as excluded.
 */
function oneRunBound(
	{ included, scores }: CanaryScores,
	claim: ScoreClaim,
	significance: number,
): OneRunBound {
	const canaries = scores.length;
	const byScore = [...scores.keys()].sort((a, b) => scores[b]! - scores[a]!);
	// Each fraction of guesses is tested twice: against the epsilon at delta, and against the curve.
	const each = significance / (2 * GUESSED_SHARES.length);
	let best: OneRunBound = { canaries, guesses: 0, correct: 0, epsilonLower: 0, refutesClaim: false };
	for (const share of GUESSED_SHARES) {
		const side = Math.floor((share * canaries) / 2);
		if (side === 0) continue;
		let correct = 0;
		for (const canary of byScore.slice(0, side)) if (included[canary]) correct++;
		for (const canary of byScore.slice(-side)) if (!included[canary]) correct++;
		const guesses = { canaries, guesses: 2 * side, correct };
		const epsilonLower = oneRunEpsilonLower(guesses, claim.delta, each);
		const refutesClaim = refutesTradeoff(guesses, claim.curve, each);
		// While no bound is proven, more guesses are more informative.
		const shown = epsilonLower >= best.epsilonLower ? guesses : best;
		best = {
			...{ canaries, guesses: shown.guesses, correct: shown.correct },
			epsilonLower: Math.max(epsilonLower, best.epsilonLower),
			refutesClaim: refutesClaim || best.refutesClaim,
		};
	}
	return best;
}

/**
 * Measures rates at the predefined thresholds on all canaries, and at one threshold that is chosen on half of
 * them and tested on the other half. The former are best if the scores behave as expected. The latter catches
 * other faults.
 */
function independentBound(canaries: CanaryScores, claim: ScoreClaim, significance: number): IndependentBound {
	const { included, scores, thresholds = [] } = canaries;
	const all = [...scores.keys()];
	// The order of the canaries is independent of their inclusion, so even indices can choose a test and odd
	// ones evaluate it.
	const [choosing, measuring] = [all.filter((i) => i % 2 === 0), all.filter((i) => i % 2 === 1)];
	const tests = [
		...thresholds.map((threshold) => ({ threshold, measuring: all })),
		{ threshold: bestThreshold(choosing, included, scores), measuring },
	];
	// Two rates, each bounded from both sides, in every test.
	const each = significance / (4 * tests.length);
	const none: RateBounds = { measured: 0, lower: 0, upper: 1 };
	let best: IndependentBound = {
		epsilonLower: 0,
		gaussianEpsilonLower: 0,
		refutesClaim: false,
		truePositiveRate: none,
		falsePositiveRate: none,
	};
	let largestMu = Number.NEGATIVE_INFINITY;
	for (const test of tests) {
		const [tpr, fpr] = [true, false].map((inside) => {
			const group = test.measuring.filter((i) => included[i] === inside);
			const found = group.filter((i) => scores[i]! >= test.threshold).length;
			return group.length === 0 ? none : rateBounds(found, group.length, each);
		}) as [RateBounds, RateBounds];
		const mu = normalQuantile(tpr.lower) - normalQuantile(fpr.upper);
		if (mu > largestMu) best = { ...best, truePositiveRate: tpr, falsePositiveRate: fpr };
		largestMu = Math.max(largestMu, mu);
		best = {
			...best,
			epsilonLower: Math.max(best.epsilonLower, epsilonOfRates(tpr, fpr, claim.delta)),
			gaussianEpsilonLower: epsilonOfMu(largestMu, claim.delta),
			refutesClaim: best.refutesClaim || fpr.upper < claim.curve(tpr.lower),
		};
	}
	return best;
}

/** Returns the epsilon that the rates prove at delta, in either direction. */
function epsilonOfRates(tpr: RateBounds, fpr: RateBounds, delta: number): number {
	const ratio = (above: number, below: number) => (above > delta ? Math.log((above - delta) / below) : 0);
	return Math.max(0, ratio(tpr.lower, fpr.upper), ratio(1 - fpr.upper, 1 - tpr.lower));
}

function rateBounds(count: number, trials: number, significance: number): RateBounds {
	return {
		measured: count / trials,
		lower: 1 - clopperPearsonUpper(trials - count, trials, significance),
		upper: clopperPearsonUpper(count, trials, significance),
	};
}

/**
 * Returns the threshold with the largest difference of rates. It is a heuristic that does not affect
 * soundness.
 */
function bestThreshold(
	choosing: readonly number[],
	included: readonly boolean[],
	scores: Float64Array,
): number {
	const ranked = choosing.toSorted((a, b) => scores[b]! - scores[a]!);
	const members = Math.max(1, choosing.filter((i) => included[i]).length);
	const outsiders = Math.max(1, choosing.length - members);
	let advantage = 0;
	let largest = Number.NEGATIVE_INFINITY;
	let threshold = 0;
	for (const [rank, canary] of ranked.entries()) {
		advantage += included[canary] ? 1 / members : -1 / outsiders;
		// No threshold separates equal scores, which are common if the noise is missing.
		const isTied = rank + 1 < ranked.length && scores[ranked[rank + 1]!] === scores[canary];
		if (!isTied && advantage > largest) {
			largest = advantage;
			threshold = scores[canary]!;
		}
	}
	return threshold;
}
