/** Options and default limits of the libp2p network. */

import type { Registry } from "prom-client";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Connector } from "../../outbound/connector.ts";
import type { ServerCertificate } from "../../outbound/serverCertificate.ts";
import { MAX_JOB_PAYLOAD_BYTES } from "../port.ts";

/** A peer's relation to this node. `gate.ts` defines what each class may do. */
export type PeerClass = "member" | "candidate" | "stranger";

/** The network's view of the charter. It is consulted for every message. */
export interface Membership {
	classify(peer: PeerId): PeerClass;
	/** Whether the peer has left or was expelled, and has not joined again. */
	isFormerMember(peer: PeerId): boolean;
	/** Considers what a peer that is no member sent in its hello. A restored node becomes a candidate this way. */
	introduce?(peer: PeerId, introduction: Uint8Array): void;
	/** What this node sends in its own hello, to be introduced. */
	readonly introduction?: Uint8Array | undefined;
	/** Returns the members, with addresses from the charter or the last run. May include this node. */
	members(): readonly {
		readonly peer: PeerId;
		readonly addresses: readonly string[];
		readonly organization?: string;
	}[];
	/** Calls back after every change of members or invitations; returns an unsubscribe function. */
	onChange(listener: () => void): () => void;
}

/** The part of a pino logger the network uses. */
export interface NetworkLog {
	debug(facts: object, message: string): void;
	info(facts: object, message: string): void;
	warn(facts: object, message: string): void;
}

export interface NetworkLimits {
	/** The maximum payload size in bytes, in each direction. */
	readonly maxBlobBytes: number;
	/** The same where a job has allowed more: see `Network.allowPayloads`. */
	readonly maxJobBlobBytes: number;
	/** The maximum number of payloads held in memory, counted separately for small and large ones. */
	readonly payloadPermits: number;
	/** Their total size. A larger payload is received exclusively. */
	readonly payloadMemoryBytes: number;
	/** The maximum number of those payloads per peer. */
	readonly payloadPermitsPerPeer: number;
	/** Control messages per second per member. Bursts of five seconds' worth are allowed. */
	readonly messagesPerSecond: number;
	/** The maximum number of concurrent requests per peer, in each direction. */
	readonly maxConcurrentRequests: number;
	/** Total bytes per second on a member's connection. Bursts of two seconds' worth are allowed. */
	readonly memberBytesPerSecond: number;
	/** The same limit for candidates and strangers. */
	readonly strangerBytesPerSecond: number;
	readonly maxConnections: number;
	/** The maximum number of connections from non-members. */
	readonly maxStrangers: number;
	/** New inbound connections per second per IP address. */
	readonly inboundConnectionsPerSecond: number;
	/** Time between pings on the control stream while an answer is awaited. */
	readonly heartbeatMs: number;
	/**
	 * A link is pinged after this much silence, and closed if the silence lasts this long after the ping. A congested link
	 * gets up to twice as long.
	 */
	readonly silenceMs: number;
	/** Time for a dial that may need a proxy's tunnel, TLS, a WebSocket and a relay before its own handshake. */
	readonly layeredDialMs: number;
	/** Time for a test of an address that needs no proxy, and for dialing a member back. */
	readonly probeMs: number;
	/** Longest pause between two dials of an unreachable member. */
	readonly redialCapMs: number;
	/** How long a peer that exceeded a limit is banned. */
	readonly banMs: number;
	/** Time within which a message must be acknowledged. */
	readonly acknowledgeMs: number;
	/** How far a payload may fall behind its share of the slowest link, and how long it waits for its message. */
	readonly payloadWaitMs: number;
	/** The rate of the slowest supported link, which all of a node's payloads may share. */
	readonly slowestBytesPerSecond: number;
	/** How long payload bytes may queue on their way, and so hold up short messages. */
	readonly queueMs: number;
	/** The payload bytes that may be under way on a link whose rate is unknown. */
	readonly firstWindowBytes: number;
	/** The interval between DHT lookups while a member is unreachable. */
	readonly discoveryIntervalMs: number;
	/** The maximum number of circuits that this node forwards between members without a reservation. */
	readonly forwardedCircuits: number;
	/** The bytes of those circuits that may wait for their receivers. */
	readonly forwardedQueueBytes: number;
}

const MiB = 1024 * 1024;

export const DEFAULT_LIMITS: NetworkLimits = {
	maxBlobBytes: 128 * MiB,
	maxJobBlobBytes: MAX_JOB_PAYLOAD_BYTES,
	payloadPermits: 32,
	payloadMemoryBytes: 192 * MiB,
	payloadPermitsPerPeer: 2,
	messagesPerSecond: 1000,
	maxConcurrentRequests: 64,
	memberBytesPerSecond: 256 * MiB,
	strangerBytesPerSecond: 1 * MiB,
	maxConnections: 1200,
	maxStrangers: 64,
	inboundConnectionsPerSecond: 100,
	heartbeatMs: 5_000,
	silenceMs: 15_000,
	layeredDialMs: 15_000,
	probeMs: 6_000,
	redialCapMs: 60_000,
	banMs: 30_000,
	acknowledgeMs: 30_000,
	payloadWaitMs: 60_000,
	slowestBytesPerSecond: 64 * 1024,
	queueMs: 1_000,
	firstWindowBytes: 64 * 1024,
	discoveryIntervalMs: 30_000,
	forwardedCircuits: 1024,
	forwardedQueueBytes: 128 * MiB,
};

export interface NetworkOptions {
	/** 32-byte Ed25519 seed of the node's identity. */
	readonly identitySeed: Uint8Array;
	/** Hex SHA-256 of the founding charter. */
	readonly federationId: string;
	readonly federationName: string;
	/** Multiaddrs to listen on, e.g. `/ip4/0.0.0.0/tcp/4001`, `/ip4/0.0.0.0/tcp/4002/ws`. */
	readonly listen: readonly string[];
	/** Multiaddrs to advertise, if they differ from the listen addresses. */
	readonly announce?: readonly string[];
	/** Addresses of any node of the federation, with or without `/p2p/`. */
	readonly bootstrap: readonly string[];
	/** Opens every outbound connection. The default uses no proxy and no private authority. */
	readonly connector?: Connector;
	/** Required to listen on `/wss` or `/tls/ws`. */
	readonly certificate?: ServerCertificate | undefined;
	readonly membership: Membership;
	readonly limits?: Partial<NetworkLimits>;
	/** The directory of the address book. If absent, addresses are forgotten at shutdown. */
	readonly dataDirectory?: string;
	readonly relay?: {
		/** Relay connections between members when one of them cannot be dialed. */
		readonly serve?: boolean;
		/** Relay between two linked members that ask for it, without a reservation. The default is true. */
		readonly forward?: boolean | undefined;
		/** Multiaddrs (with `/p2p/`) of the relays through which this node can be reached. */
		readonly use?: readonly string[];
	};
	readonly log: NetworkLog;
	readonly metrics?: Registry;
	/** Sent to peers in the hello. */
	readonly softwareVersion: string;
	/** Whether this node takes part in fast rounds, which its hello states. Defaults to true. */
	readonly fastRounds?: boolean | undefined;
	readonly charterVersion: () => number;
}
