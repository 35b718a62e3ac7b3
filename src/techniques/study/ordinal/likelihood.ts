/**
 * The proportional odds model, logit P(Y ≤ k) = ζₖ − xβ (McCullagh, 1980). With the logistic function F and the logits
 * u and l at a level's upper and lower thresholds, the level's probability is F(u) × (1 − F(l)) × (1 − exp(l − u)). So the
 * log likelihood is that of two binary outcomes plus a function of the thresholds' gap, and nothing cancels in it.
 * The parameters are the thresholds and then the slopes.
 */
import { exp, log, log1p } from "#src/statistics/elementary.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { LevelData, Likelihood } from "../categorical/likelihood.ts";
import { COUNT_FAMILIES, type Contribution } from "../regression/families.ts";

/** The part of a level's log likelihood that depends on its thresholds alone, with its derivatives by their distance. */
export interface Gap {
	readonly logLikelihood: number;
	readonly slope: number;
	readonly curvature: number;
}

/** Returns one for each level. Those of the lowest and the highest level are 0. */
export function measureGaps(thresholds: Float64Array): Gap[] {
	return Array.from({ length: thresholds.length + 1 }, (_, level) => {
		if (level === 0 || level === thresholds.length) return { logLikelihood: 0, slope: 0, curvature: 0 };
		const ratio = exp(thresholds[level - 1]! - thresholds[level]!);
		const slope = ratio / (1 - ratio);
		return { logLikelihood: log1p(-ratio), slope, curvature: slope * (1 + slope) };
	});
}

/** @param x the design's columns, of which the first is the intercept */
export function computePredictor(x: Float64Array, slopes: Float64Array): number {
	let sum = 0;
	for (let j = 0; j < slopes.length; j++) sum += x[j + 1]! * slopes[j]!;
	return sum;
}

export function buildOrdinalLikelihood(data: LevelData, levels: readonly string[]): Likelihood {
	const { levelWeights, design } = data;
	const count = levels.length - 1;
	const columns = [...new Array<number>(count).fill(0), ...[...design.terms.keys()].slice(1)];
	const sides = levels
		.slice(1)
		.map((_, k) => [sumOf(levelWeights.slice(0, k + 1)), sumOf(levelWeights.slice(k + 1))] as const);
	const start = new Float64Array(columns.length);
	start.set(sides.map(([below, above]) => log(below / above)));

	const gaps = measureGaps(start.subarray(0, count));
	const ofLogits = sides.map(
		([below, above], k) => ((levelWeights[k]! + levelWeights[k + 1]!) * below * above) / (below + above) ** 2,
	);
	const ofGaps = gaps.map(({ curvature }, level) => levelWeights[level]! * curvature);
	const mass = sumOf(ofLogits);
	return {
		columns,
		start,
		information: columns.map((column, k) => (column > 0 ? mass : ofLogits[k]! + ofGaps[k]! + ofGaps[k + 1]!)),
		mass,
		names: [
			...design.terms.slice(1).map(({ name }) => name),
			...levels.slice(1).map((level, k) => `${levels[k]}|${level}`),
		],
		toReported: buildReporting(data, count),
		maxShare: (parameters, step) => limitNarrowing(parameters.subarray(0, count), step),
		at: (parameters) => evaluateAt(parameters, count),
	};
}

/** Puts the slopes first, as R does, and moves the thresholds to where the columns themselves are 0. */
function buildReporting({ terms }: LevelData, thresholds: number): Float64Array {
	const means = terms.slice(1).map(({ mean }) => mean);
	const size = thresholds + means.length;
	const matrix = new Float64Array(size * size);
	for (let j = 0; j < means.length; j++) matrix[j * size + thresholds + j] = 1;
	for (let k = 0; k < thresholds; k++) {
		const start = (means.length + k) * size;
		matrix[start + k] = 1;
		matrix.set(means, start + thresholds);
	}
	return matrix;
}

/** Returns the share of a step that at most halves any gap. The likelihood is undefined if two thresholds cross. */
function limitNarrowing(thresholds: Float64Array, step: Float64Array): number {
	let share = 1;
	for (let k = 1; k < thresholds.length; k++) {
		const narrowing = step[k - 1]! - step[k]!;
		if (narrowing > 0) share = Math.min(share, (thresholds[k]! - thresholds[k - 1]!) / (2 * narrowing));
	}
	return share;
}

function evaluateAt(parameters: Float64Array, count: number): ReturnType<Likelihood["at"]> {
	const slopes = parameters.subarray(count);
	const gaps = measureGaps(parameters.subarray(0, count));
	const direction = new Float64Array(parameters.length);
	const binary: Contribution = { loss: 0, residual: 0, variance: 0 };
	return ({ x, level }, add) => {
		const predictor = computePredictor(x, slopes);
		const gap = gaps[level]!;
		let { logLikelihood } = gap;
		direction.fill(0);
		if (level > 0 && level < count) {
			direction[level - 1] = -1;
			direction[level] = 1;
			add(direction, gap.slope, gap.curvature);
		}

		for (let j = 0; j < slopes.length; j++) direction[count + j] = -x[j + 1]!;
		for (let k = Math.max(0, level - 1); k <= level && k < count; k++) {
			COUNT_FAMILIES.binomial.loss(parameters[k]! - predictor, Number(k === level), binary, 1);
			direction.fill(0, 0, count);
			direction[k] = 1;
			add(direction, binary.residual, binary.variance);
			logLikelihood -= binary.loss;
		}
		return logLikelihood;
	};
}
