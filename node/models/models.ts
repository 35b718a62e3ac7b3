/**
 * The model service. It serves each job's current model, as produced by certified rounds, with its exported
 * files, card and predictions.
 */

import { AlthingError, hasCode } from "../../crypto/error.ts";
import { disclosureOf, traitsOf } from "../../src/catalog/techniques.ts";
import type { Figure } from "../../src/charts/figure.ts";
import { featureComputation } from "../../src/data/derivation/modelInputs.ts";
import { disclose, mayDisclose } from "../../src/jobs/disclose.ts";
import { describeEarlierVersion } from "../../src/jobs/stored/release.ts";
import type { ModelCost } from "../../src/learning/formats/modelCostSchema.ts";
import type { TrainedModel } from "../../src/learning/formats/trainedModel.ts";
import { unitOf } from "../../src/privacy/budget/units.ts";
import type { CallContext } from "../api/call.ts";
import type { JsonObject } from "../api/common.ts";
import type { FederationSignature } from "../api/federation/membership.ts";
import type { JobDetail } from "../api/jobs/jobs.ts";
import type { OwnFindings } from "../api/jobs/jointTraining.ts";
import type {
	ImportedModel,
	ModelDetail,
	ModelFile,
	ModelService,
	ModelSummary,
	Predictions,
	SpentRound,
} from "../api/jobs/models.ts";
import type { ReleasedModel } from "../threshold/requests/released/statements.ts";
import { cardFacts, type JobMembers, UNCERTIFIED } from "./card.ts";
import { listOwnNames, listSharedNames, OWN_NAMES_SUFFIX, requireOwnNames } from "./categoryNames.ts";
import { type CostOptions, ModelCosts } from "./cost/modelCosts.ts";
import { EvaluatedModels } from "./evaluatedModels.ts";
import { type FamilyOptions, findFamily } from "./families.ts";
import { requireHorizons, splitHorizons } from "./horizons.ts";
import { countLearnedCells, describeFilledColumns, GapCounter, gapsWarning } from "./inputGaps.ts";
import { noPersonalModel, PERSONAL_SUFFIX } from "./jobModel.ts";
import { type KeptModel, KeptModels } from "./keptModels.ts";
import { encoderArtifacts } from "./networks/embeddedInputs.ts";
import { JobNetwork } from "./networks/jobNetwork.ts";
import { incompleteModelWarning, viewPersonalMetrics } from "./networks/personal.ts";
import { RecentExports } from "./recentExports.ts";
import {
	type FinishedRound,
	isReleased,
	type LoadedModel,
	RecordedModels,
	type RecordedModelsOptions,
} from "./recordedModels.ts";
import { factsOf, recordedFacts, shownMetrics } from "./records.ts";
import type { ModelDescription } from "./report/description.ts";
import type { Audience } from "./report/evaluations.ts";
import { writeCard } from "./report/sections.ts";
import type { FindValidations } from "./report/validations.ts";
import { outsideCohort } from "./rows.ts";
import { StartingModels } from "./startingModels.ts";
import { StoredModels } from "./storedModels.ts";
import { buildReporting } from "./trainedReport/reporting.ts";
import { applyUsage } from "./usage.ts";

type KnownJob = JobMembers & Pick<JobDetail, "state" | "rounds"> & Partial<Pick<JobDetail, "participants">>;

export interface ModelsOptions extends RecordedModelsOptions, CostOptions, FamilyOptions {
	readonly store: RecordedModelsOptions["store"] & CostOptions["store"];
	/** Returns the federation's signature on a job's model, if it exists. */
	readonly signature?: (jobId: string) => Promise<FederationSignature | undefined>;
	/** Returns whom a job covers and how far it is, if the node still knows the job. */
	readonly job?: (jobId: string) => Promise<KnownJob | undefined>;
	readonly validations?: FindValidations;
	/** This node's peer ID, by which it finds its own answer to a proposal. */
	readonly self?: string;
	/** Returns this organization's own texts for the buckets of a dataset's categories. */
	readonly bucketLabels?: (dataset: string) => OwnFindings["bucketLabels"];
	/** Called when a job starts from a model of another. This node may have missed the round that made a best model. */
	readonly onContinued?: (model: LoadedModel) => void;
	/** Looks up an attached trainer's initial parameters by hash, so that a job can start from them. */
	readonly attached?: (hash: string) => Float32Array | undefined;
	/**
	 * The maximum size of a starting model, which must fit in one transfer to other members. Defaults to 64
	 * MiB.
	 */
	readonly largestStartBytes?: number;
}

type Asker = { readonly caller: Pick<CallContext["caller"], "role"> };

/** A call that names no caller gets the least. */
const LEAST: Asker = { caller: { role: "data_scientist" } };
const RELEASED_KEPT = 64;

export class Models implements ModelService {
	/** The models that jobs start from. */
	readonly starting: StartingModels;
	readonly evaluated: EvaluatedModels;
	readonly stored: StoredModels;
	readonly costs: ModelCosts;
	readonly findValidations: FindValidations;
	readonly #encodersFolder: string | undefined;
	readonly #recorded: RecordedModels;
	readonly #kept: KeptModels;
	readonly #signature: NonNullable<ModelsOptions["signature"]>;
	readonly #job: ModelsOptions["job"];
	readonly #self: string | undefined;
	/** The columns that this organization lacked in the job of the last prediction. A file takes many calls. */
	#absent: { readonly jobId: string; readonly columns: readonly string[] } | undefined;
	readonly #bucketLabels: ModelsOptions["bucketLabels"];
	readonly #exports = new RecentExports();
	/** The signed facts of released models, cached so that their files are hashed only once. */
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
			trained: (hash) => this.#trainedAs(hash, options.onContinued),
			removal: (hash) => this.#recorded.removalOf(hash),
			trainedWith: async (hash) => (await this.#kept.withHash(hash))?.spec.data.description,
			unfinishedWarning: async (hash) => {
				const record = (await this.#kept.withHash(hash))?.record;
				return record && unfinishedWarningOf(record, await this.#job?.(record.jobId));
			},
			attached,
			largestBytes: largestStartBytes,
		});
		this.#signature = signature;
		this.#job = options.job;
		this.findValidations = options.validations ?? (async () => []);
		this.#self = options.self;
		this.#bucketLabels = options.bucketLabels;
		this.#encodersFolder = options.encoders?.folder;
		this.#recorded = new RecordedModels(options, (source) => findFamily(source.spec).open(source, options));
		this.#kept = new KeptModels(this.#recorded);
		this.evaluated = new EvaluatedModels(this.#recorded);
		this.stored = new StoredModels(this.#recorded, this.starting, (jobId) => {
			this.#exports.forgetJob(jobId);
		});
		this.costs = new ModelCosts(options, this.#recorded, this.starting);
	}

	/** See {@link RecordedModels.record}. */
	record(finished: FinishedRound): ReturnType<RecordedModels["record"]> {
		return this.#recorded.record(finished);
	}

	/**
	 * Returns the parameters of the job's personal network if it has one, and otherwise of the global one.
	 * They are only for the attached trainer, which holds the records.
	 * @throws AlthingError `model.not_found`
	 */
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
		await this.#recorded.recordNewest("");
		const records = await this.#recorded.list();
		records.sort((a, b) => (a.createdAt < b.createdAt ? 1 : a.createdAt > b.createdAt ? -1 : 0));
		const models = await Promise.all(records.map((record) => this.#recorded.load(record)));
		return await Promise.all(models.map(async (model) => summaryOf(model, await this.costs.compute(model))));
	}

	async computeCost(jobId: string, lastRound?: SpentRound): Promise<ModelCost | undefined> {
		// Clients poll a job, which must not slow its rounds.
		if ((await this.#recorded.ofJob(jobId)) === undefined) await this.#recorded.recordNewest(jobId);
		const model = await this.#recorded.ofJob(jobId);
		return model && (await this.costs.compute(lastRound ? moveToRound(model, lastRound) : model));
	}

	findLimit(jobId: string): ReturnType<ModelService["findLimit"]> {
		return this.costs.fileTrainings.findLimit(jobId);
	}

	/** @param params.job the job's id, an unambiguous prefix of it, a model's id, or a job followed by `-best` */
	async show({ job }: { job: string }, asker = LEAST): Promise<ModelDetail> {
		const loaded = await this.#kept.find(job);
		const { record, spec, model } = loaded;
		const personal = loaded.isEarlier ? undefined : await personalView(loaded, asker);
		const signed = loaded.isEarlier ? {} : await this.#signed(record.jobId);
		const { facts, cost, known, validations } = await this.#collectFacts(loaded, "card");
		if (await this.#hasCompletedSince(loaded, known)) return await this.show({ job }, asker);

		// Every export starts here, so stop listing files that predate the signature, an evaluation or a better model.
		const changing = changingFacts(loaded, signed, validations, cost);
		this.#exports.outdate(
			(exported) => exported.key.startsWith(`${record.id}/`) && exported.facts !== changing,
		);
		const unfinishedWarning = unfinishedWarningOf(record, known);
		const qualityWarnings = [...(facts.quality?.warnings ?? [])];
		return {
			...summaryOf(loaded, cost),
			architecture: record.architecture as JsonObject,
			records: spec.data.description as unknown as JsonObject,
			card: writeCard(await model.describe({ ...facts, ...signed }, listSharedNames(known?.participants))),
			formats: [...model.formats],
			...(qualityWarnings.length > 0 && { qualityWarnings }),
			...(keepsModels(spec) && { checkpoints: (await this.#kept.list(record.jobId)).map(checkpointOf) }),
			...(unfinishedWarning && { unfinishedWarning }),
			...(facts.versionWarning && { versionWarning: facts.versionWarning }),
			...signed,
			...(personal === undefined ? {} : { personal }),
		};
	}

	/**
	 * Returns what the model's report is written from.
	 * @param hasEffects whether to draw each column's effect, which reveals the model
	 */
	async describe(job: string, hasEffects: boolean): Promise<ModelDescription> {
		const loaded = await this.#kept.find(job);
		const { facts, known } = await this.#collectFacts(loaded, "report");
		const names = listSharedNames(known?.participants);
		const effects = hasEffects ? await loaded.model.figures(names) : [];
		return { ...(await loaded.model.describe(facts, names)), effects };
	}

	async #collectFacts(loaded: KeptModel, audience: Audience) {
		const { id, jobId } = loaded.record;
		const known = await this.#job?.(jobId);
		const cost = await this.costs.compute(loaded);
		const members = await this.#findMembers(known, cost);
		const general = cardFacts(loaded, cost, members, await this.costs.findSchemaSources(loaded));
		const validations = await this.findValidations({ id, job: jobId });
		const reporting = await buildReporting(loaded, general, { job: known, validations }, audience);
		return { facts: { ...general, reporting }, cost, known, validations };
	}

	/** Members say which columns they lack when they approve a proposal, which for a private model is its measurement. */
	async #findMembers(known: KnownJob | undefined, { parts }: ModelCost): Promise<JobMembers> {
		const joint = parts.find(({ kind, id = "" }) => kind === "schema" && /^[0-9a-f]{32}$/.test(id));
		const proposal = joint === undefined ? known : await this.#job?.(joint.id!);
		return { ...known, proposedTo: proposal?.participants };
	}

	async progress({ job }: { job: string }): ReturnType<ModelService["progress"]> {
		const loaded = await this.#kept.find(job);
		const { id, jobId } = loaded.record;
		const known = await this.#job?.(jobId);
		if (await this.#hasCompletedSince(loaded, known)) return await this.progress({ job });

		const unfinishedWarning = unfinishedWarningOf(loaded.record, known);
		const versionWarning = describeEarlierVersion(loaded.earlierVersion);
		return { id, job: jobId, versionWarning, ...(unfinishedWarning && { unfinishedWarning }) };
	}

	/** Whether the job has completed with a later model, so that this one would pass for the final one. */
	async #hasCompletedSince({ record, isEarlier }: KeptModel, job: KnownJob | undefined): Promise<boolean> {
		if (isEarlier || job?.state !== "completed") return false;
		return ((await this.#recorded.ofJob(record.jobId))?.record.round ?? 0) > record.round;
	}

	/**
	 * Returns a model's exported files.
	 * @param params.model a model id, job id or unambiguous job id prefix; append `-personal` for the personal
	 *   model or `-own-names` for this organization's names of categories, and then use `appendHorizons`
	 * @throws AlthingError `model.not_found`, `model.no_personal`, `model.clustered`, `model.wrong_format`,
	 *   `model.removed`, `job.not_disclosed`, `rpc.forbidden`
	 */
	async artifacts(
		params: Parameters<ModelService["artifacts"]>[0],
		asker = LEAST,
	): Promise<readonly ModelFile[]> {
		const { format } = params;
		const { model: name, horizons } = splitHorizons(params.model);
		const { role } = asker.caller;
		const hasOwnNames = name.endsWith(OWN_NAMES_SUFFIX);
		if (hasOwnNames) requireOwnNames(role);
		const model = hasOwnNames ? name.slice(0, -OWN_NAMES_SUFFIX.length) : name;
		const asked = model.endsWith(PERSONAL_SUFFIX);
		// A personal model is cached only for the role that it was disclosed to.
		const variant = asked ? `${format}/${role}` : `${format}/${horizons ?? ""}/${hasOwnNames}`;
		const listed = this.#exports.find(`${model}/${variant}`, params.sha256);
		if (listed !== undefined) {
			await this.#recorded.refuseRemoved(listed.jobId);
			return listed.artifacts;
		}
		const loaded = await this.#kept.find(asked ? model.slice(0, -PERSONAL_SUFFIX.length) : model);
		const signed = asked || loaded.isEarlier ? {} : await this.#signed(loaded.record.jobId);
		const id = `${loaded.record.id}${asked ? PERSONAL_SUFFIX : ""}`;
		const key = `${id}/${variant}`;
		// After the job ends, a personal model can change while the global one does not.
		const cached = asked ? undefined : this.#exports.find(key);
		if (cached !== undefined) return cached.artifacts;
		requireHorizons(loaded.model, horizons);
		const source = asked ? personalSource(loaded, asker) : loaded.model;
		const showsOwnMetrics = mayDisclose(disclosureOf(loaded.spec), "local_metrics", role);
		const { facts: unsigned, cost, known, validations } = await this.#collectFacts(loaded, "card");
		// The federation signed the files with the default horizons.
		const facts = {
			...unsigned,
			...(horizons === undefined && signed),
		};
		const names = this.#listNames(loaded, known, hasOwnNames);
		const files = await source.artifacts(format, facts, asked, showsOwnMetrics, horizons, names);
		if (format === "onnx" && this.#encodersFolder !== undefined)
			files.push(...(await encoderArtifacts(loaded.spec.data.description, this.#encodersFolder)));
		const artifacts = files.map((file) => ({ ...file, model: id, job: loaded.record.jobId }));
		const changing = changingFacts(loaded, signed, validations, cost);
		// Another client may have been given the hashes of its own copy in the meantime.
		const concurrent = asked ? undefined : this.#exports.find(key);
		if (concurrent?.facts === changing) return concurrent.artifacts;

		const outlastsNext = !asked && known !== undefined && known.state !== "completed";
		this.#exports.keep({ key, jobId: loaded.record.jobId, facts: changing, artifacts, outlastsNext });
		return artifacts;
	}

	/** @param params.personal whether to use the personal model; errors are as for {@link artifacts} */
	async predict(
		{ job, rows, personal = false, horizons, accept }: Parameters<ModelService["predict"]>[0],
		asker = LEAST,
	): Promise<Predictions> {
		const loaded = await this.#kept.find(job);
		const source = personal ? personalSource(loaded, asker) : loaded.model;
		requireHorizons(source, horizons);
		const predictions = await source.predict(rows, personal, horizons);
		const description = applyUsage({ spec: loaded.spec, usage: loaded.job.usage });
		const outside = outsideCohort(rows, description);
		const counter = new GapCounter(description).add(rows);
		const far = counter.checkRange(accept);
		const gaps = counter.gaps && (await countLearnedCells(counter.gaps, rows, description, source));
		const inputWarning = [gaps ? gapsWarning(gaps, rows.length, description) : "", ...far].join(" ").trim();
		const warnings = [
			personal ? undefined : incompleteModelWarning(loaded.spec),
			describeFilledColumns(await this.#findAbsentColumns(loaded), gaps ?? [], rows.length),
		].filter((warning) => warning !== undefined);
		return {
			...predictions,
			...(outside !== undefined && { outsideCohort: outside }),
			...(gaps && { inputGaps: gaps }),
			...(inputWarning && { inputWarning }),
			...(warnings.length > 0 && { warning: warnings.join(" ") }),
		};
	}

	/** Returns the model's inputs that this organization's file lacked when it approved the training. */
	async #findAbsentColumns(loaded: LoadedModel): Promise<readonly string[]> {
		const { jobId } = loaded.record;
		if (this.#self === undefined || factsOf(loaded.record).participants < 2) return [];
		if (this.#absent?.jobId === jobId) return this.#absent.columns;

		const { proposedTo } = await this.#findMembers(
			await this.#job?.(jobId),
			await this.costs.compute(loaded),
		);
		const absent = proposedTo?.find(({ peer }) => peer === this.#self)?.absentColumns ?? [];
		const { inputs } = featureComputation(loaded.spec.data.description);
		const columns = absent.filter((name) => inputs.some((input) => input.name === name));
		this.#absent = { jobId, columns };
		return columns;
	}

	/** Returns the figures that explain a job's model. There are none without a model. */
	async figures(jobId: string, hasOwnNames = false): Promise<Figure[]> {
		if (await this.#recorded.isRemoved(jobId)) return [];
		await this.#recorded.recordNewest(jobId);
		const loaded = await this.#recorded.ofJob(jobId);
		if (loaded === undefined) return [];
		return await loaded.model.figures(this.#listNames(loaded, await this.#job?.(jobId), hasOwnNames));
	}

	#listNames({ spec }: LoadedModel, known: KnownJob | undefined, hasOwnNames: boolean) {
		const own = hasOwnNames ? this.#bucketLabels?.(spec.data.set) : undefined;
		return [...listSharedNames(known?.participants), ...listOwnNames(own)];
	}

	/**
	 * Returns the ids of finished jobs with several participants and a shared model.
	 * @param isWanted spares the other jobs from being loaded, which every start would pay for
	 */
	async releasedJobs(isWanted: (jobId: string) => boolean = () => true): Promise<string[]> {
		const models = (await this.#recorded.list()).filter(
			(record) => isWanted(record.jobId) && factsOf(record).participants > 1,
		);
		const loaded = await Promise.all(models.map((record) => this.#recorded.load(record)));
		return loaded.filter(isReleased).map(({ record }) => record.jobId);
	}

	/**
	 * Returns the facts that the federation signs about a job's model. Undefined if the job is unfinished, has
	 * no single global model, or its state is missing from disk or removed.
	 */
	async released(jobId: string): Promise<ReleasedModel | undefined> {
		const loaded = await this.#recorded.ofJob(jobId);
		if (loaded === undefined || !isReleased(loaded) || (await this.#recorded.isRemoved(jobId)))
			return undefined;
		const state = loaded.record.parametersHash;
		const known = this.#released.get(jobId);
		if (known?.state === state) return known.model;
		const model = await this.#described(loaded).catch((error: unknown) => {
			// The state is lost until another participant restores it, or the model has diverged.
			if (hasCode(error, "model.missing_state") || hasCode(error, "learning.not_finite")) return undefined;
			throw error;
		});
		if (model === undefined) return undefined;
		if (this.#released.size >= RELEASED_KEPT) this.#released.clear();
		this.#released.set(jobId, { state, model });
		return model;
	}

	/** Describes the released model. Returns undefined for a clustered job, which has several models. */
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

	/** Finds a job's single global network by the hash on its card. */
	async #trainedAs(hash: string, onFound: ModelsOptions["onContinued"]): Promise<TrainedModel | undefined> {
		const found = await this.#kept.withHash(hash);
		if (!(found?.model instanceof JobNetwork)) return undefined;

		if ("isBest" in found) onFound?.(found);
		return await found.model.onlyCommon();
	}
}

/**
 * Returns the model, for a use of its personal model. The refusal depends only on the job file and the role.
 * @throws AlthingError `job.not_disclosed`, `model.no_personal`
 */
function personalSource(
	{ record, spec, model, isEarlier }: KeptModel,
	{ caller }: Asker,
): LoadedModel["model"] {
	if (isEarlier) throw noPersonalModel(record.jobId, "a checkpoint holds only the global model");
	// Without personalization, the model itself explains that there is none.
	if (!traitsOf(spec).personalizes) return model;
	return disclose(disclosureOf(spec), "personal_model", caller.role, model);
}

/** Even the existence of a personal model or of its evaluation can show that a cohort has a record. */
async function personalView(
	{ record, spec, model }: LoadedModel,
	{ caller }: Asker,
): Promise<ModelDetail["personal"]> {
	const statement = disclosureOf(spec);
	const showsMetrics = mayDisclose(statement, "local_metrics", caller.role);
	if (!showsMetrics && !mayDisclose(statement, "personal_model", caller.role)) return undefined;

	const evaluation = await model.personalEvaluation();
	return (
		evaluation && {
			id: `${record.id}${PERSONAL_SUFFIX}`,
			...(showsMetrics && viewPersonalMetrics(evaluation)),
		}
	);
}

/** Returns the model as its cost is after this round. The record of a running job can be older or newer. */
function moveToRound(model: LoadedModel, { round, epsilonSpent, isRunning }: SpentRound): LoadedModel {
	const facts = factsOf(model.record);
	const isFixed = facts.epsilonSpent === undefined || facts.uncertified !== undefined;
	if (isFixed || model.record.round === round + 1) return model;
	// The history omits damaged rounds, so a stopped job's history can end before its model.
	if (!isRunning && model.record.round > round + 1) return model;

	const metrics = recordedFacts({ ...facts, epsilonSpent });
	return { ...model, record: { ...model.record, round: round + 1, metrics } };
}

function unfinishedWarningOf(record: LoadedModel["record"], job: KnownJob | undefined): string | undefined {
	if (job === undefined || job.state === "completed") return undefined;
	const uncertified = factsOf(record).uncertified === undefined ? "" : ` ${UNCERTIFIED}`;
	const state = job.state === "missed" ? "This node missed the rest of the job" : `The job is ${job.state}`;
	return `${state}, so this is its model after ${record.round} of ${job.rounds} rounds.${uncertified}`;
}

/** Returns what can change about a model while its id stays the same. */
function changingFacts(
	{ record, isBest }: KeptModel,
	signed: object,
	validations: readonly JobDetail[],
	cost: ModelCost,
): string {
	// The cost of a best model includes the later rounds.
	const best = isBest && cost;
	return JSON.stringify([record.metrics, best, "signature" in signed, validations.map(({ id }) => id)]);
}

function keepsModels({ training }: LoadedModel["spec"]): boolean {
	return "keep" in training || "patience" in training;
}

function checkpointOf(kept: KeptModel): NonNullable<ModelDetail["checkpoints"]>[number] {
	const { record, isBest } = kept;
	const facts = factsOf(record);
	const { evaluatedRounds, ...metrics } = shownMetrics(facts, kept);
	return {
		id: record.id,
		round: record.round,
		hash: facts.canonicalHash,
		...(evaluatedRounds === record.round && metrics),
		...(isBest && { best: true }),
	};
}

function summaryOf({ record, job, spec, earlierVersion }: LoadedModel, cost: ModelCost): ModelSummary {
	const { promise } = traitsOf(spec);
	const facts = factsOf(record);
	const { parameterCount: parameters, canonicalHash } = facts;
	return {
		id: record.id,
		job: record.jobId,
		name: job.name,
		round: record.round,
		parameterCount: parameters,
		hash: canonicalHash,
		createdAt: record.createdAt,
		...shownMetrics(facts, { spec, earlierVersion }),
		...(cost.status === "known" && { epsilon: cost.epsilon, delta: cost.delta }),
		...(promise && unitOf(promise)),
		cost,
	};
}
