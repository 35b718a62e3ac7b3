/** The `token.*` methods: access tokens. */
import { z } from "zod";
import { tokenView } from "../../api/call.ts";
import { role, shortName } from "../../api/common.ts";
import { MAX_TOKEN_DAYS } from "../../api/endingSoon.ts";
import { defineMethod } from "../registry.ts";

export const tokenMethods = [
	defineMethod({
		name: "token.create",
		summary: "Create an access token; its secret is returned once and is not stored",
		roles: [],
		needsToken: true,
		params: z.strictObject({
			name: shortName,
			role,
			expiresInDays: z.int().min(1).max(MAX_TOKEN_DAYS).default(90),
		}),
		result: z.object({
			token: z.string(),
			view: tokenView,
			signIn: z
				.object({ url: z.string().optional() })
				.optional()
				.describe("Present if the dashboard accepts tokens. `url` is absent if it has no fixed port."),
		}),
		errors: ["token.exists", "token.too_many"],
		handler: async ({ tokens, dashboard }, params) => ({
			...(await tokens.create(params)),
			signIn: dashboard?.tokenSignIn(),
		}),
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
			"Replace a token with a new one of the same name, role and lifetime, and revoke the old one; the data directory's token is written to its file",
		roles: [],
		needsToken: true,
		params: z.strictObject({ token: z.string().min(1).max(100) }),
		result: z.union([
			z.object({ token: z.string(), view: tokenView }),
			z.object({ file: z.string(), view: tokenView }),
		]),
		errors: ["token.not_found", "token.exists", "token.too_many"],
		handler: (context, { token }) => context.tokens.rotate(token),
	}),
	defineMethod({
		name: "token.revoke",
		summary: "Revoke an access token by ID, and close its event streams",
		roles: [],
		params: z.strictObject({ id: z.string().min(1).max(64) }),
		result: tokenView,
		errors: ["token.not_found"],
		handler: (context, params) => context.tokens.revoke(params.id),
	}),
] as const;
