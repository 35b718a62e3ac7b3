/** HTTP responses as plain data. Using the standard `Response` would load all of `fetch` into every node. */
import type { ServerResponse } from "node:http";
import type { Writable } from "node:stream";

export interface Reply {
	/** Defaults to 200. */
	readonly status?: number;
	readonly headers?: Readonly<Record<string, string>>;
	/** A function streams the body. The response ends when it resolves. */
	readonly body?: string | Uint8Array | ((stream: Writable) => Promise<void>);
}

/** Returns a JSON response that must not be cached. */
export function jsonReply(value: unknown): Reply {
	const headers = { "content-type": "application/json", "cache-control": "no-store" };
	return { headers, body: JSON.stringify(value) };
}

/**
 * Resolves when the response is written, which may be before it is sent. Node omits the body for HEAD
 * requests.
 */
export async function sendReply(response: ServerResponse, { status = 200, headers, body }: Reply) {
	const isWhole = body !== undefined && typeof body !== "function";
	response.writeHead(status, isWhole ? { ...headers, "content-length": Buffer.byteLength(body) } : headers);
	if (typeof body === "function") await body(response);
	response.end(isWhole ? body : undefined);
}
