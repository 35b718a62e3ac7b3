/**
 * Decides whether the copies, which are independent chains, have settled. As with the split chains of Gelman et al.
 * (2013, section 11.4), it discards the early sweeps and compares two later stretches. A slow chain can look level, so
 * its autocorrelation must also show that it has forgotten its start (Schafer, 1997, section 4.4).
 */
import { meanOf } from "#src/statistics/sumOf.ts";

/** Each stretch is a third of the sweeps, and has at least this many, and this many values of all copies together. */
const [MIN_STRETCH, MIN_STRETCH_VALUES] = [2, 10];
/** The stretches' means may differ by this many standard errors, or by this many of independent draws' difference. */
const [MAX_DRIFT, MAX_CHANCE] = [0.5, 3];
/** The start's weight after t sweeps with the autocorrelation r is at most exp(-t (1 - r)). This limits it to 5 %. */
const MIN_DECAY = 3;
/** A quantity whose variance among the copies is a smaller share of its whole variance cannot matter. */
const MIN_MISSING_SHARE = 1e-3;

/** What one copy showed of one column in one sweep. */
export interface Trace {
	readonly values: readonly number[];
	/** The sampling variance that each value would have if the imputed values had been observed. */
	readonly variances: readonly number[];
}

/** @param sweeps by sweep and copy */
export function hasSettled(sweeps: readonly (readonly Trace[])[]): boolean {
	const last = sweeps.at(-1)!;
	const stretch = Math.floor(sweeps.length / 3);
	if (stretch < MIN_STRETCH || stretch * last.length < MIN_STRETCH_VALUES) return false;

	const kept = sweeps.slice(-2 * stretch);
	return last[0]!.values.every((_, at) => {
		const series = kept.map((copies) => copies.map(({ values }) => values[at]!));
		return isLevel(series, meanOf(last.map(({ variances }) => variances[at]!)), sweeps.length);
	});
}

/** @param series one quantity in both stretches, by sweep and copy */
function isLevel(series: readonly (readonly number[])[], completeVariance: number, sweeps: number): boolean {
	const stretch = series.length / 2;
	const means = series.map(meanOf);
	const between = meanOf(series.map(varianceOf));
	const whole = completeVariance + between;

	const drift = meanOf(means.slice(stretch)) - meanOf(means.slice(0, stretch));
	const chance = (2 * between) / (stretch * series[0]!.length);
	if (!(drift * drift <= Math.max(MAX_DRIFT * MAX_DRIFT * whole, MAX_CHANCE * MAX_CHANCE * chance)))
		return false;

	// The variance of a step is 2 (1 - r) times that among the copies.
	const steps = series
		.slice(1)
		.map((copies, before) => copies.map((one, copy) => one - series[before]![copy]!));
	return (
		between <= MIN_MISSING_SHARE * whole || sweeps * meanOf(steps.map(varianceOf)) >= 2 * MIN_DECAY * between
	);
}

function varianceOf(values: readonly number[]): number {
	const mean = meanOf(values);
	return values.reduce((sum, value) => sum + (value - mean) * (value - mean), 0) / (values.length - 1);
}
