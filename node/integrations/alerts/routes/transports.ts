/** Loads the transport of an alert route on demand. */
import type { Route } from "#node/config/alerts.ts";
import type { Transport } from "./transport.ts";

export async function transportOf(route: Route): Promise<Transport> {
	switch (route.kind) {
		case "webhook":
			return (await import("./webhook.ts")).webhook(route);
		case "alertmanager":
			return (await import("./alertmanager.ts")).alertmanager(route);
		case "smtp":
			return (await import("./smtp.ts")).smtp(route);
		case "syslog":
			return (await import("./syslog.ts")).syslog(route);
	}
}
