/**
 * The rounds of a job with `training.serverStep`, in which the app's own server code runs at every participant.
 *
 * Two kinds of rounds alternate. A training round sums the updates and keeps their mean in the global state. In the step round
 * after it, each participant's code turns that mean into the next model, and evaluates it. The models travel in the secure
 * sum, so a node needs no trainer to follow the job. So does the code's memory, such as an optimizer's moments.
 *
 * The vector is [ metrics | weight | update or model | memory | checks ]. A model and a memory are summed as the bits of
 * their float32 values, so their mean is exact if all participants agree. The checks show whether they do. Machines
 * round differently, so equal hashes would be too much to ask.
 */
import { AlthingError } from "#crypto/error.ts";
import { fromWide, toWide } from "#crypto/masking/wideRing.ts";
import { allFinite } from "#src/learning/finite.ts";
import { diverged } from "#src/learning/localTraining.ts";
import { forEachBlock, normOf, valuesOf } from "#src/privacy/values.ts";
import { sumOfSquares } from "#src/statistics/sumOf.ts";
import { namedMetricsOf } from "../evaluation/namedMetrics.ts";
import { countCoordinates, decodeRealSums, encodeRealSums } from "../evaluation/realSums.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { countMetricSums } from "../plan/loopLayout.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import type { GlobalState } from "../release/globalState.ts";
import type { ServerState } from "../release/serverState.ts";
import { bestAfter } from "./earlyStopping.ts";
import { type LoopReply, listLoggedMeans, loopMetrics } from "./loopMetrics.ts";
import { markTrainingMetric } from "./trainingMetrics.ts";
import { readMeanUpdate } from "./weightedUpdate.ts";

type Job = { readonly spec: ResolvedJobSpec; readonly plan: TrainingPlan };

const LIMB_BITS = 32;
const SKETCH_LENGTH = 16;
/** The participants, those that stop, the sketch of the step, and the sketch's squared norm. */
const CHECKS = 2 + SKETCH_LENGTH + 1;
const CHECK_COORDINATES = CHECKS * countCoordinates(LIMB_BITS);
/** The models may differ by this share of the step's length, plus four roundings of the model's values. */
const STEP_TOLERANCE = 1e-4;
const MODEL_TOLERANCE = 2 ** -21;
const SIGN_BIT = 2 ** 31;

/** Returns the number of coordinates that follow the update. */
export function countStepSums({ training: { serverStep } }: ResolvedJobSpec): number {
	return serverStep === undefined ? 0 : serverStep.memory + CHECK_COORDINATES;
}

/** Whether the next round takes a step. A void round is not logged, so the next one takes its place. */
export function isStepDue(server: ServerState | undefined): boolean {
	return (server?.log.length ?? 0) % 2 === 1;
}

/**
 * Writes a participant's model and memory, or its wish to stop, and the checks.
 * @param words the part of the vector that follows the weight
 */
export function encodeStep(
	{ model, memory, stops }: Pick<LoopReply, "model" | "memory" | "stops">,
	parameters: Float32Array,
	words: Uint32Array,
): void {
	if (model !== undefined) encodeBits(model, words);
	if (memory !== undefined) encodeBits(memory, words.subarray(2 * parameters.length));

	const sketch = sketchStep(parameters, model ?? parameters);
	const checks = [1, Number(stops === true), ...sketch, sumOfSquares(sketch)];
	toWide(encodeRealSums(checks, LIMB_BITS), words.subarray(-2 * CHECK_COORDINATES));
}

/**
 * Applies the sum of a training round or a step round. The job stops as soon as one participant's code has ended, because
 * the others may have missed an evaluation of their own.
 * @throws AlthingError `training.models_differ`, `learning.not_finite`
 */
export function applyServerRound(
	job: Job,
	state: GlobalState,
	{ round, sum }: { readonly round: number; readonly sum: Uint32Array },
): { state: GlobalState; metrics: Record<string, number>; finished?: true } {
	const { spec } = job;
	const { parameters, server = { log: [] } } = state;
	const checks = decodeRealSums(fromWide(sum.subarray(-2 * CHECK_COORDINATES)), LIMB_BITS).map(Number);
	const [members = 0, stopping = 0, ...sketch] = checks;
	if (stopping > 0) return { state, metrics: { stoppedEarly: 1 }, finished: true };

	const words = sum.subarray(2 * countMetricSums(spec), -2 * CHECK_COORDINATES);
	const metrics = loopMetrics(job, sum);
	const { weight, mean } = readMeanUpdate(words.subarray(0, 2 * (1 + parameters.length)));
	const log = [...server.log, { round, weight, means: listLoggedMeans(spec, sum) }];
	if (!isStepDue(server)) {
		const update = new Float32Array(parameters.length);
		if (weight > 0) forEachBlock(mean, (block, from) => update.set(block, from));
		return { state: { ...state, server: { ...server, log, update } }, metrics };
	}

	if (!agree(sketch, members, parameters))
		throw new AlthingError(
			"training.models_differ",
			`The app's server code computed different models at different organizations in round ${round + 1}. It must depend only on the means and the job: not on random numbers, a clock, a local file or a library's version. The job keeps the last model on which all agreed.`,
		);
	const model = decodeBits(words.subarray(2, 2 * (1 + parameters.length)), members);
	if (!allFinite(model)) throw diverged();
	const memory = decodeBits(words.subarray(2 * (1 + parameters.length)), members);
	const next = { ...state, parameters: model, server: { log, memory } };
	const best = bestAfter(spec, next, round + 1, metrics);

	// These describe the round's result, so they must not be shown as those of the model that it started from.
	const marks = namedMetricsOf(spec.training).map(({ name }) => [markTrainingMetric(name), 1]);
	return { state: { ...next, ...(best && { best }) }, metrics: { ...metrics, ...Object.fromEntries(marks) } };
}

/** Compares the variance of the participants' sketches with the tolerance. @param sums ends with the squared norms' sum */
function agree(sums: readonly number[], members: number, parameters: Float32Array): boolean {
	const meanSquare = sums[SKETCH_LENGTH]! / members;
	const variance = meanSquare - sumOfSquares(sums.slice(0, SKETCH_LENGTH).map((total) => total / members));
	const tolerance = STEP_TOLERANCE * Math.sqrt(meanSquare) + MODEL_TOLERANCE * normOf(valuesOf(parameters));
	return variance <= tolerance * tolerance;
}

/** Returns a count sketch (Charikar et al. 2002), whose squared norm is that of the step on average. */
function sketchStep(before: Float32Array, after: Float32Array): number[] {
	const sketch = new Float64Array(SKETCH_LENGTH);
	for (let i = 0; i < before.length; i++) {
		const mixed = Math.imul(i, 0x9e3779b1);
		const sign = (Math.imul(mixed ^ (mixed >>> 15), 0x85ebca6b) >> 31) | 1;
		sketch[i % SKETCH_LENGTH]! += sign * (after[i]! - before[i]!);
	}
	return [...sketch];
}

/** Maps float32 values to integers in the same order, so that the mean of neighbors lies between them. */
function encodeBits(values: Float32Array, words: Uint32Array): void {
	const bits = new Uint32Array(values.buffer, values.byteOffset, values.length);
	for (let i = 0; i < bits.length; i++) {
		const ordered = bits[i]! < SIGN_BIT ? bits[i]! : SIGN_BIT - bits[i]!;
		words[2 * i] = ordered;
		words[2 * i + 1] = ordered < 0 ? -1 : 0;
	}
}

function decodeBits(words: Uint32Array, members: number): Float32Array {
	const bits = new Uint32Array(words.length / 2);
	for (let i = 0; i < bits.length; i++) {
		const ordered = Math.round(((words[2 * i + 1]! | 0) * 2 ** 32 + words[2 * i]!) / members);
		bits[i] = ordered < 0 ? SIGN_BIT - ordered : ordered;
	}
	return new Float32Array(bits.buffer);
}
