/**
 * The node's alerts. Causes (causes/) become durable alerts (alertStore.ts), which each route's outbox sends
 * (outbox.ts, routes/). Sources and routes run concurrently, so a slow one does not delay the others.
 */

import { setTimeout as delay } from "node:timers/promises";
import type { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import type { AlertService, alertList, RouteView, testResult } from "../../api/operations/alerts.ts";
import { RESTART_THE_NODE } from "../../api/restartText.ts";
import type { Route } from "../../config/alerts.ts";
import type { IntegrationParts } from "../integration.ts";
import { type Alert, byUrgency, viewOf } from "./alert.ts";
import { AlertStore } from "./alertStore.ts";
import { nameOf, SOURCES } from "./causes/conditions.ts";
import { type Condition, ConditionWatch } from "./causes/conditionWatch.ts";
import { EventWatch } from "./causes/events.ts";
import { Poll, type PollOptions } from "./causes/poll.ts";
import { Outbox } from "./outbox.ts";
import { transportOf } from "./routes/transports.ts";

/** The longest that listing alerts waits for a source, such as the first assessment of a long log. */
const LONGEST_WAIT_MS = 3000;
const FAILING_MS = 600_000;
const EAGER = { busyMs: 0, idleMs: 600_000 };

type AlertParts = IntegrationParts & Pick<PollOptions, "activity">;

export class Alerts implements AlertService {
	readonly #parts: AlertParts;
	readonly #store: AlertStore;
	readonly #outboxes: Outbox[] = [];
	readonly #polls: Poll[] = [];
	readonly #eventPoll: Poll;
	/** The sources whose last reading failed. */
	readonly #unread = new Set<string>();

	static async open(routes: readonly Route[], parts: AlertParts): Promise<Alerts> {
		const alerts = new AlertStore(parts.store, routes, (alert) => opened.#tell(alert));
		await alerts.load();
		const opened: Alerts = new Alerts(alerts, parts);
		const sender = await parts.rpcAs("auditor").call("node.status", {});
		for (const route of routes)
			opened.#outboxes.push(
				new Outbox({ ...parts, route, alerts, sender, transport: await transportOf(route) }),
			);
		return opened;
	}

	private constructor(store: AlertStore, parts: AlertParts) {
		this.#parts = parts;
		this.#store = store;
		const rpc = parts.rpcAs("auditor");
		const events = new EventWatch(parts, this.#store);
		this.#eventPoll = this.#poll("log", EAGER, async () => {
			await events.catchUp((cause) => nameOf(rpc, cause));
			for (const { id: alert, rule } of await this.#store.prune())
				parts.log.warn({ alert, rule }, "forgot an alert that a removed route never received");
			return Infinity;
		});
		const sources: typeof SOURCES = {
			...SOURCES,
			routes: { ...EAGER, read: async () => this.#failingRoutes() },
			sources: { ...EAGER, warmUpMs: 2 * 60_000, read: async () => this.#failingSources() },
		};
		for (const [name, { read, warmUpMs, ...pace }] of Object.entries(sources)) {
			const watch = new ConditionWatch(name, this.#store, warmUpMs);
			this.#poll(name, pace, () => watch.update((firing) => read(rpc, firing)));
		}
	}

	/** Starts the reads and deliveries that are due. */
	tick(): void {
		for (const poll of this.#polls) void poll.run(false);
		for (const outbox of this.#outboxes) void outbox.flush();
	}

	/** Resolves when nothing is being read or sent. */
	async settled(): Promise<void> {
		await Promise.all(this.#polls.map((poll) => poll.settled()));
		await Promise.all(this.#outboxes.map((outbox) => outbox.flush()));
	}

	async list(withResolved: boolean): Promise<z.input<typeof alertList>> {
		const read = Promise.all(this.#polls.map((poll) => poll.run(true)));
		await Promise.race([read, delay(LONGEST_WAIT_MS, undefined, { ref: false })]);
		return {
			alerts: (withResolved ? this.#store.all() : this.#store.firing()).map(viewOf).sort(byUrgency),
			routes: this.routes(),
		};
	}

	routes(): RouteView[] {
		return [...this.#outboxes.map((outbox) => outbox.view()), ...this.#removedRoutes()];
	}

	/** @throws AlthingError `alert.not_found`, `alert.still_holds` */
	async resolve(id: string, actor: string): Promise<void> {
		const alert = this.#store.firing().find((one) => one.id === id);
		if (alert === undefined)
			throw new AlthingError("alert.not_found", "No alert with this ID is firing. See `althing alert list`.");
		const { resolvable, remedy, rule } = viewOf(alert);
		if (!resolvable)
			throw new AlthingError(
				"alert.still_holds",
				`This alert resolves automatically when its cause is gone. ${remedy}`,
			);
		await this.#parts.store.audit.append({ type: "alert.resolved", actor, facts: { alert: id, rule } });
		await this.#eventPoll.run(true);
	}

	/** @throws AlthingError `alert.route_not_found` */
	async test(route: string | undefined, actor: string): Promise<z.input<typeof testResult>> {
		return { routes: await Promise.all(this.#named(route).map((outbox) => outbox.test(actor))) };
	}

	/** @throws AlthingError `alert.route_not_found` */
	async retry(route: string | undefined): Promise<{ waiting: number }> {
		let waiting = 0;
		for (const outbox of this.#named(route)) {
			waiting += await outbox.retry();
			void outbox.flush();
		}
		return { waiting };
	}

	#poll(source: string, pace: typeof EAGER, read: PollOptions["read"]): Poll {
		const { activity, signal, log } = this.#parts;
		const onError = (error: unknown) => {
			if (signal.aborted) return;
			this.#unread.add(source);
			log.warn({ err: error, source }, "a source of alerts could not be read");
		};
		const noted = async () => {
			const nextMs = await read();
			this.#unread.delete(source);
			return nextMs;
		};
		const poll = new Poll({ ...pace, activity, read: noted, onError });
		this.#polls.push(poll);
		return poll;
	}

	/** Publishes only the ID, because roles that may not list alerts also read the event stream. */
	#tell(alert: Alert): void {
		const { id, rule, state } = viewOf(alert);
		this.#parts.log.info({ alert: id, rule }, `an alert is ${state}`);
		this.#parts.publish({ type: `alert.${state}`, data: { alert: id } });
		for (const outbox of this.#outboxes) void outbox.flush();
	}

	#named(route: string | undefined): Outbox[] {
		const found = this.#outboxes.filter(({ name }) => route === undefined || name === route);
		if (found.length > 0) return found;
		const names = this.#outboxes.map(({ name }) => name).join(", ");
		throw new AlthingError(
			"alert.route_not_found",
			names === ""
				? `No alert route is configured. Add one under alerts.routes in node.yaml (docs/how-to/integrations.md), and ${RESTART_THE_NODE}.`
				: `There is no such alert route. Configured routes: ${names}.`,
		);
	}

	#failingSources(): Condition[] {
		return Array.from(this.#unread, (key) => ({
			rule: "monitor.failing",
			key,
			subject: key,
			forMs: FAILING_MS,
		}));
	}

	#failingRoutes(): Condition[] {
		return this.#outboxes
			.map((outbox) => outbox.view())
			.filter(({ waiting, lastError }) => waiting > 0 || lastError !== undefined)
			.map(({ name }) => ({
				rule: "route.failing",
				key: name,
				subject: name,
				labels: { route: name },
				forMs: FAILING_MS,
			}));
	}

	#removedRoutes(): RouteView[] {
		const stranded = this.#store
			.all()
			.flatMap(({ deliveries }) => deliveries)
			.filter(({ route, owed }) => owed.length > 0 && !this.#outboxes.some(({ name }) => name === route));
		return [...Map.groupBy(stranded, ({ route }) => route)].map(([name, deliveries]) => ({
			name,
			kind: "removed",
			destination: "",
			waiting: 0,
			undeliverable: deliveries.flatMap(({ owed }) => owed).length,
			lastError:
				"This route was removed from node.yaml. Add a route with the same name to deliver its pending notifications.",
		}));
	}
}
