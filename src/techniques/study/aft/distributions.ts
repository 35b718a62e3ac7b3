/** The standard distributions of z = (log time − linear predictor) / scale (Kalbfleisch and Prentice, 2002). */
import { exp, log } from "#src/statistics/elementary.ts";
import { logNormalTail, normalQuantile } from "#src/statistics/normal.ts";
import { COUNT_FAMILIES, type Loss } from "../regression/families.ts";
import type { Distribution } from "./keys.ts";

interface ErrorDistribution {
	/**
	 * Takes z and the event indicator. It is minus the log density for an event, and minus the log survival function for
	 * a censored time. Both are convex in z.
	 */
	readonly loss: Loss;
	/** Returns about the z that a record reaches if this share of all have an event. */
	locate(eventShare: number): number;
}

/** Its likelihood is that of a Poisson count whose mean is the cumulative hazard, exp(z). */
const extremeValue: ErrorDistribution = {
	locate: log,
	loss(z, event, into, maxHazard) {
		COUNT_FAMILIES.poisson.loss(z, event, into, maxHazard);
		into.loss += event;
	},
};

/** The density is the survival function times the distribution function. */
const logistic: ErrorDistribution = {
	locate: log,
	loss(z, event, into, maxHazard) {
		COUNT_FAMILIES.binomial.loss(z, 0, into, maxHazard);
		into.loss = (1 + event) * into.loss - event * z;
		into.residual = (1 + event) * into.residual + event;
		into.variance *= 1 + event;
	},
};

const normal: ErrorDistribution = {
	locate: (eventShare) => normalQuantile(eventShare / (1 + eventShare)),
	loss(z, event, into) {
		const logDensity = -(z * z + log(2 * Math.PI)) / 2;
		if (event === 1) {
			into.loss = -logDensity;
			into.residual = -z;
			into.variance = 1;
			return;
		}

		const logSurvival = logNormalTail(z);
		// Far in the tail, the difference of the two logarithms has too few digits.
		const hazard = z > 1e3 ? z + 1 / z : exp(logDensity - logSurvival);
		into.loss = -logSurvival;
		into.residual = -hazard;
		into.variance = z > 1e3 ? 1 : hazard * (hazard - z);
	},
};

export const ERROR_DISTRIBUTIONS: Readonly<Record<Distribution, ErrorDistribution>> = {
	weibull: extremeValue,
	exponential: extremeValue,
	lognormal: normal,
	loglogistic: logistic,
};
