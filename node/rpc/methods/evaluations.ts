/** Methods that evaluate a trained model on test sets. */

import { COHORT_ERRORS } from "../../api/data/queries.ts";
import {
	federatedEvaluationRequest,
	localEvaluation,
	localEvaluationRequest,
} from "../../api/jobs/evaluation.ts";
import { jobSummary } from "../../api/jobs/jobs.ts";
import { defineMethod } from "../registry.ts";

const errors = [
	"model.not_found",
	"model.clustered",
	"data.not_found",
	...COHORT_ERRORS,
	"evaluation.other_records",
	"evaluation.bad_groups",
	"query.unknown_column",
];

export const evaluationMethods = [
	defineMethod({
		name: "model.evaluate",
		summary:
			"Evaluate a job's latest model on this organization's test set; the metrics are exact and nothing is charged",
		roles: ["privacy_officer", "auditor"],
		params: localEvaluationRequest,
		result: localEvaluation,
		errors: [...errors, "model.no_personal", "model.not_finite", "evaluation.no_records"],
		// This reads every record.
		timeoutMs: 3_600_000,
		handler: (context, params) => context.services.evaluations.evaluate(params, context),
	}),
	defineMethod({
		name: "model.proposeEvaluation",
		summary:
			"Propose a differentially private evaluation of a finished model on all members' test sets; it is charged, and job.show returns the result",
		roles: ["data_scientist"],
		params: federatedEvaluationRequest,
		result: jobSummary,
		errors: [...errors, "evaluation.not_released", "job.invalid", "federation.none"],
		handler: (context, params) => context.services.evaluations.propose(params, context),
	}),
] as const;
