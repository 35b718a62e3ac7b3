/**
 * The state machine of a job's recipient: a member without records, which follows the rounds and fetches the final state.
 * It believes a result only with a certificate from a quorum of the participants, and a state only if it has the hash that
 * this result names. It neither votes nor contributes, so no participant ever waits for it.
 */
import type { ByteParts } from "#crypto/encoding/byteParts.ts";
import { equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Machine, PersistedStep } from "../../contract.ts";
import type { Electorate } from "../../decision/index.ts";
import { EffectCollector } from "../../effects.ts";
import { type CertifiedResult, isCertifiedResult, type JobName } from "../certified.ts";
import type { Collector, JobEffects, TrainingOutput, TrainingTask } from "../contract.ts";
import { type Breakdown, breakdownAfter, type EndingRules, isFinal } from "../ending.ts";
import type { TrainingMessage } from "../messages.ts";
import { ASK_MS } from "../recovery/catchUp.ts";
import { blameForState, StateFetch } from "../recovery/stateFetch.ts";
import { type RoundResult, resultHash } from "../result.ts";
import { decodeWriteAhead, encodeWriteAhead } from "../writeAhead.ts";

/** While no round completes, the pause between two requests doubles up to this. Participants also send results unasked. */
const MAX_PAUSE_MS = 16_000;

export interface ReceiverOptions extends JobName, EndingRules {
	/** The participants of each generation that is known so far. {@link ResultReceiver.admit} adds more. */
	readonly generations: readonly Electorate[];
	/** The job's write-ahead records in order, and the blobs that they name, by hex hash. */
	readonly writeAheads: readonly Uint8Array[];
	readonly blobs: ReadonlyMap<string, Uint8Array>;
}

export class ResultReceiver
	implements Machine<TrainingMessage, TrainingTask, never, TrainingOutput, PersistedStep<ByteParts>>
{
	readonly #options: ReceiverOptions;
	readonly #generations: Electorate[];
	readonly #connected = new Set<PeerId>();
	readonly #fetch = new StateFetch(() => this.#electorate.corruption);
	/** The latest certified result. */
	#latest: CertifiedResult | undefined;
	/** The state after the last round, once it is here. */
	#state: Uint8Array | undefined;
	#requests = 0;
	#pauseMs = ASK_MS;

	/** @throws AlthingError `training.bad_record` if a journal record cannot be read */
	constructor(options: ReceiverOptions) {
		this.#options = options;
		this.#generations = [...options.generations];
		this.#latest = options.writeAheads
			.map(decodeWriteAhead)
			.findLast((one) => one.kind === "certified")?.result;
		const final = this.#final;
		this.#state = final && options.blobs.get(toHex(final.content.stateHash));
	}

	/** The last round that is known to be certified, if any. */
	get lastRound(): RoundResult | undefined {
		return this.#latest?.content;
	}

	/** The number of rounds that are known to be certified. */
	get round(): number {
		return (this.lastRound?.round ?? -1) + 1;
	}

	/** The generation that runs the round after {@link lastRound}, or the latest one that this node knows. */
	get generation(): number {
		return Math.min(this.lastRound?.generation ?? 0, this.#generations.length - 1);
	}

	/** Whether the participants have certified their last round. */
	get hasEnded(): boolean {
		return this.#final !== undefined;
	}

	/** The state after the last round. Undefined until it has been fetched. */
	get state(): Uint8Array | undefined {
		return this.#state;
	}

	/** Why the job ended without a result, if it did. */
	get breakdown(): Breakdown | undefined {
		return breakdownAfter(this.#options, this.lastRound);
	}

	get #final(): CertifiedResult | undefined {
		const last = this.lastRound;
		return last !== undefined && isFinal(this.#options, { round: this.round, last })
			? this.#latest
			: undefined;
	}

	get #electorate(): Electorate {
		return this.#generations.at(-1) as Electorate;
	}

	start(): JobEffects {
		return this.#collect((out) => {
			if (this.#state !== undefined) out.output({ kind: "done", rounds: this.round });
			else this.#poll(out);
		});
	}

	connectivity(peer: PeerId, connected: boolean): JobEffects {
		const isBack = connected && !this.#connected.has(peer);
		if (connected) this.#connected.add(peer);
		else this.#connected.delete(peer);

		if (!isBack || this.#state !== undefined || !this.#electorate.members.includes(peer)) return {};
		return this.#collect((out) => this.#pollSoon(out));
	}

	/** Adds the next generation of participants. */
	admit(electorate: Electorate): JobEffects {
		this.#generations.push(electorate);
		return this.#state === undefined ? this.#collect((out) => this.#pollSoon(out)) : {};
	}

	receive(from: PeerId, message: TrainingMessage, nowMs: number, blob?: Uint8Array): JobEffects {
		if (this.#state !== undefined || !this.#electorate.members.includes(from)) return {};
		return this.#collect((out) => {
			switch (message.kind) {
				case "certified":
					this.#takeResult(out, from, message.result);
					return;
				case "state":
					this.#takeState(out, from, message.content, blob);
					return;
				case "state_offer": {
					if (!this.#isFinalResult(message.content)) return;
					const isFirst = !this.#fetch.hasOffer && this.#fetch.awaits(from);
					this.#fetch.offered(out, from, message, nowMs);
					// An offer is believed sooner once f + 1 participants have made it.
					if (isFirst) for (const peer of this.#listAskable()) this.#ask(out, peer);
					return;
				}
				case "state_part": {
					const whole = this.#fetch.received(out, from, message, blob, nowMs);
					if (whole !== undefined) this.#takeState(out, from, whole.content, whole.state);
				}
			}
		});
	}

	expired(_timerId: string, nowMs: number): JobEffects {
		if (this.#state !== undefined) return {};
		return this.#collect((out) => {
			this.#fetch.poll(out, nowMs);
			this.#pauseMs = this.#fetch.hasOffer ? ASK_MS : Math.min(2 * this.#pauseMs, MAX_PAUSE_MS);
			this.#poll(out);
		});
	}

	/** The receiver requests no tasks. */
	completed(): JobEffects {
		return {};
	}

	#takeResult(out: Collector, from: PeerId, result: CertifiedResult): void {
		const { content } = result;
		if (content.round < this.round || this.hasEnded) return;
		// The next round's participants certified it.
		const electorate = this.#generations[content.generation ?? 0];
		if (electorate === undefined) {
			out.output({ kind: "generation_wanted", holder: from });
			return;
		}
		if (!isCertifiedResult({ ...this.#options, electorate }, result)) {
			const message = `${from} sent a result without a valid certificate`;
			out.fault({ peer: from, code: "training.bad_certificate", message, proof: false });
			return;
		}

		this.#latest = result;
		this.#pauseMs = ASK_MS;
		out.timer("poll", this.#pauseMs);
		// The last result is written and reported with its state.
		if (this.hasEnded) this.#ask(out, from);
		else this.#record(out, result);
	}

	#takeState(out: Collector, from: PeerId, content: RoundResult, state: Uint8Array | undefined): void {
		const final = this.#final;
		if (final === undefined || !this.#isFinalResult(content)) return;
		if (state === undefined || !equalBytes(sha256(state), content.stateHash)) {
			blameForState(out, from);
			return;
		}

		this.#state = state;
		this.#fetch.keepOnly(undefined);
		this.#record(out, final, state);
		out.output({ kind: "done", rounds: this.round });
	}

	#isFinalResult(content: RoundResult): boolean {
		const final = this.#final;
		return final !== undefined && equalBytes(resultHash(content), resultHash(final.content));
	}

	#record(out: Collector, result: CertifiedResult, state?: Uint8Array): void {
		const { content } = result;
		out.persist(encodeWriteAhead({ kind: "certified", result }, state));
		out.output({
			kind: "round",
			content,
			resultHash: resultHash(content),
			generation: this.generation,
			opened: undefined,
			isVerified: false,
			invited: content.survivors,
		});
	}

	#pollSoon(out: Collector): void {
		this.#pauseMs = ASK_MS;
		this.#poll(out);
	}

	/** Asks the participants in turn, so that a silent or lying one only costs time. */
	#poll(out: Collector): void {
		const askable = this.#listAskable();
		const peer = askable[this.#requests++ % askable.length];
		if (peer !== undefined) this.#ask(out, peer);
		out.timer("poll", this.#pauseMs);
	}

	#listAskable(): PeerId[] {
		return this.#electorate.members.filter((peer) => this.#connected.has(peer) && this.#fetch.awaits(peer));
	}

	#ask(out: Collector, peer: PeerId): void {
		const last = this.lastRound;
		const hash = last === undefined ? new Uint8Array(32) : resultHash(last);
		if (this.hasEnded) out.send(peer, { kind: "state_request", hash });
		else out.send(peer, { kind: "status", round: this.round, from: hash, asks: true });
	}

	#collect(step: (out: Collector) => void): JobEffects {
		const out: Collector = new EffectCollector();
		step(out);
		return out.effects();
	}
}
