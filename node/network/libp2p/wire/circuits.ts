/** Addresses of relays (`…/p2p/RELAY`) and of peers behind them (`…/p2p/RELAY/p2p-circuit/p2p/PEER`). */
import type { PeerId } from "#crypto/primitives/identity.ts";

const CIRCUIT = "/p2p-circuit";

export function isRelayed(address: string): boolean {
	return address.includes(CIRCUIT);
}

/** Returns the address of `peer` behind a relay. */
export function circuitTo(relayAddress: string, peer: PeerId): string {
	return `${relayAddress}${CIRCUIT}/p2p/${peer}`;
}

/** Returns the id at the end of a relay's address, or in the middle of a relayed one. */
export function relayIdOf(address: string): PeerId | undefined {
	return /\/p2p\/(\w+)$/.exec(address.split(CIRCUIT)[0] ?? "")?.[1];
}

/** Returns the relay that hands over a connection with this remote address, or undefined for a direct one. */
export function lastRelayOf(address: string): PeerId | undefined {
	return /\/p2p\/(\w+)\/p2p-circuit(?:\/p2p\/\w+)?$/.exec(address)?.[1];
}

/** Returns the address of `peer` behind a linked member. It has no host, so it is never dialed in any other way. */
export function detourTo(carrier: PeerId, peer: PeerId): string {
	return circuitTo(`/p2p/${carrier}`, peer);
}

export function isDetour(address: string): boolean {
	return address.startsWith("/p2p/") && isRelayed(address);
}

/** Returns the addresses of the relays that these addresses go through. Direct addresses contribute none. */
export function relaysIn(addresses: readonly string[]): string[] {
	const relays = addresses.filter(isRelayed).map((address) => address.slice(0, address.indexOf(CIRCUIT)));
	return [...new Set(relays)].filter((address) => relayIdOf(address) !== undefined);
}

/** Groups relays' addresses by relay, in order. This node is left out, because members may share one configuration. */
export function byRelay(addresses: readonly string[], self: PeerId): Map<PeerId, string[]> {
	const groups = new Map<PeerId, string[]>();
	for (const address of new Set(addresses)) {
		const relay = relayIdOf(address);
		if (relay !== undefined && relay !== self) groups.set(relay, [...(groups.get(relay) ?? []), address]);
	}
	return groups;
}
