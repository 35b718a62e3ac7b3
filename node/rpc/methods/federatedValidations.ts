/** The methods that validate a model across the federation, or one that no job has made. */
import {
	externalValidationRequest,
	federatedValidationRequest,
	proposedValidation,
} from "../../api/jobs/federatedValidation.ts";
import { validation } from "../../api/jobs/validation.ts";
import { defineMethod } from "../registry.ts";

export const federatedValidationMethods = [
	defineMethod({
		name: "model.proposeValidation",
		summary:
			"Propose a study that measures a model, published coefficients or a column of scores at every member that agrees, with or without noise; job.show returns the result as its first analysis",
		// The service requires an admin for a file, which the daemon reads.
		roles: ["data_scientist"],
		params: federatedValidationRequest,
		result: proposedValidation,
		errors: [
			"model.not_found",
			"model.removed",
			"model.clustered",
			"model.several_fits",
			"model.cannot_predict",
			"model.bad_horizon",
			"data.not_found",
			"data.unreadable",
			"data.wrong_columns",
			"data.unknown_label",
			"data.mapping_needed",
			"evaluation.not_for_fits",
			"evaluation.not_released",
			"evaluation.other_records",
			"evaluation.unsupported_model",
			"job.invalid",
			"federation.none",
		],
		timeoutMs: 3_600_000,
		service: "federatedValidations",
		operation: "propose",
	}),
	defineMethod({
		name: "model.validateExternal",
		summary:
			"Measure published coefficients or a column of scores on every row of a file or a dataset, as model.validate measures a job's model; the metrics are exact, and nothing is registered or charged",
		// The service requires an admin for a path, which the daemon reads.
		roles: ["privacy_officer"],
		params: externalValidationRequest,
		result: validation,
		errors: [
			"data.not_found",
			"data.unreadable",
			"data.wrong_columns",
			"data.not_records",
			"data.unlikely_values",
			"data.unknown_label",
			"model.bad_input",
			"evaluation.bad_model",
			"evaluation.bad_groups",
			"evaluation.no_records",
			"evaluation.too_large",
		],
		timeoutMs: 3_600_000,
		service: "federatedValidations",
		operation: "validateExternal",
	}),
] as const;
