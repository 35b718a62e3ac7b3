/**
 * Passes slices of the masked sum on to members that lack them. Before the decision the leader does so, because it holds
 * every slice that it proposed. A slice's owner could otherwise starve the voters and get the leader replaced.
 */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "../../contract.ts";
import { ReplyQuota } from "../../replyQuota.ts";
import { vectorTimeMs } from "../runtime/vectorTime.ts";
import type { FastContext, FastOutbox } from "./context.ts";
import type { FastMessageOf } from "./messages.ts";
import type { FastVoter } from "./voter.ts";

export const FETCH_TIMER = "fetch";
/** The owners' slices are usually still on their way when the proposal arrives. */
const MAX_GRACE_MS = 500;

export class SliceRelay {
	readonly #context: FastContext;
	readonly #voter: FastVoter;
	readonly #beforeDecision = new ReplyQuota(1, Number.POSITIVE_INFINITY);
	readonly #afterDecision: ReplyQuota;

	constructor(context: FastContext, voter: FastVoter) {
		this.#context = context;
		this.#voter = voter;
		this.#afterDecision = new ReplyQuota(1, context.config.phaseTimeoutMs + vectorTimeMs(context.config, 1));
	}

	get #lacking(): number[] {
		const { proposed, sum } = this.#voter;
		return proposed === undefined ? [] : sum.lacking(proposed.proposal);
	}

	/** Waits for the owners of missing slices, and leaves most of the leader's deadline for {@link fetch}. */
	proposalArrived(out: FastOutbox): void {
		const { config } = this.#context;
		const graceMs = Math.min(MAX_GRACE_MS, Math.floor(config.phaseTimeoutMs / 4));
		if (this.#lacking.length > 0) out.timer(FETCH_TIMER, graceMs + vectorTimeMs(config, 1));
	}

	/** Asks the leader for the slices that are still missing or wrong. */
	fetch(out: FastOutbox): void {
		const proposalHash = this.#voter.proposed?.origin.proposalHash;
		const slices = this.#lacking;
		if (proposalHash === undefined || slices.length === 0) return;
		const request = { kind: "request", proposalHash, proposal: false, slices } as const;
		out.send(this.#context.coordinator, { ...request, seeds: [] });
	}

	/**
	 * Sends a peer each slice that it asks for: once before the decision, and afterward once in a phase, because the peer
	 * may restart or lose the answer.
	 * @param decided the hash of the decided proposal, once it is known
	 */
	serve(
		to: PeerId,
		request: FastMessageOf<"request">,
		decided: Uint8Array | undefined,
		nowMs: number,
		out: FastOutbox,
	): void {
		const { self, coordinator, mates } = this.#context;
		const { proposed, accepted, sum } = this.#voter;
		const offered = decided ?? (self === coordinator && mates.includes(to) ? accepted : undefined);
		if (offered === undefined || proposed === undefined || !this.#voter.has(offered)) return;
		if (!equalBytes(request.proposalHash, offered)) return;
		const quota = decided === undefined ? this.#beforeDecision : this.#afterDecision;
		for (const slice of request.slices) {
			const packed = sum.sliceOf(proposed.proposal, slice);
			if (packed !== undefined && quota.take(to, slice, nowMs))
				out.send(to, { kind: "summed", slice }, packed);
		}
	}
}
