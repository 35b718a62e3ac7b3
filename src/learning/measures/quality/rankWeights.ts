/**
 * Chooses the weights of the knots whose sum over a noisy histogram best estimates the records' mean rank.
 *
 * The ranks themselves are unbiased weights, but they collect the noise of every knot, even where hardly any record can lie.
 * These weights are instead exact only along a family of ROC curves, and otherwise balance the noise against the bias from
 * departures from that family. This is universal kriging (Cressie 1993, section 3.4). With many records, the bias dominates
 * and the weights become the ranks.
 */
import { GAIN, RHO } from "#src/privacy/kernel/cells.ts";
import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { dot, squared } from "../arithmetic.ts";
import { SCORE_STEP } from "./knots.ts";
import type { Measurement } from "./scoreHistogram.ts";

/** What is known of the records to rank. All arrays follow the knots. */
export interface RankedRecords {
	/** The smoothed share of the other outcome's records below each knot, followed by 1. */
	readonly others: readonly number[];
	/** The records' own smoothed shares. */
	readonly shares: readonly number[];
	readonly records: number;
	/** The variance of the noise in each released sum. It is above 0. */
	readonly noiseVariance: number;
	/** The sums that were released beside the histogram. */
	readonly measurements: readonly Measurement[];
}

export interface RankWeights {
	/** The mean weight of the records estimates their mean rank. */
	readonly weights: readonly number[];
	/** The variance of that estimate's bias. */
	readonly biasVariance: number;
}

/** The relative standard deviation by which the records within one unit of log-odds depart from the family. */
const DEPARTURE = 0.4;
/** The standard deviation of the share of records within any such unit, even where the family has none. */
const STRAY_SHARE = 0.008;
/** The family's curves degenerate at an AUC of 0 or 1. */
const MAX_AREA = 0.98;
/**
 * At an AUC of 1, departures beyond the other records are those of a family with this density, per unit of log-odds. It was
 * chosen by simulation, as was the power in {@link findPlateauShares}.
 */
const PLATEAU_DENSITY = 1.5;

/** Returns the weights that best tell a mean rank of `area` from one of `rival`. */
export function chooseRankWeights(ranked: RankedRecords, area: number, rival: number): RankWeights {
	const { others, shares } = ranked;
	const ranks = toMidRanks(others);
	const expected = followFamily(others, ranks, area);
	const slope = followFamily(others, ranks, rival).map((share, knot) => share - expected[knot]!);
	const plateau = findPlateauShares(ranks, area);
	const departures = expected.map(
		(share, knot) =>
			squared(DEPARTURE * Math.max(share, shares[knot]!, plateau[knot]!)) / SCORE_STEP +
			squared(STRAY_SHARE) * SCORE_STEP,
	);

	const centre = dot(expected, ranks);
	const target = ranks.map((rank) => rank - centre);
	const weights = minimizeError(ranked, { target, departures, expected, slope });
	if (!weights.every(Number.isFinite)) return { weights: ranks, biasVariance: 0 };

	return {
		weights: weights.map((weight) => centre + weight),
		biasVariance: dot(
			departures,
			weights.map((weight, knot) => squared(weight - target[knot]!)),
		),
	};
}

/**
 * Returns a share for each knot beyond nearly all other records, and 0 for the rest. The ranks hardly change there, so an AUC
 * near 0 or 1 does not say at which of these knots the records lie, and the weights must be right at all of them.
 */
function findPlateauShares(ranks: readonly number[], area: number): number[] {
	const lead = Math.abs(2 * area - 1);
	const share = PLATEAU_DENSITY * SCORE_STEP * squared(squared(lead * lead * lead));
	const edge = clamp(area, 1 - MAX_AREA, MAX_AREA);
	const isBeyond = (rank: number) => (area > 0.5 ? rank > edge : rank < edge);
	return ranks.map((rank) => (isBeyond(rank) ? share : 0));
}

/**
 * Returns the knots' shares of records with about this mean rank. They lie halfway between the other records' scores
 * shifted by a constant, and the ROC curve with a constant odds ratio, which keeps the peaks of discrete scores in place.
 */
function followFamily(others: readonly number[], ranks: readonly number[], wanted: number): number[] {
	const area = clamp(wanted, 1 - MAX_AREA, MAX_AREA);
	const odds = area / (1 - area);
	const ratio = odds * Math.sqrt(odds);
	const tilted = toShares(others.map((share) => share / (share + ratio * (1 - share))));

	const shares = toShares(others);
	let [low, high] = [-others.length, others.length];
	while (high - low > 1) {
		const middle = (low + high) >> 1;
		if (rankShifted(shares, ranks, middle) < area) low = middle;
		else high = middle;
	}
	const [below, above] = [rankShifted(shares, ranks, low), rankShifted(shares, ranks, high)];
	const part = above > below ? clamp((area - below) / (above - below), 0, 1) : 0;

	const mixed = tilted.map((share) => share / 2);
	const last = shares.length - 1;
	for (const [knot, share] of shares.entries()) {
		mixed[clamp(knot + low, 0, last)]! += ((1 - part) * share) / 2;
		mixed[clamp(knot + high, 0, last)]! += (part * share) / 2;
	}
	return mixed;
}

/** Returns the mean rank of records that have moved up by some knots. They stop at the ends. */
function rankShifted(shares: readonly number[], ranks: readonly number[], knots: number): number {
	let mean = 0;
	for (let knot = 0; knot < shares.length; knot++)
		mean += shares[knot]! * ranks[clamp(knot + knots, 0, shares.length - 1)]!;
	return mean;
}

/**
 * Returns the weights with the least sum of noise, sampling error and bias, among those that agree with `target` on
 * `expected` and on `slope`. The weights are a free solution plus a multiple of one direction for each measurement and
 * each constraint, and the conditions for a minimum are linear in these multiples.
 * @param departures the variances of the knots' shares around `expected`
 */
function minimizeError(
	{ records, noiseVariance, measurements }: RankedRecords,
	{ target, departures, expected, slope }: Record<"target" | "departures" | "expected" | "slope", number[]>,
): number[] {
	const uncertainty = departures.map((variance, knot) => variance + Math.max(0, expected[knot]!) / records);
	const solve = (side: readonly number[]) =>
		solveTridiagonal(noiseVariance / squared(records), uncertainty, side);
	const pull = multiply(departures, target);
	const free = solve(pull);
	const constraints = [expected, slope];
	const directions = [
		...measurements.map(({ terms }) =>
			solve(multiply(uncertainty, terms)).map((part, knot) => terms[knot]! - part),
		),
		...constraints.map(solve),
	];

	const stationary = measurements.map(({ terms, variance }, row) => {
		const weighted = multiply(uncertainty, terms);
		const left = directions.map((direction) => dot(weighted, direction));
		left[row]! += variance / squared(records);
		for (const [i, constraint] of constraints.entries())
			left[measurements.length + i]! -= dot(terms, constraint);
		return [...left, dot(terms, pull) - dot(weighted, free)];
	});
	const constrained = constraints.map((constraint) => [
		...directions.map((direction) => dot(constraint, direction)),
		dot(constraint, target) - dot(constraint, free),
	]);
	const multiples = solveEquations([...stationary, ...constrained]);
	return free.map(
		(weight, knot) => weight + sumOf(directions.map((direction, i) => multiples[i]! * direction[knot]!)),
	);
}

function multiply(one: readonly number[], other: readonly number[]): number[] {
	return one.map((value, knot) => value * other[knot]!);
}

/**
 * Solves (noise N + diag(diagonal)) x = side by the Thomas algorithm, where x'Nx is the variance of a sum with the weights x
 * over running sums of unit noise (scoreHistogram.ts).
 */
function solveTridiagonal(noise: number, diagonal: readonly number[], side: readonly number[]): number[] {
	const scale = noise / squared(GAIN);
	const beside = -RHO * scale;
	const last = side.length - 1;
	const pivots = diagonal.map(
		(value, knot) => value + scale * (knot === 0 || knot === last ? 1 : 1 + RHO * RHO),
	);
	const solution = [...side];
	for (let knot = 1; knot <= last; knot++) {
		const factor = beside / pivots[knot - 1]!;
		pivots[knot]! -= factor * beside;
		solution[knot]! -= factor * solution[knot - 1]!;
	}
	for (let knot = last; knot >= 0; knot--)
		solution[knot] = (solution[knot]! - beside * (solution[knot + 1] ?? 0)) / pivots[knot]!;
	return solution;
}

/** Gauss-Jordan elimination without pivoting, on rows that end in their right side. */
function solveEquations(rows: number[][]): number[] {
	for (const [i, pivot] of rows.entries())
		for (const row of rows) {
			const factor = row === pivot ? 0 : row[i]! / pivot[i]!;
			for (const [column, value] of pivot.entries()) row[column]! -= factor * value;
		}
	return rows.map((row, i) => row.at(-1)! / row[i]!);
}

export function toShares(cumulative: readonly number[]): number[] {
	return cumulative.slice(1).map((upTo, knot) => upTo - cumulative[knot]!);
}

/** Returns the share of the records below each knot, with half of those at it. */
export function toMidRanks(cumulative: readonly number[]): number[] {
	return cumulative.slice(1).map((upTo, knot) => (upTo + cumulative[knot]!) / 2);
}
