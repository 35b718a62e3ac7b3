/**
 * The methods behind `althing train`. They are admin only, because the operator holds the file and measures
 * its schema.
 */
import { z } from "zod";
import { actorOf, tokenHolderOf } from "../../api/call.ts";
import {
	trainChargeRequest,
	trainCheckRequest,
	trainOpened,
	trainOpenRequest,
} from "../../api/jobs/train.ts";
import { defineMethod } from "../registry.ts";

/** Reading a large file can take arbitrarily long. */
const OPEN_TIMEOUT_MS = 86_400_000;

export const trainMethods = [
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
		handler: (context, params) => context.services.train.open(params),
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
		result: z.object({}),
		errors: ["data.not_found", "data.changed", "budget.exceeded", "budget.unit", "policy.unit"],
		handler: async (context, params) => {
			await context.services.train.charge(params, tokenHolderOf(context.caller), actorOf(context.caller));
			return {};
		},
	}),
] as const;
