/**
 * In-memory sockets, over which the admin RPC runs with its real HTTP server and client. No code in a scenario can open a
 * real socket: connections to anything but a simulated listener on the same host are refused.
 */
import dgram from "node:dgram";
import { rmSync, writeFileSync } from "node:fs";
import http from "node:http";
import net from "node:net";
import { Duplex } from "node:stream";
import { createSystemError, type Host, intercept, type SimulatedProcess } from "./process.ts";

const LATENCY_MS = 0.05;
const FIRST_FREE_PORT = 40_000;

interface Listener {
	readonly server: net.Server;
	readonly process: SimulatedProcess;
	readonly port: number | undefined;
	readonly sockets: Set<MemorySocket>;
	readonly unlisten: () => void;
}

interface Address {
	readonly path?: string | undefined;
	readonly port?: number | undefined;
}

const listenersByServer = new WeakMap<net.Server, Listener>();
const listeners = new Map<string, Listener>();

function nameAddress(host: Host, { path, port }: Address): string {
	return path ?? `${host.name}:${port}`;
}

class MemorySocket extends Duplex {
	other: MemorySocket | undefined;
	readonly #process: SimulatedProcess;
	readonly #forget: () => void;
	#timeoutMs = 0;
	#cancelTimeout = () => {};

	constructor(process: SimulatedProcess) {
		super({ allowHalfOpen: false });
		this.#process = process;
		this.#forget = process.onEnd(() => this.#send(null));
	}

	override _read(): void {}

	override _write(chunk: Buffer, _encoding: string, done: () => void): void {
		if (this.#process.isAlive) this.#send(Buffer.from(chunk));
		this.#restartTimeout();
		done();
	}

	override _final(done: () => void): void {
		this.#send(null);
		done();
	}

	override _destroy(error: Error | null, done: (error: Error | null) => void): void {
		this.#send(null);
		this.#cancelTimeout();
		this.#forget();
		done(error);
	}

	setTimeout(timeoutMs: number): this {
		this.#timeoutMs = timeoutMs;
		this.#restartTimeout();
		return this;
	}

	setNoDelay(): void {}

	setKeepAlive(): void {}

	ref(): void {}

	unref(): void {}

	destroySoon(): void {
		this.end(() => this.destroy());
	}

	/** @param chunk null ends the stream */
	#send(chunk: Buffer | null): void {
		const { other } = this;
		if (other === undefined) return;
		if (chunk === null) this.other = undefined;
		other.#process.after(LATENCY_MS, () => {
			if (other.destroyed) return;
			other.#restartTimeout();
			other.push(chunk);
		});
	}

	#restartTimeout(): void {
		this.#cancelTimeout();
		if (this.#timeoutMs > 0)
			this.#cancelTimeout = this.#process.after(this.#timeoutMs, () => this.emit("timeout"));
	}
}

function connect(process: SimulatedProcess, address: Address): MemorySocket {
	const socket = new MemorySocket(process);
	const listener = listeners.get(nameAddress(process.host, address));
	if (listener === undefined) {
		const refused = createSystemError("ECONNREFUSED", "connection refused", "connect");
		process.after(LATENCY_MS, () => socket.destroy(refused));
		return socket;
	}

	const accepted = new MemorySocket(listener.process);
	[socket.other, accepted.other] = [accepted, socket];
	listener.sockets.add(accepted);
	accepted.once("close", () => listener.sockets.delete(accepted));
	listener.process.after(0, () => listener.server.emit("connection", accepted));
	process.after(0, () => socket.emit("connect"));
	return socket;
}

function listen(process: SimulatedProcess, server: net.Server, { path, port }: Address): void {
	if (port === 0) {
		port = FIRST_FREE_PORT;
		while (listeners.has(nameAddress(process.host, { port }))) port++;
	}
	const name = nameAddress(process.host, { path, port });
	if (listeners.has(name)) {
		server.emit("error", createSystemError("EADDRINUSE", "address already in use", "listen"));
		return;
	}

	// An empty file stands for the socket, so that its mode can be set and checked.
	if (path !== undefined) writeFileSync(path, "");
	const unlisten = () => {
		forget();
		listeners.delete(name);
		listenersByServer.delete(server);
		if (path !== undefined) rmSync(path, { force: true });
	};
	const forget = process.onEnd(unlisten);
	const listener = { server, process, port, sockets: new Set<MemorySocket>(), unlisten };
	listeners.set(name, listener);
	listenersByServer.set(server, listener);
	// An HTTP server starts a real timer on this event, which would outlive a crash.
	for (const handler of server.rawListeners("listening"))
		if (handler.name === "setupConnectionsTracking") server.off("listening", handler as () => void);
	server.emit("listening");
}

function parseAddress(first: Address | string | number): Address {
	if (typeof first === "string") return { path: first };
	return typeof first === "number" ? { port: first } : first;
}

export function simulateSockets(): void {
	intercept(net.Server.prototype, "listen", function (process, where, ...rest) {
		if (typeof rest.at(-1) === "function") this.once("listening", rest.at(-1));
		process.after(0, () => listen(process, this, parseAddress(where)));
		return this;
	});
	intercept(net.Server.prototype, "address", function () {
		const port = listenersByServer.get(this)?.port;
		return port === undefined ? null : { address: "127.0.0.1", family: "IPv4", port };
	});
	intercept(net.Server.prototype, "close", function (process, closed = () => {}) {
		const listener = listenersByServer.get(this);
		listener?.unlisten();
		// Calls in progress get a moment to answer.
		process.after(1, () => {
			for (const socket of listener?.sockets ?? []) socket.destroy();
			this.emit("close");
			closed();
		});
		return this;
	});
	// `freePort` reserves its port in this way. A real port that is taken would make it draw another random number.
	intercept(dgram.Socket.prototype, "bind", function (process) {
		process.after(0, () => this.emit("listening"));
		return this;
	});
	for (const name of ["connect", "createConnection"] as const)
		intercept(net, name, (process, where) => connect(process, parseAddress(where)));
	intercept(http.Agent.prototype, "createConnection", (process, { socketPath, port, timeout = 0 }) =>
		connect(process, { path: socketPath, port }).setTimeout(timeout),
	);
	intercept(net.Socket.prototype, "connect", function (process) {
		process.after(0, () => this.destroy(createSystemError("ECONNREFUSED", "connection refused", "connect")));
		return this;
	});
}
