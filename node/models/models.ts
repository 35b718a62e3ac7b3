/**
 * The model service. It serves each job's current model, as produced by certified rounds, with its exported
 * files, card and predictions.
 */

import { AlthingError, hasCode } from "../../crypto/error.ts";
import type { TrainedModel } from "../../src/learning/formats/trainedModel.ts";
import { isTreeJob } from "../../src/techniques/trees/job/treeKinds.ts";
import type { CallContext } from "../api/call.ts";
import type { JsonObject } from "../api/common.ts";
import type { FederationSignature } from "../api/federation/membership.ts";
import type {
	ImportedModel,
	ModelDetail,
	ModelFile,
	ModelFormat,
	ModelService,
	ModelSummary,
	PredictedRow,
	Predictions,
} from "../api/jobs/models.ts";
import type { ReleasedModel } from "../threshold/requests/statements.ts";
import { cardFacts } from "./card.ts";
import { EvaluatedModels } from "./evaluatedModels.ts";
import { JobNetwork, type NetworkOptions } from "./networks/jobNetwork.ts";
import {
	type FinishedRound,
	isReleased,
	type LoadedModel,
	RecordedModels,
	type RecordedModelsOptions,
} from "./recordedModels.ts";
import { factsOf, shownMetrics } from "./records.ts";
import { StartingModels } from "./startingModels.ts";
import { JobTrees, type TreeOptions } from "./trees/jobTrees.ts";

export interface ModelsOptions extends RecordedModelsOptions, NetworkOptions, TreeOptions {
	/** The federation's signature under a job's model, once there is one. */
	readonly signature?: (jobId: string) => Promise<FederationSignature | undefined>;
	/** Parameters that an attached trainer's process came with, by their hash: a job may start from them. */
	readonly attached?: (hash: string) => Float32Array | undefined;
	/** Parameters that other members take at once: no job can go on from more. Default 64 MiB. */
	readonly largestStartBytes?: number;
}

const RELEASED_KEPT = 64;
/** Behind a model's id: this organization's own model. */
const PERSONAL = "-personal";

export class Models implements ModelService {
	/** What jobs go on from. */
	readonly starting: StartingModels;
	readonly evaluated: EvaluatedModels;
	readonly #store: ModelsOptions["store"];
	readonly #recorded: RecordedModels;
	readonly #signature: NonNullable<ModelsOptions["signature"]>;
	/**
	 * The files written last. A client asks for their names first and then for one after the
	 * other; meanwhile a running job may have gone on, and they must belong together.
	 */
	#latest:
		| { readonly key: string; readonly isSigned: boolean; readonly artifacts: readonly ModelFile[] }
		| undefined;
	/** What is signed of released models: their files are hashed once for all members that ask. */
	readonly #released = new Map<string, { readonly state: string; readonly model: ReleasedModel }>();

	constructor(options: ModelsOptions) {
		const {
			store,
			signature = async () => undefined,
			attached = () => undefined,
			largestStartBytes = 64 * 2 ** 20,
		} = options;
		this.starting = new StartingModels({
			store,
			trained: (hash) => this.#trainedAs(hash),
			attached,
			largestBytes: largestStartBytes,
		});
		this.#signature = signature;
		this.#store = store;
		this.#recorded = new RecordedModels(options, ({ spec, ...source }) =>
			isTreeJob(spec)
				? new JobTrees({ ...source, spec }, options)
				: new JobNetwork({ ...source, spec }, options),
		);
		this.evaluated = new EvaluatedModels(this.#recorded);
	}

	/** As {@link RecordedModels.record}. */
	record(finished: FinishedRound): Promise<void> {
		return this.#recorded.record(finished);
	}

	/** Of this organization's own network where the job has one, else of the common one. @throws AlthingError `model.not_found` */
	async parameters(jobId: string): Promise<Float32Array> {
		const { model } = await this.#recorded.find(jobId);
		if (model instanceof JobNetwork) return await model.parameters();
		throw new AlthingError("model.not_found", `Job ${jobId} does not train a network.`, { model: jobId });
	}

	import(params: { path: string }): Promise<ImportedModel> {
		return this.starting.import(params);
	}

	/** Newest first. */
	async list(): Promise<ModelSummary[]> {
		const records = await this.#store.models.list();
		records.sort((a, b) => (a.createdAt < b.createdAt ? 1 : a.createdAt > b.createdAt ? -1 : 0));
		return await Promise.all(records.map(async (record) => summaryOf(await this.#recorded.load(record))));
	}

	/** @param params.job the job's id, an unambiguous prefix of it, or the model's id */
	async show({ job }: { job: string }): Promise<ModelDetail> {
		const loaded = await this.#recorded.find(job);
		const { record, spec, model } = loaded;
		const personal = await model.personalEvaluation();
		const signed = await this.#signed(record.jobId);
		// Every export begins here: files from before the federation signed are not given out again.
		if ("signature" in signed && this.#latest?.key.startsWith(`${record.id}/`) && !this.#latest.isSigned)
			this.#latest = undefined;
		return {
			...summaryOf(loaded),
			architecture: record.architecture as JsonObject,
			records: spec.data.description as unknown as JsonObject,
			card: await model.card({ ...cardFacts(loaded), ...signed }),
			formats: [...model.formats],
			...signed,
			...(personal === undefined ? {} : { personal: { id: `${record.id}${PERSONAL}`, ...personal } }),
		};
	}

	/**
	 * @param params.model the model's id, its job's id or an unambiguous prefix of that; behind it
	 *   `-personal` for this organization's own model
	 * @throws AlthingError `model.not_found`; `model.no_personal` where there is no model of its own,
	 *   `model.clustered` where there is no one common model, `model.wrong_format`
	 */
	async artifacts(
		params: { model: string; format: ModelFormat },
		context?: { readonly caller: Pick<CallContext["caller"], "role"> },
	): Promise<readonly ModelFile[]> {
		const { model, format } = params;
		const asked = model.endsWith(PERSONAL);
		// A personal model's card has exact figures of the held-out records, which `model.show` keeps from this role too.
		const showsOwnFigures = !asked || context?.caller.role !== "data_scientist";
		const variant = showsOwnFigures ? format : `${format}/without-figures`;
		if (this.#latest?.key === `${model}/${variant}`) return this.#latest.artifacts;
		const loaded = await this.#recorded.find(asked ? model.slice(0, -PERSONAL.length) : model);
		const signed = asked ? {} : await this.#signed(loaded.record.jobId);
		const id = `${loaded.record.id}${asked ? PERSONAL : ""}`;
		const key = `${id}/${variant}`;
		// A personal model may change without a new common one, when the job is over.
		if (!asked && this.#latest?.key === key) return this.#latest.artifacts;
		const files = await loaded.model.artifacts(
			format,
			{ ...cardFacts(loaded), ...signed },
			asked,
			showsOwnFigures,
		);
		const artifacts = files.map((file) => ({ ...file, model: id, job: loaded.record.jobId }));
		this.#latest = { key, isSigned: "signature" in signed, artifacts };
		return artifacts;
	}

	/** @param params.personal by this organization's own model; as {@link artifacts} otherwise */
	async predict({
		job,
		rows,
		personal = false,
	}: {
		job: string;
		rows: PredictedRow[];
		personal?: boolean | undefined;
	}): Promise<Predictions> {
		const { model } = await this.#recorded.find(job);
		return await model.predict(rows, personal);
	}

	/** Jobs that others took part in and whose last round is over. */
	async releasedJobs(): Promise<string[]> {
		const models = await this.#store.models.list();
		const loaded = await Promise.all(models.map((record) => this.#recorded.load(record)));
		return loaded.filter(isReleased).map(({ record }) => record.jobId);
	}

	/** What the federation signs of a job's model; undefined before its last round is over, where there is no common one, and while the disk lacks it. */
	async released(jobId: string): Promise<ReleasedModel | undefined> {
		const loaded = await this.#recorded.ofJob(jobId);
		if (loaded === undefined || !isReleased(loaded)) return undefined;
		const state = loaded.record.parametersHash;
		const known = this.#released.get(jobId);
		if (known?.state === state) return known.model;
		const model = await this.#described(loaded).catch((error: unknown) => {
			// The disk has lost it, until another participant gives it back; or it is no model that anybody could use.
			if (hasCode(error, "model.missing_state") || hasCode(error, "learning.not_finite")) return undefined;
			throw error;
		});
		if (model === undefined) return undefined;
		if (this.#released.size >= RELEASED_KEPT) this.#released.clear();
		this.#released.set(jobId, { state, model });
		return model;
	}

	/** Undefined for a clustered job, which has several models. */
	async #described({ job, model, record }: LoadedModel): Promise<ReleasedModel | undefined> {
		const files = await model.fileHashes();
		if (files === undefined) return undefined;
		return {
			jobId: record.jobId,
			name: job.name,
			rounds: record.round,
			parameters: factsOf(record).canonicalHash,
			files,
		};
	}

	async #signed(jobId: string): Promise<{ signature?: FederationSignature }> {
		const signature = await this.#signature(jobId);
		return signature === undefined ? {} : { signature };
	}

	/** A job's one common network, by the hash on its card. */
	async #trainedAs(hash: string): Promise<TrainedModel | undefined> {
		const found = (await this.#store.models.list()).find((model) => factsOf(model).canonicalHash === hash);
		if (found === undefined) return undefined;
		const { model } = await this.#recorded.load(found);
		return model instanceof JobNetwork ? await model.onlyCommon() : undefined;
	}
}

function summaryOf({ record, job }: LoadedModel): ModelSummary {
	const facts = factsOf(record);
	const { epsilonSpent, delta, parameterCount: parameters, canonicalHash } = facts;
	return {
		id: record.id,
		job: record.jobId,
		name: job.name,
		round: record.round,
		parameterCount: parameters,
		hash: canonicalHash,
		createdAt: record.createdAt,
		...shownMetrics(facts),
		...(epsilonSpent === undefined ? {} : { epsilon: epsilonSpent }),
		...(delta === undefined ? {} : { delta }),
	};
}
