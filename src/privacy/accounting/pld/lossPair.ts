/**
 * The dominating pairs (P, Q) of unsampled mechanisms, described by their privacy loss log(P/Q). This form
 * suffices to discretize them and to derive their Poisson-subsampled pairs. README.md cites the theorem for
 * each pair.
 */
import { AlthingError } from "#crypto/error.ts";
import { normalQuantileOfLogTail, normalTails } from "#src/statistics/normal.ts";
import type { MechanismEvent } from "../events.ts";

/** The masses of the continuous part below and above a loss, each with full relative precision. */
export interface Tails {
	pBelow: number;
	pAbove: number;
	qBelow: number;
	qAbove: number;
}

/** Returns zeroed tails to write into. */
export function noTails(): Tails {
	return { pBelow: 0, pAbove: 0, qBelow: 0, qAbove: 0 };
}

/** Point masses by ascending loss, with p = e^loss q. */
export interface Atoms {
	readonly loss: Float64Array;
	readonly p: Float64Array;
	readonly q: Float64Array;
}

export interface LossPair {
	/** Whether negating the loss swaps P and Q, so that both directions are the same. */
	readonly symmetric: boolean;
	readonly atoms: Atoms | undefined;
	/** The continuous part; undefined for a discrete mechanism. */
	readonly continuous:
		| {
				/** Writes the tails at a loss (any real number or -Infinity). */
				tails(loss: number, into: Tails): void;
				/** Returns the range of losses that holds all but e^logTail of the continuous part at each end. */
				range(logTail: number): { readonly lowest: number; readonly highest: number };
		  }
		| undefined;
	/** The spacing of the atoms, if they form a lattice. */
	readonly spacing: number | undefined;
}

/** Gaussian noise of standard deviation `multiplier`, mean 1 against mean 0. */
export function gaussianPair(multiplier: number): LossPair {
	const variance = multiplier * multiplier;
	const sides = new Float64Array(2);
	return {
		symmetric: true,
		atoms: undefined,
		spacing: undefined,
		continuous: {
			tails(loss, into) {
				// L(x) = (x - 1/2) / z^2.
				const underQ = loss * multiplier + 0.5 / multiplier;
				const underP = loss * multiplier - 0.5 / multiplier;
				normalTails(underP, sides);
				into.pBelow = sides[0]!;
				into.pAbove = sides[1]!;
				normalTails(underQ, sides);
				into.qBelow = sides[0]!;
				into.qAbove = sides[1]!;
			},
			range(logTail) {
				const z = normalQuantileOfLogTail(logTail);
				return { lowest: -z / multiplier - 0.5 / variance, highest: z / multiplier + 0.5 / variance };
			},
		},
	};
}

/** Laplace noise of scale b, mean 0 against mean 1: atoms at +-1/b, a continuous part between. */
function laplacePair(scale: number): LossPair {
	const epsilon = 1 / scale;
	const rest = 0.5 * Math.exp(-epsilon);
	return {
		symmetric: true,
		atoms: twoAtoms(-epsilon, rest, 0.5, epsilon, 0.5, rest),
		spacing: 2 * epsilon,
		continuous: {
			tails(loss, into) {
				// At x in (0, 1): L = (1 - 2x) / b. u = x/b and v = (1 - x)/b, both in [0, 1/b].
				const u = Math.min(epsilon, Math.max(0, 0.5 * (epsilon - loss)));
				const v = epsilon - u;
				into.pAbove = -0.5 * Math.expm1(-u);
				into.pBelow = -0.5 * Math.exp(-u) * Math.expm1(-v);
				into.qBelow = -0.5 * Math.expm1(-v);
				into.qAbove = -0.5 * Math.exp(-v) * Math.expm1(-u);
			},
			range: () => ({ lowest: -epsilon, highest: epsilon }),
		},
	};
}

/** Two outcomes (Kairouz, Oh, Viswanath 2015): dominates every (epsilon, 0)-DP mechanism. */
function purePair(epsilon: number): LossPair {
	const high = 1 / (1 + Math.exp(-epsilon));
	const low = Math.exp(-epsilon) * high;
	return discrete(twoAtoms(-epsilon, low, high, epsilon, high, low), 2 * epsilon);
}

/** k-ary randomized response between two different answers; all other outcomes have loss 0. */
function randomizedResponsePair(categories: number, noiseProbability: number): LossPair {
	const lie = noiseProbability / categories;
	const truth = 1 - noiseProbability + lie;
	const epsilon = Math.log1p(((1 - noiseProbability) * categories) / noiseProbability);
	if (epsilon === 0) {
		return discrete({ loss: Float64Array.of(0), p: Float64Array.of(1), q: Float64Array.of(1) }, 1);
	}
	const others = (categories - 2) * lie;
	return discrete(
		{
			loss: Float64Array.of(-epsilon, 0, epsilon),
			p: Float64Array.of(lie, others, truth),
			q: Float64Array.of(truth, others, lie),
		},
		epsilon,
	);
}

/** The maximum number of outcomes in a discrete pair. RDP accounting covers larger ones. */
const MAX_ATOMS = 4_000_000;

/**
 * Returns the pair of N_Z(0, sigma^2) and N_Z(sensitivity, sigma^2), with loss sensitivity
 * (sensitivity - 2x) / (2 sigma^2).
 * @throws AlthingError `privacy.unsupported_event` above `MAX_ATOMS` outcomes, at a sigma of about 50,000
 */
function discreteGaussianPair(sigma: number, sensitivity: number): LossPair {
	// The mass beyond r sigma is below e^(-r^2/2), which is less than the smallest normal double at r = 38.
	const reach = Math.ceil(38 * sigma) + 2 * sensitivity;
	requireAtoms(2 * reach + sensitivity, "discreteGaussian");
	const logWeight = (x: number): number => -(x * x) / (2 * sigma * sigma);
	let norm = 0;
	for (let x = reach; x > 0; x--) norm += 2 * Math.exp(logWeight(x));
	const logNorm = Math.log(norm + 1);
	const spacing = sensitivity / (sigma * sigma);
	const count = 2 * reach + sensitivity + 1;
	const loss = new Float64Array(count);
	const p = new Float64Array(count);
	const q = new Float64Array(count);
	for (let i = 0; i < count; i++) {
		// The loss rises as x falls, and is antisymmetric about sensitivity / 2.
		const x = reach + sensitivity - i;
		p[i] = Math.exp(logWeight(x) - logNorm);
		q[i] = Math.exp(logWeight(x - sensitivity) - logNorm);
		loss[i] = (i - (count - 1) / 2) * spacing;
	}
	return discrete({ loss, p, q }, spacing);
}

/**
 * Returns the pair of noise with P(k) proportional to e^(-|k| / scale) and its shift by the sensitivity.
 * @throws AlthingError `privacy.unsupported_event` for a sensitivity of `MAX_ATOMS` or more
 */
function discreteLaplacePair(scale: number, sensitivity: number): LossPair {
	// The loss is constant below 0 and above the sensitivity, so each of those geometric tails is one atom.
	const epsilon = sensitivity / scale;
	requireAtoms(sensitivity + 1, "discreteLaplace");
	const ratio = Math.exp(-1 / scale);
	const norm = -Math.expm1(-1 / scale) / (1 + ratio);
	const count = sensitivity + 1;
	const loss = new Float64Array(count);
	const p = new Float64Array(count);
	const q = new Float64Array(count);
	for (let i = 0; i < count; i++) {
		// x = sensitivity - i under P = noise at 0, Q = noise at the sensitivity: loss (sensitivity - 2x) / scale.
		const x = sensitivity - i;
		loss[i] = (2 * i - sensitivity) / scale;
		const end = i === 0 || i === count - 1 ? 1 / -Math.expm1(-1 / scale) : 1;
		p[i] = norm * Math.exp(-x / scale) * end;
		q[i] = norm * Math.exp(-(sensitivity - x) / scale) * end;
	}
	loss[count - 1] = epsilon;
	return discrete({ loss, p, q }, 2 / scale);
}

function requireAtoms(count: number, kind: string): void {
	if (count <= MAX_ATOMS) return;
	throw new AlthingError(
		"privacy.unsupported_event",
		`The privacy loss distribution of "${kind}" with these parameters has ${count} outcomes, more than ${MAX_ATOMS}. Use Renyi accounting.`,
		{ kind },
	);
}

function twoAtoms(l0: number, p0: number, q0: number, l1: number, p1: number, q1: number): Atoms {
	return { loss: Float64Array.of(l0, l1), p: Float64Array.of(p0, p1), q: Float64Array.of(q0, q1) };
}

function discrete(atoms: Atoms, spacing: number): LossPair {
	return { symmetric: true, atoms, continuous: undefined, spacing };
}

/**
 * Returns the event's unsampled dominating pair under add/remove adjacency, or undefined if none is known.
 */
export function lossPairOf(event: MechanismEvent): LossPair | undefined {
	switch (event.kind) {
		case "gaussian":
			return gaussianPair(event.noiseMultiplier);
		case "laplace":
			return laplacePair(event.scale);
		case "permuteAndFlip":
			return laplacePair(1 / event.epsilon);
		case "pureDp":
		case "boundedRange":
			return purePair(event.epsilon);
		case "randomizedResponse":
			return randomizedResponsePair(event.categories, event.noiseProbability);
		case "discreteGaussian":
			return discreteGaussianPair(event.sigma, event.sensitivity);
		case "discreteLaplace":
			return discreteLaplacePair(event.scale, event.sensitivity);
		default:
			return undefined;
	}
}
