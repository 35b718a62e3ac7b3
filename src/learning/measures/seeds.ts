/** Summarizes runs with different seeds by 95% Student's t intervals. */
import { AlthingError } from "#crypto/error.ts";

export interface OverSeeds {
	readonly mean: number;
	/** The standard deviation of one run, or 0 for a single run. */
	readonly standardDeviation: number;
	readonly seeds: number;
	/** The confidence interval of the mean, or undefined for a single run. */
	readonly interval: readonly [low: number, high: number] | undefined;
}

/** @throws AlthingError `analysis.no_runs` if `values` is empty or has a non-finite value */
export function overSeeds(values: readonly number[]): OverSeeds {
	const seeds = values.length;
	if (seeds === 0 || !values.every(Number.isFinite)) {
		throw new AlthingError(
			"analysis.no_runs",
			"A mean over seeds needs at least one run, and every result must be finite.",
		);
	}
	const mean = values.reduce((sum, value) => sum + value) / seeds;
	if (seeds === 1) return { mean, standardDeviation: 0, seeds, interval: undefined };
	const standardDeviation = Math.sqrt(values.reduce((sum, one) => sum + (one - mean) ** 2, 0) / (seeds - 1));
	const reach = (student95(seeds - 1) * standardDeviation) / Math.sqrt(seeds);
	return { mean, standardDeviation, seeds, interval: [mean - reach, mean + reach] };
}

/**
 * Returns the t with P[|T| <= t] = 0.95.
 * @param freedom the degrees of freedom, an integer >= 1
 */
export function student95(freedom: number): number {
	let [low, high] = [0, Math.PI / 2];
	for (let step = 0; step < 52; step++) {
		const angle = (low + high) / 2;
		if (studentWithin(angle, freedom) < 0.95) low = angle;
		else high = angle;
	}
	return Math.sqrt(freedom) * Math.tan(high);
}

/** P[|T| <= sqrt(freedom) tan(angle)]: a finite series (Abramowitz, Stegun 26.7.3 and 26.7.4). */
function studentWithin(angle: number, freedom: number): number {
	const isOdd = freedom % 2 === 1;
	let term = Math.sin(angle) * (isOdd ? Math.cos(angle) : 1);
	let sum = 0;
	for (let k = isOdd ? 3 : 2; k <= freedom; k += 2) {
		sum += term;
		term *= (Math.cos(angle) ** 2 * (k - 1)) / k;
	}
	return isOdd ? (2 / Math.PI) * (angle + sum) : sum;
}
