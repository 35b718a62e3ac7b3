/** Batches approved requests into one charter version. */

import { type Ticket, ticketKey } from "../charter/ticket.ts";
import { GATHER_EXPECTING_MS, GATHER_MS, GATHER_QUIET_MS, INVITED_MS } from "../constants.ts";

export class Gathering {
	#newsAtMs = Number.NEGATIVE_INFINITY;
	#beganAtMs: number | undefined;
	/** The times at which this node issued its latest tickets, by ticket key. */
	readonly #invited = new Map<string, number>();

	/** Notes that a request or an approval arrived, since more may follow. */
	news(nowMs: number): void {
		this.#newsAtMs = nowMs;
	}

	/** Notes that a ticket was issued, so a join request may follow. */
	invited(ticket: Ticket, nowMs: number): void {
		for (const [key, atMs] of this.#invited) if (nowMs - atMs > INVITED_MS) this.#invited.delete(key);
		this.#invited.set(ticketKey(ticket), nowMs);
	}

	/** The ticket was used. */
	arrived(ticket: Ticket): void {
		this.#invited.delete(ticketKey(ticket));
	}

	/**
	 * Returns the milliseconds to wait before proposing the approved requests.
	 * @param isIncomplete whether other requests still need approvals
	 */
	remainingMs(isIncomplete: boolean, nowMs: number): number {
		this.#beganAtMs ??= nowMs;
		const isExpecting =
			isIncomplete || [...this.#invited.values()].some((atMs) => nowMs - atMs <= INVITED_MS);
		const quietMs = isExpecting ? GATHER_EXPECTING_MS : GATHER_QUIET_MS;
		return Math.max(0, Math.min(this.#newsAtMs + quietMs, this.#beganAtMs + GATHER_MS) - nowMs);
	}

	/** Starts a new batch for the next version. */
	restart(): void {
		this.#beganAtMs = undefined;
	}
}
