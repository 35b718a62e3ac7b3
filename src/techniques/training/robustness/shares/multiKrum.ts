/**
 * Multi-Krum under MPC (Blanchard et al. 2017): the mean of the n - f vectors that are nearest to their
 * neighbors. Distances, scores and the selection stay secret-shared, and only the sum of the selected is
 * opened. With more than {@link MAX_APART} participants, secret-shared group means replace the vectors (as in
 * Karimireddy, He and Jaggi 2022).
 *
 * Field elements wrap around the modulus, so a huge vector could look close to all others. Each vector is
 * therefore checked to have length at most 1 before it is combined with another ({@link heldToLength}).
 */
import { heldToLength } from "#src/techniques/mpc/arithmetic/bounds.ts";
import { isAtLeast } from "#src/techniques/mpc/arithmetic/comparison.ts";
import { Numbers } from "#src/techniques/mpc/arithmetic/numbers.ts";
import { ranks } from "#src/techniques/mpc/arithmetic/order.ts";
import { CircuitBuilder, type Vector } from "#src/techniques/mpc/circuitBuilder.ts";
import { checked } from "./checked.ts";
import { sumMetrics } from "./metricSums.ts";
import type { SharedRule, SharedShape } from "./sharedRule.ts";

/** The maximum number of participants whose vectors are compared individually. */
export const MAX_APART = 9;
const MIN_GROUPS = 9;
const MAX_GROUPS = 13;
/** Each attacker may be in a different group, and 2 f + 3 groups tolerate f. */
export const MAX_ATTACKERS_OF_MANY = (MAX_GROUPS - 3) / 2;

/** Bits of distances that are compared: they resolve 2^-22 of a squared length of 1, or less. */
const COMPARED_BITS = 28;

const UPDATE = "update";
const SUM = "sum";

export const sharedMultiKrum: SharedRule = {
	circuits: (shape) => {
		const { parties, attackers, length } = shape;
		const circuit = new CircuitBuilder("p127", parties);
		sumMetrics(circuit, shape);
		const { vectors, factor } = grouped(circuit, validatedInputs(circuit, shape), shape);
		const scores = scoresOf(circuit, vectors, attackers, longestOf(shape) * factor);
		const chosen = isBelow(ranks(scores, vectors.length), vectors.length - attackers);
		const product = { rows: 1, inner: vectors.length, columns: length };
		circuit.output(SUM, circuit.matmul(chosen.vector, circuit.join(vectors), product));
		return [checked(circuit)];
	},
	inputs: (shape, vector) => {
		// A vector that is too long would get its honest owner blamed for cheating.
		const norm = Math.sqrt(vector.reduce((sum, value) => sum + value * value, 0));
		const scale = unitsOf(shape) / Math.max(1, norm);
		// Stochastic rounding keeps values below one unit unbiased.
		return { [UPDATE]: vector.map((value) => Math.floor(value * scale + Math.random())) };
	},
	aggregate: (shape, [opened = {}]) => {
		const { count, factor } = groupsOf(shape);
		const units = unitsOf(shape) * factor * (count - shape.attackers);
		return Float64Array.from(opened[SUM]!, (sum) => Number(sum) / units);
	},
};

/**
 * Returns the fixed-point value of 1. It is smaller with many participants, because each one's check grows
 * with the bits.
 */
function unitsOf({ sites }: SharedShape): number {
	return 2 ** (sites > MAX_APART ? 14 : 20);
}

/** The longest vector that passes the check, in those units: rounding moves each coordinate by less than 1. */
function longestOf(shape: SharedShape): number {
	return unitsOf(shape) + Math.ceil(Math.sqrt(shape.length)) + 1;
}

/** @property factor scales the groups' means to integers */
function groupsOf({ sites, attackers }: SharedShape): { readonly count: number; readonly factor: number } {
	if (sites <= MAX_APART) return { count: sites, factor: 1 };
	const count = Math.max(MIN_GROUPS, 2 * attackers + 3);
	const least = Math.floor(sites / count);
	return { count, factor: sites % count === 0 ? least : least * (least + 1) };
}

/** Returns the means of round-robin groups, all scaled by the same factor. */
function grouped(circuit: CircuitBuilder, inputs: readonly Vector[], shape: SharedShape) {
	const { count, factor } = groupsOf(shape);
	const vectors = Array.from({ length: count }, (_, group) => {
		const members = inputs.filter((__, site) => site % count === group);
		return circuit.combine(members.map((member) => [member, BigInt(factor / members.length)]));
	});
	return { vectors, factor };
}

/** Returns every party's vector, released only after it passes the norm check. */
function validatedInputs(circuit: CircuitBuilder, shape: SharedShape): Vector[] {
	const largest = BigInt(longestOf(shape));
	const inputs = Array.from({ length: shape.sites }, (_, party) => {
		return new Numbers(circuit, circuit.input(party, UPDATE, shape.length), 0, { least: -largest, largest });
	});
	return heldToLength(inputs).map(({ vector }) => vector);
}

/**
 * Each vector's sum of squared distances to its n - f - 2 nearest others.
 * @param longest bound on the vectors' Euclidean lengths
 */
function scoresOf(
	circuit: CircuitBuilder,
	vectors: readonly Vector[],
	attackers: number,
	longest: number,
): Numbers {
	const count = vectors.length;
	const places = vectors.map((_, i) => i);
	const pairs = places.flatMap((i) => places.slice(0, i).map((j) => [j, i] as const));
	const shape = { rows: 1, inner: vectors[0]!.length, columns: 1 };
	const largest = BigInt(2 * longest) ** 2n;
	const squares = circuit.join(
		pairs.map(([j, i]) => {
			const difference = circuit.subtract(vectors[j]!, vectors[i]!);
			return circuit.matmul(difference, difference, shape);
		}),
	);
	const distances = new Numbers(circuit, squares, 0, { least: 0n, largest })
		.asFraction(largest.toString(2).length - COMPARED_BITS)
		.withFraction(0);
	const pairOf = (i: number, j: number) => (Math.max(i, j) * (Math.max(i, j) - 1)) / 2 + Math.min(i, j);
	const toOthers = distances.at(
		places.flatMap((i) => places.flatMap((j) => (i === j ? [] : [pairOf(i, j)]))),
	);
	const nearest = isBelow(ranks(toOthers, count - 1), Math.max(1, count - attackers - 2));
	return nearest.times(toOthers).sum(count - 1);
}

function isBelow(x: Numbers, limit: number): Numbers {
	return isAtLeast(x, [BigInt(limit)])
		.negated()
		.plus(1)
		.within(0, 1);
}
