/**
 * One participant's contribution to a round. Only its integer vector leaves the node, masked. In a job that protects records
 * or persons, the records go to the privacy kernel, and to no other code but that of personal models.
 */

import type { FastInput, FastSet } from "../../../../crypto/aggregation/fastSums.ts";
import { AlthingError } from "../../../../crypto/error.ts";
import type { Dataset } from "../../../data/dataset.ts";
import { gather } from "../../../data/dataset.ts";
import { participationSlots, rowsOfRound } from "../../../data/split/participation.ts";
import { sumSample } from "../../../jobs/kernel/sampleSums.ts";
import { inUnitOf, Sampler } from "../../../jobs/kernel/samples.ts";
import type { SampleHelpers } from "../../../jobs/kernel/sharedSums.ts";
import type { WriteRow } from "../../../jobs/kernel/statistic.ts";
import { sumCurve } from "../../../jobs/kernel/testSums.ts";
import type { StreamedRound } from "../../../jobs/passes.ts";
import type { Evaluation, Trainer } from "../../../learning/trainer.ts";
import { encodeToRing } from "../../../privacy/bulkEncoding.ts";
import { type CorrelationHistory, combine } from "../../../privacy/correlatedNoise/encoder.ts";
import { padSum } from "../../../privacy/kernel/boundedSums.ts";
import { takeSum } from "../../../privacy/kernel/custody.ts";
import type { Draw, GaussianMechanism } from "../../../privacy/kernel/draws.ts";
import { unlessFailed } from "../../../privacy/kernel/failures.ts";
import { Noise } from "../../../privacy/kernel/noise.ts";
import type { BoundedSum } from "../../../privacy/kernel/opaque.ts";
import { type FillWords, systemWords } from "../../../privacy/samplers/randomWords.ts";
import { roundStochastically } from "../../../privacy/stochasticRounding.ts";
import { discard, forEachBlock, type Values, type Vector, valuesOf, whole } from "../../../privacy/values.ts";
import { isMeasuring } from "../automatic/automaticState.ts";
import { isFinalEvaluation } from "../evaluation/evaluationBudget.ts";
import type { NamedEvaluation } from "../evaluation/finalEvaluation.ts";
import { collectSums, encodeUncapped } from "../evaluation/uncappedEvaluation.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { isClientLevel, type SharedNoise } from "../job/privacyChoice.ts";
import { requireNoRetiredOptions } from "../job/retiredOptions.ts";
import { expectedBatchOf } from "../plan/declaredBatch.ts";
import { localStepNoise } from "../plan/noise/localNoisePlan.ts";
import { evaluatesCurve, noiseLevelOf } from "../plan/plan.ts";
import { rootDataOf } from "../plan/rootData.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import { METRICS, type RoundNoise, splitShareOf } from "../plan/trainingPlan.ts";
import { putBuffers } from "../release/bufferMeans.ts";
import { encodePublicPart } from "../release/clearUpdate.ts";
import { type GlobalState, withNetwork } from "../release/globalState.ts";
import { metricGrid, putMetrics } from "../release/metricPacking.ts";
import { encodeScaled, type ScaledRound } from "../release/narrow/scaledRing.ts";
import { robustUpdate } from "../release/robustUpdate.ts";
import { roundCompression } from "../release/roundCompression.ts";
import { countUpdateValues, shortenVector } from "../release/shortRounds.ts";
import { clearChoiceOf } from "../robustness/robustnessChoice.ts";
import type { OwnLoop } from "./attachedTrainer.ts";
import type { LocalData } from "./localData.ts";
import { computeLocalMetrics } from "./localMetrics.ts";
import { INITIAL_LOCAL_STATE, type LocalState } from "./localState.ts";
import { type LocalContext, modelHere, plainSteps, runLocalSteps } from "./localSteps.ts";
import { finishedPersonal, personalRound } from "./personalModel.ts";
import { gradientStatistic, roundStatistic } from "./roundStatistic.ts";
import { openUpdate, statedMechanism } from "./statedUpdate.ts";
import {
	clientUpdate,
	type LocalUpdate,
	privateLocalUpdate,
	type RoundContext,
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

/** One contribution in the making. Technique code gets only `site`, `round` and `state`. */
interface RoundWork {
	readonly site: RoundContext;
	readonly round: number;
	readonly state: GlobalState;
	readonly streamed: StreamedRound | undefined;
	readonly noise: Noise;
}

/** Computes one participant's contributions to one job. */
export class LocalTrainer {
	readonly #spec: ResolvedJobSpec;
	readonly #plan: TrainingPlan;
	readonly #data: LocalData;
	/** Holds no records if the job protects them. */
	readonly #site: LocalContext;
	readonly #protectsUnits: boolean;
	readonly #canaries: WriteRow | undefined;
	readonly #helpers: SampleHelpers | undefined;
	readonly #roundingWords: FillWords;
	readonly #localNoise: ReturnType<typeof localStepNoise> | undefined;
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
		/** For the privacy audit. No private job can release a contribution that was computed with them. */
		readonly canaries?: WriteRow;
		readonly helpers?: SampleHelpers | undefined;
	}) {
		const { spec, plan } = input;
		const data = inUnitOf(spec, input.data);
		this.#spec = spec;
		this.#plan = plan;
		this.#data = data;
		const { trainer, ownLoop, random } = input;
		this.#protectsUnits = spec.privacy.mechanism !== "none" && spec.privacy.unit !== "client";
		this.#canaries = input.canaries;
		this.#helpers = input.helpers;
		const train = this.#protectsUnits ? gather(data.train, new Int32Array(0)) : data.train;
		this.#site = { spec, plan, train, trainer, ownLoop, random };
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
	 * @param omitsRecords see `ContributeTask`
	 * @param narrow the encoding of a round without noise in the narrow ring
	 * @param length that of a short round's vector (release/shortRounds.ts)
	 * @throws AlthingError `job.batch_too_small` if this participant samples more records than the public
	 *   expected batch allows, `learning.*`
	 */
	async contribute(
		round: number,
		state: GlobalState,
		memory: Memory = {},
		streamed?: StreamedRound,
		fastSet?: FastSet,
		omitsRecords = false,
		narrow?: ScaledRound,
		length = this.#plan.length,
	): Promise<Contribution> {
		requireNoRetiredOptions(this.#spec);
		const [spec, plan] = [this.#spec, this.#plan];
		const level = noiseLevelOf(plan, round, spec.training.rounds, state);
		const sizes = plan.noise[level]!;
		const parts = splitShareOf(plan, sizes, fastSet);
		// The plan sizes the parts, but they are priced for the session that asked.
		const split = parts && fastSet && { ...parts, set: fastSet };
		const own = memory.own ?? INITIAL_LOCAL_STATE;
		const computed: Vector[] = [];
		const site = {
			...this.#site,
			compression: plan.compression && roundCompression(plan.compression, state.compression, round),
			unsent: memory.unsent,
			own,
			onComputed: (vector: Vector) => computed.push(vector),
		};
		const noise = new Noise(undefined, { omitsRecords });
		if (this.#canaries !== undefined) noise.noteExact();

		const work = { site, round, state, streamed, noise };
		const sigma = split?.sigmaFast ?? sizes.parameterSigma;
		const { update, weights, buffers, ...rest } = await this.#update(work, memory, sigma);
		// With client momentum, the update reads nothing else.
		if (rest.momentum !== undefined) computed.splice(0).forEach(discard);
		const evaluation = evaluatesCurve(spec, plan, round)
			? await this.evaluate(round, state, own, streamed)
			: undefined;

		const full = new Uint32Array(narrow?.ring.length ?? plan.length);
		const { mechanism, ...shown } = narrow
			? { mechanism: "none" as const }
			: await this.#encodeUpdate(work, update, sigma, full.subarray(0, countUpdateValues(plan, length)));
		const { uncappedCurve } = plan;
		putMetrics(
			plan,
			this.#encodeMetrics(uncappedCurve ? undefined : evaluation, sizes, noise),
			weights,
			full,
		);
		if (uncappedCurve && evaluation) {
			noise.noteExact();
			full.set(encodeUncapped(collectSums(evaluation), uncappedCurve), uncappedCurve.first);
		}
		if (buffers !== undefined) putBuffers(plan, buffers, full);
		if (narrow !== undefined) {
			noise.noteExact();
			const exact = full.slice(plan.layout.update, plan.length);
			encodeScaled(narrow, update as Values, exact, full, this.#roundingWords);
		}
		computed.forEach(discard);

		const vector = shortenVector(plan, full, length);
		const vectors =
			split === undefined || mechanism === "none"
				? { vector }
				: {
						vector: noise.topUp(vector, plan.encoding.modulusBits, mechanism, split),
						fast: { set: split.set, vector },
					};
		const contribution = { ...vectors, ...shown, ...rest, draws: noise.draws, level };
		if (spec.personalization === undefined) return contribution;

		const when = { round, evaluates: round % spec.training.evaluateEveryRounds === 0 };
		return {
			...contribution,
			own: await personalRound(this.#personalSite, this.#data.heldOut, when, state, rest.own),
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
		const named = isFinalEvaluation(this.#spec.training, round)
			? (final?.uncapped ?? final)?.named
			: undefined;
		const evaluate = async () => {
			const { parameters } = await modelHere(this.#site, round, withNetwork(this.#plan, state), own);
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
		return await finishedPersonal(this.#personalSite, this.#data.heldOut, rounds, state, own);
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
		};
		const { update, weights, buffers } = await this.#siteUpdate({ site, round, state, streamed, noise });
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
		const evaluation = await this.evaluate(round, state, INITIAL_LOCAL_STATE, streamed);
		return { parameters, metrics: computeLocalMetrics(this.#spec, this.#plan, evaluation) };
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

	get #personalSite(): LocalContext {
		return { ...this.#site, train: this.#data.train };
	}

	/** Computes the round's update in real units. It stays a bounded sum unless a plug-in has to open it. */
	async #update(
		work: RoundWork,
		{ history, momentum }: Memory,
		sigma: number,
	): Promise<
		Omit<Contribution, "vector" | "draws" | "level"> &
			Pick<LocalUpdate, "weights" | "buffers"> & { readonly update: BoundedSum | Values }
	> {
		const { correlation, whole: layout } = this.#plan;
		const { privacy } = this.#spec;
		const { site, round, state } = work;
		if (privacy.mechanism === "distributed_gaussian" && this.#protectsUnits) {
			const rest = { ...INDEPENDENT, own: site.own, weights: new Float64Array(layout.weights) };
			const sum = await this.#sumSample(work, privacy);
			// A buffered update gets its noise later.
			if (sigma > 0 && (site.compression ?? correlation) === undefined) return { ...rest, update: sum };

			const update = openUpdate(site, privacy, sum);
			if (correlation === undefined) return { ...rest, update };
			const { values, participations, history: next } = combine(correlation, history, round, whole(update));
			return { ...rest, participations, history: next, update: valuesOf(values) };
		}
		const { unsent, weights, buffers, own: after, ...sent } = await this.#siteUpdate(work);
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

	#sumSample({ site, round, state, streamed }: RoundWork, privacy: SharedNoise): Promise<BoundedSum> {
		const { spec, plan, trainer, onComputed } = site;
		const { model, summation, correlation } = plan;
		const statistic = roundStatistic({ spec, plan }, privacy, state, round);

		const turn = correlation && {
			separation: correlation.minimumSeparation,
			examples: rowsOfRound(this.#slots!, correlation.minimumSeparation, round),
		};
		const source = { train: this.#data.train, streamed, expectedBatch: expectedBatchOf(spec, plan), turn };
		const engine = {
			model,
			trainer,
			summation,
			onComputed,
			canaries: this.#canaries,
			helpers: this.#helpers,
		};
		return sumSample(new Sampler(spec, source).draw(), statistic, engine);
	}

	#siteUpdate({ site, round, state, streamed, noise }: RoundWork): Promise<LocalUpdate> {
		const { privacy, training } = this.#spec;
		if (privacy.mechanism === "none") return unprotectedUpdate({ ...site, streamed }, round, state);
		if (privacy.mechanism === "distributed_gaussian")
			return clientUpdate({ ...site, streamed }, privacy, round, state);

		const { grid, sigma } = this.#localNoise!;
		const engine = { model: this.#plan.model, trainer: site.trainer };
		const sampler = new Sampler(this.#spec, {
			train: this.#data.train,
			streamed,
			expectedBatch: training.localBatch,
		});
		return privateLocalUpdate(site, round, state, async (parameters) => {
			const sum = await sumSample(
				sampler.draw(),
				gradientStatistic(engine.model, privacy, parameters),
				engine,
			);
			return noise.addToOnGrid(sum, grid, { name: "local step", sigma });
		});
	}

	/** Writes the update into `target` with its noise share, unless it is sent outside the vector. */
	async #encodeUpdate(
		{ site: { compression }, round, state, streamed, noise }: RoundWork,
		update: BoundedSum | Values,
		sigma: number,
		target: Uint32Array,
	): Promise<{ readonly mechanism: GaussianMechanism | "none"; readonly publicPart?: Uint8Array }> {
		const { encoding, publicValues } = this.#plan;
		if (!("read" in update)) {
			const share = { name: "update", sigma, isShare: true };
			return { mechanism: noise.encodeSum(padSum(update, target.length), encoding, share, target) };
		}

		const isNoised = this.#localNoise !== undefined;
		if (publicValues !== undefined) {
			if (!isNoised) noise.noteExact();
			const shown = new Float64Array(publicValues);
			update.read(0, shown.subarray(0, update.length));
			await this.#addRootUpdate(shown, round, state);
			return { mechanism: "none", publicPart: encodePublicPart(shown) };
		}

		const mechanism = statedMechanism(this.#spec, this.#plan, sigma, streamed?.stamp?.sampleId);
		const encode = (values: Vector | Values, grid: typeof encoding) =>
			isNoised ? encodeToRing(values, grid, "none", target) : noise.encode(values, grid, mechanism, target);
		if (compression === undefined) encode(update, encoding);
		else {
			const values = whole(update);
			compression.spread(values);
			roundStochastically(values, encoding.scale, this.#roundingWords);
			encode(values, { ...encoding, scale: 1 });
		}
		return { mechanism };
	}

	#encodeMetrics(
		evaluation: Evaluation | undefined,
		{ metricSigma: sigma, metricUnit: unit }: RoundNoise,
		noise: Noise,
	): Uint32Array {
		const { lossBound, figures } = this.#plan;
		const { grid, copies } = metricGrid(this.#plan);
		const isShared = this.#spec.privacy.mechanism === "distributed_gaussian";
		// An organization counts as one unit, so it sends means.
		const room = Math.min(
			grid.coordinateBound / grid.scale,
			isShared && !this.#protectsUnits ? unit : Infinity,
		);
		const sum = sumCurve(evaluation, { lossBound, unit, room, copies });

		const metrics = new Uint32Array(METRICS * copies);
		// The sums of a share's limbs would show more than the sum of the shares.
		const isShare = isShared && figures.kind === "copies";
		if (sigma === 0) noise.encode(takeSum(sum).totals, grid, "none", metrics);
		else noise.encodeSum(sum, grid, { name: "evaluation", sigma, isShare }, metrics);
		return metrics;
	}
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
