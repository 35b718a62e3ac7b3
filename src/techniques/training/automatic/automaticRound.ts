/** A round of the automatic optimizer: a participant's sum, and the public step from the total to the next state. */

import { AlthingError } from "#crypto/error.ts";
import type { Statistic, WriteRow } from "#src/jobs/kernel/statistic.ts";
import { allFinite } from "#src/learning/finite.ts";
import type { Model } from "#src/learning/model.ts";
import { applyGradient, type OptimizerState } from "#src/learning/optimizer.ts";
import { valuesOf } from "#src/privacy/values.ts";
import { nameLabel } from "../evaluation/constantLabel.ts";
import { MEASURING_ROUNDS, ROUNDS_PER_COVARIANCE, SCALING_ROUNDS } from "../job/automaticChoice.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { clientMomentumOf } from "../robustness/robustnessChoice.ts";
import { type AutomaticState, isMeasuring } from "./automaticState.ts";
import {
	CALIBRATION_LENGTH,
	calibrationRounds,
	calibrationRows,
	withCalibration,
} from "./calibratedNetwork.ts";
import { calibrated, initialCalibration } from "./calibration.ts";
import { type Columns, measuredLength } from "./columns.ts";
import { folded, standardization } from "./coordinates.ts";
import { countsAfter, exampleNorm, examplesIn, type Total } from "./counts.ts";
import { COUNT_UNIT, type Means, STATISTICS_NORM } from "./measuring.ts";
import { followsLoss, GRADIENT_SHARE, LOSS_BOUND, LOSS_SHARE, smoothedLoss } from "./residuals.ts";
import { deviationsOf, rescaled } from "./scaling.ts";
import { stepSettings } from "./stepSettings.ts";
import { diagonalWhitening, enlarged, momentsOf, whitened } from "./whitening.ts";

interface AutomaticJob {
	readonly spec: ResolvedJobSpec;
	readonly model: Model;
	readonly columns: Columns;
}

/** The noise level that settings are derived for in a job with less noise, or none. */
const MIN_NOISE = 5e-5;
/** Without noise, a participant samples about this many records in a round. More add time, but no accuracy. */
const EXACT_BATCH = 4096;

/** Returns the sampling rate of a participant in a job without noise. */
export function exactSamplingRate(trainingRows: number): number {
	return Math.min(1, EXACT_BATCH / Math.max(1, trainingRows));
}

/** Returns the round after the last gradient step. */
function descentEnd({ spec, model }: AutomaticJob): number {
	return spec.training.rounds - calibrationRounds(spec, model);
}

function settingsOf(job: AutomaticJob, { whitening, noise, loss }: AutomaticState) {
	const { spec, model } = job;
	const { momentum } = spec.training;
	const steps = descentEnd(job) - MEASURING_ROUNDS;
	return stepSettings(model, {
		whitening,
		noise,
		loss,
		steps,
		momentum: Math.max(momentum, clientMomentumOf(spec)),
	});
}

/** Describes what a participant sums in a round: statistics of its rows, or clipped gradients. */
export function automaticStatistic(job: AutomaticJob, state: AutomaticState, round: number): Statistic {
	const { spec, model, columns } = job;
	const bound = exampleNorm(spec);
	const ofRows = (length: number, write: WriteRow) =>
		({ kind: "rows", length, write, factor: bound }) as const;
	if (state.measured < SCALING_ROUNDS)
		return ofRows(1 + 2 * columns.numeric.length, deviationsOf(columns, state.scaling));
	if (isMeasuring(state)) return momentsOf(columns, state.whitening, bound);
	if (round >= descentEnd(job)) {
		const network = { model, parameters: folded(model, columns, state, state.average) };
		const { calibration = initialCalibration(2) } = state;
		return ofRows(
			CALIBRATION_LENGTH,
			calibrationRows(network, calibration, spec.training.rounds - round - 1),
		);
	}

	const { clippingNorm } = settingsOf(job, state);
	return {
		kind: "gradients",
		parameters: state.weights,
		standardize: standardization(columns, state),
		clipping: { mode: "flat", norm: clippingNorm * bound },
		factor: gradientShare(job) / clippingNorm,
		...(followsLoss(spec, model) && { loss: { bound: LOSS_BOUND, unit: bound * LOSS_SHARE } }),
	};
}

function gradientShare({ spec, model }: AutomaticJob): number {
	return followsLoss(spec, model) ? GRADIENT_SHARE : 1;
}

interface Trained {
	readonly parameters: Float32Array;
	readonly optimizer: OptimizerState;
	readonly automatic: AutomaticState;
}

/**
 * Returns the state after a round, counted from 0. Its parameters are an ordinary model: the mean of the weights over the
 * second half of the steps, with the standardization folded in.
 * @throws AlthingError `learning.not_finite`
 */
export function afterAutomaticRound(
	job: AutomaticJob,
	before: Trained,
	total: Total,
	round: number,
): Trained {
	const { spec, model, columns } = job;
	const state = before.automatic;
	if (isMeasuring(state)) return { ...before, automatic: afterMeasuring(job, state, total) };
	if (round >= descentEnd(job)) return { ...before, ...afterCalibrating(job, state, total, round) };
	const { clippingNorm, learningRate } = settingsOf(job, state);
	const { serverLearningRate, momentum } = spec.training;
	const examples = total.sigma === 0 ? 1 : examplesIn(state, total, exampleNorm(spec));
	const unit = clippingNorm / (gradientShare(job) * examples);
	const gradient = total.values.subarray(0, state.weights.length).map((value) => value * unit);
	const settings = { learningRate: serverLearningRate * learningRate * (1 - momentum), momentum };
	const { parameters: weights, state: optimizer } = applyGradient(
		settings,
		before.optimizer,
		state.weights,
		valuesOf(gradient),
	);
	const averaged = 2 * round < descentEnd(job) + MEASURING_ROUNDS ? 1 : state.averaged + 1;
	const average = state.average.map((value, i) => value + (weights[i]! - value) / averaged);
	const parameters = folded(model, columns, state, average);
	if (!allFinite(parameters))
		throw new AlthingError(
			"learning.not_finite",
			"Training has diverged. Lower training.serverLearningRate.",
		);
	const loss = lossAfter(job, state, total.values[weights.length]! / examples);
	return { parameters, optimizer, automatic: { ...state, loss, weights, average, averaged } };
}

function afterCalibrating(
	{ spec, model, columns }: AutomaticJob,
	state: AutomaticState,
	total: Total,
	round: number,
) {
	const examples = examplesIn(state, total, exampleNorm(spec));
	const unit = 1 / (exampleNorm(spec) * examples);
	const values = total.values.slice(0, CALIBRATION_LENGTH).map((value) => value * unit);
	const means = { values, noise: total.sigma * unit, examples };
	const calibration = calibrated(
		state.calibration ?? initialCalibration(2),
		means,
		spec.training.rounds - round - 1,
	);
	const parameters = withCalibration(model, folded(model, columns, state, state.average), calibration);
	return { parameters, automatic: { ...state, calibration } };
}

/** @param mean of the value that follows the examples' gradients */
function lossAfter({ spec, model }: AutomaticJob, { loss }: AutomaticState, mean: number): number {
	if (!followsLoss(spec, model)) return loss;
	return smoothedLoss(loss, (mean * LOSS_BOUND) / (LOSS_SHARE * exampleNorm(spec)));
}

function afterMeasuring(
	{ spec, columns }: AutomaticJob,
	state: AutomaticState,
	total: Total,
): AutomaticState {
	const bound = exampleNorm(spec);
	const count = total.values[0]! / (bound * COUNT_UNIT);
	const counts = { measured: state.measured + 1, ...countsAfter(state, total, bound) };
	// A norm bound scales a participant's count along with its statistics, so their ratio is still a weighted mean.
	const examples = total.sigma === 0 ? Math.max(count, MIN_NOISE) : examplesIn(counts, total, bound);
	const noise = Math.max(MIN_NOISE, total.sigma / (bound * examples));
	const unit = 1 / (bound * STATISTICS_NORM * examples);
	const values = total.values.subarray(1, measuredLength(columns)).map((value) => value * unit);
	const next = { ...state, ...counts, noise };
	const means = { values, noise: noise / STATISTICS_NORM };
	return counts.measured <= SCALING_ROUNDS
		? withDeviations({ spec, columns }, next, means)
		: withMoments(columns, next, means);
}

function withDeviations(
	{ spec, columns }: Pick<AutomaticJob, "spec" | "columns">,
	state: AutomaticState,
	means: Means,
): AutomaticState {
	const label = nameLabel(spec.data.description);
	const scaling = rescaled(columns, state.scaling, means, SCALING_ROUNDS - state.measured, label);
	return { ...state, scaling, whitening: diagonalWhitening(columns, scaling) };
}

function withMoments(columns: Columns, state: AutomaticState, { values, noise }: Means): AutomaticState {
	const moments = values.map((value, i) => (state.moments[i] ?? 0) + value / ROUNDS_PER_COVARIANCE);
	if ((state.measured - SCALING_ROUNDS) % ROUNDS_PER_COVARIANCE !== 0) return { ...state, moments };
	const pooled = { values: moments, noise: noise / Math.sqrt(ROUNDS_PER_COVARIANCE) };
	const next = whitened(columns, state.whitening, pooled);
	return {
		...state,
		moments: new Float64Array(0),
		whitening: isMeasuring(state) ? next : enlarged(columns, next),
	};
}
