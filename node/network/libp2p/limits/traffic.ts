/** Per-peer traffic accounting. */
import type { Connection, MultiaddrConnection } from "@libp2p/interface";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { lastRelayOf } from "../wire/circuits.ts";

export interface Traffic {
	bytesIn: number;
	/** The bytes handed to connections, which may still be in their buffers. */
	bytesOut: number;
	/** The last result of {@link TrafficMeter.deliveredTo}. */
	deliveredBytes: number;
	lastSeenMs: number | undefined;
}

const NO_TRAFFIC: Readonly<Traffic> = { bytesIn: 0, bytesOut: 0, deliveredBytes: 0, lastSeenMs: undefined };

/** Counts every byte of a peer's connections (encrypted size, all protocols). */
export class TrafficMeter {
	readonly #peers = new Map<PeerId, Traffic>();
	/** The time of each peer's last byte, by the relay that it came through. */
	readonly #pathsSeenMs = new Map<PeerId, Map<PeerId | undefined, number>>();
	readonly #nowMs: () => number;
	readonly #onBytes: (peer: PeerId, sizeBytes: number) => boolean;

	/** `onBytes` is called whenever bytes arrive. Returning false aborts the connection. */
	constructor(nowMs: () => number, onBytes: (peer: PeerId, sizeBytes: number) => boolean) {
		this.#nowMs = nowMs;
		this.#onBytes = onBytes;
	}

	of(peer: PeerId): Readonly<Traffic> {
		return this.#peers.get(peer) ?? NO_TRAFFIC;
	}

	/** Returns when the last byte came on a connection's path. Bytes through a relay do not show that a direct path works. */
	lastSeenOn({ remotePeer, remoteAddr }: Pick<Connection, "remotePeer" | "remoteAddr">): number | undefined {
		return this.#pathsSeenMs.get(remotePeer.toString())?.get(lastRelayOf(remoteAddr.toString()));
	}

	/** Returns the bytes sent, without those still under way. Some of these are not written yet, so the count could fall. */
	deliveredTo(peer: PeerId, unconfirmedBytes: number): number {
		const traffic = this.#peers.get(peer);
		if (traffic === undefined) return 0;
		traffic.deliveredBytes = Math.max(traffic.deliveredBytes, traffic.bytesOut - unconfirmedBytes);
		return traffic.deliveredBytes;
	}

	/**
	 * Counts a connection's traffic by wrapping `dispatchEvent` and `send`, as @libp2p/prometheus-metrics does.
	 * A `message` listener would not work: the stream hands buffered data to its first listener, so one added
	 * before the muxer's would swallow the first frames.
	 */
	track(peer: PeerId, connection: MultiaddrConnection): void {
		const traffic = this.#peers.getOrInsertComputed(peer, () => ({ ...NO_TRAFFIC }));
		const paths = this.#pathsSeenMs.getOrInsert(peer, new Map());
		const path = lastRelayOf(connection.remoteAddr.toString());
		// The handshake has just been answered.
		paths.set(path, this.#nowMs());
		const dispatchEvent = connection.dispatchEvent.bind(connection);
		connection.dispatchEvent = (event) => {
			if (event.type === "message") {
				const sizeBytes = (event as unknown as { data: { byteLength: number } }).data.byteLength;
				traffic.bytesIn += sizeBytes;
				traffic.lastSeenMs = this.#nowMs();
				paths.set(path, traffic.lastSeenMs);
				if (!this.#onBytes(peer, sizeBytes)) {
					connection.abort(new Error("the peer sends more bytes per second than allowed"));
					return false;
				}
			}
			return dispatchEvent(event);
		};
		const send = connection.send.bind(connection);
		connection.send = (data) => {
			traffic.bytesOut += data.byteLength;
			return send(data);
		};
	}

	forget(peer: PeerId): void {
		this.#peers.delete(peer);
		this.#pathsSeenMs.delete(peer);
	}
}
