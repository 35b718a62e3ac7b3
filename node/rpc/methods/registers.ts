/** Methods about registers: what is stated of data sets, requests of individuals, erasure. */
import { z } from "zod";
import { digest } from "../../../src/audit/entryTypes/facts.ts";
import { LAWS } from "../../../src/compliance/assessment.ts";
import { REQUEST_OUTCOMES, RIGHTS } from "../../../src/compliance/registers/deadlines.ts";
import { affectedJobSchema } from "../../../src/compliance/registers/erasure.ts";
import { requestRecordSchema } from "../../../src/compliance/registers/requests.ts";
import { statementSchema } from "../../../src/compliance/registers/statement.ts";
import { jobSummary, shortName } from "../../api/common.ts";
import { defineMethod } from "../registry.ts";

const dataset = shortName;
const reference = z.string().min(1).max(64);
const NO_OPEN_REQUEST = ["compliance.request_not_found", "compliance.already_closed"];
/** These read the whole log. */
const timeoutMs = 600_000;

export const registerMethods = [
	defineMethod({
		name: "processing.state",
		summary: "State purpose, legal basis, categories or retention of a data set; what is left out stays",
		roles: ["privacy_officer"],
		params: z.strictObject({ dataset, statement: statementSchema }),
		result: statementSchema,
		errors: ["data.not_found"],
		handler: ({ services, caller }, params) =>
			services.registers.state(params.dataset, params.statement, caller.tokenName),
	}),
	defineMethod({
		name: "processing.show",
		summary: "Show what has been stated of a data set",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z.strictObject({ dataset }),
		result: statementSchema,
		errors: ["data.not_found"],
		handler: ({ services }, params) => services.registers.statement(params.dataset),
	}),
	defineMethod({
		name: "request.open",
		summary: "Enter an individual's request; answers with a random reference and the deadline",
		roles: ["privacy_officer"],
		params: z.strictObject({
			law: z.enum(LAWS),
			right: z.enum(RIGHTS),
			receivedOn: z.iso.date().optional(),
			dataset: dataset.optional(),
		}),
		result: requestRecordSchema,
		errors: ["compliance.unknown_right", "compliance.future_request", "data.not_found"],
		handler: ({ services, caller }, params) => services.registers.openRequest(params, caller.tokenName),
	}),
	defineMethod({
		name: "request.extend",
		summary: "Extend the time for a request's answer, once and as far as its law allows",
		roles: ["privacy_officer"],
		params: z.strictObject({ reference }),
		result: requestRecordSchema,
		errors: [...NO_OPEN_REQUEST, "compliance.not_extendable"],
		handler: ({ services, caller }, params) =>
			services.registers.extendRequest(params.reference, caller.tokenName),
	}),
	defineMethod({
		name: "request.close",
		summary: "Enter that a request was answered",
		roles: ["privacy_officer"],
		params: z.strictObject({ reference, outcome: z.enum(REQUEST_OUTCOMES) }),
		result: requestRecordSchema,
		errors: NO_OPEN_REQUEST,
		handler: ({ services, caller }, params) => services.registers.closeRequest(params, caller.tokenName),
	}),
	defineMethod({
		name: "request.list",
		summary: "List requests of individuals, the earliest deadline first",
		roles: ["privacy_officer", "auditor"],
		params: z.strictObject({}),
		result: z.object({ requests: z.array(requestRecordSchema) }),
		handler: async ({ services }) => ({ requests: await services.registers.requests() }),
	}),
	defineMethod({
		name: "erasure.list",
		summary:
			"List the jobs whose models or results contain a data set, also through the models they started from",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z.strictObject({ dataset }),
		result: z.object({ jobs: z.array(affectedJobSchema) }),
		errors: ["data.not_found"],
		timeoutMs,
		handler: async ({ services }, params) => ({ jobs: await services.registers.affected(params.dataset) }),
	}),
	defineMethod({
		name: "erasure.order",
		summary: "Withdraw a data set: remove it, stop its jobs, and mark what contains it for retraining",
		roles: ["privacy_officer"],
		params: z.strictObject({
			dataset,
			reference: reference.optional(),
			/** Also withdraw the datasets that share its budget account and hold other records. */
			shared: z.boolean().optional(),
		}),
		result: z.object({
			removed: z.array(z.string()),
			stopped: z.array(z.string()),
			jobs: z.array(affectedJobSchema),
		}),
		errors: ["data.not_found", "compliance.shared_budget", ...NO_OPEN_REQUEST],
		timeoutMs,
		handler: (context, params) =>
			context.services.registers.erase(params.dataset, params.reference, context, params.shared),
	}),
	defineMethod({
		name: "erasure.retrain",
		summary: "Propose a job again, without the withdrawn records; `start` is a model's hash, or `random`",
		roles: ["data_scientist", "privacy_officer"],
		params: z.strictObject({
			job: z.string().min(4).max(128),
			start: z.union([digest, z.literal("random")]).optional(),
		}),
		result: z.object({ job: jobSummary, withOwnRecords: z.boolean() }),
		errors: [
			"job.not_found",
			"compliance.not_affected",
			"compliance.already_retrained",
			"compliance.same_records",
			"compliance.affected_start",
			"policy.second_person",
		],
		timeoutMs,
		handler: (context, params) => context.services.registers.retrain(params, context),
	}),
] as const;
