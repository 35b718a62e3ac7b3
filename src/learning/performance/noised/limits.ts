/** The range of each figure, and the noise beyond which it is left out. The simulations of the benchmark `noised-validation` check them. */
import type { FigureLimits, Limits } from "./propagation.ts";

const ANY = [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY] as const;
const SHARE: FigureLimits = { range: [0, 1], maxNoiseReach: () => 0.3 };
const LOSS: FigureLimits = {
	range: [0, Number.POSITIVE_INFINITY],
	maxNoiseReach: (value) => Math.max(0.1, value),
};

/** A total supports the figures that are divided by it if it is this many standard deviations of its noise. */
export const TOTAL_SHOWS = 3;

/** A logistic coefficient depends on logarithms of noisy counts, whose intervals reach further than the delta method says. */
function widen(reach: number): number {
	return reach * (1 + 0.8 * Math.min(1, reach));
}

export const PROBABILITY_LIMITS: Limits = {
	auc: SHARE,
	concordance: { range: [0, 1], maxNoiseReach: () => 0.25 },
	// Only risks of 0 and 1 give a larger intercept, and the noise then decides even its sign.
	calibrationIntercept: { range: ANY, maxNoiseReach: (value) => (Math.abs(value) < 15 ? 0.9 : -1), widen },
	calibrationSlope: { range: ANY, maxNoiseReach: (value) => Math.max(1, Math.abs(value) / 2), widen },
	meanPredicted: SHARE,
	meanObserved: SHARE,
	brier: { ...SHARE, maxNoiseReach: () => 0.15 },
	logLoss: LOSS,
	observed: SHARE,
	positiveRate: SHARE,
	sensitivity: SHARE,
	specificity: SHARE,
	positivePredictiveValue: SHARE,
	negativePredictiveValue: SHARE,
	netBenefit: { range: [Number.NEGATIVE_INFINITY, 1], maxNoiseReach: () => 0.2 },
};

/** @param errorSize about the largest error that shows, in the label's unit */
export function limitRegression(errorSize: number): Limits {
	return {
		calibrationSlope: { range: ANY, maxNoiseReach: (value) => Math.max(0.75, Math.abs(value) / 2) },
		observed: { range: ANY, maxNoiseReach: () => errorSize },
	};
}
