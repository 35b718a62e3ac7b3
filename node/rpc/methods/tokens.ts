/** Methods about access tokens. */
import { z } from "zod";
import { role, shortName, tokenView } from "../../api/common.ts";
import { defineMethod } from "../registry.ts";

export const tokenMethods = [
	defineMethod({
		name: "token.create",
		summary: "Create an access token; its text is shown this once and not stored",
		roles: [],
		needsToken: true,
		params: z.strictObject({ name: shortName, role, expiresInDays: z.int().min(1).max(366).default(90) }),
		result: z.object({ token: z.string(), view: tokenView }),
		errors: ["token.exists", "token.too_many"],
		handler: (context, params) => context.tokens.create(params),
	}),
	defineMethod({
		name: "token.list",
		summary: "List access tokens with role, expiry and revocation",
		roles: ["auditor"],
		params: z.strictObject({}),
		result: z.object({ tokens: z.array(tokenView) }),
		handler: async (context) => ({ tokens: context.tokens.list() }),
	}),
	defineMethod({
		name: "token.rotate",
		summary:
			"Replace a token by a new one of the same name, role and lifetime; the old one ends. The data directory's own goes into its file",
		roles: [],
		needsToken: true,
		params: z.strictObject({ token: z.string().min(1).max(100) }),
		result: z.union([
			z.object({ token: z.string(), view: tokenView }),
			z.object({ file: z.string(), view: tokenView }),
		]),
		errors: ["token.not_found"],
		handler: (context, { token }) => context.tokens.rotate(token),
	}),
	defineMethod({
		name: "token.revoke",
		summary: "Revoke an access token by its id; streams opened with it end",
		roles: [],
		params: z.strictObject({ id: z.string().min(1).max(64) }),
		result: tokenView,
		errors: ["token.not_found"],
		handler: (context, params) => context.tokens.revoke(params.id),
	}),
] as const;
