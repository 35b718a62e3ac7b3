/** Opens all outbound connections of integrations, under the address guard and one timeout. */
import type { Socket } from "node:net";
import type { ConnectionOptions } from "node:tls";
import { AlthingError } from "#crypto/error.ts";
import type { Destination } from "../../config/destination.ts";
import { type Connector, type Target, unlessAborted } from "../../outbound/connector.ts";
import { explain, OutboundError } from "../../outbound/failure.ts";
import { readCertificates } from "../../outbound/secrets.ts";
import { requireAllowed, requireAllowedName } from "./addressGuard.ts";

const DEFAULT_TIMEOUT_MS = 15_000;

export interface Outbound {
	/** The data directory, against which relative paths are resolved. */
	readonly directory: string;
	readonly connector: Connector;
	readonly signal: AbortSignal;
	/** The timeout of the whole exchange. Defaults to 15 s. */
	readonly timeoutMs?: number | undefined;
}

export interface Server extends Destination {
	readonly host: string;
	readonly port: number;
	/**
	 * Only `https` uses the proxy. With `starttls`, the exchange must start TLS itself, using the options that it
	 * receives.
	 */
	readonly security: "https" | "tls" | "starttls" | "none";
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
	{ directory, connector, signal, timeoutMs = DEFAULT_TIMEOUT_MS }: Outbound,
	exchange: (socket: Socket, tlsOptions: () => ConnectionOptions) => Promise<Result>,
): Promise<Result> {
	signal.throwIfAborted();
	const { host, port, certificateAuthority: file, identity } = server;
	const ended = new AbortController();
	const end = (reason: unknown) => ended.abort(reason);
	const late = new AlthingError(
		"egress.timeout",
		`${host}:${port} did not answer within ${timeoutMs / 1000} s.`,
	);
	const timer = setTimeout(end, timeoutMs, late);
	signal.addEventListener("abort", end);
	let socket: Socket | undefined;
	try {
		const ca = file && (await unlessAborted(readCertificates(directory, file), ended.signal));
		const tls = { ...(ca && { ca }), ...identity };
		socket = (await connector.connect(targetOf(server, tls), ended.signal)).on("error", end);
		return await unlessAborted(
			exchange(socket, () => connector.tlsOptions(host, tls)),
			ended.signal,
		);
	} catch (cause) {
		signal.throwIfAborted();
		throw failureOf(server, connector, cause);
	} finally {
		clearTimeout(timer);
		signal.removeEventListener("abort", end);
		socket?.destroy();
	}
}

function targetOf({ host, port, security, allowPrivate }: Server, tls: Target["tls"]): Target {
	const rules = { allowPrivate, isEncrypted: security !== "none" };
	return {
		host,
		port,
		usesProxy: security === "https",
		tls: security === "https" || security === "tls" ? tls : undefined,
		guard: (address) =>
			address === undefined ? requireAllowedName(host, rules) : requireAllowed(host, address, rules),
	};
}

function failureOf(server: Server, connector: Connector, cause: unknown): AlthingError {
	const { host, port } = server;
	if (cause instanceof OutboundError) {
		const code = cause.isTimeout ? "egress.timeout" : cause.code;
		return new AlthingError(code, cause.message + adviceFor(server, connector, cause), cause.facts);
	}
	if (cause instanceof AlthingError) return cause;
	const { reason } = explain(cause);
	return new AlthingError("egress.unreachable", `The connection to ${host}:${port} failed: ${reason}.`);
}

function adviceFor(
	{ security }: Server,
	{ proxy }: Connector,
	{ step, systemCode = "" }: OutboundError,
): string {
	if (step === "tls")
		return /CERT|SIGNATURE/.test(systemCode) ? " Check its certificate and certificateAuthority." : "";
	return proxy !== undefined && security !== "https" ? " Only https:// URLs use the proxy." : "";
}
