/** Stores alerts in memory and in the journal. A change becomes visible only after it is durable. */

import { randomBytes } from "node:crypto";
import { DAY_MS } from "#src/compliance/evidence/evidence.ts";
import { oneAtATime } from "../../api/oneAtATime.ts";
import { type Route, takes } from "../../config/alerts.ts";
import type { Collection } from "../../store/collection.ts";
import { defineCollection } from "../../store/collection.ts";
import type { IntegrationParts } from "../integration.ts";
import { type Alert, alertSchema, type Cause, type Delivery } from "./alert.ts";

const ALERTS = defineCollection("alerts", alertSchema, "keep");

const KEPT_MS = 30 * DAY_MS;
const MAX_KEPT = 1000;

/** Returns a random ID. One derived from the cause would leak the subject's name. */
export function newAlertId(): string {
	return randomBytes(6).toString("hex");
}

export class AlertStore {
	readonly #collection: Collection<Alert>;
	readonly #routes: readonly Route[];
	readonly #onState: (alert: Alert) => void;
	readonly #alerts = new Map<string, Alert>();
	readonly #queue = oneAtATime();

	/** @param onState called whenever an alert fires or resolves */
	constructor(store: IntegrationParts["store"], routes: readonly Route[], onState: (alert: Alert) => void) {
		this.#collection = store.collection(ALERTS);
		this.#routes = routes;
		this.#onState = onState;
	}

	/** Loads the stored alerts, and queues those that are firing for any new route. */
	async load(): Promise<void> {
		const stored = await this.#collection.list();
		stored.sort((a, b) => Date.parse(a.firedAt) - Date.parse(b.firedAt));
		for (const alert of stored) this.#alerts.set(alert.id, alert);
		for (const alert of this.firing()) {
			const routed = this.#routed(alert);
			if (routed.deliveries.length > alert.deliveries.length) await this.#put(routed);
		}
	}

	/** Oldest first. */
	all(): Alert[] {
		return [...this.#alerts.values()];
	}

	firing(): Alert[] {
		return this.all().filter(({ resolvedAt }) => resolvedAt === undefined);
	}

	/** Returns a route's deliveries, pending or complete, oldest alert first. */
	deliveriesTo(route: string): (Delivery & { alert: Alert })[] {
		return this.all().flatMap((alert) =>
			alert.deliveries.filter((one) => one.route === route).map((one) => ({ ...one, alert })),
		);
	}

	async fire(source: string, cause: Cause, firedAt = new Date().toISOString()): Promise<void> {
		const alert = this.#routed({ ...cause, id: newAlertId(), source, firedAt, deliveries: [] });
		await this.#put(alert);
		this.#onState(alert);
	}

	resolve(id: string): Promise<void> {
		return this.#inTurn(id, async (alert) => {
			if (alert.resolvedAt !== undefined) return;
			// The clock may have been set back, and receivers refuse an end before the start.
			const resolvedAt = new Date(Math.max(Date.now(), Date.parse(alert.firedAt))).toISOString();
			const deliveries = alert.deliveries
				.filter((delivery) => delivery.owed.length > 0 || this.#isConfigured(delivery))
				.map(
					(delivery): Delivery => ({ ...delivery, owed: [...delivery.owed, "resolved"], since: resolvedAt }),
				);
			const resolved = { ...alert, resolvedAt, deliveries };
			await this.#put(resolved);
			this.#onState(resolved);
		});
	}

	changeDelivery(id: string, route: string, change: (delivery: Delivery) => Delivery): Promise<void> {
		return this.#inTurn(id, (alert) =>
			this.#put({
				...alert,
				deliveries: alert.deliveries.map((one) => (one.route === route ? change(one) : one)),
			}),
		);
	}

	/**
	 * Deletes old resolved alerts, except those with pending deliveries to a configured route.
	 * @returns those that were still owed to a removed route
	 */
	async prune(): Promise<Alert[]> {
		const isOwed = (delivery: Delivery) => delivery.owed.length > 0 && this.#isConfigured(delivery);
		const settled = this.all()
			.filter(({ deliveries }) => !deliveries.some(isOwed))
			.flatMap(({ id, resolvedAt }) => (resolvedAt ? { id, ageMs: Date.now() - Date.parse(resolvedAt) } : []))
			.sort((a, b) => a.ageMs - b.ageMs);
		const old = settled
			.filter(({ ageMs }, rank) => rank >= MAX_KEPT || ageMs > KEPT_MS)
			.map(({ id }) => this.#alerts.get(id)!);
		for (const { id } of old) {
			await this.#collection.delete(id);
			this.#alerts.delete(id);
		}
		return old.filter(({ deliveries }) => deliveries.some(({ owed }) => owed.length > 0));
	}

	#isConfigured({ route }: Delivery): boolean {
		return this.#routes.some(({ name }) => name === route);
	}

	#routed(alert: Alert): Alert {
		const since = new Date().toISOString();
		const added = this.#routes
			.filter((route) => takes(route, alert.rule) && route.name !== alert.labels?.route)
			.filter(({ name }) => !alert.deliveries.some(({ route }) => route === name))
			.map(({ name }): Delivery => ({ route: name, owed: ["firing"], since }));
		return { ...alert, deliveries: [...alert.deliveries, ...added] };
	}

	async #put(alert: Alert): Promise<void> {
		await this.#collection.put(alert.id, alert);
		this.#alerts.set(alert.id, alert);
	}

	/** Serializes changes, because several routes update the same alert concurrently. */
	#inTurn(id: string, change: (alert: Alert) => Promise<void>): Promise<void> {
		return this.#queue(() => {
			const alert = this.#alerts.get(id);
			return alert && change(alert);
		});
	}
}
