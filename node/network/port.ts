/**
 * The interface between Althing's protocols and the network.
 *
 * It has a libp2p implementation (`node/network/libp2p`) and a simulated one (`testnet/simulate/network.ts`).
 * Both pass the contract tests in `test/node/network/contract.ts`. The network treats message bodies as
 * opaque bytes.
 */

import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Obstacle } from "../api/operations/reach.ts";

/** A message of at most {@link MAX_MESSAGE_BYTES} with an optional large payload. */
export interface Packet {
	readonly body: Uint8Array;
	/**
	 * An optional payload. Unless it is short, it is sent in slices after an offer and a grant, verified by its
	 * hash, and resumed after a broken link.
	 */
	readonly blob?: Uint8Array | undefined;
}

export interface SendOptions {
	/** Allows the acknowledgment to be batched and arrive up to a second later. */
	readonly unhurried?: boolean;
	/**
	 * Whether the message skips ahead of earlier ones on its channel whose payloads are still in transit, which
	 * can take minutes. Messages with this option stay in order among themselves.
	 */
	readonly overtakes?: boolean | undefined;
}

export interface RequestOptions {
	readonly timeoutMs?: number;
	readonly signal?: AbortSignal;
	/**
	 * The size that the answer's payload may have, even above the ordinary limit. The timeout then waits for a payload
	 * that is under way, at the pace that any payload must keep.
	 */
	readonly answerBytes?: number;
}

export type RequestHandler = (from: PeerId, packet: Packet) => Packet | Promise<Packet>;
export type AnnouncementHandler = (from: PeerId, body: Uint8Array) => void;

/** Two nodes cannot work together because their protocol versions differ. */
export interface UpgradeNeeded {
	readonly who: "peer" | "self";
	/** The release that the newer node runs, e.g. `althing 0.2.0`. */
	readonly to: string;
}

/** The steps of opening a link, in order. A direct TCP connection skips those from `proxy` to `relay`. */
export const LINK_STEPS = [
	"address",
	"dns",
	"tcp",
	"proxy",
	"tls",
	"websocket",
	"relay",
	"handshake",
	"version",
] as const;

/** Why the last attempt to link to a peer failed. */
export interface LinkFailure {
	readonly step: (typeof LINK_STEPS)[number];
	readonly obstacle: Obstacle;
	/** The multiaddr that was dialed, or empty if none is known. */
	readonly address: string;
	/** What went wrong, as a clause without secrets, e.g. `the connection was refused`. */
	readonly reason: string;
	/** What to change or to ask the network team for, in whole sentences. */
	readonly advice: string;
}

/** What a peer's last hello said about its build. Empty until it has sent one. The peer can claim anything. */
export interface PeerRelease {
	/** The name and version of the peer's software. */
	readonly software?: string | undefined;
	/** The digest of its code. */
	readonly build?: string | undefined;
	readonly protocolVersion?: number | undefined;
	/** Whether its operator allows fast rounds. Unknown if its protocol version differs. */
	readonly fastRounds?: boolean | undefined;
	/** Set if a version mismatch prevents the link. */
	readonly upgrade?: UpgradeNeeded | undefined;
}

export interface Versions {
	of(peer: PeerId): PeerRelease;
	/** Whether both this node and the peer allow fast rounds. */
	allowsFastRounds(peer: PeerId): boolean;
}

export interface PeerState extends PeerRelease {
	readonly peer: PeerId;
	readonly connected: boolean;
	/** The member that relays the link, because the two nodes cannot connect as configured. See {@link Detours}. */
	readonly via?: PeerId | undefined;
	/** Round-trip time in ms of the last answered heartbeat. */
	readonly rttMs?: number | undefined;
	/** Monotonic ms at which any byte last arrived from the peer. */
	readonly lastSeenMs?: number | undefined;
	readonly addresses: readonly string[];
	readonly bytesIn: number;
	/** Leaves out the payload bytes that the peer has yet to confirm. */
	readonly bytesOut: number;
	/** Set while the peer has no link and the last attempt to open one failed. */
	readonly failure?: LinkFailure | undefined;
}

/** A circuit that this node relays between two other members. */
export interface CarriedLink {
	readonly pair: readonly [from: PeerId, to: PeerId];
	/** The bytes forwarded so far, in both directions. */
	readonly sizeBytes: number;
}

/**
 * Links that run through a third member, which sees only ciphertext. The network opens and leaves them only on request;
 * `node/federation/links` decides when. Both ends see a link that changes its path as lost and then connected.
 */
export interface Detours {
	/**
	 * Links to a member through another, and closes any direct connection to it. This node needs a direct link to `via`,
	 * whose own link to the peer may be relayed in turn. The new link is lost with either of those.
	 * @throws AlthingError `network.unreachable`
	 */
	linkThrough(peer: PeerId, via: PeerId, signal?: AbortSignal): Promise<void>;
	/** Tries the configured path to a member now, and returns whether it works. If not, a relayed link stays as it is. */
	linkDirectly(peer: PeerId): Promise<boolean>;
	carried(): readonly CarriedLink[];
}

export interface Network {
	readonly self: PeerId;
	/** Absent if all nodes run the same build, as in a simulation. */
	readonly versions?: Versions | undefined;
	/** Absent if members cannot relay for each other. */
	readonly detours?: Detours | undefined;

	/**
	 * Sends a message on a channel, such as `job/3fa9…`. Resolves once the peer has the whole packet and has
	 * called its handler. Messages to one peer on one channel arrive in order.
	 * @throws AlthingError `network.unreachable`, `network.refused`, `network.too_large`, `network.timeout`, or
	 *   `network.busy` if the channel's queue is full on either side; a busy message was not delivered, and
	 *   other channels are unaffected
	 */
	send(to: PeerId, channel: string, packet: Packet, options?: SendOptions): Promise<void>;
	/**
	 * Handles messages on every channel that starts with `prefix`, and returns an unsubscribe function. A
	 * handler can refuse a message by throwing `network.busy` synchronously, which the sender receives.
	 */
	onMessage(
		prefix: string,
		handler: (from: PeerId, channel: string, packet: Packet) => void | Promise<void>,
	): () => void;
	/**
	 * Raises the limit on a channel's payloads, in both directions, until the returned function is called. The other end
	 * must do the same. Absent if the network carries no payloads.
	 * @param bytesOf the size that this peer's payloads may have now. A size below the ordinary limit changes nothing
	 */
	allowPayloads?(channel: string, bytesOf: (peer: PeerId) => number): () => void;

	/**
	 * Sends a request and waits for the response. Rejects with `network.remote_error` if the remote handler
	 * throws.
	 */
	request(to: PeerId, method: string, packet: Packet, options?: RequestOptions): Promise<Packet>;
	/** Serves `method`; only members of the current charter reach it unless `open` says otherwise. */
	onRequest(
		method: string,
		handler: RequestHandler,
		options?: { open?: "members" | "candidates" },
	): () => void;

	/** Publishes at most {@link MAX_ANNOUNCEMENT_BYTES} to every member through gossip. */
	announce(topic: string, body: Uint8Array): Promise<void>;
	onAnnouncement(topic: string, handler: AnnouncementHandler): () => void;

	peers(): readonly PeerState[];
	/** Called when a peer connects (after the application-level hello) or is lost. */
	onPeerChange(handler: (peer: PeerId, connected: boolean) => void): () => void;
}

export const MAX_MESSAGE_BYTES = 1024 * 1024;
/** The most that {@link Network.allowPayloads} can allow. */
export const MAX_JOB_PAYLOAD_BYTES = 2 ** 30;
export const MAX_ANNOUNCEMENT_BYTES = 16 * 1024;
