/**
 * Opens all outbound connections of integrations. A name is resolved once and only the checked addresses are
 * dialed, which prevents DNS rebinding.
 */
import type { LookupAddress } from "node:dns";
import { lookup } from "node:dns/promises";
import { once } from "node:events";
import { connect, isIP, type Socket, type TcpNetConnectOpts } from "node:net";
import { type ConnectionOptions, connect as connectTls } from "node:tls";
import { AlthingError } from "../../../crypto/error.ts";
import type { Destination } from "../../config/destination.ts";
import { requireAllowed } from "./addressGuard.ts";
import { readCertificates } from "./secrets.ts";

const DEFAULT_TIMEOUT_MS = 15_000;

export interface Dialer {
	resolve(host: string): Promise<LookupAddress[]>;
	dial(options: TcpNetConnectOpts): Socket;
}

const systemDialer: Dialer = { resolve: (host) => lookup(host, { all: true }), dial: connect };

export interface Outbound {
	/** The data directory, against which relative paths are resolved. */
	readonly directory: string;
	readonly signal: AbortSignal;
	/** The timeout of the whole exchange. Defaults to 15 s. */
	readonly timeoutMs?: number | undefined;
	readonly dialer?: Dialer;
}

export interface Server extends Destination {
	readonly host: string;
	readonly port: number;
	/** With `starttls`, the exchange must start TLS itself, using the options that it receives. */
	readonly security: "tls" | "starttls" | "none";
	/** PEM, for mutual TLS. */
	readonly identity?: { readonly cert: string; readonly key: string } | undefined;
}

/**
 * Connects, runs `exchange`, and closes the connection whatever happens.
 * @throws AlthingError `egress.address_refused`, `egress.bad_file`, `egress.timeout`, `egress.unreachable`, and those
 *   of `exchange`; the signal's reason when it aborts
 */
export async function withConnection<Result>(
	server: Server,
	{ directory, signal, timeoutMs = DEFAULT_TIMEOUT_MS, dialer = systemDialer }: Outbound,
	exchange: (socket: Socket, tls: ConnectionOptions) => Promise<Result>,
): Promise<Result> {
	signal.throwIfAborted();
	const { host, port, security, allowPrivate } = server;
	const failed = Promise.withResolvers<never>();
	const unlessFailed = <Value>(step: Promise<Value>) => Promise.race([failed.promise, step]);
	const abort = () => failed.reject(signal.reason);
	const late = `${host}:${port} did not answer within ${timeoutMs / 1000} s.`;
	const timer = setTimeout(() => failed.reject(new AlthingError("egress.timeout", late)), timeoutMs);
	signal.addEventListener("abort", abort);
	let socket: Socket | undefined;
	try {
		const tls = await unlessFailed(tlsOptions(server, directory));
		const family = isIP(host);
		const addresses = family === 0 ? await unlessFailed(dialer.resolve(host)) : [{ address: host, family }];
		for (const { address } of addresses)
			requireAllowed(host, address, { allowPrivate, isEncrypted: security !== "none" });
		socket = dialer.dial({
			host,
			port,
			autoSelectFamily: true,
			lookup: (_host, _options, found) => setImmediate(found, null, addresses),
		});
		await unlessFailed(once(socket.on("error", failed.reject), "connect"));
		if (security === "tls") {
			socket = connectTls({ ...tls, socket }).on("error", failed.reject);
			await unlessFailed(once(socket, "secureConnect"));
		}
		return await unlessFailed(exchange(socket, tls));
	} catch (cause) {
		if (cause instanceof AlthingError || signal.aborted) throw cause;
		// Report only the code, because the message may quote the server, which may echo the request.
		const { code = "no reason given" } = cause as NodeJS.ErrnoException;
		throw new AlthingError(
			"egress.unreachable",
			`The connection to ${host}:${port} failed (${code}).${adviceOn(code)}`,
		);
	} finally {
		clearTimeout(timer);
		signal.removeEventListener("abort", abort);
		socket?.destroy();
	}
}

function adviceOn(code: string): string {
	if (code.endsWith("CERTIFICATE_REQUIRED")) return " The server requires a client certificate.";
	return /CERT|SIGNATURE/.test(code) ? " Check its certificate and certificateAuthority." : "";
}

async function tlsOptions(server: Server, directory: string): Promise<ConnectionOptions> {
	const { host, certificateAuthority, identity } = server;
	return {
		host,
		minVersion: "TLSv1.2",
		// Always verify, regardless of NODE_TLS_REJECT_UNAUTHORIZED.
		rejectUnauthorized: true,
		...(isIP(host) === 0 && { servername: host }),
		...(certificateAuthority !== undefined && {
			ca: await readCertificates(directory, certificateAuthority),
		}),
		...identity,
	};
}
