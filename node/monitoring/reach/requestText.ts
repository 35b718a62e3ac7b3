/** Writes the firewall request, which an operator sends to the network team as plain text. */
import { UNPRINTABLE } from "#src/shell.ts";
import type { FirewallRule } from "../../api/operations/reach.ts";

const TITLES: Readonly<Record<FirewallRule["kind"], string>> = {
	outbound: "Allow outbound connections",
	inbound: "Allow inbound connections",
	dns: "Let this machine resolve the destination's name, and connect to it",
	proxy_allow: "Add the destination to the proxy's allow-list for CONNECT",
	proxy_login:
		"Provide a Basic login for the proxy at the destination, or exempt this machine from its login",
	tls_inspection: "If you inspect TLS to the destination, exempt it, and allow WebSocket upgrades",
};

/** Quotes an organization's name, so that a name cannot pass for a line of the request. */
export function quoteName(name: string): string {
	return JSON.stringify(name.replace(UNPRINTABLE, "?"));
}

/** @param machine the host name of this machine */
export function writeRequest(rules: readonly FirewallRule[], organization: string, machine: string): string {
	return [
		`Firewall request for the Althing node of ${quoteName(organization)} on ${machine}`,
		"",
		"Althing trains models with other organizations. Its connections are encrypted and authenticated at both ends.",
		"These addresses were supplied by the other organizations. If one looks wrong, ask that organization before you allow it.",
		...rules.flatMap((rule, index) => ["", `${index + 1}. ${TITLES[rule.kind]}`, ...describeRule(rule)]),
	].join("\n");
}

function describeRule(rule: FirewallRule): string[] {
	const unlisted =
		rule.direction === "inbound" ? "any, or the addresses that their operators name" : "this machine";
	const rows = [
		["Direction", rule.direction],
		["Source", rule.source.join(", ") || unlisted],
		["Destination", rule.destination],
		["Port", `${rule.port}/${rule.protocol}`],
		["Proxy", rule.proxy],
		["Forward from", rule.forwardFrom && `${rule.forwardFrom}, unless that already is this machine`],
		["Purpose", rule.purpose],
		["Observed", rule.observed],
	];
	return rows.flatMap(([label, value]) =>
		value === undefined ? [] : `   ${`${label}:`.padEnd(14)}${value}`,
	);
}
