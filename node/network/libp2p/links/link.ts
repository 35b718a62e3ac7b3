/** The client side of a control stream: requests, acknowledgments and liveness checks. */
import type { Connection } from "@libp2p/interface";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Packet } from "../../port.ts";
import { TokenBucket } from "../limits/tokenBucket.ts";
import type { NetworkLimits } from "../options.ts";
import {
	decodeFrame,
	encodeFrame,
	FRAME,
	type Frame,
	type FrameType,
	isFullPart,
	MAX_FRAME_BYTES,
	malformed,
} from "../wire/frames.ts";
import { Wire } from "../wire/wire.ts";
import type { Heartbeat } from "./heartbeat.ts";
import { encodeHello, type Hello, type Refusal, readHello, readRefusal, VersionMismatch } from "./hello.ts";
import { SendQueue } from "./sendQueue.ts";
import { type Confirm, SendWindow } from "./sendWindow.ts";

const HELLO_TIMEOUT_MS = 5_000;
const LONGEST_RTT_AGE_MS = 60_000;
const BACK_OFF_ROUND_TRIPS = 4;
/** All payloads of a link queue under this name, one part of each at a time. No channel can have it. */
export const PAYLOAD_QUEUE = "";

interface Pending {
	readonly resolve: (answer: Frame) => void;
	readonly reject: (error: Error) => void;
}

export interface LinkDeps {
	readonly limits: NetworkLimits;
	/** Beats every `limits.heartbeatMs`. */
	readonly heartbeat: Heartbeat;
	readonly protocol: string;
	readonly hello: () => Hello;
	readonly members: () => number;
	readonly nowMs: () => number;
	/** Monotonic ms of the last byte from the peer, on any stream or connection that takes the link's path. */
	readonly lastSeenMs: () => number | undefined;
	readonly onClose: (link: Link) => void;
}

/**
 * This node's half of a link: a long-lived stream on which it sends requests and the peer responds. The
 * peer's requests arrive on its own stream (`serve.ts`).
 *
 * When the stream ends, pending requests reject with `network.unreachable`, although the peer may have
 * received them.
 */
export class Link {
	readonly peer: PeerId;
	readonly connection: Connection;
	readonly remote: Hello;
	/** Shared by all payloads to the peer.  */
	readonly window: SendWindow;
	rttMs: number | undefined;
	readonly #deps: LinkDeps;
	readonly #wire: Wire;
	readonly #pace: TokenBucket;
	readonly #pending: Map<number, Pending>;
	/** The parts on this stream that await their receipts, oldest first. */
	readonly #parts: Confirm[] = [];
	readonly #openedMs: number;
	#askedMs = 0;
	#rttDueMs = 0;
	#nextId = 1;
	#closed = false;
	readonly #endHeartbeat: () => void;
	#pingSent: { id: number; atMs: number } | undefined;

	/**
	 * Opens the stream, exchanges hellos and resolves when the peer has accepted ours: a
	 * dial alone proves nothing, since js-libp2p resolves it before the remote gater refuses.
	 * Rejects with `network.refused`, a `VersionMismatch` or another error.
	 */
	static async open(connection: Connection, deps: LinkDeps): Promise<Link> {
		const timeout = AbortSignal.timeout(HELLO_TIMEOUT_MS);
		const stream = await connection.newStream(deps.protocol, {
			signal: timeout,
			runOnLimitedConnection: true,
		});
		let link: Link | undefined;
		const pending = new Map<number, Pending>();
		return await new Promise<Link>((resolve, reject) => {
			const fail = (error: Error): void => {
				timeout.removeEventListener("abort", onTimeout);
				reject(error);
				stream.abort(error);
			};
			const onTimeout = (): void => fail(new Error("the peer did not answer our hello"));
			timeout.addEventListener("abort", onTimeout);
			const wire = new Wire(stream, MAX_FRAME_BYTES, {
				onFrame: (bytes) => {
					if (link !== undefined) {
						link.#answered(bytes);
						return;
					}
					const frame = decodeFrame(bytes);
					if (frame.type === FRAME.refused) {
						fail(refusedLink(readRefusal(frame.body), deps.hello()));
						return;
					}
					if (frame.type !== FRAME.helloAnswer) throw malformed("something other than a hello");
					const remote = readHello(frame.body, deps.hello());
					timeout.removeEventListener("abort", onTimeout);
					link = new Link(connection, wire, remote, pending, deps);
					resolve(link);
				},
				onEnd: (error) => {
					if (link === undefined) fail(error ?? new Error("the peer closed the control stream"));
					else link.#ended();
				},
			});
			wire.write(encodeFrame(FRAME.hello, 0, { body: encodeHello(deps.hello()) })).catch(fail);
		});
	}

	private constructor(
		connection: Connection,
		wire: Wire,
		remote: Hello,
		pending: Map<number, Pending>,
		deps: LinkDeps,
	) {
		this.peer = connection.remotePeer.toString();
		this.connection = connection;
		this.remote = remote;
		this.window = new SendWindow(deps);
		this.#wire = wire;
		this.#pending = pending;
		this.#deps = deps;
		this.#openedMs = deps.nowMs();
		// Use four fifths of the peer's limit, so that an honest burst is never mistaken for a flood.
		const rate = remote.messagesPerSecond * 0.8;
		this.#pace = new TokenBucket(rate, rate * 4, deps.nowMs());
		this.#endHeartbeat = deps.heartbeat.add(() => this.#beat());
		this.#beat();
	}

	get open(): boolean {
		return !this.#closed;
	}

	/** Allocates a request id before the request is sent, so that a payload can answer it. */
	newId(): number {
		const id = this.#nextId;
		this.#nextId = id === 0xffffffff ? 1 : id + 1;
		return id;
	}

	isPending(id: number): boolean {
		return this.#pending.has(id);
	}

	/**
	 * Writes a message or request frame and waits for its answer. Frames with the same name are sent in call
	 * order. Rejects with `network.unreachable` if the link closes first, with `network.busy` if too much is
	 * queued under that name, or with the signal's reason.
	 * @param until a signal, or a timeout in ms after which it rejects with a `TimeoutError`. A timer is much
	 *   cheaper than a signal.
	 * @param onWritten called when the frame has left the queue
	 */
	ask(
		type: FrameType,
		name: string,
		packet: Packet,
		transfer: string,
		until: AbortSignal | number,
		onWritten?: () => void,
	): Promise<Frame> {
		const id = this.newId();
		this.#askedMs = this.#deps.nowMs();
		return new Promise<Frame>((resolve, reject) => {
			if (this.#closed) {
				reject(unreachable(this.peer, "the link is closed"));
				return;
			}
			const signal = typeof until === "number" ? undefined : until;
			const onAbort = (): void =>
				finish(() => reject(signal ? signal.reason : new DOMException("no answer", "TimeoutError")));
			const timer = typeof until === "number" ? setTimeout(onAbort, until).unref() : undefined;
			const finish = (settle: () => void): void => {
				this.#pending.delete(id);
				clearTimeout(timer);
				signal?.removeEventListener("abort", onAbort);
				settle();
			};
			signal?.addEventListener("abort", onAbort);
			this.#pending.set(id, {
				resolve: (answer) => finish(() => resolve(answer)),
				reject: (error) => finish(() => reject(error)),
			});
			if (signal?.aborted) onAbort();
			else {
				try {
					this.#sending.push(name, encodeFrame(type, id, { name, transfer, body: packet.body }), onWritten);
				} catch (error) {
					finish(() => reject(error));
				}
			}
		});
	}

	/** Writes a frame that has no answer. Rejects like {@link ask}. */
	async write(name: string, frame: Uint8Array): Promise<void> {
		await new Promise<void>((resolve) => this.#sending.push(name, frame, resolve));
		if (this.#closed) throw unreachable(this.peer, "the link is closed");
	}

	/** Writes bytes of a payload, which count against the window until their receipt. Rejects like {@link ask}. */
	async writePart(transfer: string, at: number, body: Uint8Array): Promise<void> {
		if (!this.#closed) this.#parts.push(this.window.add(body.length));
		await this.write(PAYLOAD_QUEUE, encodeFrame(FRAME.payloadPart, at, { transfer, body }));
	}

	close(error: Error): void {
		this.#wire.abort(error);
		this.#ended();
	}

	readonly #sending = new SendQueue(async (frame) => {
		if (this.#closed) return;
		const delayMs = isFullPart(frame.subarray(4)) ? 0 : this.#pace.reserve(1, this.#deps.nowMs());
		if (delayMs > 0) await new Promise((resolve) => setTimeout(resolve, delayMs));
		await this.#wire.write(frame).catch((error) => this.close(error));
	});

	#answered(bytes: Uint8Array): void {
		const frame = decodeFrame(bytes);
		if (frame.type === FRAME.payloadReceipt) {
			this.#parts.shift()?.(frame.id);
			return;
		}
		if (frame.type === FRAME.pong) {
			if (this.#pingSent?.id === frame.id) {
				this.rttMs = this.#deps.nowMs() - this.#pingSent.atMs;
				this.#pingSent = undefined;
			}
			return;
		}
		// Ignore a response to a request that has already timed out.
		this.#pending.get(frame.id)?.resolve(frame);
	}

	/** Pings a peer whose answer is awaited, or that has long been quiet. Closes the link if no byte follows. */
	#beat(): void {
		const now = this.#deps.nowMs();
		const { silenceMs, heartbeatMs } = this.#deps.limits;
		const seenMs = this.#deps.lastSeenMs() ?? now;
		// Round to the nearest beat, because timers are imprecise.
		const isLongAgo = (ms: number) => now - ms > silenceMs - heartbeatMs / 2;
		if (this.#pingSent !== undefined) {
			// Where dozens of connections share a slow link, TCP backs off for several of their long round trips.
			const backOffMs = Math.min(silenceMs, BACK_OFF_ROUND_TRIPS * (this.rttMs ?? 0));
			if (!isLongAgo(Math.max(seenMs, this.#pingSent.atMs) + backOffMs)) return;
			const error = new Error(`no data was received for ${Math.round(now - seenMs)} ms`);
			this.close(error);
			this.connection.abort(error);
			return;
		}
		const isAwaited = this.#pending.size > 0 || this.#parts.length > 0 || this.#askedMs > seenMs;
		if (!isAwaited && !isLongAgo(seenMs) && now < this.#rttDueMs) return;
		// Measure again soon on a new link, because startup work delays its first round trips.
		this.#rttDueMs = now + Math.min(now - this.#openedMs, LONGEST_RTT_AGE_MS);
		this.#pingSent = { id: this.newId(), atMs: now };
		this.#wire.write(encodeFrame(FRAME.ping, this.#pingSent.id)).catch((error) => this.close(error));
	}

	#ended(): void {
		if (this.#closed) return;
		this.#closed = true;
		this.#endHeartbeat();
		for (const confirm of this.#parts.splice(0)) confirm();
		for (const pending of [...this.#pending.values()]) {
			pending.reject(unreachable(this.peer, "the link broke before it answered"));
		}
		this.#deps.onClose(this);
	}
}

export function unreachable(peer: PeerId, why: string, cause?: unknown): AlthingError {
	return new AlthingError(
		"network.unreachable",
		`${peer} cannot be reached: ${why}. Check its address and that its node is running.`,
		{ peer },
		{ cause },
	);
}

function refusedLink({ code, message, speaks }: Refusal, ours: Hello): AlthingError {
	if (code === "network.version_mismatch" && speaks) return new VersionMismatch(speaks, ours);
	const told = code === "network.other_federation" ? code : "network.refused";
	return new AlthingError(told, `The peer refused the link: ${message}`);
}
