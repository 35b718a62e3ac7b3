/**
 * Takes the place of protocols/aggregation/coordinator/coordinator.ts. A round that invites more participants than it
 * needs sums the first inputs to arrive, so they are made to arrive in an order that depends on the round alone.
 */
import { hash } from "node:crypto";
import { Coordinator as RealCoordinator } from "#protocols/aggregation/coordinator/coordinator.ts";
import type { Participant } from "#protocols/aggregation/participant/participant.ts";
import type { Context } from "#protocols/aggregation/runtime/context.ts";
import type { Outbox } from "#protocols/aggregation/runtime/outbox.ts";
import { claimsOf } from "#protocols/aggregation/runtime/publicParts.ts";
import type { AggregationMessage, MessageOf } from "#protocols/aggregation/wire/messages.ts";
import type { PeerId } from "#protocols/contract.ts";

/** Delays the inputs until every invited participant has answered, so a late one still runs its mechanisms. */
export class Coordinator extends RealCoordinator {
	readonly #context: Context;
	readonly #inputs = new Map<PeerId, { message: MessageOf<"input">; blob: Uint8Array | undefined }>();
	readonly #absent = new Set<PeerId>();
	#isDelaying: boolean;

	constructor(context: Context, participant: Participant, out: Outbox) {
		super(context, participant, out);
		this.#context = context;
		this.#isDelaying = context.selected.length > (context.config.enoughInputs ?? Number.POSITIVE_INFINITY);
	}

	override receive(
		from: PeerId,
		message: AggregationMessage,
		blob: Uint8Array | undefined,
		out: Outbox,
	): void {
		if (this.#isDelaying && message.kind === "input") this.#inputs.set(from, { message, blob });
		else super.receive(from, message, blob, out);

		if (message.kind === "absent") this.#absent.add(from);
		if (this.#isDelaying && this.sharing?.cohort.every((peer) => this.#hasAnswered(peer))) this.#deliver(out);
	}

	/** A participant that stays silent delays the others until the deadline, but does not make them miss it. */
	override expired(timerId: string, out: Outbox): boolean {
		if (timerId === "collect/deadline" && this.#inputs.size > 0) {
			this.#deliver(out);
			if (this.wait?.step !== "input") return true;
		}
		return super.expired(timerId, out);
	}

	/** An input counts only together with its public part. */
	#hasAnswered(peer: PeerId): boolean {
		const meta = this.#inputs.get(peer)?.message.meta;
		return meta === undefined ? this.#absent.has(peer) : this.#context.parts.holds(claimsOf([meta]));
	}

	#deliver(out: Outbox): void {
		const ticket = (peer: PeerId) => hash("md5", `${this.#context.config.round}/${peer}`);
		const inputs = [...this.#inputs].sort(([a], [b]) => (ticket(a) < ticket(b) ? -1 : 1));
		this.#inputs.clear();
		this.#isDelaying = false;
		for (const [peer, { message, blob }] of inputs) super.receive(peer, message, blob, out);
	}
}
