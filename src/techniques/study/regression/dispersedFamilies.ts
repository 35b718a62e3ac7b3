/** The families whose variance has a parameter of its own (McCullagh and Nelder, 1989, chapters 6, 8 and 9). */
import { exp, log, log1p } from "#src/statistics/elementary.ts";
import { stirlingError } from "#src/statistics/gamma.ts";
import type { GlmFit } from "../contract/answer.ts";
import { COUNT_FAMILIES, type GlmFamily, type Loss } from "./families.ts";

/** Beyond this linear predictor, the negative binomial loss is a straight line to the last digit. */
const MAX_ETA = 200;

const SCALED_FAMILIES = ["quasibinomial", "quasipoisson", "negative_binomial", "gamma"] as const;

/** Whether a key's value names one of these families. */
export function hasScale(family: unknown): family is (typeof SCALED_FAMILIES)[number] {
	return SCALED_FAMILIES.some((one) => one === family);
}

/** Returns undefined for the gaussian family. A negative binomial model starts with an infinite theta. */
export function findFamily(keys: {
	readonly family: GlmFit["family"];
	readonly link?: GlmFit["link"] | undefined;
}): GlmFamily | undefined {
	switch (keys.family) {
		case "gaussian":
			return undefined;
		case "quasibinomial":
			return buildQuasiFamily(COUNT_FAMILIES.binomial);
		case "quasipoisson":
			return buildQuasiFamily(COUNT_FAMILIES.poisson);
		case "gamma":
			return buildGammaFamily(keys.link === "log");
		case "negative_binomial":
			return buildNegativeBinomial(Number.POSITIVE_INFINITY);
		default:
			return COUNT_FAMILIES[keys.family];
	}
}

function buildQuasiFamily(family: GlmFamily): GlmFamily {
	return { ...family, scale: "pearson", isWhole: () => true, saturated: () => 0 };
}

function buildGammaFamily(hasLogLink: boolean): GlmFamily {
	const shared = {
		scale: "pearson",
		isPositive: true,
		largest: Number.POSITIVE_INFINITY,
		variance: () => 1,
		isWhole: () => true,
		saturated: (y: number, weight: number) => -weight * log(y),
		profileLikelihood(deviance: number, totalWeight: number) {
			// As in R, the shape is estimated from the deviance here, and not from Pearson's statistic.
			const shape = totalWeight / deviance;
			return totalWeight * ((log(shape / (2 * Math.PI)) - 1) / 2 - stirlingError(shape));
		},
	} as const;
	if (!hasLogLink) return { ...shared, isInverse: true, link: (mean) => 1 / mean, loss: inverseGammaLoss };

	const expectedLoss: Loss = (eta, y, into, maxRatio) => {
		logGammaLoss(eta, y, into, maxRatio);
		into.variance = 1;
	};
	return { ...shared, ratio: "mean", link: log, loss: logGammaLoss, expectedLoss };
}

/** Like the Poisson loss, it continues in a straight line once the outcome is `maxRatio` times its mean. */
const logGammaLoss: Loss = (eta, y, into, maxRatio) => {
	const logRatio = log(y) - eta;
	const free = exp(logRatio);
	const ratio = Math.min(free, maxRatio);
	const beyond = free > maxRatio ? logRatio - log(maxRatio) : 0;
	into.loss = ratio * (1 + beyond) - 1 - logRatio;
	into.residual = ratio - 1;
	into.variance = ratio;
};

const inverseGammaLoss: Loss = (eta, y, into, maxMean) => {
	const isInside = eta * maxMean > 1;
	const mean = 1 / eta;
	into.loss = isInside ? y * eta - 1 - log(y * eta) : Number.POSITIVE_INFINITY;
	into.residual = isInside ? mean - y : 0;
	into.variance = isInside ? mean * mean : 0;
};

/** Returns the family with the variance μ + μ² / theta, and the log link. At infinity it has the Poisson loss. */
export function buildNegativeBinomial(theta: number): GlmFamily {
	const poisson = { ...COUNT_FAMILIES.poisson, scale: "theta" } as const;
	if (theta === Number.POSITIVE_INFINITY) return poisson;

	const variance = (mean: number) => (mean * theta) / (mean + theta);
	const loss: Loss = (eta, y, into) => {
		const limited = Math.min(eta, MAX_ETA);
		const mean = exp(limited);
		const logRatio = Math.abs(y - mean) < mean / 2 ? log1p((y - mean) / mean) : log(y) - limited;
		const logShifted = logShiftedRatio(y, mean, theta);
		into.loss = (y > 0 ? y * logRatio : 0) - (y + theta) * logShifted + theta * (eta - limited);
		into.residual = ((y - mean) * theta) / (mean + theta);
		into.variance = (variance(mean) * (y + theta)) / (mean + theta);
		into.mean = mean;
	};
	return {
		...poisson,
		variance,
		loss,
		expectedLoss(eta, y, into, maxMean) {
			loss(eta, y, into, maxMean);
			into.variance = variance(into.mean!);
		},
		saturated: (y, weight) => poisson.saturated(y, weight) + weight * compareSaturated(y, theta),
	};
}

/** Returns log((y + theta) / (mean + theta)), with all its digits even if theta is large. */
export function logShiftedRatio(y: number, mean: number, theta: number): number {
	const excess = (y - mean) / (mean + theta);
	return Math.abs(excess) < 0.5 ? log1p(excess) : log((y + theta) / (mean + theta));
}

/** Returns the negative binomial log likelihood of a count whose mean is itself, minus the Poisson one. */
export function compareSaturated(y: number, theta: number): number {
	return y === 0 ? 0 : stirlingError(y + theta) - stirlingError(theta) - log1p(y / theta) / 2;
}
