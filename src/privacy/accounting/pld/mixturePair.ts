/** The dominating pair of the event `binomialGaussian`. `binomialMixture.ts` has the proof. */

import { normalQuantileOfLogTail, normalTails } from "#src/statistics/normal.ts";
import { type BinomialParameters, binomialMixture, type Mixture, mixtureLoss } from "../binomialMixture.ts";
import type { SampledPair } from "./discretize.ts";
import type { LossPair } from "./lossPair.ts";

/** Newton's method converges monotonically here, and needs far fewer steps. */
const MAX_NEWTON_STEPS = 100;

/**
 * Returns the pair under add/remove adjacency, as a Poisson-subsampled pair: some participant samples the
 * person with probability 1 - (1 - q)^s, and the outcome then follows the components k >= 1.
 */
export function binomialGaussianPair(parameters: BinomialParameters): SampledPair {
	const { means, logWeights } = binomialMixture(parameters);
	const anywhere = -Math.expm1(logWeights[0]!);
	const sampled = {
		means: means.subarray(1),
		logWeights: logWeights.subarray(1).map((logWeight) => logWeight - Math.log(anywhere)),
	};
	const [sides, tailsOfP] = [new Float64Array(2), tailsOf(sampled)];
	const continuous: LossPair["continuous"] = {
		tails(loss, into) {
			const x = outcomeOf(sampled, loss);
			[into.pBelow, into.pAbove] = tailsOfP(x);
			normalTails(x, sides);
			into.qBelow = sides[0]!;
			into.qAbove = sides[1]!;
		},
		range: (logTail) => ({
			lowest: mixtureLoss(sampled, -normalQuantileOfLogTail(logTail)).loss,
			highest: mixtureLoss(sampled, upperEnd(sampled, logTail)).loss,
		}),
	};
	const pair = { symmetric: false, atoms: undefined, spacing: undefined, continuous };
	// Rounded up, because 1 minus this probability bounds the loss from adding a person.
	return { pair, samplingProbability: Math.min(1, anywhere * (1 + 2 ** -50)) };
}

/** Inverts the loss of a mixture whose means are all positive. */
function outcomeOf(mixture: Mixture, loss: number): number {
	if (loss === Number.NEGATIVE_INFINITY) return loss;
	const { means, logWeights } = mixture;
	// The loss exceeds that of each component alone, so this start is above the root of a convex function.
	let x = Number.POSITIVE_INFINITY;
	for (let k = 0; k < means.length; k++) x = Math.min(x, (loss - logWeights[k]!) / means[k]! + means[k]! / 2);
	for (let step = 0; step < MAX_NEWTON_STEPS; step++) {
		const at = mixtureLoss(mixture, x);
		const excess = at.loss - loss;
		x -= excess / at.slope;
		// Convergence is quadratic, so this step has left only rounding error.
		if (!(excess > 1e-10)) break;
	}
	return x;
}

/** Returns the mixture's masses below and above an outcome, as a function. */
function tailsOf({ means, logWeights }: Mixture): (x: number) => [below: number, above: number] {
	const [weights, sides] = [logWeights.map(Math.exp), new Float64Array(2)];
	return (x) => {
		let [below, above] = [0, 0];
		for (let k = 0; k < means.length; k++) {
			normalTails(x - means[k]!, sides);
			below += weights[k]! * sides[0]!;
			above += weights[k]! * sides[1]!;
		}
		return [below, above];
	};
}

/** Returns an outcome above which the mixture has a mass of at most e^logTail. */
function upperEnd({ means, logWeights }: Mixture, logTail: number): number {
	let end = 0;
	for (const [k, mean] of means.entries()) {
		const allowed = logTail - Math.log(means.length) - logWeights[k]!;
		if (allowed < 0) end = Math.max(end, mean + normalQuantileOfLogTail(Math.min(-1, allowed)));
	}
	return end;
}
