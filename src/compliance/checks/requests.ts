/**
 * Checks of data subject request deadlines. They cover the requests recorded at this node, for the whole
 * organization.
 */

import type { Right } from "../../audit/declarations/laws.ts";
import { afterDayMs } from "../evidence/deadlines.ts";
import { type Check, judged } from "./check.ts";

function timely(right?: Right): Check {
	const request = right === undefined ? "request" : `${right.replace("_", "-")} request`;
	return {
		evidence: right === undefined ? "meas.requests" : "log.request",
		text: `Each ${request} under this law that was entered, and open in the period, was closed by its last day (UTC) or is not due yet.`,
		none: `No ${request} under this law was open in the period.`,
		holds: (requests) => `No deadline was missed for ${requests}.`,
		byLaw: true,
		cases: ({ log, law }) => {
			const extensions = new Map(log.all("request.extended").map((entry) => [entry.facts.reference, entry]));
			const closings = new Map(log.all("request.closed").map((entry) => [entry.facts.reference, entry]));
			return log
				.all("request.received")
				.filter(({ facts }) => facts.law === law && (right === undefined || facts.right === right))
				.flatMap((received) => {
					const { reference } = received.facts;
					const closed = closings.get(reference);
					if (closed !== undefined && log.isBeforePeriod(closed)) return [];
					const extended = extensions.get(reference);
					const { dueOn } = (extended ?? received).facts;
					const openUntilMs = closed === undefined ? log.asOfMs : Date.parse(closed.time);
					const isLate = openUntilMs >= afterDayMs(dueOn);
					const problem = `was still open after its deadline, ${dueOn}`;
					return judged(`request ${reference}`, isLate && problem, received, extended, closed);
				});
		},
	};
}

export const requestChecks = {
	"requests.timely": timely(),
	"requests.access": timely("access"),
	"requests.correction": timely("correction"),
	"requests.erasure": timely("erasure"),
	"requests.opt_out": timely("opt_out"),
};
