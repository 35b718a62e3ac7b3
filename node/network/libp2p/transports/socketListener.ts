/** Accepts plain TCP or WebSockets. Each TLS connection gets the certificate that is current when it arrives. */
import { once, setMaxListeners } from "node:events";
import {
	createServer as createHttpServer,
	type Server as HttpServer,
	type IncomingMessage,
	type ServerResponse,
} from "node:http";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import type { Duplex } from "node:stream";
import { TLSSocket } from "node:tls";
import {
	type Listener,
	type ListenerEvents,
	type Logger,
	TypedEventEmitter,
	type Upgrader,
} from "@libp2p/interface";
import { getThinWaistAddresses, ipPortToMultiaddr } from "@libp2p/utils";
import type { Multiaddr } from "@multiformats/multiaddr";
import { noCertificate, type ServerCertificate } from "#node/outbound/serverCertificate.ts";
import { type Endpoint, endpointOf } from "./endpoint.ts";
import { StreamConnection } from "./streamConnection.ts";
import { webSocketAcceptor } from "./webSocket.ts";

/** The time for TLS and the HTTP upgrade together, so that idle sockets cannot hold every slot. */
const OPENING_MS = 10_000;

const SUFFIXES = { tcp: "", ws: "/ws", wss: "/tls/ws" };

interface ListenerParts {
	readonly upgrader: Upgrader;
	readonly log: Logger;
	readonly certificate: ServerCertificate | undefined;
	readonly maxConnections: number;
	/** A plain TCP connection is closed after this long without traffic. */
	readonly idleMs: number;
}

export class SocketListener extends TypedEventEmitter<ListenerEvents> implements Listener {
	readonly #parts: ListenerParts;
	readonly #server: Server = createServer({ pauseOnConnect: true, noDelay: true, keepAlive: true });
	/** It only parses requests. `#server` owns the port. */
	readonly #http: HttpServer = createHttpServer(answerPlainRequest);
	readonly #sockets = new Set<Socket>();
	readonly #deadlines = new WeakMap<Duplex, NodeJS.Timeout>();
	readonly #closing = new AbortController();
	#listening: { readonly address: Multiaddr; readonly suffix: string } | undefined;

	constructor(parts: ListenerParts) {
		super();
		this.#parts = parts;
		this.#server.maxConnections = parts.maxConnections;
		setMaxListeners(0, this.#closing.signal);
		this.#http.on(
			"upgrade",
			webSocketAcceptor((stream, { socket }) => void this.#upgrade(stream, socket, SUFFIXES.ws)),
		);
	}

	/** @throws AlthingError `network.bad_certificate`; the system's errors */
	async listen(address: Multiaddr): Promise<void> {
		const { kind, host, port, family } = endpointOf(address) as Endpoint;
		const certificate = kind === "wss" ? this.#parts.certificate : undefined;
		if (kind === "wss" && certificate === undefined) throw noCertificate(`${address}`);
		this.#server.on("connection", (socket) => {
			this.#sockets.add(socket.on("error", () => {}).once("close", () => this.#sockets.delete(socket)));
			void (kind === "tcp" ? this.#acceptTcp(socket) : this.#acceptWebSocket(socket, certificate));
		});
		await once(this.#server.listen({ host, port, ipv6Only: family === 6 }), "listening");
		this.#server.on("error", (error) => this.#parts.log.error("could not accept a connection - %e", error));
		this.#listening = { address, suffix: SUFFIXES[kind] };
		this.safeDispatchEvent("listening");
	}

	getAddrs(): Multiaddr[] {
		if (this.#listening === undefined) return [];
		const { address, suffix } = this.#listening;
		const { port } = this.#server.address() as AddressInfo;
		return getThinWaistAddresses(address, port).map((bare) => bare.encapsulate(suffix));
	}

	updateAnnounceAddrs(): void {}

	async close(): Promise<void> {
		this.#listening = undefined;
		this.#closing.abort();
		const closed = new Promise((resolve) => this.#server.close(resolve));
		for (const socket of this.#sockets) {
			// This tick's writes are still gathered.
			socket.uncork();
			socket.destroy();
		}
		await closed;
		this.safeDispatchEvent("close");
	}

	#acceptTcp(socket: Socket): Promise<void> {
		socket.setTimeout(this.#parts.idleMs, () => socket.destroy());
		return this.#upgrade(socket.resume(), socket, SUFFIXES.tcp);
	}

	async #acceptWebSocket(plain: Socket, certificate: ServerCertificate | undefined): Promise<void> {
		const deadline = setTimeout(() => plain.destroy(), OPENING_MS);
		plain.once("close", () => clearTimeout(deadline));
		const secureContext = await certificate?.context();
		if (plain.destroyed) return;
		const socket = secureContext ? new TLSSocket(plain, { isServer: true, secureContext }) : plain;
		this.#deadlines.set(socket, deadline);
		this.#http.emit("connection", socket);
		socket.resume();
	}

	async #upgrade(stream: Duplex, socket: Socket, suffix: string): Promise<void> {
		const { upgrader, log } = this.#parts;
		const { remoteAddress, remotePort } = socket;
		clearTimeout(this.#deadlines.get(socket));
		stream.on("error", () => {});
		try {
			// This throws if the socket has already closed.
			const remoteAddr = ipPortToMultiaddr(remoteAddress ?? "", remotePort ?? 0).encapsulate(suffix);
			const connection = new StreamConnection(stream, { remoteAddr, direction: "inbound", log });
			await upgrader.upgradeInbound(connection, { signal: this.#closing.signal });
		} catch (error) {
			log.error("inbound connection failed to upgrade - %e", error);
			stream.destroy();
		}
	}
}

/** Answers a request that asks for no WebSocket. Load balancers check `/` by default, and accept only status 200. */
function answerPlainRequest({ method = "", url = "" }: IncomingMessage, response: ServerResponse): void {
	const isHealthCheck = ["GET", "HEAD"].includes(method) && /^\/(healthz)?(\?|$)/.test(url);
	response
		.writeHead(isHealthCheck ? 200 : 400, { connection: "close", "cache-control": "no-store" })
		.end(isHealthCheck ? "ok\n" : "Only WebSocket connections are supported");
}
