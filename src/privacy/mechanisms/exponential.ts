/**
 * The exponential mechanism (McSherry, Talwar 2007), sampled exactly by selection.ts. It chooses candidate i
 * with probability proportional to exp(eta score_i).
 *
 * The caller states the integer sensitivity of the scores under add/remove adjacency. The mechanism has
 * epsilon-bounded range, which composes better than pure DP (Durfee, Rogers 2019). Between neighbors, the
 * log-ratio of the probabilities is eta (score_i - score'_i) plus a constant. The score difference ranges
 * over twice the sensitivity, or over the sensitivity for monotone scores.
 */
import type { PrivacyEvent } from "../accounting/events.ts";
import { RandomWords } from "../samplers/randomWords.ts";
import { runMechanism } from "./recording.ts";
import { gapsOf, type SelectionRequest, selectionRate } from "./scores.ts";
import { ExactSelection } from "./selection.ts";

export interface ExponentialMechanism {
	/** The cost of one selection. Charge it before selecting. */
	readonly event: PrivacyEvent;
	/**
	 * Selects a candidate and returns its index.
	 * @param scores integers
	 * @param multiplicities the number of candidates that have each score
	 * @throws AlthingError `privacy.bad_scores`
	 */
	select(scores: ArrayLike<number>, multiplicities?: Float64Array): number;
}

/** @throws AlthingError `privacy.bad_epsilon`, `privacy.bad_sensitivity` */
export function exponentialMechanism(
	request: SelectionRequest,
	words: RandomWords = new RandomWords(),
): ExponentialMechanism {
	const selection = new ExactSelection(selectionRate(request));
	const { sensitivity, epsilon } = request;
	return {
		event: { kind: "boundedRange", epsilon },
		select: (scores, multiplicities) =>
			runMechanism(
				{ name: "selection", sensitivity, norm: "max", parameter: epsilon },
				() => scores,
				() => selection.select({ gaps: gapsOf(scores), multiplicities }, words),
			),
	};
}
