/** Condition alerts, which fire while a source reports their condition and resolve when it stops. */
import { type Cause, fingerprintOf } from "../alert.ts";
import type { AlertStore } from "../alertStore.ts";

export interface Condition extends Cause {
	/** How long the condition must hold before it fires. A restart resets the timer. */
	readonly forMs?: number;
}

export class ConditionWatch {
	readonly #source: string;
	readonly #alerts: AlertStore;
	/** When each pending condition will fire, on the monotonic clock. */
	#pending = new Map<string, number>();
	/** Ids of alerts from before the start whose condition has not been seen since. */
	readonly #unconfirmed: Set<string>;
	readonly #warmAtMs: number;

	/** @param warmUpMs how long after a start the source may miss a condition that still holds */
	constructor(source: string, alerts: AlertStore, warmUpMs = 0) {
		this.#unconfirmed = new Set(alerts.firing().map(({ id }) => id));
		this.#warmAtMs = performance.now() + warmUpMs;
		this.#source = source;
		this.#alerts = alerts;
	}

	/**
	 * A source that throws changes nothing.
	 * @returns when the next pending condition fires if it lasts, by the monotonic clock
	 */
	async update(read: (firing: readonly Cause[]) => Promise<Condition[]>): Promise<number> {
		const firing = this.#alerts.firing().filter(({ source }) => source === this.#source);
		const found = new Map((await read(firing)).map((condition) => [fingerprintOf(condition), condition]));
		if (performance.now() >= this.#warmAtMs) this.#unconfirmed.clear();
		for (const alert of firing) {
			if (found.delete(fingerprintOf(alert))) this.#unconfirmed.delete(alert.id);
			else if (!this.#unconfirmed.has(alert.id)) await this.#alerts.resolve(alert.id);
		}
		const pending = new Map<string, number>();
		const nowMs = performance.now();
		for (const [fingerprint, { forMs = 0, ...cause }] of found) {
			const dueMs = this.#pending.get(fingerprint) ?? nowMs + forMs;
			if (dueMs <= nowMs) await this.#alerts.fire(this.#source, cause);
			else pending.set(fingerprint, dueMs);
		}
		this.#pending = pending;
		return Math.min(...pending.values());
	}
}
