/** The `alerts` section of node.yaml. */
import { z } from "zod";
import { RULE_NAMES, RULES, type Rule } from "../api/operations/alertRules.ts";
import { SEVERITIES } from "../api/operations/alerts.ts";
import { destinationKeys, filePath, httpDestinationKeys, httpUrl, loginKeys } from "./destination.ts";

export const ROUTE_NAME = /^[\w-]{1,64}$/;

const common = {
	name: z
		.string()
		.regex(ROUTE_NAME, "must be 1 to 64 letters, digits, hyphens or underscores")
		.describe("A unique name for the route."),
	minimumSeverity: z
		.enum(SEVERITIES)
		.default("info")
		.describe("Send only alerts of this severity or higher."),
	rules: z
		.array(z.enum(RULE_NAMES))
		.min(1)
		.optional()
		.describe("Send only alerts from these rules. Default: all rules."),
};
const host = z
	.string()
	.regex(
		/^(?:[\w.-]{1,253}|(?:[0-9a-fA-F]*:){2}[0-9a-fA-F:.]*)$/,
		"must be a host name or IP address, without a port",
	)
	.describe("The server's host name or IP address.");
const port = z
	.int()
	.min(1)
	.max(65_535)
	.optional()
	.describe(
		"The server's port. Default for smtp: 587 (`starttls`) or 465 (`tls`). Default for syslog: 6514 (`tls`) or 514 (`none`).",
	);
const mailbox = z.email({ pattern: z.regexes.html5Email });

const webhook = z.strictObject({
	kind: z.literal("webhook").describe("Posts CloudEvents with Standard Webhooks signatures."),
	...common,
	url: httpUrl.describe("The URL to post events to."),
	secretFile: filePath.describe(
		"File with the signing secret: whsec_ followed by base64. With several secrets, one per line, each event is signed with all of them.",
	),
	...httpDestinationKeys,
});

const alertmanager = z.strictObject({
	kind: z.literal("alertmanager").describe("Sends alerts to Prometheus Alertmanager."),
	...common,
	url: httpUrl.describe("The Alertmanager URL, without /api/v2."),
	...httpDestinationKeys,
});

const smtp = z.strictObject({
	kind: z.literal("smtp").describe("Sends email."),
	...common,
	host,
	port,
	security: z
		.enum(["starttls", "tls"])
		.default("starttls")
		.describe("Whether to use STARTTLS or implicit TLS. Mail is never sent without TLS."),
	from: mailbox.describe("The sender's address."),
	to: z.array(mailbox).min(1).max(50).describe("The recipients' addresses."),
	...loginKeys,
	...destinationKeys,
});

const syslog = z.strictObject({
	kind: z.literal("syslog").describe("Sends RFC 5424 syslog messages over TCP."),
	...common,
	host,
	port,
	security: z
		.enum(["tls", "none"])
		.default("tls")
		.describe("Whether to use TLS. `none` is allowed only for private addresses."),
	facility: z.int().min(0).max(23).default(16).describe("The syslog facility. 16 is local0."),
	identity: z
		.strictObject({
			certificate: filePath.describe("PEM file with the certificate chain."),
			key: filePath.describe("PEM file with the private key."),
		})
		.optional()
		.describe("The client certificate, if the collector requires one."),
	...destinationKeys,
});

export const alertsConfig = z
	.strictObject({
		routes: z
			.array(z.discriminatedUnion("kind", [webhook, alertmanager, smtp, syslog]))
			.max(32)
			.refine(
				(routes) => new Set(routes.map(({ name }) => name)).size === routes.length,
				"route names must be unique",
			)
			.default([])
			.describe(
				"Where to send alerts. A route's `kind` is webhook, alertmanager, smtp or syslog. See docs/how-to/integrations.md.",
			),
	})
	.describe("Alert notifications. `althing alert list` shows alerts even if there is no route.");

export type AlertsConfig = z.output<typeof alertsConfig>;
export type Route = AlertsConfig["routes"][number];
export type RouteOf<Kind extends Route["kind"]> = Extract<Route, { kind: Kind }>;

export function takes({ minimumSeverity, rules }: Route, rule: Rule): boolean {
	const isSevere = SEVERITIES.indexOf(RULES[rule].severity) >= SEVERITIES.indexOf(minimumSeverity);
	return isSevere && (rules?.includes(rule) ?? true);
}

export function portOf({ kind, port, security }: RouteOf<"smtp" | "syslog">): number {
	if (kind === "smtp") return port ?? (security === "tls" ? 465 : 587);
	return port ?? (security === "tls" ? 6514 : 514);
}

/** Returns a route's scheme, host and port. */
export function destinationOf(route: Route): string {
	if ("url" in route) return new URL(route.url).origin;
	const { kind, host, security } = route;
	return `${kind}${security === "none" ? "" : `+${security}`}://${host.includes(":") ? `[${host}]` : host}:${portOf(route)}`;
}

/**
 * Returns the settings to record in the audit log. Outsiders read that log, so this omits mailboxes, user
 * names, and URL paths, which may contain secrets.
 */
export function loggedAlertsConfig({ routes }: AlertsConfig) {
	return {
		routes: routes.map((route) => {
			const { name, kind, minimumSeverity, rules, allowPrivate } = route;
			return { name, kind, destination: destinationOf(route), minimumSeverity, rules, allowPrivate };
		}),
	};
}
