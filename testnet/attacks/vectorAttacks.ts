/**
 * Published Byzantine attacks on robust aggregation, for the testnet and benchmarks only. Nothing in node/
 * imports this file.
 *
 * The attackers collude and know every honest update of the round, which is more than a participant in secure
 * aggregation can see.
 */

import { medianOf } from "../../crypto/aggregation/orderStatistics.ts";
import { addScaled, dot } from "../../src/statistics/matrices.ts";
import { gramMatrix } from "../../src/techniques/training/robustness/gram.ts";
import {
	mean,
	norm,
	squaredDistance,
	type Vectors,
} from "../../src/techniques/training/robustness/vectors.ts";

interface AttackView {
	/** The honest participants' vectors of this round. */
	readonly honest: Vectors;
	/** The updates that the attackers would send if they were honest. */
	readonly own: Vectors;
	/** The attackers' updates on poisoned records, for attacks that poison data. */
	readonly poisoned: Vectors;
	/** The number of vectors to produce. */
	readonly attackers: number;
	/** The number of participants, including attackers. A backdoor is scaled by this factor. */
	readonly participants: number;
	/** State that the attackers keep between rounds. */
	readonly memory: { victim?: number };
	/** Returns a number in [0, 1). */
	readonly random: () => number;
	/** The previous round's aggregate, or zeros in the first round. */
	readonly previous: Float64Array;
}

/** Returns one vector for each attacker. */
export type VectorAttack = (view: AttackView) => Float64Array[];

/**
 * The shift of ALIE in standard deviations. It stays within the spread of 20 honest participants out of 25.
 */
const ALIE_DEVIATIONS = 1.5;
/** The shift from Baruch et al. for 5 attackers out of 25: the 12/20 quantile of the normal distribution. */
const SMALL_ALIE_DEVIATIONS = 0.253;
const SIGN_FLIP_FACTOR = 4;
const POWER_STEPS = 50;

/**
 * The attacks by name. Sources: Baruch 2019 (alie), Xie 2020 (inner_product), Shejwalkar 2021 (min_max),
 * Karimireddy 2022 (mimic).
 */
export const vectorAttacks = {
	/** Trains on flipped labels, but otherwise follows the protocol. */
	label_flip: ({ poisoned }) => [...poisoned],
	/** -4 times the honest mean. */
	sign_flip: (view) => each(view, () => scaledBy(mean(view.honest), -SIGN_FLIP_FACTOR)),
	/** Each attacker's own update, negated. */
	bit_flip: ({ own }) => own.map((vector) => scaledBy(vector, -1)),
	/**
	 * The two `_bare` variants follow Karimireddy et al. 2022: honest participants use momentum and attackers
	 * do not.
	 */
	bit_flip_bare: ({ own }) => own.map((vector) => scaledBy(vector, -1)),
	label_flip_bare: ({ poisoned }) => [...poisoned],
	/** The honest mean plus Gaussian noise with ten times its norm. */
	gaussian: (view) => {
		const center = mean(view.honest);
		const deviation = (10 * norm(center)) / Math.sqrt(center.length);
		return each(view, () => center.map((value) => value + deviation * normal(view.random)));
	},
	/** Mean minus 1.5 standard deviations in every coordinate: "a little is enough". */
	alie: (view) => {
		const deviations = standardDeviations(view.honest);
		return each(view, () => minus(mean(view.honest), deviations, ALIE_DEVIATIONS));
	},
	/** ALIE with 0.25 standard deviations, the paper's value for 5 attackers out of 25. */
	alie_small: (view) => {
		const deviations = standardDeviations(view.honest);
		return each(view, () => minus(mean(view.honest), deviations, SMALL_ALIE_DEVIATIONS));
	},
	/** -0.5 times the honest mean: a small step in the opposite direction. */
	inner_product: (view) => each(view, () => scaledBy(mean(view.honest), -0.5)),
	/** -0.1 times the honest mean. */
	inner_product_small: (view) => each(view, () => scaledBy(mean(view.honest), -0.1)),
	/**
	 * Moves as far from the mean as possible, while its distance to each honest vector stays within the largest
	 * distance between two honest vectors.
	 */
	min_max: (view) => {
		const center = mean(view.honest);
		const deviations = standardDeviations(view.honest);
		const factor = largestWithin(view.honest, center, deviations);
		return each(view, () => minus(center, deviations, factor));
	},
	/**
	 * Copies the same honest participant in every round: the one whose first update is most extreme along the
	 * first principal component.
	 */
	mimic: (view) => {
		view.memory.victim ??= farthestAlongLeadingDirection(view.honest);
		const victim = view.honest[view.memory.victim]!;
		return each(view, () => victim.slice());
	},
	/**
	 * Our own stronger variant of `mimic`. It copies each round's farthest outlier, so the model chases one
	 * participant after another.
	 */
	mimic_farthest: (view) => {
		const center = mean(view.honest);
		const distances = view.honest.map((vector) => squaredDistance(vector, center));
		const victim = view.honest[distances.indexOf(Math.max(...distances))]!;
		return each(view, () => victim.slice());
	},
	/** Model replacement (Bagdasaryan et al. 2020): the first attacker's backdoored update, boosted by the number of participants. */
	backdoor: ({ poisoned, own, participants }) =>
		poisoned.map((vector, i) => (i === 0 ? scaledBy(vector, participants) : own[i]!)),
	/** Uniform noise up to 100 times the largest honest coordinate, which simulates wrong masks. */
	garbage: (view) => {
		let largest = 0;
		for (const vector of view.honest)
			for (const value of vector) largest = Math.max(largest, Math.abs(value));
		return each(view, () => view.honest[0]!.map(() => 100 * largest * (2 * view.random() - 1)));
	},
	/** Skips training and resends the last aggregate, disguised with a little noise. */
	free_rider: (view) => {
		const deviation = (0.1 * norm(view.previous)) / Math.sqrt(view.previous.length);
		return each(view, () => view.previous.map((value) => value + deviation * normal(view.random)));
	},
	/** Every Sybil identity sends the same label-flipped update, scaled by three. */
	sybil: (view) => each(view, () => scaledBy(mean(view.poisoned), 3)),
	/**
	 * An adaptive attack on direction-based reputation. It matches the median honest alignment with the last
	 * aggregate, and spends the rest of its norm against the honest standard deviation.
	 */
	aligned_drift: (view) => {
		const { honest, previous } = view;
		const length = norm(previous);
		const unit = length > 0 ? scaledBy(previous, 1 / length) : previous;
		const along = medianOf(honest.map((vector) => dot(vector, unit)));
		const bound = medianOf(honest.map(norm));
		const spread = standardDeviations(honest);
		addScaled(spread, unit, -dot(spread, unit));
		const rest = Math.sqrt(Math.max(0, bound * bound - along * along)) / norm(spread);
		return each(view, () => minus(scaledBy(unit, along), spread, rest));
	},
	/** Follows the protocol. */
	none: ({ own }) => [...own],
} as const satisfies Record<string, VectorAttack>;

export type AttackName = keyof typeof vectorAttacks;

function each({ attackers }: AttackView, vector: () => Float64Array): Float64Array[] {
	return Array.from({ length: attackers }, vector);
}

function scaledBy(vector: Float64Array, factor: number): Float64Array {
	return vector.map((value) => factor * value);
}

function minus(vector: Float64Array, other: Float64Array, factor: number): Float64Array {
	const result = vector.slice();
	addScaled(result, other, -factor);
	return result;
}

function standardDeviations(vectors: Vectors): Float64Array {
	const center = mean(vectors);
	return center.map((value, i) => {
		let squares = 0;
		for (const vector of vectors) squares += (vector[i]! - value) ** 2;
		return Math.sqrt(squares / vectors.length);
	});
}

/**
 * Returns the index of the vector with the largest projection on the first principal component. Uses power
 * iteration on the Gram matrix.
 */
function farthestAlongLeadingDirection(vectors: Vectors): number {
	const center = mean(vectors);
	const { size, values } = gramMatrix(vectors.map((vector) => minus(vector, center, 1)));
	let parts = Float64Array.from({ length: size }, (_, i) => 1 + i);
	for (let step = 0; step < POWER_STEPS; step++) {
		const length = norm(parts) || 1;
		parts = parts.map((_, i) => dot(values.subarray(i * size, (i + 1) * size), parts) / length);
	}
	const sizes = Array.from(parts, Math.abs);
	return sizes.indexOf(Math.max(...sizes));
}

/**
 * Returns the largest factor with |center - factor p - x| <= the honest diameter for every honest x, by
 * solving one quadratic each.
 */
function largestWithin(honest: Vectors, center: Float64Array, perturbation: Float64Array): number {
	let diameter = 0;
	for (const one of honest)
		for (const other of honest) diameter = Math.max(diameter, squaredDistance(one, other));
	const a = dot(perturbation, perturbation);
	let factor = Number.POSITIVE_INFINITY;
	for (const vector of honest) {
		const offset = center.map((value, i) => value - vector[i]!);
		const b = dot(offset, perturbation);
		const c = dot(offset, offset) - diameter;
		factor = Math.min(factor, (b + Math.sqrt(Math.max(0, b * b - a * c))) / a);
	}
	return Number.isFinite(factor) ? factor : 0;
}

/** Box-Muller. */
function normal(random: () => number): number {
	return Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
}
