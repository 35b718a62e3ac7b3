/**
 * The notification that a route receives: the rule's fixed text, times, and IDs of a fixed format. It omits
 * the names of jobs, datasets, tokens and members, because people choose them and they may identify a person.
 */

import { RULES } from "../../api/operations/alertRules.ts";
import { ROUTE_NAME } from "../../config/alerts.ts";
import type { Alert } from "./alert.ts";

/**
 * The allowed form of each label. Job and peer ids come from hashes and keys, checks and attestations from
 * the catalogs, and routes from node.yaml.
 */
const LABEL_FORMS: Readonly<Record<string, RegExp>> = {
	job: /^[0-9a-f]{16,64}$/,
	peer: /^12D3KooW[1-9A-Za-z]{44}$/,
	check: /^[a-z]+\.[a-z_]+$/,
	attestation: /^[A-Z]+-[A-Z]?\d+-[a-z]$/,
	route: ROUTE_NAME,
};

export interface Sender {
	readonly peer: string;
	readonly organization: string;
}

export function notificationOf(
	{
		id,
		rule,
		labels = {},
		entry,
		firedAt,
		resolvedAt,
	}: Omit<Alert, "key" | "subject" | "source" | "deliveries">,
	state: "firing" | "resolved",
	{ peer, organization }: Sender,
) {
	return {
		alert: id,
		rule,
		state,
		...RULES[rule],
		node: peer,
		organization,
		labels: Object.fromEntries(
			Object.entries(labels).filter(([name, text]) => LABEL_FORMS[name]?.test(text)),
		),
		entry,
		firedAt,
		resolvedAt: state === "resolved" ? resolvedAt : undefined,
	};
}

export type Notification = ReturnType<typeof notificationOf>;

/** Returns an id that is the same for every attempt, so that receivers can drop duplicates. */
export function idOf({ alert, state }: Notification): string {
	return `${alert}-${state}`;
}

export function timeOf({ firedAt, resolvedAt }: Notification): string {
	return resolvedAt ?? firedAt;
}

/** Serializes a notification as CloudEvents 1.0 JSON. */
export function cloudEventOf(notification: Notification): string {
	return JSON.stringify({
		specversion: "1.0",
		id: idOf(notification),
		source: `urn:althing:node:${notification.node}`,
		type: `althing.alert.${notification.state}`,
		subject: notification.rule,
		time: timeOf(notification),
		datacontenttype: "application/json",
		data: notification,
	});
}
