/** A request over HTTP, as far as the admin RPC reads it. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { AlthingError } from "../../../crypto/error.ts";

/** A client that is still sending gets this long to read its refusal. */
const LINGER_MS = 500;

export class HttpRequest {
	readonly method: string;
	readonly url: URL;
	/** Aborts when the client goes away before it has its answer. */
	readonly signal: AbortSignal;
	readonly #incoming: IncomingMessage;

	/** @throws AlthingError `rpc.wrong_host` where the request names no host */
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

	/** Repeated headers are joined, so that a second one cannot hide behind the first. @param name in lower case */
	header(name: string): string | undefined {
		return this.#incoming.headersDistinct[name]?.join(", ");
	}

	/** The parts of the path between its slashes, decoded. */
	segments(): string[] {
		return this.url.pathname.split("/").slice(1).map(decoded);
	}

	/**
	 * An empty body means no parameters.
	 * @throws AlthingError `rpc.unsupported_media_type`, `rpc.too_large`, `rpc.invalid_json`
	 */
	async json(limitBytes: number): Promise<unknown> {
		// Beside its meaning: a plain HTML form cannot send this type without a CORS preflight.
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
			new AlthingError("rpc.too_large", `The request body is larger than ${limitBytes} bytes, the limit.`, {
				limitBytes,
			});
		if (Number(this.header("content-length") ?? 0) > limitBytes) throw tooLarge();
		const chunks: Buffer[] = [];
		let sizeBytes = 0;
		// The connection has to outlive a refusal, to carry it.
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
	// With a user or a path in it, the header would name another host than it seems to.
	const isHost = origin?.hostname === host.replace(/:\d+$/, "").toLowerCase();
	const url = isHost ? URL.parse(target.startsWith("/") ? origin.origin + target : target) : null;
	if (url?.protocol === "http:" || url?.protocol === "https:") return url;
	throw new AlthingError("rpc.wrong_host", "The request's Host header is not a host name.");
}

/** What is not properly encoded stays as it is, and names nothing. */
function decoded(segment: string): string {
	try {
		return decodeURIComponent(segment);
	} catch {
		return segment;
	}
}

/** Frees the connection for the next request, or cuts off a client that goes on sending. */
function discardBody(incoming: IncomingMessage): void {
	incoming.resume();
	if (!incoming.complete) setTimeout(() => incoming.complete || incoming.destroy(), LINGER_MS).unref();
}
