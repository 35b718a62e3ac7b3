/**
 * The methods of a default training, and the single steps of one on a file. A file is for admins only, because the
 * caller chooses a path that the daemon reads.
 */

import { z } from "zod";
import { actorOf, tokenHolderOf } from "../../api/call.ts";
import {
	trainChargeRequest,
	trainCheckRequest,
	trainOpened,
	trainOpenRequest,
} from "../../api/jobs/train.ts";
import {
	plannedTraining,
	trainChoices,
	trainChoicesRequest,
	trainContinueRequest,
	trainingProgress,
	trainPlanRequest,
	trainStartRequest,
} from "../../api/jobs/trainings.ts";
import { defineMethod } from "../registry.ts";

/** Reading a large file can take arbitrarily long. */
const OPEN_TIMEOUT_MS = 86_400_000;

const PLAN_ERRORS = [
	"data.not_found",
	"data.bad_derivation",
	"federation.none",
	"job.invalid",
	"policy.epsilon",
	"policy.delta",
	"budget.exceeded",
	"train.epsilon_too_small",
];
const FILE_ERRORS = [
	"data.unreadable",
	"data.no_header",
	"train.no_column",
	"train.bad_declaration",
	"train.too_few_records",
];

export const trainMethods = [
	defineMethod({
		name: "train.plan",
		summary:
			"Choose the default model and training settings for a registered dataset, and return the reasons, cost and hash; nothing is proposed or spent",
		roles: ["data_scientist"],
		params: trainPlanRequest,
		result: plannedTraining,
		errors: PLAN_ERRORS,
		timeoutMs: 120_000,
		service: "trainings",
	}),
	defineMethod({
		name: "train.start",
		summary:
			"Start training with default settings on a registered dataset, or on a file, which is measured and registered first",
		roles: ["data_scientist"],
		params: trainStartRequest,
		result: trainingProgress,
		errors: [...PLAN_ERRORS, ...FILE_ERRORS, "train.busy"],
		timeoutMs: OPEN_TIMEOUT_MS,
		service: "trainings",
	}),
	defineMethod({
		name: "train.choices",
		summary: "Show the settings with which train.start repeats an earlier training",
		roles: [],
		params: trainChoicesRequest,
		result: trainChoices,
		errors: ["train.not_found"],
		timeoutMs: OPEN_TIMEOUT_MS,
		service: "trainings",
	}),
	defineMethod({
		name: "train.continue",
		summary:
			"Answer the question at which stepwise training on a file has paused, and continue to the next step",
		roles: [],
		params: trainContinueRequest,
		result: trainingProgress,
		errors: [...PLAN_ERRORS, ...FILE_ERRORS, "train.not_found", "train.cancelled"],
		timeoutMs: OPEN_TIMEOUT_MS,
		service: "trainings",
	}),
	defineMethod({
		name: "train.open",
		summary: "Find or open the budget account of a file's records, without registering a dataset or a schema",
		roles: [],
		params: trainOpenRequest,
		result: trainOpened,
		errors: [
			"data.exists",
			"data.not_found",
			"data.changed",
			"data.unreadable",
			"data.missing_person",
			"data.needs_stream",
		],
		timeoutMs: OPEN_TIMEOUT_MS,
		service: "train",
	}),
	defineMethod({
		name: "train.check",
		summary:
			"Check a single-organization job, and the releases before it, against the policy and budget; nothing is spent",
		roles: [],
		params: trainCheckRequest,
		result: z.object({}),
		errors: [
			"data.not_found",
			"job.invalid",
			"policy.epsilon",
			"policy.delta",
			"policy.memory",
			"budget.exceeded",
			"budget.unit",
			"policy.unit",
		],
		timeoutMs: 120_000,
		handler: async (context, params) => {
			await context.services.train.check(params, tokenHolderOf(context.caller));
			return {};
		},
	}),
	defineMethod({
		name: "train.charge",
		summary: "Charge the measurement of a file's schema to the budget of its records",
		roles: [],
		params: trainChargeRequest,
		result: z.object({ release: z.string().describe("The ID of the measurement in the ledger.") }),
		errors: ["data.not_found", "data.changed", "budget.exceeded", "budget.unit", "policy.unit"],
		handler: async ({ services, caller }, params) => ({
			release: await services.train.charge(params, tokenHolderOf(caller), actorOf(caller)),
		}),
	}),
] as const;
