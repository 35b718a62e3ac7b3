/**
 * The `alert.*` methods. Routes are configured only in node.yaml, so a caller cannot choose where the node
 * connects.
 */
import { z } from "zod";
import { actorOf } from "../../api/call.ts";
import { alertList, listRequest, routeRequest, testResult } from "../../api/operations/alerts.ts";
import { defineMethod } from "../registry.ts";

export const alertMethods = [
	defineMethod({
		name: "alert.list",
		summary: "List alerts, and each route's pending notifications",
		roles: ["privacy_officer", "auditor"],
		params: listRequest,
		result: alertList,
		handler: async ({ services }, { resolved }) => (await services.alerts()).list(resolved),
	}),
	defineMethod({
		name: "alert.resolve",
		summary: "Resolve an alert about an event that has been handled",
		roles: ["privacy_officer"],
		params: z.strictObject({ id: z.string().max(64) }),
		result: z.object({ id: z.string() }),
		errors: ["alert.not_found", "alert.still_holds"],
		handler: async ({ services, caller }, { id }) => {
			await (await services.alerts()).resolve(id, actorOf(caller));
			return { id };
		},
	}),
	defineMethod({
		name: "alert.test",
		summary: "Send a test alert and record the outcome in the audit log",
		roles: ["privacy_officer"],
		params: routeRequest,
		result: testResult,
		errors: ["alert.route_not_found"],
		handler: async ({ services, caller }, { route }) =>
			(await services.alerts()).test(route, actorOf(caller)),
	}),
	defineMethod({
		name: "alert.retry",
		summary: "Retry pending and undeliverable notifications now",
		roles: ["privacy_officer"],
		params: routeRequest,
		result: z.object({ waiting: z.int() }),
		errors: ["alert.route_not_found"],
		handler: async ({ services }, { route }) => (await services.alerts()).retry(route),
	}),
] as const;
