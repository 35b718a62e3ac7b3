/**
 * One member's state machine for one round of secure aggregation. It reveals the sum of the survivors'
 * integer vectors modulo 2^modulusBits. Members can drop out, and up to f of them can be Byzantine, including
 * the leader.
 *
 * The masking is the double masking of Bonawitz et al. (CCS 2017), on the sparse graphs of Bell et al. (CCS
 * 2020) in large groups. Each input carries a self mask and pairwise masks, whose secrets are shared among
 * the members. There is no server. Members take turns as leader, one in each *iteration*, and BFT consensus
 * on the masked sum and its survivors replaces the papers' consistency round (sumDecision.ts). A *session* is
 * one leader's attempt to collect a sum:
 *
 * - A *full session* exchanges fresh keys and tolerates dropouts (fullSessions.ts).
 * - A *fast session* derives its masks from the keys of an earlier round, and needs all of the previous
 *   round's survivors. Iteration 0 begins with one where it can, and falls back to a full session
 *   (fastAttempt.ts).
 *
 * The central invariant is that at most one sum per round is unmasked, because the difference between two
 * sums could expose an input. A full session reveals its secrets only after its proposal is decided (rule
 * AGG-9 lists two narrow exceptions). The deciding leader collects them, and the next in line takes over if
 * it withholds the result. In a fast session, a member reveals its seed with its final vote, and the sum
 * opens only when enough members have done so to rule out any other decision.
 *
 * The protocol hides the inputs, apart from what the sum itself reveals. It does not make the sum correct: a
 * corrupt leader can add a vector of its choice. The composition is the project's own. The papers' proofs do
 * not cover it, and it has not been independently reviewed. ../README.md has the privacy argument, and
 * docs/reference/protocol/aggregation.md has the rules.
 */

import type { FastInput } from "#crypto/aggregation/fastSums.ts";
import { hasCode } from "#crypto/error.ts";
import type { Effects, Machine, PeerId } from "../../contract.ts";
import type { Certificate } from "../../decision/index.ts";
import { EffectCollector } from "../../effects.ts";
import type { Wait } from "../../wait.ts";
import { checkConfig } from "../configuration/configuration.ts";
import { decodeFastMessage } from "../fast/messages.ts";
import type { FastEffects, FastSession } from "../fast/session.ts";
import type { AggregationEffects, AggregationSession } from "../session.ts";
import type { AggregationTask, AggregationTaskResult } from "../tasks/tasks.ts";
import { decodeMessage } from "../wire/messages.ts";
import { Attempts, type SumCollector } from "./attempts.ts";
import { FAST, FastAttempt } from "./fastAttempt.ts";
import { withStatementsJoined } from "./fastPath.ts";
import { FullSessions } from "./fullSessions.ts";
import { type NamedSum, SumDecision, type SumWriteAhead } from "./sumDecision.ts";
import type { SumMessage } from "./sumMessages.ts";
import { type SecureSumOptions, sessionConfig, timingOf } from "./sumOptions.ts";
import type { SumOutput, Written } from "./sumOutput.ts";
import type { SumValue } from "./sumValue.ts";

const TICK_TIMER = "tick";
const TICK_MS = 250;

export type SumEffects = Effects<SumMessage, AggregationTask, SumOutput, SumWriteAhead>;

export class SecureSum
	implements Machine<SumMessage, AggregationTask, AggregationTaskResult, SumOutput, SumWriteAhead>
{
	readonly #options: SecureSumOptions;
	readonly #decision: SumDecision;
	readonly #attempts: Attempts;
	readonly #fast: FastAttempt;
	readonly #full: FullSessions;
	/** The iterations whose sessions were restored from disk after a restart. */
	readonly #restored = new Set<number>();
	#announced = false;
	#decidedMs = 0;

	/** @throws AlthingError `aggregation.bad_configuration`, `decision.electorate` */
	constructor(options: SecureSumOptions) {
		this.#options = options;
		const { rulesOf } = options;
		if (rulesOf !== undefined) checkConfig(sessionConfig(this.#options, rulesOf(0), 0, new Uint8Array(32)));
		this.#decision = new SumDecision(
			{ ...options, timing: timingOf(options), isLast: rulesOf === undefined },
			{
				holds: (sum) => this.#holds(sum),
				offer: (iteration) => {
					const sum = this.#attempts.proposed.get(iteration);
					return sum && this.#holds(sum) ? sum : undefined;
				},
				canSum: (iteration) => this.#full.canSum(iteration),
				isConfirmed: ({ iteration }) => this.#attempts.confirmed.has(iteration),
				// A restarted leader does not rebroadcast its proposal, so the others must be able to move on.
				isMute: (iteration) => this.#restored.has(iteration),
				exchangedAmong: (iteration) =>
					iteration === 0 && this.#fast.path?.holdsIteration ? this.#fast.path.members : undefined,
			},
		);
		this.#attempts = new Attempts(options, this.#decision);
		this.#fast = new FastAttempt(options, this.#decision, this.#attempts);
		this.#full = new FullSessions(options, this.#decision, this.#attempts, this.#fast);
	}

	/**
	 * Whether this member has checked and accepted a proposed sum, which it must do before it votes for a new
	 * one.
	 */
	#holds(sum: NamedSum): boolean {
		return this.#fast.holds(sum) || this.#full.get(sum.iteration)?.accepts(sum.proposalHash) === true;
	}

	get iteration(): number {
		return this.#decision.iteration;
	}

	/** The current leader or, once the step is decided, the deciding leader. */
	get leader(): PeerId {
		return this.#decision.leader;
	}

	/** Whether the leader can start a new sum, having no earlier proposal to finish. */
	get isFree(): boolean {
		return this.#decision.isFree;
	}

	get certificate(): Certificate | undefined {
		return this.#decision.certificate;
	}

	get value(): SumValue | undefined {
		return this.#decision.value;
	}

	/** The members whose inputs are in the decided sum, if this member has seen the list. */
	get survivors(): readonly PeerId[] | undefined {
		if (this.#fast.isDecided) return this.#fast.path?.members;
		const sum = this.value?.sum;
		return sum && this.#full.get(sum.iteration)?.survivorsOf(sum.proposalHash);
	}

	/** The iteration of the decided sum. */
	get opened(): number | undefined {
		return this.value?.sum?.iteration;
	}

	get wait(): Wait {
		const { leader: coordinator, iteration, opened } = this;
		const isFast = this.#fast.isDecided || ((opened ?? iteration) === 0 && this.#fast.path?.holdsIteration);
		const known = (isFast ? this.#fast.path?.session : this.#full.get(opened ?? iteration))?.wait;
		let step = known?.step ?? "keys";
		if (opened !== undefined) step = "opening";
		else if (this.#attempts.held.has(iteration) || !this.isOpen(iteration)) step = "vote";
		const awaited = known?.step === step ? known.awaited : [];
		return { step, awaited, coordinator, remaining: this.survivors ?? known?.remaining };
	}

	/** This member's write-ahead records for the slot, including those from before a restart. */
	get written(): Written {
		return { records: this.#decision.records, held: this.#attempts.held };
	}

	/** Whether this member's input to an iteration can still be used. */
	isOpen(iteration: number): boolean {
		return this.#decision.isOpen(iteration);
	}

	/** Starts the timers. {@link startFrom} may be called before or after. */
	start(nowMs: number): SumEffects {
		return this.#step(nowMs, (out) => {
			this.#decision.wake();
			out.timer(TICK_TIMER, TICK_MS);
		});
	}

	/** Sets the hash of the state that this step starts from, and begins participating. */
	startFrom(from: Uint8Array, nowMs: number): SumEffects {
		return this.#step(nowMs, (out) => {
			if (this.#full.from !== undefined) return;
			this.#full.from = from;
			this.#decision.startFrom(from);
			const { rulesOf, records } = this.#options;
			if (rulesOf === undefined) return;
			this.#fast.prepare(sessionConfig(this.#options, rulesOf(0), 0, from));
			if (this.#full.isClosed) this.#fast.path?.close();
			for (const [iteration, held] of this.#attempts.held) {
				this.#restored.add(iteration);
				try {
					if (records.findLast((record) => record.held === iteration)?.fast) this.#fast.path?.restore(held);
					else this.#full.open(rulesOf, iteration, held);
				} catch (error) {
					if (!hasCode(error, "aggregation.bad_held_session")) throw error;
					out.output({ kind: "failed", error });
				}
			}
			this.#full.takeEarly(out);
			if (this.#isFirstUnopened) this.#fast.begin(out);
		});
	}

	receive(from: PeerId, message: SumMessage, nowMs: number, blob?: Uint8Array): SumEffects {
		return this.#step(nowMs, (out) => {
			this.#decision.heard(from);
			if (message.kind === "fast") {
				const body = this.#fast.path && out.read(from, () => decodeFastMessage(message.body));
				if (body !== undefined) this.#fast.relay(out, this.#fast.path?.receive(from, body, nowMs, blob));
				if (message.decision) this.#decision.receive(from, { kind: "decision", ...message.decision }, out);
				return;
			}
			if (message.kind !== "session") {
				this.#decision.receive(from, message, out);
				return;
			}
			const body = out.read(from, () => decodeMessage(message.body, this.#options.computations));
			if (body !== undefined) this.#full.deliver(out, from, message.iteration, body, blob);
		});
	}

	expired(timerId: string, nowMs: number): SumEffects {
		if (timerId.startsWith(FAST))
			return this.#ofFast(nowMs, (session) => session.expired(timerId.slice(FAST.length)));
		if (timerId !== TICK_TIMER) return this.#ofSession(timerId, nowMs, (session, id) => session.expired(id));
		return this.#step(nowMs, (out) => {
			out.timer(TICK_TIMER, TICK_MS);
			this.#decision.tick(out);
			this.#full.collectInTurn(out, nowMs - this.#decidedMs);
		});
	}

	completed(workId: string, result: AggregationTaskResult | Error, nowMs: number): SumEffects {
		if (workId.startsWith(FAST))
			return this.#ofFast(nowMs, (session) => session.completed(workId.slice(FAST.length), result));
		return this.#ofSession(workId, nowMs, (session, id) => session.completed(id, result));
	}

	/**
	 * Answers `input_wanted`.
	 * @param values omit to reuse the previous iteration's input
	 * @param fast replaces `values` in a fast session of its set, and never enters another
	 * @throws AlthingError `aggregation.not_wanted` | `aggregation.bad_input`
	 */
	provideInput(
		iteration: number,
		values: Uint32Array | undefined,
		nowMs: number,
		publicPart?: Uint8Array | undefined,
		fast?: FastInput,
	): SumEffects {
		if (this.#attempts.isFastAsking && values !== undefined)
			return this.#ofFast(nowMs, (session) => session.provideInput(values, fast));
		const input = values ?? this.#full.takeInput(iteration);
		return this.#ofSession(`${iteration}/`, nowMs, (session) => session.provideInput(input, publicPart));
	}

	/**
	 * Answers `input_wanted` when no input is available yet. {@link provideInput} may still follow. In a
	 * buffered round this withdraws the offer, so that the member does not occupy a seat in later iterations.
	 */
	absent(iteration: number, nowMs: number): SumEffects {
		this.#full.offered = undefined;
		if (this.#attempts.isFastAsking) return this.#ofFast(nowMs, (session) => session.absent());
		return this.#ofSession(`${iteration}/`, nowMs, (session) => session.absent());
	}

	/** Buffered rounds: offers a contribution that was trained from this model version. */
	offer(version: number, nowMs: number): SumEffects {
		this.#full.offered = version;
		return this.#ofSession(`${this.iteration}/`, nowMs, (session) => session.offer(version));
	}

	connectivity(peer: PeerId, connected: boolean, nowMs: number): SumEffects {
		return this.#step(nowMs, (out) => {
			this.#decision.connectivity(peer, connected);
			this.#full.connectivity(out, peer, connected);
			this.#fast.relay(out, this.#fast.path?.session?.connectivity(peer, connected));
			if (connected && peer === this.leader && this.#isFirstUnopened)
				this.#fast.relay(out, this.#fast.path?.decline());
		});
	}

	/**
	 * Leaves time in which participants were working out of the leader's deadline.
	 * @param moving the peers whose bytes or notices are arriving, so that they are alive without a heartbeat
	 */
	excuse(excusedMs: number, moving: readonly PeerId[], nowMs: number): void {
		this.#decision.at(nowMs);
		this.#decision.excuse(excusedMs);
		for (const peer of moving) this.#decision.heard(peer);
	}

	/** Stops revealing secrets for this step. */
	close(): void {
		this.#fast.path?.close();
		this.#full.close();
	}

	/** Whether iteration 0 can still get inputs, and has no full session at this member. */
	get #isFirstUnopened(): boolean {
		return this.isOpen(0) && this.#full.get(0) === undefined;
	}

	/** Runs a step of the fast session, if there is one. */
	#ofFast(nowMs: number, run: (session: FastSession) => FastEffects): SumEffects {
		const session = this.#fast.path?.session;
		return session === undefined ? {} : this.#step(nowMs, (out) => this.#fast.relay(out, run(session)));
	}

	/**
	 * Runs a step of a full session, if that session exists.
	 * @param name the session's iteration and the id of a timer or task within it, separated by a slash
	 */
	#ofSession(
		name: string,
		nowMs: number,
		run: (session: AggregationSession, id: string) => AggregationEffects,
	): SumEffects {
		const [iteration = "", ...id] = name.split("/");
		const session = this.#full.get(Number(iteration));
		if (session === undefined) return {};
		return this.#step(nowMs, (out) => this.#full.relay(out, Number(iteration), run(session, id.join("/"))));
	}

	/** Once the decided value is known, outputs it (only the first time) and proceeds to unmask its sum. */
	#announce(out: SumCollector, nowMs: number): void {
		const { certificate, value } = this.#decision;
		if (certificate === undefined || value === undefined) return;
		if (!this.#announced) {
			this.#announced = true;
			this.#decidedMs = nowMs;
			out.output({ kind: "decided", value, certificate, ...(this.#fast.isDecided && { isFast: true }) });
		}
		this.#full.openDecided(out);
	}

	/**
	 * Handles one input, and then lets consensus and the sessions advance as far as they can. All resulting
	 * records are persisted together, before any of the step's messages is sent.
	 */
	#step(nowMs: number, run: (out: SumCollector) => void): SumEffects {
		this.#decision.at(nowMs);
		const out: SumCollector = new EffectCollector();
		run(out);
		if (this.#decision.advance(out)) this.#entered(out);
		this.#full.maybeOpen(out);
		this.#fast.revealEarly(out);
		this.#announce(out, nowMs);
		this.#decision.flush(out);
		const effects = out.effects();
		return this.#fast.path === undefined
			? effects
			: { ...effects, send: withStatementsJoined(effects.send ?? []) };
	}

	/** Retires earlier sessions when this member enters a later iteration. */
	#entered(out: SumCollector): void {
		this.#full.retire(out);
		if (this.isFree) this.#fast.path?.leave();
		this.#attempts.entered(out);
		this.#full.takeEarly(out);
	}
}
