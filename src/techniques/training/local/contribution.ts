/**
 * One participant's contribution to a round: it samples, clips, sums, evaluates, encodes and adds noise. Only
 * the resulting integer vector leaves the node, masked. The sum without noise exists only here and, with
 * correlated noise, in an in-memory history.
 */

import { AlthingError } from "../../../../crypto/error.ts";
import type { Dataset } from "../../../data/dataset.ts";
import { participationSlots } from "../../../data/split/participation.ts";
import type { StreamedRound } from "../../../jobs/passes.ts";
import type { FastInput } from "../../../jobs/sumRounds.ts";
import type { Evaluation, Trainer } from "../../../learning/trainer.ts";
import { PARTITIONS } from "../../../privacy/budget/records.ts";
import { encodeToRing } from "../../../privacy/bulkEncoding.ts";
import { type CorrelationHistory, combine } from "../../../privacy/correlatedNoise/encoder.ts";
import { cycleOf } from "../../../privacy/correlatedNoise/strategy.ts";
import type { Draw, GaussianMechanism } from "../../../privacy/kernel/draws.ts";
import { unlessFailed } from "../../../privacy/kernel/failures.ts";
import { Noise } from "../../../privacy/kernel/noise.ts";
import type { FastSet } from "../../../privacy/noiseShares.ts";
import { type FillWords, systemWords } from "../../../privacy/samplers/randomWords.ts";
import { roundStochastically } from "../../../privacy/stochasticRounding.ts";
import { discard, forEachBlock, type Values, type Vector, valuesOf, whole } from "../../../privacy/values.ts";
import { isMeasuring } from "../automatic/automaticState.ts";
import { isFinalEvaluation } from "../evaluation/evaluationBudget.ts";
import type { NamedEvaluation } from "../evaluation/finalEvaluation.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { isClientLevel, recordRate } from "../job/privacyChoice.ts";
import { requireNoRetiredOptions } from "../job/retiredOptions.ts";
import { usesAllRecords } from "../job/statisticsChoice.ts";
import { localStepNoise } from "../plan/noise/localNoisePlan.ts";
import { evaluatesCurve, noiseLevelOf } from "../plan/plan.ts";
import { rootDataOf } from "../plan/rootData.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import { METRICS, type RoundNoise, splitShareOf } from "../plan/trainingPlan.ts";
import { putBuffers } from "../release/bufferMeans.ts";
import { encodePublicPart } from "../release/clearUpdate.ts";
import type { GlobalState } from "../release/globalState.ts";
import { errorOf } from "../release/labelUnit.ts";
import { metricSensitivity, putMetrics, withinRoom } from "../release/metricPacking.ts";
import { robustUpdate } from "../release/robustUpdate.ts";
import { roundCompression } from "../release/roundCompression.ts";
import { clearChoiceOf } from "../robustness/robustnessChoice.ts";
import type { OwnLoop } from "./attachedTrainer.ts";
import { inUnitOf, type LocalData } from "./localData.ts";
import { INITIAL_LOCAL_STATE, type LocalState } from "./localState.ts";
import { type LocalContext, modelHere, plainSteps, runLocalSteps } from "./localSteps.ts";
import { finishedPersonal, personalRound } from "./personalModel.ts";
import {
	clientUpdate,
	type LocalNoise,
	type LocalUpdate,
	privateLocalUpdate,
	type RoundContext,
	recordUpdate,
	unprotectedUpdate,
} from "./updates.ts";

export interface Contribution {
	/** Modulo 2^modulusBits, including this participant's noise share. */
	readonly vector: Uint32Array;
	/** The same with only the first part of the share, if that suffices in the fast session. */
	readonly fast?: FastInput;
	/** The update itself, in modes that do not send it through secure aggregation. */
	readonly publicPart?: Uint8Array;
	readonly draws: readonly Draw[];
	/** The index of the plan's noise level, which determines the charge. */
	readonly level: number;
	/** Correlated noise: the participations in the vector (see CombinedSum). Otherwise empty. */
	readonly participations: readonly string[];
	/**
	 * With correlated noise, the history for the next round. It holds sums without noise and never leaves the
	 * process.
	 */
	readonly history?: CorrelationHistory;
	/**
	 * With error feedback, the unsent residual. It carries over to the next round once this contribution is
	 * aggregated, and never leaves the process.
	 */
	readonly unsent?: Float32Array;
	/** The client momentum, including this update. */
	readonly momentum?: Float32Array;
	/** The local state that takes effect if this vector is in the round's certified sum. */
	readonly own: LocalState;
}

/** The state that a participant carries over from its earlier contributions. */
export interface Memory {
	readonly history?: CorrelationHistory | undefined;
	/**
	 * See {@link Contribution.unsent}. All three fields below are from the last round whose sum included this
	 * participant.
	 */
	readonly unsent?: Float32Array | undefined;
	readonly momentum?: Float32Array | undefined;
	/** See {@link Contribution.own}. */
	readonly own?: LocalState | undefined;
}

/** Computes one participant's contributions to one job. */
export class LocalTrainer {
	readonly #spec: ResolvedJobSpec;
	readonly #plan: TrainingPlan;
	readonly #data: LocalData;
	readonly #site: LocalContext;
	readonly #roundingWords: FillWords;
	readonly #localNoise: LocalNoise | undefined;
	/** With correlated noise, each training example's slot in the cycle. */
	readonly #slots: Uint32Array | undefined;
	#root: Dataset | undefined;

	constructor(input: {
		readonly spec: ResolvedJobSpec;
		readonly plan: TrainingPlan;
		readonly data: LocalData;
		readonly trainer: Trainer;
		readonly ownLoop?: OwnLoop | undefined;
		/** The participant's secret 32-byte key for the dataset. Only correlated noise needs it. */
		readonly participationKey?: Uint8Array;
		/**
		 * With correlated noise, each training record's slot in the cycle, if it cannot be derived from `data`.
		 */
		readonly slots?: Uint32Array | undefined;
		/** Randomness for stochastic rounding. Defaults to the system's generator; tests may seed it. */
		readonly roundingWords?: FillWords;
		/** See {@link LocalContext}. */
		readonly random?: LocalContext["random"];
	}) {
		const { spec, plan } = input;
		const data = inUnitOf(spec, input.data);
		this.#spec = spec;
		this.#plan = plan;
		this.#data = data;
		const { trainer, ownLoop, random } = input;
		this.#site = { spec, plan, train: data.train, trainer, ownLoop, random };
		this.#roundingWords = input.roundingWords ?? systemWords;
		if (spec.privacy.mechanism === "site_gaussian")
			this.#localNoise = localStepNoise(plan, spec.privacy.clippingNorm, spec.training.localBatch);
		const slots = input.slots ?? slotsOf(plan, data, input.participationKey);
		// All rows of a person have the same slot.
		this.#slots = slots && (data.train.personStarts?.subarray(0, -1).map((start) => slots[start]!) ?? slots);
	}

	/**
	 * Computes the vector for one round.
	 * @param streamed replaces the records if they do not fit in memory
	 * @param fastSet the members of the fast session that asks for the vector, if one does
	 * @throws AlthingError `job.batch_too_small` if this participant samples more records than the public
	 *   expected batch allows, `learning.*`
	 */
	async contribute(
		round: number,
		state: GlobalState,
		memory: Memory = {},
		streamed?: StreamedRound,
		fastSet?: FastSet,
	): Promise<Contribution> {
		requireNoRetiredOptions(this.#spec);
		const { layout, length, encoding, compression } = this.#plan;
		const { evaluateEveryRounds, rounds } = this.#spec.training;
		const level = noiseLevelOf(this.#plan, round, rounds, state);
		const sizes = this.#plan.noise[level]!;
		const noise = new Noise();
		const { publicValues } = this.#plan;
		const compressed =
			compression === undefined ? undefined : roundCompression(compression, state.compression, round);
		const own = memory.own ?? INITIAL_LOCAL_STATE;
		const computed: Vector[] = [];
		const site = {
			...this.#site,
			compression: compressed,
			unsent: memory.unsent,
			own,
			streamed,
			noise,
			onComputed: (vector: Vector) => computed.push(vector),
		};
		const { update, weights, buffers, ...rest } = await this.#update(site, round, state, memory);
		const evaluates = round % evaluateEveryRounds === 0;
		const hasMetrics = evaluatesCurve(this.#spec, this.#plan, round);
		const metrics = hasMetrics
			? this.#metrics(await this.evaluate(round, state, own, streamed), sizes)
			: new Float64Array(METRICS);
		const vector = new Uint32Array(length);
		const encoded = vector.subarray(0, layout.update);
		const split = splitShareOf(this.#plan, sizes, fastSet);
		const mechanism = updateMechanism(
			this.#spec,
			this.#plan,
			split ? { parameterSigma: split.sigmaFast } : sizes,
		);
		const encode = (values: Vector | Values, grid: typeof encoding) =>
			// Local DP-SGD has noised the update already.
			this.#localNoise === undefined
				? noise.encode(values, grid, mechanism, encoded)
				: encodeToRing(values, grid, "none", encoded);
		const shown = new Float64Array(publicValues ?? 0);
		if (publicValues !== undefined) {
			update.read(0, shown.subarray(0, update.length));
			await this.#addRootUpdate(shown, round, state);
		} else if (compressed === undefined) encode(update, encoding);
		else {
			const values = whole(update);
			compressed.spread(values);
			roundStochastically(values, encoding.scale, this.#roundingWords);
			encode(values, { ...encoding, scale: 1 });
		}
		// A float32 vector comes from an attached trainer, which releases it itself.
		for (const spent of computed) if (spent instanceof Float64Array) discard(spent);
		putMetrics(this.#plan, metrics, weights, noise, this.#evaluationNoise(sizes, hasMetrics), vector);
		if (buffers !== undefined) putBuffers(this.#plan, buffers, vector);
		const { heldOut } = this.#data;
		const vectors =
			split === undefined || mechanism === "none"
				? { vector }
				: {
						vector: noise.topUp(vector, encoding.modulusBits, mechanism, split),
						fast: { set: split.set, vector },
					};
		return {
			...vectors,
			draws: noise.draws,
			level,
			...rest,
			...(publicValues === undefined ? {} : { publicPart: encodePublicPart(shown) }),
			own: await personalRound(this.#site, heldOut, { round, evaluates }, state, rest.own),
		};
	}

	/**
	 * Returns the exact sums over the test set for the model that a round starts from. They never leave the
	 * node.
	 * @throws AlthingError `learning.*`
	 */
	async evaluate(
		round: number,
		state: GlobalState,
		own: LocalState = INITIAL_LOCAL_STATE,
		streamed?: StreamedRound,
	): Promise<NamedEvaluation> {
		if (streamed?.evaluation !== undefined) return streamed.evaluation;

		const { ownLoop, trainer } = this.#site;
		const { lossBound, final } = this.#plan;
		const named = isFinalEvaluation(this.#spec.training, round) ? final?.named : undefined;
		const evaluate = async () => {
			const { parameters } = await modelHere(this.#site, round, state, own);
			if (ownLoop) return await ownLoop.evaluate(parameters, this.#data.heldOut, lossBound, named ?? []);
			return await trainer.evaluate(parameters, this.#data.heldOut, lossBound);
		};
		// Only then can records make the model unusable, through personal layers that are trained without noise.
		if (!isClientLevel(this.#spec)) return await evaluate();
		return (await unlessFailed(evaluate)) ?? { lossSum: 0, correct: 0, examples: 0 };
	}

	/**
	 * Finishes the personal model after the last round.
	 * @throws AlthingError `learning.*`
	 */
	async finish(rounds: number, state: GlobalState, own: LocalState): Promise<LocalState> {
		return await finishedPersonal(this.#site, this.#data.heldOut, rounds, state, own);
	}

	/**
	 * For gossip, returns this participant's model after local training, with the job's clipping and noise. The
	 * metrics are for the round's starting state on its test set, and stay at the node.
	 * @throws AlthingError as {@link contribute}
	 */
	async ownModel(
		round: number,
		state: GlobalState,
		streamed?: StreamedRound,
		noise = new Noise(),
	): Promise<{ readonly parameters: Float32Array; readonly metrics: Readonly<Record<string, number>> }> {
		const { training, aggregation } = this.#spec;
		const site = {
			...this.#site,
			compression: undefined,
			unsent: undefined,
			own: INITIAL_LOCAL_STATE,
			streamed,
			noise,
		};
		const { update, weights, buffers } = await this.#siteUpdate(site, round, state);
		// Without privacy, the update is scaled by the participant's weight. Gossip averages equally, so undo
		// that.
		const share = (weights[0] ?? 0) / aggregation.updateNormBound;
		const step = training.serverLearningRate / (share === 0 ? 1 : share);
		const parameters = state.parameters.slice();
		forEachBlock(update, (block, from) => {
			for (let i = 0; i < block.length; i++)
				parameters[from + i] = state.parameters[from + i]! - step * block[i]!;
		});
		if (buffers !== undefined) parameters.set(buffers.values, update.length);
		if (round % training.evaluateEveryRounds !== 0) return { parameters, metrics: {} };
		const { model } = this.#plan;
		const { lossSum, correct, examples } = await this.evaluate(round, state, INITIAL_LOCAL_STATE, streamed);
		if (examples === 0) return { parameters, metrics: {} };
		const loss = lossSum / examples;
		const score = correct / examples;
		return {
			parameters,
			metrics:
				model.task === "regression"
					? { loss, error: errorOf(this.#spec.data.description, score) }
					: { loss, accuracy: score },
		};
	}

	/** For `trust_score`, appends the update that the root dataset gives. */
	async #addRootUpdate(values: Float64Array, round: number, state: GlobalState): Promise<void> {
		const choice = clearChoiceOf(this.#spec);
		if (choice?.rule !== "trust_score") return;
		this.#root ??= rootDataOf(choice, this.#spec.data.description);
		const site = { ...this.#site, train: this.#root };
		const { direction } = await runLocalSteps(site, round, state, INITIAL_LOCAL_STATE, plainSteps(site));
		const { length } = this.#plan.whole;
		direction.read(0, values.subarray(length, length + direction.length));
	}

	/** Computes the round's update in real units. */
	async #update(
		site: RoundContext,
		round: number,
		state: GlobalState,
		{ history, momentum }: Memory,
	): Promise<
		Omit<Contribution, "vector" | "draws" | "level"> & Pick<LocalUpdate, "update" | "weights" | "buffers">
	> {
		const { correlation, whole: layout } = this.#plan;
		const { privacy } = this.#spec;
		const { own } = site;
		if (privacy.mechanism === "distributed_gaussian" && privacy.unit !== "client") {
			const rest = { own, weights: new Float64Array(layout.weights) };
			const update = await recordUpdate(site, privacy, state, round, this.#slots);
			if (correlation === undefined) return { ...INDEPENDENT, ...rest, update };
			const { values, participations, history: next } = combine(correlation, history, round, whole(update));
			return { participations, history: next, ...rest, update: valuesOf(values) };
		}
		const { unsent, weights, buffers, own: after, ...sent } = await this.#siteUpdate(site, round, state);
		const {
			update,
			weight,
			momentum: next,
		} = robustUpdate(this.#spec, state, { ...sent, weight: weights[0]! }, momentum);
		weights[0] = weight;
		return {
			...INDEPENDENT,
			// Statistics must not be averaged with later ones, or with gradients.
			...(next === undefined || isMeasuring(state.automatic) ? {} : { momentum: next }),
			update,
			weights,
			own: after,
			...(buffers && { buffers }),
			...(unsent === undefined ? {} : { unsent }),
		};
	}

	#siteUpdate(site: RoundContext, round: number, state: GlobalState): Promise<LocalUpdate> {
		const { privacy } = this.#spec;
		switch (privacy.mechanism) {
			case "none":
				return unprotectedUpdate(site, round, state);
			case "site_gaussian":
				return privateLocalUpdate(site, privacy, round, state, this.#localNoise!);
			case "distributed_gaussian":
				return clientUpdate(site, privacy, round, state);
		}
	}

	/**
	 * Returns the test set's bounded loss, correct predictions and size. With `unit: client`, returns the means
	 * and 1.
	 */
	#metrics({ lossSum, correct, examples }: Evaluation, { metricUnit }: RoundNoise): Float64Array {
		const { lossBound } = this.#plan;
		const unit = isClientLevel(this.#spec) ? metricUnit / Math.max(1, examples) : metricUnit;
		const figures = Float64Array.of((lossSum / lossBound) * unit, correct * unit, examples * unit);
		return withinRoom(this.#plan, figures);
	}

	#evaluationNoise(
		{ metricSigma: sigma, metricUnit }: RoundNoise,
		hasMetrics: boolean,
	): GaussianMechanism | "none" {
		if (sigma === 0) return "none";
		const isShare = this.#spec.privacy.mechanism === "distributed_gaussian";
		const sensitivity = metricSensitivity(this.#plan, metricUnit);
		return { name: "evaluation", reads: hasMetrics ? ["heldOut"] : [], isShare, sensitivity, sigma };
	}
}

/** Describes this participant's share of the noise on the update. */
export function updateMechanism(
	spec: ResolvedJobSpec,
	{ correlation, encoding }: TrainingPlan,
	{ parameterSigma: sigma }: Pick<RoundNoise, "parameterSigma">,
): GaussianMechanism | "none" {
	const { privacy, training } = spec;
	if (sigma === 0 || privacy.mechanism === "none") return "none";

	const reads = usesAllRecords(spec) ? PARTITIONS : (["train"] as const);
	const share = { name: "update", reads, isShare: true, sensitivity: encoding.sensitivity, sigma };
	if (correlation === undefined) return { ...share, samplingRate: recordRate(privacy) };
	// A record participates once per cycle, and each participation is spread over several rounds.
	return { ...share, participations: cycleOf(correlation, training.rounds - 1) + 1 };
}

const INDEPENDENT = { participations: [] };

function slotsOf(
	{ correlation }: TrainingPlan,
	{ train }: LocalData,
	key: Uint8Array | undefined,
): Uint32Array | undefined {
	if (correlation === undefined) return undefined;
	if (key === undefined)
		throw new AlthingError("privacy.misuse", "A job with correlated noise needs the participation key.");
	return participationSlots(train, key, correlation.minimumSeparation);
}
