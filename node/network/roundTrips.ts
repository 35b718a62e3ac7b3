/** Timeouts of short requests that must also succeed on a slow or congested link. */
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Network } from "./port.ts";

/** A peer can inflate its round trip by answering heartbeats late. */
const MAX_ALLOWANCE_MS = 20_000;

/** Returns a timeout in ms: `answerMs` for the peer's work, plus twice the link's last measured round trip. */
export function allowForRoundTrip(network: Pick<Network, "peers">, peer: PeerId, answerMs: number): number {
	const rttMs = network.peers().find((state) => state.peer === peer)?.rttMs ?? 0;
	return answerMs + Math.min(MAX_ALLOWANCE_MS, Math.ceil(2 * rttMs));
}
