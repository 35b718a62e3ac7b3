/** The check that alert routes are tested. */

import { z } from "zod";
import { minuteText } from "../sentences.ts";
import { reworded } from "../wordings.ts";
import { type Check, judged, named, unknown } from "./check.ts";

const TEST_VALID_DAYS = 92;

/** The alert routes as recorded in `node.started`. */
const configuredSchema = z.object({
	routes: z.array(z.object({ name: z.string(), destination: z.string() })),
});

export const alertChecks = {
	"alerts.tested": {
		evidence: "cfg.alerts",
		text: `Each configured alert route accepted its last test alert, at its current host and port and within the last ${TEST_VALID_DAYS} days. The node cannot tell whether a person read it.`,
		none: reworded(
			"No alert route is configured.",
			"No alert route is configured: see docs/how-to/integrations.md.",
		),
		holds: (routes) => `A recent test alert reached ${routes}.`,
		cases: ({ log }) => {
			const started = log.latest("node.started");
			const routes = configuredSchema.safeParse(started?.facts.configuration.alerts).data?.routes ?? [];
			return routes.map(({ name, destination }) => {
				const test = log
					.all("alert.tested")
					.findLast(({ facts }) => facts.route === name && facts.destination === destination);
				const route = named("alert route", name);
				if (test === undefined)
					return unknown(
						route,
						reworded("has never been tested", "never tested with `althing alert test`"),
						started,
					);
				if (test.facts.code !== undefined)
					return judged(
						route,
						reworded("failed its last test", `its test failed (${test.facts.code})`),
						test,
					);
				const problem = reworded(`was last tested on ${minuteText(test.time)}`, `last tested ${test.time}`);
				return judged(route, log.daysSince(test.time) > TEST_VALID_DAYS && problem, started, test);
			});
		},
	},
} satisfies Record<string, Check>;
