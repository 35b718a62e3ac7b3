/** Limits the ended jobs that each member keeps open on this node. */
import type { PeerId } from "../../crypto/primitives/identity.ts";

export const MAX_LEASES_PER_PEER = 16;

export class PeerLeases {
	readonly #durationMs: number;
	/** By member and job: when the lease ends, on the monotonic clock. */
	readonly #endsMs = new Map<PeerId, Map<string, number>>();

	constructor(durationMs: number) {
		this.#durationMs = durationMs;
	}

	/** Grants or renews a lease. @returns false if the member is at its limit */
	take(peer: PeerId, jobId: string, nowMs: number): boolean {
		const own = this.#endsMs.get(peer) ?? new Map<string, number>();
		for (const [leased, endMs] of own) if (endMs <= nowMs) own.delete(leased);
		if (!own.has(jobId) && own.size >= MAX_LEASES_PER_PEER) return false;

		this.#endsMs.set(peer, own.set(jobId, nowMs + this.#durationMs));
		return true;
	}
}
