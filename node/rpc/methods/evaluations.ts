/** Methods that evaluate a model on test sets or on a file. */

import { basename } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { COHORT_ERRORS } from "../../api/data/queries.ts";
import {
	federatedEvaluationRequest,
	localEvaluation,
	localEvaluationRequest,
} from "../../api/jobs/evaluation.ts";
import { appendAnalysis } from "../../api/jobs/fitNames.ts";
import { jobReportFile, reportFormat } from "../../api/jobs/jobReports.ts";
import { jobSummary } from "../../api/jobs/jobs.ts";
import { modelWarnings } from "../../api/jobs/models.ts";
import { validation, validationRequest } from "../../api/jobs/validation.ts";
import { defineMethod } from "../registry.ts";
import { pinComparedModel, pinModel } from "./modelWarnings.ts";

const errors = [
	"model.not_found",
	"model.clustered",
	"model.several_fits",
	"evaluation.not_for_fits",
	"data.not_found",
	...COHORT_ERRORS,
	"evaluation.other_records",
	"evaluation.bad_groups",
	"query.unknown_column",
];

const otherModelWarnings = modelWarnings
	.optional()
	.describe("The warnings about the model that it is compared against");

function nameDataset(name: string | undefined): string {
	return name === undefined ? "the model's own dataset" : `the dataset ${name}`;
}

export const evaluationMethods = [
	defineMethod({
		name: "model.evaluate",
		summary:
			"Evaluate a job's latest model on this organization's test set, or compare it with another model; the metrics are exact and nothing is charged. An auditor gets the metrics that the job released instead",
		roles: ["privacy_officer", "auditor"],
		params: localEvaluationRequest,
		result: localEvaluation.extend({
			...modelWarnings.shape,
			against: otherModelWarnings,
		}),
		errors: [
			...errors,
			"model.no_personal",
			"model.not_finite",
			"evaluation.no_records",
			"evaluation.bad_column",
			"evaluation.other_split",
			"model.bad_horizon",
			"evaluation.too_large",
			"model.cannot_predict",
		],
		// This reads every record.
		timeoutMs: 3_600_000,
		handler: async (context, { analysis, ...asked }) => {
			const { services } = context;
			const { job, warnings } = await pinModel(appendAnalysis(asked.job, analysis), services);
			const other = await pinComparedModel(asked.against, services);
			const params = { ...asked, job, ...(other && { against: other.job }) };
			const found = await services.evaluations.evaluate(params, context);
			return { ...found, ...warnings, ...(other && { against: other.warnings }) };
		},
	}),
	defineMethod({
		name: "model.validate",
		summary:
			"Measure a model's discrimination, calibration and error on every row of a file or a dataset, with intervals and by subgroup, or compare it with another model there; the metrics are exact, and nothing is registered or charged",
		// The service requires an admin for a path, which the daemon reads.
		roles: ["privacy_officer"],
		params: validationRequest.extend({
			report: reportFormat
				.optional()
				.describe("Also write the model's report with this validation, in this format"),
		}),
		result: validation.extend({
			...modelWarnings.shape,
			against: otherModelWarnings,
			report: jobReportFile.optional().describe("The report, which also contains the exact metrics"),
		}),
		errors: [
			...errors.filter((code) => code !== "evaluation.not_for_fits"),
			"model.removed",
			"model.no_personal",
			"model.not_finite",
			"model.cannot_predict",
			"model.bad_input",
			"model.bad_horizon",
			"data.unreadable",
			"data.wrong_columns",
			"data.not_records",
			"data.unlikely_values",
			"data.unknown_label",
			"data.bad_mapping",
			"evaluation.bad_column",
			"evaluation.no_records",
			"evaluation.too_large",
		],
		timeoutMs: 3_600_000,
		handler: async (context, { analysis, report: format, ...asked }) => {
			const { services } = context;
			if (format !== undefined && asked.personal)
				throw new AlthingError(
					"rpc.invalid_params",
					"A report describes the global model, so it cannot include the validation of a personalized model. Leave out --personal or --out.",
				);
			const { job, warnings } = await pinModel(appendAnalysis(asked.job, analysis), services, asked.personal);
			const other = await pinComparedModel(asked.against, services);
			const params = { ...asked, job, ...(other && { against: other.job }) };
			const found = await services.evaluations.validate(params, context);
			const result = { ...found, ...warnings, ...(other && { against: other.warnings }) };
			if (format === undefined) return result;

			const source = asked.path === undefined ? nameDataset(asked.dataset) : basename(asked.path);
			const reports = await services.jobReports();
			return { ...result, report: await reports.validationFile(result, { source, format }, context) };
		},
	}),
	defineMethod({
		name: "model.proposeEvaluation",
		summary:
			"Propose a differentially private evaluation of a finished model on all members' test sets; it is charged, and job.show returns the result",
		roles: ["data_scientist"],
		params: federatedEvaluationRequest,
		result: jobSummary,
		errors: [...errors, "evaluation.not_released", "job.invalid", "federation.none"],
		service: "evaluations",
		operation: "propose",
	}),
] as const;
