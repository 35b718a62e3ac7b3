/**
 * Estimates with confidence intervals for the noise. The noise distribution is public, so this is
 * post-processing.
 */

/** The distribution of the noise, which is independent in each coordinate of a released vector. */
export interface NoiseLaw {
	readonly standardDeviation: number;
	/**
	 * The half-width of a linear combination's 95% interval, in standard deviations. For Gaussian noise it is
	 * the normal quantile. For Laplace noise it is ln(20) / sqrt(2), or more if the distribution is narrow
	 * enough for its discreteness to matter. That is the value for one coordinate, and a sum of several needs
	 * no more.
	 */
	readonly deviationsFor95: number;
	/** Returns a bound t such that P[|noise| > t] <= chance for one coordinate. */
	readonly tail: (chance: number) => number;
	/** A bound, in records, on the error that rounding to integer units adds to a coordinate of values. */
	readonly rounding: number;
	/**
	 * The allowance for each value's rounding in intervals of means and variances. Defaults to that of queries.
	 */
	readonly valueRounding?: number;
}

export interface Estimate {
	readonly value: number;
	/** Standard deviation of the noise in `value`. */
	readonly standardError: number;
	/** The 95% interval for the exact answer on these records. It covers the noise, not sampling error. */
	readonly interval: readonly [low: number, high: number];
}

/** @param standardDeviation the standard deviation of one coordinate, in records */
export function gaussianLaw(standardDeviation: number, rounding: number): NoiseLaw {
	return {
		standardDeviation,
		deviationsFor95: 1.959963984540054,
		// P[|Z| > t] <= exp(-t^2 / 2). Round up to sixteenths, because every participant computes the answer and
		// the last bits of a logarithm differ between processors.
		tail: (chance) => standardDeviation * (Math.ceil(16 * Math.sqrt(-2 * Math.log(chance))) / 16),
		rounding,
	};
}

/**
 * Describes discrete Laplace noise.
 * @param scale b of the distribution exp(-|x| / b), in integer units
 * @param units the integer units per record
 */
export function laplaceLaw(scale: number, units: number, rounding: number): NoiseLaw {
	const decay = Math.exp(-1 / scale);
	const standardDeviation = Math.sqrt(2 * decay) / -Math.expm1(-1 / scale) / units;
	// P[|X| > m] = 2 exp(-(m + 1) / b) / (1 + exp(-1 / b)) for integers m >= 0. Find the smallest m that is
	// unlikely enough.
	const tail = (chance: number) =>
		Math.max(0, Math.ceil(scale * Math.log(2 / (chance * (1 + decay)))) - 1) / units;
	return {
		standardDeviation,
		deviationsFor95: Math.max(Math.log(20) / Math.SQRT2, tail(0.05) / standardDeviation),
		tail,
		rounding,
	};
}

/**
 * Returns an estimate whose noise is a linear combination, limited by the bounds of the true answer if it has
 * any.
 */
export function linearEstimate(
	law: NoiseLaw,
	terms: { readonly value: number; readonly standardError: number; readonly rounding?: number },
	[least, largest]: readonly [number, number] = [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY],
): Estimate {
	const { value, standardError, rounding = 0 } = terms;
	const reach = law.deviationsFor95 * standardError + rounding;
	const within = (end: number) => Math.max(least, Math.min(largest, end));
	return { value, standardError, interval: [within(value - reach), within(value + reach)] };
}

/** A tolerance for sums of decimal fractions, whose rounding errors must not shift a count by one. */
const LAST_BITS = 1e-6;

/** Estimates a count of records. The ends of its interval are non-negative integers, like the true count. */
export function countEstimate(law: NoiseLaw, value: number, terms = 1): Estimate {
	const standardError = law.standardDeviation * Math.sqrt(terms);
	return { value, standardError, interval: countsWithin(value, law.deviationsFor95 * standardError) };
}

/** Returns the minimum and maximum true counts within `reach` of a noisy count. */
export function countsWithin(value: number, reach: number): [number, number] {
	const low = Math.max(0, Math.ceil(value - reach - LAST_BITS));
	const high = Math.max(0, Math.floor(value + reach + LAST_BITS));
	// If the range contains no integer, return the two around it.
	return low <= high ? [low, high] : [high, low];
}
