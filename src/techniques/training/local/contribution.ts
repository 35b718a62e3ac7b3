/**
 * Computes one participant's contribution to a round of training. It runs on a worker thread, and the node
 * charges the result before the protocol masks and sends it (node/jobs/tasks/roundCharges.ts).
 *
 * With distributed noise for records or persons, a round is one step of DP-SGD (Abadi et al. 2016), or a sum
 * of statistics that is computed in the same way. The participant draws a Poisson sample of its records,
 * clips each one's vector (usually its gradient), adds them up, rounds the sum to integers and adds its share
 * of discrete Gaussian noise (Kairouz, Liu and Steinke 2021). Steps 2 to 4 of
 * docs/explanation/privacy-theorem.md give the argument and the differences from these papers. With correlated
 * noise, a fixed assignment of records to rounds replaces the sampling. In the other modes, the participant
 * usually trains locally and contributes the change in its model.
 *
 * The sampling, clipping and noise are the work of the *privacy kernel* (src/privacy/kernel/README.md), a
 * small body of trusted code. It keeps a sum of clipped vectors in an opaque `BoundedSum`, and records each
 * *draw* of noise with its scale and sensitivity, so that the cost can be checked against the charge. A few
 * trusted *plug-ins*, such as compression, open the sum and state its sensitivity themselves.
 *
 * If the unit of privacy is a record or a person, the training records go only to the kernel and to the code
 * for personal models, which stay at the node. Of a contribution, only the integer vector leaves the node,
 * masked, unless the job's mode sends the update itself (`publicPart`, or a model in gossip). The caller adds
 * a noised loss report outside the vector if the plan has one (../workerTasks.ts).
 */

import type { FastInput, FastSet } from "#crypto/aggregation/fastSums.ts";
import { AlthingError } from "#crypto/error.ts";
import type { Dataset } from "#src/data/dataset.ts";
import { gather } from "#src/data/dataset.ts";
import { participationSlots, rowsOfRound } from "#src/data/split/participation.ts";
import { sumSample } from "#src/jobs/kernel/sampleSums.ts";
import { inUnitOf, Sampler } from "#src/jobs/kernel/samples.ts";
import type { SampleHelpers } from "#src/jobs/kernel/sharedSums.ts";
import type { WriteRow } from "#src/jobs/kernel/statistic.ts";
import { sumCurve } from "#src/jobs/kernel/testSums.ts";
import type { StreamedRound } from "#src/jobs/passes.ts";
import type { Evaluation, Trainer } from "#src/learning/trainer.ts";
import { encodeToRing } from "#src/privacy/bulkEncoding.ts";
import { type CorrelationHistory, combine } from "#src/privacy/correlatedNoise/encoder.ts";
import { padSum } from "#src/privacy/kernel/boundedSums.ts";
import { takeSum } from "#src/privacy/kernel/custody.ts";
import type { Draw, GaussianMechanism } from "#src/privacy/kernel/draws.ts";
import { unlessFailed } from "#src/privacy/kernel/failures.ts";
import { Noise } from "#src/privacy/kernel/noise.ts";
import type { BoundedSum } from "#src/privacy/kernel/opaque.ts";
import { type FillWords, systemWords } from "#src/privacy/samplers/randomWords.ts";
import { roundStochastically } from "#src/privacy/stochasticRounding.ts";
import { discard, forEachBlock, type Values, type Vector, valuesOf, whole } from "#src/privacy/values.ts";
import { isMeasuring } from "../automatic/automaticState.ts";
import { isFinalEvaluation } from "../evaluation/evaluationBudget.ts";
import type { NamedEvaluation } from "../evaluation/finalEvaluation.ts";
import { collectSums, encodeUncapped } from "../evaluation/uncappedEvaluation.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { isClientLevel, type SharedNoise } from "../job/privacyChoice.ts";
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
	/** The encoded update and metrics modulo 2^modulusBits, including this participant's noise share. */
	readonly vector: Uint32Array;
	/**
	 * The vector for a fast session, if a smaller noise share suffices there. A fast sum includes all members
	 * of its session, and not only the minimum number of survivors. This vector has the first part of the
	 * share, and `vector` has both parts.
	 */
	readonly fast?: FastInput;
	/** The update itself, in modes that do not send it through secure aggregation. */
	readonly publicPart?: Uint8Array;
	/** The noise that was drawn, from which the kernel derives the contribution's cost. */
	readonly draws: readonly Draw[];
	/** The index of the plan's noise level, which determines the charge. */
	readonly level: number;
	/**
	 * With correlated noise, the *participations* that the vector contains; otherwise empty. Rounds form cycles
	 * in which each record is used once, and a participation is one such cycle (see `CombinedSum`).
	 */
	readonly participations: readonly string[];
	/**
	 * With correlated noise, the history for the next round. It holds sums without noise, so it never leaves
	 * the process.
	 */
	readonly history?: CorrelationHistory;
	/**
	 * With error feedback, the part of the update that compression left out. It carries over to the next round
	 * once this contribution is in a sum, and never leaves the process.
	 */
	readonly unsent?: Float32Array;
	/** The momentum of this participant's own updates, including this one. */
	readonly momentum?: Float32Array;
	/** The local state that takes effect if this vector is in the round's certified sum. */
	readonly own: LocalState;
}

/** The state that a participant carries over from its earlier contributions. */
export interface Memory {
	readonly history?: CorrelationHistory | undefined;
	/**
	 * See {@link Contribution.unsent}. This field and the two below come from the last round whose sum included
	 * this participant.
	 */
	readonly unsent?: Float32Array | undefined;
	readonly momentum?: Float32Array | undefined;
	/** See {@link Contribution.own}. */
	readonly own?: LocalState | undefined;
}

/**
 * The inputs of one contribution. Code outside the kernel and its plug-ins is given only `site`, `round` and
 * `state`.
 */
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
	/**
	 * The context for code outside the kernel. Its training set is empty if the job protects records or
	 * persons.
	 */
	readonly #site: LocalContext;
	/**
	 * Whether the job has differential privacy for records or persons, as opposed to none or client-level
	 * privacy.
	 */
	readonly #protectsUnits: boolean;
	readonly #canaries: WriteRow | undefined;
	readonly #helpers: SampleHelpers | undefined;
	readonly #isFilled: boolean;
	readonly #roundingWords: FillWords;
	readonly #localNoise: ReturnType<typeof localStepNoise> | undefined;
	/** With correlated noise, the round of each cycle in which each record or person is used. */
	readonly #slots: Uint32Array | undefined;
	#root: Dataset | undefined;

	constructor(input: {
		readonly spec: ResolvedJobSpec;
		readonly plan: TrainingPlan;
		readonly data: LocalData;
		readonly trainer: Trainer;
		readonly ownLoop?: OwnLoop | undefined;
		/**
		 * The participant's secret 32-byte key for the dataset, which assigns records to the rounds of a cycle.
		 * Only correlated noise needs it.
		 */
		readonly participationKey?: Uint8Array;
		/**
		 * With correlated noise, each training record's round in the cycle, if it cannot be derived from `data`.
		 */
		readonly slots?: Uint32Array | undefined;
		/** Randomness for stochastic rounding. Defaults to the system's generator; tests may seed it. */
		readonly roundingWords?: FillWords;
		/** See {@link LocalContext}. */
		readonly random?: LocalContext["random"];
		/**
		 * Test vectors that the empirical privacy audit plants in the sum. A contribution that was computed with
		 * them counts as exact, so no private job can release it.
		 */
		readonly canaries?: WriteRow;
		readonly helpers?: SampleHelpers | undefined;
		/** See `SampleSource`. */
		readonly isFilled?: boolean;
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
		this.#isFilled = input.isFilled ?? false;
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
	 * Computes this participant's contribution to one round.
	 * @param state the global state that the round starts from
	 * @param streamed replaces the records if they do not fit in memory
	 * @param fastSet describes the fast session that asks for the vector, if one does
	 * @param omitsRecords replaces every sum with zeros before the noise is added. A node that has reached the
	 *   job's hard limit still supplies the noise share that the others rely on.
	 * @param narrow the encoding of a round without noise that uses the narrow ring
	 * @param length the number of coordinates, if the round needs fewer than the plan has
	 *   (../release/shortRounds.ts)
	 * @throws AlthingError `job.batch_too_small` if this participant samples more records than the public
	 *   expected batch size allows, `learning.*`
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
		const [spec, plan] = [this.#spec, this.#plan];
		const level = noiseLevelOf(plan, round, spec.training.rounds, state);
		const sizes = plan.noise[level]!;
		const parts = splitShareOf(plan, sizes, fastSet);
		// The plan sizes the two parts of the noise share, but the kernel prices them for the session that
		// actually asked, so that it need not trust the plan.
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
		// With momentum, the update reads only the momentum vector, so the intermediate vectors can be freed
		// early.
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
	 * Returns the exact sums over the test set for the model that a round starts from. They have no noise, so a
	 * private job must add it before they leave the node.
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
		// Only with client-level privacy can records make the model unusable, through personal layers that are
		// trained without noise. A visible failure would then depend on the records, so it counts as zeros.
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
	 * For gossip learning, returns this participant's model after local training, with the job's clipping and
	 * noise. The metrics describe the round's starting model on the local test set, and stay at the node.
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
		// Without privacy, the update is scaled by the participant's weight. Gossip averages models with equal
		// weights, so this undoes the scaling.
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

	/**
	 * For the robust rule `trust_score`, appends the reference update, which is computed on the job's public
	 * root dataset.
	 */
	async #addRootUpdate(values: Float64Array, round: number, state: GlobalState): Promise<void> {
		const choice = clearChoiceOf(this.#spec);
		if (choice?.rule !== "trust_score") return;
		this.#root ??= rootDataOf(choice, this.#spec.data.description);
		const site = { ...this.#site, train: this.#root };
		const { direction } = await runLocalSteps(site, round, state, INITIAL_LOCAL_STATE, plainSteps(site));
		const { length } = this.#plan.whole;
		direction.read(0, values.subarray(length, length + direction.length));
	}

	/**
	 * The context for personal models, which are trained on the records directly because they stay at the node.
	 */
	get #personalSite(): LocalContext {
		return { ...this.#site, train: this.#data.train };
	}

	/**
	 * Computes the round's update in real units, before it is encoded. A sum of clipped vectors stays an opaque
	 * `BoundedSum` unless a plug-in has to open it.
	 * @param sigma the standard deviation of the noise share, in integer units
	 */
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
			// Compression and correlated noise need the sum's values. So does a buffered update, which has a sigma
			// of 0 here and gets its noise later.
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
			// The first rounds of the automatic optimizer measure column statistics. Momentum must not average
			// those with later statistics or with gradients.
			...(next === undefined || isMeasuring(state.automatic) ? {} : { momentum: next }),
			update,
			weights,
			own: after,
			...(buffers && { buffers }),
			...(unsent === undefined ? {} : { unsent }),
		};
	}

	/** Has the kernel draw the round's sample, and sum the clipped vectors of its records or persons. */
	#sumSample({ site, round, state, streamed }: RoundWork, privacy: SharedNoise): Promise<BoundedSum> {
		const { spec, plan, trainer, onComputed } = site;
		const { model, summation, correlation } = plan;
		const statistic = roundStatistic({ spec, plan }, privacy, state, round);

		const turn = correlation && {
			separation: correlation.minimumSeparation,
			examples: rowsOfRound(this.#slots!, correlation.minimumSeparation, round),
		};
		const expectedBatch = expectedBatchOf(spec, plan);
		const source = { train: this.#data.train, streamed, expectedBatch, turn, isFilled: this.#isFilled };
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

	/**
	 * Runs the local steps of a job without noise, with client-level privacy, or with local DP-SGD
	 * (`site_gaussian`).
	 */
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
			isFilled: this.#isFilled,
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

	/**
	 * Encodes the update into `target` and adds this participant's noise share, if the job has shares. An
	 * update that is sent outside the vector is returned as `publicPart` instead.
	 */
	async #encodeUpdate(
		{ site: { compression }, round, state, streamed, noise }: RoundWork,
		update: BoundedSum | Values,
		sigma: number,
		target: Uint32Array,
	): Promise<{ readonly mechanism: GaussianMechanism | "none"; readonly publicPart?: Uint8Array }> {
		const { encoding, publicValues } = this.#plan;
		// The update is still a `BoundedSum`, so the kernel derives its sensitivity.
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

	/**
	 * Encodes the test loss, the number of correct predictions and the number of test records, with their
	 * noise.
	 * @param evaluation undefined in a round that does not report these metrics
	 */
	#encodeMetrics(
		evaluation: Evaluation | undefined,
		{ metricSigma: sigma, metricUnit: unit }: RoundNoise,
		noise: Noise,
	): Uint32Array {
		const { lossBound, figures } = this.#plan;
		const { grid, copies } = metricGrid(this.#plan);
		const isShared = this.#spec.privacy.mechanism === "distributed_gaussian";
		// With client-level privacy, the whole organization counts as one unit, so it sends means instead of
		// sums.
		const room = Math.min(
			grid.coordinateBound / grid.scale,
			isShared && !this.#protectsUnits ? unit : Infinity,
		);
		const sum = sumCurve(evaluation, { lossBound, unit, room, copies });

		const metrics = new Uint32Array(METRICS * copies);
		// Noise counts as a share only if the metrics are not split into limbs, because the sums of the separate
		// limbs would reveal more than the sum of the noised values.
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
