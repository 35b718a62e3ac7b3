/**
 * The relay server in a member's node. It forwards circuits between two members that have no link of their own, and with
 * `network.relay.serve` it also grants reservations. The members run their own handshake inside a circuit, so this node
 * sees only ciphertext.
 */

import {
	type CircuitRelayServerComponents,
	type CircuitRelayService,
	circuitRelayServer,
	type RelayReservation,
} from "@libp2p/circuit-relay-v2";
import type { Connection, Stream } from "@libp2p/interface";
import { peerIdFromMultihash } from "@libp2p/peer-id";
import * as Digest from "multiformats/hashes/digest";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { CarriedLink } from "../../port.ts";
import type { NetworkLimits, NetworkLog } from "../options.ts";
import { isRelayed } from "../wire/circuits.ts";
import { HOP_STREAMS, type LinkedConnection, RELAY_PEERS, withLinksFirst } from "./capacity.ts";

/** One member's circuits to another. The second replaces one whose loss this node has not noticed yet. */
const CIRCUITS_PER_DIRECTION = 2;

interface Hop {
	readonly connection: Connection;
	readonly request: { readonly type?: string; readonly peer?: { readonly id: Uint8Array } };
	readonly stream: { unwrap(): Stream };
}

/** The methods of libp2p's relay server that its public type omits. `options` is one object throughout a request. */
interface Server extends CircuitRelayService {
	handleHopProtocol(hop: Hop, options: object): Promise<void>;
	stopHop(stop: object, options: object): Promise<Stream | undefined>;
}

interface Circuit {
	readonly pair: readonly [from: PeerId, to: PeerId];
	readonly streams: readonly [Stream, Stream];
	sizeBytes: number;
	/** The bytes that have arrived, and that the other side has not been ready to take. */
	queuedBytes: number;
}

interface ForwardingDeps {
	/** Whether to grant reservations. */
	readonly serves: boolean;
	/** Whether to connect members that hold no reservation. */
	readonly forwards: boolean;
	readonly limits: Pick<NetworkLimits, "forwardedCircuits" | "forwardedQueueBytes">;
	readonly log: NetworkLog;
	readonly isMember: (peer: PeerId) => boolean;
	readonly linkedConnection: LinkedConnection;
}

export class Forwarding {
	readonly #deps: ForwardingDeps;
	/** From the oldest to the newest. */
	readonly #circuits = new Set<Circuit>();
	/** The stream to the destination of each request in progress. */
	readonly #stops = new WeakMap<object, Stream | undefined>();
	#opening = 0;
	#queuedBytes = 0;

	constructor(deps: ForwardingDeps) {
		this.#deps = deps;
	}

	/** Returns the libp2p service, or undefined if this node relays for nobody. */
	service(): ((components: CircuitRelayServerComponents) => CircuitRelayService) | undefined {
		const { serves, forwards, linkedConnection } = this.#deps;
		if (!serves && !forwards) return undefined;
		return (components) => {
			const connectionManager = { value: withLinksFirst(components.connectionManager, linkedConnection) };
			const server = circuitRelayServer({
				maxInboundHopStreams: HOP_STREAMS,
				maxOutboundHopStreams: HOP_STREAMS,
				// The default limits of 128 KiB and 2 minutes are too small for a model update.
				reservations: { maxReservations: RELAY_PEERS, applyDefaultLimit: false },
			})(Object.create(components, { connectionManager })) as Server;

			const handle = server.handleHopProtocol.bind(server);
			server.handleHopProtocol = (hop, options) => this.#handle(server, handle, hop, options);
			const stopHop = server.stopHop.bind(server);
			server.stopHop = async (stop, options) => {
				this.#stops.set(options, await stopHop(stop, options));
				return this.#stops.get(options);
			};
			return server;
		};
	}

	/** Returns the open circuits that hold no reservation. */
	carried(): CarriedLink[] {
		return [...this.#circuits].map(({ pair, sizeBytes }) => ({ pair, sizeBytes }));
	}

	async #handle(
		server: Server,
		handle: Server["handleHopProtocol"],
		hop: Hop,
		options: object,
	): Promise<void> {
		// The server answers a request of an unknown type with UNEXPECTED_MESSAGE, which reservation.ts explains.
		if (hop.request.type === "RESERVE" && !this.#deps.serves)
			return await handle({ ...hop, request: {} }, options);
		if (hop.request.type !== "CONNECT" || hop.request.peer === undefined) return await handle(hop, options);

		const destination = peerIdFromMultihash(Digest.decode(hop.request.peer.id));
		const pair = [hop.connection.remotePeer.toString(), destination.toString()] as const;
		// A member with a reservation tries this relay in every ordinary dial, and the other end would take such a circuit
		// for a broken link. That end can dial it through the reservation instead.
		const isReserved = [hop.connection.remotePeer, destination].some((end) => server.reservations.has(end));
		if (isReserved || !this.#admits(pair, hop.connection)) return await handle(hop, options);

		let near: Stream | undefined;
		const unwrap = (): Stream => {
			near = hop.stream.unwrap();
			return near;
		};
		// A link to this node takes the place of a reservation. The server looks it up before its first `await`.
		server.reservations.set(destination, { signal: new AbortController().signal } as RelayReservation);
		const answered = handle({ ...hop, stream: { ...hop.stream, unwrap } }, options);
		server.reservations.delete(destination);
		this.#opening += 1;
		try {
			await answered;
		} finally {
			this.#opening -= 1;
			const far = this.#stops.get(options);
			if (near === undefined) far?.abort(new Error("the member that asked for the circuit has gone"));
			else if (far !== undefined) this.#follow({ pair, streams: [near, far], sizeBytes: 0, queuedBytes: 0 });
		}
	}

	#admits([from, to]: Circuit["pair"], asking: Connection): boolean {
		const { forwards, isMember, linkedConnection, limits } = this.#deps;
		return (
			forwards &&
			from !== to &&
			isMember(from) &&
			isMember(to) &&
			!isRelayed(asking.remoteAddr.toString()) &&
			linkedConnection(to) !== undefined &&
			this.#circuits.size + this.#opening < limits.forwardedCircuits
		);
	}

	/** Counts a circuit's bytes. libp2p's relay reads from a sender however slow the receiver is. */
	#follow(circuit: Circuit): void {
		const [from, to] = circuit.pair;
		const same = [...this.#circuits].filter(({ pair }) => pair[0] === from && pair[1] === to);
		if (same.length >= CIRCUITS_PER_DIRECTION) this.#close(same[0] as Circuit, "a newer circuit replaces it");
		this.#circuits.add(circuit);
		this.#deps.log.info({ from, to }, "relaying between two members that have no direct link");

		const onClose = (error: Error | undefined): void => {
			if (error !== undefined || circuit.streams.every(({ status }) => status !== "open"))
				this.#close(circuit, "one end of the circuit has closed");
		};
		for (const stream of circuit.streams) {
			stream.addEventListener("message", ({ data }) => {
				circuit.sizeBytes += data.byteLength;
				this.#queue(circuit, data.byteLength);
			});
			const send = stream.send.bind(stream);
			stream.send = (data) => {
				this.#queue(circuit, -data.byteLength);
				return send(data);
			};
			stream.addEventListener("close", ({ error }) => onClose(error));
		}
		if (circuit.streams.some(({ status }) => status !== "open")) this.#close(circuit, "it closed at once");
	}

	#queue(circuit: Circuit, sizeBytes: number): void {
		if (!this.#circuits.has(circuit)) return;
		circuit.queuedBytes += sizeBytes;
		this.#queuedBytes += sizeBytes;
		if (this.#queuedBytes <= this.#deps.limits.forwardedQueueBytes) return;

		const longest = [...this.#circuits].reduce((a, b) => (b.queuedBytes > a.queuedBytes ? b : a));
		const [from, to] = longest.pair;
		this.#deps.log.warn({ from, to }, "closed a relayed link whose receiver lags, because the queue is full");
		this.#close(longest, "the relay's queue is full");
	}

	#close(circuit: Circuit, why: string): void {
		if (!this.#circuits.delete(circuit)) return;
		this.#queuedBytes -= circuit.queuedBytes;
		for (const stream of circuit.streams) stream.abort(new Error(why));
	}
}
