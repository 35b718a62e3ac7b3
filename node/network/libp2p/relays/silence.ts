/** Detects a relay or proxy that vanished without closing the connection. */
import { performance } from "node:perf_hooks";
import type { Connection } from "@libp2p/interface";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Node } from "../node.ts";
import type { NetworkLimits } from "../options.ts";

export class SilenceCheck {
	readonly #limits: Pick<NetworkLimits, "heartbeatMs" | "silenceMs">;
	readonly #lastSeenMs: (peer: PeerId) => number | undefined;
	/** A second ping on a connection would fail at once. */
	readonly #pinged = new WeakSet<Connection>();

	/** @param lastSeenMs returns the monotonic time of the last byte from a peer */
	constructor(limits: NetworkLimits, lastSeenMs: (peer: PeerId) => number | undefined) {
		this.#limits = limits;
		this.#lastSeenMs = lastSeenMs;
	}

	/** Pings a quiet relay, which also keeps a tunnel open, and aborts the connection if it stays silent. */
	async run(node: Node, connection: Connection): Promise<void> {
		const { heartbeatMs, silenceMs } = this.#limits;
		const relay = connection.remotePeer;
		const quietMs = (): number => performance.now() - (this.#lastSeenMs(relay.toString()) ?? 0);
		if (connection.status !== "open" || quietMs() < heartbeatMs || this.#pinged.has(connection)) return;
		this.#pinged.add(connection);
		await node.services.ping.ping(relay, { signal: AbortSignal.timeout(silenceMs) }).catch(() => {});
		this.#pinged.delete(connection);
		// Any byte is a sign of life, because the answer may be queued behind a payload.
		if (quietMs() > silenceMs) connection.abort(new Error("the relay is silent"));
	}
}
