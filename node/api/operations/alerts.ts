/** Alerts and their notification routes. */
import { z } from "zod";

/** From least to most severe. */
export const SEVERITIES = ["info", "warning", "critical"] as const;
export type Severity = (typeof SEVERITIES)[number];

const time = z.iso.datetime();
const count = z.int().min(0);

const alertView = z.object({
	id: z.string(),
	rule: z.string(),
	severity: z.enum(SEVERITIES),
	state: z.enum(["firing", "resolved"]),
	summary: z.string(),
	remedy: z.string(),
	subject: z.string().optional().describe("Name of the account, job or member. Never sent to a route."),
	labels: z.record(z.string(), z.string()).describe("IDs and codes, such as `job`, `peer` and `check`."),
	entry: count.optional().describe("The index of the audit log entry that caused the alert."),
	resolvable: z
		.boolean()
		.describe("Whether the alert reports an event, and so can be resolved with `alert.resolve`."),
	firedAt: time,
	resolvedAt: time.optional(),
});
export type AlertView = z.output<typeof alertView>;

const routeView = z.object({
	name: z.string(),
	kind: z.string(),
	destination: z.string(),
	waiting: count.describe("The number of notifications that are still being retried."),
	undeliverable: count.describe("The number of failed notifications that are kept for `alert.retry`."),
	lastDeliveredAt: time.optional(),
	lastError: z.string().optional(),
});
export type RouteView = z.output<typeof routeView>;

export const listRequest = z.strictObject({
	resolved: z.boolean().default(false).describe("Include recently resolved alerts."),
});

export const alertList = z.object({
	alerts: z.array(alertView).describe("Firing alerts come first, ordered by severity and then newest first."),
	routes: z.array(routeView),
});

export const routeRequest = z.strictObject({
	route: z.string().max(64).optional().describe("The route's name. Default: all routes."),
});

export const testResult = z.object({
	routes: z.array(z.object({ name: z.string(), delivered: z.boolean(), error: z.string().optional() })),
});

export interface AlertService {
	list(withResolved: boolean): Promise<z.input<typeof alertList>>;
	routes(): RouteView[];
	/** Throws `alert.not_found`, `alert.still_holds`. */
	resolve(id: string, actor: string): Promise<void>;
	/** Sends a test notification to one route, or to all. Throws `alert.route_not_found`, as `retry` does. */
	test(route: string | undefined, actor: string): Promise<z.input<typeof testResult>>;
	retry(route: string | undefined): Promise<{ waiting: number }>;
}
