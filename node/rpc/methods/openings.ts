/** The `opening.*` methods: threshold decryption, and the log of this organization's use of its key share. */
import { z } from "zod";
import { keyUse, openingRequest, openingView, sealedHeading } from "../../api/federation/decryption.ts";
import { defineMethod } from "../registry.ts";

const request = z.string().min(4).max(64);

export const openingMethods = [
	defineMethod({
		name: "opening.request",
		summary:
			"Ask the members to decrypt a file, or check that request; returns the file's key once enough members approve",
		roles: ["data_scientist"],
		params: sealedHeading,
		result: openingView,
		errors: ["keys.none", "seal.unreadable", "seal.other_federation", "seal.other_key"],
		service: "openings",
	}),
	defineMethod({
		name: "opening.withdraw",
		summary: "Withdraw one of this organization's decryption requests",
		roles: ["data_scientist"],
		params: z.strictObject({ request }),
		result: openingView,
		errors: ["opening.not_found"],
		service: "openings",
	}),
	defineMethod({
		name: "opening.list",
		summary: "List this organization's decryption requests, and those that await its approval",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z.strictObject({}),
		result: z.object({ own: z.array(openingView), waiting: z.array(openingRequest) }),
		service: "openings",
	}),
	defineMethod({
		name: "opening.approve",
		summary: "Approve a decryption request on behalf of this organization",
		roles: ["privacy_officer"],
		params: z.strictObject({ request }),
		result: openingRequest,
		errors: ["opening.not_found"],
		service: "openings",
	}),
	defineMethod({
		name: "opening.reject",
		summary: "Reject a decryption request on behalf of this organization",
		roles: ["privacy_officer"],
		params: z.strictObject({ request, reason: z.string().min(1).max(500).optional() }),
		result: openingRequest,
		errors: ["opening.not_found"],
		service: "openings",
	}),
	defineMethod({
		name: "opening.log",
		summary: "List the signatures and decryptions that used this organization's key share, newest first",
		roles: ["privacy_officer", "auditor"],
		params: z.strictObject({}),
		result: z.object({ uses: z.array(keyUse) }),
		service: "openings",
		resultKey: "uses",
	}),
] as const;
