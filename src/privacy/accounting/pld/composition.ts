/**
 * Bounds the privacy loss distribution of a composition. Chooses a grid and refines it until the upper and
 * lower bounds are close.
 */

import { sampledLoss } from "../gaussian.ts";
import { type Answer, type BoundedPart, boundsOnGrid, type Effort, type Query } from "./composedLoss.ts";
import {
	type Direction,
	discretized,
	type Grid,
	type GridDistribution,
	type SampledPair,
} from "./discretize.ts";
import { noTails } from "./lossPair.ts";

export interface PldBounds {
	/** A proven lower bound on the mechanism's worst case. */
	readonly lower: number;
	/** A proven upper bound. */
	readonly upper: number;
}

/** A repeated step of a mechanism. A public coin may choose among its weighted pairs. */
export interface RepeatedStep {
	readonly components: readonly (SampledPair & { readonly weight: number })[];
	/** The number of repetitions. */
	readonly count: number;
}

/**
 * The first grid's spacing h, in standard deviations of a step's loss. The error is proportional to
 * h^2 / variance.
 */
const FIRST_SPACING = 0.03;
export const NODE_DENSITY = 200;
/**
 * The target relative gap between the bounds. The true value is about a third of the gap below the upper
 * bound.
 */
const TOLERANCE = 4e-4;
/** The width of the window for a nearly normal composition, in standard deviations, with a margin. */
const NORMAL_SPAN = 30;
/**
 * The minimum point limit of the first grid. The standard deviation is a poor guide when a few rare losses
 * dominate.
 */
const FIRST_POINTS = 1 << 13;
const MAX_POINTS = 1 << 20;
const MAX_REFINEMENTS = 6;
/**
 * From this refinement on, a lower bound of 0 is accepted once the upper bound's relative change is at most
 * `SETTLED`.
 */
const HOPELESS_ROUND = 3;
const SETTLED = 1e-6;
/**
 * The fraction of delta that truncating each tail may cost, for the steps and for the composition. Epsilon
 * changes by at most the same fraction.
 */
export const TAIL_SHARE = 1e-6;
/**
 * Beyond this many steps, typical losses are far smaller than the rare large ones, and a finer grid in a
 * narrower window pays off. At tiny epsilon, it cuts the upper bound's excess from 25% to 1 or 2%.
 */
const MANY_STEPS = 10_000;
const TAIL_SHARE_OF_MANY = 1e-4;
const MAX_POINTS_OF_MANY = 1 << 22;

export interface Precision {
	/**
	 * The target relative gap between the bounds (default 4e-4). A larger value is faster and equally sound.
	 */
	readonly tolerance?: number;
	/**
	 * Whether only the upper bound is needed. If a few rare, large losses make the lower bound vacuous,
	 * refinement then stops once the upper bound is stable.
	 */
	readonly upperOnly?: boolean;
}

/** Returns the bounds for add/remove adjacency, which are the maxima over both directions. */
export function composedBounds(
	pairs: readonly RepeatedStep[],
	query: Query,
	{ tolerance = TOLERANCE, upperOnly = false }: Precision = {},
): PldBounds {
	const symmetric = pairs.every(({ components }) =>
		components.every(({ pair, samplingProbability }) => pair.symmetric && samplingProbability === 1),
	);
	const removed = directionBounds(pairs, "remove", query, tolerance, 0, tolerance, upperOnly);
	if (symmetric) return removed;
	const isTight = removed.upper - removed.lower <= tolerance * removed.upper;
	if ("delta" in query && isTight && maxAddedLoss(pairs) < removed.lower) return removed;
	// Refine the other direction only while it could be the larger one.
	const added = directionBounds(pairs, "add", query, 4 * tolerance, removed.upper, tolerance, upperOnly);
	return { lower: Math.max(removed.lower, added.lower), upper: Math.max(removed.upper, added.upper) };
}

/**
 * Returns the maximum privacy loss from adding a record, which bounds epsilon in that direction. Each step
 * omits the record with probability 1 - q, so the result is Infinity if a step is not subsampled.
 */
export function maxAddedLoss(pairs: readonly RepeatedStep[]): number {
	return pairs.reduce((sum, { components, count }) => {
		const q = Math.max(...components.map(({ samplingProbability }) => samplingProbability));
		return sum - count * Math.log1p(-q);
	}, 0);
}

/**
 * Returns the bounds for one direction.
 * @param firstTolerance the target gap on the first grid
 * @param irrelevant refinement stops once the upper bound is below this value
 */
export function directionBounds(
	pairs: readonly RepeatedStep[],
	direction: Direction,
	query: Query,
	firstTolerance: number,
	irrelevant: number,
	tolerance: number,
	upperOnly: boolean,
): PldBounds {
	const copies = pairs.reduce((sum, { count }) => sum + count, 0);
	const isLong = copies > MANY_STEPS;
	const tailShare = isLong ? TAIL_SHARE_OF_MANY : TAIL_SHARE;
	// Callers that need only upper bounds, such as calibration, make many calls in a row.
	const maxPoints = isLong && !upperOnly ? MAX_POINTS_OF_MANY : MAX_POINTS;
	const scale = firstSpacing(pairs, direction);
	// The gap grows with the square of the spacing.
	let spacing = scale.spacing * Math.sqrt(firstTolerance / TOLERANCE);
	const normalPoints = Math.min(
		MAX_POINTS,
		(NORMAL_SPAN * scale.spacing * Math.sqrt(copies)) / FIRST_SPACING / spacing,
	);
	let best: PldBounds = { lower: 0, upper: "delta" in query ? Number.POSITIVE_INFINITY : 1 };
	for (let round = 0; round < MAX_REFINEMENTS; round++) {
		const density = NODE_DENSITY * Math.max(1, scale.spacing / spacing);
		const points = round === 0 ? Math.max(FIRST_POINTS, normalPoints) : maxPoints;
		const grid = { spacing, density, centers: scale.centers };
		const answer = onGrid(pairs, direction, grid, query, { maxPoints: points, tailShare });
		if ("tooLarge" in answer) {
			spacing *= answer.tooLarge / (round === 0 ? FIRST_POINTS : points);
			continue;
		}
		const before = best.upper;
		const upper = Math.min(best.upper, answer.upper);
		// A lower bound above the upper one is rounding noise from a window that was too wide.
		best = { lower: answer.lower > upper ? best.lower : Math.max(best.lower, answer.lower), upper };
		const gap = best.upper - best.lower;
		if (best.upper <= irrelevant || !(gap > tolerance * best.upper)) break;
		if (upperOnly && best.lower === 0) {
			// After halving the spacing, the remaining error is a third of the last change.
			if (round > 0 && before - best.upper <= tolerance * best.upper) break;
			if (2 * answer.size > maxPoints) break;
			spacing *= 0.5;
			continue;
		}
		// Near the maximum of a bounded loss, further refinement gains almost nothing.
		if (round >= HOPELESS_ROUND && best.lower === 0 && before - best.upper <= SETTLED * best.upper) break;
		// Without a lower bound, the gap does not indicate the error.
		const wish = Math.sqrt((0.7 * tolerance * best.upper) / gap);
		const factor = Math.max(
			Number.isFinite(wish) ? wish : 0,
			best.lower > 0 ? 1 / 64 : 1 / 8,
			answer.size / maxPoints,
		);
		if (factor > 0.95) break;
		spacing *= factor;
	}
	return best;
}

function onGrid(
	pairs: readonly RepeatedStep[],
	direction: Direction,
	wanted: { readonly spacing: number; readonly density: number; readonly centers: readonly number[] },
	query: Query,
	effort: Effort,
): Answer | { readonly tooLarge: number } {
	const { density, centers } = wanted;
	const spacing = latticeSpacing(pairs, wanted.spacing);
	const copies = pairs.reduce((sum, { count }) => sum + count, 0);
	// When epsilon is given, delta is not yet known, so truncate far out in the tails.
	const logDelta = "delta" in query ? Math.log(query.delta) : -70;
	const logTail = logDelta + Math.log(effort.tailShare) - Math.log(copies);
	const parts = pairs.map(({ components, count }, i): BoundedPart => {
		const offset = components.length === 1 ? gridOffset(components[0]!, direction, spacing) : 0;
		const grid: Grid = { spacing, offset, density, center: centers[i]! };
		const each = components.map((component) => discretized(component, direction, grid, logTail));
		const weights = components.map(({ weight }) => weight);
		return {
			upper: mixed(
				each.map(({ upper }) => upper),
				weights,
			),
			lower: mixed(
				each.map(({ lower }) => lower),
				weights,
			),
			offset,
			count,
		};
	});
	return boundsOnGrid(parts, spacing, query, effort);
}

/** Returns the weighted sum of distributions on one grid. An index may occur more than once. */
function mixed(each: readonly GridDistribution[], weights: readonly number[]): GridDistribution {
	const only = each[0]!;
	if (each.length === 1) return only;
	return {
		index: Float64Array.from(each.flatMap(({ index }) => [...index])),
		mass: Float64Array.from(each.flatMap(({ mass }, i) => Array.from(mass, (value) => weights[i]! * value))),
		infinity: each.reduce((sum, { infinity }, i) => sum + weights[i]! * infinity, 0),
	};
}

/** Returns a spacing of at most `wanted` that puts the atoms of the first suitable pair on the grid. */
function latticeSpacing(pairs: readonly RepeatedStep[], wanted: number): number {
	for (const { components } of pairs) {
		const { pair, samplingProbability: q } = components[0]!;
		if (components.length > 1) continue;
		if (pair.spacing === undefined || pair.atoms === undefined) continue;
		const { loss } = pair.atoms;
		// Subsampled losses do not form a lattice, but the two extreme ones can be aligned.
		const step = q === 1 ? pair.spacing : sampledLoss(q, loss[loss.length - 1]!) - sampledLoss(q, loss[0]!);
		if (!(step > 0) || step < wanted) continue;
		if (q === 1 && pair.continuous === undefined && pairs.length === 1) return step;
		return step / Math.ceil(step / wanted);
	}
	return wanted;
}

/** Returns the offset that puts a pair's highest atom on the grid. */
function gridOffset(
	{ pair, samplingProbability }: SampledPair,
	direction: Direction,
	spacing: number,
): number {
	if (pair.atoms === undefined) return 0;
	const top = sampledLoss(samplingProbability, pair.atoms.loss[pair.atoms.loss.length - 1]!);
	const directed = direction === "remove" ? top : -top;
	return directed - Math.round(directed / spacing) * spacing;
}

/**
 * Chooses the first grid from each step's mean and variance. These are accurate to about 1% and affect only
 * tightness.
 */
export function firstSpacing(
	pairs: readonly RepeatedStep[],
	direction: Direction,
): { readonly spacing: number; readonly centers: readonly number[] } {
	let variance = 0;
	let copies = 0;
	const centers: number[] = [];
	for (const part of pairs) {
		const moments = lossMoments(part, direction);
		centers.push(moments.mean);
		variance += part.count * moments.variance;
		copies += part.count;
	}
	return { spacing: FIRST_SPACING * Math.sqrt(variance / copies), centers };
}

function lossMoments({ components }: RepeatedStep, direction: Direction): { mean: number; variance: number } {
	const sign = direction === "remove" ? 1 : -1;
	const sums = { mass: 0, first: 0, second: 0 };
	for (const component of components) addMoments(component, sign, sums);
	const mean = sums.first / sums.mass;
	return { mean, variance: Math.max(sums.second / sums.mass - mean * mean, 1e-300) };
}

function addMoments(
	{ pair, samplingProbability: q, weight: share }: RepeatedStep["components"][number],
	sign: number,
	sums: { mass: number; first: number; second: number },
): void {
	const add = (p0: number, q0: number, loss: number): void => {
		const weight = share * (sign === 1 ? (1 - q) * q0 + q * p0 : q0);
		if (!(weight > 0)) return;
		sums.mass += weight;
		sums.first += weight * sign * loss;
		sums.second += weight * loss * loss;
	};
	if (pair.continuous !== undefined) {
		const { lowest, highest } = pair.continuous.range(-36);
		const cells = 400;
		const at = noTails();
		pair.continuous.tails(lowest, at);
		for (let k = 1; k <= cells; k++) {
			const loss = lowest + ((highest - lowest) * k) / cells;
			const { pAbove, qAbove } = at;
			pair.continuous.tails(loss, at);
			const middle = sampledLoss(q, loss - (0.5 * (highest - lowest)) / cells);
			add(pAbove - at.pAbove, qAbove - at.qAbove, middle);
		}
	}
	if (pair.atoms !== undefined) {
		for (const [k, loss] of pair.atoms.loss.entries())
			add(pair.atoms.p[k]!, pair.atoms.q[k]!, sampledLoss(q, loss));
	}
}
