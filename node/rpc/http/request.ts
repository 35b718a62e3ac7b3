/** Parses the parts of an HTTP request that the admin RPC uses. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { AlthingError } from "#crypto/error.ts";

/** How long a client that is still sending has to read the error response. */
const LINGER_MS = 500;

export class HttpRequest {
	readonly method: string;
	readonly url: URL;
	/** Aborts if the client disconnects before the response is complete. */
	readonly signal: AbortSignal;
	readonly #incoming: IncomingMessage;

	/** @throws AlthingError `rpc.wrong_host` if the Host header is missing or malformed */
	constructor(incoming: IncomingMessage, response: ServerResponse) {
		const gone = new AbortController();
		response.once("close", () => {
			if (!response.writableFinished) gone.abort();
			if (!incoming.readableEnded) discardBody(incoming);
		});
		this.#incoming = incoming;
		this.method = incoming.method ?? "";
		this.url = urlOf(incoming);
		this.signal = gone.signal;
	}

	/**
	 * Returns a header. Repeated headers are joined, so that a second value cannot hide behind the first.
	 * @param name in lowercase
	 */
	header(name: string): string | undefined {
		return this.#incoming.headersDistinct[name]?.join(", ");
	}

	/** Returns the decoded path segments. */
	segments(): string[] {
		return this.url.pathname.split("/").slice(1).map(decoded);
	}

	/**
	 * An empty body means no parameters.
	 * @throws AlthingError `rpc.unsupported_media_type`, `rpc.too_large`, `rpc.invalid_json`
	 */
	async json(limitBytes: number): Promise<unknown> {
		// This also blocks HTML forms, which cannot send this content type without a CORS preflight.
		const type = this.header("content-type") ?? "";
		if (!/^application\/json\s*(;|$)/i.test(type)) {
			throw new AlthingError("rpc.unsupported_media_type", "Send the parameters as application/json.", {
				type,
			});
		}
		const body = await this.#body(limitBytes);
		if (body.length === 0) return {};
		try {
			return JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(body));
		} catch (cause) {
			const message = "The request body is not valid JSON in UTF-8.";
			throw new AlthingError("rpc.invalid_json", message, {}, { cause });
		}
	}

	async #body(limitBytes: number): Promise<Buffer> {
		const tooLarge = () =>
			new AlthingError("rpc.too_large", `The request body exceeds the limit of ${limitBytes} bytes.`, {
				limitBytes,
			});
		if (Number(this.header("content-length") ?? 0) > limitBytes) throw tooLarge();
		const chunks: Buffer[] = [];
		let sizeBytes = 0;
		// Keep the connection open so that the error response can be sent.
		for await (const chunk of this.#incoming.iterator({ destroyOnReturn: false })) {
			sizeBytes += chunk.length;
			if (sizeBytes > limitBytes) throw tooLarge();
			chunks.push(chunk);
		}
		return Buffer.concat(chunks);
	}
}

function urlOf({ url: target = "", headers: { host = "" }, socket }: IncomingMessage): URL {
	const origin = URL.parse(`${"encrypted" in socket ? "https" : "http"}://${host}`);
	// A header with a user name or path would parse to a different host than it appears to name.
	const isHost = origin?.hostname === host.replace(/:\d+$/, "").toLowerCase();
	const url = isHost ? URL.parse(target.startsWith("/") ? origin.origin + target : target) : null;
	if (url?.protocol === "http:" || url?.protocol === "https:") return url;
	throw new AlthingError("rpc.wrong_host", "The request's Host header is not a host name.");
}

/** Percent-decodes text. Malformed text is returned unchanged, so such a segment matches no route. */
export function decoded(segment: string): string {
	try {
		return decodeURIComponent(segment);
	} catch {
		return segment;
	}
}

/** Drains the body to free the connection, and disconnects a client that keeps sending. */
function discardBody(incoming: IncomingMessage): void {
	incoming.resume();
	if (!incoming.complete) setTimeout(() => incoming.complete || incoming.destroy(), LINGER_MS).unref();
}
