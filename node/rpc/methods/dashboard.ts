/** The methods that sign a browser in to the dashboard, and that list and end its sessions. */
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { role, time } from "../../api/common.ts";
import { listedSession } from "../../api/operations/sessions.ts";
import { defineMethod } from "../registry.ts";

export const dashboardMethods = [
	defineMethod({
		name: "dashboard.link",
		summary: "Create a single-use dashboard sign-in link that expires in five minutes",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		needsToken: true,
		params: z.strictObject({
			/** Defaults to the caller's role. Only `admin` may choose another. */
			role: role.optional(),
			/** The origin at which the browser reaches `rpc.http`. Defaults to the dashboard's loopback port. */
			origin: z
				.url({ protocol: /^https?$/ })
				.max(300)
				.optional(),
		}),
		result: z.object({ url: z.string(), role, expiresAt: time }),
		errors: ["dashboard.disabled", "dashboard.unavailable", "rpc.port_taken"],
		handler: async ({ dashboard, caller }, params) => {
			if (dashboard !== undefined) return dashboard.link(caller, params);
			throw new AlthingError("rpc.forbidden", "Creating a link requires an access token.");
		},
	}),
	defineMethod({
		name: "session.list",
		summary: "List open dashboard sessions",
		roles: ["auditor"],
		params: z.strictObject({}),
		result: z.object({ sessions: z.array(listedSession) }),
		handler: async ({ dashboard }) => ({ sessions: dashboard?.sessions() ?? [] }),
	}),
	defineMethod({
		name: "session.revoke",
		summary: "End a dashboard session by its ID, or all sessions of a token name or a person's ID",
		roles: [],
		params: z.strictObject({ id: z.string().min(1).max(64) }),
		result: z.object({ sessions: z.array(listedSession) }),
		errors: ["dashboard.session_not_found"],
		handler: async ({ dashboard }, { id }) => ({ sessions: (await dashboard?.revoke(id)) ?? [] }),
	}),
] as const;
