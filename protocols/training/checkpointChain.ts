/** This node's position in a training job: the last certified checkpoint, and the head that it works from. */
import { equalBytes } from "../../crypto/encoding/cbor.ts";
import type { CertifiedResult } from "./certified.ts";
import type { Checkpoint, Restored } from "./checkpoint.ts";
import type { TrainingJobOptions } from "./contract.ts";
import { type EndingRules, isFinal } from "./ending.ts";
import { storedState } from "./jobState.ts";
import type { Membership } from "./membership.ts";
import { type RoundResult, resultHash } from "./result.ts";

type Limits = EndingRules & Pick<TrainingJobOptions, "leastStoredBytes">;

/** A round's result is certified by the decision on the next round, so the head runs ahead of the certified checkpoint. */
export class CheckpointChain {
	/** If the global state was missing from disk at startup: the number of rounds that the journal proves. Otherwise 0. */
	readonly recorded: number;
	readonly #limits: Limits;
	readonly #membership: Pick<Membership, "of">;
	#certified: Checkpoint;
	#proof: CertifiedResult["proof"] | undefined;
	#head: Checkpoint;
	#replaced: Checkpoint[] = [];
	/** The result that this node continued from before the head's round. */
	#parent: RoundResult | undefined;

	constructor(
		limits: Limits,
		membership: Pick<Membership, "of">,
		{ certified, head, proof, lost }: Pick<Restored, "certified" | "head" | "proof" | "lost">,
	) {
		this.#limits = limits;
		this.#membership = membership;
		this.recorded = lost === undefined ? 0 : lost.content.round + 1;
		this.#certified = this.offloaded(certified);
		this.#proof = proof;
		this.#head = head === certified ? this.#certified : this.offloaded(head);
	}

	get certified(): Checkpoint {
		return this.#certified;
	}

	/** The proof of {@link certified}; undefined before the first certified round. */
	get proof(): CertifiedResult["proof"] | undefined {
		return this.#proof;
	}

	get head(): Checkpoint {
		return this.#head;
	}

	/** Earlier heads of the current round, which a late sum or beacon replaced. Their votes can still decide it. */
	get replaced(): readonly Checkpoint[] {
		return this.#replaced;
	}

	/**
	 * The uncertified result that a finished head names as its predecessor, and that the head's proof therefore certifies.
	 * A node that was away for the last round gets no other proof of it.
	 */
	get impliedResult(): RoundResult | undefined {
		const parent = this.#parent;
		const { last } = this.#head;
		if (!last?.finished || parent === undefined || parent.round < this.round) return undefined;
		return equalBytes(resultHash(parent), last.previous) ? parent : undefined;
	}

	/** The first round that is not certified. */
	get round(): number {
		return Math.max(this.#certified.round, this.recorded);
	}

	/** Whether all rounds are certified and this node has the final state. */
	get done(): boolean {
		return isFinal(this.#limits, this.#certified);
	}

	/** Whether the round after the head has a sum. Otherwise its decision only certifies the head. */
	get hasInputs(): boolean {
		return !isFinal(this.#limits, this.#head);
	}

	/** Whether the head already continues from the opened sum of this round. */
	isReleased(round: number): boolean {
		return this.#head.round > round && this.#head.last?.outcome === "released";
	}

	/** Whether a checkpoint extends the head, or replaces a head that is not certified yet. */
	accepts(next: Checkpoint): boolean {
		if (this.#certified.round >= next.round || this.#head.round > next.round) return false;
		return !equalBytes(this.#head.previous, next.previous);
	}

	advance(next: Checkpoint): void {
		if (this.#head.round === next.round) this.#replaced.push(this.#head);
		else {
			this.#replaced = [];
			this.#parent = this.#head.last;
		}
		this.#head = next;
	}

	certifyHead(proof: CertifiedResult["proof"]): void {
		this.#certified = this.#head;
		this.#proof = proof;
	}

	/** Call after a generation is admitted: the head's state could not be offloaded while its participants were unknown. */
	offloadHead(): void {
		this.#head = this.offloaded(this.#head);
	}

	/** Replaces a large state by a reference to its copy on disk. Returns the same object if the state stays in memory. */
	offloaded(checkpoint: Checkpoint): Checkpoint {
		const { state, generation, last } = checkpoint;
		const { leastStoredBytes = Number.POSITIVE_INFINITY } = this.#limits;
		const participants = this.#membership.of(generation);
		if (!(state instanceof Uint8Array) || state.length < leastStoredBytes) return checkpoint;
		// The initial state is never persisted, and a state's input validation rules depend on its participants.
		if (last === undefined || participants === undefined) return checkpoint;
		return { ...checkpoint, state: storedState(state, participants, last.stateHash) };
	}
}
