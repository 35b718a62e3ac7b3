/**
 * The Alertmanager route (API v2). Alertmanager keeps alerts only in memory, and expires those that are not
 * resent.
 */

import type { RouteOf } from "#node/config/alerts.ts";
import { DAY_MS } from "#src/compliance/evidence/evidence.ts";
import { sendHttp } from "../../outbound/http.ts";
import type { Notification } from "../notification.ts";
import { type Message, requireAccepted, type Transport } from "./transport.ts";

/** Long enough that an alert does not appear resolved while a node is down for a weekend. */
const FIRING_DAYS = 3;
const TEST_MS = 300_000;

export function alertmanager(route: RouteOf<"alertmanager">): Transport {
	const url = new URL(route.url);
	url.pathname = `${url.pathname.replace(/\/$/, "")}/api/v2/alerts`;
	function post(notifications: readonly Notification[]): Message {
		const body = JSON.stringify(notifications.map(postable));
		const request = { method: "POST", url, headers: { "content-type": "application/json" }, body } as const;
		return { body, send: async (outbound) => requireAccepted(await sendHttp(route, request, outbound)) };
	}
	return { message: (notification) => post([notification]), reminder: post };
}

function postable(notification: Notification) {
	const { alert, rule, severity, node, organization, summary, remedy, firedAt, resolvedAt } = notification;
	// Prometheus reserves the `job` label for scrape targets.
	const { job, ...labels } = notification.labels;
	const alertname = `Althing${rule.replace(/(?:^|[._])(.)/g, (_, initial: string) => initial.toUpperCase())}`;
	// Expire at midnight, so that repeats on the same day are one message with one audit log entry.
	const expiresAtMs = (Math.ceil(Date.now() / DAY_MS) + FIRING_DAYS) * DAY_MS;
	return {
		labels: { alertname, severity, alert, node, organization, job_id: job, ...labels },
		annotations: { summary, description: remedy },
		startsAt: firedAt,
		endsAt: resolvedAt ?? new Date(rule === "test" ? Date.now() + TEST_MS : expiresAtMs).toISOString(),
	};
}
