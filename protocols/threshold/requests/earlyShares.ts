/** Buffers beacon shares that arrive before this node requests the value. They are verified when it does. */

import { BoundedMap } from "#crypto/boundedMap.ts";
import { toHex } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { MessageOf } from "./messages.ts";

/**
 * The number of shares kept per holder, about one per running job. The oldest is evicted first, and can still
 * be requested.
 */
export const KEPT_PARTS = 32;

export class EarlyShares {
	/** Shares keyed by holder, then by the value's id in hex. */
	readonly #parts = new Map<PeerId, Map<string, MessageOf<"answer">>>();

	keep(holder: PeerId, part: MessageOf<"answer">): void {
		this.#parts.getOrInsert(holder, new BoundedMap(KEPT_PARTS)).set(toHex(part.id), part);
	}

	/** Removes and returns the shares of one value. */
	take(id: string): { readonly holder: PeerId; readonly part: MessageOf<"answer"> }[] {
		return [...this.#parts].flatMap(([holder, parts]) => {
			const part = parts.get(id);
			parts.delete(id);
			return part === undefined ? [] : [{ holder, part }];
		});
	}
}
