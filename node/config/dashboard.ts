/** The `dashboard` section of node.yaml. */
import { z } from "zod";
import { oidcSettings } from "./oidc.ts";

export const dashboardSettings = z
	.strictObject({
		enabled: z.boolean().default(true).describe("Whether the node serves the dashboard."),
		port: z
			.int()
			.min(0)
			.max(65_535)
			.default(0)
			.describe(
				"The port on 127.0.0.1, opened at startup if people can sign in with a token or with `oidc`. With 0, the node picks a free port when you first run `althing dashboard`. On this port, access tokens can be used only to sign in.",
			),
		idleMinutes: z
			.int()
			.min(2)
			.max(10_080)
			.default(15)
			.describe(
				"Minutes of inactivity after which a session ends. Keystrokes, clicks and scrolling count as activity; live updates do not. The page shows a warning one minute in advance, and clears itself even if the node is unreachable.",
			),
		sessionHours: z
			.int()
			.min(1)
			.max(168)
			.default(8)
			.describe(
				"The maximum length of a session, in hours. A token or person has at most 16 sessions at a time.",
			),
		tokenSignIn: z
			.boolean()
			.optional()
			.describe(
				"Whether people can sign in by entering a personal access token. The default is true, or false if `oidc` is set.",
			),
		oidc: oidcSettings.optional(),
	})
	.describe("The web dashboard.");

export type DashboardSettings = z.output<typeof dashboardSettings>;

/** A token must not bypass an identity provider's rules, unless the operator allows it. */
export function offersTokenSignIn({ tokenSignIn, oidc }: DashboardSettings): boolean {
	return tokenSignIn ?? oidc === undefined;
}
