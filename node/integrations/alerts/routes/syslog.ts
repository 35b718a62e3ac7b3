/** RFC 5424 messages with octet counting, over TLS (RFC 5425) or plain TCP (RFC 6587). The text is the CloudEvent. */
import { hostname } from "node:os";
import { finished } from "node:stream/promises";
import { portOf, type RouteOf } from "#node/config/alerts.ts";
import { readCertificates, readSecret } from "#node/outbound/secrets.ts";
import { VERSION } from "#node/version.ts";
import { type Outbound, withConnection } from "../../outbound/connection.ts";
import { cloudEventOf, type Notification, timeOf } from "../notification.ts";
import type { Transport } from "./transport.ts";

const SEVERITY_CODES = { critical: 2, warning: 4, resolved: 5, info: 6 };

export function syslog(route: RouteOf<"syslog">): Transport {
	return {
		message(notification) {
			const body = lineOf(route.facility, notification);
			return { body, send: (outbound) => send(route, body, outbound) };
		},
	};
}

function lineOf(facility: number, notification: Notification): string {
	const { state, severity, rule } = notification;
	const priority = 8 * facility + SEVERITY_CODES[state === "resolved" ? state : severity];
	const host = hostname().replace(/[^!-~]/g, "") || "-";
	// Escape to ASCII. UTF-8 would require a byte order mark, which JSON parsers reject.
	const text = cloudEventOf(notification).replace(
		/[^ -~]/g,
		(unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
	);
	const origin = `[origin software="althing" swVersion="${VERSION}"]`;
	return `<${priority}>1 ${timeOf(notification)} ${host} althing - ${rule} ${origin} ${text}`;
}

async function send(route: RouteOf<"syslog">, line: string, outbound: Outbound): Promise<void> {
	const identity = route.identity && {
		cert: await readCertificates(outbound.directory, route.identity.certificate),
		key: await readSecret(outbound.directory, route.identity.key),
	};
	// Syslog has no acknowledgments. The closest substitute is a collector that reads to the end and closes
	// cleanly.
	await withConnection({ ...route, port: portOf(route), identity }, outbound, (socket) =>
		finished(socket.end(`${line.length} ${line}`).resume()),
	);
}
