/** The web proxy that `HTTPS_PROXY` names, and its CONNECT tunnels (RFC 9110, section 9.3.6). */
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import { AlthingError } from "../../crypto/error.ts";
import { authorityOf } from "./failure.ts";
import { type NoProxy, parseNoProxy } from "./noProxy.ts";

export type Environment = Readonly<Record<string, string | undefined>>;

export class WebProxy {
	readonly host: string;
	readonly port: number;
	readonly isTls: boolean;
	/** The destinations that are dialed directly, and the variable that lists them. */
	readonly exceptions: NoProxy & { readonly variable: string };
	/** The variable that sets this proxy. */
	readonly #variable: string;
	/** A private field, so that no logger or serializer can reach the login. */
	readonly #authorization: string | undefined;

	/**
	 * Returns the configured proxy, if there is one. As in curl, the lowercase variables take precedence.
	 * @throws AlthingError `config.bad_proxy`, which never quotes the value
	 */
	static of(environment: Environment): WebProxy | undefined {
		const nameOf = (name: string) => (environment[name]?.trim() ? name : name.toUpperCase());
		const [variable, exceptions] = [nameOf("https_proxy"), nameOf("no_proxy")];
		const text = environment[variable]?.trim();
		if (!text) return undefined;
		return new WebProxy(variable, text, {
			variable: exceptions,
			...parseNoProxy(environment[exceptions] ?? ""),
		});
	}

	private constructor(variable: string, text: string, exceptions: WebProxy["exceptions"]) {
		const url = URL.parse(text.includes("://") ? text : `http://${text}`);
		if (url === null || url.port === "0") throw badProxy(variable, "is not a valid URL");
		if (!/^https?:$/.test(url.protocol)) throw badProxy(variable, "must start with http:// or https://");
		// Otherwise a slash in the password could turn the user name into the host.
		if (url.pathname !== "/" || /[?#]/.test(text)) throw badProxy(variable, "must end after the port");
		this.isTls = url.protocol === "https:";
		({ host: this.host, port: this.port } = endpointOf(url));
		this.exceptions = exceptions;
		this.#variable = variable;
		this.#authorization = authorizationOf(variable, url);
	}

	/** The host and port, without the login. */
	get address(): string {
		return authorityOf(this.host, this.port);
	}

	/**
	 * Asks the proxy at the other end of `socket` for a tunnel.
	 * @returns the status and reason if the proxy refuses, or undefined once the tunnel is open
	 */
	async tunnel(
		socket: Socket,
		authority: string,
		signal: AbortSignal,
	): Promise<{ status: number; reason: string } | undefined> {
		const login = this.#authorization && { "proxy-authorization": this.#authorization };
		const headers = { host: authority, "user-agent": "althing", ...login };
		// Importing node:http evaluates its lazy exports, which slows down every start.
		const request = process
			.getBuiltinModule("node:http")
			.request({ method: "CONNECT", path: authority, headers, createConnection: () => socket });
		// Without this header, Node.js asks the proxy to close the connection.
		request.setHeader("connection", "keep-alive");
		const answered = once(request.on("error", () => {}).end(), "connect", { signal });
		const [{ statusCode = 0 }, , head] = (await answered) as [IncomingMessage, Socket, Buffer];
		if (statusCode < 200 || statusCode > 299)
			return { status: statusCode, reason: this.#refusal(statusCode) };
		if (head.length > 0) socket.unshift(head);
		return undefined;
	}

	#refusal(status: number): string {
		if (status === 407 && this.#authorization === undefined)
			return `the proxy requires a login, and ${this.#variable} has none (HTTP 407)`;
		if (status === 407) return `the proxy refused the Basic login in ${this.#variable} (HTTP 407)`;
		if (status === 401) return `the proxy refused the login in ${this.#variable} (HTTP 401)`;
		if (status === 403) return "the proxy does not allow this host and port (HTTP 403)";
		if (status >= 500) return `the proxy could not resolve or reach the host (HTTP ${status})`;
		return `the proxy refused the CONNECT request (HTTP ${status})`;
	}
}

/** Returns a variable that the operator may expect to set the proxy, but that has no effect. */
export function ignoredProxyVariable(environment: Environment): string | undefined {
	const [lower, upper] = [environment.https_proxy?.trim(), environment.HTTPS_PROXY?.trim()];
	if (lower && upper && lower !== upper) return "HTTPS_PROXY";
	if (lower || upper) return undefined;
	return ["HTTP_PROXY", "http_proxy", "ALL_PROXY", "all_proxy"].find((name) => environment[name]?.trim());
}

/** Returns the host, without brackets, and the port of an http:// or https:// URL. */
export function endpointOf({ protocol, hostname, port }: URL): { host: string; port: number } {
	return {
		host: hostname.replace(/^\[(.*)\]$/, "$1"),
		port: Number(port || (protocol === "https:" ? 443 : 80)),
	};
}

function authorizationOf(variable: string, { username, password }: URL): string | undefined {
	if (username === "" && password === "") return undefined;
	try {
		const pair = `${decodeURIComponent(username)}:${decodeURIComponent(password)}`;
		return `Basic ${Buffer.from(pair).toString("base64")}`;
	} catch {
		throw badProxy(variable, "has a login that is not percent-encoded UTF-8");
	}
}

function badProxy(variable: string, why: string): AlthingError {
	return new AlthingError(
		"config.bad_proxy",
		`${variable} ${why}. Write it as http://USER:PASSWORD@HOST:PORT, and percent-encode characters such as / \\ ? # % in the login.`,
		{ variable },
	);
}
