/** The check that alert routes are tested. */
import { z } from "zod";
import { type Check, judged, unknown } from "./check.ts";

const TEST_VALID_DAYS = 92;

/** The alert routes as recorded in `node.started`. */
const configuredSchema = z.object({
	routes: z.array(z.object({ name: z.string(), destination: z.string() })),
});

export const alertChecks = {
	"alerts.tested": {
		evidence: "cfg.alerts",
		text: `Each configured alert route accepted its last test alert, at its current host and port and within the last ${TEST_VALID_DAYS} days. The node cannot tell whether a person read it.`,
		none: "No alert route is configured: see docs/how-to/integrations.md.",
		cases: ({ log }) => {
			const started = log.latest("node.started");
			const routes = configuredSchema.safeParse(started?.facts.configuration.alerts).data?.routes ?? [];
			return routes.map(({ name, destination }) => {
				const test = log
					.all("alert.tested")
					.findLast(({ facts }) => facts.route === name && facts.destination === destination);
				if (test === undefined) return unknown(name, "never tested with `althing alert test`", started);
				if (test.facts.code !== undefined) return judged(name, `its test failed (${test.facts.code})`, test);
				return judged(
					name,
					log.daysSince(test.time) > TEST_VALID_DAYS && `last tested ${test.time}`,
					started,
					test,
				);
			});
		},
	},
} satisfies Record<string, Check>;
