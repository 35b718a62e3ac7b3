/**
 * The coordinator role: collects keys, sharings and masked inputs, and proposes their sum. Participants
 * verify what it relays.
 */
import type { PeerId } from "../../contract.ts";
import type { Wait } from "../../wait.ts";
import type { Sharing } from "../cohort/cohort.ts";
import type { Participant } from "../participant/participant.ts";
import type { Context } from "../runtime/context.ts";
import type { Outbox } from "../runtime/outbox.ts";
import { Phases } from "../runtime/phases.ts";
import type { AggregationTaskResult } from "../tasks/tasks.ts";
import type { AggregationMessage, InputMeta } from "../wire/messages.ts";
import { Collection } from "./collection.ts";
import { AdvertisePhase } from "./gathering.ts";
import { COORDINATOR_WORK, SUM_WORK } from "./state.ts";

export class Coordinator {
	readonly #collection: Collection;
	readonly #phases: Phases;

	constructor(context: Context, participant: Participant, out: Outbox) {
		this.#collection = new Collection(context, SUM_WORK);
		this.#phases = new Phases(context, "collect", (reason, then) => {
			this.#collection.clear();
			if (reason !== undefined) then.output({ kind: "given_up", reason: reason.slice(0, 300) });
		});
		this.#phases.enter(new AdvertisePhase({ context, participant, collection: this.#collection }), out);
	}

	/** The complete share set, once it is fixed. */
	get sharing(): Sharing | undefined {
		return this.#collection.sharing;
	}

	/** The signed inputs that are in the sum. */
	get metas(): readonly InputMeta[] {
		return this.#collection.metas();
	}

	get wait(): Wait | undefined {
		return this.#phases.wait;
	}

	receive(from: PeerId, message: AggregationMessage, blob: Uint8Array | undefined, out: Outbox): void {
		this.#phases.receive(from, message, blob, out);
	}

	/** @returns false if the work does not belong to the coordinator */
	completed(workId: string, result: AggregationTaskResult, out: Outbox): boolean {
		if (!workId.startsWith(COORDINATOR_WORK)) return false;
		// Inputs are added up as they arrive, regardless of the phase.
		if (workId === SUM_WORK && (result.kind === "sum" || result.kind === "digest")) {
			this.#collection.sum.completed(result, out);
			this.#phases.advance(out);
		} else this.#phases.completed(workId, result, out);
		return true;
	}

	expired(timerId: string, out: Outbox): boolean {
		return this.#phases.expired(timerId, out);
	}

	/** Re-evaluates the phase after a member disconnects. */
	connectionLost(out: Outbox): void {
		this.#phases.advance(out);
	}

	/** Ends the iteration. */
	end(out: Outbox): void {
		this.#phases.end(undefined, out);
	}
}
