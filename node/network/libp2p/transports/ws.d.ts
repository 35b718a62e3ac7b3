/** The part of the `ws` package that webSocket.ts uses. The package has no types of its own. */
declare module "ws" {
	import type { EventEmitter } from "node:events";
	import type { IncomingMessage } from "node:http";
	import type { Duplex, DuplexOptions } from "node:stream";

	interface Limits {
		maxPayload: number;
		perMessageDeflate: boolean;
	}

	export class WebSocket extends EventEmitter {
		constructor(url: string, options: Limits & { createConnection: () => Duplex });
		send(message: Uint8Array, written?: (error?: Error) => void): void;
	}

	export class WebSocketServer {
		constructor(options: Limits & { noServer: true; clientTracking: boolean });
		handleUpgrade(
			request: IncomingMessage,
			socket: Duplex,
			head: Buffer,
			done: (peer: WebSocket) => void,
		): void;
	}

	export function createWebSocketStream(peer: WebSocket, options: DuplexOptions): Duplex;
}
