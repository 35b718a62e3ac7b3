/**
 * The local steps of one round for FedSGD, FedAvg, FedProx, SCAFFOLD, FedNova, pFedMe and clustering. They
 * yield a descent direction and the next local state. Nothing is clipped, weighted or noised here, except
 * inside DP-SGD steps.
 */

import { AlthingError, hasCode } from "#crypto/error.ts";
import type { Dataset } from "#src/data/dataset.ts";
import type { StreamedRound } from "#src/jobs/passes.ts";
import { allFinite } from "#src/learning/finite.ts";
import { accumulatedSteps, type DescentRule } from "#src/learning/localDescent.ts";
import {
	difference,
	diverged,
	type LocalModel,
	type LocalTrainingPlan,
	type LocalUpdate,
	lazyDescent,
	trainLocally,
} from "#src/learning/localTraining.ts";
import { trainByProximalModels } from "#src/learning/proximalTraining.ts";
import type { GradientSum, Trainer } from "#src/learning/trainer.ts";
import { divided, scaled, type Values, type Vector, valuesOf } from "#src/privacy/values.ts";
import { bufferCount } from "../job/bufferChoice.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { clusterPhase, keepsOwnLayers } from "../job/personalizationChoice.ts";
import { movingMask, placeShared, sharedValues, takeShared, withOwn } from "../job/sharedParameters.ts";
import { localStepsOf } from "../job/trainingChoice.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import { LOSS_UNIT, MAX_STEPS, variateUnit } from "../plan/updateLayout.ts";
import type { GlobalState } from "../release/globalState.ts";
import type { OwnLoop } from "./attachedTrainer.ts";
import type { LocalState } from "./localState.ts";

/** The inputs from which a participant computes its updates. */
export interface LocalContext {
	readonly spec: ResolvedJobSpec;
	readonly plan: TrainingPlan;
	readonly train: Dataset;
	readonly trainer: Trainer;
	/** The model's own training loop, if it has one. */
	readonly ownLoop?: OwnLoop | undefined;
	/**
	 * Randomness for shuffling, which privacy does not depend on. Defaults to the system's generator; tests may
	 * seed it.
	 */
	readonly random?: ((length: number) => Uint8Array) | undefined;
	/** Replaces `train` if the records do not fit in memory. */
	readonly streamed?: StreamedRound | undefined;
	/** Takes over the model-sized vectors behind an update, so that they can be freed once nothing reads them. */
	readonly onComputed?: ((vector: Vector) => void) | undefined;
}

export interface LocalSteps {
	/** The update's coordinates, without the count of adaptive clipping. */
	readonly direction: Values;
	/** The index of the global model that was trained. */
	readonly cluster: number;
	/** For FedNova, the number of steps that the direction was divided by. Otherwise 0. */
	readonly steps: number;
	/** The model's buffers after the steps, if the job has any. */
	readonly buffers?: Float32Array | undefined;
	/** @param factor the factor in [0, 1] that scales the direction before aggregation */
	keep(factor: number): LocalState;
}

/** A global model as this participant uses it. */
export interface ModelHere {
	readonly cluster: number;
	/** The parameters in the global state. */
	readonly common: Float32Array;
	/** The same parameters with this participant's personal layers. */
	readonly parameters: Float32Array;
}

/**
 * Returns the global model that fits the participant's training set best (IFCA: Ghosh et al. 2020,
 * arXiv:2006.04088), with its personal layers merged in.
 */
export async function modelHere(
	site: LocalContext,
	round: number,
	state: GlobalState,
	own: LocalState,
): Promise<ModelHere> {
	const { spec, plan } = site;
	const models = globalModels(plan, state);
	const phase = clusterPhase(spec.personalization, spec.training, round);
	let cluster = 0;
	if (phase === "parting" || phase === "apart") {
		const offsets = phase === "parting" ? state.clusterLosses : undefined;
		const losses = (await meanLosses(site, models)).map((loss, i) => loss - (offsets?.[i] ?? 0));
		cluster = losses.indexOf(Math.min(...losses));
	}
	const common = models[cluster]!;
	const hasOwn = keepsOwnLayers(spec.personalization) && own.parameters !== undefined;
	return { cluster, common, parameters: hasOwn ? withOwn(plan.shared, common, own.parameters!) : common };
}

/** How the parameters of the global state divide into models. */
export interface ModelCounts {
	readonly whole: { readonly clusters: number };
	readonly parameterCount: number;
}

/** Returns each model's mean loss on the training set. */
async function meanLosses(
	{ plan, train, trainer }: LocalContext,
	models: readonly Float32Array[],
): Promise<number[]> {
	const losses: number[] = [];
	for (const model of models)
		losses.push((await trainer.evaluate(model, train, plan.lossBound)).lossSum / Math.max(1, train.rows));
	return losses;
}

/** Returns the global models as views of the state's parameters. */
export function globalModels(
	{ whole, parameterCount }: ModelCounts,
	{ parameters }: Pick<GlobalState, "parameters">,
): Float32Array[] {
	return Array.from({ length: whole.clusters }, (_, cluster) =>
		parameters.subarray(cluster * parameterCount, (cluster + 1) * parameterCount),
	);
}

/** The node's own steps leave the parameters. A trainer's own loop sends their change. */
export type Trained = LocalModel | LocalUpdate;

/** Trains from a model. Any DP-SGD noise is the implementation's responsibility. */
export type LocalTraining = (start: Float32Array, rule: DescentRule) => Promise<Trained>;

/**
 * Runs one round of local steps.
 * @param train {@link plainSteps} or DP-SGD
 * @throws AlthingError `learning.*`; `learning.not_finite` if training diverges
 */
export async function runLocalSteps(
	site: LocalContext,
	round: number,
	state: GlobalState,
	own: LocalState,
	train: LocalTraining,
): Promise<LocalSteps> {
	const { spec, trainer } = site;
	const { training, personalization } = spec;
	if (clusterPhase(personalization, training, round) === "measured")
		return await measuredLosses(site, state, own);
	const here = await modelHere(site, round, state, own);
	if (training.algorithm === "fedsgd") {
		const { sum, examples, buffers }: Omit<GradientSum, "lossSum"> =
			site.streamed?.gradient ?? (await trainer.gradientSum(here.parameters, site.train));
		if (!allFinite(sum)) throw new AlthingError("learning.not_finite", "The gradient is not finite.");
		// A float32 sum comes from an attached trainer, which releases it itself.
		if (site.streamed?.gradient === undefined && sum instanceof Float64Array) site.onComputed?.(sum);
		const mean = divided(valuesOf(sum), examples);
		return { ...ofOneModel(site, here, own, mean), buffers };
	}
	const rule = localStepsOf(training, round, here.common);
	if (personalization?.method === "pfedme") {
		const {
			weight,
			innerSteps,
			learningRate: innerLearningRate = training.localLearningRate,
		} = personalization;
		const plan = { ...rule, weight, innerSteps, innerLearningRate };
		const { personal, ...update } = await trainByProximalModels(
			trainer,
			here.common,
			site.train,
			plan,
			site.random,
		);
		const buffers = buffersAfter(site, { start: here.common, update });
		return { ...ofOneModel(site, here, { ...own, parameters: personal }, negative(update.delta)), buffers };
	}
	if (training.algorithm === "scaffold") return await controlledSteps(site, state, own, here, rule, train);
	const trained = await localUpdate(site, here, rule, train);
	const { start, update } = trained;
	if ("parameters" in update && site.streamed?.trained === undefined) site.onComputed?.(update.parameters);
	const direction = "parameters" in update ? lazyDescent(start, update.parameters) : negative(update.delta);
	const after = keptLayers(site, own, trained);
	const buffers = buffersAfter(site, trained);
	if (training.algorithm !== "fednova") return { ...ofOneModel(site, here, after, direction), buffers };
	const steps = accumulatedSteps(update.steps, rule);
	return { ...ofOneModel(site, here, after, divided(direction, steps)), steps, buffers };
}

/**
 * Sends the models' losses in the first coordinates instead of an update. The sum reveals their mean over the
 * participants.
 */
async function measuredLosses(site: LocalContext, state: GlobalState, own: LocalState): Promise<LocalSteps> {
	const losses = await meanLosses(site, globalModels(site.plan, state));
	const mean = losses.reduce((sum, loss) => sum + loss, 0) / losses.length;
	const direction = new Float64Array(site.plan.whole.clusters * site.plan.shared.count);
	direction.set(losses.map((loss) => (loss - mean) * LOSS_UNIT));
	return { direction: valuesOf(direction), cluster: 0, steps: 0, keep: () => own };
}

/** Local epochs without noise. For a streamed dataset they have already run, from {@link epochsStart}. */
export function plainSteps(site: LocalContext): LocalTraining {
	const { spec } = site;
	const trained = site.streamed?.trained;
	if (trained !== undefined) {
		return async () => {
			if (trained === "diverged") throw diverged();
			return trained;
		};
	}
	const { localEpochs: epochs, localBatch: batchSize, algorithm } = spec.training;
	const most = algorithm === "fednova" ? { mostSteps: MAX_STEPS } : {};
	return (start, rule) => epochsFrom(site, start, { ...rule, epochs, batchSize, ...most });
}

/** Runs local epochs, using the model's own loop if it has one and the steps are plain SGD. */
export function epochsFrom(
	{ train, trainer, ownLoop, random }: LocalContext,
	start: Float32Array,
	plan: LocalTrainingPlan,
): Promise<Trained> {
	const { momentum = 0, proximal, correction, moving, mostSteps } = plan;
	const isPlain = momentum === 0 && (proximal ?? correction ?? moving ?? mostSteps) === undefined;
	if (isPlain && ownLoop !== undefined) return ownLoop.trainEpochs(start, train, plan);
	return trainLocally(trainer, start, train, plan, random);
}

/**
 * Returns the start and the rule that {@link runLocalSteps} would pass to `train`, for a participant without
 * personal layers.
 */
export function epochsStart(
	{ spec, plan }: Pick<LocalContext, "spec" | "plan">,
	round: number,
	state: GlobalState,
	own: LocalState,
): { readonly start: Float32Array; readonly rule: ReturnType<typeof localStepsOf> & DescentRule } {
	const start = globalModels(plan, state)[0]!;
	const rule = localStepsOf(spec.training, round, start);
	if (spec.training.algorithm !== "scaffold") return { start, rule };
	return { start, rule: { ...rule, correction: controls(plan, state, own).correction } };
}

interface LocallyTrained {
	readonly start: Float32Array;
	readonly update: Trained;
}

/** Runs local steps. FedRep trains the personal layers first, then the shared ones. */
async function localUpdate(
	{ spec, plan, train, trainer, random }: LocalContext,
	{ parameters }: ModelHere,
	rule: DescentRule,
	local: LocalTraining,
): Promise<LocallyTrained> {
	const { training, personalization } = spec;
	if (personalization?.method !== "fedrep")
		return { start: parameters, update: await local(parameters, rule) };
	const ownSteps = {
		learningRate: rule.learningRate,
		epochs: personalization.ownEpochs,
		batchSize: training.localBatch,
		moving: movingMask(plan.shared, "own"),
	};
	const sharedSteps = { ...rule, moving: movingMask(plan.shared, "shared") };
	const { parameters: start } = await trainLocally(trainer, parameters, train, ownSteps, random).catch(
		async (error) => {
			// A quick round would show that some record diverged.
			if (hasCode(error, "learning.not_finite")) await local(parameters, sharedSteps);
			throw error;
		},
	);
	return { start, update: await local(start, sharedSteps) };
}

/**
 * SCAFFOLD (Karimireddy et al. 2020, algorithm 1, option II). Steps are corrected by c - c_i, and then c_i <-
 * c_i - c + (x - y) / (K learningRate). The change in c_i is scaled to about the size of the update and
 * appended to it, so both are clipped together.
 */
async function controlledSteps(
	site: LocalContext,
	state: GlobalState,
	own: LocalState,
	here: ModelHere,
	rule: DescentRule,
	train: LocalTraining,
): Promise<LocalSteps> {
	const { spec, plan } = site;
	const { shared } = plan;
	const { common, variate, correction } = controls(plan, state, own);
	const trained = await localUpdate(site, here, { ...rule, correction }, train);
	const { start, update } = trained;
	const delta = "parameters" in update ? difference(update.parameters, start) : update.delta;
	const scale = update.steps * rule.learningRate;
	const sharedDelta = takeShared(shared, delta);
	const change = Float64Array.from(sharedDelta, (value, i) => -value / scale - common[i]!);
	const unit = variateUnit(spec.training);
	const direction = new Float64Array(2 * shared.count);
	for (let i = 0; i < shared.count; i++) {
		direction[i] = -sharedDelta[i]!;
		direction[shared.count + i] = change[i]! * unit;
	}
	const after = keptLayers(site, own, trained);
	return {
		direction: valuesOf(direction),
		cluster: 0,
		steps: 0,
		buffers: buffersAfter(site, trained),
		keep: (factor) => ({
			...after,
			controlVariate: variate.map((value, i) => value + factor * change[i]!),
		}),
	};
}

/** c and c_i, over the shared parameters, and c - c_i over all. */
function controls({ shared }: Pick<TrainingPlan, "shared">, state: GlobalState, own: LocalState) {
	const common = state.controlVariate ?? new Float64Array(shared.count);
	const variate = own.controlVariate ?? new Float64Array(shared.count);
	const correction = placeShared(
		shared,
		common.map((value, i) => value - variate[i]!),
	);
	return { common, variate, correction };
}

/** Returns the local state with the trained personal layers, if the job has any. */
function keptLayers({ spec }: LocalContext, own: LocalState, { start, update }: LocallyTrained): LocalState {
	return keepsOwnLayers(spec.personalization) ? { ...own, parameters: parametersAfter(start, update) } : own;
}

function buffersAfter({ spec }: LocalContext, { start, update }: LocallyTrained): Float32Array | undefined {
	const count = bufferCount(spec);
	return count === 0 ? undefined : parametersAfter(start, update, start.length - count);
}

/** Wraps steps whose local state does not depend on how the vector is clipped. */
function ofOneModel(
	{ plan }: LocalContext,
	{ cluster }: ModelHere,
	own: LocalState,
	direction: Values,
): LocalSteps {
	const { shared, whole } = plan;
	const after = whole.clusters > 1 ? { ...own, cluster } : own;
	const values = shared.count === shared.of ? direction : sharedValues(shared, direction);
	if (whole.clusters === 1) return { direction: values, cluster, steps: 0, keep: () => after };
	const placed = new Float64Array(whole.clusters * shared.count);
	values.read(0, placed.subarray(cluster * shared.count, (cluster + 1) * shared.count));
	return { direction: valuesOf(placed), cluster, steps: 0, keep: () => after };
}

/** Returns a copy of the trained parameters from `from` on. A difference of float32 values is exact in double precision. */
export function parametersAfter(start: Float32Array, trained: Trained, from = 0): Float32Array {
	if ("parameters" in trained) return trained.parameters.slice(from);
	return start.subarray(from).map((value, i) => value + trained.delta[from + i]!);
}

function negative(vector: Vector): Values {
	return scaled(valuesOf(vector), -1);
}
