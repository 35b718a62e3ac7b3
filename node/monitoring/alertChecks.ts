/** The checks of `althing doctor` on the warnings themselves. An alert cannot report that alerts do not arrive. */
import { AlthingError } from "../../crypto/error.ts";
import type { RouteView } from "../api/operations/alerts.ts";
import type { Expiry } from "../api/operations/expiries.ts";
import type { DoctorReport } from "../api/operations/node.ts";
import { RESTART_THE_NODE } from "../api/restartText.ts";

type Check = DoctorReport["checks"][number];

export function expiryChecks(expiries: readonly Expiry[]): Check[] {
	if (expiries.length === 0)
		return [{ name: "expiries", state: "ok", detail: "nothing expires or runs out soon" }];
	return expiries.map(({ name, detail, remedy }) => ({ name, state: "warning", detail, remedy }));
}

export function routeChecks(routes: readonly RouteView[]): Check[] {
	return routes.map(({ name: route, kind, destination, waiting, undeliverable, lastError }) => {
		const name = `alert route ${route}`;
		if (lastError === undefined) return { name, state: "ok", detail: destination };
		return {
			name,
			state: "warning",
			detail: `notifications that have not arrived: ${waiting + undeliverable}. ${lastError}`,
			remedy:
				kind === "removed"
					? "read them with `althing alert list --resolved`. Each is forgotten 30 days after its alert is resolved"
					: `fix the route, then run \`althing alert retry ${route}\``,
		};
	});
}

/** Returns a handler that reports why checks could not be made, so that they hide neither the others nor themselves. */
export function asUnchecked(name: string, log: { warn(facts: object, message: string): void }) {
	return (err: unknown): Check[] => {
		log.warn({ err, check: name }, "a check of the doctor could not be made");
		const detail = `could not be checked. ${err instanceof AlthingError ? err.message : "The node's log says why."}`;
		return [{ name, state: "failed", detail, remedy: `remove the cause, or ${RESTART_THE_NODE}` }];
	};
}
