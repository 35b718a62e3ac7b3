/**
 * Limits the number of outstanding requests. The sharing phase of a thousand members sends hundreds of
 * megabytes, which the coordinator would otherwise hold in memory together.
 */
import type { PeerId } from "../../contract.ts";

/** The number of members awaited at a time. */
const AT_ONCE = 64;

export class Turns {
	readonly #asked = new Set<PeerId>();
	#allowed = AT_ONCE;

	/** Returns the members to ask next, among those that have not replied. */
	next(missing: readonly PeerId[]): PeerId[] {
		let unanswered = 0;
		for (const peer of missing) if (this.#asked.has(peer)) unanswered++;
		const chosen: PeerId[] = [];
		for (const peer of missing) {
			if (unanswered >= this.#allowed) break;
			if (this.#asked.has(peer)) continue;
			this.#asked.add(peer);
			chosen.push(peer);
			unanswered++;
		}
		return chosen;
	}

	/** Returns the members to ask again, plus new ones so that silent members do not block the rest. */
	again(missing: readonly PeerId[]): PeerId[] {
		const silent = missing.filter((peer) => this.#asked.has(peer));
		this.#allowed = Math.max(this.#allowed, silent.length + AT_ONCE);
		return [...silent, ...this.next(missing)];
	}

	/** Whether some of the missing members have not been asked yet. */
	isOpen(missing: readonly PeerId[]): boolean {
		return missing.some((peer) => !this.#asked.has(peer));
	}
}
