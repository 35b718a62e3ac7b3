/** The size limits of payloads, shared by both implementations of the network port. */
import type { PeerId } from "../../crypto/primitives/identity.ts";

interface Allowance {
	readonly name: string;
	readonly bytesOf: (peer: PeerId) => number;
}

export class PayloadLimits {
	/** What no allowance exceeds. */
	readonly largestBytes: number;
	readonly #ordinaryBytes: number;
	readonly #allowances = new Set<Allowance>();

	constructor({ maxBlobBytes, maxJobBlobBytes }: { maxBlobBytes: number; maxJobBlobBytes: number }) {
		this.#ordinaryBytes = maxBlobBytes;
		this.largestBytes = Math.max(maxBlobBytes, maxJobBlobBytes);
	}

	/** See `Network.allowPayloads`. @param name a channel or a method */
	allow(name: string, bytesOf: (peer: PeerId) => number): () => void {
		const allowance = { name, bytesOf };
		this.#allowances.add(allowance);
		return () => void this.#allowances.delete(allowance);
	}

	/** Returns the limit on a channel or method. An offer names neither, so without a name it returns the highest. */
	of(peer: PeerId, name?: string): number {
		let limitBytes = this.#ordinaryBytes;
		for (const allowance of this.#allowances)
			if (name === undefined || name === allowance.name)
				limitBytes = Math.max(limitBytes, allowance.bytesOf(peer));
		return Math.min(limitBytes, this.largestBytes);
	}
}
