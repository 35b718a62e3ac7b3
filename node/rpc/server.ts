/**
 * The admin RPC's listeners: a Unix socket in the data directory, and optionally HTTP, which requires TLS
 * unless it is on loopback. The dashboard gets its own loopback port on first use.
 *
 * ```ts
 * const rpc = createRpcServer({ services, tokens, events, socketPath, version, log, clock });
 * await rpc.start();
 * ```
 */
import { chmod, lstat, stat, unlink } from "node:fs/promises";
import { createServer, type RequestListener, type Server, type ServerOptions } from "node:http";
import { type AddressInfo, connect, isIPv4, isIPv6 } from "node:net";
import { dirname } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import { quotePath } from "../../src/shell.ts";
import type { Clock } from "../api/clock.ts";
import type { AuditLog } from "../api/compliance/auditLog.ts";
import { checkSocketPath } from "../api/paths.ts";
import type { Services } from "../api/services.ts";
import { type DashboardSettings, dashboardSettings } from "../config/dashboard.ts";
import { listen } from "../network/listen.ts";
import { followRenewals, readTls } from "../network/tlsFiles.ts";
import { Connector } from "../outbound/connector.ts";
import type { CertificateFiles } from "../outbound/serverCertificate.ts";
import { type Log, RpcApp } from "./app.ts";
import type { CallEntries } from "./auditEntries.ts";
import type { Outbound } from "./dashboard/oidc/provider.ts";
import { DashboardOnDemand, LOOPBACK_HOST } from "./dashboard/onDemand.ts";
import type { EventHub } from "./events.ts";
import type { ListenerBindings } from "./http/access.ts";
import { defaultLimits, type RpcLimits } from "./limits.ts";
import type { TokenStore } from "./tokens.ts";

const SUBJECT = "the admin RPC";

export interface HttpListener {
	readonly host: string;
	/** 0 picks a free port. */
	readonly port: number;
	/** Paths of the PEM certificate chain and private key. Required unless `host` is a loopback address. */
	readonly tls?: CertificateFiles | undefined;
}

export interface RpcServerOptions {
	readonly services: Services;
	readonly tokens: TokenStore;
	readonly events: EventHub;
	/** Records calls and refusals in the audit log. */
	readonly calls?: CallEntries | undefined;
	/** Must be in a directory with mode 0700. */
	readonly socketPath: string;
	readonly http?: HttpListener | undefined;
	readonly dashboard?: Partial<DashboardSettings> | undefined;
	/** How to reach an OpenID provider. Defaults to direct connections, and secrets beside the socket. */
	readonly outbound?: Outbound | undefined;
	/** Records dashboard sessions. */
	readonly audit?: Pick<AuditLog, "append"> | undefined;
	/** The node's version, for the OpenAPI document. */
	readonly version: string;
	readonly log: Log;
	readonly clock: Clock;
	readonly limits?: Partial<RpcLimits> | undefined;
}

export interface RpcServer {
	/**
	 * Starts all listeners, or none. Throws `rpc.tls_required`, `rpc.socket_in_use`,
	 * `rpc.socket_path_too_long`, `rpc.socket_directory_open`, `rpc.port_taken`, `rpc.cannot_listen`,
	 * `rpc.tls_files`.
	 */
	start(): Promise<void>;
	/** Ends calls and streams, closes the listeners and removes the socket. */
	stop(): Promise<void>;
	/** The listening addresses, available after `start`. */
	readonly addresses: { readonly socketPath: string; readonly url?: string | undefined };
}

/** Creates the server, which listens only after `start`. Throws `rpc.tls_required`. */
export function createRpcServer(options: RpcServerOptions): RpcServer {
	const { socketPath, http, log } = options;
	const limits = { ...defaultLimits, ...options.limits };
	const stopping = new AbortController();
	const dashboard = new DashboardOnDemand({
		...options,
		settings: dashboardSettings.parse(options.dashboard ?? {}),
		limits,
		outbound: options.outbound ?? { directory: dirname(socketPath), connector: new Connector() },
		listen: startDashboard,
	});
	const app = new RpcApp({ ...options, dashboard, limits, stopping: stopping.signal });
	const listening: Server[] = [];
	let url: string | undefined;

	if (http !== undefined && http.tls === undefined && !isLoopback(http.host)) {
		throw new AlthingError(
			"rpc.tls_required",
			`The admin RPC cannot listen on ${http.host} without TLS, because tokens would cross the network unencrypted. Configure a certificate and key, or use a loopback address.`,
			{ host: http.host },
		);
	}

	const serverOptions: ServerOptions = {
		headersTimeout: Math.min(10_000, limits.requestTimeoutMs),
		requestTimeout: limits.requestTimeoutMs,
		keepAliveTimeout: 5_000,
		connectionsCheckingInterval: Math.max(100, Math.min(5_000, limits.requestTimeoutMs / 2)),
	};

	function listenerOf(bindings: ListenerBindings): RequestListener {
		return (request, response) => void app.serve(request, response, bindings);
	}

	async function startSocket(): Promise<void> {
		await prepareSocketPath(socketPath);
		// HTTP clients send `localhost` as the host of a Unix socket.
		const server = createServer(serverOptions, listenerOf({ hosts: new Set(["localhost"]) }));
		server.maxConnections = limits.connections;
		await listen(server, { path: socketPath }, SUBJECT);
		listening.push(server);
		// The directory's mode protects the socket until this call.
		await chmod(socketPath, 0o600);
	}

	async function secureServer(files: CertificateFiles, handler: RequestListener): Promise<Server> {
		const served = await readTls(files);
		const server = (await import("node:https")).createServer({ ...serverOptions, ...served }, handler);
		followRenewals(server, { subject: SUBJECT, files, served, log, signal: stopping.signal });
		return server;
	}

	async function startHttp(listener: HttpListener): Promise<void> {
		const hosts = listener.tls === undefined ? new Set<string>() : undefined;
		const handler = listenerOf({ hosts });
		const server =
			listener.tls === undefined
				? createServer(serverOptions, handler)
				: await secureServer(listener.tls, handler);
		server.maxConnections = limits.connections;
		const host = listener.host === "localhost" ? "127.0.0.1" : listener.host;
		await listen(server, { host, port: listener.port }, SUBJECT);
		listening.push(server);
		const address = server.address();
		const port = typeof address === "object" && address !== null ? address.port : listener.port;
		const literal = isIPv6(host) ? `[${host}]` : host;
		for (const name of ["localhost", "127.0.0.1", "[::1]", literal]) hosts?.add(`${name}:${port}`);
		url = `${listener.tls === undefined ? "http" : "https"}://${literal}:${port}`;
	}

	async function startDashboard(port: number): Promise<string> {
		const hosts = { has: (host: string) => LOOPBACK_HOST.test(host) };
		const server = createServer(serverOptions, listenerOf({ hosts, sessionsOnly: true }));
		server.maxConnections = limits.connections;
		await listen(server, { host: "127.0.0.1", port }, SUBJECT);
		listening.push(server);
		const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
		log.info({ url: origin }, "dashboard listening");
		// A shutdown may have begun while the dashboard was loading.
		if (stopping.signal.aborted) await stop();
		return origin;
	}

	async function stop(): Promise<void> {
		stopping.abort();
		const servers = listening.splice(0);
		await Promise.all(
			servers.map((server) => {
				const closed = new Promise<void>((resolve) => server.close(() => resolve()));
				server.closeIdleConnections();
				// Aborted calls respond promptly. Disconnect any client that does not read its response.
				const cut = setTimeout(() => server.closeAllConnections(), 500);
				return closed.finally(() => clearTimeout(cut));
			}),
		);
		await dashboard.stop();
	}

	return {
		async start() {
			try {
				await startSocket();
				if (http !== undefined) await startHttp(http);
				await dashboard.start();
			} catch (error) {
				await stop();
				throw error;
			}
			log.info({ socketPath, url }, "admin RPC listening");
		},
		stop,
		get addresses() {
			return { socketPath, url };
		},
	};
}

function isLoopback(host: string): boolean {
	return host === "localhost" || host === "::1" || (isIPv4(host) && host.startsWith("127."));
}

/**
 * Checks the socket's directory and removes a stale socket. Never removes a live socket or any other file.
 */
async function prepareSocketPath(path: string): Promise<void> {
	checkSocketPath(path);
	const directory = dirname(path);
	if (((await stat(directory)).mode & 0o077) !== 0) {
		throw new AlthingError(
			"rpc.socket_directory_open",
			`Other users can access ${directory}, the directory of the admin socket. Run: chmod 700 ${quotePath(directory)}`,
			{ directory },
		);
	}
	const found = await lstat(path).catch(() => undefined);
	if (found === undefined) return;
	const inUse = !found.isSocket() || (await answers(path));
	if (inUse) {
		throw new AlthingError(
			"rpc.socket_in_use",
			`${path} is in use. Is another node running on this directory?`,
			{ path },
		);
	}
	await unlink(path);
}

function answers(socketPath: string): Promise<boolean> {
	return new Promise((resolve) => {
		const socket = connect(socketPath);
		socket.once("connect", () => {
			socket.destroy();
			resolve(true);
		});
		socket.once("error", () => resolve(false));
	});
}
