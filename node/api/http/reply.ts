/** Answers over HTTP, as plain data. The web's `Response` would load all of `fetch` into every node. */
import type { ServerResponse } from "node:http";
import type { Writable } from "node:stream";

export interface Reply {
	/** 200 where absent. */
	readonly status?: number;
	readonly headers?: Readonly<Record<string, string>>;
	/** A function writes a stream, which ends when it resolves. */
	readonly body?: string | Uint8Array | ((stream: Writable) => Promise<void>);
}

/** Not to be cached. */
export function jsonReply(value: unknown): Reply {
	const headers = { "content-type": "application/json", "cache-control": "no-store" };
	return { headers, body: JSON.stringify(value) };
}

/** Resolves when all is written, though maybe not sent. Node leaves out the body of an answer to HEAD. */
export async function sendReply(response: ServerResponse, { status = 200, headers, body }: Reply) {
	const isWhole = body !== undefined && typeof body !== "function";
	response.writeHead(status, isWhole ? { ...headers, "content-length": Buffer.byteLength(body) } : headers);
	if (typeof body === "function") await body(response);
	response.end(isWhole ? body : undefined);
}
