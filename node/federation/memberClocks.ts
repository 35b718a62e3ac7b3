/** Measures clock skew against the other members. */
import { decodeCanonical, encodeCanonical } from "../../crypto/encoding/cbor.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Network } from "../network/port.ts";

const METHOD = "clock";
const TIMEOUT_MS = 2000;

/**
 * Answers requests for this node's time. Candidates may ask too, because a wrong clock can keep them from joining.
 * @returns a function that unregisters the handler
 */
export function serveTime(network: Pick<Network, "onRequest">, nowMs: () => number): () => void {
	return network.onRequest(METHOD, async () => ({ body: encodeCanonical(nowMs()) }), { open: "candidates" });
}

/**
 * Returns how many milliseconds each responding member's clock is ahead of this one. The error is at most
 * half the round-trip time.
 */
export async function askTime(
	network: Pick<Network, "request" | "peers">,
	nowMs: () => number,
): Promise<ReadonlyMap<PeerId, number>> {
	const ahead = new Map<PeerId, number>();
	const connected = network.peers().filter((peer) => peer.connected);
	await Promise.all(
		connected.map(async ({ peer }) => {
			const askedMs = nowMs();
			try {
				const { body } = await network.request(
					peer,
					METHOD,
					{ body: new Uint8Array() },
					{ timeoutMs: TIMEOUT_MS },
				);
				const theirs = decodeCanonical(body);
				if (typeof theirs === "number" && Number.isFinite(theirs))
					ahead.set(peer, theirs - (askedMs + nowMs()) / 2);
			} catch {
				// The member is offline, or its release lacks this method.
			}
		}),
	);
	return ahead;
}

/**
 * Returns the median, or 0 for no offset. Of two middle values it takes the one nearer zero, so that one member's wrong
 * clock raises no alarm.
 */
export function findMedianOffset(offsets: readonly number[]): number {
	const sorted = offsets.toSorted((a, b) => a - b);
	const lower = sorted[Math.floor((sorted.length - 1) / 2)] ?? 0;
	const upper = sorted[Math.floor(sorted.length / 2)] ?? 0;
	return Math.abs(lower) <= Math.abs(upper) ? lower : upper;
}
