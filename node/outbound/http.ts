/** HTTP requests over a connector's sockets. Redirects are never followed. */
import { type IncomingHttpHeaders, type IncomingMessage, request } from "node:http";
import type { Socket } from "node:net";
import { AlthingError } from "../../crypto/error.ts";
import { type Connector, unlessAborted } from "./connector.ts";
import { endpointOf } from "./proxy.ts";

const MAX_ANSWER_MIB = 4;
const FETCH_TIMEOUT_MS = 30_000;
const STATUSES_WITHOUT_BODY = new Set([204, 205, 304]);

export interface HttpAnswer {
	readonly status: number;
	readonly headers: IncomingHttpHeaders;
	readonly body: Buffer<ArrayBuffer>;
}

interface HttpRequest {
	readonly method: string;
	readonly headers: Readonly<Record<string, string>>;
	readonly body?: string | Uint8Array | undefined;
}

/** Sends one request on an open socket, and resolves when the response begins. @throws the socket's errors */
export function sendHttp(
	socket: Socket,
	{ host, pathname, search }: URL,
	sent: HttpRequest,
): Promise<IncomingMessage> {
	const headers = { host, "user-agent": "althing", ...sent.headers };
	return new Promise((resolve, reject) => {
		request(
			{ method: sent.method, path: pathname + search, headers, createConnection: () => socket },
			resolve,
		)
			.on("error", reject)
			.end(sent.body);
	});
}

/**
 * Sends one request on an open socket, and reads the whole response.
 * @throws AlthingError `egress.bad_answer` above 4 MiB; the socket's errors
 */
export async function exchangeHttp(socket: Socket, url: URL, sent: HttpRequest): Promise<HttpAnswer> {
	const answer = await sendHttp(socket, url, sent);
	const chunks: Buffer[] = [];
	let sizeBytes = 0;
	for await (const chunk of answer as AsyncIterable<Buffer>) {
		sizeBytes += chunk.length;
		if (sizeBytes > MAX_ANSWER_MIB * 2 ** 20)
			throw new AlthingError(
				"egress.bad_answer",
				`${url.host} answered with more than ${MAX_ANSWER_MIB} MiB.`,
			);
		chunks.push(chunk);
	}
	return { status: answer.statusCode ?? 0, headers: answer.headers, body: Buffer.concat(chunks) };
}

/**
 * Returns a `fetch` for libraries that accept one. Only https:// URLs use the proxy. A request may take 30 s, and
 * its response 4 MiB. No address is refused, so use it only for servers that the operator configured.
 */
export function fetchThrough(
	connector: Connector,
): (input: string | URL | Request, init?: RequestInit) => Promise<Response> {
	return async (input, init) => {
		const sent = new Request(input, init);
		const url = new URL(sent.url);
		if (!/^https?:$/.test(url.protocol))
			throw new TypeError("Only https:// and http:// URLs can be fetched.");
		const isTls = url.protocol === "https:";
		const body = sent.body === null ? undefined : new Uint8Array(await sent.arrayBuffer());
		const timeout = AbortSignal.timeout(FETCH_TIMEOUT_MS);
		const signal = AbortSignal.any([init?.signal ?? sent.signal, timeout]);
		const target = { ...endpointOf(url), usesProxy: isTls, tls: isTls ? {} : undefined };
		const socket = await connector.connect(target, signal);
		try {
			const asked = { method: sent.method, headers: Object.fromEntries(sent.headers), body };
			return responseOf(await unlessAborted(exchangeHttp(socket, url, asked), signal));
		} finally {
			socket.destroy();
		}
	};
}

function responseOf({ status, headers, body }: HttpAnswer): Response {
	const pairs = Object.entries(headers).flatMap(([name, values = []]) =>
		[values].flat().map((value): [string, string] => [name, value]),
	);
	return new Response(STATUSES_WITHOUT_BODY.has(status) ? null : body, { status, headers: pairs });
}
