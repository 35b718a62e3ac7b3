/**
 * The last phase of a fast session: reveals this node's secrets, fetches what it lacks and unmasks the decided sum.
 * Every member does so itself, and serves the others.
 */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "../../contract.ts";
import { ReplyQuota } from "../../replyQuota.ts";
import type { ValidationOutcome } from "../configuration/validationRules.ts";
import { validatedNorm } from "../configuration/validationRules.ts";
import { vectorTimeMs } from "../runtime/vectorTime.ts";
import type { AggregationTaskResult } from "../tasks/tasks.ts";
import { beaconOf, selfMaskKeysOf } from "../wire/sessionId.ts";
import type { FastContext, FastOutbox } from "./context.ts";
import type { FastMessageOf } from "./messages.ts";
import type { Proposed } from "./proposal.ts";
import { Seeds } from "./seeds.ts";
import type { FastValidation } from "./validation.ts";
import type { FastVoter } from "./voter.ts";

export const UNMASK_WORK = "unmask";
export const REQUEST_TIMER = "request";
/** The slowest member's seed is usually on its way when a quorum has decided. Each later request waits twice as long. */
const FIRST_REQUEST_MS = 500;

export class FastUnmasker {
	readonly #context: FastContext;
	readonly #voter: FastVoter;
	readonly #validation: FastValidation | undefined;
	/** The members' own seeds that arrived before the decision. */
	readonly #early = new Map<number, Uint8Array>();
	readonly #quota = new ReplyQuota();
	#decided: Uint8Array | undefined;
	/** Exists once the decided proposal is known. No share is revealed without it. */
	#seeds: Seeds | undefined;
	#hasRevealed = false;
	#isClosed = false;
	#state: "collecting" | "unmasking" | "released" = "collecting";
	#offender: PeerId | undefined;
	/** The unmasked sum, while input validation checks it. */
	#sum: Uint32Array | undefined;
	#requests = 0;
	/** This node's input, plain and masked, until the task that unmasks frees it. */
	#spent: readonly (Uint8Array | Uint32Array)[] = [];

	constructor(context: FastContext, voter: FastVoter, validation: FastValidation | undefined) {
		this.#context = context;
		this.#voter = voter;
		this.#validation = validation;
	}

	get decided(): Uint8Array | undefined {
		return this.#decided;
	}

	/** The members whose seeds this node is waiting for. */
	get awaited(): PeerId[] {
		return (this.#seeds?.lacking ?? []).map((position) => this.#context.selected[position] as PeerId);
	}

	close(): void {
		this.#isClosed = true;
	}

	/** Sends this node's own seed to the other members, once. The caller has checked that it may. */
	reveal(out: FastOutbox): void {
		const { graph, self, mates } = this.#context;
		const seed = this.#voter.secrets?.selfSeed;
		if (seed === undefined || this.#hasRevealed || this.#isClosed) return;
		this.#hasRevealed = true;
		const message: FastMessageOf<"seeds"> = {
			kind: "seeds",
			seeds: [{ dealer: graph.positionOf(self), seed }],
			shares: [],
		};
		out.output({ kind: "phase", phase: "reveal" });
		for (const mate of mates) out.send(mate, message);
	}

	decide(proposalHash: Uint8Array, spent: readonly (Uint8Array | Uint32Array)[], out: FastOutbox): void {
		this.#decided = proposalHash;
		// Any other decision would keep the input in memory for the rest of the round.
		if (this.#voter.has(proposalHash)) this.#spent = spent;
		const { config, isScattered, mates } = this.#context;
		out.timer(REQUEST_TIMER, FIRST_REQUEST_MS + vectorTimeMs(config, isScattered ? 1 : mates.length));
	}

	/** A node that had to ask for the proposal asks for the rest at once. */
	proposalArrived(out: FastOutbox): void {
		if (this.#requests > 0) out.timer(REQUEST_TIMER, 0);
	}

	addSeeds(from: PeerId, message: FastMessageOf<"seeds">, out: FastOutbox): void {
		if (this.#seeds !== undefined) {
			this.#seeds.add(from, message, out);
			return;
		}
		const position = this.#context.graph.positionOf(from);
		const own = message.seeds.find(({ dealer }) => dealer === position);
		if (own !== undefined) this.#early.set(position, own.seed);
	}

	/** Unmasks the decided sum as soon as its data and seeds are complete. */
	advance(out: FastOutbox): void {
		const proposed = this.#proposed;
		if (proposed === undefined || this.#state !== "collecting") return;
		this.#seeds ??= this.#beginCollecting(proposed, out);
		const { all: selfSeeds, offender } = this.#seeds;
		if (offender !== undefined && offender !== this.#offender) out.output({ kind: "spoiled", offender });
		this.#offender = offender;
		if (this.#voter.isComplete(out) !== true || selfSeeds === undefined) return;
		this.#state = "unmasking";
		out.timer(REQUEST_TIMER, null);
		out.output({ kind: "phase", phase: "release" });
		const { sid, config } = this.#context;
		const { length, modulusBits } = config;
		const masks = { sid, selfSeeds, edges: [], secrets: [] };
		const vectors = { packed: this.#voter.sum.parts, spent: this.#spent };
		this.#spent = [];
		out.work(UNMASK_WORK, { kind: "unmask", ...vectors, masks, length, modulusBits });
	}

	/** The decided proposal, if this node has it. */
	get #proposed(): Proposed | undefined {
		return this.#decided !== undefined && this.#voter.has(this.#decided) ? this.#voter.proposed : undefined;
	}

	#beginCollecting({ proposal }: Proposed, out: FastOutbox): Seeds {
		const { graph, self } = this.#context;
		const { shares, secrets } = this.#voter;
		const seeds = new Seeds(this.#context, proposal, shares);
		for (const [position, seed] of this.#early) seeds.addSeed(position, seed);
		// A node that has given the sum up must not complete it with a seed that only it knows.
		const seed = this.#isClosed ? undefined : secrets?.selfSeed;
		if (seed !== undefined && seeds.addSeed(graph.positionOf(self), seed)) this.reveal(out);
		return seeds;
	}

	/**
	 * Asks all members for the missing seeds, and one after another for the proposal and the masked sum. It continues after
	 * a conviction, because the dealer may have shown its seed to others, and the sum then prevails.
	 */
	request(out: FastOutbox): void {
		const { config, members, self, selected } = this.#context;
		const proposalHash = this.#decided;
		if (proposalHash === undefined || this.#state !== "collecting") return;
		// This node's own shares count too.
		if (!this.#isClosed) this.#seeds?.add(self, this.#seeds.answer(this.#seeds.lacking), out);
		const peers = this.#context.awaited(members).filter((peer) => peer !== self);
		const holders = peers.filter((peer) => selected.includes(peer));
		const proposal = this.#proposed?.proposal;
		const slices = proposal ? this.#voter.sum.lacking(proposal) : [];
		const seeds = this.#seeds?.lacking ?? [];
		const source = holders[this.#requests % holders.length];
		for (const peer of peers) {
			const asked = { proposal: proposal === undefined, slices: peer === source ? slices : [], seeds };
			if (asked.proposal || asked.slices.length + seeds.length > 0)
				out.send(peer, { kind: "request", proposalHash, ...asked });
		}
		const waitMs = Math.min(FIRST_REQUEST_MS * 2 ** ++this.#requests, config.phaseTimeoutMs);
		out.timer(REQUEST_TIMER, waitMs + (slices.length > 0 ? vectorTimeMs(config, 1) : 0));
	}

	/** Answers a request for the decided proposal or its seeds. sliceRelay.ts serves its slices. */
	serve(to: PeerId, request: FastMessageOf<"request">, nowMs: number, out: FastOutbox): void {
		const proposed = this.#proposed;
		if (proposed === undefined || !equalBytes(request.proposalHash, proposed.origin.proposalHash)) return;
		if (request.proposal && this.#quota.take(to, "proposal", nowMs)) out.send(to, proposed);
		// Seeds of a sum that this node has unmasked let the others agree with it, even after it gave the sum up.
		const mayReveal = !this.#isClosed || this.#state !== "collecting";
		if (request.seeds.length === 0 || this.#seeds === undefined || !mayReveal) return;
		if (this.#quota.take(to, "seeds", nowMs)) out.send(to, this.#seeds.answer(request.seeds));
	}

	/** Handles the unmasked sum, then the projections that input validation compares with the statements. */
	completed(result: AggregationTaskResult, out: FastOutbox): void {
		const { sid, selected } = this.#context;
		const proposed = this.#proposed as Proposed;
		const { transcript } = proposed.proposal;
		const seeds = this.#seeds?.all as Uint8Array[];
		const validation = this.#validation;
		if (result.kind === "unmask") {
			if (validation === undefined || transcript === undefined) {
				this.#release(result.sum, undefined, out);
				return;
			}
			this.#sum = result.sum;
			out.work(
				UNMASK_WORK,
				validation.openedTask(transcript, this.#voter.sum.parts, selfMaskKeysOf(sid, seeds), result.sum),
			);
			return;
		}
		const sum = this.#sum;
		if (result.kind !== "signs" || sum === undefined || validation === undefined) return;
		this.#sum = undefined;
		const { rules, modulusBits } = validation.scope;
		const opened = {
			self: new Map(selected.map((peer, position) => [peer, result.keys[position] as Uint8Array])),
			dropped: new Map(),
			sum: result.vectors[0] as Uint8Array,
			sumNorm: validatedNorm(sum, rules, modulusBits),
		};
		this.#release(sum, validation.outcome(proposed, opened, out), out);
	}

	#release(sum: Uint32Array, screening: ValidationOutcome | undefined, out: FastOutbox): void {
		const { sid, selected: survivors, coordinator: proposer } = this.#context;
		this.#state = "released";
		const beacon = beaconOf(sid, this.#seeds?.all as Uint8Array[]);
		out.output({ kind: "released", sum, survivors, beacon, proposer, ...(screening && { screening }) });
	}
}
