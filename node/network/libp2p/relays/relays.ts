/** This node's side of circuit relay v2: its reservations, its relayed addresses and its routes to other members. */

import { type CircuitRelayTransportComponents, circuitRelayTransport } from "@libp2p/circuit-relay-v2";
import type { Connection, Listener, Transport } from "@libp2p/interface";
import { multiaddr } from "@multiformats/multiaddr";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Node } from "../node.ts";
import type { Membership, NetworkLimits, NetworkLog } from "../options.ts";
import {
	byRelay,
	circuitTo,
	detourTo,
	isDetour,
	isRelayed,
	lastRelayOf,
	relayIdOf,
} from "../wire/circuits.ts";
import { type LinkedConnection, withLinksFirst, withRoomForCircuits } from "./capacity.ts";
import { Reservation } from "./reservation.ts";
import { SilenceCheck } from "./silence.ts";

export interface RelayState {
	readonly address: string;
	readonly reserved: boolean;
	/** Why the relay, although it was reached, granted no reservation. */
	readonly refusal?: string;
}

interface RelaysDeps {
	readonly self: PeerId;
	/** The addresses of this node's relays, each ending in `/p2p/`. */
	readonly use: readonly string[];
	readonly limits: NetworkLimits;
	readonly log: NetworkLog;
	readonly membership: Pick<Membership, "classify" | "isFormerMember">;
	readonly lastSeenMs: (peer: PeerId) => number | undefined;
	readonly linkedConnection: LinkedConnection;
	/** Called for every reservation that is granted, since members may have become reachable. */
	readonly onReserved: () => void;
}

export class Relays {
	readonly #deps: RelaysDeps;
	readonly #configured: ReadonlyMap<PeerId, readonly string[]>;
	/** The configured relays that are in use. See {@link membershipChanged}. */
	readonly #addresses = new Map<PeerId, readonly string[]>();
	readonly #silence: SilenceCheck;
	readonly #reservations = new Map<PeerId, Reservation>();
	/** Connected peers that have carried a connection to a member, such as another member's relay. */
	readonly #carriers = new Set<PeerId>();
	#createListener: (() => Listener) | undefined;
	#dial: ((address: string, signal: AbortSignal) => Promise<Connection>) | undefined;
	#node: Node | undefined;

	constructor(deps: RelaysDeps) {
		this.#deps = deps;
		this.#configured = byRelay(deps.use, deps.self);
		this.#silence = new SilenceCheck(deps.limits, deps.lastSeenMs);
	}

	/** Returns the transport that dials through relays and accepts connections from them. */
	transport(): (components: CircuitRelayTransportComponents) => Transport {
		return (components) => {
			const transport = circuitRelayTransport({
				// Every granted reservation empties the transport's queue, so no request may wait in it.
				reservationConcurrency: this.#configured.size + 1,
				reservationCompletionTimeout: this.#deps.limits.layeredDialMs,
			})(componentsFor(components, this.#deps.linkedConnection));
			this.#dial = (address, signal) =>
				transport.dial(multiaddr(address), { upgrader: components.upgrader, signal });
			this.#createListener = () => transport.createListener({ upgrader: components.upgrader });
			return transport;
		};
	}

	/** Starts reserving in the background. @param node started, with {@link transport} */
	start(node: Node): void {
		this.#node = node;
		node.addEventListener("peer:disconnect", ({ detail }) => this.#carriers.delete(detail.toString()));
		this.membershipChanged();
	}

	/**
	 * Leaves former members, and asks the other relays without delay. A candidate does not ask a member, which would
	 * refuse.
	 */
	membershipChanged(): void {
		const node = this.#node;
		if (node === undefined) return;
		const { self, limits, membership } = this.#deps;
		const isMember = (peer: PeerId): boolean => membership.classify(peer) === "member";
		for (const carrier of this.#carriers)
			if (membership.isFormerMember(carrier)) this.#carriers.delete(carrier);
		for (const [relay, addresses] of this.#configured) {
			const existing = this.#reservations.get(relay);
			if (membership.isFormerMember(relay)) {
				this.#leave(node, relay);
			} else if (existing !== undefined) {
				existing.hurry();
			} else if (isMember(self) || !isMember(relay)) {
				const listener = (this.#createListener as () => Listener)();
				const onChange = (isHeld: boolean): void => this.#changed(node, relay, isHeld);
				this.#addresses.set(relay, addresses);
				this.#reservations.set(
					relay,
					new Reservation({ node, listener, addresses, limits, silence: this.#silence, onChange }),
				);
			}
		}
	}

	/**
	 * Opens a connection to a peer through a linked member, and checks who answers. It bypasses libp2p's dial queue, which
	 * would merge it with a direct dial that hangs.
	 */
	async dialThrough(peer: PeerId, carrier: PeerId, signal: AbortSignal): Promise<Connection> {
		const connection = await this.#dial?.(detourTo(carrier, peer), signal);
		if (connection?.remotePeer.toString() === peer) return connection;
		const error = new Error("another node answered");
		connection?.abort(error);
		throw error;
	}

	/** Returns the member that relays a connection, unless the connection is direct or its relay is a configured one. */
	carrierOf({ remoteAddr, direction }: Connection): PeerId | undefined {
		const address = remoteAddr.toString();
		const relay = lastRelayOf(address);
		if (relay === undefined) return undefined;
		return (direction === "outbound" ? isDetour(address) : !this.uses(relay)) ? relay : undefined;
	}

	/** Asks the relays for missing reservations now, whatever the backoff. */
	hurry(): void {
		for (const reservation of this.#reservations.values()) reservation.hurry();
	}

	stop(): void {
		for (const reservation of this.#reservations.values()) reservation.stop();
	}

	/** Whether the peer is one of this node's relays. */
	uses(peer: PeerId): boolean {
		return this.#addresses.has(peer);
	}

	/** Whether the peer's connection carries the traffic of others. */
	carries(peer: PeerId): boolean {
		return this.uses(peer) || this.#carriers.has(peer);
	}

	/** Records the relay, if any, in the address at which this node has authenticated a member. */
	reachedMember(address: string): void {
		const relay = lastRelayOf(address);
		if (relay !== undefined) this.#carriers.add(relay);
	}

	/** Returns the addresses of a peer behind the relays that hold a reservation for this node. */
	circuitsTo(peer: PeerId): string[] {
		return [...this.#addresses]
			.filter(([relay]) => relay !== peer && this.#reservations.get(relay)?.isHeld)
			.flatMap(([, addresses]) => addresses.map((address) => circuitTo(address, peer)));
	}

	/**
	 * Returns the addresses to dial for a peer. Members usually share their relays, so those of this node are added.
	 * While one of them works, those that are down are left out, because a dial to a silent relay delays failover.
	 */
	routesTo(peer: PeerId, known: readonly string[]): string[] {
		const shared = this.circuitsTo(peer);
		const isUsable = (relay: PeerId): boolean =>
			!this.#deps.membership.isFormerMember(relay) &&
			(shared.length === 0 || this.#reservations.get(relay)?.isConnected !== false);
		return [
			...known.filter((address) => !isRelayed(address) || isUsable(relayIdOf(address) ?? "")),
			...shared,
		];
	}

	/** Checks the open connections to other nodes' relays in these routes, which libp2p would reuse even if dead. */
	checkRoutes(routes: readonly string[]): void {
		const node = this.#node;
		const relays = new Set(routes.filter(isRelayed).map(relayIdOf));
		for (const connection of node?.getConnections() ?? []) {
			const relay = connection.remotePeer.toString();
			if (relays.has(relay) && !this.uses(relay)) void this.#silence.run(node as Node, connection);
		}
	}

	/** Returns the addresses of the relays in use, whether or not they are up. */
	addresses(): string[] {
		return [...this.#addresses.values()].flat();
	}

	/** Returns a note for `doctor` on each relay that is a former member. */
	notes(): string[] {
		return [...this.#configured]
			.filter(([relay]) => this.#deps.membership.isFormerMember(relay))
			.map(([, [address]]) => `The relay ${address} is not used, because it is a former member.`);
	}

	/** Returns one entry per relay, under its first address. */
	states(): RelayState[] {
		return [...this.#addresses].map(([relay, [address = ""]]) => {
			const { isHeld = false, refusal } = this.#reservations.get(relay) ?? {};
			return { address, reserved: isHeld, ...(refusal === undefined ? {} : { refusal }) };
		});
	}

	#leave(node: Node, relay: PeerId): void {
		this.#reservations.get(relay)?.abandon();
		this.#reservations.delete(relay);
		if (this.#addresses.delete(relay)) this.#changed(node, relay, false);
	}

	#changed(node: Node, relay: PeerId, isHeld: boolean): void {
		const { log, onReserved } = this.#deps;
		if (isHeld) log.info({ relay }, "reachable through a relay");
		else log.warn({ relay }, "lost the reservation on a relay");
		// A peer that misses the push learns the addresses on its next connection.
		node.services.identifyPush.push().catch(() => {});
		if (isHeld) onReserved();
	}
}

/**
 * Returns the components of the relay transport, which deny it any say in this node's addresses. It would reserve on any peer that hands over a connection,
 * advertise whatever a relay lists in a reservation, and throw in an event handler if that is not a network address.
 */
function componentsFor(
	components: CircuitRelayTransportComponents,
	linkedConnection: LinkedConnection,
): CircuitRelayTransportComponents {
	const ignore = (): void => {};
	const getAddresses = () => components.addressManager.getAddresses();
	return Object.create(components, {
		connectionManager: {
			value: withRoomForCircuits(withLinksFirst(components.connectionManager, linkedConnection)),
		},
		transportManager: { value: { listen: ignore } },
		addressManager: { value: { getAddresses, confirmObservedAddr: ignore, removeObservedAddr: ignore } },
	});
}
