/**
 * Adapts an organization's own trainer process to the `Trainer` interface, so that the same algorithms run on
 * it. A record is only an index here, and each step is a request to the process. The node still adds the
 * noise, charges and masks. If the trainer's unit is the person, each record is a person: the process draws up
 * to `rowsPerPerson` of the person's rows for each request, and averages over them.
 *
 * The process isolates a record that it cannot compute and counts it as zero. If the whole process fails (a
 * crash, a timeout or an invalid answer), the outcome depends on the unit of privacy:
 * - Record or person: the node skips the round. Zeros would differ from the true sum by all its records, which noise
 *   that is calibrated to one record does not hide.
 * - Organization: zeros replace the answer. They are within the sensitivity, so the failure stays hidden.
 * - None: the node skips the round. Zeros would pass for its part of an exact result.
 *
 * A process on another machine that disappears has not failed, because schedulers preempt it at any time. The node then
 * has no contribution, whatever the unit, and other participants see that.
 */

import { releaseBuffer } from "#crypto/encoding/releaseMemory.ts";
import { AlthingError } from "#crypto/error.ts";
import type { Batch } from "#src/learning/batch.ts";
import { type Clipping, contributionBound } from "#src/learning/clipping.ts";
import { diverged, type LocalTrainingPlan, type LocalUpdate } from "#src/learning/localTraining.ts";
import { NO_LOSS_CAP } from "#src/learning/loss.ts";
import { layerNameOf, type Model, parameterCount, parameterLayout } from "#src/learning/model.ts";
import type { ClippedGradientSum, GradientSum, Trainer } from "#src/learning/trainer.ts";
import { normOf, valuesOf } from "#src/privacy/values.ts";
import type { NamedEvaluation } from "../evaluation/finalEvaluation.ts";
import { type NamedMetric, namedMetricsOf } from "../evaluation/namedMetrics.ts";
import { bufferCount } from "../job/bufferChoice.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { clipsExamples, personBounds } from "../job/privacyChoice.ts";
import { appendsSums } from "../job/statisticsChoice.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import type { AppReply, AppRequest } from "./appMessages.ts";
import { type AskedClipping, measureInfluence, TESTED_RECORDS } from "./influence.ts";
import { indicesOf } from "./recordIndices.ts";
import type { Ask, TrainerMessage } from "./trainerMessage.ts";
import { badAnswer, readUncappedAnswer } from "./uncappedAnswers.ts";

/** The connection to the process for one round, or for the work after the last round. */
export interface Questioning {
	readonly ask: Ask;
	/** Whether the process has already passed the per-record clipping test. */
	readonly isChecked: boolean;
	/** Called when the process passes that test. */
	readonly onChecked: () => void;
	/** Called with the cause when the process fails. The cause is for the operator alone. */
	readonly onFailure: (error: AlthingError) => void;
}

type LocalEpochs = Pick<LocalTrainingPlan, "epochs" | "batchSize" | "learningRate" | "proximal">;

/** What a model's own code adds: local epochs in place of the node's steps, and named metrics. */
export interface OwnLoop {
	/** @throws AlthingError `learning.not_finite` when training diverges */
	trainEpochs(start: Float32Array, data: Batch, plan: LocalEpochs): Promise<LocalUpdate>;
	/** Like `Trainer.evaluate`, and also sums the metrics that the model defines. */
	evaluate(
		parameters: Float32Array,
		batch: Batch,
		lossBound: number,
		named: readonly NamedMetric[],
	): Promise<NamedEvaluation>;
}

/** The error code for a process on another machine that has disappeared during a round. */
export const TRAINER_LEFT = "trainer.left";
/**
 * Errors that are taken to reveal nothing about records: the job has moved on, the process was preempted, or the code
 * cannot guarantee privacy on any data.
 */
const SHOWN = new Set(["trainer.late", TRAINER_LEFT, "trainer.not_clipped"]);
/** The single error code for every failure of the process that makes the node skip the round. */
export const NO_ANSWER = "trainer.no_answer";
/** Relative tolerance for rounding in a sum of metrics that are all at their bound. */
const METRIC_ROUNDING = 1e-6;
/** Gradients are clipped slightly below the bound, to allow for the error of float32 norms. */
const CLIPPED_TO = 1 - 2 ** -16;
/** Automatic clipping scales gradients of at least this length to the norm. */
const AUTOMATIC_FROM = 0.01;

export class AttachedTrainer implements Trainer, OwnLoop {
	readonly parameterCount: number;
	readonly backend = "own trainer";
	readonly #name: string;
	readonly #model: Model;
	/** The number of values at the end of the parameters that are buffers. */
	readonly #bufferCount: number;
	readonly #protectsRecords: boolean;
	readonly #hidesFailures: boolean;
	/** Signals to the process that it must keep running even if every record fails. */
	readonly #privateFacts: TrainerMessage["facts"];
	/** Part of every request, so that the clipping is tested as it is used. */
	readonly #personFacts: TrainerMessage["facts"];
	/** Without noise, an evaluation in which every record fails is an error, and keeps the script's seeds. */
	readonly #evaluationFacts: TrainerMessage["facts"];
	readonly #gradientFacts: TrainerMessage["facts"];
	readonly #appendFacts: Pick<AskedClipping, "append">;
	/** L2 bound of a sum that is appended without noise. */
	readonly #maxSumNorm: number | undefined;
	/** The indices of the records that the clipping is tested with. */
	readonly #records: Uint32Array;
	/** The metrics that an app may report, with the bounds that apply to them. */
	readonly #appMetrics: readonly NamedMetric[];
	#questioning: Questioning | undefined;
	/** Whether the process has received records since {@link begin}. */
	#hasAsked = false;
	#isChecked = false;
	/** The latest sum or update, which is as large as the model. */
	#latest: Float32Array | undefined;

	constructor(spec: ResolvedJobSpec, { model }: Pick<TrainingPlan, "model">, trainingRecords: Batch) {
		const { training, privacy, personalization, aggregation, model: choice } = spec;
		this.#name = choice.kind === "trainer" ? choice.name : "NAME";
		this.#model = model;
		const unbounded = privacy.mechanism === "none" && { low: -NO_LOSS_CAP, high: NO_LOSS_CAP };
		this.#appMetrics = namedMetricsOf(training).map((metric) => ({ ...metric, ...unbounded }));
		this.parameterCount = parameterCount(model);
		this.#bufferCount = bufferCount({ model: choice });
		this.#records = indicesOf({ features: trainingRecords.features.subarray(0, TESTED_RECORDS) });
		this.#protectsRecords = clipsExamples(privacy);
		this.#hidesFailures = hidesFailures(privacy);
		this.#privateFacts = this.#protectsRecords ? { private: true } : {};
		this.#evaluationFacts = { kind: "evaluate", private: privacy.mechanism !== "none" };
		const person = personBounds(privacy);
		this.#personFacts = person === undefined ? {} : { rowsPerPerson: person.rowsPerPerson };
		const isExact =
			training.algorithm === "fedsgd" && privacy.mechanism === "none" && personalization === undefined;
		// With all records, no noise and one global step, a model may return more than its gradient.
		const exact = isExact ? { exact: true } : {};
		const appends = appendsSums({ training });
		this.#appendFacts = appends ? { append: true } : {};
		this.#maxSumNorm = appends ? aggregation.updateNormBound : undefined;
		const appended = appends ? { append: true, norm: this.#maxSumNorm } : {};
		this.#gradientFacts = { kind: "gradientSum", ...this.#privateFacts, ...exact, ...appended };
	}

	/** Starts a new round, possibly with another process. */
	begin(questioning: Questioning): void {
		this.#questioning = questioning;
		this.#hasAsked = false;
		this.#isChecked = questioning.isChecked;
	}

	/**
	 * Frees the latest answer, which is as large as the model, without waiting for garbage collection. It must
	 * not be read again.
	 */
	releaseAnswers(): void {
		if (this.#latest !== undefined) releaseBuffer(this.#latest);
		this.#latest = undefined;
	}

	/**
	 * The returned sum is valid until the next sum or update is requested.
	 * @throws AlthingError `trainer.away` if nothing has been requested yet, `trainer.late`,
	 *   `trainer.not_clipped`, `trainer.no_answer`
	 */
	async clippedGradientSum(
		parameters: Float32Array,
		batch: Batch,
		clipping: Clipping,
	): Promise<ClippedGradientSum> {
		const examples = batch.rows;
		const nothing = () => ({
			sum: new Float32Array(this.parameterCount),
			lossSum: 0,
			examples,
			withinNorm: 0,
		});
		if (examples === 0) return nothing();
		const { asked: norms, scale } = this.#askedClipping(clipping);
		const asked = { ...norms, ...this.#appendFacts };
		return await this.#guarded<ClippedGradientSum>(async () => {
			await this.#requireClipped(parameters, asked);
			const arrays = { parameters, records: indicesOf(batch) };
			const answer = await this.#ask({ facts: { kind: "clippedSum", ...asked }, arrays });
			const values = this.#vectorIn(answer, (examples * contributionBound(clipping)) / scale);
			const sum = scale === 1 ? values : Float64Array.from(values, (value) => value * scale);
			return { sum, lossSum: 0, examples, withinNorm: countIn(answer, "within", examples) };
		}, nothing);
	}

	/** @throws AlthingError as {@link clippedGradientSum}; `learning.not_finite` */
	async gradientSum(parameters: Float32Array, batch: Batch): Promise<GradientSum> {
		const examples = batch.rows;
		const nothing = () => ({ sum: new Float32Array(this.parameterCount), lossSum: 0, examples });
		if (examples === 0) return nothing();
		return await this.#guarded<GradientSum>(async () => {
			const arrays = { parameters, records: indicesOf(batch) };
			const answer = await this.#ask({ facts: this.#gradientFacts, arrays });
			const sum = this.#vectorIn(answer, this.#maxSumNorm);
			if (this.#bufferCount === 0) return { sum, lossSum: 0, examples };

			// Buffers have no gradient. Their place holds the values that the pass has left.
			const buffers = sum.slice(-this.#bufferCount);
			return { sum: sum.fill(0, -this.#bufferCount), lossSum: 0, examples, buffers };
		}, nothing);
	}

	async trainEpochs(
		start: Float32Array,
		data: Batch,
		{ epochs, batchSize: batch, learningRate, proximal }: LocalEpochs,
	): Promise<LocalUpdate> {
		const nothing = () => ({ delta: new Float32Array(this.parameterCount), steps: 0 });
		if (data.rows === 0) return nothing();
		return await this.#guarded<LocalUpdate>(async () => {
			const arrays = { parameters: start, records: indicesOf(data) };
			const pull = proximal && { proximalWeight: proximal.weight };
			const facts = { kind: "update", epochs, batch, learningRate, ...pull, ...this.#privateFacts };
			const answer = await this.#ask({ facts, arrays });
			return { delta: this.#vectorIn(answer), steps: countIn(answer, "steps") };
		}, nothing);
	}

	/**
	 * If the trainer fails in a job that protects organizations, every prediction counts as wrong.
	 * @throws AlthingError as {@link clippedGradientSum}
	 */
	async evaluate(
		parameters: Float32Array,
		batch: Batch,
		lossBound: number,
		curveMetrics?: readonly NamedMetric[],
	): Promise<NamedEvaluation> {
		const named = curveMetrics ?? [];
		// The node keeps these answers as this organization's curve, and not those about other models (node/curves).
		const curve = curveMetrics && { curve: true };
		const examples = batch.rows;
		if (examples === 0) return { lossSum: 0, correct: 0, examples };
		const asked = named.length > 0 && { metrics: named };
		const facts = { ...this.#evaluationFacts, bound: lossBound, ...asked, ...curve };
		return await this.#guarded<NamedEvaluation>(
			async () => {
				const arrays = { parameters, records: indicesOf(batch) };
				if (lossBound === NO_LOSS_CAP)
					return await this.#evaluateUncapped({ facts, arrays }, examples, named);

				const answer = await this.#ask({ facts, arrays });
				const lossSum = countIn(answer, "lossSum", examples * lossBound);
				const sums = asked && {
					namedSums: named.map(({ name }) => countIn(answer, `sum:${name}`, examples)),
				};
				return { lossSum, correct: countIn(answer, "correct", examples), examples, ...sums };
			},
			() => ({ lossSum: examples * lossBound, correct: 0, examples }),
		);
	}

	async #evaluateUncapped(
		{ facts, arrays }: TrainerMessage,
		examples: number,
		named: readonly NamedMetric[],
	): Promise<NamedEvaluation> {
		const asked = { examples, named, isRegression: this.#model.task === "regression" };
		const answer = (await this.#ask({ facts: { ...facts, uncapped: true }, arrays })).facts;
		const uncapped = readUncappedAnswer(answer, asked);
		return { lossSum: answer.lossSum as number, correct: answer.correct as number, examples, uncapped };
	}

	/** Sends one message to a Flower app or a FLARE script. @throws AlthingError as {@link gradientSum} */
	async askApp({ arrays, ...request }: AppRequest, parameters: Float32Array): Promise<AppReply> {
		const reply = async (): Promise<AppReply> => {
			const answer = await this.#ask({
				facts: { ...request, metrics: this.#appMetrics },
				arrays: { parameters, ...arrays },
			});
			const { idle, stops } = answer.facts;
			if (request.serverStep && request.kind === "train" && idle === true)
				return { weight: 0, metrics: new Map(), stops: stops === true };

			const metrics = new Map<string, number>();
			for (const { name } of this.#appMetrics) {
				const value = answer.facts[`metric:${name}`];
				if (typeof value === "number") metrics.set(name, value);
				else if (value !== undefined) throw badAnswer(`metric ${name} must be a number`);
			}
			const lateMetrics = [...metrics.keys()].filter((name) => answer.facts[`fit:${name}`] === true);
			const trained = request.kind === "train" && {
				delta: this.#vectorIn(answer),
				...(lateMetrics.length > 0 && { lateMetrics }),
			};
			const stepped = request.kind === "step" && {
				model: this.#vectorIn(answer),
				memory: memoryIn(answer, request.serverStep!.memory),
			};
			return { weight: countIn(answer, "weight"), metrics, ...trained, ...stepped };
		};
		return await this.#guarded(reply, () => ({ weight: 0, metrics: new Map() }));
	}

	async predict(): Promise<never> {
		throw new AlthingError(
			"learning.computed_elsewhere",
			"This network is computed by the organizations' own trainers, not by the node.",
		);
	}

	async dispose(): Promise<void> {}

	/**
	 * Returns the norm that the process must clip to, and the factor for its sum. Automatic clipping is
	 * emulated by flat clipping to a small norm, so it divides by max(|g|, 0.01) where built-in models use |g|
	 * + 0.01.
	 */
	#askedClipping(clipping: Clipping): { readonly asked: AskedClipping; readonly scale: number } {
		switch (clipping.mode) {
			case "flat":
				return { asked: { norm: clipping.norm * CLIPPED_TO }, scale: 1 };
			case "automatic":
				return { asked: { norm: AUTOMATIC_FROM * CLIPPED_TO }, scale: clipping.norm / AUTOMATIC_FROM };
			case "perLayer": {
				const norms = clipping.norms.map((norm) => norm * CLIPPED_TO);
				const names = layerNames(this.#model);
				return {
					asked: {
						norm: Math.hypot(...norms),
						norms: Object.fromEntries(names.map((name, layer) => [name, norms[layer]!])),
					},
					scale: 1,
				};
			}
		}
	}

	async #requireClipped(parameters: Float32Array, clipping: AskedClipping): Promise<void> {
		if (this.#isChecked) return;
		try {
			await measureInfluence((message) => this.#ask(message), parameters, this.#records, clipping);
		} catch (error) {
			if (!(error instanceof AlthingError) || error.code !== "trainer.not_clipped") throw error;
			// Omit the measured distance: it depends on the records, and this error appears in the job's state.
			throw new AlthingError(
				error.code,
				`the trainer does not clip each record separately, so no privacy guarantee would hold: restart it and run \`althing trainer check ${this.#name}\``,
			);
		}
		this.#isChecked = true;
		this.#questioning?.onChecked();
	}

	#ask({ facts, arrays }: TrainerMessage): Promise<TrainerMessage> {
		const answer = this.#questioning!.ask({ facts: { ...facts, ...this.#personFacts }, arrays });
		return answer.then(
			(given) => {
				this.#hasAsked = true;
				return given;
			},
			(error: unknown) => {
				// An absent process received nothing.
				this.#hasAsked ||= !(error instanceof AlthingError && error.code === "trainer.away");
				throw error;
			},
		);
	}

	/** Handles failures of the trainer process as described in this file's header. */
	async #guarded<T>(answer: () => Promise<T>, zeros: () => T): Promise<T> {
		try {
			return await answer();
		} catch (error) {
			if (!(error instanceof AlthingError) || !error.code.startsWith("trainer.") || SHOWN.has(error.code))
				throw error;
			if (error.code === "trainer.away" && !this.#hasAsked) throw error;
			this.#questioning?.onFailure(error);
			if (!this.#hidesFailures) throw noAnswer(this.#name);
			return zeros();
		}
	}

	/**
	 * @param longest the maximum L2 norm of the vector
	 * @throws AlthingError `trainer.bad_answer`; `learning.not_finite` if there is no maximum
	 */
	#vectorIn({ arrays }: TrainerMessage, longest?: number): Float32Array {
		const { values } = arrays;
		if (!(values instanceof Float32Array) || values.length !== this.parameterCount)
			throw badAnswer(
				`it has ${values?.length ?? "no"} values, but the model has ${this.parameterCount} parameters`,
			);
		const norm = normOf(valuesOf(values));
		// Unbounded training has diverged. The algorithm handles that as it does for built-in models.
		if (!Number.isFinite(norm) && longest === undefined) throw diverged();
		if (!Number.isFinite(norm)) throw badAnswer("it has values that are not finite");
		if (norm > (longest ?? norm))
			throw badAnswer(
				"the norm of the sum exceeds its bound, or is larger than clipping allows for this many records",
			);
		this.releaseAnswers();
		this.#latest = values;
		return values;
	}
}

/** Whether zeros replace the answer of a trainer that has failed. Otherwise the node skips the round. */
export function hidesFailures(privacy: ResolvedJobSpec["privacy"]): boolean {
	return privacy.mechanism !== "none" && !clipsExamples(privacy);
}

/** Returns an error with the same text for every cause, because it appears in the job's state. */
function noAnswer(name: string): AlthingError {
	return new AlthingError(
		NO_ANSWER,
		`the trainer gave no usable answer, and is asked again if the round needs this organization. The operator can find the reason with \`althing trainer log ${name}\`, or in the output of a process that was started by hand`,
	);
}

/**
 * Returns the names of the layers that are clipped separately, in order. A layer's name is the common prefix
 * of its tensors.
 */
function layerNames(model: Model): string[] {
	const names = new Map<number, string>();
	for (const { layer, name } of parameterLayout(model))
		if (!names.has(layer)) names.set(layer, layerNameOf(name));
	return [...names.values()];
}

/** Returns the values that an app's server code keeps. They need not be finite. @throws AlthingError `trainer.bad_answer` */
function memoryIn({ arrays: { memory = new Float32Array() } }: TrainerMessage, length: number): Float32Array {
	if (memory.length !== length)
		throw badAnswer(`its memory has ${memory.length} values instead of ${length}`);
	return new Float32Array(memory.buffer, memory.byteOffset, length);
}

/** @throws AlthingError `trainer.bad_answer` */
function countIn({ facts }: TrainerMessage, name: string, most = Number.MAX_SAFE_INTEGER): number {
	const count = facts[name];
	if (typeof count === "number" && count >= 0 && count <= most * (1 + METRIC_ROUNDING))
		return Math.min(count, most);
	throw badAnswer(`"${name}" must be a number from 0 to ${most}`);
}
