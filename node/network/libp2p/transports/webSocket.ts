/** WebSockets (RFC 6455) as byte streams, over sockets that are already open. */
/// <reference path="./ws.d.ts" />
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { createWebSocketStream, WebSocket, WebSocketServer } from "ws";
import { authorityOf, explain, OutboundError } from "#node/outbound/failure.ts";
import type { Endpoint } from "./endpoint.ts";

/** Ciphertext does not compress. */
const LIMITS = { maxPayload: 2 ** 20, perMessageDeflate: false };
/** The longest message that joins several writes. A single write is at most one Noise frame of 64 KiB. */
const JOINED_BYTES = 2 ** 18;

/** Returns a stream that joins the writes that are waiting, since each message costs a TLS record and a system call. */
function streamOf(peer: WebSocket): Duplex {
	return createWebSocketStream(peer, {
		writableHighWaterMark: 2 ** 20,
		writev(writes, written) {
			let rest = Buffer.concat(writes.map(({ chunk }) => chunk));
			for (; rest.length > JOINED_BYTES; rest = rest.subarray(JOINED_BYTES))
				peer.send(rest.subarray(0, JOINED_BYTES));
			peer.send(rest, written);
		},
	});
}

/**
 * Upgrades an outbound socket, and destroys it on failure.
 * @param proxy the proxy that the socket goes through, for errors
 * @throws OutboundError
 */
export async function requestWebSocket(
	socket: Duplex,
	{ kind, host, port, path, proxy }: Endpoint & { readonly proxy: string | undefined },
	signal: AbortSignal,
): Promise<Duplex> {
	let status: number | undefined;
	try {
		const url = `${kind}://${authorityOf(host, port)}/${path}`;
		const peer = new WebSocket(url, { ...LIMITS, createConnection: () => socket });
		peer.once("unexpected-response", (request: { destroy(error: Error): void }, answer: IncomingMessage) => {
			status = answer.statusCode;
			request.destroy(new Error("refused"));
		});
		// Create the stream first, so that it receives a message that arrives with the response.
		const stream = streamOf(peer).on("error", () => {});
		await once(peer, "open", { signal });
		return stream;
	} catch (cause) {
		socket.destroy();
		const why = explain(cause, signal);
		const reason = `the WebSocket was not accepted: ${status === undefined ? why.reason : `HTTP ${status}`}`;
		throw new OutboundError({ ...why, step: "handshake", host, port, proxy, status, reason });
	}
}

/** Returns a handler for the `upgrade` event of an HTTP server. It answers invalid requests itself. */
export function webSocketAcceptor(
	accepted: (stream: Duplex, request: IncomingMessage) => void,
): (request: IncomingMessage, socket: Duplex, head: Buffer) => void {
	const server = new WebSocketServer({ ...LIMITS, noServer: true, clientTracking: false });
	return (request, socket, head) =>
		server.handleUpgrade(request, socket, head, (peer) => accepted(streamOf(peer), request));
}
