/** `dashboard` in node.yaml. */
import { z } from "zod";

export const dashboardSettings = z
	.strictObject({
		enabled: z.boolean().default(true).describe("Whether those who hold a token may open it."),
		port: z
			.int()
			.min(0)
			.max(65_535)
			.default(0)
			.describe("On 127.0.0.1, from the first `althing dashboard` on; 0 picks a free one."),
		idleMinutes: z
			.int()
			.min(2)
			.max(10_080)
			.default(15)
			.describe("A session ends after this long without a key or a click."),
		sessionHours: z.int().min(1).max(168).default(8).describe("A session ends after this long in any case."),
	})
	.describe("The dashboard in the browser.");

export type DashboardSettings = z.output<typeof dashboardSettings>;
