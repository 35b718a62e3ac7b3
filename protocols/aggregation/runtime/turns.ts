/**
 * Limits the outstanding requests of a phase. The requests to a thousand members can add up to hundreds of
 * megabytes, which the coordinator would otherwise hold in memory together.
 */
import type { PeerId } from "../../contract.ts";
import { transferTimeMs } from "./vectorTime.ts";

/** The number of members that may be awaited at a time, however large their requests are. */
const AT_ONCE = 64;
/** On a ring, further members are asked while the outstanding requests are smaller than this, as each turn costs a round trip. */
const BYTES_AT_ONCE = 32 * 2 ** 20;

/** Sends a request, and returns its size in bytes. */
export type Ask = (peer: PeerId, again: boolean) => number;

/** How long a request on a ring may wait on the link behind those beyond the first 64. */
export const QUEUE_MS = transferTimeMs(BYTES_AT_ONCE);

export class Turns {
	/** The size of each member's request, starting with the member that was asked longest ago. */
	readonly #askedBytes = new Map<PeerId, number>();
	#allowed = AT_ONCE;
	/** The number of members that had replied at the last retransmission. */
	#replied = 0;
	readonly #mayQueue: boolean;

	/** @param mayQueue whether small requests go to further members at once, which lengthens a phase by {@link QUEUE_MS} */
	constructor(mayQueue: boolean) {
		this.#mayQueue = mayQueue;
	}

	/** Asks further members among those that have not replied, as far as the limits allow. */
	askNext(missing: readonly PeerId[], ask: Ask): void {
		const waiting: PeerId[] = [];
		let bytes = 0;
		for (const peer of missing) {
			const askedBytes = this.#askedBytes.get(peer);
			if (askedBytes === undefined) waiting.push(peer);
			else bytes += askedBytes;
		}
		let unanswered = missing.length - waiting.length;
		for (const peer of waiting) {
			if (unanswered++ >= this.#allowed && (!this.#mayQueue || bytes >= BYTES_AT_ONCE)) return;
			bytes += this.#ask(peer, false, ask);
		}
	}

	/**
	 * Asks silent members again, plus new ones so that they do not block the rest. While replies keep arriving,
	 * most requests are only queued, so just the oldest are repeated.
	 */
	askAgain(missing: readonly PeerId[], ask: Ask): void {
		const isMissing = new Set(missing);
		const silent = [...this.#askedBytes.keys()].filter((peer) => isMissing.has(peer));
		const replied = this.#askedBytes.size - silent.length;
		const repeated = this.#mayQueue && replied > this.#replied ? silent.slice(0, AT_ONCE) : silent;
		this.#replied = replied;
		this.#allowed = Math.max(this.#allowed, silent.length + AT_ONCE);
		for (const peer of repeated) this.#ask(peer, true, ask);
		this.askNext(missing, (peer) => ask(peer, true));
	}

	/** Whether some of the missing members have not been asked yet. */
	isOpen(missing: readonly PeerId[]): boolean {
		return missing.some((peer) => !this.#askedBytes.has(peer));
	}

	#ask(peer: PeerId, again: boolean, ask: Ask): number {
		// A member that replies unasked gets no first request. It takes a whole place, as its retransmission may be large.
		const bytes = ask(peer, again) || BYTES_AT_ONCE / AT_ONCE;
		this.#askedBytes.delete(peer);
		this.#askedBytes.set(peer, bytes);
		return bytes;
	}
}
