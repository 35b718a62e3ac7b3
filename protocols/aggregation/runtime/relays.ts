/**
 * Spreads a payload that every member needs, the masked sum or its secrets, through about √n members (AGG-16).
 * Receivers verify the payload against the proposal, so a faulty relay only delays them.
 */
import { packedSize } from "#crypto/masking/ringPacking.ts";
import type { PeerId } from "../../contract.ts";
import type { Context } from "./context.ts";
import { transferTimeMs } from "./vectorTime.ts";

export type Payload = "sum" | "opening";

/** The time for a relay's round trip and for its checks of the payload. */
const RELAY_REPLY_MS = 2000;
/** An opening has up to four hashes for each member. */
const OPENING_BYTES_PER_MEMBER = 128;

function countRelays({ members }: Context): number {
	return Math.ceil(Math.sqrt(members.length));
}

/** Returns how long a member waits for its relay: the time for the copies to all relays, and for one relay's copies. */
export function relayTimeMs(context: Context, payload: Payload): number {
	const { length, modulusBits } = context.config;
	const bytes =
		payload === "sum" ? packedSize(length, modulusBits) : OPENING_BYTES_PER_MEMBER * context.selected.length;
	return RELAY_REPLY_MS + transferTimeMs(2 * countRelays(context) * bytes);
}

export interface RelayPlan {
	/** All members, starting with those that get the payload itself. */
	readonly order: readonly PeerId[];
	/** The relay of every other member. */
	readonly relayOf: ReadonlyMap<PeerId, PeerId>;
}

/** @param replied members in the order of their last replies; the first are likely to have fast links */
export function planRelays(context: Context, replied: readonly PeerId[]): RelayPlan {
	const { members, self } = context;
	const relays = context
		.awaited(replied)
		.filter((peer) => context.relaysWith(peer))
		.slice(0, countRelays(context));
	if (relays.length === 0) return { order: members, relayOf: new Map() };

	const first = new Set([self, ...relays]);
	const served = members.filter((peer) => !first.has(peer) && context.relaysWith(peer));
	const relayOf = new Map(served.map((peer, i) => [peer, relays[i % relays.length] as PeerId]));
	return { order: [...new Set([...first, ...members])], relayOf };
}
