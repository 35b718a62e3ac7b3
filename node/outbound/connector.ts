/**
 * Opens the node's outbound TCP and TLS connections. The route depends only on the destination and the settings: a
 * connection that should use the proxy is never tried directly, and a certificate is always verified.
 */
import type { LookupAddress } from "node:dns";
import { lookup } from "node:dns/promises";
import { addAbortListener, once } from "node:events";
import { connect, isIP, type Socket, type TcpNetConnectOpts } from "node:net";
import nodeTls, {
	type ConnectionOptions,
	connect as connectTls,
	createSecureContext,
	type SecureContext,
} from "node:tls";
import { AlthingError } from "../../crypto/error.ts";
import { readChain } from "./certificates.ts";
import {
	authorityOf,
	explain,
	OutboundError,
	type OutboundStep,
	readStatedCertificate,
	type StatedCertificate,
} from "./failure.ts";
import { type Environment, ignoredProxyVariable, WebProxy } from "./proxy.ts";

/** Peers choose their own host names, which must not add lines to a CONNECT request or a log. */
const HOST_NAME = /^[\w.-]{1,254}$/;

export interface Target {
	readonly host: string;
	readonly port: number;
	/** Whether this kind of connection uses the proxy, if one is set and `NO_PROXY` does not list the host. */
	readonly usesProxy: boolean;
	/** Present for TLS. All values are PEM. `ca` replaces the trusted authorities. */
	readonly tls?: Pick<ConnectionOptions, "ca" | "cert" | "key"> | undefined;
	/** Restricts a direct connection to IPv4 or IPv6. */
	readonly family?: 4 | 6 | undefined;
	/**
	 * Refuses the destination by throwing an AlthingError. It receives every address that may be dialed, or undefined
	 * if the proxy resolves the name.
	 */
	readonly guard?: (address: string | undefined) => void;
}

export interface Dialer {
	resolve(host: string, family?: 4 | 6): Promise<LookupAddress[]>;
	dial(options: TcpNetConnectOpts): Socket;
}

const systemDialer: Dialer = {
	resolve: (host, family) => lookup(host, { all: true, family: family ?? 0 }),
	dial: connect,
};

/** A connection in progress. */
interface Attempt {
	step: OutboundStep;
	/** Whether the step concerns the proxy itself. */
	isAtProxy: boolean;
	socket?: Socket;
	certificate?: StatedCertificate | undefined;
	readonly signal: AbortSignal;
}

export class Connector {
	/** A proxy variable that is set but has no effect. */
	readonly ignoredVariable: string | undefined;
	/** The private certificate authorities, as PEM. */
	readonly authorities: readonly string[];
	readonly #proxy: WebProxy | undefined;
	readonly #dialer: Dialer;
	#trust: SecureContext | undefined;

	/**
	 * Returns the connector for a configuration's `outbound` section and the process's environment.
	 * @param directory the directory against which relative paths are resolved
	 * @throws AlthingError `config.bad_proxy`, `egress.bad_file`
	 */
	static async open(
		directory: string,
		settings: { readonly certificateAuthorities?: readonly string[] | undefined } = {},
		environment: Environment = process.env,
	): Promise<Connector> {
		const files = settings.certificateAuthorities ?? [];
		const chains = await Promise.all(files.map((file) => readChain(directory, file)));
		return new Connector({ environment, authorities: chains.flat().map(String) });
	}

	/**
	 * Without settings, connections are direct, and only the authorities of Node.js and the system are trusted.
	 * @throws AlthingError `config.bad_proxy`
	 */
	constructor(
		settings: { environment?: Environment; authorities?: readonly string[]; dialer?: Dialer } = {},
	) {
		this.#proxy = WebProxy.of(settings.environment ?? {});
		this.ignoredVariable = ignoredProxyVariable(settings.environment ?? {});
		this.authorities = settings.authorities ?? [];
		this.#dialer = settings.dialer ?? systemDialer;
	}

	/** The proxy's host and port, without its login, or undefined if none is set. */
	get proxy(): string | undefined {
		return this.#proxy?.address;
	}

	/** The entries of `NO_PROXY` that were not understood, such as `entry 2 of no_proxy`. */
	get ignoredEntries(): string[] {
		const { variable, unknownEntries = [] } = this.#proxy?.exceptions ?? {};
		return unknownEntries.map((position) => `entry ${position} of ${variable}`);
	}

	/** Returns the host and port of the proxy that a connection uses, or undefined if it is direct. */
	proxyFor(target: Target): string | undefined {
		return this.#proxyOf(target)?.address;
	}

	/** Returns the IP addresses of a host, or none if its name cannot be resolved in time. */
	async resolve(host: string, signal: AbortSignal): Promise<string[]> {
		if (isIP(host) !== 0) return [host];
		const found = await unlessAborted(this.#dialer.resolve(host), signal).catch(() => []);
		return found.map(({ address }) => address);
	}

	/**
	 * Resolves with an open socket. The caller must handle its errors and close it.
	 * @param signal the deadline. It has no effect on the socket once that is returned.
	 * @throws OutboundError, also when the signal aborts; the errors of `target.guard`
	 */
	async connect(target: Target, signal: AbortSignal): Promise<Socket> {
		const { host, port, tls } = target;
		if (isIP(host) === 0 && !HOST_NAME.test(host))
			throw new OutboundError({ step: "dns", host: "?", port, reason: "the host name is not valid" });
		const proxy = this.#proxyOf(target);
		const attempt: Attempt = { step: "dns", isAtProxy: proxy !== undefined, signal };
		try {
			const socket = await (proxy ? this.#tunnel(proxy, target, attempt) : this.#dial(target, attempt));
			if (tls === undefined) return socket;
			attempt.isAtProxy = false;
			return await this.#secure(socket, this.tlsOptions(host, tls), attempt);
		} catch (cause) {
			attempt.socket?.destroy();
			if (cause instanceof AlthingError) throw cause;
			const step = attempt.isAtProxy ? "proxy" : attempt.step;
			const why = explain(cause, signal);
			const reason = step === attempt.step ? why.reason : `the proxy cannot be reached: ${why.reason}`;
			const seen = attempt.isAtProxy ? { stepAtProxy: attempt.step } : { certificate: attempt.certificate };
			throw new OutboundError({ ...why, ...seen, step, host, port, proxy: proxy?.address, reason });
		}
	}

	/** Returns the options that verify `host`. A protocol that starts TLS itself, such as SMTP, needs them. */
	tlsOptions(host: string, tls: NonNullable<Target["tls"]> = {}): ConnectionOptions {
		return {
			host,
			minVersion: "TLSv1.2",
			// Always verify, regardless of NODE_TLS_REJECT_UNAUTHORIZED.
			rejectUnauthorized: true,
			...(isIP(host) === 0 && { servername: host }),
			...(tls.ca === undefined && tls.cert === undefined
				? { secureContext: this.#sharedTrust() }
				: { ...tls, ca: tls.ca ?? this.#trusted() }),
		};
	}

	#proxyOf({ host, port, usesProxy }: Target): WebProxy | undefined {
		return usesProxy && !this.#proxy?.exceptions.lists(host, port) ? this.#proxy : undefined;
	}

	/** Parsing several hundred certificates blocks the event loop, so it is done once, on first use. */
	#sharedTrust(): SecureContext {
		this.#trust ??= createSecureContext({ ca: this.#trusted(), minVersion: "TLSv1.2" });
		return this.#trust;
	}

	/** The default list includes NODE_EXTRA_CA_CERTS. */
	#trusted(): string[] {
		return [
			...new Set([
				...nodeTls.getCACertificates("default"),
				...nodeTls.getCACertificates("system"),
				...this.authorities,
			]),
		];
	}

	/** Resolves a name once and dials only the addresses that the guard saw, which prevents DNS rebinding. */
	async #dial({ host, port, family, guard }: Omit<Target, "usesProxy">, attempt: Attempt): Promise<Socket> {
		const { signal } = attempt;
		signal.throwIfAborted();
		const addresses =
			isIP(host) === 0
				? await unlessAborted(this.#dialer.resolve(host, family), signal)
				: [{ address: host, family: isIP(host) }];
		for (const { address } of addresses) guard?.(address);
		attempt.step = "tcp";
		const socket = this.#dialer.dial({
			host,
			port,
			noDelay: true,
			keepAlive: true,
			autoSelectFamily: true,
			lookup: (_host, _options, found) => setImmediate(found, null, addresses),
		});
		return await established(socket, "connect", attempt);
	}

	async #tunnel(proxy: WebProxy, { host, port, guard }: Target, attempt: Attempt): Promise<Socket> {
		guard?.(isIP(host) === 0 ? undefined : host);
		const plain = await this.#dial({ host: proxy.host, port: proxy.port }, attempt);
		const socket = proxy.isTls ? await this.#secure(plain, this.tlsOptions(proxy.host), attempt) : plain;
		attempt.step = "proxy";
		const refusal = await proxy.tunnel(socket, authorityOf(host, port), attempt.signal);
		if (refusal === undefined) return socket;
		throw new OutboundError({ step: "proxy", host, port, proxy: proxy.address, ...refusal });
	}

	#secure(socket: Socket, options: ConnectionOptions, attempt: Attempt): Promise<Socket> {
		attempt.step = "tls";
		attempt.certificate = undefined;
		const secure = connectTls({ ...options, socket });
		// Node.js verifies the certificate in its own listener, and discards one that it refuses.
		secure.prependOnceListener("secure", () => {
			attempt.certificate = readStatedCertificate(secure.getPeerCertificate() ?? {});
		});
		return established(secure, "secureConnect", attempt);
	}
}

async function established(socket: Socket, event: string, attempt: Attempt): Promise<Socket> {
	// An error between two steps, or on a socket under TLS, must not end the process.
	attempt.socket = socket.on("error", () => {});
	await once(socket, event, { signal: attempt.signal });
	return socket;
}

/** Rejects with the signal's reason if it aborts before `work` settles. */
export async function unlessAborted<Value>(work: Promise<Value>, signal: AbortSignal): Promise<Value> {
	const aborted = Promise.withResolvers<never>();
	const abort = () => aborted.reject(signal.reason);
	if (signal.aborted) abort();
	using _listening = addAbortListener(signal, abort);
	return await Promise.race([aborted.promise, work]);
}
