/** Methods for the compliance registers: processing statements, data subject requests, and erasure. */
import { z } from "zod";
import { LAWS, REQUEST_OUTCOMES, RIGHTS } from "#src/audit/declarations/laws.ts";
import { statementSchema } from "#src/audit/declarations/statement.ts";
import { digest } from "#src/audit/entryTypes/facts.ts";
import { affectedJobSchema } from "#src/compliance/registers/erasure.ts";
import { requestRecordSchema } from "#src/compliance/registers/requests.ts";
import { actorOf } from "../../api/call.ts";
import { shortName } from "../../api/common.ts";
import { erasureView } from "../../api/compliance/registers.ts";
import { jobDetail, jobSummary } from "../../api/jobs/jobs.ts";
import { defineMethod } from "../registry.ts";

const dataset = shortName;
const reference = z.string().min(1).max(64);
const NO_OPEN_REQUEST = ["compliance.request_not_found", "compliance.already_closed"];
/** The timeout is long because these methods read the whole log. */
const timeoutMs = 600_000;

export const registerMethods = [
	defineMethod({
		name: "processing.state",
		summary:
			"Record a dataset's purpose, legal basis, categories or retention; omitted fields keep their values",
		roles: ["privacy_officer"],
		params: z.strictObject({ dataset, statement: statementSchema }),
		result: statementSchema,
		errors: ["data.not_found"],
		handler: ({ services, caller }, params) =>
			services.registers.state(params.dataset, params.statement, actorOf(caller)),
	}),
	defineMethod({
		name: "processing.show",
		summary: "Show a dataset's processing statement",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z.strictObject({ dataset }),
		result: statementSchema,
		errors: ["data.not_found"],
		handler: ({ services }, params) => services.registers.statement(params.dataset),
	}),
	defineMethod({
		name: "request.open",
		summary: "Record a data subject request; returns a random reference and the deadline",
		roles: ["privacy_officer"],
		params: z.strictObject({
			law: z.enum(LAWS),
			right: z.enum(RIGHTS),
			receivedOn: z.iso.date().optional(),
			dataset: dataset.optional(),
		}),
		result: requestRecordSchema,
		errors: ["compliance.unknown_right", "compliance.future_request", "data.not_found"],
		handler: ({ services, caller }, params) => services.registers.openRequest(params, actorOf(caller)),
	}),
	defineMethod({
		name: "request.extend",
		summary: "Extend a request's deadline, once and by as much as its law allows",
		roles: ["privacy_officer"],
		params: z.strictObject({ reference }),
		result: requestRecordSchema,
		errors: [...NO_OPEN_REQUEST, "compliance.not_extendable"],
		handler: ({ services, caller }, params) =>
			services.registers.extendRequest(params.reference, actorOf(caller)),
	}),
	defineMethod({
		name: "request.close",
		summary: "Record that a request has been answered",
		roles: ["privacy_officer"],
		params: z.strictObject({ reference, outcome: z.enum(REQUEST_OUTCOMES) }),
		result: requestRecordSchema,
		errors: NO_OPEN_REQUEST,
		handler: ({ services, caller }, params) => services.registers.closeRequest(params, actorOf(caller)),
	}),
	defineMethod({
		name: "request.list",
		summary: "List data subject requests, earliest deadline first",
		roles: ["privacy_officer", "auditor"],
		params: z.strictObject({}),
		result: z.object({ requests: z.array(requestRecordSchema) }),
		service: "registers",
		operation: "requests",
		resultKey: "requests",
	}),
	defineMethod({
		name: "erasure.list",
		summary:
			"List the jobs whose models or results depend on a dataset, including through their starting models",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z.strictObject({ dataset }),
		result: z.object({ jobs: z.array(affectedJobSchema) }),
		errors: ["data.not_found"],
		timeoutMs,
		handler: async ({ services }, params) => ({ jobs: await services.registers.affected(params.dataset) }),
	}),
	defineMethod({
		name: "erasure.show",
		summary: "Show what erasing a dataset would withdraw and stop, and which jobs remain to be retrained",
		roles: ["privacy_officer", "auditor"],
		params: z.strictObject({ dataset }),
		result: erasureView,
		errors: ["data.not_found"],
		timeoutMs,
		handler: ({ services }, params) => services.registers.erasure(params.dataset),
	}),
	defineMethod({
		name: "erasure.order",
		summary:
			"Withdraw a dataset: unregister it, stop its jobs, and mark dependent models and results for retraining",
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
		errors: ["data.not_found", "compliance.shared_budget", "compliance.copy_remains", ...NO_OPEN_REQUEST],
		timeoutMs,
		handler: (context, params) =>
			context.services.registers.erase(params.dataset, params.reference, context, params.shared),
	}),
	defineMethod({
		name: "erasure.retrain",
		summary: "Propose a job again without the withdrawn records; `start` is a model hash or `random`",
		roles: ["data_scientist", "privacy_officer"],
		params: z.strictObject({
			job: z.string().min(4).max(128),
			start: z.union([digest, z.literal("random")]).optional(),
		}),
		result: z.object({
			job: jobSummary.extend({ notices: jobDetail.shape.notices }),
			withOwnRecords: z.boolean(),
		}),
		errors: [
			"job.not_found",
			"compliance.not_affected",
			"compliance.already_retrained",
			"compliance.same_records",
			"compliance.affected_start",
			"compliance.cannot_retrain",
			"policy.second_person",
		],
		timeoutMs,
		service: "registers",
	}),
] as const;
