/** The `federation.*` methods: creation, membership and approvals. */
import { z } from "zod";
import { jsonObject, peerId, shortName, time } from "../../api/common.ts";
import { charterFile, federationView, pendingRequest } from "../../api/federation/membership.ts";
import { defineMethod } from "../registry.ts";

const nothing = z.strictObject({});
const requestId = z.string().min(1).max(128);
const reason = z.string().min(1).max(500);
/** Organization names are free text. */
const organization = z.string().min(1).max(200);
/** A ticket holds addresses and a signature. Real ones are far below 16 KiB. */
const ticket = z.string().trim().min(1).max(16_384);
const requested = z.object({ requestId: z.string() });

export const federationMethods = [
	defineMethod({
		name: "federation.create",
		summary: "Create a federation with this node as its first member",
		roles: [],
		params: z.strictObject({ name: shortName, rules: jsonObject.default({}) }),
		result: federationView,
		errors: ["federation.already_member", "federation.bad_rules"],
		handler: (context, params) => context.services.federation.create(params, context),
	}),
	defineMethod({
		name: "federation.invite",
		summary: "Issue a single-use, expiring invitation ticket for an organization",
		roles: [],
		needsToken: true,
		params: z.strictObject({ organization, expiresInHours: z.int().min(1).max(720).default(72) }),
		result: z.object({ ticket: z.string(), expiresAt: time }),
		errors: ["federation.none"],
		handler: (context, params) => context.services.federation.invite(params, context),
	}),
	defineMethod({
		name: "federation.join",
		summary: "Request to join a federation with an invitation ticket",
		roles: [],
		params: z.strictObject({ ticket, declaration: jsonObject.default({}) }),
		result: requested,
		errors: ["federation.already_member", "federation.bad_ticket", "federation.ticket_expired"],
		timeoutMs: 60_000,
		handler: (context, params) => context.services.federation.join(params, context),
	}),
	defineMethod({
		name: "federation.pending",
		summary: "List requests that are waiting for members' approval",
		roles: ["privacy_officer", "auditor"],
		params: nothing,
		result: z.object({ pending: z.array(pendingRequest) }),
		errors: ["federation.none"],
		handler: async (context) => ({ pending: await context.services.federation.pending(context) }),
	}),
	defineMethod({
		name: "federation.approve",
		summary: "Approve a pending request on behalf of this organization",
		roles: ["privacy_officer"],
		params: z.strictObject({ requestId }),
		result: pendingRequest,
		errors: ["federation.request_not_found"],
		handler: (context, params) => context.services.federation.approve(params, context),
	}),
	defineMethod({
		name: "federation.reject",
		summary: "Reject a pending request on behalf of this organization",
		roles: ["privacy_officer"],
		params: z.strictObject({ requestId, reason: reason.optional() }),
		result: pendingRequest,
		errors: ["federation.request_not_found"],
		handler: (context, params) => context.services.federation.reject(params, context),
	}),
	defineMethod({
		name: "federation.show",
		summary: "Show the charter, the members, the quorum and how many members can be offline",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: nothing,
		result: federationView,
		errors: ["federation.none"],
		handler: (context) => context.services.federation.show(context),
	}),
	defineMethod({
		name: "federation.charter",
		summary: "Get a charter version exactly as agreed, with the federation's signature",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z.strictObject({ version: z.int().min(1).optional() }),
		result: charterFile,
		errors: ["federation.none", "federation.version_not_found"],
		handler: (context, params) => context.services.federation.charter(params, context),
	}),
	defineMethod({
		name: "federation.leave",
		summary: "Leave the federation",
		roles: [],
		params: nothing,
		result: requested,
		errors: ["federation.none"],
		handler: (context) => context.services.federation.leave(context),
	}),
	defineMethod({
		name: "federation.expel",
		summary: "Propose expelling a member; this takes effect when a quorum approves",
		roles: [],
		params: z.strictObject({ peer: peerId, reason }),
		result: requested,
		errors: ["federation.none", "federation.not_member", "federation.member_not_found"],
		handler: (context, params) => context.services.federation.expel(params, context),
	}),
] as const;
