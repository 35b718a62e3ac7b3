/**
 * One secure aggregation session at one node. It combines the participant, coordinator and unmasking
 * collector roles.
 */
import { toHex } from "../../crypto/encoding/cbor.ts";
import type { Effects, PeerId } from "../contract.ts";
import type { Wait } from "../wait.ts";
import {
	type AggregationConfig,
	type AggregationOutput,
	checkConfig,
} from "./configuration/configuration.ts";
import { Coordinator } from "./coordinator/coordinator.ts";
import type { MaskedInput } from "./participant/masking.ts";
import { Participant } from "./participant/participant.ts";
import { sharingFlaw, survivorsOf } from "./proposal.ts";
import { Context } from "./runtime/context.ts";
import { Outbox, workFailure } from "./runtime/outbox.ts";
import type { AggregationTask, AggregationTaskResult } from "./tasks/tasks.ts";
import { UnmaskingCollector } from "./unmasking/collector.ts";
import type { AggregationMessage } from "./wire/messages.ts";

export type AggregationEffects = Effects<AggregationMessage, AggregationTask, AggregationOutput>;

export class AggregationSession {
	readonly #context: Context;
	readonly #participant: Participant;
	#coordinator: Coordinator | undefined;
	#collector: UnmaskingCollector | undefined;

	/** @throws AlthingError `aggregation.bad_configuration` | `decision.electorate` | `aggregation.bad_held_session` */
	constructor(config: AggregationConfig) {
		checkConfig(config);
		this.#context = new Context(config);
		this.#participant = new Participant(this.#context);
	}

	/** sidPre in hex. It is equal on nodes that have the same view of the model, configuration and cohort. */
	get id(): string {
		return toHex(this.#context.sidPre);
	}

	/** Whether this node knows the outcome of the decided sum. */
	get ended(): boolean {
		return this.#participant.ended;
	}

	/** What the session is waiting for. A node that is not collecting knows only about its own input. */
	get wait(): Wait {
		const { self } = this.#context;
		const { sharing, meta, rosterRoot } = this.#participant.contributor;
		const remaining = (this.#coordinator?.sharing ?? sharing)?.cohort;
		const collecting = this.#collector?.wait ?? this.#coordinator?.wait;
		if (collecting !== undefined) return { ...collecting, remaining };
		if (remaining === undefined) return { step: rosterRoot === undefined ? "keys" : "shares", awaited: [] };
		return {
			step: "input",
			awaited: meta === undefined && remaining.includes(self) ? [self] : [],
			remaining,
		};
	}

	/** The keys that later fast sessions start from, if this node was on the roster and has not restarted. */
	get pairKeys(): ReadonlyMap<PeerId, Uint8Array> | undefined {
		return this.#participant.contributor.pairKeys;
	}

	/** Whether this node accepts a proposal and has all its data. */
	accepts(proposalHash: Uint8Array): boolean {
		return this.#participant.voter.accepts(proposalHash);
	}

	/** Returns the survivors of a known proposal. */
	survivorsOf(proposalHash: Uint8Array): readonly PeerId[] | undefined {
		const proposed = this.#participant.voter.proposalOf(proposalHash);
		return proposed && survivorsOf(this.#context.graph, proposed.proposal);
	}

	/** The coordinator opens the session; the others wait for its messages. */
	start(): AggregationEffects {
		return this.#step((out) => {
			const { self, coordinator } = this.#context;
			if (self === coordinator && this.#coordinator === undefined)
				this.#coordinator = new Coordinator(this.#context, this.#participant, out);
		});
	}

	receive(from: PeerId, message: AggregationMessage, blob?: Uint8Array): AggregationEffects {
		return this.#step((out) => this.#deliver(from, message, blob, out));
	}

	expired(timerId: string): AggregationEffects {
		return this.#step((out) => {
			this.#participant.expired(timerId, out);
			this.#coordinator?.expired(timerId, out);
			this.#collector?.expired(timerId, out);
		});
	}

	completed(workId: string, result: AggregationTaskResult | Error): AggregationEffects {
		return this.#step((out) => {
			if (result instanceof Error) out.output({ kind: "failed", error: workFailure(workId, result) });
			else if (this.#coordinator?.completed(workId, result, out) !== true)
				this.#participant.completed(workId, result, out);
			if (this.#participant.ended) this.#collector?.connectionLost(out);
		});
	}

	/**
	 * Buffered rounds: offers a contribution computed from this model version. The node joins the roster if
	 * there is room.
	 */
	offer(version: number): AggregationEffects {
		return this.#step((out) => this.#participant.contributor.offer(version, out));
	}

	/**
	 * Answers `input_wanted`. Call it once, after the budget charge is durable.
	 * @param input `length` integers, each below 2^modulusBits, or the result of {@link takeInput} on another
	 *   session
	 * @param publicPart `publicBytes` bytes that all members may see
	 * @throws AlthingError `aggregation.not_wanted` | `aggregation.bad_input`
	 */
	provideInput(input: Uint32Array | MaskedInput, publicPart?: Uint8Array): AggregationEffects {
		return this.#step((out) => this.#participant.contributor.provideInput(input, publicPart, out));
	}

	/** Moves this node's input out, for use in another session. */
	takeInput(): Uint32Array | MaskedInput | undefined {
		return this.#participant.contributor.takeInput();
	}

	/** Releases this session's input vectors after a decision. */
	dropVectors(): void {
		this.#participant.contributor.dropVectors();
	}

	/** Answers `input_wanted` when there is no input yet. {@link provideInput} may still follow. */
	absent(): AggregationEffects {
		return this.#step((out) => this.#participant.contributor.absent(out));
	}

	/** Stops collecting at the end of the iteration. An accepted proposal can still be decided. */
	retire(): AggregationEffects {
		return this.#step((out) => {
			this.#participant.contributor.retire();
			this.#coordinator?.end(out);
		});
	}

	/**
	 * Starts unmasking a proposal whose decision is on disk.
	 * @param collector the leader of the decision, to which members reveal first
	 */
	decided(proposalHash: Uint8Array, collector: PeerId): AggregationEffects {
		return this.#step((out) => {
			this.#coordinator?.end(out);
			this.#participant.decide(proposalHash, collector, out);
			if (collector === this.#context.self) this.#collect(proposalHash, true, out);
		});
	}

	/**
	 * Takes over from a collector that does not deliver. A node outside the session asks others for the
	 * outcome.
	 */
	collect(proposalHash: Uint8Array): AggregationEffects {
		return this.#step((out) => this.#collect(proposalHash, false, out));
	}

	#collect(proposalHash: Uint8Array, isAwaited: boolean, out: Outbox): void {
		const { voter, contributor, ended } = this.#participant;
		const proposed = voter.proposalOf(proposalHash);
		const sharing = this.#coordinator?.sharing ?? contributor.sharing;
		const metas = this.#coordinator?.metas ?? voter.evidenceFor(proposalHash)?.metas;
		if (this.#collector !== undefined || ended || proposed === undefined) return;
		// Checked against a share set other than the decided one, honest members' openings would look false.
		const fits = sharing !== undefined && sharingFlaw(proposed.proposal, sharing) === undefined;
		const known = fits && metas !== undefined ? { sharing, metas } : undefined;
		this.#collector = new UnmaskingCollector(
			this.#context,
			this.#participant,
			proposed,
			known,
			isAwaited,
			out,
		);
	}

	/** Stops revealing secrets, before this node votes that the sum is lost. */
	close(): void {
		this.#participant.holder.close();
	}

	/** Records a link's state. Disconnected members are not waited for. */
	connectivity(peer: PeerId, connected: boolean): AggregationEffects {
		const { unreachable } = this.#context;
		if (connected) {
			unreachable.delete(peer);
			return {};
		}
		unreachable.add(peer);
		return this.#step((out) => {
			this.#participant.connectionLost(peer, out);
			this.#coordinator?.connectionLost(out);
			this.#collector?.connectionLost(out);
		});
	}

	/** Runs a step, and delivers this node's messages to itself within that step. */
	#step(run: (out: Outbox) => void): AggregationEffects {
		const out = new Outbox();
		run(out);
		const { self } = this.#context;
		const leaving = out.leaving(self, (message, blob) => this.#deliver(self, message, blob, out));
		return { ...out.effects(), send: leaving };
	}

	#deliver(from: PeerId, message: AggregationMessage, blob: Uint8Array | undefined, out: Outbox): void {
		const { graph, members } = this.#context;
		if (graph.positionOf(from) < 0 && !members.includes(from)) {
			out.fault(from, "not_a_member", `${from} is not a participant of this job; its message is ignored.`);
			return;
		}
		this.#participant.receive(from, message, blob, out);
		this.#coordinator?.receive(from, message, blob, out);
		this.#collector?.receive(from, message, blob, out);
	}
}
