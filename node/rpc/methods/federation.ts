/** The `federation.*` methods: creation, membership and approvals. */
import { z } from "zod";
import { jsonObject, shortName, time } from "../../api/common.ts";
import {
	amendmentDraft,
	amendmentPreview,
	charterFile,
	federationView,
	joinOutcome,
	pendingRequest,
	proposedAmendment,
	rulesFile,
} from "../../api/federation/membership.ts";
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
		params: z.strictObject({
			name: shortName,
			rules: jsonObject.default({}).describe("Rules that are left out get their default values"),
			withoutRecords: z.boolean().optional().describe("Mark this organization as holding no records."),
		}),
		result: federationView,
		errors: ["federation.already_member", "federation.bad_rules"],
		service: "federation",
	}),
	defineMethod({
		name: "federation.invite",
		summary: "Issue a single-use, expiring invitation ticket for an organization",
		roles: [],
		needsToken: true,
		params: z.strictObject({
			organization,
			expiresInHours: z.int().min(1).max(720).default(72),
			withoutRecords: z
				.boolean()
				.optional()
				.describe(
					"Also propose the amendment that marks the organization as holding no records, unless it is marked.",
				),
		}),
		result: z.object({
			ticket: z.string(),
			expiresAt: time,
			amendment: z
				.string()
				.optional()
				.describe(
					"The ID of the amendment that marks the organization as holding no records, if it is not marked yet.",
				),
		}),
		errors: [
			"federation.none",
			"federation.bad_rules",
			"federation.unworkable_rules",
			"federation.rules_changed",
		],
		service: "federation",
	}),
	defineMethod({
		name: "federation.join",
		summary:
			"Request to join a federation with an invitation ticket. The request replaces one that was refused or that no member received, and membership begins with the first charter version that lists this node",
		roles: [],
		params: z.strictObject({
			ticket,
			declaration: jsonObject.default({}),
			waitSeconds: z
				.number()
				.int()
				.min(0)
				.max(50)
				.optional()
				.describe(
					"Fail unless a member receives the request within this time. The node keeps retrying either way.",
				),
			holdJobs: z
				.boolean()
				.optional()
				.describe("Require manual approval of every job until `federation.confirm` has succeeded."),
		}),
		result: joinOutcome,
		errors: [
			"federation.already_member",
			"federation.bad_ticket",
			"federation.ticket_expired",
			"federation.unreachable",
			"federation.refused",
		],
		timeoutMs: 60_000,
		service: "federation",
	}),
	defineMethod({
		name: "federation.confirm",
		summary: "Confirm this node's charter with the hash that other members reported over another channel",
		roles: ["privacy_officer"],
		params: z.strictObject({
			charterHash: z
				.string()
				.trim()
				.regex(/^[0-9a-fA-F]{64}$/, "must be the whole hash, of 64 hexadecimal digits"),
			shownVersion: z
				.int()
				.min(1)
				.optional()
				.describe(
					"The charter version that the user has reviewed. The call is refused if there is a newer one.",
				),
		}),
		result: federationView,
		errors: [
			"federation.none",
			"federation.not_member",
			"federation.charter_mismatch",
			"federation.charter_changed",
		],
		service: "federation",
	}),
	defineMethod({
		name: "federation.pending",
		summary: "List requests that are waiting for members' approval",
		roles: ["privacy_officer", "auditor"],
		params: nothing,
		result: z.object({ pending: z.array(pendingRequest) }),
		errors: ["federation.none"],
		service: "federation",
		resultKey: "pending",
	}),
	defineMethod({
		name: "federation.approve",
		summary: "Approve a pending request on behalf of this organization",
		roles: ["privacy_officer"],
		params: z.strictObject({ requestId }),
		result: pendingRequest,
		errors: ["federation.request_not_found", "federation.unworkable_rules"],
		service: "federation",
	}),
	defineMethod({
		name: "federation.reject",
		summary: "Reject a pending request on behalf of this organization",
		roles: ["privacy_officer"],
		params: z.strictObject({ requestId, reason: reason.optional() }),
		result: pendingRequest,
		errors: ["federation.request_not_found", "federation.already_approved"],
		service: "federation",
	}),
	defineMethod({
		name: "federation.show",
		summary: "Show the charter, the members, the quorum and how many members can be offline",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: nothing,
		result: federationView,
		errors: ["federation.none"],
		service: "federation",
	}),
	defineMethod({
		name: "federation.charter",
		summary: "Get a charter version exactly as agreed, with the federation's signature",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z.strictObject({
			version: z.int().min(1).optional().describe("The default is the latest version"),
		}),
		result: charterFile,
		errors: ["federation.none", "federation.version_not_found"],
		service: "federation",
	}),
	defineMethod({
		name: "federation.rules",
		summary: "Get the rules in force as a YAML file to edit",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: nothing,
		result: rulesFile,
		errors: ["federation.none"],
		service: "federation",
	}),
	defineMethod({
		name: "federation.preview",
		summary: "Show how a rules file would change the rules, without proposing it",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: amendmentDraft,
		result: amendmentPreview,
		errors: ["federation.none", "federation.bad_rules", "federation.rules_changed"],
		service: "federation",
	}),
	defineMethod({
		name: "federation.amend",
		summary: "Propose and approve an amendment of the rules; it takes effect when a quorum approves",
		roles: [],
		params: amendmentDraft,
		result: proposedAmendment,
		errors: [
			"federation.none",
			"federation.not_member",
			"federation.bad_rules",
			"federation.rules_changed",
			"federation.no_change",
			"federation.unworkable_rules",
		],
		service: "federation",
	}),
	defineMethod({
		name: "federation.leave",
		summary: "Leave the federation",
		roles: [],
		params: nothing,
		result: requested,
		errors: ["federation.none"],
		service: "federation",
	}),
	defineMethod({
		name: "federation.expel",
		summary: "Propose expelling a member; this takes effect when a quorum approves",
		roles: [],
		params: z.strictObject({ peer: organization.describe("A name, peer ID or short ID"), reason }),
		result: requested,
		errors: [
			"federation.none",
			"federation.not_member",
			"federation.member_not_found",
			"federation.ambiguous_member",
		],
		service: "federation",
	}),
] as const;
