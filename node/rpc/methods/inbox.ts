/** Methods that read what waits for a person. Those that decide are each area's own. */
import { z } from "zod";
import { inboxDetail, inboxForecast, inboxItem } from "../../api/operations/inbox.ts";
import { defineMethod } from "../registry.ts";

const roles = ["privacy_officer", "auditor"] as const;
const one = z.strictObject({ request: z.string().min(4).max(128) });

export const inboxMethods = [
	defineMethod({
		name: "inbox.list",
		summary: "List what waits for this organization's decision: jobs, changes of the charter, openings",
		roles,
		params: z.strictObject({}),
		result: z.object({ requests: z.array(inboxItem) }),
		handler: async (context) => ({ requests: await context.services.inbox.list(context) }),
	}),
	defineMethod({
		name: "inbox.show",
		summary: "Show a waiting request: purpose, columns, privacy, its cost here, and what others decided",
		roles,
		params: one,
		result: inboxDetail,
		errors: ["inbox.not_found"],
		handler: (context, { request }) => context.services.inbox.show(request, context),
	}),
	defineMethod({
		name: "inbox.forecast",
		summary: "Forecast the accuracy of a training that waits; no records are read, and nothing is charged",
		roles: ["privacy_officer"],
		params: one,
		result: inboxForecast,
		errors: ["inbox.not_found"],
		timeoutMs: 120_000,
		handler: (context, { request }) => context.services.inbox.forecast(request, context),
	}),
] as const;
