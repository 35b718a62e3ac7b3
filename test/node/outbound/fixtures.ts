/** A certificate authority's files and a CONNECT proxy, on loopback. */
import { readFileSync } from "node:fs";
import { chmod, copyFile, mkdtemp, rm } from "node:fs/promises";
import { createServer, type IncomingMessage } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished, vi } from "vitest";
import { Connector, type Dialer } from "#node/outbound/connector.ts";
import type { Environment } from "#node/outbound/proxy.ts";
import { listen } from "../integrations/alerts/receivers.ts";

export const TLS = join(import.meta.dirname, "tls");
export const AUTHORITY = readFileSync(join(TLS, "authority.crt"), "utf8");
export const PASSWORD = "p@ss:/wörd%#";

export function identity(name = "first") {
	return { cert: readFileSync(join(TLS, `${name}.crt`)), key: readFileSync(join(TLS, `${name}.key`)) };
}

/** A directory with node.crt and node.key, which `install` replaces. */
export async function certificateDirectory(name = "first") {
	const directory = await mkdtemp(join(tmpdir(), "althing-certificate-"));
	onTestFinished(() => rm(directory, { recursive: true }));
	async function install(certificate: string, key = certificate): Promise<void> {
		await copyFile(join(TLS, `${certificate}.crt`), join(directory, "node.crt"));
		await copyFile(join(TLS, `${key}.key`), join(directory, "node.key"));
		await chmod(join(directory, "node.key"), 0o600);
	}
	await install(name);
	return { directory, install, files: { certificate: "node.crt", key: "node.key" } };
}

/**
 * A proxy that requires a login, and tunnels only to the loopback ports in `routes`.
 * @param routes maps each allowed HOST:PORT to a port
 */
export async function startProxy(routes: Record<string, number>, scheme: "http" | "https" = "http") {
	const asked: string[] = [];
	const server = scheme === "https" ? createSecureServer(identity()) : createServer();
	server.on("connect", ({ url = "", headers }: IncomingMessage, client: Socket) => {
		asked.push(url);
		onTestFinished(() => void client.destroy());
		client.on("error", () => {});
		const login = headers["proxy-authorization"];
		// A proxy's answer may echo the login.
		if (login !== `Basic ${Buffer.from(`olga:${PASSWORD}`).toString("base64")}`)
			return client.end(`HTTP/1.1 407 ${login}\r\n\r\n`);
		const port = routes[url];
		if (port === undefined) return client.end("HTTP/1.1 403 Forbidden\r\n\r\n");
		const upstream = connect(port, "127.0.0.1", () => {
			client.write("HTTP/1.1 200 OK\r\n\r\n");
			client.pipe(upstream).pipe(client);
		});
		client.on("close", () => upstream.destroy());
		return upstream.on("error", () => client.destroy());
	});
	const port = await listen(server);
	return { asked, port, url: `${scheme}://olga:${encodeURIComponent(PASSWORD)}@127.0.0.1:${port}` };
}

/** A connector that trusts the test authority, resolves no name, and records the ports that it dials. */
export function walledConnector(environment: Environment, authorities = [AUTHORITY]) {
	const dialed: number[] = [];
	const resolve = vi.fn<Dialer["resolve"]>(() => Promise.reject({ code: "ENOTFOUND" }));
	const dial: Dialer["dial"] = (options) => {
		if (options.host !== "127.0.0.1") throw new Error("a test dials only loopback");
		dialed.push(options.port);
		return connect(options);
	};
	return {
		connector: new Connector({ environment, authorities, dialer: { resolve, dial } }),
		dialed,
		resolve,
	};
}
