/** The error of an outbound connection, which names the step that failed. */
import type { PeerCertificate } from "node:tls";
import { AlthingError } from "../../crypto/error.ts";

/** X.509 allows a common name of this length. */
const MAX_ISSUER_CHARACTERS = 64;

/**
 * `proxy` covers everything up to an open tunnel, including the proxy's own name, port and certificate. `handshake`
 * is the upgrade to a WebSocket.
 */
export type OutboundStep = "dns" | "tcp" | "proxy" | "tls" | "handshake";

/** What a certificate states about itself. It was refused, so none of this is verified. */
export interface StatedCertificate {
	/** Limited to letters, digits and simple punctuation. */
	readonly issuer: string;
	readonly validFrom?: string;
	readonly validTo?: string;
}

interface Failure {
	readonly step: OutboundStep;
	readonly host: string;
	readonly port: number;
	/** The proxy's host and port, if the connection uses one. */
	readonly proxy?: string | undefined;
	/** A phrase that never contains the proxy's login or text from the other side. */
	readonly reason: string;
	/** The code of the system or of TLS, such as ECONNREFUSED or CERT_HAS_EXPIRED. */
	readonly systemCode?: string | undefined;
	/** The HTTP status with which the proxy refused the tunnel, or the server the WebSocket. */
	readonly status?: number | undefined;
	/** True if the step was still running when the caller's signal aborted. */
	readonly isTimeout?: boolean;
	/** For the step `proxy`, how far the connection to the proxy itself came. */
	readonly stepAtProxy?: OutboundStep | undefined;
	/** For the step `tls`, the certificate that the other side presented. */
	readonly certificate?: StatedCertificate | undefined;
}

export class OutboundError extends AlthingError {
	readonly step: OutboundStep;
	readonly host: string;
	readonly port: number;
	readonly proxy: string | undefined;
	readonly reason: string;
	readonly systemCode: string | undefined;
	readonly status: number | undefined;
	readonly isTimeout: boolean;
	readonly stepAtProxy: OutboundStep | undefined;
	readonly certificate: StatedCertificate | undefined;

	constructor(failure: Failure) {
		const { step, host, port, proxy, reason, systemCode, status, isTimeout = false } = failure;
		const through = proxy === undefined ? "" : ` through the proxy ${proxy}`;
		const message = `The connection to ${authorityOf(host, port)}${through} failed: ${reason}.`;
		super("egress.unreachable", message, { step, host, port, proxy, reason });
		this.step = step;
		this.host = host;
		this.port = port;
		this.proxy = proxy;
		this.reason = reason;
		this.systemCode = systemCode;
		this.status = status;
		this.isTimeout = isTimeout;
		this.stepAtProxy = failure.stepAtProxy;
		this.certificate = failure.certificate;
	}
}

/** Formats a host and port as in a URL. */
export function authorityOf(host: string, port: number): string {
	return `${host.includes(":") ? `[${host}]` : host}:${port}`;
}

const EXPLANATIONS: readonly (readonly [RegExp, string])[] = [
	[/^ENOTFOUND$/, "the name is unknown"],
	[/^EAI_/, "the name server did not answer"],
	[/^ECONNREFUSED$/, "the connection was refused"],
	[/^(?:ECONNRESET|EPIPE)$/, "the connection was closed"],
	[/^E(?:HOST|NET)UNREACH$/, "there is no route to the host"],
	[/^ETIMEDOUT$/, "the connection timed out"],
	[/^HPE_/, "the answer is not HTTP"],
	[/^CERT_HAS_EXPIRED$/, "the certificate has expired"],
	[/^CERT_NOT_YET_VALID$/, "the certificate is not valid yet"],
	[/ALTNAME_INVALID$/, "the certificate is for another name"],
	[/CERTIFICATE_REQUIRED$/, "the server requires a client certificate"],
	[/SELF_SIGNED|^UNABLE_TO_(?:GET_ISSUER|VERIFY_LEAF)/, "the certificate's authority is not trusted"],
	[/CERT|SIGNATURE/, "the certificate is not valid"],
	[/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/, "the port does not serve TLS"],
	[/^ERR_SSL_/, "the TLS handshake failed"],
];

/** Explains a socket error from its code alone, because its message may quote the other side. */
export function explain(
	error: unknown,
	signal?: AbortSignal,
): Pick<Failure, "reason" | "systemCode" | "isTimeout"> {
	if (signal?.aborted) return { reason: "there was no answer in time", isTimeout: true };
	const { code } = error as { code?: unknown };
	if (typeof code !== "string") return { reason: "no reason was given" };
	const explanation = EXPLANATIONS.find(([pattern]) => pattern.test(code))?.[1];
	return { reason: `${explanation ?? "an error occurred"} (${code})`, systemCode: code };
}

/** Reads the issuer and the dates of a certificate that the other side chose. */
export function readStatedCertificate(certificate: Partial<PeerCertificate>): StatedCertificate | undefined {
	const { issuer, valid_from: from = "", valid_to: to = "" } = certificate;
	if (issuer === undefined) return undefined;
	const name = String(issuer.CN ?? issuer.O ?? "").replace(/[^\p{L}\p{N} .,()&_-]/gu, "?");
	const [validFrom, validTo] = [new Date(from).toJSON(), new Date(to).toJSON()];
	return {
		issuer: name.length > MAX_ISSUER_CHARACTERS ? `${name.slice(0, MAX_ISSUER_CHARACTERS)}…` : name,
		...(validFrom && validTo && { validFrom, validTo }),
	};
}

/** Whether an HTTP request may succeed later. */
export function isTransientStatus(status: number): boolean {
	return [408, 429, 500, 502, 503, 504].includes(status);
}

/** Whether a connection may succeed later. A bad certificate, an unknown name and a proxy's refusal last. */
export function mayPass({ isTimeout, status = 0, systemCode = "" }: OutboundError): boolean {
	return (
		isTimeout || status >= 500 || /^E(?:CONN|PIPE|TIMEDOUT|AI_AGAIN|(?:HOST|NET)UNREACH)/.test(systemCode)
	);
}
