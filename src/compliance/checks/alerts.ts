/** The check that alert routes are tested. */

import { z } from "zod";
import { minuteText } from "../sentences.ts";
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
		none: "No alert route is configured.",
		holds: (routes) => `A recent test alert reached ${routes}.`,
		cases: ({ log }) => {
			const started = log.latest("node.started");
			const routes = configuredSchema.safeParse(started?.facts.configuration.alerts).data?.routes ?? [];
			return routes.map(({ name, destination }) => {
				const test = log
					.all("alert.tested")
					.findLast(({ facts }) => facts.route === name && facts.destination === destination);
				const route = named("alert route", name);
				if (test === undefined) return unknown(route, "has never been tested", started);
				if (test.facts.code !== undefined) return judged(route, "failed its last test", test);
				const problem = `was last tested on ${minuteText(test.time)}`;
				return judged(route, log.daysSince(test.time) > TEST_VALID_DAYS && problem, started, test);
			});
		},
	},
} satisfies Record<string, Check>;
