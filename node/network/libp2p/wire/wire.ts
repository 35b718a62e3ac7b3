/** Framing and backpressure on top of a libp2p stream. */
import type { Stream } from "@libp2p/interface";
import { FrameCutter } from "./frames.ts";
import { countReceived, releaseSpent } from "./spent.ts";
import { inTurn, isBlocked } from "./turns.ts";

/**
 * What a stream writes in one turn. It fits in one Noise message, which is the least that a full socket passes on
 * before it reports a drain. Noise forwards that report however much still waits for the socket, so larger slices would
 * pile up there, ahead of every other stream and of the window updates for the opposite direction.
 */
export const SLICE_BYTES = 60 * 1024;
const YAMUX_HEADER_BYTES = 12;

export interface WireEvents {
	/** Receives one frame without its length prefix. Throwing aborts the stream. */
	onFrame(frame: Uint8Array): void;
	/** Called once, whichever side ended the stream. */
	onEnd(error: Error | undefined): void;
}

/**
 * Wraps a libp2p stream as frames, or as raw bytes once {@link Wire.raw} is called.
 *
 * Errors thrown while reading never escape the listener. js-libp2p 3 turns an exception in a `message`
 * listener into an uncaughtException, so one malformed frame would stop the daemon.
 */
export class Wire {
	readonly stream: Stream;
	readonly #cutter: FrameCutter;
	#events: WireEvents | undefined;
	#raw: ((chunk: Uint8Array) => void) | undefined;
	#writing: Promise<void> = Promise.resolve();

	constructor(stream: Stream, maxFrameBytes: number, events: WireEvents) {
		this.stream = stream;
		this.#cutter = new FrameCutter(maxFrameBytes);
		this.#events = events;
		const end = (error?: Error): void => {
			const events = this.#events;
			this.#events = undefined;
			try {
				events?.onEnd(error);
			} catch {
				// An observer's fault must not reach the stream's event loop (see above).
			}
		};
		stream.addEventListener("message", (event) => {
			try {
				const data = event.data;
				for (const chunk of data instanceof Uint8Array ? [data] : data) {
					countReceived(chunk.length);
					this.#take(chunk);
					releaseSpent(chunk, YAMUX_HEADER_BYTES);
				}
			} catch (error) {
				this.abort(error as Error);
				end(error as Error);
			}
		});
		stream.addEventListener("close", (event) => end(event.error));
		stream.addEventListener("remoteCloseWrite", () => {
			end(undefined);
			if (stream.status === "open") stream.close().catch(() => stream.abort(new Error("could not close")));
		});
		if (stream.status !== "open") queueMicrotask(() => end(new Error(`the stream is ${stream.status}`)));
	}

	/** Passes all further bytes to `sink` instead of splitting them into frames. It must copy what it keeps. */
	raw(sink: (chunk: Uint8Array) => void): void {
		this.#raw = sink;
	}

	/**
	 * Writes after all earlier writes, and resolves when the stream has taken the last slice. A write that fails midway
	 * aborts the stream, because the peer would read the next frame as its remainder.
	 */
	write(bytes: Uint8Array, signal?: AbortSignal): Promise<void> {
		let at = 0;
		const turn = this.#writing.then(async () => {
			for (; at < bytes.length; at += SLICE_BYTES) {
				signal?.throwIfAborted();
				// send() throws synchronously on a closed stream; here that rejects the turn.
				const send = () => this.stream.send(bytes.subarray(at, at + SLICE_BYTES));
				// Small writes gather in the stream, so that answers leave together and ahead of payloads.
				const isGathered = this.stream.writeBufferLength + bytes.length <= SLICE_BYTES;
				if (isGathered || !isBlocked(this.stream)) send();
				else await inTurn(this.stream, send, signal);
			}
		});
		this.#writing = turn.catch((error) => {
			if (at > 0) this.abort(error);
		});
		return turn;
	}

	abort(error: Error): void {
		this.stream.abort(error);
	}

	async close(): Promise<void> {
		await this.#writing;
		try {
			const close = () => this.stream.close({ signal: AbortSignal.timeout(2_000) });
			await (isBlocked(this.stream) ? inTurn(this.stream, close) : close());
		} catch (error) {
			this.abort(error as Error);
		}
	}

	#take(chunk: Uint8Array): void {
		if (this.#events === undefined) return;
		if (this.#raw !== undefined) {
			this.#raw(chunk);
			return;
		}
		const rest = this.#cutter.push(chunk, (frame) => {
			this.#events?.onFrame(frame);
			return this.#raw === undefined && this.#events !== undefined;
		});
		if (rest.length > 0) this.#take(rest);
	}
}
