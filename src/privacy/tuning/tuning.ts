/**
 * Private hyperparameter tuning (Papernot, Steinke 2022, arXiv:2110.03620). It runs a random number of trials
 * with random settings, each trained and scored with differential privacy, and releases only the best. The
 * `repeatAndSelect` event costs a small multiple of one trial, however many run.
 *
 * The number of trials, and the settings and scores of the other trials, must stay secret.
 */
import { RandomWords } from "../samplers/randomWords.ts";
import { type TrialLaw, trialCount } from "./trialCount.ts";

export interface Trial<Output> {
	/**
	 * Higher is better, and NaN loses. The score decides what is released, so it must be differentially private
	 * like the output.
	 */
	readonly score: number;
	readonly output: Output;
}

export interface Selected<Candidate, Output> extends Trial<Output> {
	readonly candidate: Candidate;
}

/**
 * Runs the trials and returns the best one.
 * @param tuning.trial runs one differentially private trial. All candidates must have the same event, and the
 *   caller charges its `repeatAndSelect`.
 * @returns undefined if no trial was drawn, which only the Poisson distribution allows
 */
export async function tunePrivately<Candidate, Output>(tuning: {
	/** At least one. */
	readonly candidates: readonly [Candidate, ...Candidate[]];
	readonly law: TrialLaw;
	readonly trial: (candidate: Candidate) => Promise<Trial<Output>>;
	/** Defaults to the system CSPRNG. Tests pass a seeded source. */
	readonly words?: RandomWords;
}): Promise<Selected<Candidate, Output> | undefined> {
	const { candidates, law, trial, words = new RandomWords() } = tuning;
	const count = trialCount(law)(words);
	let best: Selected<Candidate, Output> | undefined;
	for (let i = 0; i < count; i++) {
		const candidate = candidates[words.belowNumber(candidates.length)]!;
		const result = await trial(candidate);
		if (best === undefined || result.score > best.score || Number.isNaN(best.score))
			best = { candidate, ...result };
	}
	return best;
}
