/** The method that validates a model across the federation. */
import { federatedValidationRequest } from "../../api/jobs/federatedValidation.ts";
import { jobSummary } from "../../api/jobs/jobs.ts";
import { defineMethod } from "../registry.ts";

export const federatedValidationMethods = [
	defineMethod({
		name: "model.proposeValidation",
		summary:
			"Propose a study that measures a model, published coefficients or a column of scores at every member that agrees, with or without noise; job.show returns the result as its first analysis",
		roles: ["data_scientist"],
		params: federatedValidationRequest,
		result: jobSummary,
		errors: [
			"model.not_found",
			"model.removed",
			"model.clustered",
			"model.several_fits",
			"model.cannot_predict",
			"model.bad_horizon",
			"data.not_found",
			"evaluation.not_for_fits",
			"evaluation.not_released",
			"evaluation.other_records",
			"evaluation.unsupported_model",
			"job.invalid",
			"federation.none",
		],
		timeoutMs: 120_000,
		service: "federatedValidations",
		operation: "propose",
	}),
] as const;
