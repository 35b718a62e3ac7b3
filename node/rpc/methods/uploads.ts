/** Methods that apply a model to a file that the caller sends. Their roles are those of `model.predict`. */
import { z } from "zod";
import { JOB_REPORT_FORMATS } from "#src/jobs/results/reportFormats.ts";
import { appendAnalysis } from "../../api/jobs/fitNames.ts";
import { jobReportFile } from "../../api/jobs/jobReports.ts";
import { modelWarnings } from "../../api/jobs/models.ts";
import { MAX_UPLOAD_REQUEST_BYTES } from "../../api/jobs/uploadLimits.ts";
import { predictedFile, uploadPredictionRequest, uploadValidationRequest } from "../../api/jobs/uploads.ts";
import { validation } from "../../api/jobs/validation.ts";
import { defineMethod } from "../registry.ts";
import { pinComparedModel, pinModel } from "./modelWarnings.ts";

const common = {
	roles: ["data_scientist"],
	bodyBytes: MAX_UPLOAD_REQUEST_BYTES,
	timeoutMs: 600_000,
} as const;
const errors = [
	"upload.too_large",
	"upload.busy",
	"upload.needs_images",
	"model.not_found",
	"model.removed",
	"model.clustered",
	"model.several_fits",
	"model.cannot_predict",
	"model.not_finite",
	"model.bad_input",
	"model.bad_horizon",
	"data.wrong_columns",
	"data.not_records",
	"data.unlikely_values",
	"data.bad_mapping",
];

export const uploadMethods = [
	defineMethod({
		name: "upload.validate",
		summary:
			"Measure a model as model.validate does, on a labeled file that the caller sends; only an admin learns whether it overlaps the training data",
		...common,
		params: uploadValidationRequest.extend({
			report: z.enum(JOB_REPORT_FORMATS).optional().describe("Also return a report in this format"),
		}),
		result: validation.extend({
			...modelWarnings.shape,
			against: modelWarnings.optional().describe("The warnings about the model that it is compared against"),
			report: jobReportFile.optional().describe("The report, if the `report` parameter was given"),
		}),
		errors: [...errors, "data.unknown_label", "evaluation.no_records", "evaluation.bad_groups"],
		handler: async (context, { analysis, report: format, ...asked }) => {
			const { services } = context;
			const { job, warnings } = await pinModel(appendAnalysis(asked.job, analysis), services);
			const other = await pinComparedModel(asked.against, services);
			const params = { ...asked, job, ...(other && { against: other.job }) };
			const found = await services.uploads.validate(params, context);
			const result = { ...found, ...warnings, ...(other && { against: other.warnings }) };
			if (format === undefined) return result;

			const source = asked.file.name;
			const reports = await services.jobReports();
			return { ...result, report: await reports.validationFile(result, { source, format }, context) };
		},
	}),
	defineMethod({
		name: "upload.predict",
		summary: "Predict every row of a file that the caller sends, and return the predictions as CSV",
		...common,
		params: uploadPredictionRequest,
		result: predictedFile,
		errors: [...errors, "model.bad_threshold", "usage.invalid_file", "usage.file_too_large"],
		handler: async (context, { analysis, ...asked }) => {
			const name = appendAnalysis(asked.job, analysis);
			const { job, warnings } = await pinModel(name, context.services);
			return { ...(await context.services.uploads.predict({ ...asked, job }, context)), ...warnings };
		},
	}),
] as const;
