/**
 * A privacy filter for fully adaptive composition, where each mechanism's parameters may depend on earlier
 * outputs.
 *
 * The best RDP order depends on those parameters, so it cannot be chosen after the fact. Instead, the filter
 * mixes all orders with weights w_i that are fixed in advance.
 *
 * Theorem. Let R_t(a) be the sum of the RDP curves of the first t adaptively chosen mechanisms. Fix weights
 * w_i >= 0 that sum to 1, and run mechanism t only if
 *
 *     (1 - e^(epsilon - L))+ <= delta sum_i w_i e^((a_i - 1) (L - R_t(a_i)))   for every real L   (*)
 *
 * Then the outputs are jointly (epsilon, delta)-DP.
 *
 * Proof. Let P and Q be the output distributions on neighboring datasets, and L_t the log-likelihood ratio of
 * the first t outputs under P. Define W_t = sum_i w_i e^((a_i - 1) (L_t - R_t(a_i))), so W_0 = 1. The past
 * determines the parameters of mechanism t, and thus its curve r. Its privacy loss l satisfies
 * E_P[e^((a-1) l)] = E_Q[(P/Q)^a] <= e^((a-1) r(a)), so each term of W is multiplied by a variable of
 * conditional mean at most 1. Hence W is a nonnegative supermartingale, and E_P[W_T] <= 1 at any stopping
 * time T. By (*), E_P[(1 - e^(epsilon - L_T))+] <= delta E_P[W_T] <= delta. The left side is the hockey-stick
 * divergence of P from Q. The curves also bound the opposite direction. QED.
 *
 * A single order with weight 1 gives the filter of Feldman and Zrnic (2021). The method of mixtures follows
 * Whitehouse, Ramdas, Rogers and Wu (2023).
 */
import { AlthingError } from "#crypto/error.ts";
import { RDP_ORDERS, type RdpCurve, requireDelta } from "./rdp.ts";

/**
 * The shape of the weights. `peaked` favors the orders that are best when the limits are exhausted. `broad`
 * adds weight to higher orders, which are best when little has been spent.
 */
export type FilterWeights = "peaked" | "broad";

export interface FilterLimits {
	/** > 0. */
	readonly epsilonLimit: number;
	/** In (0, 1). Includes the slack that is charged directly to delta. */
	readonly deltaLimit: number;
	/** Defaults to `peaked`. Like the limits, it must be fixed before the first charge. */
	readonly weights?: FilterWeights | undefined;
}

/** The fraction of delta reserved for slack. The proof requires that it is fixed in advance. */
export const SLACK_SHARE = 2 ** -10;

/**
 * The weights as a function of log(order - 1): the standard deviations below and above the center, and a
 * floor.
 */
const WIDTH_BELOW = 0.5;
const WIDTH_ABOVE = 0.1;
const WEIGHT_ANYWHERE = 0.002;
/** `broad` adds a density of this constant divided by b at each order b + 1 above the center. */
const BROAD_WEIGHT = 1.2;

/**
 * The number of refinements of the bound. Each iterate is a valid bound, and more gain nothing measurable.
 */
const REFINEMENTS = 6;

/** The linear bound needs more refinements, because it starts further from the optimum. */
const LINEAR_REFINEMENTS = 30;

/** The stopping rule of one account. Its only state is its limits and weights. */
export class RdpFilter {
	readonly epsilonLimit: number;
	/** The maximum total slack that may be charged directly to delta. */
	readonly slackLimit: number;
	/** The weights w_i over {@link RDP_ORDERS}, which sum to 1. */
	readonly weights: Float64Array;
	readonly #logInverseDelta: number;
	readonly #logWeights: Float64Array;

	/** @throws AlthingError `privacy.bad_target`, `privacy.bad_delta` for limits out of range */
	constructor({ epsilonLimit, deltaLimit, weights = "peaked" }: FilterLimits) {
		if (!(epsilonLimit > 0 && epsilonLimit < Number.POSITIVE_INFINITY)) {
			throw new AlthingError(
				"privacy.bad_target",
				`The limit on epsilon must be positive and finite, not ${epsilonLimit}.`,
			);
		}
		requireDelta(deltaLimit);
		this.epsilonLimit = epsilonLimit;
		this.slackLimit = deltaLimit * SLACK_SHARE;
		this.#logInverseDelta = -Math.log(deltaLimit * (1 - SLACK_SHARE));
		const center = centerFor(epsilonLimit, this.#logInverseDelta);
		this.weights = weights === "peaked" ? peakedWeights(center) : broadWeights(center);
		this.#logWeights = this.weights.map(Math.log);
	}

	/**
	 * Whether `addition` may run after `spent`. The curve `spent` must include everything that was released.
	 * @param slackDelta the total slack, including that of the addition
	 */
	fits(spent: RdpCurve, addition: RdpCurve, slackDelta = 0): boolean {
		if (!(slackDelta <= this.slackLimit)) return false;
		const total = spent.map((value, i) => value + addition[i]!);
		return this.epsilonOf(total) <= this.epsilonLimit;
	}

	/** Returns the smallest epsilon limit at which a filter with these weights admits `spent`. */
	epsilonOf(spent: RdpCurve): number {
		if (spent.every((value) => value === 0)) return 0;
		// For any shares p_i that sum to 1, the weighted AM-GM inequality bounds the sum in (*) from below by
		// prod_i (c_i / p_i)^(p_i) e^(b x), with b = sum_i p_i (a_i - 1) and x = L - epsilon. The worst x for
		// this single term is log(1 + 1/b). Start from the best single order.
		let mean = Number.NaN;
		let epsilon = Number.POSITIVE_INFINITY;
		for (let i = 0; i < RDP_ORDERS.length; i++) {
			const b = RDP_ORDERS[i]! - 1;
			const candidate = spent[i]! + (this.#logInverseDelta + logWorst(b) - this.#logWeights[i]!) / b;
			if (candidate < epsilon) {
				epsilon = candidate;
				mean = b;
			}
		}
		const exponents = new Float64Array(RDP_ORDERS.length);
		for (let round = 0; round < REFINEMENTS && epsilon < Number.POSITIVE_INFINITY; round++) {
			const x = Math.log1p(1 / mean);
			let largest = Number.NEGATIVE_INFINITY;
			for (let i = 0; i < exponents.length; i++) {
				const exponent = this.#logWeights[i]! + (RDP_ORDERS[i]! - 1) * (epsilon - spent[i]! + x);
				exponents[i] = exponent;
				if (exponent > largest) largest = exponent;
			}
			let sum = 0;
			let weighted = 0;
			let information = 0;
			for (let i = 0; i < exponents.length; i++) {
				const b = RDP_ORDERS[i]! - 1;
				const share = Math.exp(exponents[i]! - largest);
				if (share === 0) continue;
				sum += share;
				weighted += share * b;
				information += share * (exponents[i]! - largest - this.#logWeights[i]! + b * spent[i]!);
			}
			mean = weighted / sum;
			const refined = (this.#logInverseDelta + logWorst(mean) + information / sum - Math.log(sum)) / mean;
			if (!(refined < epsilon)) break;
			epsilon = refined;
		}
		return Math.max(0, epsilon);
	}

	/**
	 * Returns an additive bound: for any curve, {@link epsilonOf} is at most constant + sum_i slopes_i curve_i.
	 * The bound is nearly tight close to `near`. With fixed shares p_i, the AM-GM bound above is linear in the
	 * curve.
	 * @param near a curve that is not all zero
	 */
	linearBound(near: RdpCurve): { readonly constant: number; readonly slopes: Float64Array } {
		const epsilon = this.epsilonOf(near);
		let mean = this.weights.reduce((sum, weight, i) => sum + weight * (RDP_ORDERS[i]! - 1), 0);
		let shares = this.weights;
		for (let round = 0; round < LINEAR_REFINEMENTS; round++) {
			const x = Math.log1p(1 / mean);
			const exponents = this.#logWeights.map(
				(logWeight, i) => logWeight + (RDP_ORDERS[i]! - 1) * (epsilon - near[i]! + x),
			);
			const largest = exponents.reduce((most, value) => Math.max(most, value), Number.NEGATIVE_INFINITY);
			const terms = exponents.map((exponent) => Math.exp(exponent - largest));
			const sum = terms.reduce((total, term) => total + term, 0);
			shares = terms.map((term) => term / sum);
			mean = shares.reduce((total, share, i) => total + share * (RDP_ORDERS[i]! - 1), 0);
		}
		const information = shares.reduce(
			(total, share, i) => (share === 0 ? total : total + share * (Math.log(share) - this.#logWeights[i]!)),
			0,
		);
		return {
			constant: (this.#logInverseDelta + logWorst(mean) + information) / mean,
			slopes: shares.map((share, i) => (share * (RDP_ORDERS[i]! - 1)) / mean),
		};
	}
}

/** Returns the logarithm of the maximum of (1 - e^-x) e^(-b x) over x > 0, which is b^b / (1 + b)^(1 + b). */
function logWorst(b: number): number {
	return -b * Math.log1p(1 / b) - Math.log1p(b);
}

/** Returns b such that b + 1 is the best order for Gaussian noise that exhausts the limits. */
function centerFor(epsilon: number, logInverseDelta: number): number {
	let center = 1;
	let largestRho = Number.NEGATIVE_INFINITY;
	for (const order of RDP_ORDERS) {
		const b = order - 1;
		const rho = (epsilon - (logInverseDelta + logWorst(b)) / b) / order;
		if (rho > largestRho) {
			largestRho = rho;
			center = b;
		}
	}
	return center;
}

/**
 * Returns weights that peak at the center, extend to the somewhat lower orders that suit subsampled noise,
 * and are small elsewhere. Any weights are valid. These cost a median of 3% of epsilon on typical training
 * runs that exhaust the limits.
 */
function peakedWeights(center: number): Float64Array {
	return normalized(
		Float64Array.from(RDP_ORDERS, (order, i) => {
			const b = order - 1;
			const distance = Math.log(b / center) / (b < center ? WIDTH_BELOW : WIDTH_ABOVE);
			return spacingAt(i) * (Math.exp((-distance * distance) / 2) + WEIGHT_ANYWHERE);
		}),
	);
}

/**
 * Returns weights that also suit small charges, whose best order is above the center. A weight w costs
 * log(1 / w) / b, so low orders need more of it. Under a limit of 10, a job of epsilon 1 then counts as 1.5
 * instead of 1.9, and a full account admits 2 to 3% less. The loss is smaller under small limits, whose
 * center is high.
 */
function broadWeights(center: number): Float64Array {
	return normalized(
		peakedWeights(center).map((weight, i) => {
			const b = RDP_ORDERS[i]! - 1;
			return b < center ? weight : weight + (spacingAt(i) * BROAD_WEIGHT) / b;
		}),
	);
}

/** Returns the distance from order i to the next, in log(order - 1). */
function spacingAt(i: number): number {
	const order = RDP_ORDERS[i]!;
	return Math.log(((RDP_ORDERS[i + 1] ?? order * 1.25) - 1) / (order - 1));
}

function normalized(weights: Float64Array): Float64Array {
	const total = weights.reduce((sum, weight) => sum + weight, 0);
	return weights.map((weight) => weight / total);
}
