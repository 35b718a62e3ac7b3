/** Validates a model on all rows of a file or a dataset. It registers nothing, and opens or charges no budget. */
import { AlthingError } from "../../../crypto/error.ts";
import { registeredSchemaOf } from "../../../src/data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import { isSameShape } from "../../../src/jobs/keys/describedRecords.ts";
import { actorOf, type CallContext } from "../../api/call.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type { Validation, ValidationRequest } from "../../api/jobs/validation.ts";
import { ownsData } from "../../api/roles.ts";
import { dataUsed } from "../../data/auditEntries.ts";
import type { Datasets } from "../../data/datasets.ts";
import { mappingFrom } from "../../data/declarations.ts";
import { trainerOf } from "../../data/registered.ts";
import type { ValidatedRecords, ValidationTask } from "../../data/streaming/validationTask.ts";
import type { EvaluatedModels } from "../../models/evaluatedModels.ts";
import type { FoundFit } from "../../models/fits/studyFits.ts";
import { requireHorizons } from "../../models/horizons.ts";
import { chooseInputFormats } from "../../models/inputFormats.ts";
import { noPersonalModel } from "../../models/jobModel.ts";
import { describeValidation } from "./validationNotes.ts";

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
}

/** @throws AlthingError `rpc.forbidden`, `rpc.invalid_params`, `model.*`, `data.*`, `evaluation.*` */
export async function validate(
	request: ValidationRequest,
	context: CallContext,
	parts: ValidationParts,
): Promise<Validation> {
	const { path, by, where, horizons } = request;
	requireAllowed(request, context);
	const validated = await findModel(request, parts);
	const { id, model, data, trainedAt } = validated;

	const warnings: string[] = [];
	const records =
		path === undefined
			? await openDataset(request.dataset, validated, context, parts)
			: await describeFile({ ...request, path }, validated, context, parts, (text) => warnings.push(text));
	const result = await parts.datasets.streams.validate({
		...records,
		model,
		by,
		where,
		horizons,
		thresholds: request.thresholds && [...new Set(request.thresholds)].sort((a, b) => a - b),
		training: await parts.datasets.findSketches(data.set, trainedAt),
	});

	const { predicts, rows, excluded, performance } = result;
	const isBinary = predicts.task === "classification" && predicts.classes.length === 2;
	return {
		model: id,
		task: predicts.task,
		...(isBinary && { positiveClass: predicts.classes[1] }),
		rows,
		excluded,
		...performance,
		...describeValidation({ ...result, warnings: [...warnings, ...result.warnings] }, validated),
	};
}

function requireAllowed(request: ValidationRequest, { caller: { role } }: CallContext): void {
	const { job, path, dataset, by, where, horizons, thresholds, analysis, personal, ...reading } = request;
	if (!ownsData(role))
		throw new AlthingError(
			"rpc.forbidden",
			`The role ${role} may not validate a model, because exact metrics can reveal single records. Ask an admin or a privacy officer.`,
			{ role },
		);
	if (path !== undefined && role !== "admin")
		throw new AlthingError(
			"rpc.forbidden",
			"Only an admin may evaluate a model on a file, because the node reads its path. Ask an admin, or use --all-records with a dataset that is already registered.",
			{ role },
		);
	if (path !== undefined && dataset !== undefined)
		throw new AlthingError("rpc.invalid_params", "Give either `path` or `dataset`, not both.");
	if (path === undefined && Object.values(reading).some((value) => value !== undefined))
		throw new AlthingError(
			"rpc.invalid_params",
			"A mapping, a sheet and formats apply only to a file. A dataset is read as it was registered, so leave them out.",
		);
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
		throw noPersonalModel(fit.detail.id, "a study fits one model for all; omit --personal");
	if (fit !== undefined) return describeFit(fit);

	const { record, spec, model } = await models.findKept(job);
	if (spec.model.kind === "trainer" || "heldBy" in spec.data.description.features)
		throw new AlthingError(
			"evaluation.other_records",
			`The node has only the weights of model ${record.id}, so it cannot make its predictions. Evaluate the model in its trainer.`,
			{ model: record.id },
		);
	requireHorizons(model, horizons);
	const trained = await model.portable(personal);
	return { id: record.id, model: { trained }, data: spec.data, trainedAt: record.createdAt };
}

/** Records the use in the audit log. @throws AlthingError `data.not_found`, `evaluation.other_records` */
export async function openDataset(
	name: string | undefined,
	{ id, data }: ValidatedModel,
	{ caller }: CallContext,
	{ audit, datasets }: Pick<ValidationParts, "audit" | "datasets">,
): Promise<ValidatedRecords> {
	const dataset = datasets.require(name ?? data.set);
	if (
		trainerOf(dataset) !== undefined ||
		!isSameShape(registeredSchemaOf(data.description), dataset.description)
	)
		throw new AlthingError(
			"evaluation.other_records",
			`Dataset ${dataset.name} does not have the schema that model ${id} was trained with. Choose another dataset, or pass a file to --data.`,
			{ model: id },
		);
	await audit.append(dataUsed(dataset, "evaluation", { actor: actorOf(caller) }));
	return { set: datasets.source(dataset.name) };
}

async function describeFile(
	request: ValidationRequest & { readonly path: string },
	{ data, trainedAt }: ValidatedModel,
	context: CallContext,
	{ datasets }: ValidationParts,
	warn: (warning: string) => void,
): Promise<ValidatedRecords> {
	const { job, path, dataset, by, where, horizons, thresholds, analysis, personal, ...reading } = request;
	const { sheet, mapping: given, ...stated } = reading;
	const schema = data.description;
	const isCleared = given !== undefined && Object.keys(given).length === 0;
	const mapping = isCleared ? false : mappingFrom(given, registeredSchemaOf(schema));
	const training = datasets.get(data.set) && (await datasets.show({ name: data.set }, context));
	const formats = chooseInputFormats(
		{ schema, dataset: training, createdAt: trainedAt, readsLabel: true },
		{ path, stated, mapping },
		warn,
	);
	return { file: { path, sheet, ...formats, settings: datasets.settings } };
}
