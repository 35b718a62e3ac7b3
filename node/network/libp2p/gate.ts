/** Access control for libp2p connections and protocols, based on charter membership. */
import { RELAY_V2_STOP_CODEC } from "@libp2p/circuit-relay-v2";
import type {
	Connection,
	ConnectionGater,
	StreamHandler,
	StreamHandlerOptions,
	Topology,
} from "@libp2p/interface";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Conduct } from "./limits/conduct.ts";
import type { TrafficMeter } from "./limits/traffic.ts";
import type { PeerClass } from "./options.ts";
import type { Relays } from "./relays/relays.ts";
import { isUnused } from "./transports/transports.ts";

/** The part of libp2p's registrar that the gate wraps. */
interface Registrar {
	handle(protocol: string, handler: StreamHandler, options?: StreamHandlerOptions): Promise<void>;
	register(protocol: string, topology: Topology): Promise<string>;
}

/**
 * Decides who may connect and which protocols a connection may use.
 *
 * Every protocol any component registers is closed to non-members, unless it is named in
 * `open` (identify, ping and the DHT for all; control, payload and relaying check for themselves).
 * A relay of this node may also hand over connections, each of which is then judged by its own peer.
 * The class is looked up when a stream arrives, before the protocol's handler sees a byte.
 */
export class Gate {
	readonly #classify: (peer: PeerId) => PeerClass;
	readonly #conduct: Conduct;
	readonly #traffic: TrafficMeter;
	readonly #relays: Relays;
	readonly #maxStrangers: number;
	readonly #open: ReadonlySet<string>;
	readonly #isLinked: (peer: PeerId) => boolean;
	readonly #connections: () => readonly Connection[];
	readonly #strangers = new Map<PeerId, number>();
	/** The members-only protocols that each connected peer speaks. */
	readonly #topologies = new Map<PeerId, Set<Topology>>();

	constructor(deps: {
		classify: (peer: PeerId) => PeerClass;
		conduct: Conduct;
		traffic: TrafficMeter;
		relays: Relays;
		maxStrangers: number;
		open: readonly string[];
		isLinked: (peer: PeerId) => boolean;
		connections: () => readonly Connection[];
	}) {
		this.#classify = deps.classify;
		this.#conduct = deps.conduct;
		this.#traffic = deps.traffic;
		this.#relays = deps.relays;
		this.#maxStrangers = deps.maxStrangers;
		this.#open = new Set(deps.open);
		this.#isLinked = deps.isLinked;
		this.#connections = deps.connections;
	}

	/** In Node, libp2p's default gater allows everything. */
	connectionGater(): ConnectionGater {
		return {
			denyDialPeer: (peer) => this.#conduct.banned(peer.toString()),
			denyInboundEncryptedConnection: (peer, connection) => {
				const id = peer.toString();
				if (this.#conduct.banned(id) || (this.#isFullFor(id) && this.#unused() === undefined)) return true;
				if (this.#classify(id) === "member") this.#relays.reachedMember(connection.remoteAddr.toString());
				this.#traffic.track(id, connection);
				return false;
			},
			// A peer can delay the step after encryption, and holds no slot meanwhile.
			denyInboundUpgradedConnection: (peer) => this.#isFullFor(peer.toString()) && !this.#makeRoom(),
			denyOutboundEncryptedConnection: (peer, connection) => {
				const id = peer.toString();
				if (this.#conduct.banned(id)) return true;
				if (this.#classify(id) === "member") this.#relays.reachedMember(connection.remoteAddr.toString());
				this.#traffic.track(id, connection);
				return false;
			},
			denyInboundRelayReservation: (peer) => this.#classify(peer.toString()) !== "member",
			// Only the inviter can distinguish a candidate from a stranger, so the member at the other end decides.
			denyOutboundRelayedConnection: (_from, to) => this.#classify(to.toString()) !== "member",
		};
	}

	/** Tracks the number of connections from strangers. Report every opened and closed connection. */
	connectionOpened(peer: PeerId): void {
		this.#strangers.set(peer, (this.#strangers.get(peer) ?? 0) + 1);
	}

	connectionClosed(peer: PeerId): void {
		const left = (this.#strangers.get(peer) ?? 0) - 1;
		if (left > 0) {
			this.#strangers.set(peer, left);
		} else {
			this.#strangers.delete(peer);
			this.#topologies.delete(peer);
		}
	}

	strangers(): number {
		let count = 0;
		for (const [peer, connections] of this.#strangers) {
			if (this.#takesSlot(peer)) count += connections;
		}
		return count;
	}

	/**
	 * Notifies gossipsub and other members-only protocols of a peer that has accepted our hello. It does so for every link,
	 * because a link that moves to another connection leaves their streams behind.
	 */
	linked(connection: Connection): void {
		for (const topology of this.#topologies.get(connection.remotePeer.toString()) ?? [])
			void topology.onConnect?.(connection.remotePeer, connection);
	}

	/**
	 * Returns a libp2p service that wraps the registrar. It must be listed first.
	 *
	 * `libp2p.use(middleware)` only sees streams, not peer notifications. Members-only protocols must not learn
	 * of a peer before it accepts our hello. Until then it may not know us as a member and would reset
	 * gossipsub's outbound stream, which gossipsub never reopens.
	 */
	service(): (components: { registrar: Registrar }) => object {
		return ({ registrar }) => {
			const handle = registrar.handle.bind(registrar);
			registrar.handle = (protocol, handler, options) =>
				handle(protocol, this.#open.has(protocol) ? handler : this.#guard(protocol, handler), options);
			const register = registrar.register.bind(registrar);
			registrar.register = (protocol, topology) =>
				register(protocol, this.#open.has(protocol) ? topology : this.#defer(topology));
			return {};
		};
	}

	#guard(protocol: string, handler: StreamHandler): StreamHandler {
		return (stream, connection) => {
			const peer = connection.remotePeer.toString();
			const isHandover = protocol === RELAY_V2_STOP_CODEC && this.#relays.uses(peer);
			if (!isHandover && this.#classify(peer) !== "member") {
				// An honest newcomer may be one charter version ahead of this node, so the first few are excused.
				this.#conduct.fault(peer, "network.not_a_member", 5);
				stream.abort(new Error(`${protocol} is for members only`));
				return;
			}
			return handler(stream, connection);
		};
	}

	#defer(topology: Topology): Topology {
		return {
			...topology,
			onConnect: (id, connection) => {
				const peer = id.toString();
				this.#topologies.set(peer, (this.#topologies.get(peer) ?? new Set()).add(topology));
				if (this.#isLinked(peer)) return topology.onConnect?.(id, connection);
			},
		};
	}

	/** Only inbound connections are refused, because a node without a charter sees every peer as a stranger. */
	#isFullFor(peer: PeerId): boolean {
		return this.#classify(peer) !== "member" && this.strangers() >= this.#maxStrangers;
	}

	#takesSlot(peer: PeerId): boolean {
		return this.#classify(peer) !== "member" && !this.#relays.carries(peer);
	}

	/** Keep-alive pings hold unused connections open, so these would otherwise shut out candidates for good. */
	#unused(): Connection | undefined {
		return this.#connections().find(
			(connection) => isUnused(connection) && this.#takesSlot(connection.remotePeer.toString()),
		);
	}

	#makeRoom(): boolean {
		const unused = this.#unused();
		unused?.abort(new Error("a newcomer needs the slot of this unused connection"));
		return unused !== undefined;
	}
}
