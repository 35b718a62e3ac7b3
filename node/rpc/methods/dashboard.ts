/** The way into the dashboard. */
import { z } from "zod";
import { AlthingError } from "../../../crypto/error.ts";
import { role, time } from "../../api/common.ts";
import { defineMethod } from "../registry.ts";

export const dashboardMethods = [
	defineMethod({
		name: "dashboard.link",
		summary: "Make a link that signs a browser in to the dashboard, once and within five minutes",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		needsToken: true,
		params: z.strictObject({
			/** Default: the caller's. Only `admin` may choose another. */
			role: role.optional(),
			/** Where the browser reaches `rpc.http`. Default: the dashboard's own port on loopback. */
			origin: z
				.url({ protocol: /^https?$/ })
				.max(300)
				.optional(),
		}),
		result: z.object({ url: z.string(), role, expiresAt: time }),
		errors: ["dashboard.disabled", "dashboard.unavailable", "rpc.port_taken"],
		handler: async ({ dashboard, caller }, params) => {
			if (dashboard !== undefined) return dashboard.link(caller, params);
			throw new AlthingError("rpc.forbidden", "A link takes an access token.");
		},
	}),
] as const;
