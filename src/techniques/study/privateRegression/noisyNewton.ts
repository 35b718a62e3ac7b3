/**
 * Newton's method on noisy derivatives. Each stage chooses bounds, measures the information, takes damped steps and
 * whitens the coordinates for the next. The last stage's scores, averaged, give the estimate and its privacy noise.
 */

import { mapEigenvalues } from "#src/statistics/eigen.ts";
import { pow } from "#src/statistics/elementary.ts";
import { averageVectors, dot, multiplyVector, sandwich, transpose } from "#src/statistics/matrices.ts";
import {
	type Curvature,
	curvatureOf,
	damped,
	inverseOf,
	scoreCovariance,
	type Uncertainty,
	uncertaintyOf,
	whitened,
} from "./curvature.ts";
import { clamp, EARLY_STAGES, LAST_STAGE, type Meter, type Noised } from "./meter.ts";
import type { Model, Sizes, Start } from "./model.ts";
import { type NoisyMatrix, Stage } from "./stage.ts";
import type { Counts, Sample } from "./units.ts";

/** The information's bound grows once units × mu exceeds this many times parameters^1.5. */
const INFORMATION_COST = 30;
/** Limits the score's bound so that the noise in the scores' scatter stays below about a tenth of it. */
const SCATTER_COST = 120;

export interface Problem extends Start {
	readonly sample: Sample;
	readonly counts: Counts;
	/** The mean prior weight, as a share of its bound. */
	readonly meanWeight: number;
	/** For each coefficient b, the factor of b² / 2 that is taken from the weighted log likelihood. */
	readonly ridge: Float64Array;
	/** The indices of the slopes that the fit adjusts for, but does not report. */
	readonly unshown: readonly number[];
	readonly hasRidge: boolean;
}

export interface Solution extends Uncertainty {
	readonly beta: Float64Array;
	/** The last change of each coefficient. It is small if the steps converged. */
	readonly correction: Float64Array;
	/** The part of `covariance` that is due to the noise in the scores. */
	readonly noiseCovariance: Float64Array;
	/** The last stage's `Model.reach`. */
	readonly reach: number;
}

/** A stage with its bounds and information. */
interface Prepared {
	readonly model: Model;
	readonly stage: Stage;
	readonly sizes: Sizes;
	readonly bounds: Sizes;
	readonly information: NoisyMatrix;
}

type Progress = Pick<Start, "model" | "beta" | "basis" | "sizes">;

export function* solve(meter: Meter, problem: Problem): Noised<Solution> {
	const rows = problem.counts.records / problem.counts.units;
	const sizes = { score: rows * problem.sizes.score, information: rows * problem.sizes.information };
	let progress: Progress = { ...problem, sizes };
	for (const { steps } of EARLY_STAGES) {
		const prepared = yield* prepare(meter, problem, progress);
		const { path, curvature } = yield* walk(problem, prepared, progress.beta, Array(steps).fill(1));
		const beta = averageVectors(path.slice(-Math.ceil(steps / 2)));
		progress = { ...prepared, beta, basis: whitened(progress.basis, curvature) };
	}
	return yield* finish(problem, yield* prepare(meter, problem, progress), progress.beta);
}

function* prepare(meter: Meter, problem: Problem, { beta, basis, ...before }: Progress) {
	const model = before.model.adapted
		? yield* before.model.adapted(meter, beta, problem.counts.units)
		: before.model;
	const stage = new Stage(meter, problem.sample, model, basis);
	const sizes = yield* stage.typicalSizes(beta, before.sizes, problem.counts.units);
	const room = roomOf(meter.mu, problem);
	const score = room.score * sizes.score * model.reach;
	const information = boundByEvents(meter.mu, problem, sizes, score) ?? room.information * sizes.information;
	const bounds = { score, information };
	return { model, stage, sizes, bounds, information: yield* stage.matrix("information", beta, bounds) };
}

/** Returns the bounds as multiples of the typical sizes. With more units or budget, fewer rows are weighted down. */
function roomOf(mu: number, { counts, meanWeight, signal, beta, informationSlack }: Problem): Sizes {
	const units = counts.units * meanWeight;
	const typicalSquares = units * meanWeight * signal;
	const forScore = Math.sqrt(typicalSquares / beta.length) / 2;
	const score = Math.sqrt(Math.max(1, mu * Math.min(forScore, typicalSquares / SCATTER_COST)));
	const affordable = (mu * units) / pow(beta.length, 1.5) / INFORMATION_COST;
	return { score, information: informationSlack * clamp(affordable, 1, 2 * score ** 2) };
}

/** Returns the information's bound for a model with an `informationCost`. No unit needs much more than its score's square. */
function boundByEvents(mu: number, problem: Problem, typical: Sizes, scoreBound: number): number | undefined {
	const { counts, meanWeight, beta, informationSlack, informationCost } = problem;
	if (informationCost === undefined) return undefined;
	const affordable = (mu * counts.events * meanWeight) / pow(beta.length, 1.5) / informationCost;
	// Few rows need a bound above 1, so further budget mostly goes to a more precise information.
	const rows = counts.records / counts.units;
	const useful = Math.min(affordable, rows * pow(affordable / rows, 1 / 3), scoreBound ** 2);
	return Math.max(informationSlack * typical.information, useful);
}

/** Takes one step per rate. Returns the points, from the first to the last, and the score at each but the last. */
function* walk(
	problem: Problem,
	{ stage, bounds, information }: Prepared,
	from: Float64Array,
	rates: number[],
) {
	const curvature = penalized(problem, stage, information);
	const inverse = mapEigenvalues(curvature, (value) => 1 / damped(curvature, value));
	const trace = curvature.values.reduce((sum, value) => sum + damped(curvature, value), 0);
	const path = [from];
	const scores: Float64Array[] = [];
	let noise = 0;
	for (const rate of rates) {
		const beta = path.at(-1)!;
		const measured = yield* stage.score(beta, bounds);
		const pull = multiplyVector(
			stage.basis,
			beta.map((value, index) => value * problem.ridge[index]!),
		);
		const score = measured.total.map((value, index) => value - pull[index]!);
		const step = multiplyVector(inverse, score);
		// Rows have about unit length, so the trace is about the total of their variances.
		const length = Math.min(rate, problem.maxStep / Math.sqrt(dot(step, score) / trace));
		const change = multiplyVector(transpose(stage.basis), step);
		path.push(beta.map((value, index) => value + length * change[index]!));
		scores.push(score);
		noise = measured.noise;
	}
	return { path, scores, noise, curvature };
}

/**
 * Near the solution the score is linear, so the mean score is the score at the mean point, with the mean of the noise.
 * One undamped step from that point removes the damping's bias, and has a known variance.
 */
function* finish(problem: Problem, prepared: Prepared, from: Float64Array): Noised<Solution> {
	const { model, stage, bounds } = prepared;
	const rates = Array.from({ length: LAST_STAGE.steps }, (_, step) => 2 / (step + 2));
	const { path, scores, noise } = yield* walk(problem, prepared, from, rates);
	const again = yield* stage.matrix("information", path.at(-1)!, bounds);
	const information = {
		matrix: averageVectors([prepared.information.matrix, again.matrix]),
		noise: again.noise / Math.SQRT2,
	};
	const curvature = penalized(problem, stage, information);
	const step = multiplyVector(inverseOf(curvature), averageVectors(scores));
	const correction = multiplyVector(transpose(stage.basis), step);
	const beta = averageVectors(path.slice(0, -1)).map((value, index) => value + correction[index]!);
	const variance = yield* stage.matrix("variance", path.at(-1)!, bounds);
	const scatter = yield* stage.scatter(path.at(-1)!, bounds);
	const sampling = scoreCovariance(variance, scatter, problem.hasUnitDispersion);
	const tilted = yield* addTiltError(prepared, path.at(-1)!, sampling);
	// The step is solved with a noisy matrix, which acts like this much more noise in the score.
	const meanNoise = Math.sqrt(noise ** 2 / scores.length + (information.noise ** 2 * dot(step, step)) / 2);
	const propagate = (covariance: Float64Array) =>
		uncertaintyOf(stage.basis, curvature, covariance, meanNoise);
	return {
		beta,
		correction,
		reach: model.reach,
		noiseCovariance: propagate(new Float64Array(sampling.length)).covariance,
		...propagate(sampling),
		// The tilt mostly moves the baseline, so it does not count toward the error of the linear predictor.
		covariance: propagate(tilted).covariance,
	};
}

/** Returns the score's covariance with the noise of a life table, which matters if censoring depends on the terms. */
function* addTiltError(
	{ model, stage, sizes, bounds }: Prepared,
	beta: Float64Array,
	covariance: Float64Array,
) {
	if (model.tiltShare === undefined) return covariance;
	const largest = Math.min(bounds.score, 2 * Math.sqrt(bounds.information * sizes.information));
	const tilt = yield* stage.tilt(beta, bounds, model.tiltShare * largest);
	return covariance.map((entry, at) => entry + tilt[Math.floor(at / tilt.length)]! * tilt[at % tilt.length]!);
}

function penalized({ ridge }: Problem, { basis }: Stage, information: NoisyMatrix): Curvature {
	const diagonal = new Float64Array(basis.length);
	for (const [index, value] of ridge.entries()) diagonal[index * (ridge.length + 1)] = value;
	return curvatureOf(information, sandwich(basis, diagonal));
}
