/**
 * Keeps a reservation on one relay. libp2p asks for a reservation once, at startup, and fails to start without it
 * (js-libp2p #3601).
 */

import { RELAY_V2_HOP_CODEC } from "@libp2p/circuit-relay-v2";
import type { Connection, Listener } from "@libp2p/interface";
import { multiaddr } from "@multiformats/multiaddr";
import { unlessAborted } from "#node/outbound/connector.ts";
import { dialInTurn } from "../discovery/dialing.ts";
import type { Node } from "../node.ts";
import type { NetworkLimits } from "../options.ts";
import { HOP_STREAMS } from "./capacity.ts";
import type { SilenceCheck } from "./silence.ts";

const FIRST_PAUSE_MS = 200;
/** Shorter than for members, because every link may depend on the relay. */
const LONGEST_PAUSE_MS = 5_000;

const REFUSALS: readonly (readonly [RegExp, string])[] = [
	[/PERMISSION_DENIED/, "it does not relay for this node"],
	[/RESERVATION_REFUSED/, "it has reached its limit of reservations"],
	[/Protocol selection failed|UNEXPECTED_MESSAGE/, "it is a node without network.relay.serve"],
];

interface ReservationDeps {
	readonly node: Node;
	/** A listener of the relay transport. Its `listen` reserves, and does nothing while a reservation exists. */
	readonly listener: Listener;
	/** Addresses of the same relay. */
	readonly addresses: readonly string[];
	readonly limits: Pick<NetworkLimits, "heartbeatMs" | "layeredDialMs">;
	readonly silence: SilenceCheck;
	/** Called when the reservation is granted or lost. */
	readonly onChange: (isHeld: boolean) => void;
}

export class Reservation {
	readonly #deps: ReservationDeps;
	readonly #stopped = new AbortController();
	#connection: Connection | undefined;
	#isHeld = false;
	#refusal: string | undefined;
	#pauseMs = FIRST_PAUSE_MS;
	#wake = (): void => {};

	/** Starts reserving in the background, until {@link stop}. */
	constructor(deps: ReservationDeps) {
		this.#deps = deps;
		void this.#keep();
	}

	get isHeld(): boolean {
		return this.#isHeld;
	}

	get isConnected(): boolean {
		return this.#connection?.status === "open";
	}

	/** Why the relay, although it was reached, granted no reservation. */
	get refusal(): string | undefined {
		return this.#refusal;
	}

	/** Ends the current pause and resets the backoff. */
	hurry(): void {
		this.#pauseMs = FIRST_PAUSE_MS;
		if (!this.#isHeld) this.#wake();
	}

	stop(): void {
		this.#stopped.abort();
		this.#wake();
	}

	/** Stops, and closes the connection, since libp2p would otherwise keep renewing the reservation. */
	abandon(): void {
		this.stop();
		this.#connection?.close().catch(() => {});
	}

	async #keep(): Promise<void> {
		const { signal } = this.#stopped;
		while (!signal.aborted) {
			const isHeld = await this.#reserve();
			this.#hold(isHeld && this.isConnected);
			if (this.#isHeld) await this.#pause(this.#deps.limits.heartbeatMs);
			if (this.#connection && !signal.aborted)
				await this.#deps.silence.run(this.#deps.node, this.#connection);
			if (this.#isHeld) continue;
			const pauseMs = this.#pauseMs;
			this.#pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS);
			await this.#pause(pauseMs * (0.7 + 0.6 * Math.random()));
		}
	}

	async #reserve(): Promise<boolean> {
		const connection = this.isConnected ? this.#connection : await this.#connect();
		if (connection === undefined) return false;
		const { layeredDialMs } = this.#deps.limits;
		const signal = AbortSignal.any([this.#stopped.signal, AbortSignal.timeout(layeredDialMs)]);
		try {
			// The transport never asks a peer again that once lacked the protocol, so check that first.
			if (!this.#isHeld) {
				const probe = await connection.newStream(RELAY_V2_HOP_CODEC, {
					signal,
					maxOutboundStreams: HOP_STREAMS,
				});
				probe.abort(new Error("only a probe"));
			}
			await unlessAborted(
				this.#deps.listener.listen(multiaddr(`/p2p/${connection.remotePeer}/p2p-circuit`)),
				signal,
			);
			this.#refusal = undefined;
			return true;
		} catch (error) {
			const known = REFUSALS.find(([pattern]) => pattern.test(String(error)));
			this.#refusal = known?.[1] ?? "it did not answer the request";
			return false;
		}
	}

	async #connect(): Promise<Connection | undefined> {
		const { node, addresses } = this.#deps;
		const { layeredDialMs } = this.#deps.limits;
		this.#refusal = undefined;
		try {
			const options = { timeoutMs: layeredDialMs, layeredDialMs, signal: this.#stopped.signal };
			const { connection } = await dialInTurn(
				node,
				addresses.map((address) => multiaddr(address)),
				options,
			);
			this.#connection = connection;
			connection.addEventListener("close", () => this.#lost(connection), { once: true });
			return connection;
		} catch {
			// The transports report the step that failed.
			return undefined;
		}
	}

	#lost(connection: Connection): void {
		if (connection !== this.#connection || !this.#isHeld) return;
		this.#hold(false);
		this.#wake();
	}

	#hold(isHeld: boolean): void {
		if (isHeld) this.#pauseMs = FIRST_PAUSE_MS;
		if (isHeld === this.#isHeld || this.#stopped.signal.aborted) return;
		this.#isHeld = isHeld;
		this.#deps.onChange(isHeld);
	}

	#pause(durationMs: number): Promise<void> {
		if (this.#stopped.signal.aborted) return Promise.resolve();
		const { promise, resolve } = Promise.withResolvers<void>();
		const timer = setTimeout(resolve, durationMs).unref();
		this.#wake = resolve;
		return promise.finally(() => clearTimeout(timer));
	}
}
