/**
 * The participant role, which every member runs. It routes messages to the contributor, validator, voter,
 * holder and unmasker.
 */
import { equalBytes, fromHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "../../contract.ts";
import { decodeMembers } from "../../memberSet.ts";
import { CHECK_WORK, InputValidator, STATE_WORK } from "../inputValidation/index.ts";
import type { Context } from "../runtime/context.ts";
import type { Outbox } from "../runtime/outbox.ts";
import type { AggregationTaskResult } from "../tasks/tasks.ts";
import type { AggregationMessage, MessageOf } from "../wire/messages.ts";
import { Contributor } from "./contributor.ts";
import { decodeHeld } from "./heldSession.ts";
import { Holder } from "./holder.ts";
import { OUTCOME_WORK, UNMASK_WORK, Unmasker } from "./unmasker.ts";
import { PROJECT_WORK, Voter } from "./voter.ts";

export class Participant {
	readonly #context: Context;
	readonly contributor: Contributor;
	readonly validator: InputValidator;
	readonly voter: Voter;
	readonly holder: Holder;
	readonly #unmasker: Unmasker;
	/** Hash of the proposal that was decided on. */
	#decided: Uint8Array | undefined;

	/** @throws AlthingError `aggregation.bad_held_session` */
	constructor(context: Context) {
		this.#context = context;
		this.contributor = new Contributor(context);
		this.validator = new InputValidator(context, this.contributor);
		this.voter = new Voter(context, this.contributor, this.validator);
		this.holder = new Holder(context, this.contributor, this.voter);
		this.#unmasker = new Unmasker(context, this.validator, this.voter);
		if (context.config.held === undefined) return;
		const held = decodeHeld(context, context.config.held);
		if (held.secrets !== undefined) this.contributor.restore(held.secrets);
		for (const { author, hash, part } of held.parts) context.parts.take({ author, hash }, part);
		this.voter.restore(held);
	}

	/** Whether this node knows the outcome of the decided sum. */
	get ended(): boolean {
		return this.#unmasker.ended;
	}

	/** Starts unmasking a proposal whose decision is on disk. No other proposal's secrets are ever revealed. */
	decide(hash: Uint8Array, collector: PeerId, out: Outbox): void {
		if (this.#decided !== undefined) return;
		this.#decided = hash;
		this.holder.decide(hash);
		this.#unmasker.decide(hash, collector);
		out.output({ kind: "phase", phase: "reveal" });
		this.holder.reveal(hash, collector, out);
	}

	receive(from: PeerId, message: AggregationMessage, blob: Uint8Array | undefined, out: Outbox): void {
		const { voter, holder } = this;
		switch (message.kind) {
			case "publicPart":
				if (blob !== undefined && this.#context.parts.keep(message.author, from, blob, out)) {
					voter.partArrived(out);
					this.#unmasker.partArrived(out);
				}
				return;
			case "publicPartRequest":
				this.#context.parts.serve(message, from, out);
				return;
			case "directShare":
				this.contributor.keepDirectShare(message, from);
				return;
			case "sumRequest":
				voter.serveSum(message, from, out);
				return;
			case "sum":
				if (blob !== undefined && voter.keepSum(blob, out)) this.#unmasker.arrived(out);
				return;
			// Any member may collect, so no coordinator can withhold the result.
			case "collect":
				this.#collected(from, message, out);
				return;
			case "outcomeRequest":
				this.#unmasker.serve(message, from, out);
				return;
			case "recordsRequest":
				holder.showRecords(message, from, out);
				return;
			case "shareRequest":
				holder.openShares(message, from, out);
				return;
			case "edgeRequest":
				holder.openEdges(message, from, out);
				return;
			case "opening":
				this.#unmasker.unmask(message, from, blob, out);
				return;
			case "conviction":
				this.#unmasker.convict(message, from, out);
				return;
			default:
				if (from === this.#context.coordinator) this.#obey(message, blob, out);
		}
	}

	#collected(from: PeerId, { proposed, evidence }: MessageOf<"collect">, out: Outbox): void {
		const hash = proposed.origin.proposalHash;
		if (this.#decided === undefined || !equalBytes(this.#decided, hash)) return;
		const flaw = this.voter.learn(proposed, evidence);
		if (flaw !== undefined) {
			out.fault(
				from,
				"bad_proposal",
				`${from} sent the decided survivor set with an invalid proof: ${flaw}.`,
			);
			return;
		}
		if (this.#unmasker.show(from, out)) return;
		this.holder.reveal(hash, from, out);
		this.holder.openOwnEdges(hash, from, out);
	}

	#obey(message: AggregationMessage, blob: Uint8Array | undefined, out: Outbox): void {
		const { contributor, validator } = this;
		switch (message.kind) {
			case "open":
				contributor.advertise(message, out);
				return;
			case "roster":
				contributor.share(message, out);
				return;
			case "shares":
				contributor.verifyShares(message, out);
				return;
			case "shareList":
				contributor.verifyListed(message, out);
				return;
			case "openRequest":
				contributor.answerComplaints(message, out);
				return;
			case "shareSet":
				if (!validator.observes) contributor.acceptShareSet(message, out);
				return;
			case "receipt":
				contributor.acknowledge(message);
				return;
			case "idleSeats": {
				const members = decodeMembers(this.#context.graph.members, message.members);
				if (members !== undefined) out.output({ kind: "idle_seats", members });
				return;
			}
			case "inputRequest":
				contributor.sendAgain(out);
				return;
			case "screen":
				validator.state(message, out);
				return;
			case "disputed":
				validator.openDisputed(message, out);
				return;
			case "records":
				this.voter.show(message);
				return;
			case "propose":
				this.voter.review(message, blob, out);
				return;
		}
	}

	expired(timerId: string, out: Outbox): void {
		this.voter.expired(timerId, out);
		this.#unmasker.expired(timerId, out);
	}

	connectionLost(peer: PeerId, out: Outbox): void {
		this.voter.connectionLost(peer, out);
		this.#unmasker.connectionLost(peer, out);
	}

	completed(workId: string, result: AggregationTaskResult, out: Outbox): void {
		if (workId === UNMASK_WORK || workId === OUTCOME_WORK) this.#unmasker.completed(result, out);
		else if (workId === STATE_WORK) this.validator.completed(result, out);
		else if (workId.startsWith(CHECK_WORK)) {
			this.validator.checked(workId.slice(CHECK_WORK.length), result);
			this.voter.partArrived(out);
			this.#unmasker.partArrived(out);
		} else if (workId.startsWith(PROJECT_WORK))
			this.voter.completed(fromHex(workId.slice(PROJECT_WORK.length)), result, out);
		else this.contributor.completed(result, out);
	}

	/** Reports that this node cannot obtain the sum for now. */
	fail(why: string, out: Outbox): void {
		const message = `This node cannot unmask the decided sum: ${why}. Other members may still be able to.`;
		out.output({ kind: "failed", error: new AlthingError("aggregation.lost_sum", message) });
	}
}
