/**
 * Estimates the weights of cells from their noised sums, by empirical Bayes. A Newton step gives each cell an estimate and
 * its variance. The estimate is shrunk by the variance that the group's true weights seem to have.
 */
import type { AdditiveState } from "../additiveState.ts";
import { levelCount } from "../cells/axes.ts";
import type { Group } from "../cells/groups.ts";
import { SEEN_SIGMAS } from "../gaps.ts";
import type { Terms } from "../terms.ts";
import { residualBound } from "./cellSums.ts";

/** A cell keeps its own estimate if the square exceeds its variance about this many times, however small the others are. */
const OUTSTANDING = 12;
/** About the variance of a clipped residual: over its row's curvature for classes and survival, and over the square of the bound for a number. */
const RESIDUAL_VARIANCE = { classes: 0.7, number: 0.4, survival: 0.6 };
const SWEEPS = 8;
/** This many of the most precise cells count equally in the test, so that one with most of the rows does not decide it. */
const LARGEST_CELLS = 3;

interface Estimates {
	/** Cells × outputs. */
	readonly values: Float64Array;
	/** For each cell, 1 over the variance of its values. */
	readonly precisions: Float64Array;
	readonly curvatures: Float64Array;
}

/** What the sums say about a group. */
export interface Evidence {
	/** The shrunk weights. */
	readonly weights: Float64Array;
	/** The standard deviations by which the estimates' squares exceed those of noise alone. */
	readonly sigmas: number;
	/** About how much the true weights would lower the loss. */
	readonly gain: number;
}

/**
 * @param damping shortens the Newton steps, because groups that overlap take theirs together
 * @param isInteraction whether to leave out what a table's columns explain one by one
 */
export function evidenceOf(
	terms: Terms,
	state: AdditiveState,
	group: Group,
	damping = 1,
	isInteraction = false,
): Evidence {
	if (group.rounds === 0) return { weights: group.weights, sigmas: 0, gain: 0 };

	const { outputs } = terms;
	const estimates = estimatesOf(terms, state, group, damping);
	const { values, precisions, curvatures } = estimates;
	const width = levelCount(group.axes.at(-1)!);
	const sets = isInteraction
		? [(cell: number) => cell % width, (cell: number) => Math.floor(cell / width)]
		: [() => 0];
	// The intercept is the descent's, whose clipping differs a little from that of these sums.
	for (let sweep = 0; sweep < (isInteraction ? SWEEPS : 1); sweep++)
		for (const setOf of sets) center(estimates, setOf);

	const freedom = Math.max(1, outputs - 1);
	const squares = precisions.map(
		(_, cell) =>
			values.subarray(cell * outputs, (cell + 1) * outputs).reduce((sum, value) => sum + value * value, 0) /
			freedom,
	);
	// Centering has removed a part of the noise.
	const left = (1 - 1 / width) * (isInteraction ? 1 - width / precisions.length : 1);
	const prior = priorVariance(squares, precisions, left);
	const kept = precisions.map((precision, cell) =>
		Math.max(
			1 - 1 / (1 + prior * precision),
			1 - OUTSTANDING / Math.max(OUTSTANDING, squares[cell]! * precision),
		),
	);
	// Every code that training never saw will lie in the last cell.
	if (
		group.axes.length === 1 &&
		(mayBeEmpty(group, kept.length - 1) || holdsMissingNumbers(terms, state, group))
	)
		kept[kept.length - 1] = 0;

	const cap = precisions.toSorted().at(-Math.min(LARGEST_CELLS, precisions.length))!;
	let [excess, spread, gain] = [0, 0, 0];
	for (const [cell, precision] of precisions.entries()) {
		const weight = Math.min(cap, precision);
		excess += weight * (squares[cell]! * precision - left);
		spread += (2 * left * weight * weight) / freedom;
		gain += curvatures[cell]! * freedom * kept[cell]! * squares[cell]!;
	}
	return {
		weights: values.map((value, at) => value * kept[Math.floor(at / outputs)]!),
		sigmas: excess / Math.sqrt(spread),
		gain,
	};
}

/** Whether missing values are common in the last cell of a number's codes. No fraction or rare value may get their effect. */
function holdsMissingNumbers(
	{ codeColumns, gaps }: Terms,
	state: AdditiveState,
	{ axes: [axis] }: Group,
): boolean {
	if (axis?.kind !== "buckets") return false;
	const { firstBit } = axis;
	const gap = gaps.findIndex(({ inputRange: [first, end] }) => first <= firstBit && firstBit < end);
	const isNumber = codeColumns.some((column) => column.isNumber && column.firstBit === firstBit);
	return isNumber && gap >= 0 && !state.rareGaps?.includes(gap);
}

function mayBeEmpty({ curvatures, curvatureNoise }: Group, cell: number): boolean {
	return curvatures[cell]! < SEEN_SIGMAS * Math.sqrt(curvatureNoise);
}

function estimatesOf(terms: Terms, state: AdditiveState, group: Group, damping: number): Estimates {
	const { outputs, task } = terms;
	const { meanWeights, residuals, residualNoise, curvatureNoise, samplingNoise } = group;
	const bound = residualBound(terms, state);
	// Never below their noise, so that a nearly empty cell takes no long step.
	const curvatures = group.curvatures.map((sum) => Math.sqrt(Math.max(0, sum) * sum + curvatureNoise));

	const values = new Float64Array(residuals.length);
	for (const [cell, curvature] of curvatures.entries()) {
		const own = residuals.subarray(cell * outputs, (cell + 1) * outputs);
		// The residuals of classes add up to zero, so their mean is only noise.
		const mean = outputs === 1 ? 0 : own.reduce((sum, residual) => sum + residual) / outputs;
		// No residual corrects an empty cell, so its steps would add up without bound.
		const memory = mayBeEmpty(group, cell) ? 1 - curvatureNoise / (curvature * curvature) : 1;
		for (const [k, residual] of own.entries())
			values[cell * outputs + k] =
				memory * meanWeights[cell * outputs + k]! - (damping * (residual - mean)) / curvature;
	}

	const ofRow = RESIDUAL_VARIANCE[task] * (task === "number" ? bound * bound : 1);
	const precisions = curvatures.map(
		(curvature) => (curvature * curvature) / (residualNoise + ofRow * curvature * samplingNoise),
	);
	return { values, precisions, curvatures };
}

/** Subtracts from each cell the mean of its set, weighted by the curvatures. */
function center({ values, curvatures }: Estimates, setOf: (cell: number) => number): void {
	const outputs = values.length / curvatures.length;
	const [sums, totals] = [new Float64Array(values.length), new Float64Array(curvatures.length)];
	for (const [cell, curvature] of curvatures.entries()) {
		totals[setOf(cell)]! += curvature;
		for (let k = 0; k < outputs; k++)
			sums[setOf(cell) * outputs + k]! += curvature * values[cell * outputs + k]!;
	}
	for (let cell = 0; cell < curvatures.length; cell++)
		for (let k = 0; k < outputs; k++)
			values[cell * outputs + k]! -= sums[setOf(cell) * outputs + k]! / totals[setOf(cell)]!;
}

/** Returns the variance of the true weights that makes the estimates most likely (Fay and Herriot 1979). */
function priorVariance(squares: Float64Array, precisions: Float64Array, left: number): number {
	let prior = 0;
	for (let sweep = 0; sweep < 2 * SWEEPS; sweep++) {
		let [excess, total] = [0, 0];
		for (const [cell, precision] of precisions.entries()) {
			const trust = precision / (1 + prior * precision);
			excess += trust * trust * (squares[cell]! - left / precision);
			total += trust * trust;
		}
		prior = (prior + Math.max(0, excess / total)) / 2;
	}
	return prior;
}
