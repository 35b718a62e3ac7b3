/** Builds and proposes the study that validates a model at every member that agrees. */
import { AlthingError } from "#crypto/error.ts";
import { buildSourceKeys, requireOneModel } from "#src/analysis/validation/externalModel.ts";
import { findFittedWeights, packModel, type StoredModel } from "#src/analysis/validation/packedModel.ts";
import { deriveSubgroups } from "#src/analysis/validation/subgroupColumn.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import type { DerivedColumn } from "#src/data/features/derivationKeys.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { isSameShape } from "#src/jobs/keys/describedRecords.ts";
import type { Proposal } from "#src/techniques/queries/proposal.ts";
import { MAX_PACKED_MODEL_BYTES, type StudyPredictions } from "#src/techniques/study/contract/predictions.ts";
import type { SourceSpec } from "#src/techniques/study/performance/sources/keys.ts";
import type { CallContext } from "../../api/call.ts";
import type { JsonObject } from "../../api/common.ts";
import type {
	ExternalValidationRequest,
	FederatedValidationRequest,
	FederatedValidationService,
	ProposedValidation,
} from "../../api/jobs/federatedValidation.ts";
import type { FileFit } from "../../api/jobs/fileFit.ts";
import { appendAnalysis } from "../../api/jobs/fitNames.ts";
import type { JobService } from "../../api/jobs/jobService.ts";
import type { JobDetail, JobSummary } from "../../api/jobs/jobs.ts";
import type { ValidatedFile } from "../../api/jobs/jointTraining.ts";
import type { Validation } from "../../api/jobs/validation.ts";
import type { Datasets } from "../../data/datasets.ts";
import type { Offers } from "../../data/offers/offers.ts";
import type { EvaluatedModels } from "../../models/evaluatedModels.ts";
import { findFamily } from "../../models/families.ts";
import type { FoundFit } from "../../models/fits/studyFits.ts";
import { requireHorizons } from "../../models/horizons.ts";
import { isFinished } from "../../models/recordedModels.ts";
import { factsOf } from "../../models/records.ts";
import type { StartingModels } from "../../models/startingModels.ts";
import { describeExpectedFile } from "./expectedFile.ts";
import { type ExternalValidationParts, validateExternal } from "./externalValidation.ts";
import { completedJobs, type ReleasingJobs } from "./releases.ts";
import { nameValidation } from "./validationName.ts";
import { warnOfOverlap } from "./validationOverlap.ts";

export interface FederatedValidationParts extends ExternalValidationParts {
	readonly models: Pick<EvaluatedModels, "find">;
	/** Returns the study's fit that a name stands for, or undefined for a trained model. */
	readonly findFit: (name: string) => Promise<FoundFit | undefined>;
	readonly shared: Pick<StartingModels, "keepPacked">;
	readonly datasets: ExternalValidationParts["datasets"] & Pick<Datasets, "get" | "findSketches">;
	readonly offers: Pick<Offers, "resolve">;
	readonly jobs: Pick<JobService, "submit"> & Pick<ReleasingJobs, "show">;
	readonly files: {
		matchValidated(file: ValidatedFile, expected: Proposal): Promise<FileFit>;
		/** Registers the file until the job ends. */
		submitWithFile(
			file: ValidatedFile,
			expected: Proposal,
			submit: () => Promise<JobSummary>,
			context: CallContext,
		): Promise<ProposedValidation>;
	};
}

/** What a study needs in order to name one model. */
interface Validated {
	/** The model's ID, or a word for another source of predictions. */
	readonly subject: string;
	readonly set: string;
	readonly description: DatasetSchema;
	readonly derive: readonly DerivedColumn[];
	/** The model's own cohort. */
	readonly where?: string | undefined;
	readonly keys: SourceSpec;
	readonly fittedWeights?: FederatedValidationRequest["weights"];
	readonly predictions?: StudyPredictions;
	/** Set if each member names a file. */
	readonly expected?: Proposal | undefined;
}

interface FoundModel {
	readonly id: string;
	readonly jobId: string;
	readonly model: StoredModel;
	/** See `ModelFamily.hasTestedFit`. */
	readonly hasTestedFit?: boolean | undefined;
	readonly data: { readonly set: string; readonly description: DatasetSchema };
}

export class FederatedValidations implements FederatedValidationService {
	readonly #parts: FederatedValidationParts;

	constructor(parts: FederatedValidationParts) {
		this.#parts = parts;
	}

	async propose(request: FederatedValidationRequest, context: CallContext): Promise<ProposedValidation> {
		const { job, analysis, file, thresholds, sites } = request;
		if (file !== undefined) requireOwnFile(request, context);
		requireOneModel(request);
		requireOnePrivacy(request);
		const validated =
			job === undefined
				? this.#describeExternal(request)
				: await this.#share(await this.#find(appendAnalysis(job, analysis), request, context), request);

		const { subject, set, description, keys, predictions, expected } = validated;
		const { by, column } = deriveSubgroups(request.by);
		const derive = [...validated.derive, ...(column ? [column] : [])];
		const where = [validated.where, request.where].filter((condition) => condition !== undefined);
		// Noise can hide a person only if all persons weigh the same.
		const usual = request.exact && description.person !== undefined ? validated.fittedWeights : undefined;
		const weightedBy = request.weights ?? usual;
		const study = {
			technique: "study",
			data: { set, description, ...(derive.length > 0 && { derive }) },
			privacy: choosePrivacy(request, description),
			predictions,
			takesFile: expected && { targets: expected.targets },
			analyses: [
				{
					kind: "model_performance",
					...keys,
					thresholds,
					weightedBy,
					by,
					sites,
					...(where.length > 0 && { where }),
				},
			],
		};
		const name = nameValidation({ subject, set, isExact: request.exact === true }, study);
		const { jobs, files } = this.#parts;
		const submit = () => jobs.submit({ spec: JSON.parse(JSON.stringify({ name, ...study })) }, context);
		return file && expected ? files.submitWithFile(file, expected, submit, context) : submit();
	}

	async match(name: string, file: ValidatedFile, context: CallContext): Promise<FileFit> {
		const { model, data } = await this.#find(name, {}, context);
		return this.#parts.files.matchValidated(file, describeExpectedFile(model, data));
	}

	validateExternal(request: ExternalValidationRequest, context: CallContext): Promise<Validation> {
		return validateExternal(request, context, this.#parts);
	}

	warnOfOverlap(spec: JsonObject, context: CallContext): Promise<string[]> {
		return warnOfOverlap(spec, context, this.#parts);
	}

	#describeExternal(request: FederatedValidationRequest): Validated {
		if (request.dataset === undefined)
			throw new AlthingError(
				"rpc.invalid_params",
				"Name the members' dataset with --data. Only a stored model has a default dataset.",
			);
		const { datasets, offers } = this.#parts;
		const set = request.dataset;
		const description = datasets.get(set)?.description ?? offers.resolve({ name: set }).schema;
		const subject = request.coefficients ? "coefficients" : "score";
		return { subject, set, description, derive: [], keys: buildSourceKeys(request, description) };
	}

	/** Only the final, common model of a job can be shared. */
	async #find(
		name: string,
		{ horizons }: FederatedValidationRequest,
		{ caller }: CallContext,
	): Promise<FoundModel> {
		const found = await this.#parts.findFit(name);
		if (found !== undefined) {
			const { id, detail, ...fit } = found;
			return { id, jobId: detail.id, model: { fit }, data: fit.job.data };
		}

		const loaded = await this.#parts.models.find(name);
		const { record, spec, model } = loaded;
		const facts = { model: record.id };
		if (spec.model.kind === "trainer" || "heldBy" in spec.data.description.features)
			throw new AlthingError(
				"evaluation.other_records",
				`The node has only the weights of model ${record.id}, so it cannot compute the model's predictions. Evaluate the model in its trainer.`,
				facts,
			);
		if (!isFinished(loaded))
			throw new AlthingError(
				"evaluation.not_released",
				`Model ${record.id} is not the final global model of its job. Wait until the job has completed, or choose a job whose participants end with the same model.`,
				facts,
			);
		if (factsOf(record).participants === 1 && traitsOf(spec).promise === undefined && caller.role !== "admin")
			throw new AlthingError(
				"rpc.forbidden",
				`Model ${record.id} was trained on this organization's records alone without noise, so only an admin may send it to other members.`,
				{ role: caller.role },
			);
		requireHorizons(model, horizons);
		return {
			id: record.id,
			jobId: record.jobId,
			model: { trained: await model.portable(false) },
			hasTestedFit: findFamily(spec).hasTestedFit,
			data: spec.data,
		};
	}

	/** Stores the model where the other members can fetch it. */
	async #share(
		found: FoundModel,
		{ dataset, file, horizons, epsilon }: FederatedValidationRequest,
	): Promise<Validated> {
		const { id, jobId, model, data } = found;
		const expected = file && describeExpectedFile(model, data, epsilon !== undefined);
		const set = expected?.schema.name ?? dataset ?? data.set;
		const trained = registeredSchemaOf(data.description);
		const description = expected?.schema ?? this.#parts.datasets.get(set)?.description ?? trained;
		if (!isSameShape(trained, description))
			throw new AlthingError(
				"evaluation.other_records",
				`Dataset ${set} does not have the schema that model ${id} was trained with. Register its file with \`--schema ${data.set}\`.`,
				{ model: id },
			);

		const testSetsOf = set === data.set ? await this.#listTrainers(found) : undefined;
		const isSecondFit = testSetsOf !== undefined && found.hasTestedFit;
		// It loads the model formats, which a daemon should not need in order to start.
		const { describeStoredModel } = await import("#src/analysis/validation/modelOutputs.ts");
		const { schema, ...described } = await describeStoredModel(
			model,
			horizons,
			isSecondFit ? "tested" : "final",
		);
		const packed = packModel(model);
		if (packed.length > MAX_PACKED_MODEL_BYTES)
			throw new AlthingError(
				"evaluation.unsupported_model",
				`Model ${id} is larger than ${MAX_PACKED_MODEL_BYTES / 2 ** 20} MiB, so it cannot be sent with a job. Evaluate it at each member, with --data FILE and without --federation.`,
			);
		const digest = await this.#parts.shared.keepPacked(packed);
		return {
			subject: id,
			set,
			description,
			derive: schema.derivation?.columns ?? [],
			where: schema.derivation?.where,
			keys: {},
			fittedWeights: findFittedWeights(model),
			expected,
			predictions: {
				job: jobId,
				model: id,
				trainedOn: data.set,
				digest,
				sizeBytes: packed.length,
				...described,
				...(testSetsOf && { testSetsOf }),
				...(isSecondFit && { isSecondFit }),
			},
		};
	}

	/** Returns the members whose training sets the model may have seen. */
	async #listTrainers({ id, jobId, model, data }: FoundModel): Promise<string[]> {
		if ("fit" in model)
			throw new AlthingError(
				"evaluation.not_for_fits",
				`Model ${id} was fitted to all records of dataset ${data.set}, so none of them can validate it. Name a dataset of other records with --data, or add a \`validation\` analysis to the study.`,
				{ model: id },
			);
		const { participants } = await this.#parts.jobs.show({ job: jobId });
		return participants.flatMap(({ peer, decision }) => (decision === "accepted" ? peer : []));
	}
}

function requireOwnFile(
	{ job, dataset }: FederatedValidationRequest,
	{ caller: { role } }: CallContext,
): void {
	if (role !== "admin")
		throw new AlthingError(
			"rpc.forbidden",
			"Only an admin may name a file, because this makes the node read from its own file system. Ask an admin, or name a registered dataset.",
			{ role },
		);
	if (job === undefined || dataset !== undefined)
		throw new AlthingError(
			"rpc.invalid_params",
			"`file` requires `job`, and cannot be combined with `dataset`.",
		);
}

function requireOnePrivacy({
	exact = false,
	epsilon,
	delta,
	rowsPerPerson,
	sitesPerPerson,
	weights,
}: FederatedValidationRequest): void {
	if (epsilon !== undefined && weights === "rows")
		throw new AlthingError(
			"rpc.invalid_params",
			"With differential privacy, each person counts once. Leave out --weights, or replace --epsilon with --exact.",
		);
	if (exact === (epsilon !== undefined))
		throw new AlthingError("rpc.invalid_params", "Give either `exact` or `epsilon`.");
	if (exact && (delta ?? rowsPerPerson ?? sitesPerPerson) !== undefined)
		throw new AlthingError(
			"rpc.invalid_params",
			"`delta`, `rowsPerPerson` and `sitesPerPerson` apply only with `epsilon`. Leave them out.",
		);
}

function choosePrivacy(
	{ epsilon, delta, rowsPerPerson, sitesPerPerson }: FederatedValidationRequest,
	{ person }: DatasetSchema,
): object {
	if (epsilon === undefined) return { mechanism: "none" };
	const unit = person === undefined ? undefined : "person";
	return { mechanism: "distributed_gaussian", epsilon, delta, unit, rowsPerPerson, sitesPerPerson };
}

/**
 * Returns the newest completed validations of a job's models, newest first. A study can have several fits, which
 * `spec.predictions.model` tells apart.
 */
export function findValidations(jobs: ReleasingJobs, jobId: string): Promise<JobDetail[]> {
	return completedJobs(
		jobs,
		({ evaluated }) => evaluated === jobId,
		(spec) => traitsOf(spec).validates?.job === jobId,
	);
}
