/**
 * Event alerts, derived from the audit log. The read position is stored after the alerts that precede it, so
 * a crash can cause an entry to be read twice but never skipped.
 */
import { z } from "zod";
import { hasCode } from "#crypto/error.ts";
import { RULES, type Rule } from "#node/api/operations/alertRules.ts";
import { TILE_ENTRIES } from "#node/store/auditLog/tiles.ts";
import type { Collection } from "#node/store/collection.ts";
import { defineCollection } from "#node/store/collection.ts";
import type { Entry, EntryType } from "#src/audit/entry.ts";
import { DAY_MS } from "#src/compliance/evidence/evidence.ts";
import type { IntegrationParts } from "../../integration.ts";
import { type Cause, fingerprintOf } from "../alert.ts";
import type { AlertStore } from "../alertStore.ts";

const SOURCE = "log";
/** The maximum number of entries without an alert that may be reread at startup. */
const MAX_READ_AGAIN = 4096;
const positionSchema = z.object({ next: z.int() });
const ALERT_POSITIONS = defineCollection("alert-positions", positionSchema, "keep");

const about = (rule: Rule, peer: string): Cause => ({ rule, key: peer, labels: { peer } });

const CAUSES: { readonly [Type in EntryType]?: (entry: Entry<Type>) => Cause | false } = {
	"budget.refused": ({ dataset = "" }) => ({ rule: "budget.refused", key: dataset, subject: dataset }),
	"job.ended": ({ job = "", facts }) =>
		facts.state === "failed" && { rule: "job.failed", key: job, labels: { job } },
	"log.alarm": ({ facts }) => about("log.equivocation", facts.peer),
	"messages.disputed": ({ facts }) => about("messages.disputed", facts.peer),
	"node.started": ({ facts }) => facts.afterCrash && { rule: "node.crashed", key: "" },
	"observed.attack": ({ dataset = "", facts }) =>
		facts.violated && { rule: "privacy.violated", key: dataset, subject: dataset },
	"observed.connections": ({ facts }) =>
		facts.encryption.some((protocol) => protocol !== "/noise") && { rule: "network.unencrypted", key: "" },
	"peer.blamed": ({ facts }) => facts.proven && about("member.fault", facts.peer),
	"store.damaged": ({ facts }) => ({ rule: "store.damaged", key: facts.part, subject: facts.part }),
};
const TYPES = [...Object.keys(CAUSES), "compliance.reviewed", "alert.resolved"] as EntryType[];

export class EventWatch {
	readonly #parts: Pick<IntegrationParts, "store" | "signal">;
	readonly #alerts: AlertStore;
	readonly #positions: Collection<z.output<typeof positionSchema>>;
	#position: { next: number; stored: number; hasBegun: boolean } | undefined;

	constructor(parts: Pick<IntegrationParts, "store" | "signal">, alerts: AlertStore) {
		this.#parts = parts;
		this.#alerts = alerts;
		this.#positions = parts.store.collection(ALERT_POSITIONS);
	}

	/**
	 * Must not be called concurrently.
	 * @param nameOf returns the name of the job or member that a cause concerns
	 */
	async catchUp(nameOf: (cause: Cause) => Promise<string | undefined>): Promise<void> {
		this.#position ??= await this.#storedPosition();
		const position = this.#position;
		const end = this.#parts.store.audit.size;
		while (position.next < end) {
			const to = Math.min(end, (Math.floor(position.next / TILE_ENTRIES) + 1) * TILE_ENTRIES);
			let hasCause = false;
			for (const entry of await this.#entries(position.next, to)) {
				// Ignore events from releases that had no alerts.
				position.hasBegun ||= entry.type === "node.started" && "alerts" in entry.facts.configuration;
				const cause = position.hasBegun && CAUSES[entry.type]?.(entry as never);
				if (cause) await this.#fire({ ...cause, subject: cause.subject ?? (await nameOf(cause)) }, entry);
				else await this.#resolveBy(entry);
				hasCause ||= Boolean(cause);
			}
			position.next = to;
			if (hasCause || (position.hasBegun && to - position.stored >= MAX_READ_AGAIN)) {
				await this.#positions.put(SOURCE, { next: to });
				position.stored = to;
			}
		}
		for (const { id, source, rule, firedAt } of this.#alerts.firing())
			if (
				source === SOURCE &&
				RULES[rule].severity !== "critical" &&
				Date.now() - Date.parse(firedAt) >= DAY_MS
			)
				await this.#alerts.resolve(id);
	}

	async #storedPosition() {
		const { next = 0 } = (await this.#positions.get(SOURCE)) ?? {};
		return { next, stored: next, hasBegun: next > 0 };
	}

	/** A damaged part of the log raises its own alert and must not suppress later alerts. */
	async #entries(from: number, to: number): Promise<Entry[]> {
		this.#parts.signal.throwIfAborted();
		try {
			return await Array.fromAsync(this.#parts.store.audit.entries({ from, to, types: TYPES }));
		} catch (error) {
			if (!hasCode(error, "store.corrupt")) throw error;
			// The damaged part may have recorded the first start with alerts.
			if (this.#position !== undefined) this.#position.hasBegun = true;
			const time = new Date().toISOString();
			return [{ type: "store.damaged", facts: { part: "audit log" }, index: from, time, salt: "" }];
		}
	}

	/** Repeats on the same day belong to the alert that was firing at the time. */
	async #fire(found: Cause, { index, time }: Entry): Promise<void> {
		const cause = { ...found, key: `${found.key}/${time.slice(0, 10)}`, entry: index };
		const isKnown = this.#alerts
			.all()
			.filter((alert) => fingerprintOf(alert) === fingerprintOf(cause))
			.some(({ entry = 0, resolvedAt }) => resolvedAt === undefined || entry >= index);
		if (!isKnown) await this.#alerts.fire(SOURCE, cause, time);
	}

	async #resolveBy({ type, facts }: Entry): Promise<void> {
		if (type === "alert.resolved") await this.#alerts.resolve(facts.alert);
		if (type !== "compliance.reviewed") return;
		for (const { id, entry = Infinity } of this.#alerts.firing())
			if (entry <= facts.through) await this.#alerts.resolve(id);
	}
}
