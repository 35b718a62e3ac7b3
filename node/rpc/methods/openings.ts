/** Methods about sealed files, and what this organization lends its share of the federation's key for. */
import { z } from "zod";
import { keyUse, openingRequest, openingView, sealedHeading } from "../../api/federation/decryption.ts";
import { defineMethod } from "../registry.ts";

const request = z.string().min(4).max(64);

export const openingMethods = [
	defineMethod({
		name: "opening.request",
		summary:
			"Ask the members to open a sealed file, or see how far that is; the file's key comes when enough agree",
		roles: ["data_scientist"],
		params: sealedHeading,
		result: openingView,
		errors: ["keys.none", "seal.unreadable", "seal.other_federation", "seal.other_key"],
		handler: async (context, params) => context.services.openings.request(params, context),
	}),
	defineMethod({
		name: "opening.withdraw",
		summary: "End an own request to open a sealed file",
		roles: ["data_scientist"],
		params: z.strictObject({ request }),
		result: openingView,
		errors: ["opening.not_found"],
		handler: async (context, params) => context.services.openings.withdraw(params, context),
	}),
	defineMethod({
		name: "opening.list",
		summary: "List requests to open sealed files: own ones, and those that wait for this organization",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z.strictObject({}),
		result: z.object({ own: z.array(openingView), waiting: z.array(openingRequest) }),
		handler: async (context) => context.services.openings.list(context),
	}),
	defineMethod({
		name: "opening.approve",
		summary: "Agree to open a sealed file in this organization's name",
		roles: ["privacy_officer"],
		params: z.strictObject({ request }),
		result: openingRequest,
		errors: ["opening.not_found"],
		handler: (context, params) => context.services.openings.approve(params, context),
	}),
	defineMethod({
		name: "opening.reject",
		summary: "Refuse to open a sealed file in this organization's name",
		roles: ["privacy_officer"],
		params: z.strictObject({ request, reason: z.string().min(1).max(500).optional() }),
		result: openingRequest,
		errors: ["opening.not_found"],
		handler: async (context, params) => context.services.openings.reject(params, context),
	}),
	defineMethod({
		name: "opening.log",
		summary: "List what this organization has signed and opened with its share of the federation's key",
		roles: ["privacy_officer", "auditor"],
		params: z.strictObject({}),
		result: z.object({ uses: z.array(keyUse) }),
		handler: async (context) => ({ uses: await context.services.openings.log(context) }),
	}),
] as const;
