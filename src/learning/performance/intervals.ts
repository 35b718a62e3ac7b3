/** Turns an estimate and its variance into a 95% interval, on a scale that suits the estimate's range. */
import { exp, log } from "../../statistics/elementary.ts";
import { Z_95 } from "../measures/shares.ts";
import type { Estimate } from "./report.ts";

export interface Measured {
	readonly value: number;
	readonly variance: number;
}

/** Below this, a variance is rounding error. */
const MIN_VARIANCE = 1e-24;

export function toLogit(probability: number): number {
	return log(probability / (1 - probability));
}

export function fromLogit(logit: number): number {
	return 1 / (1 + exp(-logit));
}

export function buildWaldInterval({ value, variance }: Measured): Estimate {
	const standardError = Math.sqrt(variance);
	const reach = Z_95 * standardError;
	return { value, interval: [value - reach, value + reach], standardError };
}

/** Returns the Wald interval of the logarithm, for a measure that cannot be negative. */
export function buildLogInterval({ value, variance }: Measured): Estimate {
	const standardError = Math.sqrt(variance);
	const factor = value > 0 ? exp((Z_95 * standardError) / value) : 1;
	return { value, interval: [value / factor, value * factor], standardError };
}

/**
 * Returns Wilson's interval for a proportion. The sample size is the effective one that the variance implies (Kish 1965),
 * which for independent rows is their number.
 * @param size the sample size to use if the variance says nothing, as when the proportion is 0 or 1
 */
export function buildWilsonInterval(measured: Measured, size: number): Estimate {
	const { value, variance } = measured;
	return buildWilsonIntervalOfSize(
		measured,
		isDegenerate(measured) ? size : (value * (1 - value)) / variance,
	);
}

export function buildWilsonIntervalOfSize({ value, variance }: Measured, size: number): Estimate {
	const share = Math.max(0, Math.min(1, value));
	const added = (Z_95 * Z_95) / size;
	const center = (share + added / 2) / (1 + added);
	const reach = Math.sqrt(added * share * (1 - share) + (added * added) / 4) / (1 + added);
	return {
		value: share,
		interval: [share > 0 ? center - reach : 0, share < 1 ? center + reach : 1],
		standardError: Math.sqrt(variance),
	};
}

/** Returns the Wald interval of the logit. @param size as for {@link buildWilsonInterval} */
export function buildLogitInterval(measured: Measured, size: number): Estimate {
	if (isDegenerate(measured)) return buildWilsonIntervalOfSize(measured, size);
	const { value, variance } = measured;
	const standardError = Math.sqrt(variance);
	const reach = (Z_95 * standardError) / (value * (1 - value));
	const logit = toLogit(value);
	return { value, interval: [fromLogit(logit - reach), fromLogit(logit + reach)], standardError };
}

/**
 * Returns the interval of a risk from the Wald interval of log(-log(1 - risk)) (Kalbfleisch and Prentice 1980).
 * @param size as for {@link buildWilsonInterval}
 */
export function buildLogLogInterval(measured: Measured, size: number): Estimate {
	if (isDegenerate(measured)) return buildWilsonIntervalOfSize(measured, size);
	const { value, variance } = measured;
	const standardError = Math.sqrt(variance);
	const hazard = -log(1 - value);
	const factor = exp((Z_95 * standardError) / ((1 - value) * hazard));
	return { value, interval: [1 - exp(-hazard / factor), 1 - exp(-hazard * factor)], standardError };
}

function isDegenerate({ value, variance }: Measured): boolean {
	return !(value > 0 && value < 1 && variance > MIN_VARIANCE);
}
