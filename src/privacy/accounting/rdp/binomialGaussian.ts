/**
 * The Renyi divergence of the event `binomialGaussian`, whose worst pair (P, Q) is in `binomialMixture.ts`.
 *
 * Removal. The moment E_Q[(P/Q)^a] is integrated as in `sampledGaussian.ts`, with the same step. That step
 * suffices because P/Q is a polynomial in e^(x / z) whose zeros are all negative (the factors e^(-c k^2) are a
 * multiplier sequence; Laguerre), so the integrand is analytic in the same strip.
 *
 * Addition is never larger. Write the outcome as the end of a Brownian path X, whose drift is 0 under Q and the
 * posterior mean v(t, X_t) of the shift under P. This v is nonnegative and increasing in X_t. By Girsanov's
 * theorem, E_Q[(P/Q)^b] = E[exp(b (b - 1) / 2 integral v^2 dt)] for a path with drift b v. Addition has
 * b = 1 - a, which gives the same b (b - 1) as b = a and a lower path, and hence a smaller v.
 */
import { type BinomialParameters, binomialMixture, type Mixture, mixtureLoss } from "../binomialMixture.ts";
import { log1pExp, logAdd, logBregman, logExpm1 } from "./mechanisms.ts";
import { integrationStep, MIN_INTEGRATED_MULTIPLIER, TAIL } from "./sampledGaussian.ts";

/** Points are skipped where the integrand is proven to be below e^-60 of its maximum. */
const NEGLIGIBLE = 60;
/** Smaller terms underflow. */
const MIN_LOG = -750;
/** Ranges of at most this many steps are not subdivided. */
const SHORT_RANGE = 8;

/** Returns the divergence in both directions at each of `orders` (> 1). */
export function binomialGaussianRdp(parameters: BinomialParameters, orders: readonly number[]): Float64Array {
	const mixture = binomialMixture(parameters);
	if (parameters.noiseMultiplier < MIN_INTEGRATED_MULTIPLIER)
		return Float64Array.from(orders, (order) => revealedMoment(mixture, order) / (order - 1));
	const step = integrationStep(parameters.noiseMultiplier);
	const losses = new Map<number, number>();
	const lossAt = (point: number): number =>
		losses.getOrInsertComputed(point, () => preciseLoss(mixture, point * step));
	const grid = { step, lossAt, largestMean: mixture.means.at(-1)! };
	return Float64Array.from(orders, (order) => integratedMoment(grid, order) / (order - 1));
}

/** Bounds the log-moment by that of a mechanism that also reveals how often the person was sampled. */
function revealedMoment({ means, logWeights }: Mixture, order: number): number {
	if (order * order * means.at(-1)! ** 2 === Number.POSITIVE_INFINITY) return Number.POSITIVE_INFINITY;
	const excess = means.reduce(
		(sum, mean, k) => logAdd(sum, logWeights[k]! + logExpm1((order * (order - 1) * mean * mean) / 2)),
		Number.NEGATIVE_INFINITY,
	);
	return log1pExp(excess);
}

/** Returns the loss with full relative precision near 0, where rare sampling puts most of the mass. */
function preciseLoss(mixture: Mixture, x: number): number {
	const { loss } = mixtureLoss(mixture, x);
	if (Math.abs(loss) > 0.5) return loss;
	const { means, logWeights } = mixture;
	let excess = 0;
	for (let k = 1; k < means.length; k++) {
		const exponent = means[k]! * (x - means[k]! / 2);
		excess +=
			exponent > 40 ? Math.exp(logWeights[k]! + exponent) : Math.exp(logWeights[k]!) * Math.expm1(exponent);
	}
	return Math.log1p(excess);
}

interface LossGrid {
	readonly step: number;
	/** The loss at the outcome point x step. */
	readonly lossAt: (point: number) => number;
	readonly largestMean: number;
}

/**
 * Returns log E_Q[(P/Q)^order] by the trapezoidal rule. The integrand has up to s + 1 narrow peaks in a range
 * that grows with the order, so branch and bound finds the points that matter.
 */
function integratedMoment({ step, lossAt, largestMean }: LossGrid, order: number): number {
	let [largest, sum] = [MIN_LOG, 0];
	const addPoints = (from: number, to: number): void => {
		for (let point = from; point < to; point++) {
			const value = logBregman(lossAt(point), order) - (point * step) ** 2 / 2;
			sum = value > largest ? sum * Math.exp(largest - value) + 1 : sum + Math.exp(value - largest);
			largest = Math.max(largest, value);
		}
	};
	// The loss is convex, so it lies below its chord.
	const ceilingOf = (from: number, to: number): number => {
		const slope = (order * (lossAt(to) - lossAt(from))) / ((to - from) * step);
		const peak = Math.max(from * step, Math.min(to * step, slope));
		return order * lossAt(from) + slope * (peak - from * step) - (peak * peak) / 2;
	};
	const search = (from: number, to: number, ceiling: number): void => {
		if (ceiling < largest - NEGLIGIBLE) return;
		if (to - from <= SHORT_RANGE) {
			addPoints(from, to);
			return;
		}
		const middle = (from + to) / 2;
		const [left, right] = [ceilingOf(from, middle), ceilingOf(middle, to)];
		if (left >= right) search(from, middle, left);
		search(middle, to, right);
		if (left < right) search(from, middle, left);
	};
	const central = Math.ceil(TAIL / step);
	addPoints(-central, central);
	// A power of two, so that all orders share the points at which ranges are halved.
	const length = 2 ** Math.ceil(Math.log2((order * largestMean) / step + 1));
	search(central, central + length, Number.POSITIVE_INFINITY);
	return log1pExp(largest + Math.log((sum * step) / Math.sqrt(2 * Math.PI)));
}
