/**
 * The noise in one organization's trees, which together are as private as one Gaussian mechanism.
 *
 * In Gaussian differential privacy (Dong, Roth, Su 2022) a multiplier z is mu = 1 / z, and the squares of mu add up
 * under adaptive composition. Half of mu^2 goes to the leaves' sums, half to the choice of splits. A row is in one
 * leaf of each tree and in one node of each level.
 *
 * Lemma. A mechanism of epsilon-bounded range, such as the exponential one, is mu-GDP for mu = epsilon sqrt(pi / 8).
 *
 * Proof. Between neighbours all likelihood ratios lie in some [e^(t - epsilon), e^t], so those of a test and of its
 * complement do, and the logits of the test's two probabilities differ by at most epsilon. mu-GDP says that their
 * probits differ by at most mu. The probit's derivative by the logit is Phi(x) (1 - Phi(x)) / phi(x). A square holds
 * its inscribed disc, so (2 Phi(x) - 1)^2 >= 1 - exp(-x^2 / 2), which bounds the derivative by sqrt(2 pi) / 4. QED.
 */
import { PARTITIONS } from "#src/privacy/budget/records.ts";
import { sigmaFor } from "#src/privacy/integerNoise.ts";
import { Noise, samplerDistanceAt } from "#src/privacy/kernel/noise.ts";
import { exponentialMechanism } from "#src/privacy/mechanisms/exponential.ts";
import { type FillWords, RandomWords } from "#src/privacy/samplers/randomWords.ts";
import { GAIN_SENSITIVITY, LEAF_SENSITIVITY } from "./gradients.ts";

export interface NoiseSizes {
	/** The scale of the discrete Gaussian on each sum of a leaf, in integer units. */
	readonly leafSigma: number;
	/** The epsilon of the exponential mechanism at each node. */
	readonly splitEpsilon: number;
	/** The number of trees that the leaf noise and the split epsilon are calibrated for. */
	readonly trees: number;
}

export interface TreeNoise {
	readonly leafSigma: number;
	/** The total variation distance between each drawn value and its exact distribution. */
	readonly samplerDistance: number;
	/**
	 * @param gains integers
	 * @returns the index of the selected gain
	 */
	select(gains: Float64Array): number;
	/** @param sums integers */
	noised(sums: Float64Array): Float64Array;
}

/** Covers floating-point rounding. */
const MARGIN = 1 + 2 ** -40;

/** @param noiseMultiplier z of the one Gaussian that all the trees are charged as */
export function noiseSizes(
	noiseMultiplier: number,
	{ trees, depth }: { readonly trees: number; readonly depth: number },
): NoiseSizes {
	const ofLeaves = noiseMultiplier * Math.sqrt(2 * trees) * MARGIN;
	const ofLevel = ofLeaves * Math.sqrt(depth);
	return {
		leafSigma: sigmaFor({ noiseMultiplier: ofLeaves, sensitivity: LEAF_SENSITIVITY }),
		splitEpsilon: Math.sqrt(8 / Math.PI) / ofLevel,
		trees,
	};
}

/** @throws AlthingError `privacy.bad_sigma` if the noise is too large to sample */
export function treeNoise({ leafSigma, splitEpsilon, trees }: NoiseSizes, words: FillWords): TreeNoise {
	const request = { epsilon: splitEpsilon, sensitivity: GAIN_SENSITIVITY, monotone: false };
	return {
		leafSigma,
		samplerDistance: samplerDistanceAt(leafSigma),
		select: exponentialMechanism(request, new RandomWords(words)).select,
		noised(sums) {
			const noised = sums.slice();
			// A row is in one leaf of each tree.
			const sensitivity = LEAF_SENSITIVITY * Math.sqrt(trees);
			new Noise(words).add(noised, {
				name: "leaf",
				reads: PARTITIONS,
				pool: "trees",
				sensitivity,
				sigma: leafSigma,
			});
			return noised;
		},
	};
}
