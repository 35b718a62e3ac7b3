/** The GLM families with their canonical links (McCullagh and Nelder, 1989), for one record of weight 1. */
import { exp, log, log1p } from "#src/statistics/elementary.ts";
import { logGamma } from "#src/statistics/gamma.ts";

/** Is overwritten for each record. */
export interface Contribution {
	/** Half the unit deviance. */
	loss: number;
	/** Minus the derivative of the loss. With the identity, the logit or a Poisson model, it is the outcome minus its mean. */
	residual: number;
	/** The second derivative of the loss. */
	variance: number;
	/** The fitted mean. Only the negative binomial loss sets it. */
	mean?: number;
}

/** @param maxMean the Poisson loss continues in a straight line beyond this mean, so that a step too far stays finite */
export type Loss = (eta: number, y: number, into: Contribution, maxMean: number) => void;

/** Any family but the gaussian one. dispersedFamilies.ts has those with a `scale`. */
export interface GlmFamily {
	readonly loss: Loss;
	/** Present if the link is not canonical. Its `variance` is the expected second derivative. */
	readonly expectedLoss?: Loss;
	/** How the parameter of the variance is estimated. Without one, the dispersion is 1. */
	readonly scale?: "pearson" | "theta";
	readonly ratio?: "odds" | "rate" | "mean";
	readonly largest: number;
	/** Whether an outcome of 0 is out of range. */
	readonly isPositive?: true;
	/** Whether the link is 1 / mean. The loss is then infinite where the linear predictor is not positive. */
	readonly isInverse?: true;
	link(mean: number): number;
	/** Returns a record's expected information about its linear predictor, or with the inverse link about its logarithm. */
	variance(mean: number): number;
	isWhole(y: number, weight: number): boolean;
	/** Returns the weighted log likelihood of a record whose mean is its outcome. */
	saturated(y: number, weight: number): number;
	/** Returns the rest of the log likelihood, if that is not minus half the deviance. */
	profileLikelihood?(deviance: number, totalWeight: number): number;
}

/** Returns the gaussian loss for the target that `targetOf` derives from the outcome. */
export function squaredLoss(targetOf: (y: number) => number): Loss {
	return (eta, y, into) => {
		into.residual = targetOf(y) - eta;
		into.loss = into.residual ** 2 / 2;
		into.variance = 1;
	};
}

/** The weighted least-squares approximation of the Poisson loss around the outcome, from which R starts. */
export const logCountLoss: Loss = (eta, y, into) => {
	const distance = log(y + 0.1) - eta;
	into.variance = y + 0.1;
	into.residual = into.variance * distance;
	into.loss = (into.residual * distance) / 2;
};

export const COUNT_FAMILIES: Readonly<Record<"binomial" | "poisson", GlmFamily>> = {
	binomial: {
		ratio: "odds",
		largest: 1,
		link: (mean) => log(mean / (1 - mean)),
		variance: (mean) => mean * (1 - mean),
		isWhole: (y, weight) => y === 0 || y === 1 || (isNearInteger(weight) && isNearInteger(y * weight)),
		saturated: (y, weight) =>
			y === 0 || y === 1 ? 0 : logChoose(weight, y * weight) + weight * (xLogX(y) + xLogX(1 - y)),
		loss(eta, y, into) {
			const odds = exp(-Math.abs(eta));
			const rarer = odds / (1 + odds);
			const surprise = eta > 0 ? 1 - y : y;
			into.loss = log1p(odds) + surprise * Math.abs(eta) + xLogX(y) + xLogX(1 - y);
			into.residual = eta > 0 ? rarer - surprise : surprise - rarer;
			into.variance = rarer / (1 + odds);
		},
	},
	poisson: {
		ratio: "rate",
		largest: Number.POSITIVE_INFINITY,
		link: log,
		variance: (mean) => mean,
		isWhole: (y) => isNearInteger(y),
		saturated: (y, weight) => weight * (xLogX(y) - y - logGamma(y + 1)),
		loss(eta, y, into, maxMean) {
			const free = exp(eta);
			const mean = Math.min(free, maxMean);
			const beyond = free > maxMean ? eta - log(maxMean) : 0;
			const residual = y - mean;
			// log1p keeps the digits of a large count near its mean.
			const logRatio = Math.abs(residual) < mean / 2 ? log1p(residual / mean) : log(y) - eta + beyond;
			into.loss = (y > 0 ? y * logRatio : 0) - residual * (1 + beyond);
			into.residual = residual;
			into.variance = mean;
		},
	},
};

function xLogX(x: number): number {
	return x === 0 || x === 1 ? 0 : x * log(x);
}

function logChoose(trials: number, successes: number): number {
	return logGamma(trials + 1) - logGamma(successes + 1) - logGamma(trials - successes + 1);
}

/** Allows for proportions that a file rounds. R's binomial family has the same tolerance. */
function isNearInteger(value: number): boolean {
	return Math.abs(value - Math.round(value)) <= 1e-3;
}
