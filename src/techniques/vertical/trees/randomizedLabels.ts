/**
 * Randomized response (Warner 1965) on the labels, which are the only per-record values that leave an
 * organization.
 */
import { runMechanism } from "../../../privacy/mechanisms/recording.ts";
import type { RandomWords } from "../../../privacy/samplers/randomWords.ts";

/** Probabilities are multiples of 1 / GRID, so that they can be sampled exactly. */
const GRID = 2 ** 20;

/**
 * Returns the probability, rounded up, with which a label must be replaced by a uniformly random class to be
 * epsilon-DP.
 */
export function noiseProbabilityFor(epsilon: number, classes: number): number {
	return Math.ceil((GRID * classes) / (Math.expm1(epsilon) + classes)) / GRID;
}

/**
 * @param labels indices into the list of classes
 * @param noiseProbability from {@link noiseProbabilityFor}
 */
export function randomizedLabels(
	labels: Uint8Array,
	classes: number,
	noiseProbability: number,
	words: RandomWords,
): Uint8Array {
	const respond = (label: number): number => {
		const uniform = words.belowNumber(classes);
		return words.belowNumber(GRID) < noiseProbability * GRID ? uniform : label;
	};
	return runMechanism(
		{ name: "labels", sensitivity: 1, norm: "l0", parameter: noiseProbability },
		() => labels,
		() => labels.map(respond),
	);
}

/**
 * The scores that every organization's trees start from: the true classes' shares, estimated from randomized labels.
 * @returns the log-odds of the second of two classes, or a logit for each of more
 */
export function interceptOf(labels: Uint8Array, classes: number, noiseProbability: number): number[] {
	const counts = new Float64Array(classes);
	for (const label of labels) counts[label]!++;
	const byChance = (labels.length * noiseProbability) / classes;
	// Smoothed by a standard deviation of the noise, so that a class which the noise hides is not ruled out.
	const logits = Array.from(counts, (count) => Math.log(Math.max(0, count - byChance) + Math.sqrt(byChance)));
	return classes === 2 ? [logits[1]! - logits[0]!] : logits;
}
