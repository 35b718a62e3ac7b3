/** How many peers a relay links, and the stream limits that this needs at both ends. */

import type { CircuitRelayTransportComponents } from "@libp2p/circuit-relay-v2";
import type { Connection } from "@libp2p/interface";
import type { PeerId } from "#crypto/primitives/identity.ts";

/** The peers that one relay serves, whether it runs alone or in a member's node. */
export const RELAY_PEERS = 256;

/**
 * The streams of the hop protocol between one peer and its relay. A circuit holds one while it lasts, and a request
 * for a reservation needs another. libp2p's defaults are 32 inbound and 64 outbound.
 */
export const HOP_STREAMS = RELAY_PEERS + 8;

type Connections = CircuitRelayTransportComponents["connectionManager"];

/** Returns the connection that carries the link to a peer, if there is a link. */
export type LinkedConnection = (peer: PeerId) => Connection | undefined;

/** Circuits use a peer's first connection. That should be the link's, which a heartbeat shows to be alive. */
export function withLinksFirst(connections: Connections, linkedConnection: LinkedConnection): Connections {
	const getConnections: Connections["getConnections"] = (peer) => {
		const linked = peer && linkedConnection(peer.toString());
		const others = connections.getConnections(peer).filter((connection) => connection !== linked);
		return linked ? [linked, ...others] : others;
	};
	const openConnection: Connections["openConnection"] = (peer, options) =>
		connections.openConnection(peer, options);
	return Object.create(connections, {
		getConnections: { value: getConnections },
		openConnection: { value: openConnection },
	});
}

/**
 * Returns the connections as the relay transport should see them, with room for {@link HOP_STREAMS}. It has no option
 * for this limit, and registering a handler, which would set it, would advertise this node as a relay.
 */
export function withRoomForCircuits(connections: Connections): Connections {
	const widened = (connection: Connection): Connection => {
		const newStream: Connection["newStream"] = (protocols, options) =>
			connection.newStream(protocols, { ...options, maxOutboundStreams: HOP_STREAMS });
		return Object.create(connection, { newStream: { value: newStream } });
	};
	const getConnections: Connections["getConnections"] = (peer) =>
		connections.getConnections(peer).map(widened);
	const openConnection: Connections["openConnection"] = (peer, options) =>
		connections.openConnection(peer, options).then(widened);
	return Object.create(connections, {
		getConnections: { value: getConnections },
		openConnection: { value: openConnection },
	});
}
