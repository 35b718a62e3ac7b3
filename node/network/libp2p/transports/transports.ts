/**
 * The transport for TCP and WebSockets. libp2p's own cannot dial through a proxy or trust a private authority, so
 * every dial goes through the node's connector. Their TCP connections also send each short message in three packets.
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
import type { Multiaddr } from "@multiformats/multiaddr";
import { Connector } from "#node/outbound/connector.ts";
import type { ServerCertificate } from "#node/outbound/serverCertificate.ts";
import { type Endpoint, endpointOf, targetOf } from "./endpoint.ts";
import { SocketListener } from "./socketListener.ts";
import { StreamConnection } from "./streamConnection.ts";
import { requestWebSocket } from "./webSocket.ts";

/** A TCP connection is closed after this long without traffic, as by libp2p's own listener. */
export const TCP_IDLE_MS = 120_000;

/** Whether a connection has no streams, and is old enough to have idled out but for the multiplexer's pings. */
export function isUnused({ status, streams, timeline }: Connection): boolean {
	return status === "open" && streams.length === 0 && Date.now() - timeline.open >= TCP_IDLE_MS;
}

interface TransportSettings {
	/** The default uses no proxy and no private authority. */
	readonly connector?: Connector | undefined;
	readonly certificate?: ServerCertificate | undefined;
	/** The maximum number of inbound sockets per listen address. */
	readonly maxConnections: number;
}

export function transport(
	settings: TransportSettings,
): (components: { logger: ComponentLogger }) => Transport {
	return ({ logger }) => new ConnectorTransport(settings, logger);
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
		return this.dialFilter(addresses);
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
		return new SocketListener({ upgrader, certificate, maxConnections, idleMs: TCP_IDLE_MS, log: this.#log });
	}
}
