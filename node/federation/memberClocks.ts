/** Measures clock skew against the other members. */
import { decodeCanonical, encodeCanonical } from "../../crypto/encoding/cbor.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Network } from "../network/port.ts";

const METHOD = "clock";
const TIMEOUT_MS = 2000;

/** Lets members ask which time it is here. @returns stops that */
export function tellTime(network: Pick<Network, "onRequest">, nowMs: () => number): () => void {
	return network.onRequest(METHOD, async () => ({ body: encodeCanonical(nowMs()) }));
}

/** By how many ms each member's clock is ahead of this one, of those that answer; off by half the way there and back at most. */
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
				// Down, or of a release that does not tell: there are others to ask.
			}
		}),
	);
	return ahead;
}
