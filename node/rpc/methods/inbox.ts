/**
 * Methods that list requests awaiting approval. The methods that approve them belong to each request's area.
 */
import { z } from "zod";
import { inboxDetail, inboxForecast, inboxItem } from "../../api/operations/inbox.ts";
import { defineMethod } from "../registry.ts";

const roles = ["privacy_officer", "auditor"] as const;
const one = z.strictObject({ request: z.string().min(4).max(128) });

export const inboxMethods = [
	defineMethod({
		name: "inbox.list",
		summary: "List the jobs, charter changes and decryption requests that await this organization's decision",
		roles,
		params: z.strictObject({}),
		result: z.object({ requests: z.array(inboxItem) }),
		service: "inbox",
		resultKey: "requests",
	}),
	defineMethod({
		name: "inbox.show",
		summary:
			"Show a pending request's purpose, columns, privacy and local cost, and other members' decisions",
		roles,
		params: one,
		result: inboxDetail,
		errors: ["inbox.not_found"],
		handler: (context, { request }) => context.services.inbox.show(request, context),
	}),
	defineMethod({
		name: "inbox.forecast",
		summary: "Forecast the accuracy of a pending training job, without reading records or charging a budget",
		roles: ["privacy_officer"],
		params: one,
		result: inboxForecast,
		errors: ["inbox.not_found"],
		timeoutMs: 120_000,
		handler: (context, { request }) => context.services.inbox.forecast(request, context),
	}),
] as const;
