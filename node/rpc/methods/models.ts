/** The `model.*` methods. Model files are downloaded with `GET /models/...` (app.ts). */
import { z } from "zod";
import { toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { horizonsKey } from "#src/data/features/derivationKeys.ts";
import { absolutePath } from "../../api/common.ts";
import { appendAnalysis } from "../../api/jobs/fitNames.ts";
import {
	analysisChoice as analysis,
	importedModel,
	type ModelSummary,
	modelDetail,
	modelFile,
	modelFormat,
	modelSummary,
	modelWarnings,
	ownNamesChoice as ownNames,
	predictedRow,
	predictions,
} from "../../api/jobs/models.ts";
import { OWN_NAMES_SUFFIX } from "../../models/categoryNames.ts";
import { appendHorizons } from "../../models/horizons.ts";
import { defineMethod } from "../registry.ts";
import { pinModel } from "./modelWarnings.ts";

const personal = z
	.boolean()
	.optional()
	.describe("Use this organization's personalized model instead of the global model");
const horizons = horizonsKey
	.optional()
	.describe(
		"For a survival model: the ascending times, in the unit of its time column, at which to predict the risk of the event",
	);
const allowMissing = z
	.boolean()
	.optional()
	.describe(
		"For a study's fit: give empty outputs for the rows that it cannot predict, instead of refusing the call",
	);
const FIT_ERRORS = ["model.several_fits", "model.cannot_predict"];
const job = z.string().min(4).max(128);
const round = z
	.union([z.int().min(1), z.literal("best")])
	.optional()
	.describe("Use the checkpoint after this round, or the best model, instead of the latest");

/** Returns the name of the model that a call asks for. */
function modelNamed(params: {
	job: string;
	round?: z.infer<typeof round>;
	analysis?: z.infer<typeof analysis>;
}): string {
	if (params.round === undefined) return appendAnalysis(params.job, params.analysis);
	return appendAnalysis(
		`${params.job}-${params.round === "best" ? "best" : `r${params.round}`}`,
		params.analysis,
	);
}

/**
 * Returns a model file's URL path. The main file is served at the format's path, and other files below it.
 */
function modelFilePath(model: string, format: string, name: string, isMain: boolean): string {
	const base = `/models/${encodeURIComponent(model)}/${format}`;
	return isMain ? base : `${base}/${encodeURIComponent(name)}`;
}

/** The warning stays out of the card, which is exported and signed. */
function withErasure<Model extends ModelSummary>(model: Model, warnings: ReadonlyMap<string, string>): Model {
	const erasureWarning = warnings.get(model.job);
	return erasureWarning === undefined ? model : { ...model, erasureWarning };
}

export const modelMethods = [
	defineMethod({
		name: "model.list",
		summary: "List trained models and the fits of studies, newest first",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z.strictObject({}),
		result: z.object({ models: z.array(modelSummary) }),
		handler: async (context) => {
			const { models, registers } = context.services;
			const warnings = await registers.erasureWarnings();
			return { models: (await models.list(context)).map((model) => withErasure(model, warnings)) };
		},
	}),
	defineMethod({
		name: "model.show",
		summary: "Show a job's latest model and its model card",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z.strictObject({ job, round, analysis }),
		result: modelDetail,
		errors: ["model.not_found", "model.removed", ...FIT_ERRORS],
		handler: async (context, params) => {
			const { models, registers } = context.services;
			return withErasure(
				await models.show({ job: modelNamed(params) }, context),
				await registers.erasureWarnings(),
			);
		},
	}),
	defineMethod({
		name: "model.import",
		summary: "Import a model from a file, for use as a job's starting model",
		// Admin only, because the caller chooses a path that the daemon reads.
		roles: [],
		params: z.strictObject({
			path: absolutePath,
		}),
		result: importedModel,
		errors: [
			"model.unreadable",
			"learning.invalid_onnx",
			"learning.invalid_safetensors",
			"learning.invalid_layers_model",
			"learning.invalid_model",
			"learning.not_finite",
		],
		service: "models",
	}),
	defineMethod({
		name: "model.export",
		summary:
			"List the files of a job's latest model in a given format, with their hashes and download paths; the main file comes first",
		roles: ["data_scientist"],
		params: z.strictObject({ job, format: modelFormat, personal, round, horizons, analysis, ownNames }),
		result: z.object({
			model: z.string(),
			format: modelFormat,
			files: z.array(modelFile),
			...modelWarnings.shape,
		}),
		errors: [
			"model.not_found",
			"model.removed",
			"model.no_personal",
			"model.clustered",
			"model.wrong_format",
			...FIT_ERRORS,
			"model.bad_horizon",
			"job.not_disclosed",
		],
		handler: async (context, { format, personal = false, horizons, ownNames, ...params }) => {
			const { job, warnings } = await pinModel(modelNamed(params), context.services);
			const shown = await context.services.models.show({ job }, context);
			const id = personal ? `${shown.id}-personal` : shown.id;
			// A study's fit and a personal model have no figures of categories.
			const hasOwnNames = ownNames && !personal && shown.analysis === undefined;
			const served = appendHorizons(hasOwnNames ? `${id}${OWN_NAMES_SUFFIX}` : id, horizons);
			const artifacts = await context.services.models.artifacts({ model: served, format }, context);
			const files = artifacts.map(({ name, mediaType, bytes }, index) => {
				const hash = toHex(sha256(bytes));
				const path = modelFilePath(`${served}~${hash}`, format, name, index === 0);
				return { name, mediaType, sizeBytes: bytes.byteLength, sha256: hash, path };
			});
			return { model: id, format, files, ...warnings };
		},
	}),
	defineMethod({
		name: "model.predict",
		summary: "Apply a job's latest model to rows of features",
		roles: ["data_scientist"],
		params: z.strictObject({
			job,
			rows: z
				.array(predictedRow)
				.min(1)
				.max(10_000)
				.describe(
					"Each row's cells, in the model's column order or by column name. Null marks a missing value",
				),
			personal,
			horizons,
			analysis,
			allowMissing,
			accept: z
				.boolean()
				.optional()
				.describe("Predict even if many values are far outside the model's range"),
		}),
		result: predictions.extend(modelWarnings.shape),
		errors: [
			"model.not_found",
			"model.removed",
			"model.bad_input",
			"model.bad_horizon",
			"model.not_finite",
			"data.unlikely_values",
			...FIT_ERRORS,
			"model.no_personal",
			"model.clustered",
			"job.not_disclosed",
		],
		handler: async (context, params) => {
			const { job, warnings } = await pinModel(modelNamed(params), context.services, params.personal);
			const { analysis: _, ...asked } = { ...params, job };
			return { ...(await context.services.models.predict(asked, context)), ...warnings };
		},
	}),
] as const;
