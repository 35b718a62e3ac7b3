/**
 * The transports for TCP and WebSockets. libp2p's own cannot dial through a proxy or trust a private authority, so
 * every dial goes through the node's connector. The library only accepts TCP connections.
 */
import {
	type ComponentLogger,
	type Connection,
	type CreateListenerOptions,
	type DialTransportOptions,
	type Listener,
	serviceCapabilities,
	type Transport,
	transportSymbol,
} from "@libp2p/interface";
import { type TCPComponents, tcp } from "@libp2p/tcp";
import type { Multiaddr } from "@multiformats/multiaddr";
import { Connector } from "../../../outbound/connector.ts";
import type { ServerCertificate } from "../../../outbound/serverCertificate.ts";
import { type Endpoint, endpointOf, targetOf } from "./endpoint.ts";
import { StreamConnection } from "./streamConnection.ts";
import { requestWebSocket } from "./webSocket.ts";
import { SocketListener } from "./socketListener.ts";

/** The limit that libp2p's listener applies at the other end. */
export const TCP_IDLE_MS = 120_000;

interface TransportSettings {
	/** The default uses no proxy and no private authority. */
	readonly connector?: Connector | undefined;
	readonly certificate?: ServerCertificate | undefined;
	/** The maximum number of inbound sockets per listen address. */
	readonly maxConnections: number;
}

export function transports(settings: TransportSettings): ((components: TCPComponents) => Transport)[] {
	return [
		({ logger }) => new ConnectorTransport(settings, logger),
		(components) => listeningOnly(tcp({ maxConnections: settings.maxConnections, backlog: 64 })(components)),
	];
}

/** The library would dial addresses that the connector does not accept, such as a Unix socket that a peer announces. */
function listeningOnly(library: Transport): Transport {
	return {
		[transportSymbol]: true,
		[Symbol.toStringTag]: library[Symbol.toStringTag],
		dialFilter: () => [],
		dial: () => Promise.reject(new Error("This transport only listens.")),
		listenFilter: (addresses) => library.listenFilter(addresses),
		createListener: (options) => library.createListener(options),
	};
}

class ConnectorTransport implements Transport {
	readonly [transportSymbol] = true;
	readonly [Symbol.toStringTag] = "althing/connector";
	readonly [serviceCapabilities] = ["@libp2p/transport"];
	readonly #settings: TransportSettings;
	readonly #connector: Connector;
	readonly #log: ReturnType<ComponentLogger["forComponent"]>;

	constructor(settings: TransportSettings, logger: ComponentLogger) {
		this.#settings = settings;
		this.#connector = settings.connector ?? new Connector();
		this.#log = logger.forComponent("althing:transport");
	}

	dialFilter(addresses: Multiaddr[]): Multiaddr[] {
		return addresses.filter((address) => endpointOf(address) !== undefined);
	}

	listenFilter(addresses: Multiaddr[]): Multiaddr[] {
		return this.dialFilter(addresses).filter((address) => endpointOf(address)?.kind !== "tcp");
	}

	/** @throws OutboundError until the connection is open, and then the errors of libp2p's handshake */
	async dial(remoteAddr: Multiaddr, options: DialTransportOptions): Promise<Connection> {
		const endpoint = endpointOf(remoteAddr) as Endpoint;
		const target = targetOf(endpoint);
		const socket = await this.#connector.connect(target, options.signal);
		const proxy = this.#connector.proxyFor(target);
		const stream =
			endpoint.kind === "tcp"
				? socket.setTimeout(TCP_IDLE_MS, () => socket.destroy())
				: await requestWebSocket(socket, { ...endpoint, host: target.host, proxy }, options.signal);
		const connection = new StreamConnection(stream, { remoteAddr, direction: "outbound", log: this.#log });
		try {
			return await options.upgrader.upgradeOutbound(connection, options);
		} catch (error) {
			connection.abort(error as Error);
			throw error;
		}
	}

	createListener({ upgrader }: CreateListenerOptions): Listener {
		const { certificate, maxConnections } = this.#settings;
		return new SocketListener({ upgrader, certificate, maxConnections, log: this.#log });
	}
}
