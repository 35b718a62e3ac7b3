/**
 * Proportions and means, with confidence intervals that cover both sampling error and differential privacy
 * noise.
 */
import { normalQuantile } from "../../statistics/normal.ts";
import { inQuadrature } from "./arithmetic.ts";

/** An estimate with a 95% interval for the population that the records were drawn from. */
export interface Estimated {
	readonly value: number;
	readonly interval: [low: number, high: number];
}

/** Sums over records of a value v in [0, 1]; counts where v is 0 or 1. */
export interface Share {
	/** The sum of v. */
	readonly yes: number;
	/** The sum of 1 - v. */
	readonly no: number;
	/** The sum of v (1 - v), by which the variance falls short of that of zeros and ones. */
	readonly between: number;
	/** The variance of the independent noise in each sum. */
	readonly noiseVariance: number;
	/** How far each v may have been rounded down. */
	readonly rounding?: number;
}

export const Z_95 = 1.959963984540054;
/** The reach of a one-sided 95% bound, relative to a two-sided interval's. A biased estimate misses on one side only. */
export const ONE_SIDED = 1.6448536269514722 / Z_95;

/** Whether a noisy count is significantly above zero. Ratios to smaller counts are meaningless. */
export function standsOut(count: number, noiseVariance: number): boolean {
	return count > 3 * Math.sqrt(noiseVariance);
}

/** The records of both. */
export function pooled(a: Share, b: Share): Share {
	return {
		yes: a.yes + b.yes,
		no: a.no + b.no,
		between: a.between + b.between,
		noiseVariance: a.noiseVariance + b.noiseVariance,
	};
}

/** The share of 1 - v. */
export function complement(share: Share): Share {
	return { ...share, yes: share.no, no: share.yes };
}

/**
 * The mean of v, and all p for which `yes - p n` is within z standard deviations of 0. For exact counts that is
 * Wilson's interval; for noise alone it is Fieller's.
 * @returns undefined where there are no records, or too few for the noise
 */
export function estimated(share: Share, z = Z_95): Estimated | undefined {
	if (!standsOut(share.yes + share.no, 2 * share.noiseVariance)) return undefined;
	const yes = Math.max(0, share.yes);
	const records = yes + Math.max(0, share.no);
	const value = yes / records;
	const sampling = z * z * records * dispersion(share, records, value);
	const noise = z * z * share.noiseVariance;
	// (yes - p n)^2 <= sampling p (1 - p) + noise (p^2 + (1 - p)^2), as a p^2 - 2 b p + c <= 0.
	const a = records * records + sampling - 2 * noise;
	const b = yes * records + sampling / 2 - noise;
	if (a <= 0) return { value, interval: [0, 1] };
	const reach = Math.sqrt(Math.max(0, b * b - a * (yes * yes - noise)));
	return withinUnit(value, (b - reach) / a, (b + reach) / a + (share.rounding ?? 0));
}

/**
 * Returns an upper bound on the variance of v divided by p (1 - p). It adds one record at the extremes,
 * because a few records may agree by chance.
 */
function dispersion({ between, noiseVariance }: Share, records: number, mean: number): number {
	const certain = between - Z_95 * Math.sqrt(noiseVariance);
	const most = records * mean * (1 - mean);
	if (certain <= 0 || most === 0) return 1;
	return (records * Math.max(0, 1 - certain / most) + 1) / (records + 1);
}

export function withinUnit(value: number, low: number, high: number): Estimated {
	const clamped = (x: number) => Math.max(0, Math.min(1, x));
	return { value: clamped(value), interval: [clamped(Math.min(low, value)), clamped(Math.max(high, value))] };
}

/** @param rising an increasing function */
export function mapped(
	estimate: Estimated | undefined,
	rising: (x: number) => number,
): Estimated | undefined {
	if (estimate === undefined) return undefined;
	const [low, high] = estimate.interval;
	return { value: rising(estimate.value), interval: [rising(low), rising(high)] };
}

export const reachBelow = ({ value, interval }: Estimated) => value - interval[0];
export const reachAbove = ({ value, interval }: Estimated) => interval[1] - value;

/** Widens the interval of a measure in [0, 1] for a bias of at most this size, in either direction. */
export function withBias(estimate: Estimated, bias: number): Estimated {
	const { value } = estimate;
	const widened = (reach: number) => Math.max(reach, bias + ONE_SIDED * reach);
	return withinUnit(value, value - widened(reachBelow(estimate)), value + widened(reachAbove(estimate)));
}

/**
 * Returns the largest difference between proportions of disjoint groups. Sampling error alone makes it
 * positive, so the interval combines Newcombe intervals for all pairs with a Bonferroni correction. It starts
 * at 0 unless a gap is significant.
 * @returns undefined unless at least two proportions can be estimated; the others are ignored
 */
export function gap(shares: readonly Share[]): Estimated | undefined {
	const known = shares.filter((share) => estimated(share) !== undefined);
	if (known.length < 2) return undefined;
	const z = pairwiseQuantile(known.length);
	const { value, interval } = largestDifference(known.map((share) => estimated(share, z)!));
	return withinUnit(value, ...interval);
}

/** Like {@link gap}, for any measure. It stretches the 95% intervals as if they were normal. */
export function gapAmong(estimates: readonly (Estimated | undefined)[]): Estimated | undefined {
	const known = estimates.filter((one) => one !== undefined);
	if (known.length < 2) return undefined;
	const factor = pairwiseQuantile(known.length) / Z_95;
	return largestDifference(known.map((one) => mapped(one, (end) => one.value + factor * (end - one.value))!));
}

function pairwiseQuantile(count: number): number {
	return -normalQuantile(0.05 / (count * (count - 1)));
}

function largestDifference(estimates: readonly Estimated[]): Estimated {
	let [value, low, high] = [0, 0, 0];
	for (const one of estimates) {
		for (const other of estimates) {
			if (one === other) continue;
			const difference = one.value - other.value;
			value = Math.max(value, difference);
			low = Math.max(low, difference - Math.hypot(reachBelow(one), reachAbove(other)));
			high = Math.max(high, difference + Math.hypot(reachAbove(one), reachBelow(other)));
		}
	}
	return { value, interval: [low, high] };
}

/**
 * Returns the mean over classes of a measure in [0, 1]. A misclassification affects two classes, which may
 * double the variance.
 * @param isNoised if set, a class without an estimate may have any value; otherwise it has no records and is
 *   omitted
 */
export function meanOverClasses(
	all: readonly (Estimated | undefined)[],
	isNoised: boolean,
): Estimated | undefined {
	const known = all.filter((one) => one !== undefined);
	const unknown = isNoised ? all.length - known.length : 0;
	if (known.length <= unknown) return undefined;
	if (all.length === 1) return known[0];
	const sum = known.reduce((total, { value }) => total + value, 0);
	const reach = (side: typeof reachBelow) => Math.SQRT2 * inQuadrature(...known.map(side));
	const classes = known.length + unknown;
	return withinUnit(
		sum / known.length,
		(sum - reach(reachBelow)) / classes,
		(sum + reach(reachAbove) + unknown) / classes,
	);
}
