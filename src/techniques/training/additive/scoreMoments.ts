/** The distribution of a model's single score, from its weights and the measured covariances. */
import type { AdditiveState } from "./additiveState.ts";
import { varianceOf } from "./cells/groups.ts";
import { scoreEffect } from "./effects.ts";
import { PAIR_VARIANCE } from "./pairs.ts";
import type { Terms } from "./terms.ts";
import { termWeights } from "./whitening.ts";

const MIN_DEVIATION = 1e-6;

/** Estimates the mean and the standard deviation of the score, before calibration. */
export function estimateScoreMoments(
	terms: Terms,
	{ covariances, whitening, average, bias, pairs, cells }: AdditiveState,
) {
	let { importance: variance } = scoreEffect(terms, covariances, termWeights(terms, whitening, average));
	for (const [i, { scale }] of pairs.entries()) {
		const weight = scale * average[terms.count + i]!;
		variance += PAIR_VARIANCE * weight * weight;
	}
	for (const group of cells?.kept ?? []) variance += varianceOf(group, terms.outputs);
	return {
		mean: average.at(-1)! * bias,
		deviation: Math.max(MIN_DEVIATION, Math.sqrt(Math.max(0, variance))),
	};
}
