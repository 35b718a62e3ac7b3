/**
 * Delivers one route's notifications, at least once. Each route has its own outbox, so a slow route delays no
 * other.
 */
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError, codeOf, hasCode } from "#crypto/error.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { RouteView } from "../../api/operations/alerts.ts";
import { destinationOf, type Route } from "../../config/alerts.ts";
import type { IntegrationParts } from "../integration.ts";
import { EgressLog } from "../outbound/egressLog.ts";
import { retryAfterMsOf } from "../outbound/retryAfter.ts";
import type { Alert, Delivery } from "./alert.ts";
import { type AlertStore, newAlertId } from "./alertStore.ts";
import { idOf, notificationOf, type Sender } from "./notification.ts";
import type { Message, Transport } from "./routes/transport.ts";

const FIRST_BACKOFF_MS = 1000;
const LONGEST_BACKOFF_MS = 600_000;
const GIVE_UP_MS = 72 * 3_600_000;
const TRY_AGAIN_MS = 24 * 3_600_000;
const REMIND_EVERY_MS = 600_000;

interface OutboxParts extends Omit<IntegrationParts, "rpcAs"> {
	readonly route: Route;
	readonly transport: Transport;
	readonly alerts: AlertStore;
	readonly sender: Sender;
}

export class Outbox {
	readonly name: string;
	readonly #parts: OutboxParts;
	readonly #egress: EgressLog;
	/**
	 * When each alert last failed. Other alerts go first, so a message that is always rejected does not block
	 * them.
	 */
	readonly #failedMs = new Map<string, number>();
	#failures = 0;
	#lastError: string | undefined;
	#notBeforeMs = 0;
	#remindAtMs = 0;
	#tryAgainAtMs = 0;
	#sending: Promise<void> | undefined;

	constructor(parts: OutboxParts) {
		this.name = parts.route.name;
		this.#parts = parts;
		this.#egress = new EgressLog(parts.store.audit);
	}

	view(): RouteView {
		const { route, alerts } = this.#parts;
		const deliveries = alerts.deliveriesTo(this.name);
		const givenUp = deliveries.filter(({ undeliverable }) => undeliverable !== undefined);
		return {
			name: this.name,
			kind: route.kind,
			destination: destinationOf(route),
			waiting: this.#waiting().flatMap(({ owed }) => owed).length,
			undeliverable: givenUp.flatMap(({ owed }) => owed).length,
			lastDeliveredAt: deliveries
				.flatMap(({ deliveredAt }) => deliveredAt ?? [])
				.sort()
				.at(-1),
			lastError: this.#lastError ?? givenUp.at(-1)?.undeliverable,
		};
	}

	/** Sends due notifications until the route fails. Never rejects. */
	flush(): Promise<void> {
		this.#sending ??= this.#sendDue()
			.catch((error: unknown) => this.#failed(error))
			.finally(() => {
				this.#sending = undefined;
			});
		return this.#sending;
	}

	/**
	 * Requeues undeliverable notifications and resets the backoff.
	 * @returns the number of waiting notifications
	 */
	async retry(): Promise<number> {
		const { alerts } = this.#parts;
		const since = new Date().toISOString();
		for (const { alert } of alerts.deliveriesTo(this.name).filter(({ undeliverable }) => undeliverable))
			await alerts.changeDelivery(alert.id, this.name, ({ undeliverable: _, ...rest }) => ({
				...rest,
				since,
			}));
		this.#failures = 0;
		this.#notBeforeMs = 0;
		return this.view().waiting;
	}

	/**
	 * Sends one test notification, bypassing the route's filter and queue. The outcome is logged as compliance
	 * evidence.
	 */
	async test(actor: string): Promise<{ name: string; delivered: boolean; error?: string }> {
		const { route, transport, sender, store, signal } = this.#parts;
		const { name } = this;
		const alert = { id: newAlertId(), rule: "test", firedAt: new Date().toISOString() } as const;
		const notification = notificationOf(alert, "firing", sender);
		const message = await transport.message(notification);
		const error = await this.#send(message, "test", idOf(notification)).catch((cause: unknown) => cause);
		signal.throwIfAborted();
		const delivered = error === undefined;
		const facts = {
			route: name,
			destination: destinationOf(route),
			code: delivered ? undefined : codeOf(error),
		};
		await store.audit.append({ type: "alert.tested", actor, facts });
		if (!delivered) return { name, delivered, error: reasonOf(error) };
		this.#succeeded();
		return { name, delivered };
	}

	#waiting(): (Delivery & { alert: Alert })[] {
		const failedMs = ({ id }: Alert) => this.#failedMs.get(id) ?? -1;
		return this.#parts.alerts
			.deliveriesTo(this.name)
			.filter(({ owed, undeliverable }) => owed.length > 0 && undeliverable === undefined)
			.sort((a, b) => failedMs(a.alert) - failedMs(b.alert));
	}

	async #sendDue(): Promise<void> {
		if (performance.now() < this.#notBeforeMs) return;
		await this.#requeueDaily();
		for (let waiting = this.#waiting(); waiting.length > 0; waiting = this.#waiting())
			for (const delivery of waiting) await this.#deliver(delivery);
		await this.#remind();
	}

	/** Gives undeliverable notifications one more attempt after a start, and then daily, because outages end. */
	async #requeueDaily(): Promise<void> {
		const { alerts } = this.#parts;
		if (performance.now() < this.#tryAgainAtMs) return;
		this.#tryAgainAtMs = performance.now() + TRY_AGAIN_MS;
		for (const { alert, undeliverable, isRejected } of alerts.deliveriesTo(this.name))
			if (undeliverable !== undefined && !isRejected)
				await alerts.changeDelivery(alert.id, this.name, ({ undeliverable: _, ...rest }) => rest);
	}

	async #deliver({ alert, owed, since }: Delivery & { alert: Alert }): Promise<void> {
		const { alerts, transport, sender, signal } = this.#parts;
		for (const state of owed) {
			const notification = notificationOf(alert, state, sender);
			try {
				await this.#send(await transport.message(notification), "alert", idOf(notification));
			} catch (error) {
				signal.throwIfAborted();
				this.#failedMs.set(alert.id, performance.now());
				const isRejected = hasCode(error, "egress.rejected");
				if (isRejected || Date.now() - Date.parse(since) >= GIVE_UP_MS)
					await alerts.changeDelivery(alert.id, this.name, (now) => ({
						...now,
						undeliverable: reasonOf(error),
						isRejected,
					}));
				throw error;
			}
			const deliveredAt = new Date().toISOString();
			await alerts.changeDelivery(alert.id, this.name, (now) => ({
				...now,
				owed: now.owed.slice(1),
				deliveredAt,
			}));
			this.#failedMs.delete(alert.id);
			this.#succeeded();
		}
	}

	async #remind(): Promise<void> {
		const { alerts, transport, sender } = this.#parts;
		if (transport.reminder === undefined || performance.now() < this.#remindAtMs) return;
		const firing = alerts
			.deliveriesTo(this.name)
			.filter(({ alert, owed }) => alert.resolvedAt === undefined && owed.length === 0)
			.map(({ alert }) => notificationOf(alert, "firing", sender));
		if (firing.length > 0) {
			await this.#send(transport.reminder(firing), "reminder");
			this.#succeeded();
		}
		this.#remindAtMs = performance.now() + REMIND_EVERY_MS;
	}

	async #send(message: Message, content: string, reference?: string): Promise<void> {
		const { route, directory, connector, signal } = this.#parts;
		signal.throwIfAborted();
		const bytes = Buffer.from(message.body);
		await this.#egress.enter({
			type: "egress.sent",
			facts: {
				integration: route.kind,
				destination: destinationOf(route),
				content,
				reference,
				sizeBytes: bytes.length,
				sha256: toHex(sha256(bytes)),
			},
		});
		await message.send({ directory, connector, signal });
	}

	#succeeded(): void {
		this.#failures = 0;
		this.#notBeforeMs = 0;
		this.#lastError = undefined;
		this.#parts.publish({ type: "alert.delivery", data: { route: this.name, delivered: true } });
	}

	#failed(error: unknown): void {
		const { signal, log, publish } = this.#parts;
		if (signal.aborted) return;
		const backoffMs = Math.min(LONGEST_BACKOFF_MS, FIRST_BACKOFF_MS * 2 ** this.#failures);
		this.#notBeforeMs = performance.now() + Math.max(backoffMs, retryAfterMsOf(error));
		this.#failures += 1;
		if (this.#lastError !== reasonOf(error))
			log.warn({ err: error, route: this.name }, "an alert route is failing");
		this.#lastError = reasonOf(error);
		publish({ type: "alert.delivery", data: { route: this.name, delivered: false } });
	}
}

function reasonOf(error: unknown): string {
	return error instanceof AlthingError ? error.message : "The node failed to send the notification.";
}
