/** `alerts` in node.yaml. */
import { z } from "zod";
import { RULE_NAMES, RULES, type Rule } from "../api/operations/alertRules.ts";
import { SEVERITIES } from "../api/operations/alerts.ts";
import { destinationKeys, filePath, httpDestinationKeys, httpUrl, loginKeys } from "./destination.ts";

export const ROUTE_NAME = /^[\w-]{1,64}$/;

const common = {
	name: z
		.string()
		.regex(ROUTE_NAME, "up to 64 letters, digits, - and _ are expected")
		.describe("The route's name."),
	minimumSeverity: z.enum(SEVERITIES).default("info").describe("Least severity that is sent."),
	rules: z.array(z.enum(RULE_NAMES)).min(1).optional().describe("Send these rules alone."),
};
const host = z
	.string()
	.regex(
		/^(?:[\w.-]{1,253}|(?:[0-9a-fA-F]*:){2}[0-9a-fA-F:.]*)$/,
		"a host name or an IP address is expected, without a port",
	)
	.describe("Name or IP address.");
const port = z.int().min(1).max(65_535).optional().describe("Default: the usual one for `security`.");
const mailbox = z.email({ pattern: z.regexes.html5Email });

const webhook = z.strictObject({
	kind: z.literal("webhook").describe("CloudEvents, signed as Standard Webhooks."),
	...common,
	url: httpUrl.describe("Where events are posted."),
	secretFile: filePath.describe(
		"File with the signing secret: whsec_ and base64. Several, one a line, all sign.",
	),
	...httpDestinationKeys,
});

const alertmanager = z.strictObject({
	kind: z.literal("alertmanager").describe("Prometheus Alertmanager."),
	...common,
	url: httpUrl.describe("Its address, without /api/v2."),
	...httpDestinationKeys,
});

const smtp = z.strictObject({
	kind: z.literal("smtp").describe("E-mail."),
	...common,
	host,
	port,
	security: z.enum(["starttls", "tls"]).default("starttls").describe("How TLS begins. It is never left out."),
	from: mailbox.describe("Sender."),
	to: z.array(mailbox).min(1).max(50).describe("Recipients."),
	...loginKeys,
	...destinationKeys,
});

const syslog = z.strictObject({
	kind: z.literal("syslog").describe("RFC 5424 over TCP."),
	...common,
	host,
	port,
	security: z.enum(["tls", "none"]).default("tls").describe("`none` is for private addresses alone."),
	facility: z.int().min(0).max(23).default(16).describe("16 is local0."),
	identity: z
		.strictObject({
			certificate: filePath.describe("PEM file with the certificate chain."),
			key: filePath.describe("PEM file with the private key."),
		})
		.optional()
		.describe("For a collector that demands a client certificate."),
	...destinationKeys,
});

export const alertsConfig = z
	.strictObject({
		routes: z
			.array(z.discriminatedUnion("kind", [webhook, alertmanager, smtp, syslog]))
			.max(32)
			.refine(
				(routes) => new Set(routes.map(({ name }) => name)).size === routes.length,
				"has two routes of one name",
			)
			.default([])
			.describe("Where alerts are sent: webhook, alertmanager, smtp, syslog. docs/alerts.md has their keys."),
	})
	.describe("Alerts. They are listed even without a route.");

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

/** Scheme, host and port. */
export function destinationOf(route: Route): string {
	if ("url" in route) return new URL(route.url).origin;
	const { kind, host, security } = route;
	return `${kind}${security === "none" ? "" : `+${security}`}://${host.includes(":") ? `[${host}]` : host}:${portOf(route)}`;
}

/** For the audit log, which goes to outsiders: no mailbox or user, and no path, which may hold a secret. */
export function loggedAlertsConfig({ routes }: AlertsConfig) {
	return {
		routes: routes.map((route) => {
			const { name, kind, minimumSeverity, rules, allowPrivate } = route;
			return { name, kind, destination: destinationOf(route), minimumSeverity, rules, allowPrivate };
		}),
	};
}
