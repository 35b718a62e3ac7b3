/** The `query.*` methods: local queries. A federated query runs as a job. */

import { z } from "zod";
import { jsonObject, shortName } from "../../api/common.ts";
import { COHORT_ERRORS, cohortParams, localAnswer, localRelease } from "../../api/data/queries.ts";
import { defineMethod } from "../registry.ts";

const QUERY_ERRORS = ["query.invalid", "query.unknown_column", "query.not_numeric", "query.not_categorical"];

export const queryMethods = [
	defineMethod({
		name: "query.ask",
		summary: "Run a differentially private query on a local dataset, and charge its budget",
		roles: ["data_scientist"],
		params: z.strictObject({ dataset: shortName, query: jsonObject, ...cohortParams }),
		result: localAnswer,
		errors: [
			"data.not_found",
			...QUERY_ERRORS,
			"query.delta_too_small",
			...COHORT_ERRORS,
			"policy.epsilon",
			"policy.many_records",
			"budget.exceeded",
			"budget.unit",
			"policy.unit",
		],
		// The budget is charged before the records are read, so a timeout would waste the charge.
		timeoutMs: 86_400_000,
		service: "queries",
	}),
	defineMethod({
		name: "query.release",
		summary:
			"Answer several queries on a local dataset with the exponential mechanism, dividing one epsilon among them",
		roles: ["data_scientist"],
		params: z.strictObject({ dataset: shortName, release: jsonObject, ...cohortParams }),
		result: localRelease,
		errors: [
			"data.not_found",
			...QUERY_ERRORS,
			"query.bad_domain",
			...COHORT_ERRORS,
			"policy.epsilon",
			"budget.exceeded",
			"budget.unit",
			"policy.unit",
		],
		// The budget is charged before the records are read, so a timeout would waste the charge.
		timeoutMs: 86_400_000,
		service: "queries",
	}),
] as const;
