/**
 * A histogram of scores that is released as leaky running sums: s_j = count_j + rho s_(j-1). This is a matrix mechanism (Li
 * et al. 2010) whose columns have unit norm, so its sensitivity is that of the plain histogram. But the noise in a smooth
 * function of the score, such as the AUC, does not grow with the number of knots. A running sum fades by a factor of e
 * over about 1.5 in log-odds.
 */

import { GAIN, RHO } from "#src/privacy/kernel/cells.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { dot, squared } from "../arithmetic.ts";

/** Sums in records, each with independent noise of one variance. */
export interface NoisySums {
	readonly sums: readonly number[];
	readonly noiseVariance: number;
}

/** A number with Gaussian noise. */
export interface Noisy {
	readonly value: number;
	readonly variance: number;
}

/** A noisy sum over the records of a function of the knot. */
export interface Measurement extends Noisy {
	/** The function's values at all knots. */
	readonly terms: readonly number[];
}

/** What a measurement has taken from the noise of the running sums. */
interface Correction {
	/** Its covariance with each running sum. */
	readonly covariances: readonly number[];
	/** The variance of its difference from the earlier estimate. */
	readonly variance: number;
}

/** The least-squares estimate of a histogram, given that it is empty outside a range of knots. */
export class ScoreHistogram {
	/** One for each knot of the range. With noise, they may be negative. */
	readonly counts: readonly number[];
	readonly total: Noisy;
	/** The variances of the running sums, which are independent. */
	readonly #variances: readonly number[];
	/** The coefficients of the running sums in the total. */
	readonly #inTotal: readonly number[];
	/** The variance of the difference between that total and the known one. */
	readonly #disagreement: number;
	readonly #corrections: Correction[] = [];

	/**
	 * @param released running sums or, without noise, counts
	 * @param known a measurement of the total, with independent noise
	 * @param further other measurements with independent noise. They require `known`
	 */
	constructor(
		released: NoisySums,
		[first, end]: readonly [number, number],
		known?: Noisy,
		further: readonly Measurement[] = [],
	) {
		const { sums, noiseVariance } = released;
		const running = [
			...sums.slice(first, end - 1).map((value) => value / GAIN),
			fadingFrom(sums.slice(end - 1)),
		];
		this.#variances = running.map((_, i) => noiseVariance / (i === running.length - 1 ? 1 : GAIN * GAIN));
		this.#inTotal = coefficientsOf(running.map(() => 1));
		this.#disagreement = this.#covariance(this.#inTotal, this.#inTotal) + (known?.variance ?? Infinity);

		const excess = (known?.value ?? 0) - sumOf(running.map((value, i) => value * this.#inTotal[i]!));
		const fitted = running.map(
			(value, i) => value + (this.#variances[i]! * this.#inTotal[i]! * excess) / this.#disagreement,
		);
		for (const one of noiseVariance === 0 ? [] : further)
			this.#correct(fitted, { ...one, terms: one.terms.slice(first, end) });
		this.counts =
			noiseVariance === 0
				? sums.slice(first, end)
				: fitted.map((value, i) => value - RHO * (fitted[i - 1] ?? 0));
		this.total = { value: sumOf(this.counts), variance: this.noiseIn(running.map(() => 1)) };
	}

	/** Returns the sum over the records of a function of the knot. */
	over(terms: readonly number[]): number {
		return dot(this.counts, terms);
	}

	/** Returns the variance of the noise in {@link over}. */
	noiseIn(terms: readonly number[]): number {
		const own = coefficientsOf(terms);
		const shared = this.#covariance(own, this.#inTotal);
		const ofTotal = shared === 0 ? 0 : (shared * shared) / this.#disagreement;
		const ofFurther = this.#corrections.map(
			({ covariances, variance }) => squared(dot(own, covariances)) / variance,
		);
		return Math.max(0, this.#covariance(own, own) - ofTotal - sumOf(ofFurther));
	}

	/** Returns the share of the records below each knot, with half of those at it. */
	midRanks(): number[] {
		let upTo = 0;
		return this.counts.map((count) => {
			upTo += count;
			return (upTo - count / 2) / this.total.value;
		});
	}

	/** Updates the running sums with one more measurement, as a Kalman filter does. */
	#correct(running: number[], { terms, value, variance }: Measurement): void {
		const own = coefficientsOf(terms);
		const ofTotal = this.#covariance(own, this.#inTotal) / this.#disagreement;
		const covariances = this.#corrections.reduce(
			(left, earlier) => {
				const factor = dot(own, earlier.covariances) / earlier.variance;
				return left.map((covariance, i) => covariance - factor * earlier.covariances[i]!);
			},
			this.#variances.map((noise, i) => noise * (own[i]! - ofTotal * this.#inTotal[i]!)),
		);
		const correction = { covariances, variance: dot(own, covariances) + variance };
		const step = (value - dot(own, running)) / correction.variance;
		for (const [i, covariance] of covariances.entries()) running[i]! += step * covariance;
		this.#corrections.push(correction);
	}

	#covariance(a: readonly number[], b: readonly number[]): number {
		const variances = this.#variances;
		let total = 0;
		for (let i = 0; i < variances.length; i++) total += variances[i]! * a[i]! * b[i]!;
		return total;
	}
}

/** Returns the coefficients of the running sums in a sum over the counts. */
function coefficientsOf(terms: readonly number[]): number[] {
	return terms.map((term, i) => term - RHO * (i + 1 < terms.length ? terms[i + 1]! : 0));
}

/** Estimates a running sum from the released ones at and above its knot, in which it only fades. */
function fadingFrom(released: readonly number[]): number {
	return released.slice(0, -1).reduceRight((later, value) => GAIN * value + RHO * later, released.at(-1)!);
}
