/**
 * Keeps the first messages of participants whose run opened a moment before this node's. They would be repeated after a
 * second, which is as long as a whole fit takes. Whatever exceeds the limits is left to that repetition.
 */
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Packet } from "../../network/port.ts";

export const EARLY_LIMITS = { messages: 256, messagesOfOne: 8, bodyBytes: 4096 };

type Message = readonly [from: PeerId, packet: Packet, channel: string];

export class EarlyMessages {
	#kept: Message[] | undefined = [];

	keep(from: PeerId, { body, blob }: Packet, channel: string): void {
		const kept = this.#kept;
		if (kept === undefined || kept.length >= EARLY_LIMITS.messages) return;
		if (blob !== undefined || body.length > EARLY_LIMITS.bodyBytes) return;
		if (kept.filter(([sender]) => sender === from).length >= EARLY_LIMITS.messagesOfOne) return;

		// The body may be a view of a much larger buffer.
		kept.push([from, { body: Uint8Array.from(body) }, channel]);
	}

	/** Returns the messages in their order, and keeps none from now on. */
	close(): readonly Message[] {
		const kept = this.#kept ?? [];
		this.#kept = undefined;
		return kept;
	}
}
