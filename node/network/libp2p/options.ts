/** Options and default limits of the libp2p network. */
import type { Registry } from "prom-client";
import type { PeerId } from "../../../crypto/primitives/identity.ts";

/** A peer's relation to this node. `gate.ts` defines what each class may do. */
export type PeerClass = "member" | "candidate" | "stranger";

/** The charter as the network needs it; it is asked again at every message. */
export interface Membership {
	classify(peer: PeerId): PeerClass;
	/** Members and the addresses the charter or the last run knows; may include this node. */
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
	/** Largest payload in bytes, each way. */
	readonly maxBlobBytes: number;
	/** The maximum number of payloads held in memory, counted separately for small and large ones. */
	readonly payloadPermits: number;
	/** Their total size. A larger payload is received exclusively. */
	readonly payloadMemoryBytes: number;
	/** The maximum number of those payloads per peer. */
	readonly payloadPermitsPerPeer: number;
	/** Control messages per second and member; bursts of five seconds' worth pass. */
	readonly messagesPerSecond: number;
	/** The maximum number of concurrent requests per peer, in each direction. */
	readonly maxConcurrentRequests: number;
	/** All bytes of a member's connection per second; bursts of two seconds' worth pass. */
	readonly memberBytesPerSecond: number;
	/** The same for candidates and strangers. */
	readonly strangerBytesPerSecond: number;
	readonly maxConnections: number;
	/** Connections of peers that are not members. */
	readonly maxStrangers: number;
	/** New inbound connections per second and IP address. */
	readonly inboundConnectionsPerSecond: number;
	/** Time between pings on the control stream while an answer is awaited. */
	readonly heartbeatMs: number;
	/** A link is pinged when no byte came for this long, and closed when none came for this long after a ping. */
	readonly silenceMs: number;
	/** Longest pause between two dials of an unreachable member. */
	readonly redialCapMs: number;
	/** How long a peer that broke a limit is refused. */
	readonly banMs: number;
	/** Time within which a message must be acknowledged. */
	readonly acknowledgeMs: number;
	/** How long a payload waits for a receiver's permit (longer if it is large), and then for its message. */
	readonly payloadWaitMs: number;
	/** Pause between two looks into the DHT while a member is unreachable. */
	readonly discoveryIntervalMs: number;
}

const MiB = 1024 * 1024;

export const DEFAULT_LIMITS: NetworkLimits = {
	maxBlobBytes: 128 * MiB,
	payloadPermits: 8,
	payloadMemoryBytes: 192 * MiB,
	payloadPermitsPerPeer: 2,
	messagesPerSecond: 1000,
	maxConcurrentRequests: 64,
	memberBytesPerSecond: 256 * MiB,
	strangerBytesPerSecond: 1 * MiB,
	maxConnections: 300,
	maxStrangers: 64,
	inboundConnectionsPerSecond: 100,
	heartbeatMs: 5_000,
	silenceMs: 15_000,
	redialCapMs: 60_000,
	banMs: 30_000,
	acknowledgeMs: 30_000,
	payloadWaitMs: 60_000,
	discoveryIntervalMs: 30_000,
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
	readonly membership: Membership;
	readonly limits?: Partial<NetworkLimits>;
	/** Directory of the address book; without it addresses are forgotten at the end. */
	readonly dataDirectory?: string;
	readonly relay?: {
		/** Relay connections between members when one of them cannot be dialed. */
		readonly serve?: boolean;
		/** Relay multiaddrs (with `/p2p/`) to be reachable through. */
		readonly use?: readonly string[];
	};
	readonly log: NetworkLog;
	readonly metrics?: Registry;
	/** Sent to peers in the hello. */
	readonly softwareVersion: string;
	readonly charterVersion: () => number;
}
