/** A participant's side of one relayed payload (AGG-16): fetches it from a relay, or passes it on as one. */
import type { PeerId } from "../../contract.ts";
import type { Context } from "../runtime/context.ts";
import type { Outbox } from "../runtime/outbox.ts";
import { type Payload, relayTimeMs } from "../runtime/relays.ts";
import type { MessageOf } from "../wire/messages.ts";

type Request = MessageOf<"sumRequest" | "outcomeRequest">;

export class RelayedPayload {
	readonly #context: Context;
	readonly #payload: Payload;
	readonly #timerId: string;
	#hasFetched = false;
	/** The request that goes to the payload's source if the relay does not deliver. */
	#fallback: { readonly relay: PeerId; readonly source: PeerId; readonly request: Request } | undefined;
	/** The members that asked before this node had the payload. */
	readonly #askers = new Set<PeerId>();

	constructor(context: Context, payload: Payload) {
		this.#context = context;
		this.#payload = payload;
		this.#timerId = `relay/${payload}`;
	}

	/** Asks the relay that `source` named. Only the first call counts, so that a source cannot draw many payloads. */
	fetch(request: Request, relay: PeerId, source: PeerId, out: Outbox): void {
		if (this.#hasFetched) return;
		this.#hasFetched = true;
		const { members, self, unreachable } = this.#context;
		if (relay === self || unreachable.has(relay) || !members.includes(relay)) {
			out.send(source, request);
			return;
		}
		this.#fallback = { relay, source, request };
		out.send(relay, request);
		out.timer(this.#timerId, relayTimeMs(this.#context, this.#payload));
	}

	expired(timerId: string, out: Outbox): void {
		if (timerId === this.#timerId) this.#askSource(out);
	}

	connectionLost(peer: PeerId, out: Outbox): void {
		if (peer === this.#fallback?.relay) this.#askSource(out);
	}

	#askSource(out: Outbox): void {
		if (this.#fallback === undefined) return;
		out.send(this.#fallback.source, this.#fallback.request);
		out.timer(this.#timerId, null);
		this.#fallback = undefined;
	}

	/** Remembers a request that overtook the payload. */
	defer(asker: PeerId): void {
		if (this.#context.isSparse) this.#askers.add(asker);
	}

	/**
	 * Stops fetching, once this node has verified the payload.
	 * @returns the members that are waiting for it
	 */
	settle(out: Outbox): PeerId[] {
		if (this.#fallback !== undefined) out.timer(this.#timerId, null);
		this.#fallback = undefined;
		const askers = [...this.#askers];
		this.#askers.clear();
		return askers;
	}
}
