/**
 * One party of an MPC computation. It agrees with the others on one attempt per stage and delivers the
 * outputs to their recipients.
 */
import { equalBytes, toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { hashFields, sha256 } from "../../crypto/primitives/hash.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Machine, PersistedStep } from "../contract.ts";
import { EffectCollector } from "../effects.ts";
import { blameFor } from "./blame.ts";
import type { Collector, MpcOptions, MpcOutput, MpcTask, MpcTaskResult, Step } from "./contract.ts";
import type { End } from "./messages.ts";
import { carrying, endMessage, type MessageOf, type MpcMessage } from "./messages.ts";
import { RestartCount } from "./restarts.ts";
import { EarlyTurns, Turns } from "./turns.ts";
import { completes, opens, type StoredStage, standingIn, stores } from "./writeAhead.ts";

/** The interval between requests for missing messages. */
const TICK_MS = 1000;
/**
 * The number of attempts at a stage that may fail locally, for example for lack of memory, before this party
 * gives up.
 */
const MAX_OWN_FAILURES = 3;

export class MpcJob implements Machine<MpcMessage, MpcTask, MpcTaskResult, MpcOutput, PersistedStep> {
	readonly #options: MpcOptions;
	/** The completed stages, indexed by stage. */
	readonly #complete: StoredStage[];
	/**
	 * The last attempt at the current stage whose shares are on disk. It remains valid until another is stored,
	 * even while the stage is retried for a party that lost it.
	 */
	#stored: StoredStage | undefined;
	#triesAgain = false;
	/** For an input client: the attempts at this stage in which it shared its inputs, by session. */
	readonly #shared = new Map<string, StoredStage>();
	#ownFailures = 0;
	/** Attempts at the stage that this party has taken part in. */
	readonly #begun = new Set<string>();
	/** The nonces of those attempts, as `party/hex`. */
	readonly #usedNonces = new Set<string>();
	#restarts: RestartCount;
	/** Each party's latest `stored` message for the current stage. */
	#storedBy = new Map<PeerId, MessageOf<"stored">>();
	/** Each party's latest nonce for the current stage, including this party's. */
	#nonces = new Map<PeerId, Uint8Array>();
	/** Whether a peer is in a different attempt. This party may have missed a third party's restart. */
	#isApart = false;
	#turns: Turns | undefined;
	/** The turns of the last stored attempt. Other parties may still need its final turn. */
	#lastTurns: Turns | undefined;
	readonly #early = new EarlyTurns();
	/** Output shares, keyed by stage and party. */
	readonly #disclosed = new Map<number, Map<PeerId, Uint8Array>>();
	/** The number of shares in the last try at opening each stage's outputs. */
	readonly #tried = new Map<number, number>();
	/** Stages whose outputs are being opened. */
	readonly #opening = new Set<number>();
	/** This party's output shares, by stage and recipient index. */
	readonly #own = new Map<number, readonly Uint8Array[]>();
	/** The output that this party learned from each stage. */
	readonly #learned: Map<number, Uint8Array>;
	#isWaiting = false;
	#isOver = false;
	#isFinished = false;

	/** @throws AlthingError `mpc.bad_record`; `mpc.lost_state` if a blob that a record refers to is missing */
	constructor(options: MpcOptions) {
		this.#options = options;
		const standing = standingIn(options.writeAheads);
		const { complete, stored, attempts, opened } = standing;
		this.#restarts = new RestartCount(complete.length, standing);
		this.#complete = [...complete];
		this.#stored = stored;
		if (!this.#computes) for (const one of attempts) this.#shared.set(toHex(one.session), one);
		this.#learned = new Map([...opened].map(([stage, hash]) => [stage, this.#lookUp(hash)]));
	}

	/** The current stage, or `stages` once all are complete. */
	get round(): number {
		return this.#complete.length;
	}

	/**
	 * Whether all stages are complete, this party has its outputs, and it can serve its shares to the others.
	 */
	get done(): boolean {
		const { stages } = this.#options;
		return this.round >= stages && !this.#lacksOutputs && (!this.#computes || this.#own.size === stages);
	}

	/**
	 * Whether any party may know outputs, because all computing parties may have stored a stage. A computing
	 * party can rule that out until it stores one itself. An input client follows the committee's majority.
	 */
	get mayBeOpened(): boolean {
		if (this.#complete.length > 0) return true;
		if (this.#computes) return this.#stored !== undefined;
		const claims = this.#computing.filter((peer) => this.#storedBy.has(peer));
		return 2 * claims.length > this.#computing.length;
	}

	/** The output that this party learned from each stage. */
	get learned(): ReadonlyMap<number, Uint8Array> {
		return this.#learned;
	}

	start(_nowMs: number): Step {
		const out: Collector = new EffectCollector();
		// The attempt died with this node's last process, unless its shares were stored.
		if (this.#restarts.hasShared && this.#stored === undefined)
			this.#restarts.charge(out, this.#options.self);
		if (this.#endAfterTooManyRestarts(out)) return out.effects();
		for (const { stage, state } of this.#complete) this.#disclose(out, stage, state);
		this.#proceed(out);
		out.timer("tick", TICK_MS);
		return out.effects();
	}

	connectivity(peer: PeerId, connected: boolean, _nowMs: number): Step {
		if (!connected || !this.#isParty(peer) || this.#isOver) return {};
		const out: Collector = new EffectCollector();
		if (this.round < this.#options.stages) this.#sayWhere(out, [peer], true);
		this.#turns?.ask(out);
		return out.effects();
	}

	receive(from: PeerId, message: MpcMessage, _nowMs: number, blob?: Uint8Array): Step {
		const out: Collector = new EffectCollector();
		if (!this.#isParty(from)) {
			const what = `${from} is not a party to the computation of job ${this.#options.jobId}`;
			out.fault({ peer: from, code: "mpc.stranger", message: what, proof: false });
			return out.effects();
		}
		// Otherwise a message about a nonexistent stage would cause an endless exchange of requests.
		if (this.#isOver || ("stage" in message && message.stage >= this.#options.stages)) return {};
		switch (message.kind) {
			case "ready":
				this.#onReady(out, from, message);
				break;
			case "turn":
				this.#onTurn(out, from, message, message.content ?? blob ?? new Uint8Array());
				break;
			case "want":
				this.#onWant(out, from, message);
				break;
			case "stored":
				this.#onStored(out, from, message);
				break;
			case "outputs":
				this.#onOutputs(out, from, message.stage, message.content ?? blob ?? new Uint8Array());
				break;
			case "want_outputs":
				this.#sendOutputs(out, message.stage, [from]);
				break;
			case "end":
				this.#end(out, from, message);
				break;
		}
		return out.effects();
	}

	expired(timerId: string, _nowMs: number): Step {
		const out: Collector = new EffectCollector();
		if (this.#isOver) return {};
		if (timerId === "tick") {
			this.#askAgain(out);
			out.timer("tick", TICK_MS);
		} else if (timerId === "patience" && this.missing.length > 0) {
			this.#isWaiting = true;
			out.output({ kind: "waits", stage: this.round, missing: this.missing });
		}
		return out.effects();
	}

	completed(workId: string, result: MpcTaskResult | Error, _nowMs: number): Step {
		const out: Collector = new EffectCollector();
		const [kind, of] = workId.split("/");
		if (this.#isOver) return {};
		// The attempt was abandoned while the task ran.
		if (
			(kind === "begin" || kind === "turn") &&
			(this.#turns === undefined || toHex(this.#turns.session) !== of)
		)
			return {};
		if (kind === "open") this.#opening.delete(Number(of));
		if (result instanceof Error) {
			if (kind === "open" && this.#mayOpenLater(Number(of), result))
				this.#openWhenEnoughAreThere(out, Number(of));
			else if (kind !== "begin" && kind !== "turn") this.#giveUp(out, result);
			else this.#onFailure(out, result);
		} else if (result.kind === "speak") {
			if (result.isPreprocessing !== true) this.#restarts.share(out);
			this.#turns?.speak(out, result.messages);
			this.#wait(out);
			this.#advance(out);
		} else if (result.kind === "listen") {
			this.#turns?.speak(out, [], result.turn);
			this.#wait(out);
			this.#advance(out);
		} else if (result.kind === "shared") this.#conclude(out, result);
		else if (result.kind === "computed") this.#store(out, result);
		else if (result.kind === "disclosed") {
			this.#own.set(Number(of), result.messages);
			this.#sendOutputs(out, Number(of), this.#options.recipients);
			this.#openWhenEnoughAreThere(out, Number(of));
			this.#finishWhenDone(out);
		} else this.#learn(out, Number(of), result.result);
		return out.effects();
	}

	/** Starts the next stage, if there is one. */
	#proceed(out: Collector): void {
		const { stages, self, random } = this.#options;
		this.#triesAgain = false;
		this.#ownFailures = 0;
		this.#storedBy.clear();
		this.#nonces.clear();
		this.#begun.clear();
		this.#usedNonces.clear();
		this.#wait(out);
		if (this.round >= stages) {
			this.#finishWhenDone(out);
			return;
		}
		this.#nonces.set(self, random(16));
		this.#sayWhere(out, this.#others, true);
	}

	/** Announces what this party has stored of its stage, and which attempt it is in or ready for. */
	#sayWhere(out: Collector, to: readonly PeerId[], asks: boolean): void {
		const { self, planHash: plan, stages } = this.#options;
		const stored = this.#stored ?? (this.round === stages ? this.#complete.at(-1) : undefined);
		if (stored !== undefined) {
			const { stage, session, common } = stored;
			out.sendAll(to, { kind: "stored", stage, session, common, asks });
		}
		// A peer needs this party's nonce to join the attempt. The nonce of a stored attempt is lost in a
		// restart.
		const isInStored = stored !== undefined && !this.#triesAgain;
		if (this.round === stages || (isInStored && !this.#begun.has(toHex(stored.session)))) return;
		const nonce = this.#nonces.get(self) as Uint8Array;
		const session = isInStored ? stored.session : this.#turns?.session;
		const ready = {
			kind: "ready",
			stage: this.round,
			plan,
			nonce,
			asks: asks && stored === undefined,
		} as const;
		out.sendAll(to, session === undefined ? ready : { ...ready, session });
	}

	#onReady(out: Collector, from: PeerId, { stage, plan, nonce, session, asks }: MessageOf<"ready">): void {
		if (!equalBytes(plan, this.#options.planHash)) {
			const message = `${from} has a different plan: its program, participants or job differ from this node's`;
			this.#giveUp(
				out,
				new AlthingError("mpc.other_program", message, { places: [this.#options.parties.indexOf(from)] }),
			);
			return;
		}
		if (stage !== this.round) {
			this.#sayStored(out, from, stage);
			if (stage > this.round) this.#sayWhere(out, [from], true);
			return;
		}
		const known = this.#nonces.get(from);
		const hasRestarted = known !== undefined && !equalBytes(known, nonce);
		// A return to an earlier nonce would repeat a session. This party would have to draw a new nonce to avoid that,
		// and the others would charge it with the restart.
		if (hasRestarted && this.#usedNonces.has(`${from}/${toHex(nonce)}`)) return;
		this.#nonces.set(from, nonce);
		if (hasRestarted) this.#beginAgain(out, from);
		// The peer has not stored this party's attempt. Unless it is about to, that attempt cannot complete.
		else if (known === undefined && this.#stored !== undefined && !this.#hasStored(from, this.#stored)) {
			const mayStillStore = session !== undefined && equalBytes(session, this.#stored.session);
			// A nonce is missing here only if this party has restarted, and then it cannot know which others have.
			if (!mayStillStore) this.#beginAgain(out, this.#options.self);
		}
		if (this.#isOver) return;
		if (asks) this.#sayWhere(out, [from], false);
		if (session !== undefined && this.#turns?.isOf(session) === false) this.#isApart = true;
		this.#begin(out);
	}

	#onWant(out: Collector, from: PeerId, { session, turn }: MessageOf<"want">): void {
		const turns = [this.#turns, this.#lastTurns].find((one) => one?.isOf(session));
		const stored = this.#computes || this.#triesAgain ? undefined : this.#stored;
		// This party's inputs were persisted, but lost in a crash before they were sent.
		if (turns === undefined && stored !== undefined && equalBytes(stored.session, session))
			this.#beginAgain(out, this.#options.self);
		// A party that is blocked by another one responds, so that it is not mistaken for the silent one.
		else if (turns === undefined || turns.isHeldUpBefore(turn)) this.#sayWhere(out, [from], false);
		else turns.repeat(out, from, turn);
	}

	/**
	 * Abandons the current attempt, if there is one.
	 * @param because the party that restarted
	 */
	#beginAgain(out: Collector, because: PeerId): void {
		if (this.#turns === undefined && (this.#stored === undefined || this.#triesAgain)) return;
		this.#restarts.charge(out, because);
		if (this.#endAfterTooManyRestarts(out)) return;
		this.#turns = undefined;
		this.#triesAgain = this.#stored !== undefined;
		this.#sayWhere(out, this.#others, false);
		this.#wait(out);
	}

	/** @returns whether a party has exceeded a limit, and the computation is over */
	#endAfterTooManyRestarts(out: Collector): boolean {
		const { exceeded } = this.#restarts;
		if (exceeded === undefined) return false;
		const { peer, reason } = exceeded;
		const end = { code: "mpc.too_many_restarts", reason };
		if (peer === this.#options.self) this.#stop(out, end, []);
		else this.#stop(out, { ...end, cheaters: [], restarting: [peer] }, [peer]);
		return true;
	}

	/** A terminated thread loses its shares, so this party restarts the stage, and all others follow. */
	#onFailure(out: Collector, error: Error): void {
		const isOwn = error instanceof AlthingError && /^workers\.|^mpc\.interrupted$/.test(error.code);
		if (!isOwn || ++this.#ownFailures > MAX_OWN_FAILURES) {
			this.#giveUp(out, error);
			return;
		}
		const { self, random } = this.#options;
		this.#nonces.set(self, random(16));
		this.#beginAgain(out, self);
		this.#begin(out);
	}

	#hasStored(peer: PeerId, { session }: StoredStage): boolean {
		const claim = this.#storedBy.get(peer);
		return claim !== undefined && equalBytes(claim.session, session);
	}

	/** Repeats the `stored` message of a completed stage. */
	#sayStored(out: Collector, to: PeerId, at: number): void {
		const earlier = this.#complete[at];
		if (earlier === undefined) return;
		const { stage, session, common } = earlier;
		out.send(to, { kind: "stored", stage, session, common, asks: false });
	}

	/** Starts an attempt once all nonces are known. Together they give it a unique session. */
	#begin(out: Collector): void {
		const { parties, self, federationId, jobId, planHash } = this.#options;
		const nonces = parties.map((peer) => this.#nonces.get(peer));
		const isBusy = this.#turns !== undefined || (this.#stored !== undefined && !this.#triesAgain);
		if (isBusy || this.#isOver || this.round >= this.#options.stages || nonces.includes(undefined)) return;
		const stage = this.round;
		const session = hashFields(
			"althing/mpc-session/1",
			federationId,
			jobId,
			planHash,
			stage,
			...(nonces as Uint8Array[]),
		);
		// Sessions never repeat: an attempt is abandoned only for a new nonce, and old nonces are ignored.
		for (const [peer, nonce] of this.#nonces) this.#usedNonces.add(`${peer}/${toHex(nonce)}`);
		this.#begun.add(toHex(session));
		this.#turns = new Turns(session, self, { parties, computing: this.#computing.length }, this.#early);
		const kept = this.#computes ? this.#complete.at(-1)?.state : undefined;
		out.work(`begin/${toHex(session)}`, { kind: "begin", stage, session, kept });
	}

	#onTurn(out: Collector, from: PeerId, message: MessageOf<"turn">, content: Uint8Array): void {
		if (this.#turns?.isOf(message.session)) {
			this.#turns.hear(from, message, content);
			this.#advance(out);
		} else this.#early.keep(from, message, content);
	}

	#advance(out: Collector): void {
		const received = this.#turns?.take();
		if (received === undefined || this.#turns === undefined) return;
		this.#heardAll(out);
		const { session } = this.#turns;
		out.work(`turn/${toHex(session)}`, { kind: "turn", stage: this.round, session, received });
	}

	/** Persists the shares before announcing them. */
	#store(out: Collector, result: Extract<MpcTaskResult, { kind: "computed" }>): void {
		const { state, common, attempt, liars = [] } = result;
		const { session } = this.#turns as Turns;
		for (const place of liars) {
			const peer = this.#options.parties[place] as PeerId;
			const message = `${peer} sent wrong shares, which did not affect the result`;
			out.fault({ peer, code: "mpc.wrong_share", message, proof: false });
		}
		const paid = attempt === undefined ? {} : { attempt };
		this.#stored = { stage: this.round, session, common, ...paid, state: sha256(state) };
		out.persist(stores(this.#stored, state));
		this.#lastTurns = this.#turns;
		this.#turns = undefined;
		this.#triesAgain = false;
		this.#sayWhere(out, this.#others, false);
		this.#wait(out);
		this.#completeWhenAllStored(out);
	}

	/** An input client records that it shared its inputs, and then sends them. The committee does the rest. */
	#conclude(out: Collector, { messages, attempt }: Extract<MpcTaskResult, { kind: "shared" }>): void {
		const turns = this.#turns as Turns;
		const paid = attempt === undefined ? {} : { attempt };
		const nothing = new Uint8Array();
		const { session } = turns;
		this.#stored = { stage: this.round, session, common: sha256(nothing), ...paid, state: sha256(nothing) };
		this.#shared.set(toHex(session), this.#stored);
		if (messages.length > 0) this.#restarts.share(out);
		out.persist(stores(this.#stored, nothing));
		turns.conclude(out, messages);
		this.#lastTurns = turns;
		this.#turns = undefined;
		this.#triesAgain = false;
		this.#wait(out);
		this.#completeWhenAllStored(out);
	}

	#onStored(out: Collector, from: PeerId, message: MessageOf<"stored">): void {
		const { stage, asks } = message;
		if (stage === this.round) {
			this.#storedBy.set(from, message);
			this.#completeWhenAllStored(out);
		} else if (stage > this.round) this.#sayWhere(out, [from], true);
		if (!asks) return;
		if (stage < this.round) this.#sayStored(out, from, stage);
		else this.#sayWhere(out, [from], false);
	}

	/**
	 * Completes the stage once all parties have stored the same attempt. No honest party stores another attempt
	 * afterward, so at most one attempt at a stage is ever opened.
	 */
	#completeWhenAllStored(out: Collector): void {
		const claim = this.#computes ? undefined : this.#claimOfOthers;
		const stored = this.#computes ? this.#stored : claim && this.#storedAs(claim);
		if (stored === undefined) return;
		const { common } = claim ?? stored;
		const differs = (peer: PeerId) =>
			this.#hasStored(peer, stored) && !equalBytes(this.#storedBy.get(peer)?.common as Uint8Array, common);
		// Where the honest others can complete the stage for this party, a false claim must not make it drop out.
		const { threshold = Number.POSITIVE_INFINITY } = this.#options;
		if (this.#awaited.length > 2 * threshold)
			for (const peer of this.#awaited.filter(differs)) this.#storedBy.delete(peer);
		const storing = this.#awaited.filter((peer) => this.#hasStored(peer, stored));
		if (storing.length < this.#awaited.length && !this.#isOpenedBy(storing)) return;
		const other = storing.find(differs);
		if (other !== undefined) {
			// A third party may have sent the two different messages, so no party is blamed.
			const message = `${other} reports a different state from this organization's, though every message was valid. Any party may have caused that.`;
			this.#giveUp(out, new AlthingError("mpc.other_state", message, { places: [] }));
			return;
		}
		const { stage, attempt, state } = stored;
		this.#heardAll(out);
		const complete = { ...stored, common };
		// An input client learns only now which attempt counts, and its common state.
		if (!this.#computes) out.persist(stores(complete, new Uint8Array()));
		out.persist(completes(stage));
		this.#complete.push(complete);
		this.#restarts = new RestartCount(this.round);
		this.#shared.clear();
		this.#stored = undefined;
		this.#turns = undefined;
		out.output({ kind: "stage", stage, attempt, common });
		this.#disclose(out, stage, state);
		this.#openWhenEnoughAreThere(out, stage);
		this.#proceed(out);
	}

	/**
	 * Whether more than `threshold` parties have sent output shares. One of them is honest and has seen all
	 * parties store the attempt. So a cheater cannot block some parties by withholding its `stored` message
	 * from them.
	 * @param storing the parties whose last stored attempt matches this party's
	 */
	#isOpenedBy(storing: readonly PeerId[]): boolean {
		const { threshold = Number.POSITIVE_INFINITY } = this.#options;
		const disclosed = this.#disclosed.get(this.round);
		return storing.filter((peer) => disclosed?.has(peer)).length > threshold;
	}

	/** The attempt that more than `threshold` computing parties claim to have stored, if any. */
	get #claimOfOthers(): MessageOf<"stored"> | undefined {
		const { threshold = 0 } = this.#options;
		const claims = this.#computing.flatMap((peer) => this.#storedBy.get(peer) ?? []);
		const isSame = (one: MessageOf<"stored">, other: MessageOf<"stored">) =>
			equalBytes(one.session, other.session) && equalBytes(one.common, other.common);
		return claims.find((claim) => claims.filter((one) => isSame(one, claim)).length > threshold);
	}

	/**
	 * For an input client: the attempt that the committee stored. It may be an earlier or unknown one, because
	 * the committee does not wait for clients without inputs in the stage.
	 */
	#storedAs({ stage, session, common }: MessageOf<"stored">): StoredStage {
		return this.#shared.get(toHex(session)) ?? { stage, session, common, state: sha256(new Uint8Array()) };
	}

	#disclose(out: Collector, stage: number, state: Uint8Array): void {
		if (!this.#computes) return;
		out.work(`disclose/${stage}`, { kind: "disclose", stage, state });
	}

	#sendOutputs(out: Collector, stage: number, to: readonly PeerId[]): void {
		const messages = this.#own.get(stage);
		if (messages === undefined) return;
		for (const peer of to) {
			if (peer === this.#options.self || !this.#options.recipients.includes(peer)) continue;
			const content = messages[this.#options.parties.indexOf(peer)] as Uint8Array;
			out.send(peer, ...carrying<MessageOf<"outputs">>({ kind: "outputs", stage }, content));
		}
	}

	#onOutputs(out: Collector, from: PeerId, stage: number, content: Uint8Array): void {
		if (this.#learned.has(stage)) return;
		const disclosed = this.#disclosed.getOrInsert(stage, new Map());
		if (!disclosed.has(from)) disclosed.set(from, content);
		if (stage === this.round) this.#completeWhenAllStored(out);
		this.#openWhenEnoughAreThere(out, stage);
	}

	/** Whether opening failed on wrong shares while more shares are outstanding. */
	#mayOpenLater(stage: number, error: Error): boolean {
		const isLie = error instanceof AlthingError && error.code === "mpc.wrong_share";
		return isLie && (this.#tried.get(stage) as number) < this.#computing.length;
	}

	/** Tries to open the outputs with each new share, until enough are consistent. */
	#openWhenEnoughAreThere(out: Collector, stage: number): void {
		const { self, recipients, threshold = Number.POSITIVE_INFINITY } = this.#options;
		const own = this.#own.get(stage);
		const state = this.#complete[stage]?.state;
		if (state === undefined || !recipients.includes(self) || this.#learned.has(stage)) return;
		const disclosed = this.#disclosed.get(stage);
		const received = this.#computing.map((peer, place) =>
			peer === self ? own?.[place] : disclosed?.get(peer),
		);
		const there = received.filter((shares) => shares !== undefined).length;
		const needed = Math.min(received.length, 2 * threshold + 1);
		if (there < needed || there === this.#tried.get(stage) || this.#opening.has(stage)) return;
		this.#tried.set(stage, there);
		this.#opening.add(stage);
		const shares = received.map((one) => one ?? new Uint8Array());
		out.work(`open/${stage}`, { kind: "open", stage, state, received: shares });
	}

	#learn(out: Collector, stage: number, result: Uint8Array): void {
		if (this.#learned.has(stage)) return;
		out.persist(opens(stage, result));
		this.#learned.set(stage, result);
		this.#disclosed.delete(stage);
		out.output({ kind: "opened", stage, result });
		this.#finishWhenDone(out);
	}

	#finishWhenDone(out: Collector): void {
		if (!this.done || this.#isFinished) return;
		this.#isFinished = true;
		out.timer("patience", null);
		out.output({ kind: "done" });
	}

	#giveUp(out: Collector, error: Error): void {
		const { end, faulty } = blameFor(error, this.#options.parties);
		this.#stop(out, end, faulty);
	}

	/** Aborts and sends the reason to all parties, since they cannot continue without this one. */
	#stop(out: Collector, why: End, faulty: readonly PeerId[]): void {
		const end = this.mayBeOpened ? { ...why, mayBeOpened: true } : why;
		for (const peer of faulty) out.fault({ peer, code: end.code, message: end.reason, proof: false });
		out.sendAll(this.#others, endMessage(end));
		this.#end(out, this.#options.self, end);
	}

	#end(out: Collector, by: PeerId, end: End): void {
		if (this.#isOver || this.done) return;
		this.#isOver = true;
		this.#turns = undefined;
		out.timer("patience", null);
		out.output({ ...end, kind: "ended", by });
	}

	#askAgain(out: Collector): void {
		if (this.round < this.#options.stages) {
			if (this.#turns === undefined) this.#sayWhere(out, this.missing, true);
			else this.#turns.ask(out);
			if (this.#isApart) this.#sayWhere(out, this.#others, true);
			this.#isApart = false;
		}
		if (!this.#lacksOutputs) return;
		for (const { stage } of this.#complete) {
			if (this.#learned.has(stage)) continue;
			const silent = this.#awaited.filter((peer) => !this.#disclosed.get(stage)?.has(peer));
			out.sendAll(silent, { kind: "want_outputs", stage });
		}
	}

	/** The parties whose messages this party is waiting for. */
	get missing(): PeerId[] {
		if (this.round >= this.#options.stages)
			return this.#lacksOutputs
				? this.#awaited.filter((peer) => !this.#disclosed.get(this.round - 1)?.has(peer))
				: [];
		if (this.#turns !== undefined) return this.#turns.missing;
		const stored = this.#stored;
		return stored === undefined || this.#triesAgain
			? this.#others.filter((peer) => !this.#nonces.has(peer))
			: this.#awaited.filter((peer) => !this.#hasStored(peer, stored));
	}

	#wait(out: Collector): void {
		out.timer("patience", this.#options.phaseTimeoutMs);
	}

	#heardAll(out: Collector): void {
		if (this.#isWaiting) out.output({ kind: "continues" });
		this.#isWaiting = false;
	}

	get #lacksOutputs(): boolean {
		const { recipients, self, stages } = this.#options;
		return recipients.includes(self) && this.#learned.size < stages;
	}

	/** The computing parties, in order. */
	get #computing(): readonly PeerId[] {
		const { parties, computing = parties.length } = this.#options;
		return parties.slice(0, computing);
	}

	/** The computing parties other than this one. */
	get #awaited(): readonly PeerId[] {
		return this.#computing.filter((peer) => peer !== this.#options.self);
	}

	get #computes(): boolean {
		return this.#computing.includes(this.#options.self);
	}

	get #others(): PeerId[] {
		return this.#options.parties.filter((peer) => peer !== this.#options.self);
	}

	#isParty(peer: PeerId): boolean {
		return peer !== this.#options.self && this.#options.parties.includes(peer);
	}

	#lookUp(hash: Uint8Array): Uint8Array {
		const bytes = this.#options.stored.get(toHex(hash));
		if (bytes !== undefined) return bytes;
		throw new AlthingError(
			"mpc.lost_state",
			`result ${toHex(hash).slice(0, 12)} of this computation is damaged or missing on this node's disk`,
		);
	}
}
