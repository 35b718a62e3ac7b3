/** Validates a model on all rows of a file or a dataset. It registers nothing, and opens or charges no budget. */

import { AlthingError } from "#crypto/error.ts";
import { describeTask } from "#src/analysis/validation/scorer.ts";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import { listOpenCategories } from "#src/data/features/codeNames.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { isSameShape } from "#src/jobs/keys/describedRecords.ts";
import { actorOf, type CallContext } from "../../api/call.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import { OWN_MODEL } from "../../api/jobs/ownModel.ts";
import type { Validation, ValidationRequest } from "../../api/jobs/validation.ts";
import { ownsData } from "../../api/roles.ts";
import { dataUsed } from "../../data/auditEntries.ts";
import type { Datasets } from "../../data/datasets.ts";
import { mappingFrom } from "../../data/declarations.ts";
import { trainerOf } from "../../data/registered.ts";
import type {
	ModelOnRecords,
	ValidatedRecords,
	ValidationTask,
} from "../../data/streaming/validationTask.ts";
import type { EvaluatedModels } from "../../models/evaluatedModels.ts";
import type { FoundFit } from "../../models/fits/studyFits.ts";
import { requireHorizons } from "../../models/horizons.ts";
import { chooseInputFormats } from "../../models/inputFormats.ts";
import { noPersonalModel } from "../../models/jobModel.ts";
import { requireEvaluatedDataset } from "./evaluatedDataset.ts";
import {
	describeComparison,
	describeSelfComparison,
	describeValidation,
	SAME_MODEL,
} from "./validationNotes.ts";

export interface ValidationParts {
	readonly audit: Pick<AuditLog, "append">;
	readonly models: EvaluatedModels;
	/** Returns the study's fit that a name stands for, or undefined for a trained model. */
	readonly findFit?: (name: string) => Promise<FoundFit | undefined>;
	readonly datasets: Pick<
		Datasets,
		"get" | "require" | "source" | "streams" | "show" | "settings" | "findSketches"
	>;
}

export interface ValidatedModel {
	readonly id: string;
	readonly model: ValidationTask["model"];
	/** The job's dataset and schema. */
	readonly data: { readonly set: string; readonly description: DatasetSchema };
	/** When the job had read its records at the latest. */
	readonly trainedAt: string;
	readonly learnedBuckets?: ModelOnRecords["learnedBuckets"];
}

/** @throws AlthingError `rpc.forbidden`, and as {@link validateRecords} */
export async function validate(
	request: ValidationRequest,
	context: CallContext,
	parts: ValidationParts,
): Promise<Validation> {
	requireAllowed(request, context);
	return await validateRecords(request, context, parts);
}

/**
 * The caller must be allowed to read the records. Only the data's owner learns whether they overlap the training data.
 * @throws AlthingError `rpc.invalid_params`, `model.*`, `data.*`, `evaluation.*`
 */
export async function validateRecords(
	request: ValidationRequest,
	context: CallContext,
	parts: ValidationParts,
): Promise<Validation> {
	const { path, by, where, horizons, against, againstColumn } = request;
	requireConsistent(request);
	const validated = await findModel(request, parts);
	const other = against === undefined ? undefined : await findModel({ job: against }, parts);

	const warnings = new Set<string>();
	async function prepare(one: ValidatedModel): Promise<ModelOnRecords> {
		const name = request.dataset ?? validated.data.set;
		const records =
			path === undefined
				? await openDataset(name, one, context, parts, againstColumn)
				: await describeFile({ ...request, path }, one, context, parts, (text) => warnings.add(text));
		const training = ownsData(context.caller.role)
			? await parts.datasets.findSketches(one.data.set, one.trainedAt)
			: undefined;
		return { ...records, model: one.model, learnedBuckets: one.learnedBuckets, training };
	}
	const task = {
		...(await prepare(validated)),
		by,
		where,
		horizons,
		thresholds: sortThresholds(request.thresholds),
		weights: request.weights,
		against: other && (await prepare(other)),
		againstColumn,
	};
	const result = await parts.datasets.streams.validate(task, context.signal);

	const { predicts, rows, excluded } = result;
	const { comparison, ...performance } = result.performance;
	const described = describeValidation(
		{ ...result, warnings: [...warnings, ...result.warnings] },
		validated,
		other,
	);
	const isSameModel = other?.id === validated.id && !request.personal;
	if (isSameModel)
		described.warnings.unshift({
			code: "evaluation.same_model",
			message: describeSelfComparison(validated.id),
		});
	return {
		model: validated.id,
		...describeTask(predicts),
		rows,
		excluded,
		...performance,
		...(comparison && {
			comparison: {
				...describeComparison(comparison, result, other?.id, againstColumn),
				...(isSameModel && { summary: SAME_MODEL }),
			},
		}),
		...described,
	};
}

export function sortThresholds(thresholds: readonly number[] | undefined): number[] | undefined {
	return thresholds && [...new Set(thresholds)].sort((a, b) => a - b);
}

/** @throws AlthingError `rpc.forbidden` */
export function requireAllowed(
	{ path }: Pick<ValidationRequest, "path">,
	{ caller: { role } }: CallContext,
): void {
	if (!ownsData(role))
		throw new AlthingError(
			"rpc.forbidden",
			`The role ${role} may not validate a model, because exact metrics can reveal single records. Ask an admin or a privacy officer.`,
			{ role },
		);
	if (path !== undefined && role !== "admin")
		throw new AlthingError(
			"rpc.forbidden",
			"Only an admin may evaluate a model on a file, because this makes the node read from its own file system. Ask an admin, or use --all-records with a dataset that is already registered.",
			{ role },
		);
}

function requireConsistent(request: ValidationRequest): void {
	const { path, dataset, against, againstColumn } = request;
	if (path !== undefined && dataset !== undefined)
		throw new AlthingError("rpc.invalid_params", "Give either `path` or `dataset`, not both.");
	if (path === undefined && Object.values(selectReading(request)).some((value) => value !== undefined))
		throw new AlthingError(
			"rpc.invalid_params",
			"A mapping, a sheet, formats and `accept` apply only to a file. A dataset is read as it was registered, so leave them out.",
		);
	if (against !== undefined && againstColumn !== undefined)
		throw new AlthingError("rpc.invalid_params", "Give either `against` or `againstColumn`, not both.");
	if (against === OWN_MODEL)
		throw new AlthingError(
			"rpc.invalid_params",
			"`--against own` works only on a dataset's test set, because it fits a model to the other records. To compare on these records, train your own model with `althing train FILE --exact`, and pass the ID of that job to --against.",
		);
}

/** Returns the parameters that say how a file is read. */
function selectReading(request: ValidationRequest) {
	const { job, path, dataset, by, where, horizons, thresholds, analysis, personal, ...rest } = request;
	const { against, againstColumn, weights, ...reading } = rest;
	return reading;
}

export function describeFit({ id, detail, ...fit }: FoundFit): ValidatedModel {
	const trainedAt = detail.history.at(-1)?.finishedAt ?? detail.createdAt;
	return { id, model: { fit }, data: fit.job.data, trainedAt };
}

async function findModel(
	{ job, personal = false, horizons }: ValidationRequest,
	{ models, findFit }: ValidationParts,
): Promise<ValidatedModel> {
	const fit = await findFit?.(job);
	if (fit !== undefined && personal)
		throw noPersonalModel(fit.detail.id, "a study fits one model for all organizations; omit --personal");
	if (fit !== undefined) return describeFit(fit);

	const { record, spec, model } = await models.findKept(job);
	if (spec.model.kind === "trainer" || "heldBy" in spec.data.description.features)
		throw new AlthingError(
			"evaluation.other_records",
			`The node has only the weights of model ${record.id}, so it cannot compute the model's predictions. Evaluate the model in its trainer.`,
			{ model: record.id },
		);
	requireHorizons(model, horizons);
	const trained = await model.portable(personal);
	const hasOpenCategories = listOpenCategories(spec.data.description).length > 0;
	const learnedBuckets = hasOpenCategories ? await model.listLearnedBuckets?.() : undefined;
	return { id: record.id, model: { trained }, data: spec.data, trainedAt: record.createdAt, learnedBuckets };
}

/** Records the use in the audit log. @throws AlthingError `data.not_found`, `evaluation.other_records` */
export async function openDataset(
	name: string | undefined,
	{ id, data }: ValidatedModel,
	{ caller }: CallContext,
	{ audit, datasets }: Pick<ValidationParts, "audit" | "datasets">,
	scoreColumn?: string,
): Promise<ValidatedRecords> {
	const dataset = requireEvaluatedDataset(datasets, name, data.set);
	if (
		trainerOf(dataset) !== undefined ||
		!isSameShape(registeredSchemaOf(data.description), dataset.description)
	)
		throw new AlthingError(
			"evaluation.other_records",
			`Dataset ${dataset.name} does not have the schema that model ${id} was trained with. Choose another dataset, or pass a file to --data.`,
			{ model: id },
		);
	const scores = scoreColumn === undefined ? [] : [scoreColumn];
	await audit.append(dataUsed(dataset, "evaluation", { actor: actorOf(caller) }, undefined, scores));
	return { set: datasets.source(dataset.name) };
}

async function describeFile(
	request: ValidationRequest & { readonly path: string },
	{ data, trainedAt }: ValidatedModel,
	context: CallContext,
	{ datasets }: ValidationParts,
	warn: (warning: string) => void,
): Promise<ValidatedRecords> {
	const { path } = request;
	const { sheet, accept, mapping: given, ...stated } = selectReading(request);
	const schema = data.description;
	const isCleared = given !== undefined && Object.keys(given).length === 0;
	const mapping = isCleared ? false : mappingFrom(given, registeredSchemaOf(schema));
	const training = datasets.get(data.set) && (await datasets.show({ name: data.set }, context));
	const formats = chooseInputFormats(
		{ schema, dataset: training, createdAt: trainedAt, readsLabel: true },
		{ path, stated, mapping },
		warn,
	);
	return { file: { path, sheet, accept, ...formats, settings: datasets.settings } };
}
