/** The libp2p configuration: transports, encryption, multiplexing, DHT and gossipsub. */

import { noise } from "@chainsafe/libp2p-noise";
import { yamux } from "@chainsafe/libp2p-yamux";
import { RELAY_V2_HOP_CODEC } from "@libp2p/circuit-relay-v2";
import { privateKeyFromRaw } from "@libp2p/crypto/keys";
import { gossipsub } from "@libp2p/gossipsub";
import { identify, identifyPush } from "@libp2p/identify";
import type { PrivateKey, StreamMuxerFactory } from "@libp2p/interface";
import { kadDHT, passthroughMapper } from "@libp2p/kad-dht";
import { peerIdFromPrivateKey } from "@libp2p/peer-id";
import { ping } from "@libp2p/ping";
import { prometheusMetrics } from "@libp2p/prometheus-metrics";
import { multiaddr } from "@multiformats/multiaddr";
import { createLibp2p, type Libp2pOptions } from "libp2p";
import { publicKeyOf, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { withBoundedBacklog } from "./backlog.ts";
import type { LinkFailures } from "./discovery/linkFailures.ts";
import type { Gate } from "./gate.ts";
import { announcementId, MAX_GOSSIP_BYTES } from "./gossip.ts";
import type { Node } from "./node.ts";
import type { NetworkLimits, NetworkOptions } from "./options.ts";
import type { Forwarding } from "./relays/forwarding.ts";
import type { Relays } from "./relays/relays.ts";
import { TCP_IDLE_MS, transport } from "./transports/transports.ts";
import type { FederationNames } from "./wire/names.ts";

const MiB = 1024 * 1024;
const GOSSIP_BEAT_SECONDS = 5;
const PREFIX = "althing";

/** Returns the protocols that non-members may use: those needed to search the DHT, and to ask for a circuit. */
export function openProtocols(names: FederationNames): string[] {
	return [
		`/${PREFIX}/id/1.0.0`,
		`/${PREFIX}/id/push/1.0.0`,
		`/${PREFIX}/ping/1.0.0`,
		names.kad,
		RELAY_V2_HOP_CODEC,
	];
}

export function privateKeyOf(identitySeed: Uint8Array): PrivateKey {
	// libp2p would take 40 ms to derive the public key in JavaScript.
	return privateKeyFromRaw(
		Uint8Array.of(...identitySeed, ...publicKeyOf(signingKeyFromSeed(identitySeed).peer)),
	);
}

export function pingService(): ReturnType<typeof ping> {
	return ping({ protocolPrefix: PREFIX });
}

export function multiplexer(): () => StreamMuxerFactory {
	const factory = yamux({
		// The initial window stays at its default: it is never advertised, so mixed
		// settings break links (peerbit #1100). Keep-alive feeds the window's growth.
		enableKeepAlive: true,
		// A link's own pings (link.ts) use one connection. A second one to the same peer may carry the gossip
		// streams, and if it idled out, mending them would cut the link and its transfers.
		keepAliveInterval: TCP_IDLE_MS / 2,
		streamOptions: {
			maxStreamWindowSize: 8 * MiB,
			// At least twice the window, or a paused stream is reset (measured at 8 MiB).
			maxReadBufferLength: 16 * MiB,
			// Unlimited by default.
			maxWriteBufferLength: 32 * MiB,
		},
	});
	return () => withBoundedBacklog(factory());
}

/** Builds the libp2p node without starting it. A comment explains each unusual value. */
export async function createNode(
	options: NetworkOptions,
	deps: {
		privateKey: PrivateKey;
		limits: NetworkLimits;
		names: FederationNames;
		gate: Gate;
		relays: Relays;
		forwarding?: Forwarding;
		failures?: LinkFailures;
		datastore?: Libp2pOptions["datastore"];
	},
): Promise<Node> {
	const { limits, names, relays, gate } = deps;
	const relay = options.relay ?? {};
	const relayServer = deps.forwarding?.service();
	const self = peerIdFromPrivateKey(deps.privateKey).toString();
	return (await createLibp2p({
		start: false,
		privateKey: deps.privateKey,
		...(deps.datastore === undefined ? {} : { datastore: deps.datastore }),
		addresses: {
			listen: [...options.listen],
			announce: [...(options.announce ?? [])],
			// libp2p would let `announce` replace the relayed addresses as well.
			announceFilter: (own) =>
				[...new Set([...own.map(String), ...relays.circuitsTo(self)])].map((text) => multiaddr(text)),
		},
		transports: [transport({ ...options, maxConnections: limits.maxConnections + 32 }), relays.transport()],
		// Noise only, with no plaintext fallback on any transport.
		connectionEncrypters: [noise({ prologueBytes: names.prologue })],
		streamMuxers: [multiplexer()],
		connectionGater: gate.connectionGater(),
		peerStore: {
			// libp2p counts from an address's first sighting, so any limit ends up parting members that restart together.
			// A peer's next connection replaces its addresses, and peerRecords.ts bounds what strangers can store.
			maxAddressAge: Number.POSITIVE_INFINITY,
			maxPeerAge: Number.POSITIVE_INFINITY,
		},
		// The monitor aborts busy links on the first late ping (js-libp2p #3463, #3504; 2 of 2 transfers of 100
		// MB under load). Our heartbeat treats any byte as a sign of life.
		connectionMonitor: { enabled: false },
		connectionManager: {
			maxConnections: limits.maxConnections,
			// Default 5 per second and address: 7 of 12 simultaneous dials failed (measured).
			inboundConnectionThreshold: limits.inboundConnectionsPerSecond,
			// The default of 10 is global, so a few idle sockets would block all inbound connections.
			maxIncomingPendingConnections: 100,
			inboundUpgradeTimeout: 5_000,
			// dialing.ts sets each dial's own deadline.
			addressDialTimeout: limits.layeredDialMs,
			// See redial.ts (js-libp2p #3289).
			reconnectRetries: 0,
		},
		// Do not clear the registry, because it also holds the daemon's own metrics.
		...(options.metrics === undefined
			? {}
			: {
					metrics: prometheusMetrics({
						registry: options.metrics,
						collectDefaultMetrics: false,
						preserveExistingMetrics: true,
					}),
				}),
		services: {
			// First, so that every later service registers through it.
			gate: gate.service(),
			...(deps.failures && { failures: deps.failures.service() }),
			identify: identify({ protocolPrefix: PREFIX, maxMessageSize: 8192 }),
			// See selfUpdates.ts.
			identifyPush: identifyPush({ protocolPrefix: PREFIX, maxMessageSize: 8192, runOnSelfUpdate: false }),
			ping: pingService(),
			dht: kadDHT({
				protocol: names.kad,
				clientMode: false,
				// The default mapper drops private and loopback addresses, which leaves a LAN's DHT empty.
				peerInfoMapper: passthroughMapper,
				// Default 10/10: enough for 1,000 nodes at a third of the traffic.
				alpha: 3,
				disjointPaths: 1,
				// Every query waits for the initial self-query, one second by default. Discovery runs its own once
				// there are peers.
				initialQuerySelfInterval: 0,
			}),
			pubsub: gossipsub({
				globalSignaturePolicy: "StrictSign",
				allowPublishToZeroTopicPeers: true,
				ignoreDuplicatePublishError: true,
				// All members are connected, so publish to each one directly rather than through the mesh.
				floodPublish: true,
				// Each tag costs a write to the address book, and members are already tagged.
				tagMeshPeers: false,
				msgIdFn: announcementId,
				// The mesh only fills gaps, so it need not wake the node every second.
				heartbeatInterval: GOSSIP_BEAT_SECONDS * 1000,
				scoreParams: {
					decayInterval: GOSSIP_BEAT_SECONDS * 1000,
					behaviourPenaltyDecay: 0.2 ** GOSSIP_BEAT_SECONDS,
					// With the default weight, more than ten members behind one address, such as a relay, would silence
					// one another. The charter decides who may publish (gate.ts).
					IPColocationFactorWeight: 0,
				},
				// The outbound stream has no back-pressure ("TODO" in gossipsub/src/stream.ts).
				maxOutboundBufferSize: 4 * MiB,
				// A longer message closes the stream permanently, so allow twice an honest member's maximum
				// (gossip.ts).
				maxInboundDataLength: 2 * MAX_GOSSIP_BYTES,
				maxInboundStreams: 2,
				maxOutboundStreams: 2,
			}),
			...(relayServer && { relay: relayServer }),
			// Hole punching needs a listening socket.
			...((relay.use ?? []).length === 0 || options.listen.length === 0
				? {}
				: {
						autonat: (await import("@libp2p/autonat")).autoNAT({ protocolPrefix: PREFIX }),
						dcutr: (await import("@libp2p/dcutr")).dcutr(),
					}),
		},
	})) as unknown as Node;
}
