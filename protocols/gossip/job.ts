/**
 * One participant of a decentralized training job: trains, exchanges models with its neighbors and averages
 * them.
 */
import { toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Machine, PersistedStep } from "../contract.ts";
import { EffectCollector } from "../effects.ts";
import type { Wait } from "../wait.ts";
import type {
	Collector,
	GossipJobOptions,
	GossipOutput,
	GossipTask,
	GossipTaskResult,
	Step,
} from "./contract.ts";
import { type GossipMessage, type GossipSession, type ModelMessage, signModel } from "./messages.ts";
import { Neighbourhood } from "./neighbourhood.ts";
import { releases, standingIn, standsAt } from "./writeAhead.ts";

/** The interval at which missing models are requested again. */
const TICK_MS = 2000;

/** A model that this node has released, kept for neighbors that request it. */
interface Released {
	readonly round: number;
	readonly model: Uint8Array;
	readonly message: ModelMessage;
}

type Phase = "training" | "charging" | "exchanging" | "mixing" | "done";

export class GossipJob
	implements Machine<GossipMessage, GossipTask, GossipTaskResult, GossipOutput, PersistedStep>
{
	readonly #options: GossipJobOptions;
	readonly #session: GossipSession;
	readonly #neighbourhood: Neighbourhood;
	#round: number;
	#state: Uint8Array;
	#phase: Phase = "training";
	/** This round's released model, if any. */
	#released: Released | undefined;
	/** The previous round's model, for a neighbor that is one round behind. */
	#before: Released | undefined;
	#metrics: Readonly<Record<string, number>> = {};
	/** The neighbors whose models are being averaged. Late arrivals are excluded. */
	#mixing: readonly PeerId[] = [];
	/** Whether the exchange has timed out. */
	#overdue = false;
	#isolated = false;
	/**
	 * Whether the current round was abandoned before its charge. The node then skips to the round that most
	 * neighbors have reached.
	 */
	#abandoned = false;

	/** @throws AlthingError `gossip.bad_record`, or `gossip.lost_state` if a record refers to missing data */
	constructor(options: GossipJobOptions) {
		this.#options = options;
		const { federationId, jobId, configHash, neighbours, modelBytes, rounds } = options;
		this.#session = { federationId, jobId, configHash };
		this.#neighbourhood = new Neighbourhood(this.#session, neighbours, { modelBytes, rounds });
		const { round, state, model } = standingIn(options.writeAheads);
		this.#round = round;
		this.#state = state === undefined ? options.initialState : this.#stored(state);
		if (model !== undefined) this.#released = this.#signed(this.#stored(model));
	}

	/** The round being worked on; equals `rounds` when the job is done. */
	get round(): number {
		return this.#round;
	}

	get done(): boolean {
		return this.#round >= this.#options.rounds;
	}

	get wait(): Wait {
		const { peer: self } = this.#options.self;
		const { peers } = this.#neighbourhood;
		const invited = [self, ...peers];
		if (this.#phase !== "exchanging")
			return { step: this.#phase === "training" ? "training" : "result", awaited: [self], invited };
		const missing = this.#neighbourhood.missing(this.#round);
		// If no neighbor is connected, the node waits for any of them.
		return { step: "exchange", awaited: missing.length > 0 ? missing : peers, invited };
	}

	/** This node's own model after its last exchange. */
	get state(): Uint8Array {
		return this.#state;
	}

	start(_nowMs: number): Step {
		const out: Collector = new EffectCollector();
		if (this.done) this.#finish(out);
		else if (this.#released === undefined) this.#begin(out);
		else this.#exchange(out);
		out.timer("tick", TICK_MS);
		return out.effects();
	}

	/** Updates a neighbor's link state. A neighbor that reconnects gets this node's position. */
	connectivity(peer: PeerId, connected: boolean, _nowMs: number): Step {
		if (!this.#neighbourhood.has(peer)) return {};
		const out: Collector = new EffectCollector();
		this.#neighbourhood.link(peer, connected);
		if (connected) this.#show(out, peer);
		this.#advance(out);
		return out.effects();
	}

	receive(from: PeerId, message: GossipMessage, _nowMs: number, blob?: Uint8Array): Step {
		const out: Collector = new EffectCollector();
		if (!this.#neighbourhood.has(from)) {
			out.fault({
				peer: from,
				code: "gossip.stranger",
				message: `${from} is not a neighbor in job ${this.#options.jobId}`,
				proof: false,
			});
			return out.effects();
		}
		switch (message.kind) {
			case "model": {
				const fault = this.#neighbourhood.take(from, message, blob, this.#round);
				if (fault !== undefined) out.fault(fault);
				break;
			}
			case "position":
				this.#neighbourhood.heard(from, message.round);
				break;
			case "want":
				this.#neighbourhood.heard(from, message.round);
				this.#answer(out, from, message.round);
				break;
		}
		if (this.#phase === "training" && this.#isBehind) this.#abandonTraining(out);
		this.#advance(out);
		return out.effects();
	}

	expired(timerId: string, _nowMs: number): Step {
		const out: Collector = new EffectCollector();
		if (timerId === "tick") {
			if (this.#phase === "exchanging")
				for (const peer of this.#neighbourhood.missing(this.#round))
					out.send(peer, { kind: "want", round: this.#round });
			out.timer("tick", TICK_MS);
		} else if (timerId === `exchange/${this.#round}` && this.#phase === "exchanging") {
			this.#overdue = true;
			this.#advance(out);
			if (this.#phase === "exchanging" && !this.#isolated) {
				this.#isolated = true;
				out.output({ kind: "isolated", round: this.#round });
			}
		}
		return out.effects();
	}

	completed(workId: string, result: GossipTaskResult | Error, _nowMs: number): Step {
		const out: Collector = new EffectCollector();
		const [kind, round] = workId.split("/");
		if (Number(round) !== this.#round || this.done) return {};
		if (kind === "train" && this.#phase === "training") this.#afterTraining(out, result);
		else if (kind === "charge" && this.#phase === "charging") this.#afterCharge(out, result);
		else if (kind === "mix" && this.#phase === "mixing") this.#afterMixing(out, result);
		return out.effects();
	}

	#begin(out: Collector): void {
		this.#phase = "training";
		this.#metrics = {};
		out.work(`train/${this.#round}`, { kind: "train", round: this.#round, state: this.#state });
	}

	#afterTraining(out: Collector, result: GossipTaskResult | Error): void {
		if (result instanceof Error || result.kind !== "trained") {
			this.#withdraw(out, result);
			return;
		}
		this.#metrics = result.metrics;
		this.#phase = "charging";
		out.work(`charge/${this.#round}`, { kind: "charge", round: this.#round, model: result.model });
	}

	/** After the budget is charged, persists the model and sends it. */
	#afterCharge(out: Collector, result: GossipTaskResult | Error): void {
		if (result instanceof Error || result.kind !== "charged") {
			this.#withdraw(out, result);
			return;
		}
		const { model } = result;
		this.#released = this.#signed(model);
		out.persist(releases(this.#round, model));
		for (const peer of this.#neighbourhood.peers) out.send(peer, this.#released.message, model);
		out.output({ kind: "released", round: this.#round });
		this.#exchange(out);
	}

	/** Releases nothing in this round, even if training finished. The neighbors' models are still averaged. */
	#withdraw(out: Collector, error: GossipTaskResult | Error): void {
		const code = error instanceof AlthingError ? error.code : "gossip.failed";
		const reason = error instanceof Error ? error.message : "the task returned an unexpected result";
		out.output({ kind: "withdrawn", round: this.#round, code, reason });
		out.sendAll(this.#neighbourhood.peers, { kind: "position", round: this.#round });
		this.#exchange(out);
	}

	#exchange(out: Collector): void {
		this.#phase = "exchanging";
		this.#overdue = false;
		out.timer(`exchange/${this.#round}`, this.#options.phaseTimeoutMs);
		this.#advance(out);
	}

	/**
	 * Ends the exchange once no neighbor is awaited. An isolated node waits, because continuing would spend
	 * budget on a model that it cannot share.
	 */
	#advance(out: Collector): void {
		if (this.#phase !== "exchanging") return;
		const round = this.#round;
		const met = this.#neighbourhood.received(round).length > 0 || this.#neighbourhood.anyBeyond(round);
		if (!met || (this.#neighbourhood.missing(round).length > 0 && !this.#overdue)) return;
		this.#mix(out);
	}

	#mix(out: Collector): void {
		const round = this.#round;
		const received = this.#neighbourhood.received(round);
		this.#phase = "mixing";
		this.#mixing = received.map(({ peer }) => peer);
		out.timer(`exchange/${round}`, null);
		out.work(`mix/${round}`, {
			kind: "mix",
			round,
			state: this.#state,
			...(this.#released === undefined ? {} : { model: this.#released.model }),
			received,
		});
	}

	/** @throws AlthingError `gossip.mixing_failed`, because this node cannot continue without its state */
	#afterMixing(out: Collector, result: GossipTaskResult | Error): void {
		if (result instanceof Error || result.kind !== "mixed") {
			throw new AlthingError(
				"gossip.mixing_failed",
				`the models of round ${this.#round} could not be averaged: ${result instanceof Error ? result.message : result.kind}`,
				{},
				{ cause: result },
			);
		}
		const { rejected, farthest, state } = result;
		for (const peer of rejected)
			out.fault({
				peer,
				code: "gossip.bad_model",
				message: "a model with values that are not finite",
				proof: false,
			});
		const mixed = this.#mixing.filter((peer) => !rejected.includes(peer));
		const round = this.#round;
		const released = this.#released !== undefined;
		this.#moveTo(out, round + 1, state);
		out.output({ kind: "round", round, mixed, released, farthest, metrics: this.#metrics, state });
		this.#proceed(out);
	}

	/**
	 * Whether most neighbors are at least two rounds ahead. A node that is one round behind finishes its round.
	 */
	get #isBehind(): boolean {
		return this.#neighbourhood.commonRound > this.#round + 1;
	}

	/**
	 * Abandons a round that has not been charged yet, and averages the models that have arrived. A round is
	 * always finished once it has been charged.
	 */
	#abandonTraining(out: Collector): void {
		this.#abandoned = true;
		if (this.#neighbourhood.received(this.#round).length > 0) this.#mix(out);
		else this.#proceed(out);
	}

	#moveTo(out: Collector, round: number, state: Uint8Array): void {
		this.#before = this.#released;
		this.#released = undefined;
		this.#round = round;
		this.#state = state;
		this.#isolated = false;
		this.#neighbourhood.forgetBefore(round);
		out.persist(standsAt(round, state));
	}

	/** Starts the next round, or the round that most neighbors have reached, from this node's latest model. */
	#proceed(out: Collector): void {
		if (this.#abandoned || this.#isBehind) {
			this.#abandoned = false;
			const to = this.#neighbourhood.commonRound;
			out.output({ kind: "skipped", from: this.#round, to });
			this.#moveTo(out, to, this.#state);
		}
		if (this.done) this.#finish(out);
		else this.#begin(out);
	}

	#finish(out: Collector): void {
		this.#phase = "done";
		out.sendAll(this.#neighbourhood.peers, { kind: "position", round: this.#round });
		out.output({ kind: "done", rounds: this.#round });
	}

	/** Sends this round's released model, or else this node's position. */
	#show(out: Collector, peer: PeerId): void {
		const { round, message, model } = this.#released ?? {};
		if (round === this.#round && message !== undefined) out.send(peer, message, model);
		else out.send(peer, { kind: "position", round: this.#round });
	}

	#answer(out: Collector, peer: PeerId, round: number): void {
		for (const released of [this.#released, this.#before])
			if (released?.round === round) {
				out.send(peer, released.message, released.model);
				return;
			}
		out.send(peer, { kind: "position", round: this.#round });
	}

	#signed(model: Uint8Array): Released {
		return {
			round: this.#round,
			model,
			message: signModel(this.#options.self, this.#session, this.#round, model),
		};
	}

	#stored(hash: Uint8Array): Uint8Array {
		const bytes = this.#options.stored.get(toHex(hash));
		if (bytes !== undefined) return bytes;
		throw new AlthingError(
			"gossip.lost_state",
			`this organization's model ${toHex(hash).slice(0, 12)} is damaged or missing on disk, and no other node has a copy. The other participants continue without this one`,
		);
	}
}
