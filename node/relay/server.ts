/**
 * A circuit relay v2 server for one federation. It is no member, and speaks only the relay protocol and ping.
 *
 * Its handshake has the federation's Noise prologue, so a peer that does not know the federation id cannot connect.
 * Members run a handshake of their own inside each circuit, and the relay forwards only their ciphertext.
 */

import { noise } from "@chainsafe/libp2p-noise";
import {
	type CircuitRelayService,
	circuitRelayServer,
	RELAY_V2_HOP_CODEC,
	RELAY_V2_STOP_CODEC,
} from "@libp2p/circuit-relay-v2";
import type { Connection, Stream } from "@libp2p/interface";
import { prometheusMetrics } from "@libp2p/prometheus-metrics";
import type { Multiaddr } from "@multiformats/multiaddr";
import { createLibp2p, type Libp2p } from "libp2p";
import { Gauge, type Registry } from "prom-client";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { multiplexer, pingService, privateKeyOf } from "../network/libp2p/config.ts";
import { listenError } from "../network/libp2p/discovery/addresses.ts";
import type { NetworkLog } from "../network/libp2p/options.ts";
import { HOP_STREAMS, RELAY_PEERS } from "../network/libp2p/relays/capacity.ts";
import { isUnused, transport } from "../network/libp2p/transports/transports.ts";
import { federationNames } from "../network/libp2p/wire/names.ts";
import type { ServerCertificate } from "../outbound/serverCertificate.ts";

const DEFAULT_LIMITS = {
	/** Connected peers. Each has one connection, and at most one reservation. */
	peers: RELAY_PEERS,
	/** Circuits that one peer has opened. */
	circuitsPerPeer: HOP_STREAMS,
	/** Memory for buffers, above which circuits with a lagging receiver are closed. */
	bufferBytes: 512 * 2 ** 20,
};
const BUFFER_CHECK_MS = 250;
const RESERVATION_MS = 2 * 3_600_000;

export interface RelayOptions {
	/** 32-byte Ed25519 seed. */
	readonly identitySeed: Uint8Array;
	readonly federationId: string;
	readonly listen: readonly string[];
	/** The addresses that members dial, if they differ from `listen`. */
	readonly announce?: readonly string[];
	readonly certificate?: ServerCertificate | undefined;
	/** If given, no other peer may connect. */
	readonly only?: readonly PeerId[] | undefined;
	readonly limits?: Partial<typeof DEFAULT_LIMITS>;
	readonly log: NetworkLog;
	readonly metrics?: Registry;
}

export interface RunningRelay {
	/** The addresses to give to members, including `/p2p/`. */
	readonly addresses: readonly string[];
	readonly node: RelayNode;
	stop(): Promise<void>;
}

type RelayNode = Libp2p<{ relay: CircuitRelayService }>;

/**
 * Starts a relay, and resolves when it listens.
 * @throws AlthingError `network.bad_federation`, `network.port_taken`, `network.cannot_listen`
 */
export async function startRelay(options: RelayOptions): Promise<RunningRelay> {
	const limits = { ...DEFAULT_LIMITS, ...options.limits };
	const node = await createRelayNode(options, limits);
	trackPeers(node, options.log);
	if (options.metrics !== undefined) declareMetrics(node, options.metrics);
	try {
		await node.start();
	} catch (error) {
		throw listenError(error, options.listen, { listen: "--listen", announce: "--announce" });
	}
	const timers = [
		setInterval(() => shedLaggards(node, limits.bufferBytes, options.log), BUFFER_CHECK_MS),
		// A reservation lasts as long as its connection. Peers renew by the wall clock, which may be wrong.
		setInterval(() => {
			for (const { signal } of node.services.relay.reservations.values()) signal.reset(RESERVATION_MS);
		}, RESERVATION_MS / 2),
	];
	return {
		addresses: node.getMultiaddrs().map(String),
		node,
		async stop() {
			for (const timer of timers) clearInterval(timer);
			// Before the protocols are withdrawn, so that no member concludes that this peer is not a relay.
			for (const connection of node.getConnections()) connection.abort(new Error("the relay stops"));
			await node.stop();
		},
	};
}

async function createRelayNode(options: RelayOptions, limits: typeof DEFAULT_LIMITS): Promise<RelayNode> {
	const { only, metrics: registry, log } = options;
	const { prologue } = federationNames(options.federationId, "");
	// Room for handshakes in progress, and for peers that replace their connection.
	const maxConnections = 2 * limits.peers + 100;
	const refusal = (peer: PeerId, from: Multiaddr): string | undefined => {
		if (only !== undefined && !only.includes(peer)) return "it is not listed in --only";
		const others = node.getConnections().filter(({ remotePeer }) => remotePeer.toString() !== peer);
		if (others.length < limits.peers) return undefined;
		// A peer with a reservation needs no stream, because it waits to be dialed.
		const { reservations } = node.services.relay;
		const idle = others.find((other) => isUnused(other) && !reservations.has(other.remotePeer));
		const evicted = idle ?? crowding(others, from);
		if (evicted === undefined) return "the relay is full";
		const facts = { peer: evicted.remotePeer.toString() };
		if (evicted === idle) log.info(facts, "dropped an idle peer to make room");
		else log.warn(facts, "dropped a peer whose address holds too many slots");
		evicted.abort(new Error("the relay is full"));
		return undefined;
	};
	const denies = (peer: Connection["remotePeer"], { remoteAddr }: { remoteAddr: Multiaddr }): boolean => {
		const reason = refusal(peer.toString(), remoteAddr);
		if (reason !== undefined) log.warn({ peer: peer.toString(), reason }, "refused a peer");
		return reason !== undefined;
	};
	const node: RelayNode = await createLibp2p({
		start: false,
		privateKey: privateKeyOf(options.identitySeed),
		addresses: { listen: [...options.listen], announce: [...(options.announce ?? [])] },
		transports: [transport({ certificate: options.certificate, maxConnections })],
		connectionEncrypters: [noise({ prologueBytes: prologue })],
		streamMuxers: [multiplexer()],
		connectionGater: {
			// Nothing that a peer sends can make the relay open a connection.
			denyDialPeer: () => true,
			denyDialMultiaddr: () => true,
			denyInboundEncryptedConnection: denies,
			// A peer can delay the step after encryption, and holds no slot meanwhile.
			denyInboundUpgradedConnection: denies,
		},
		// See ../network/libp2p/config.ts for these values.
		connectionMonitor: { enabled: false },
		connectionManager: {
			maxConnections,
			inboundConnectionThreshold: 100,
			maxIncomingPendingConnections: 100,
			inboundUpgradeTimeout: 5_000,
			reconnectRetries: 0,
		},
		...(registry === undefined
			? {}
			: { metrics: prometheusMetrics({ registry, preserveExistingMetrics: true }) }),
		services: {
			ping: pingService(),
			relay: circuitRelayServer({
				maxInboundHopStreams: limits.circuitsPerPeer,
				// The default limits of 128 KiB and 2 minutes are too small for a model update.
				reservations: {
					maxReservations: limits.peers,
					reservationTtl: RESERVATION_MS,
					applyDefaultLimit: false,
				},
			}),
		},
	});
	return node;
}

/**
 * Returns the connection that makes room in a full relay: the newest from an IP address that holds more than an eighth
 * of the slots, and more than the newcomer's address would. One machine thus cannot take every slot.
 */
function crowding(connections: readonly Connection[], newcomer: Multiaddr): Connection | undefined {
	const hostOf = (address: Multiaddr) => address.getComponents()[0]?.value;
	const byHost = Map.groupBy(connections, ({ remoteAddr }) => hostOf(remoteAddr));
	const [largest = []] = [...byHost.values()].sort((one, other) => other.length - one.length);
	const ownCount = (byHost.get(hostOf(newcomer))?.length ?? 0) + 1;
	return largest.length > Math.max(connections.length / 8, ownCount) ? largest.at(-1) : undefined;
}

function trackPeers(node: RelayNode, log: NetworkLog): void {
	node.addEventListener("connection:open", ({ detail: opened }) => {
		log.info({ peer: opened.remotePeer.toString(), address: opened.remoteAddr.toString() }, "peer connected");
		// Circuits use a peer's oldest connection, which a proxy may keep open after the peer has restarted.
		const isOlder = (connection: Connection): boolean => connection.id !== opened.id;
		for (const older of node.getConnections(opened.remotePeer).filter(isOlder))
			older.abort(new Error("replaced"));
	});
	node.addEventListener("peer:disconnect", ({ detail: peer }) => {
		log.info({ peer: peer.toString() }, "peer disconnected");
		// Otherwise, peers that come and go would use up the reservations and fill the address book.
		const { reservations } = node.services.relay;
		reservations.get(peer)?.signal.clear();
		reservations.delete(peer);
		node.peerStore.delete(peer).catch(() => {});
	});
}

function streamsOf(node: RelayNode, protocols: readonly string[]): Stream[] {
	const streams = node.getConnections().flatMap((connection) => connection.streams);
	return streams.filter(({ protocol }) => protocols.includes(protocol));
}

/**
 * libp2p's relay reads from a sender however slow the receiver is. Honest members limit what they have in flight, but
 * two dishonest peers could otherwise exhaust the memory. A member resumes a payload after its circuit was closed.
 */
function shedLaggards(node: RelayNode, bufferBytes: number, log: NetworkLog): void {
	const circuits = streamsOf(node, [RELAY_V2_HOP_CODEC, RELAY_V2_STOP_CODEC]);
	const lagging = circuits.filter((stream) => stream.writableNeedsDrain);
	if (lagging.length === 0 || process.memoryUsage().arrayBuffers <= bufferBytes) return;
	log.warn({ circuits: lagging.length }, "closed circuits whose receivers lag, because the buffers are full");
	for (const stream of lagging) stream.abort(new Error("the relay's buffers are full"));
}

function declareMetrics(node: RelayNode, registry: Registry): void {
	const gauge = (name: string, help: string, read: () => number): Gauge =>
		new Gauge({
			name,
			help,
			registers: [registry],
			collect() {
				this.set(read());
			},
		});
	gauge(
		"althing_relay_reservations",
		"Peers that can be reached.",
		() => node.services.relay.reservations.size,
	);
	gauge("althing_relay_circuits", "Open circuits.", () => streamsOf(node, [RELAY_V2_STOP_CODEC]).length);
}
