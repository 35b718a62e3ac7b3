/** The stored form of an alert. It includes its pending deliveries, so that one write makes both durable. */
import { z } from "zod";
import { RULE_NAMES, RULES } from "../../api/operations/alertRules.ts";
import { type AlertView, SEVERITIES } from "../../api/operations/alerts.ts";

const time = z.iso.datetime();

const causeSchema = z.object({
	rule: z.enum(RULE_NAMES),
	/** Distinguishes this cause from others of the same rule. */
	key: z.string(),
	/** A user-chosen name. It never leaves the node. */
	subject: z.string().optional(),
	labels: z.partialRecord(z.enum(["job", "peer", "check", "attestation", "route"]), z.string()).optional(),
	/** For an event alert, the event's index in the audit log. */
	entry: z.int().optional(),
});

const deliverySchema = z.object({
	route: z.string(),
	/** The pending notifications, in order. */
	owed: z.array(z.enum(["firing", "resolved"])),
	since: time,
	/** Why delivery is attempted only once a day, or not at all if the receiver has rejected the notification. */
	undeliverable: z.string().optional(),
	isRejected: z.boolean().optional(),
	deliveredAt: time.optional(),
});

export const alertSchema = causeSchema.extend({
	id: z.string(),
	/** The source that detected the cause. */
	source: z.string(),
	firedAt: time,
	resolvedAt: time.optional(),
	deliveries: z.array(deliverySchema),
});

export type Cause = z.output<typeof causeSchema>;
export type Delivery = z.output<typeof deliverySchema>;
export type Alert = z.output<typeof alertSchema>;

export function fingerprintOf({ rule, key }: Cause): string {
	return `${rule}/${key}`;
}

export function viewOf({ id, rule, subject, labels, entry, firedAt, resolvedAt }: Alert): AlertView {
	const state = resolvedAt === undefined ? "firing" : "resolved";
	const resolvable = state === "firing" && entry !== undefined;
	return {
		id,
		rule,
		state,
		...RULES[rule],
		subject,
		labels: { ...labels },
		entry,
		resolvable,
		firedAt,
		resolvedAt,
	};
}

export function byUrgency(a: AlertView, b: AlertView): number {
	const rank = ({ state, severity }: AlertView) => (state === "firing" ? SEVERITIES.indexOf(severity) : -1);
	return rank(b) - rank(a) || Date.parse(b.resolvedAt ?? b.firedAt) - Date.parse(a.resolvedAt ?? a.firedAt);
}
