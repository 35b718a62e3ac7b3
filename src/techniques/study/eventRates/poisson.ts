/** Exact inference for Poisson rates, at 95 %. */
import { chiSquaredQuantile, fQuantile } from "#src/statistics/distributions.ts";
import { log } from "#src/statistics/elementary.ts";
import { incompleteBeta, logGamma } from "#src/statistics/gamma.ts";
import type { Estimate } from "../contract/answer.ts";

export const NO_ESTIMATE: Estimate = { estimate: null, lower: null, upper: null };
/** An outcome whose log probability exceeds the observed one's by less than this is equally likely. */
const TOLERANCE = 1e-7;

export interface Exposed {
	readonly events: number;
	readonly time: number;
}

/** Returns the events per unit of time, with the interval of Garwood (1936). */
export function estimateRate({ events, time }: Exposed): Estimate {
	if (!(time > 0)) return NO_ESTIMATE;
	return {
		estimate: events / time,
		lower: events === 0 ? 0 : chiSquaredQuantile(0.025, 2 * events) / (2 * time),
		upper: chiSquaredQuantile(0.975, 2 * events + 2) / (2 * time),
	};
}

/**
 * Given both groups' total, one group's events are binomial (Przyborowski and Wilenski, 1940). The interval of the ratio
 * follows from that of Clopper and Pearson (1934). An infinite value is null.
 */
export function compareRates(one: Exposed, reference: Exposed): { ratio: Estimate; pValue: number | null } {
	const [own, other, scale] = [one.events, reference.events, reference.time / one.time];
	if (!(one.time > 0 && reference.time > 0 && own + other > 0)) return { ratio: NO_ESTIMATE, pValue: null };

	const boundOdds = (a: number, b: number) => ((a + 1) / b) * fQuantile(0.975, 2 * a + 2, 2 * b);
	const ratio = {
		estimate: other === 0 ? null : (scale * own) / other,
		lower: own === 0 ? 0 : scale / boundOdds(other, own),
		upper: other === 0 ? null : scale * boundOdds(own, other),
	};
	const pValue =
		own * scale < other ? testFewEvents(own, other, scale) : testFewEvents(other, own, 1 / scale);
	return { ratio, pValue };
}

/**
 * Returns the probability of all binomial outcomes that are no more likely than the observed one.
 * @param successes at most their expectation
 * @param odds against a success
 */
function testFewEvents(successes: number, failures: number, odds: number): number {
	const trials = successes + failures;
	const logWeight = (k: number) => -k * log(odds) - logGamma(k + 1) - logGamma(trials - k + 1);
	const limit = logWeight(successes) + TOLERANCE;

	// The probabilities fall from the expectation on, so a bisection finds where the other tail starts.
	let [start, end] = [Math.ceil(trials / (1 + odds)), trials + 1];
	while (start < end) {
		const middle = Math.floor((start + end) / 2);
		if (logWeight(middle) <= limit) end = middle;
		else start = middle + 1;
	}
	const lowerTail = incompleteBeta(failures, successes + 1, 1 / odds);
	const upperTail = start > trials ? 0 : incompleteBeta(start, trials - start + 1, odds);
	return Math.min(1, lowerTail + upperTail);
}
