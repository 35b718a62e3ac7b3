/**
 * Stores the current model of each job.
 *
 * A job's record is replaced in one write, so a crash leaves either the old or the new model. The previous
 * round's state is kept too, because a restarted node may have to vote on it again.
 */

import { toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { checkSignedJob, resolveSpecification } from "../../src/catalog/specification.ts";
import type { StatedFormats } from "../../src/data/features/columnFormat.ts";
import { isFinalEvaluation } from "../../src/techniques/training/evaluation/evaluationBudget.ts";
import type { RoundMetrics } from "../../src/techniques/training/evaluation/metrics.ts";
import { findJobVersion } from "../store/auditLog/jobVersion.ts";
import { defineCollection } from "../store/collection.ts";
import type { Collection, Model, Store } from "../store/index.ts";
import { Checkpoints } from "./checkpoints.ts";
import type { JobModel, ModelSource, ModelSpec } from "./jobModel.ts";
import {
	evaluationFacts,
	evaluationFactsSchema,
	factsOf,
	type ModelFacts,
	type ModelJob,
	modelId,
	modelJobSchema,
	recordedFacts,
} from "./records.ts";
import { modelRemoved, type Removal, removedJobs } from "./removedJobs.ts";
import { ShownModels } from "./shownModels.ts";
import { createUnfinishedError, type UnfinishedJob } from "./unfinishedJobs.ts";
import { settleUsage } from "./usage.ts";

const MODEL_JOBS = defineCollection("model-jobs", modelJobSchema, "keep");

/** A round's result, which the daemon reports once its state is in the blob store. */
export interface FinishedRound {
	readonly jobId: string;
	/** The job's name. */
	readonly name: string;
	readonly spec: ModelSpec;
	/** The round number, counted from 0 as in its certified result. */
	readonly round: number;
	/** The hex SHA-256 of the encoded global state, which is its key in the blob store. */
	readonly stateHash: string;
	/** The canonical hash of the model in that state, if it is known. The state is then not read. */
	readonly modelHash?: Uint8Array | undefined;
	/** Hex hash of the certified result. */
	readonly resultHash: string;
	/** The evaluation of the model that the round started from. Empty if the round was not evaluated. */
	readonly metrics: RoundMetrics;
	/** The federation's name. */
	readonly federation: string;
	/** The number of participants in the job. */
	readonly participants: number;
	/** The formats that were declared for the dataset, unless a mapping renames or converts its columns. */
	readonly stated?: StatedFormats | undefined;
	/** The compute backend, from `Trainer.backend`. */
	readonly backend: string;
	/** The epsilon that the job has spent at this organization. Absent without differential privacy. */
	readonly epsilonSpent?: number;
	readonly delta?: number;
	/** Whether the job has stopped on this node before the round was certified. */
	readonly isUncertified?: boolean | undefined;
}

export interface RecordedModelsOptions {
	readonly store: Pick<Store, "models" | "blobs" | "collection" | "audit">;
	/** Returns the state with this hex hash, if a job still has it in memory. */
	readonly held?: (hash: string) => Uint8Array | undefined;
	/** Has the jobs whose ids have this prefix record their newest models, which a running job may hold back. */
	readonly recordNewest?: (prefix: string) => Promise<void>;
	/** Returns the jobs that have not completed on this node, newest first. */
	readonly unfinished?: () => Promise<readonly UnfinishedJob[]>;
	readonly nowMs?: () => number;
}

export interface LoadedModel {
	readonly record: Model;
	readonly job: ModelJob;
	readonly spec: ModelSpec;
	readonly model: JobModel;
	/** The version that trained it, unless that is this release. */
	readonly earlierVersion?: string | undefined;
}

/** The minimum length of a job id prefix, as in RPC parameters. */
export const SHORTEST_PREFIX = 4;

export class RecordedModels {
	readonly checkpoints: Checkpoints;
	readonly shown = new ShownModels();
	readonly recordNewest: NonNullable<RecordedModelsOptions["recordNewest"]>;
	readonly #store: RecordedModelsOptions["store"];
	readonly #held: NonNullable<RecordedModelsOptions["held"]>;
	readonly #unfinished: RecordedModelsOptions["unfinished"];
	readonly #nowMs: () => number;
	readonly #modelOf: (source: ModelSource<ModelSpec>) => JobModel;
	readonly #jobs: Collection<ModelJob>;
	readonly #removed: Collection<Removal>;
	/** Resolves when the store knows which states the recorded models need. */
	#holding: Promise<void> | undefined;

	constructor(
		{
			store,
			held = () => undefined,
			recordNewest = async () => {},
			unfinished,
			nowMs = Date.now,
		}: RecordedModelsOptions,
		modelOf: (source: ModelSource<ModelSpec>) => JobModel,
	) {
		this.#store = store;
		this.#held = held;
		this.recordNewest = recordNewest;
		this.#unfinished = unfinished;
		this.#nowMs = nowMs;
		this.#modelOf = modelOf;
		this.#jobs = store.collection(MODEL_JOBS);
		this.#removed = removedJobs(store);
		this.checkpoints = new Checkpoints(store);
	}

	/**
	 * Makes a certified round's state the job's current model, or adds the final evaluation to it. Recording
	 * the same or an earlier round again, as a restarted node may, has no effect. A certified round replaces an
	 * uncertified one.
	 * @returns the job's current model
	 * @throws AlthingError `model.missing_state` if the state is not in the blob store;
	 *   `model.conflicting_round` if the round was recorded with a different state; `training.bad_state`
	 */
	async record(finished: FinishedRound): Promise<Model> {
		const { jobId, spec, stateHash } = finished;
		const isFinal = evaluatesFinalModel(finished);
		const rounds = isFinal ? finished.round : finished.round + 1;
		this.#holding ??= this.#holdRecorded();
		await this.#holding;
		const before = await this.#store.models.get(jobId);
		const known = before === undefined ? undefined : factsOf(before);
		const isReplaced =
			known?.uncertified !== undefined && before?.round === rounds && !finished.isUncertified;
		if (!finished.isUncertified)
			await this.checkpoints.addEvaluation(spec, jobId, finished.round, finished.metrics);
		if (before !== undefined && before.round >= rounds && !isReplaced) {
			if (finished.isUncertified) return before;
			if (before.round === rounds && before.parametersHash !== stateHash) {
				throw new AlthingError(
					"model.conflicting_round",
					`Round ${finished.round} of job ${jobId} was certified with two different states: the federation has more corrupt members than its charter assumes. Stop the job and compare the members' journals.`,
					{ job: jobId, round: finished.round, recorded: before.parametersHash, reported: stateHash },
				);
			}
			return isFinal ? await this.#recordEvaluation(before, finished) : before;
		}
		const model = this.#modelOf({ jobId, spec, state: () => this.#newState(stateHash) });
		const isStored = await this.#store.blobs.has(stateHash);
		const { hash, parameterCount } = await model.identity(isStored ? finished.modelHash : undefined);
		const certified = known?.uncertified ?? (before === undefined ? [] : statesIn(before));
		const facts = recordedFacts({
			...evaluationAfter(finished, known),
			epsilonSpent: finished.epsilonSpent,
			delta: finished.delta,
			participants: finished.participants,
			parameterCount,
			canonicalHash: toHex(hash),
			resultHash: finished.resultHash,
			previousState: certified[0],
			uncertified: finished.isUncertified ? certified : undefined,
		});
		await this.#recordJob(finished);

		const record = {
			id: modelId(jobId, rounds),
			jobId,
			round: rounds,
			parametersHash: stateHash,
			architecture: JSON.parse(JSON.stringify(spec.model)),
			metrics: facts,
			createdAt: new Date(this.#nowMs()).toISOString(),
		};
		// First, because a restarted node does not record a round again once it is the job's model.
		if (!finished.isUncertified) await this.checkpoints.keep(spec, record);
		// Release the oldest state before replacing the record that names it, so that a crash leaves no orphan.
		await this.#store.blobs.hold(holderOf(jobId), statesIn(record));
		return await this.#put(record);
	}

	async #recordEvaluation(model: Model, finished: FinishedRound): Promise<Model> {
		const known = factsOf(model);
		const { epsilonSpent } = finished;
		const metrics = recordedFacts({ ...known, ...evaluationAfter(finished, known), epsilonSpent });
		return await this.#put({ ...model, metrics });
	}

	async #put(model: Model): Promise<Model> {
		await this.#store.models.put(model.jobId, model);
		return model;
	}

	/**
	 * Pins the states of all recorded models. Noise-free jobs can reach identical states, so one job's obsolete
	 * state may be another's model.
	 */
	async #holdRecorded(): Promise<void> {
		await this.checkpoints.hold();
		for (const model of await this.#store.models.list())
			await this.#store.blobs.hold(holderOf(model.jobId), statesIn(model));
	}

	async #recordJob(finished: FinishedRound): Promise<void> {
		const { jobId, name, federation, backend, spec, stated } = finished;
		const known = await this.#jobs.get(jobId);
		if (known !== undefined && known.federation === federation && known.backend === backend) return;
		const usage = known ? known.usage : settleUsage(spec, stated, finished.participants === 1);
		await this.#jobs.put(
			jobId,
			JSON.parse(JSON.stringify({ jobId, name, federation, backend, spec, usage })),
		);
	}

	/**
	 * @param name the job's id, an unambiguous prefix of it, or the model's id
	 * @throws AlthingError `model.not_found`, `model.removed`
	 */
	async find(name: string): Promise<LoadedModel> {
		const ofWholeId = /^[0-9a-f]{32}$/.test(name) ? await this.#store.models.get(name) : undefined;
		const record = ofWholeId ?? (await this.#search(name));
		await this.refuseRemoved(record.jobId);
		return await this.load(record);
	}

	/** @throws AlthingError `model.removed` */
	async refuseRemoved(jobId: string): Promise<void> {
		const removal = await this.#removed.get(jobId);
		if (removal !== undefined) throw modelRemoved(jobId, removal);
	}

	async isRemoved(jobId: string): Promise<boolean> {
		return (await this.#removed.get(jobId)) !== undefined;
	}

	/** Returns the error for a model of a removed job, by the hash on its card. */
	async removalOf(hash: string): Promise<AlthingError | undefined> {
		for await (const [jobId, removal] of this.#removed.entries())
			if (removal.models.includes(hash)) return modelRemoved(jobId, removal);
		return undefined;
	}

	async #search(name: string): Promise<Model> {
		const models = await this.#store.models.list();
		const exact = models.find((model) => model.jobId === name || model.id === name);
		if (exact !== undefined) return exact;
		const matches = name.length < SHORTEST_PREFIX ? [] : models.filter(({ jobId }) => jobId.startsWith(name));
		const [only] = matches;
		if (only !== undefined && matches.length === 1) return only;
		// Clients resolve a job's name with the list of models, which lacks the removed ones.
		for await (const jobId of matches.length === 0 ? this.#removed.keys() : [])
			if ((await this.#jobs.get(jobId))?.name === name) await this.refuseRemoved(jobId);

		const unfinished = (matches.length === 0 ? await this.#unfinished?.() : [])?.find(
			(job) => job.name === name || (name.length >= SHORTEST_PREFIX && job.id.startsWith(name)),
		);
		if (unfinished !== undefined) throw createUnfinishedError(name, unfinished);

		const why =
			matches.length > 1
				? `"${name}" matches ${matches.length} jobs with a model. Use a longer prefix`
				: `There is no model for "${name}": no such job has finished a round on this node, or a newer model has replaced it. List models with \`althing model ls\``;
		throw new AlthingError("model.not_found", `${why}.`, { model: name });
	}

	/** Returns the record of each job's latest model, unless it was removed. */
	async list(): Promise<Model[]> {
		const removed = new Set(await Array.fromAsync(this.#removed.keys()));
		return (await this.listWithRemoved()).filter(({ jobId }) => !removed.has(jobId));
	}

	listWithRemoved(): Promise<Model[]> {
		return this.#store.models.list();
	}

	/** Also returns a removed model, whose state cannot be read. @param jobId the full id, not a prefix */
	async ofJob(jobId: string): Promise<LoadedModel | undefined> {
		const record = await this.#store.models.get(jobId);
		return record && (await this.load(record));
	}

	/** @throws AlthingError `store.corrupt_record` */
	async load(record: Model): Promise<LoadedModel> {
		const job = await this.#jobs.get(record.jobId);
		if (job === undefined) {
			throw new AlthingError(
				"store.corrupt_record",
				`The model ${record.id} is stored, but the record of its job is missing. Restore the data directory from a backup.`,
				{ collection: "model-jobs", record: record.jobId },
			);
		}
		const spec = resolveSpecification(checkSignedJob(job.spec)) as ModelSpec;
		const earlierVersion = await findJobVersion(this.#store.audit, record.jobId);
		return this.withRecord({ job, spec, earlierVersion }, record);
	}

	/** Returns another model of a job that is loaded. */
	withRecord(
		{ job, spec, earlierVersion }: Pick<LoadedModel, "job" | "spec" | "earlierVersion">,
		record: Model,
		state = () => this.state(record.parametersHash),
	): LoadedModel {
		const isShared = factsOf(record).participants !== 1;
		const model = this.#modelOf({ jobId: record.jobId, spec, usage: job.usage, isShared, state });
		return { record, job, spec, earlierVersion, model };
	}

	/** Returns a copy of a newly written state, from memory if the job still has it. */
	async #newState(hash: string): Promise<Uint8Array> {
		const held = (await this.#store.blobs.has(hash)) ? this.#held(hash) : undefined;
		return held === undefined ? await this.state(hash) : new Uint8Array(held);
	}

	/** Returns the state in a buffer that the caller owns. @throws AlthingError `model.missing_state` */
	async state(hash: string): Promise<Uint8Array> {
		const { blobs } = this.#store;
		const state = await blobs.get(hash);
		if (state !== undefined) return state;
		const held = this.#held(hash);
		if (held !== undefined) {
			await blobs.put(held);
			return new Uint8Array(held);
		}
		throw new AlthingError(
			"model.missing_state",
			`The model state ${hash} is not stored on this node. If a newer model has just replaced it, try again. If it was lost from disk, try again when another participant of the job is connected and can restore it, or export the model from that participant.`,
			{ state: hash },
		);
	}
}

/** Whether the job is finished, had several participants, and left them all with the same model. */
export function isReleased(loaded: LoadedModel): boolean {
	return isFinished(loaded) && factsOf(loaded.record).participants > 1;
}

/** Whether the job is finished, and left all its participants with the same model. */
export function isFinished({ record, spec, model }: LoadedModel): boolean {
	const { stoppedEarly, uncertified } = factsOf(record);
	const isLast = record.round >= spec.training.rounds || stoppedEarly !== undefined;
	return isLast && uncertified === undefined && model.isCommon;
}

/** Whether a round only evaluates the model that it starts from, with which the job ends. */
export function evaluatesFinalModel({
	spec,
	round,
	metrics,
}: Pick<FinishedRound, "spec" | "round" | "metrics">): boolean {
	return isFinalEvaluation(spec.training, round) || metrics.stoppedEarly !== undefined;
}

/**
 * Returns the evaluation to store with a model. A learning curve point measures the preceding model, so only
 * the final evaluation counts. Jobs started by older versions have none, and keep their latest point.
 */
function evaluationAfter(finished: FinishedRound, known: ModelFacts | undefined) {
	const { spec, round, metrics } = finished;
	const counts = spec.training.finalEvaluationShare === undefined || evaluatesFinalModel(finished);
	const isEvaluated = counts && Object.keys(metrics).length > 0;
	return isEvaluated ? evaluationFacts(metrics, round) : evaluationFactsSchema.parse(known ?? {});
}

function holderOf(jobId: string): string {
	return `model of ${jobId}`;
}

/** Returns the hashes of the states that a job's record refers to. */
export function statesIn(model: Pick<Model, "parametersHash" | "metrics">): string[] {
	const { previousState, uncertified } = factsOf(model);
	return [model.parametersHash, ...(uncertified ?? (previousState === undefined ? [] : [previousState]))];
}
