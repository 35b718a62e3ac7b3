/** Tells from a noisy histogram whether a number has a long tail, which a private fit weights down. It takes no sum. */
import { clamp } from "#src/statistics/clamp.ts";
import type { Bounds } from "../formula/types.ts";

/** Half of a symmetric variable lies below its mean, 63 % of an exponential one, and 58 % of a log-normal one at σ = 0.4. */
const MAX_IMBALANCE = 0.04;
/** In standard deviations of the noise. */
const [IMBALANCE_LEVEL, MASS_LEVEL] = [1.5, 3];

export interface Histogram {
	readonly window: Bounds;
	readonly counts: Float64Array;
	/** The standard deviation of each count's noise. */
	readonly noise: number;
}

export function looksSkewed(
	{ window: [low, high], counts, noise }: Histogram,
	mean: number,
	units: number,
): boolean {
	if (hasTwoValues(counts, noise, units)) return false;

	// The side with fewer bins has less noise.
	const position = clamp((mean - low) / (high - low), 0, 1) * counts.length;
	const shares = counts.map((_, bin) => clamp(position - bin, 0, 1));
	const side = position < counts.length / 2 ? shares : shares.map((share) => 1 - share);
	const mass = side.reduce((sum, share, bin) => sum + share * counts[bin]!, 0);
	const error = noise * Math.sqrt(side.reduce((sum, share) => sum + share * share, 0));
	return Math.abs(mass - units / 2) > MAX_IMBALANCE * units + IMBALANCE_LEVEL * error;
}

/** Any effect is linear between two values, so the weights do not change it. */
function hasTwoValues(counts: Float64Array, noise: number, units: number): boolean {
	const [first, second] = [...counts.keys()].sort((a, b) => counts[b]! - counts[a]!) as [number, number];
	return (
		Math.abs(first - second) > 2 && units - counts[first]! - counts[second]! < MASS_LEVEL * Math.SQRT2 * noise
	);
}
