/**
 * Randomized response (Warner 1965) on the labels, which are the only per-record values that leave an
 * organization.
 */
import { runMechanism } from "#src/privacy/mechanisms/recording.ts";
import type { RandomWords } from "#src/privacy/samplers/randomWords.ts";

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
 * Returns the initial scores of every organization's trees. They reflect the true class shares, estimated
 * from the randomized labels.
 * @returns one log-odds for two classes, and otherwise one logit per class
 */
export function interceptOf(labels: Uint8Array, classes: number, noiseProbability: number): number[] {
	const counts = new Float64Array(classes);
	for (const label of labels) counts[label]!++;
	const byChance = (labels.length * noiseProbability) / classes;
	// Smooth by one standard deviation of the noise, so that a class hidden by the noise is not ruled out.
	const logits = Array.from(counts, (count) => Math.log(Math.max(0, count - byChance) + Math.sqrt(byChance)));
	return classes === 2 ? [logits[1]! - logits[0]!] : logits;
}
