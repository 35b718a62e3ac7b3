/** Limits how often a peer gets the same reply, so that short requests cannot draw long replies without bound. */
import type { PeerId } from "./contract.ts";

/** A peer needs one copy of a reply. The others replace those that it loses to a broken link or a restart. */
export const REPLY_COPIES = 4;
export const REPLY_PERIOD_MS = 5000;

export class ReplyQuota {
	readonly #copies: number;
	readonly #periodMs: number;
	/** The running periods by peer and item, oldest first. */
	readonly #periods = new Map<string, { readonly startMs: number; sent: number }>();

	constructor(copies = REPLY_COPIES, periodMs = REPLY_PERIOD_MS) {
		this.#copies = copies;
		this.#periodMs = periodMs;
	}

	/**
	 * Counts a reply. A period starts with its first reply, and refusals do not prolong it.
	 * @returns false if the reply must not be sent
	 */
	take(peer: PeerId, item: string | number, nowMs: number): boolean {
		for (const [key, { startMs }] of this.#periods) {
			if (nowMs - startMs < this.#periodMs) break;
			this.#periods.delete(key);
		}
		const key = `${peer} ${item}`;
		const period = this.#periods.getOrInsert(key, { startMs: nowMs, sent: 0 });
		return period.sent++ < this.#copies;
	}
}
