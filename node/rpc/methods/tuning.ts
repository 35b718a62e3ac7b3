/** The `tuning.*` methods: private hyperparameter tuning on local data. */
import { z } from "zod";
import { jsonObject } from "../../api/common.ts";
import { tuningView } from "../../api/data/tuning.ts";
import { defineMethod } from "../registry.ts";

export const tuningMethods = [
	defineMethod({
		name: "tuning.start",
		summary:
			"Tune a job's hyperparameters on a local dataset with a secret number of trials; the full cost is charged before the first trial",
		roles: ["data_scientist"],
		params: z.strictObject({ spec: jsonObject, tuning: jsonObject }),
		result: tuningView,
		errors: [
			"job.invalid",
			"tuning.unsupported",
			"tuning.unreachable_target",
			"data.not_found",
			"budget.exceeded",
			"budget.unit",
			"policy.unit",
		],
		service: "tuning",
	}),
	defineMethod({
		name: "tuning.show",
		summary: "Show the state of a tuning run and the settings that it chose",
		roles: ["data_scientist"],
		params: z.strictObject({ tuning: z.string() }),
		result: tuningView,
		errors: ["tuning.not_found"],
		service: "tuning",
	}),
] as const;
