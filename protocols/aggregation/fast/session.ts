/**
 * One fast session at one node: a sum that opens for all its members or not at all, in four message delays. README.md has
 * the arguments, and docs/reference/protocol/fast-rounds.md the rules.
 */

import type { FastInput } from "#crypto/aggregation/fastSums.ts";
import type { ByteParts } from "#crypto/encoding/byteParts.ts";
import { equalBytes } from "#crypto/encoding/cbor.ts";
import type { Effects, PeerId } from "../../contract.ts";
import { quorum } from "../../decision/index.ts";
import type { Wait } from "../../wait.ts";
import type { AggregationOutput } from "../configuration/configuration.ts";
import { STATE_WORK, validationScope } from "../inputValidation/index.ts";
import type { MaskedInput } from "../participant/masking.ts";
import { Outbox, workFailure } from "../runtime/outbox.ts";
import { vectorTimeMs } from "../runtime/vectorTime.ts";
import type { AggregationTask, AggregationTaskResult } from "../tasks/tasks.ts";
import { type FastConfig, FastContext, type FastOutbox } from "./context.ts";
import { FastContributor, MASK_WORK } from "./contributor.ts";
import { decodeHeldFast } from "./heldSession.ts";
import { FastLeader, STATEMENTS_WORK } from "./leader.ts";
import type { FastMessage } from "./messages.ts";
import type { RoundKeys } from "./pairKeys.ts";
import type { Proposed } from "./proposal.ts";
import { FETCH_TIMER, SliceRelay } from "./sliceRelay.ts";
import { SLICE_WORK, SliceSums } from "./sliceSums.ts";
import { FastUnmasker, REQUEST_TIMER, UNMASK_WORK } from "./unmasker.ts";
import { FastValidation, PROOFS_WORK } from "./validation.ts";
import { FastVoter } from "./voter.ts";

export type FastEffects = Effects<FastMessage, AggregationTask, AggregationOutput>;

const DEADLINE_TIMER = "deadline";

/** What a node brings to the session: a round's pair keys, its stored state, or nothing if it only needs the result. */
export type FastOrigin = { readonly keys: RoundKeys } | { readonly held: ByteParts } | undefined;

export class FastSession {
	readonly #context: FastContext;
	readonly #contributor: FastContributor | undefined;
	readonly #validation: FastValidation | undefined;
	readonly #voter: FastVoter;
	readonly #relay: SliceRelay;
	readonly #unmasker: FastUnmasker;
	/** The roles that end with the proposal. */
	#leader: FastLeader | undefined;
	#owned: SliceSums | undefined;
	/** Whether this node still contributes and may accept a proposal. */
	#isActive: boolean;
	/** The members that declined or whose link was lost. */
	readonly #gone = new Set<PeerId>();

	/** @throws AlthingError `aggregation.bad_held_session` */
	constructor(config: FastConfig, origin: FastOrigin) {
		const context = new FastContext(config);
		const contributor = origin && "keys" in origin ? new FastContributor(context, origin.keys) : undefined;
		const scope = validationScope(config, context.sharing);
		this.#context = context;
		this.#contributor = contributor;
		this.#validation = scope && new FastValidation(context, scope, contributor);
		this.#voter = new FastVoter(context, this.#validation);
		this.#relay = new SliceRelay(context, this.#voter);
		this.#unmasker = new FastUnmasker(context, this.#voter, this.#validation);
		this.#isActive = contributor !== undefined;
		if (origin && "held" in origin) this.#voter.restore(decodeHeldFast(origin.held));
		if (contributor === undefined) return;
		this.#voter.secrets = contributor.dealt.secrets;
		this.#owned = new SliceSums(context);
		if (this.#leads) this.#leader = new FastLeader(context, scope, this.#voter.sum);
	}

	get #leads(): boolean {
		return this.#context.self === this.#context.coordinator;
	}

	/** The hash of the proposal that this node has stored and can vote for. */
	get accepted(): Uint8Array | undefined {
		return this.#voter.accepted;
	}

	/** Whether a member has dealt this node a share that does not verify. */
	get hasBadShare(): boolean {
		return this.#voter.hasBadShare;
	}

	/** Whether this node knows the proposal, and so that it is a fast one. */
	knows(proposalHash: Uint8Array): boolean {
		return this.#voter.has(proposalHash);
	}

	get wait(): Wait {
		const { self, selected: remaining } = this.#context;
		if (this.#unmasker.decided !== undefined)
			return { step: "opening", awaited: this.#unmasker.awaited, remaining };
		if (this.accepted !== undefined) return { step: "vote", awaited: [], remaining };
		const owing = this.#owned?.awaited ?? [];
		const wait = this.#leader?.wait;
		if (wait === undefined)
			return { step: "input", awaited: this.#contributor?.isGiven ? owing : [self], remaining };
		if (wait.step !== "input" || wait.awaited.length > 0) return { ...wait, remaining };
		return { ...wait, awaited: owing.length > 0 ? owing : this.#voter.sum.awaited, remaining };
	}

	/** Asks the caller for the input. Unlike a full session, it needs no invitation from the leader. */
	start(): FastEffects {
		return this.#step((out) => {
			const { sid, selected: cohort, config } = this.#context;
			out.output({ kind: "phase", phase: "input" });
			out.output({ kind: "input_wanted", sid, cohort });
			if (this.#leads) out.timer(DEADLINE_TIMER, config.contributionTimeoutMs ?? config.phaseTimeoutMs);
		});
	}

	/**
	 * Answers `input_wanted`, after the budget charge is durable. A session that has stopped only keeps the input.
	 * @throws AlthingError `aggregation.not_wanted` | `aggregation.bad_input`
	 */
	provideInput(values: Uint32Array, fast?: FastInput): FastEffects {
		return this.#step((out) => {
			this.#contributor?.keep(values, fast);
			if (this.#isActive) this.#contributor?.mask(out);
		});
	}

	takeInput(): Uint32Array | MaskedInput | undefined {
		return this.#contributor?.takeInput();
	}

	/** Answers `input_wanted` when there is no input yet. */
	absent(): FastEffects {
		return this.#step((out) => this.#decline(out));
	}

	/** Stops contributing, and accepts no proposal afterward. The secrets still serve a proposal that is decided. */
	stop(): void {
		this.#isActive = false;
		this.#leader = undefined;
		this.#owned = undefined;
	}

	/** Reveals this node's self seed. Call it only when `mayRevealSeed` (rules.ts) holds for the accepted proposal. */
	revealSeed(): FastEffects {
		return this.#step((out) => this.#unmasker.reveal(out));
	}

	/** Starts unmasking, once the decision is on disk. A hash that names no fast proposal reveals nothing. */
	decided(proposalHash: Uint8Array): FastEffects {
		this.stop();
		const spent = this.#contributor?.dropInput() ?? [];
		return this.#step((out) => {
			out.timer(DEADLINE_TIMER, null);
			this.#unmasker.decide(proposalHash, spent, out);
		});
	}

	/** Stops revealing secrets, before this node votes that the sum is lost. */
	close(): void {
		this.#unmasker.close();
	}

	connectivity(peer: PeerId, connected: boolean): FastEffects {
		const { unreachable, mates } = this.#context;
		if (connected) unreachable.delete(peer);
		else unreachable.add(peer);
		if (connected || !mates.includes(peer)) return {};
		return this.#step((out) => {
			if (this.#leads) this.#lose(peer, "lost its connection", out);
			// No proposal exists without this node's slices. Declining later would let the peer get the leader replaced.
			else if (this.#owned?.awaited.includes(peer)) this.#fail(`${peer} lost its connection`, out);
		});
	}

	receive(from: PeerId, message: FastMessage, nowMs: number, blob?: Uint8Array): FastEffects {
		if (message.kind !== "request") return this.#step((out) => this.#deliver(from, message, blob, out));
		return this.#step((out) => {
			this.#unmasker.serve(from, message, nowMs, out);
			this.#relay.serve(from, message, this.#unmasker.decided, nowMs, out);
		});
	}

	expired(timerId: string): FastEffects {
		return this.#step((out) => {
			if (timerId === REQUEST_TIMER) this.#unmasker.request(out);
			else if (timerId === DEADLINE_TIMER) this.#overdue(out);
			else if (timerId === FETCH_TIMER && this.#isActive) this.#relay.fetch(out);
		});
	}

	completed(workId: string, result: AggregationTaskResult | Error): FastEffects {
		return this.#step((out) => {
			if (result instanceof Error) {
				out.output({ kind: "failed", error: workFailure(workId, result) });
				this.#fail("a computation failed", out);
			} else if (workId === UNMASK_WORK) this.#unmasker.completed(result, out);
			else if (workId === PROOFS_WORK) this.#validation?.checked(result);
			else if (this.#isActive) this.#completedOwn(workId, result, out);
		});
	}

	#completedOwn(workId: string, result: AggregationTaskResult, out: FastOutbox): void {
		const [name, slice] = workId.split(":");
		if (name === MASK_WORK && result.kind === "mask") this.#contributor?.send(Number(slice), result, out);
		else if (name === STATE_WORK) this.#validation?.stated(result, out);
		else if (name === SLICE_WORK) this.#summed(Number(slice), result, out);
		else if (name === STATEMENTS_WORK && this.#leader?.completed(result, out) === false)
			this.#fail("an input did not pass validation", out);
	}

	#summed(slice: number, result: AggregationTaskResult, out: FastOutbox): void {
		const summed = this.#owned?.completed(slice, result, out);
		if (summed === "wrong") this.#fail("the sum does not match the inputs", out);
		if (summed === "wrong" || summed === undefined) return;
		const { self, selected, isScattered } = this.#context;
		for (const member of isScattered ? selected : [self])
			out.send(member, { kind: "summed", slice }, summed.packed);
	}

	#deliver(from: PeerId, message: FastMessage, blob: Uint8Array | undefined, out: FastOutbox): void {
		const { coordinator, graph } = this.#context;
		const isMember = graph.positionOf(from) >= 0;
		switch (message.kind) {
			case "seeds":
				this.#unmasker.addSeeds(from, message, out);
				return;
			case "propose":
				this.#proposed(from, message, blob, out);
				return;
			case "summed":
				this.#voter.sum.keep(message.slice, blob, from, this.#voter.proposed?.proposal);
				this.#leader?.screen(out);
				return;
			case "screen":
				if (from !== coordinator || !this.#isActive || this.#validation === undefined) return;
				if (this.#voter.holdsSharesOf(message.dealings, out)) this.#validation.state(message.request, out);
				else this.#fail("this node has no valid share of a seed", out);
				return;
			default:
				if (isMember) this.#collect(from, message, blob, out);
		}
	}

	/** Handles a member's message to the leader or to a slice's owner. */
	#collect(from: PeerId, message: FastMessage, blob: Uint8Array | undefined, out: FastOutbox): void {
		const { isScattered, selected, self } = this.#context;
		const leader = this.#leader;
		let isSound = true;
		if (message.kind === "decline" && this.#leads) this.#lose(from, "declined", out);
		else if (message.kind === "slice" && isScattered)
			isSound = this.#owned?.add(message.slice ?? selected.indexOf(self), from, blob, out) ?? true;
		else if (message.kind === "statement") leader?.addStatement(from, message, out);
		else if (message.kind === "input" && leader !== undefined && !leader.hasInputOf(from)) {
			isSound =
				(isScattered || this.#owned?.add(0, from, blob, out) === true) &&
				leader.addInput(from, message, blob, out);
			// If every input extended it, corrupt members could take turns until the leader seemed stalled.
			if (leader.inputCount === 1 || leader.inputCount === selected.length) this.#extendDeadline(out);
		}
		if (!isSound) this.#fail(`the input of ${from} was refused`, out);
	}

	#proposed(from: PeerId, message: Proposed, blob: Uint8Array | undefined, out: FastOutbox): void {
		const { decided } = this.#unmasker;
		const { proposalHash } = message.origin;
		const isWanted =
			decided === undefined
				? from === this.#context.coordinator && this.#voter.proposed === undefined
				: equalBytes(decided, proposalHash) && !this.#voter.has(decided);
		if (isWanted) {
			const flaw = this.#voter.learn(message);
			if (flaw !== undefined) {
				out.fault(from, "bad_proposal", `${from} sent an invalid proposal: ${flaw}.`);
				return;
			}
		}
		if (!this.#voter.has(proposalHash)) return;
		this.#voter.sum.keep(0, blob, from, this.#voter.proposed?.proposal);
		if (!isWanted) return;
		if (decided === undefined) this.#relay.proposalArrived(out);
		else this.#unmasker.proposalArrived(out);
	}

	/** Takes every step that the data allows. */
	#advance(out: FastOutbox): void {
		const proposal = this.#voter.proposed === undefined ? this.#leader?.proposal() : undefined;
		// The dealings are valid one by one, so a flaw means that two members hold different pair keys.
		const flaw = proposal && this.#voter.learn(proposal);
		if (flaw !== undefined) this.#fail(flaw, out);
		const isAccepted = this.#isActive && this.accepted === undefined ? this.#voter.accept(out) : undefined;
		if (isAccepted === false) this.#fail("this node cannot accept the proposal", out);
		if (isAccepted === true && this.#leads) this.#propose(this.#voter.proposed as Proposed, out);
		this.#unmasker.advance(out);
	}

	#propose(proposed: Proposed, out: FastOutbox): void {
		const { mates, isScattered } = this.#context;
		const hash = proposed.origin.proposalHash;
		this.#leader = undefined;
		out.output({ kind: "proposed", hash });
		out.output({ kind: "confirmed", hash });
		for (const mate of mates) out.send(mate, proposed, isScattered ? undefined : this.#voter.sum.parts[0]);
		this.#extendDeadline(out);
	}

	/**
	 * Giving up after the proposal would cost the leader its place, so it repeats the proposal until the iteration ends. A
	 * voter that missed the masked sum requests it.
	 */
	#overdue(out: FastOutbox): void {
		if (this.accepted === undefined) this.#fail("a member did not answer in time", out);
		else if (this.#isActive) {
			for (const mate of this.#context.mates) out.send(mate, this.#voter.proposed as Proposed);
			this.#extendDeadline(out);
		}
	}

	/** Members train at similar speeds, and one that does not loses nothing in a full session. */
	#extendDeadline(out: FastOutbox): void {
		const { config, selected } = this.#context;
		out.timer(DEADLINE_TIMER, config.phaseTimeoutMs + vectorTimeMs(config, selected.length));
	}

	/** At the leader: a proposal needs every member, and its decision needs a quorum. */
	#lose(member: PeerId, why: string, out: FastOutbox): void {
		const { selected, config } = this.#context;
		this.#gone.add(member);
		const hasQuorum = selected.length - this.#gone.size >= quorum(config.electorate);
		if (this.accepted === undefined || !hasQuorum) this.#fail(`${member} ${why}`, out);
	}

	#decline(out: FastOutbox): void {
		if (this.#isActive && this.accepted === undefined)
			out.send(this.#context.coordinator, { kind: "decline", isSpent: false });
	}

	/** Ends this node's part. The leader gives the session up, and another member asks it to. */
	#fail(reason: string, out: FastOutbox): void {
		if (!this.#isActive) return;
		if (this.#leads) out.output({ kind: "given_up", reason });
		else this.#decline(out);
		this.stop();
	}

	#step(run: (out: FastOutbox) => void): FastEffects {
		const out: FastOutbox = new Outbox();
		run(out);
		const leaving = out.leaving(this.#context.self, (message, blob) =>
			this.#deliver(this.#context.self, message, blob, out),
		);
		this.#advance(out);
		return { ...out.effects(), send: [...leaving, ...out.sends] };
	}
}
