/** The `keys.*` methods: the federation's threshold key. */
import { z } from "zod";
import { keyRules, keyView } from "../../api/federation/thresholdKey.ts";
import { defineMethod } from "../registry.ts";

const nothing = z.strictObject({});

export const keyMethods = [
	defineMethod({
		name: "keys.show",
		summary: "Show the federation's threshold key, its shareholders and any key generation in progress",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: nothing,
		result: keyView,
		errors: ["federation.none"],
		service: "keys",
	}),
	defineMethod({
		name: "keys.refresh",
		summary:
			"Request a refresh of all key shares, and return before it completes; the key itself does not change",
		roles: ["privacy_officer"],
		params: nothing,
		result: keyView,
		errors: ["federation.none", "keys.none", "keys.no_share"],
		service: "keys",
	}),
	defineMethod({
		name: "keys.reshare",
		summary: "Propose a new threshold, refresh period or key; a quorum must approve",
		roles: [],
		params: keyRules,
		result: z.object({ requestId: z.string() }),
		errors: ["federation.none", "federation.not_member", "keys.bad_threshold", "keys.no_change", "keys.none"],
		service: "keys",
	}),
	defineMethod({
		name: "keys.recover",
		summary:
			"Ask the other shareholders to recover this node's lost share; they may need to approve, and the call does not wait for them",
		roles: ["privacy_officer"],
		params: nothing,
		result: keyView,
		errors: ["federation.none", "keys.none"],
		service: "keys",
	}),
	defineMethod({
		name: "keys.approve",
		summary: "Approve the recovery of a member's share, by organization name or peer ID",
		roles: ["privacy_officer"],
		params: z.strictObject({ member: z.string().min(1).max(200) }),
		result: keyView,
		errors: ["federation.none", "federation.ambiguous_member", "keys.no_repair"],
		service: "keys",
	}),
] as const;
