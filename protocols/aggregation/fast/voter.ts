/** A member's copy of a fast proposal: checks it, and stores what unmasking needs before the member votes. */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import type { DealtShare } from "#crypto/sharing/verifiableSharing.ts";
import type { FastContext, FastOutbox } from "./context.ts";
import { dealingsFlaw, type FastSecrets, sharesIn } from "./dealing.ts";
import { encodeHeldFast, type HeldFastSession } from "./heldSession.ts";
import { MaskedSum } from "./maskedSum.ts";
import type { Dealing } from "./messages.ts";
import { type Proposed, proposalFlaw } from "./proposal.ts";
import type { FastValidation } from "./validation.ts";

export class FastVoter {
	readonly sum: MaskedSum;
	/** The leader's first valid proposal or, after the decision, the decided one. */
	proposed: Proposed | undefined;
	/** This node's verified share of each seed in that proposal. Empty without secrets. */
	shares: readonly (DealtShare | undefined)[] = [];
	/** Absent if this node did not begin the session, or lost them in a restart. */
	secrets: FastSecrets | undefined;
	/** Whether a member has dealt this node a share that does not verify. */
	hasBadShare = false;

	readonly #context: FastContext;
	readonly #validation: FastValidation | undefined;
	/** The hash of the proposal whose data this node has stored. */
	#accepted: Uint8Array | undefined;

	constructor(context: FastContext, validation: FastValidation | undefined) {
		this.#context = context;
		this.#validation = validation;
		this.sum = new MaskedSum(context);
	}

	get accepted(): Uint8Array | undefined {
		return this.#accepted;
	}

	/** Whether this is the proposal that this node has. */
	has(proposalHash: Uint8Array): boolean {
		return this.proposed !== undefined && equalBytes(this.proposed.origin.proposalHash, proposalHash);
	}

	restore({ proposed, slices, secrets }: HeldFastSession): void {
		this.secrets = secrets;
		if (this.learn(proposed) !== undefined) return;
		for (const [index, packed] of slices.entries())
			this.sum.keep(index, packed, this.#context.self, proposed.proposal);
		this.#accepted = proposed.origin.proposalHash;
	}

	/** Keeps a proposal and opens this node's shares. @returns its flaw, or undefined */
	learn(proposed: Proposed): string | undefined {
		const flaw = proposalFlaw(this.#context, proposed, this.#validation?.scope);
		if (flaw !== undefined) return flaw;
		this.proposed = proposed;
		this.shares = this.secrets ? sharesIn(this.#context, proposed.proposal.dealings, this.secrets) : [];
		return undefined;
	}

	/** Whether the dealings are valid, and give this node a valid share of every seed. */
	holdsSharesOf(dealings: readonly Dealing[], out: FastOutbox): boolean {
		const { secrets } = this;
		if (secrets === undefined || dealingsFlaw(this.#context, dealings) !== undefined) return false;
		return this.#areValid(sharesIn(this.#context, dealings, secrets), out);
	}

	#areValid(shares: FastVoter["shares"], out: FastOutbox): boolean {
		const dealer = this.#context.selected[shares.indexOf(undefined)];
		if (dealer === undefined) return true;
		this.hasBadShare = true;
		out.fault(dealer, "bad_share", `${dealer} sent this node a share that does not verify.`);
		return false;
	}

	/** Whether this node has the masked sum and has validated the inputs; undefined while that is pending. */
	isComplete(out: FastOutbox): boolean | undefined {
		if (this.proposed === undefined) return undefined;
		const { proposal } = this.proposed;
		const passes = proposal.transcript === undefined || this.#validation?.passes(proposal.transcript, out);
		return passes === true && this.sum.lacking(proposal).length > 0 ? undefined : passes;
	}

	/**
	 * Accepts the proposal if this node holds a valid share of every seed. Its own share opens only under its own key, so
	 * the proposal has the dealing that it made.
	 * @returns undefined while data is pending
	 */
	accept(out: FastOutbox): boolean | undefined {
		const { proposed, secrets, shares } = this;
		if (proposed === undefined || secrets === undefined) return undefined;
		if (!this.#areValid(shares, out)) return false;
		const isComplete = this.isComplete(out);
		if (isComplete !== true) return isComplete;
		const hash = proposed.origin.proposalHash;
		this.#accepted = hash;
		out.output({ kind: "phase", phase: "vote" });
		out.output({
			kind: "accepted",
			hash,
			held: encodeHeldFast({ proposed, slices: this.sum.parts, secrets }),
		});
		return true;
	}
}
