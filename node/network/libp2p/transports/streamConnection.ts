/** Presents a Node.js byte stream to libp2p as a raw connection. */
import type { Duplex } from "node:stream";
import { finished } from "node:stream/promises";
import type { AbortOptions } from "@libp2p/interface";
import {
	AbstractMultiaddrConnection,
	type AbstractMultiaddrConnectionInit,
	type SendResult,
} from "@libp2p/utils";
import { releaseSpent } from "../wire/spent.ts";

export class StreamConnection extends AbstractMultiaddrConnection {
	readonly #stream: Duplex;

	constructor(stream: Duplex, init: AbstractMultiaddrConnectionInit) {
		super(init);
		this.#stream = stream
			.on("data", (bytes: Buffer) => this.onData(bytes))
			.on("drain", () => this.safeDispatchEvent("drain"))
			.on("error", (error) => this.abort(error))
			.once("end", () => this.onTransportClosed())
			.once("close", () => this.onTransportClosed());
	}

	sendData(data: Iterable<Uint8Array>): SendResult {
		// libp2p writes every header and window update on its own, twice over inside a relay's circuit. What one
		// tick has written leaves in one system call, or as one WebSocket message.
		if (this.#stream.writableCorked === 0) {
			this.#stream.cork();
			process.nextTick(() => this.#stream.uncork());
		}
		let sentBytes = 0;
		for (const bytes of data) {
			sentBytes += bytes.byteLength;
			// Long writes are Noise's ciphertext, which nothing else refers to.
			if (!this.#stream.write(bytes, () => releaseSpent(bytes))) return { sentBytes, canSendMore: false };
		}
		return { sentBytes, canSendMore: true };
	}

	async sendClose({ signal }: AbortOptions = {}): Promise<void> {
		if (this.#stream.destroyed) return;
		try {
			await finished(this.#stream.end(), { readable: false, signal });
		} finally {
			this.#stream.destroy();
		}
	}

	sendReset(): void {
		// The last write may tell the peer why.
		this.#stream.uncork();
		this.#stream.destroy();
	}

	sendPause(): void {
		this.#stream.pause();
	}

	sendResume(): void {
		this.#stream.resume();
	}
}
