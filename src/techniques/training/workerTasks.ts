/**
 * The worker thread's tasks in a training job: a participant's part of each round, and the public step after
 * a sum.
 */

import { releaseMemory } from "#crypto/encoding/releaseMemory.ts";
import { LARGE_BYTES, sha256 } from "#crypto/primitives/hash.ts";
import type { CachedJob, JobCache } from "../../jobs/jobCache.ts";
import { passedFor, recordsOf } from "../../jobs/kernel/records.ts";
import type { SampleHelpers } from "../../jobs/kernel/sharedSums.ts";
import type { LocalJob, LocalOutcome } from "../../jobs/localJob.ts";
import type { StreamedRound } from "../../jobs/passes.ts";
import type {
	AppliedSum,
	ApplyTask,
	ContributeTask,
	LocalContribution,
	OpenedSum,
	PersonalizeTask,
	RoundOutput,
	SumTasks,
	WeighTask,
} from "../../jobs/sumRounds.ts";
import { float32ToBytes } from "../../learning/littleEndian.ts";
import { createTrainer } from "../../learning/trainer.ts";
import { historyBuffers } from "../../privacy/correlatedNoise/encoder.ts";
import { Noise } from "../../privacy/kernel/noise.ts";
import type { Noised } from "../../privacy/kernel/opaque.ts";
import { seal, unseal } from "../../privacy/kernel/sealing.ts";
import { isFinalEvaluation } from "./evaluation/evaluationBudget.ts";
import { finalContribution, tallyContribution } from "./evaluation/finalContribution.ts";
import { isTallyRound, releasedMetrics, requireVaryingLabels } from "./evaluation/finalEvaluation.ts";
import { isAdditive } from "./job/additiveChoice.ts";
import { chooseBackend } from "./job/backendChoice.ts";
import type { ResolvedJobSpec } from "./job/jobSpec.ts";
import { isRecordedAfter } from "./job/keepChoice.ts";
import { isForApp, keepsServerState, loopOf } from "./job/loopChoice.ts";
import type { AttachedTrainer } from "./local/attachedTrainer.ts";
import { LocalTrainer } from "./local/contribution.ts";
import { requireAnswers } from "./local/divergedModel.ts";
import type { LocalData } from "./local/localData.ts";
import {
	decodeLocalState,
	encodeLocalState,
	INITIAL_LOCAL_STATE,
	type LocalState,
} from "./local/localState.ts";
import { noisedReport } from "./local/noisedReport.ts";
import type { OwnModel, OwnModelTasks, TrainOwnTask } from "./local/ownModel.ts";
import { type LocalSite, Rehearsal } from "./local/rehearsal.ts";
import { statedMechanism } from "./local/statedUpdate.ts";
import { appLoop, epochLoop } from "./ownLoop/localLoops.ts";
import { loopMetrics } from "./ownLoop/loopMetrics.ts";
import { applyLoopRound, loopContribution } from "./ownLoop/loopRound.ts";
import { evaluatesCurve, globalParameterCount } from "./plan/plan.ts";
import { type TrainingPlan, widestFastSet } from "./plan/trainingPlan.ts";
import { networkTally, publicCentre } from "./quality/networkTally.ts";
import { finishContribution, withoutShares } from "./release/bufferedRounds.ts";
import { canonicalHash } from "./release/canonicalHash.ts";
import { encodePublicPart } from "./release/clearUpdate.ts";
import {
	decodeGlobalState,
	encodeGlobalState,
	encodeGlobalStateInto,
	parametersInState,
	withNetwork,
} from "./release/globalState.ts";
import { applyOpenedSum } from "./release/narrow/narrowRelease.ts";
import { dropLowBits } from "./release/narrow/noisedRing.ts";
import { planScaledRound } from "./release/narrow/scales.ts";
import { siteNormBound } from "./release/robustUpdate.ts";
import { restoreLength } from "./release/shortRounds.ts";
import { validatesInputs } from "./robustness/robustnessChoice.ts";

type Job = LocalJob<ResolvedJobSpec, TrainingPlan>;

/** A cached job with its data loaded and its graphs compiled. */
interface OpenSite extends CachedJob, LocalSite {
	/** Present if the work must be padded. */
	readonly rehearsal: Rehearsal | undefined;
}

const NONE = {
	features: new Float32Array(0),
	labels: new Float32Array(0),
	rows: 0,
	columns: [],
	labelNames: [],
};
/** Stands in for a dataset that is streamed elsewhere. */
const NO_RECORDS: LocalData = { train: NONE, heldOut: NONE };

/** @param attached the organization's own trainer, which then computes the model of every job */
export function trainingWorkerTasks(
	sites: JobCache,
	attached?: AttachedTrainer,
	helpers?: SampleHelpers,
): Required<SumTasks> & OwnModelTasks {
	const open = (job: Job) => () => openSite(job, attached, helpers);
	return {
		contribute: (job: Job, task: ContributeTask) =>
			sites.use(job, open(job), async (site) => {
				const { round, state } = task;
				if (attached && loopOf(job.spec)) return await contributeLoop(attached, site.data, job, task);
				if (isTallyRound(job, round)) return await contributeTally(site, job, task);

				// One rehearsal times full and fast rounds, so it draws the most noise.
				const rehearsed = { round, state, fastSet: widestFastSet(job.plan), length: task.length };
				const streamed = passedFor(job, task.streamed, "round")?.round;
				const contribution = await onSite(site, round, streamed, (one, part) =>
					contribute(one, job, one === site ? task : rehearsed, part),
				);
				attached?.releaseAnswers();
				if (task.ownsState === true) releaseMemory(task.state);
				return attached === undefined ? withLastMomentum(contribution, task) : contribution;
			}),

		personalize: (job: Job, { rounds, state, own }: PersonalizeTask): Promise<LocalOutcome<Uint8Array>> =>
			sites.use(job, open(job), async (site) => {
				const { plan } = job;
				const common = decodeGlobalState(state, globalParameterCount(plan));
				const finish = ({ siteTrainer }: LocalSite) =>
					siteTrainer.finish(
						rounds,
						common,
						ownState(plan, siteTrainer === site.siteTrainer ? own : undefined),
					);
				return { result: encodeLocalState(await onSite(site, undefined, undefined, finish)) };
			}),

		async weigh(
			{ spec, plan }: Job,
			{ prepared, staleness, state }: WeighTask,
		): Promise<LocalOutcome<Noised<RoundOutput>>> {
			const common = decodeGlobalState(state, globalParameterCount(plan));
			const normBound = validatesInputs(spec) ? siteNormBound(spec, common) : undefined;
			const { value, draws } = unseal(prepared);
			const mechanism = statedMechanism(spec, plan, plan.noise[0]!.parameterSigma);
			const noise = new Noise();
			const addShare = (update: Int32Array) => mechanism === "none" || noise.add(update, mechanism);

			const vector = finishContribution(plan, value.vector, staleness, addShare, normBound);
			// The update was the only part without noise.
			const earlier = mechanism === "none" ? draws : draws.filter(({ kind }) => kind !== "exact");
			return {
				result: seal({ vector }, [...earlier, ...noise.draws]),
				transfer: [vector.buffer as ArrayBuffer],
			};
		},

		async apply(
			job: Job,
			{ state: before, ownsState: inPlace = false, ...released }: ApplyTask,
		): Promise<LocalOutcome<AppliedSum>> {
			const { spec, plan } = job;
			const ownsLoop = loopOf(spec) !== undefined;
			if (isFinalEvaluation(spec.training, released.round)) {
				const metrics = ownsLoop
					? loopMetrics(job, released.sum, true)
					: evaluated(job, before, released).result.metrics;
				const transfer = inPlace ? [before.buffer as ArrayBuffer] : [];
				return { result: withHashes(job, released.round, { state: before, metrics }), transfer };
			}

			const state = decodeGlobalState(before, globalParameterCount(plan));
			const applied = ownsLoop
				? applyLoopRound(job, state, released, inPlace)
				: applyOpenedSum(job, state, { ...released, sum: restoreLength(job, released.sum) }, inPlace);
			if (inPlace) releaseMemory(released.sum);
			const after = inPlace ? encodeGlobalStateInto(before, applied.state) : encodeGlobalState(applied.state);
			return {
				result: withHashes(job, released.round, {
					...applied,
					state: after,
					metrics: { ...applied.metrics },
					...(released.isNarrow && applied.state.narrow?.isCoarse && { isCoarse: true }),
				}),
				transfer: [after.buffer as ArrayBuffer],
			};
		},

		trainOwn: (
			job: Job,
			{ round, state, streamed, omitsRecords }: TrainOwnTask,
		): Promise<LocalOutcome<OwnModel>> =>
			sites.use(job, open(job), async (site) => {
				const common = decodeGlobalState(state, job.plan.parameterCount);
				const train = async ({ siteTrainer }: LocalSite, part: StreamedRound | undefined) => {
					const noise = new Noise(undefined, { omitsRecords });
					return { ...(await siteTrainer.ownModel(round, common, part, noise)), noise };
				};
				const part = passedFor(job, streamed, "round")?.round;
				const { parameters, metrics, noise } = await onSite(site, round, part, train);
				const model = float32ToBytes(parameters);
				return {
					result: { model: seal(model, noise.draws), metrics },
					transfer: [model.buffer as ArrayBuffer],
				};
			}),
	};
}

async function openSite(
	job: Job,
	attached: AttachedTrainer | undefined,
	helpers?: SampleHelpers,
): Promise<OpenSite> {
	const { spec, plan, splitKey } = job;
	const records = recordsOf(job);
	const parts = records?.kind === "parts" ? records : NO_RECORDS;
	const data = spec.training.records === "all" ? unsplit(parts) : parts;
	const engine = { backend: chooseBackend(spec), threads: job.threads };
	const trainer = attached ?? (await createTrainer({ model: plan.model, ...engine }));
	const roundPlan = spec.training.schedule === "buffered" ? withoutShares(plan) : plan;
	const paddedTo = attached === undefined ? job.paddedTo : undefined;
	return {
		data,
		trainer,
		rehearsal: paddedTo && new Rehearsal(spec, roundPlan, { data, trainer }, paddedTo),
		siteTrainer: new LocalTrainer({
			spec,
			plan: roundPlan,
			data,
			trainer,
			ownLoop: attached,
			// Whether other threads take part would depend on the size of a cohort.
			helpers: paddedTo === undefined ? helpers : undefined,
			// The padding of a cohort already covers the largest sample.
			isFilled: paddedTo === undefined,
			participationKey: splitKey,
			slots: records?.kind === "parts" ? records.slots : undefined,
		}),
		// This is an upper bound: shared data is counted for each job that uses it.
		bytes: 4 * (plan.model.inputs + 1) * (data.train.rows + data.heldOut.rows) + 8 * plan.length,
		close: () => trainer.dispose(),
	};
}

/** Runs a task on the job's records, padded if it must be. */
function onSite<Result>(
	site: OpenSite,
	round: number | undefined,
	streamed: StreamedRound | undefined,
	task: (site: LocalSite, streamed: StreamedRound | undefined) => Promise<Result>,
): Promise<Result> {
	const work = () => task(site, streamed);
	return site.rehearsal?.pad(round, streamed, task, work) ?? work();
}

/** Merges a trainer's record indices into one training set. */
function unsplit({ train, heldOut }: LocalData): LocalData {
	const rows = train.rows + heldOut.rows;
	const features = new Float32Array(rows);
	features.set(train.features);
	features.set(heldOut.features, train.rows);
	// Sort into the trainer's order, so that the rounding of its sums does not depend on the secret split.
	features.sort();
	return { train: { ...train, rows, features, labels: new Float32Array(rows) }, heldOut: NONE };
}

async function contribute(
	{ siteTrainer, trainer, data }: LocalSite,
	job: Job,
	task: ContributeTask,
	streamed: StreamedRound | undefined,
): Promise<LocalOutcome<LocalContribution>> {
	const { spec, plan } = job;
	const { round, history, unsent, momentum } = task;
	const stored = decodeGlobalState(task.state, globalParameterCount(plan));
	const evaluates = isFinalEvaluation(spec.training, round) || evaluatesCurve(spec, plan, round);
	const state = evaluates ? withNetwork(plan, stored) : stored;
	if (plan.model.tensors === undefined && state.parameters.length > 0)
		await requireAnswers(trainer, state.parameters, spec);
	const before = ownState(plan, task.own);
	const noise = new Noise(undefined, task);
	if (isFinalEvaluation(spec.training, round)) {
		const evaluation = await siteTrainer.evaluate(round, state, before, streamed);
		// Under MPC every round runs the same circuits, here on an update of zeros.
		const update = plan.onShares && { publicPart: encodePublicPart(new Float64Array(plan.whole.length)) };
		const vector = finalContribution(spec.privacy, plan.final!, evaluation, noise, plan.lossBound);
		return { result: { output: seal({ vector, ...update }, noise.draws) } };
	}

	const memory = { history, unsent, momentum, own: before };
	const { own, vector, fast, publicPart, draws, ...contribution } = await siteTrainer.contribute(
		round,
		state,
		memory,
		streamed,
		task.fastSet,
		task.omitsRecords,
		task.isNarrow ? planScaledRound(job, state, round) : undefined,
		task.length,
	);
	if (plan.narrow?.kind === "noised")
		for (const noised of fast ? [vector, fast.vector] : [vector]) dropLowBits(noised, plan.narrow);
	const output = { vector, publicPart, ...(fast && { fast }) };
	if (plan.report !== undefined) {
		const { lossSum, examples } = await trainer.evaluate(state.parameters, data.heldOut, plan.lossBound);
		output.publicPart = noisedReport(lossSum / plan.lossBound, examples, plan.report, noise);
	}

	// Storing the state takes time, so with a cohort it must not matter whether any record changed it.
	const isStored = own !== before || (job.paddedTo !== undefined && spec.personalization !== undefined);
	const moved = [vector, fast?.vector, contribution.momentum, contribution.unsent];
	return {
		result: {
			...contribution,
			output: seal(output, [...draws, ...noise.draws]),
			...(isStored && { own: encodeLocalState(own) }),
		},
		transfer: [
			...historyBuffers(contribution.history),
			...moved.flatMap((values) => (values === undefined ? [] : [values.buffer as ArrayBuffer])),
		],
	};
}

/** Hands back the momentum that the node has moved here, which saves a copy of the model's size. */
function withLastMomentum(
	outcome: LocalOutcome<LocalContribution>,
	{ momentum }: ContributeTask,
): LocalOutcome<LocalContribution> {
	if (momentum === undefined) return outcome;
	const transfer = [...(outcome.transfer ?? []), momentum.buffer as ArrayBuffer];
	return { result: { ...outcome.result, lastMomentum: momentum }, transfer };
}

/** Contributes the final model's quality tally. A streamed dataset has been tallied by its pass. */
async function contributeTally(
	site: OpenSite,
	job: Job,
	task: ContributeTask,
): Promise<LocalOutcome<LocalContribution>> {
	const { spec, plan } = job;
	const state = withNetwork(plan, decodeGlobalState(task.state, globalParameterCount(plan)));
	await requireAnswers(site.trainer, state.parameters, spec);

	const tally = ({ data, trainer }: LocalSite) =>
		networkTally({ spec, plan, data, trainer }, state, ownState(plan, task.own));
	const sums =
		passedFor(job, task.streamed, "cells")?.cells ?? (await onSite(site, task.round, undefined, tally));

	const noise = new Noise(undefined, task);
	const vector = tallyContribution(spec.privacy, plan.final!, sums, noise);
	return { result: { output: seal({ vector }, noise.draws) } };
}

async function contributeLoop(
	attached: AttachedTrainer,
	data: LocalData,
	job: Job,
	{ round, state, ownsState, isNarrow }: ContributeTask,
): Promise<LocalOutcome<LocalContribution>> {
	const { spec, plan } = job;
	const server = keepsServerState(spec) ? decodeGlobalState(state, plan.parameterCount).server : undefined;
	const loop = isForApp(spec)
		? appLoop(spec, attached.askApp.bind(attached), server)
		: epochLoop(job, attached, data);
	const narrow = isNarrow
		? planScaledRound(job, decodeGlobalState(state, plan.parameterCount), round)
		: undefined;
	const vector = await loopContribution(
		job,
		round,
		parametersInState(state, plan.parameterCount),
		loop,
		narrow,
	);

	attached.releaseAnswers();
	if (ownsState === true) releaseMemory(state);
	return { result: { output: seal({ vector }, []) }, transfer: [vector.buffer as ArrayBuffer] };
}

/** Adds the hashes of a large state or network, which would hold up the node's event loop. */
function withHashes({ spec, plan }: Job, round: number, applied: AppliedSum): AppliedSum {
	const { state } = applied;
	const isWanted = isAdditive(spec)
		? round < spec.training.rounds && isRecordedAfter(spec, round + 1)
		: state.length >= LARGE_BYTES;
	if (!isWanted) return applied;

	const count = globalParameterCount(plan);
	const parameters = isAdditive(spec)
		? withNetwork(plan, decodeGlobalState(state, count)).parameters
		: parametersInState(state, count);
	return { ...applied, hashes: { state: sha256(state), model: canonicalHash(spec, plan.model, parameters) } };
}

/**
 * Returns the outcome of the final evaluation, which leaves the state unchanged.
 * @throws AlthingError `training.constant_label`
 */
export function evaluated(
	{ spec, plan }: Pick<Job, "spec" | "plan">,
	state: Uint8Array,
	opened: Pick<OpenedSum, "sum" | "survivors">,
): LocalOutcome<AppliedSum> {
	const isValueTally = plan.final!.quality?.classes === 0;
	const centre = isValueTally && publicCentre(spec, decodeGlobalState(state, globalParameterCount(plan)));
	// A centre that the network predicts may differ in its last bits between machines, and the metrics are certified.
	const known = centre === false || centre instanceof Float32Array ? undefined : centre;
	requireVaryingLabels(plan.final!, opened, spec.data.description, known !== undefined);
	return { result: { state, metrics: releasedMetrics(plan.final!, opened, spec.data.description, known) } };
}

function ownState({ parameterCount, shared }: TrainingPlan, own: Uint8Array | undefined): LocalState {
	return own === undefined
		? INITIAL_LOCAL_STATE
		: decodeLocalState(own, { parameterCount, sharedCount: shared.count });
}
