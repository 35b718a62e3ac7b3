/** A job's earlier models: those that `training.keep.every` keeps on this node, and the best one in its global state. */

import { z } from "zod";
import type { RoundMetrics } from "../../src/techniques/training/evaluation/metrics.ts";
import { improvesOn, type Monitored } from "../../src/techniques/training/job/monitoredMetric.ts";
import {
	markTrainingMetric,
	omitTrainingValues,
	selectModelMetrics,
} from "../../src/techniques/training/ownLoop/trainingMetrics.ts";
import {
	type ReportingJob,
	selectReportable,
} from "../../src/techniques/training/release/reportableMetrics.ts";
import { defineCollection } from "../store/collection.ts";
import type { Collection, Model, Store } from "../store/index.ts";
import { modelSchema } from "../store/records.ts";
import { roundKey } from "../store/roundKeys.ts";
import { findFamily } from "./families.ts";
import type { ModelSpec } from "./jobModel.ts";
import { evaluationFacts, factsOf, modelId, recordedFacts } from "./records.ts";

/** By job and round. Each is the job's record as it was after that round, with the evaluation that followed. */
const CHECKPOINTS = defineCollection("model-checkpoints", modelSchema, "keep");
/** By job: what its state with the hash `of` has as its best model, so that a large state is read once. */
const bestSchema = z.strictObject({ of: z.string(), best: modelSchema.optional() });
const BEST_MODELS = defineCollection("best-models", bestSchema, "discard", "index");

/** What a global state says of its best model. */
export interface BestInState {
	readonly rounds: number;
	readonly metrics: RoundMetrics;
	/** Hex canonical hash of the parameters. */
	readonly hash: string;
}

/** Returns the metric that chooses a job's best model, or undefined if it keeps none. */
export function monitoredBy(spec: ModelSpec): Monitored | undefined {
	return findFamily(spec).monitor?.(spec);
}

export class Checkpoints {
	readonly #blobs: Store["blobs"];
	readonly #kept: Collection<Model>;
	readonly #best: Collection<z.infer<typeof bestSchema>>;

	constructor(store: Pick<Store, "blobs" | "collection">) {
		this.#blobs = store.blobs;
		this.#kept = store.collection(CHECKPOINTS);
		this.#best = store.collection(BEST_MODELS);
	}

	/** Pins the states of all checkpoints. Call it before any state is released. */
	async hold(): Promise<void> {
		for await (const [key, { parametersHash }] of this.#kept.entries())
			await this.#blobs.hold(holderOf(key), [parametersHash]);
	}

	/** Keeps a job's certified model if its round is due. */
	async keep(spec: ModelSpec, model: Model): Promise<void> {
		if (!isDue(spec, model.round)) return;

		const key = roundKey(model.jobId, model.round);
		await this.#blobs.hold(holderOf(key), [model.parametersHash]);
		await this.#kept.put(key, model);
	}

	/** Adds a round's metrics to the checkpoint that it started from, if this node has that. */
	async addEvaluation(spec: ModelSpec, jobId: string, round: number, all: RoundMetrics): Promise<void> {
		const metrics: RoundMetrics = selectModelMetrics({ ...all });
		const key = roundKey(jobId, round);
		const kept = isDue(spec, round) && Object.keys(metrics).length > 0 && (await this.#kept.get(key));
		if (!kept) return;

		const facts = recordedFacts({ ...factsOf(kept), ...evaluationFacts(metrics, round) });
		await this.#kept.put(key, { ...kept, metrics: facts });
	}

	/** Returns the checkpoints of one job or of all, by job and round. */
	async list(jobId?: string): Promise<Model[]> {
		const entries = await Array.fromAsync(this.#kept.entries(jobId && roundKey(jobId)));
		return entries.map(([, model]) => model);
	}

	/** Returns the checkpoint of a job's round, if this node has it. */
	at(jobId: string, round: number): Promise<Model | undefined> {
		return this.#kept.get(roundKey(jobId, round));
	}

	/** Returns the best models that {@link best} has found so far. */
	async listBest(): Promise<Model[]> {
		return (await this.#best.list()).flatMap(({ best }) => best ?? []);
	}

	/** Deletes the records of a job's checkpoints and best model, but not their states. */
	async forget(jobId: string): Promise<void> {
		const keys = await Array.fromAsync(this.#kept.keys(roundKey(jobId)));
		await Promise.all([...keys.map((key) => this.#kept.delete(key)), this.#best.delete(jobId)]);
	}

	/**
	 * Returns the record of a job's best model, which is `latest` itself if the final evaluation was the best. Any other
	 * has the state of `latest`, which holds it.
	 * @param read reads the state of `latest`
	 * @returns undefined if the job keeps none, or has not evaluated a trained model yet
	 */
	async best(
		spec: ModelSpec,
		latest: Model,
		read: () => Promise<BestInState | undefined>,
	): Promise<Model | undefined> {
		const monitored = monitoredBy(spec);
		if (monitored === undefined) return undefined;

		const earlier = await this.#bestInState(spec, latest, read);
		const [value, record] = [latest, earlier].map((model) => model && monitoredValue(monitored, model));
		if (value === undefined) return earlier;
		// A metric of training cannot be compared with the final evaluation.
		if (earlier && factsOf(earlier).full?.[markTrainingMetric(monitored.name)]) return earlier;
		return record === undefined || improvesOn(monitored, value, record) ? latest : earlier;
	}

	async #bestInState(
		spec: ModelSpec,
		latest: Model,
		read: () => Promise<BestInState | undefined>,
	): Promise<Model | undefined> {
		const { jobId, parametersHash } = latest;
		const known = await this.#best.get(jobId);
		if (known?.of === parametersHash) return known.best;

		const found = await read();
		const { participants, parameterCount, resultHash } = factsOf(latest);
		const best = found && {
			...latest,
			id: modelId(jobId, found.rounds),
			round: found.rounds,
			metrics: recordedFacts({
				...evaluationFacts(
					selectReportable(spec as ReportingJob, omitTrainingValues({ ...found.metrics })),
					found.rounds,
				),
				...{ participants, parameterCount, resultHash, canonicalHash: found.hash },
			}),
		};
		await this.#best.put(jobId, { of: parametersHash, ...(best && { best }) });
		return best;
	}
}

/** The last round's model is the job's own. */
function isDue({ training }: ModelSpec, rounds: number): boolean {
	const every = "keep" in training ? training.keep?.every : undefined;
	return every !== undefined && rounds > 0 && rounds < training.rounds && rounds % every === 0;
}

/** Returns a model's value of the monitored metric, if the model itself was evaluated. */
function monitoredValue({ key }: Monitored, model: Model): number | undefined {
	const { full, evaluatedRounds, loss, accuracy, error } = factsOf(model);
	const metrics: Record<string, number | undefined> = { loss, accuracy, error, ...full };
	return evaluatedRounds === model.round ? metrics[key] : undefined;
}

function holderOf(key: string): string {
	return `checkpoint ${key}`;
}
