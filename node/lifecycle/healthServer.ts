/**
 * Health endpoints over plain HTTP, on loopback by default: `/healthz` (liveness), `/readyz` (readiness to
 * take part in rounds) and `/metrics` (Prometheus). They are read-only and need no token.
 * `/readyz?exclude=NAME` skips a check, as in the Kubernetes API.
 */
import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import type { Registry } from "prom-client";
import { AlthingError } from "../../crypto/error.ts";
import { isLoopback } from "../outbound/loopback.ts";
import type { Part } from "./lifecycle.ts";

/** The result of each readiness check: true, or the reason it failed. */
export type Readiness = Readonly<Record<string, true | string>>;

export interface HealthServer extends Part {
	start(): Promise<void>;
	/** The listening port, or 0 before `start`. */
	readonly port: number;
}

/** The accepted Host headers. A web page could otherwise reach loopback through DNS rebinding. */
const OWN_HOST = /^(?:127(?:\.\d+){3}|localhost|\[::1\])(?::\d+)?$/;

/**
 * Creates the server. Its `start` throws `health.port_taken` or `health.listen_failed`.
 * @param options.port 0 picks a free port
 * @param options.ready called for each `/readyz` request, which returns 200 only if every check is true
 */
export function createHealthServer(options: {
	host: string;
	port: number;
	/** Where the operator sets the port, for errors. */
	setting?: string;
	registry: Registry;
	ready: () => Readiness | Promise<Readiness>;
}): HealthServer {
	const server = createServer((request, response) => {
		answer(request, response, options).catch((error: unknown) => {
			if (response.headersSent) response.destroy();
			else reply(response, 500, "text/plain", `${error instanceof Error ? error.message : error}\n`);
		});
	});
	server.requestTimeout = 5_000;
	server.headersTimeout = 5_000;
	server.maxConnections = 32;
	return {
		get port() {
			return (server.address() as AddressInfo | null)?.port ?? 0;
		},
		start: () => listen(server, options.host, options.port, options.setting ?? "health.port in node.yaml"),
		stop: () =>
			new Promise((resolve) => {
				server.close(() => resolve());
				server.closeAllConnections();
			}),
	};
}

async function answer(
	request: IncomingMessage,
	response: ServerResponse,
	{
		host,
		registry,
		ready,
	}: { host: string; registry: Registry; ready: () => Readiness | Promise<Readiness> },
): Promise<void> {
	// On other addresses, clients may use any name of the pod or machine.
	if (isLoopback(host) && !OWN_HOST.test(request.headers.host ?? ""))
		return reply(response, 421, "text/plain", "unrecognized Host header\n");
	if (request.method !== "GET" && request.method !== "HEAD") {
		response.setHeader("allow", "GET, HEAD");
		return reply(response, 405, "text/plain", "only GET and HEAD are allowed\n");
	}
	const [path, query] = (request.url ?? "").split("?", 2);
	switch (path) {
		case "/healthz":
			return reply(response, 200, "text/plain", "ok\n");
		case "/readyz": {
			const excluded = new URLSearchParams(query).getAll("exclude");
			const checks = Object.fromEntries(
				Object.entries(await ready()).filter(([name]) => !excluded.includes(name)),
			);
			const isReady = Object.values(checks).every((check) => check === true);
			return reply(
				response,
				isReady ? 200 : 503,
				"application/json",
				`${JSON.stringify({ ready: isReady, checks })}\n`,
			);
		}
		case "/metrics":
			return reply(response, 200, registry.contentType, await registry.metrics());
		default:
			return reply(response, 404, "text/plain", "not found; use /healthz, /readyz or /metrics\n");
	}
}

function reply(response: ServerResponse, status: number, contentType: string, body: string): void {
	response.writeHead(status, { "content-type": contentType, "cache-control": "no-store" });
	response.end(body);
}

async function listen(server: Server, host: string, port: number, setting: string): Promise<void> {
	await once(server.listen(port, host), "listening").catch((cause: NodeJS.ErrnoException) => {
		const taken = cause.code === "EADDRINUSE";
		throw new AlthingError(
			taken ? "health.port_taken" : "health.listen_failed",
			taken
				? `Port ${port} on ${host} for the health endpoints is taken. Set ${setting} to another port, or to 0 for a free one.`
				: `The health endpoints cannot listen on ${host}:${port}: ${cause.message}.`,
			{ host, port },
			{ cause },
		);
	});
}
