/**
 * One round of secure aggregation, tolerant of failing leaders and members.
 *
 * Leaders rotate (sumDecision.ts), and each runs a session with fresh keys until one proposal is decided.
 * Only that proposal's secrets are ever revealed. The deciding leader collects them, and the next in line
 * takes over if it withholds the result.
 */
import type { ByteParts } from "../../../crypto/encoding/byteParts.ts";
import { equalBytes } from "../../../crypto/encoding/cbor.ts";
import { AlthingError, hasCode } from "../../../crypto/error.ts";
import type { Effects, Machine, PeerId } from "../../contract.ts";
import type { Certificate } from "../../decision/index.ts";
import { EffectCollector } from "../../effects.ts";
import type { Wait } from "../../wait.ts";
import { smallestRoster } from "../cohort/cohort.ts";
import {
	type AggregationConfig,
	type AggregationOutput,
	checkConfig,
} from "../configuration/configuration.ts";
import { vectorTimeMs } from "../runtime/vectorTime.ts";
import { type AggregationEffects, AggregationSession } from "../session.ts";
import type { AggregationTask, AggregationTaskResult } from "../tasks/tasks.ts";
import type { PublicComputations } from "../wire/computations.ts";
import { type AggregationMessage, decodeMessage, encodeMessage } from "../wire/messages.ts";
import {
	DEFAULT_TIMING,
	type LeaderTiming,
	type NamedSum,
	SumDecision,
	type SumDecisionOptions,
	type SumWriteAhead,
} from "./sumDecision.ts";
import type { RoundMessage, SumMessage } from "./sumMessages.ts";
import type { SumValue } from "./sumValue.ts";

const TICK_TIMER = "tick";
const TICK_MS = 250;
/** The base delay before opening a session after two failed leaders. It doubles with each iteration. */
const REOPEN_MS = 250;

/** The rules of an iteration's session, identical at every member. */
export type SessionRules = Omit<
	AggregationConfig,
	"iteration" | "modelHash" | "self" | "coordinator" | "held" | "electorate" | "computations" | "idleSeats"
>;

export interface SecureSumOptions extends Omit<SumDecisionOptions, "isLast"> {
	/** Absent in the last step, which only certifies the previous outcome. */
	readonly rulesOf?: ((iteration: number) => SessionRules) | undefined;
	/** Secrets stored beside the records, by iteration. */
	readonly held: ReadonlyMap<number, ByteParts>;
	readonly computations?: PublicComputations | undefined;
}

export type SumOutput =
	/**
	 * The session of an iteration requests this member's vector. Charge the budget, then call
	 * {@link SecureSum.provideInput}.
	 */
	| (Extract<AggregationOutput, { kind: "input_wanted" }> & { readonly iteration: number })
	| (Extract<AggregationOutput, { kind: "phase" }> & { readonly iteration: number })
	/** An iteration failed. Its sum is never unmasked, unless a later leader gets it decided. */
	| { readonly kind: "skipped"; readonly iteration: number; readonly reason: string }
	/** The step is decided, which also certifies the previous outcome. */
	| { readonly kind: "decided"; readonly value: SumValue; readonly certificate: Certificate }
	| (Omit<Extract<AggregationOutput, { kind: "released" }>, "proposer"> & {
			readonly iteration: number;
			/** The member that proposed the sum. */
			readonly proposer: PeerId;
	  })
	| Extract<AggregationOutput, { kind: "spoiled" | "failed" }>;

export type SumEffects = Effects<SumMessage, AggregationTask, SumOutput, SumWriteAhead>;
export type RoundEffects = Effects<RoundMessage, AggregationTask, SumOutput, SumWriteAhead>;
type Collector = EffectCollector<SumMessage, AggregationTask, SumOutput, SumWriteAhead>;

/** The interface of a round's aggregation, for a single cohort or a cohort tree. */
export interface RoundSum
	extends Machine<RoundMessage, AggregationTask, AggregationTaskResult, SumOutput, SumWriteAhead> {
	readonly iteration: number;
	/** The current leader or, once the step is decided, the deciding leader. */
	readonly leader: PeerId;
	/** Whether the leader can start a new sum, having no earlier proposal to finish. */
	readonly isFree: boolean;
	readonly certificate: Certificate | undefined;
	/** The decided value, once it is known. */
	readonly value: SumValue | undefined;
	/** The members whose inputs are in the decided sum, if this member has seen the list. */
	readonly survivors: readonly PeerId[] | undefined;
	/** The iteration whose session has this member's input, if that input is in the decided sum. */
	readonly opened: number | undefined;
	readonly wait: Wait;
	/** This member's write-ahead records for the slot, including those from before a restart. */
	readonly written: Pick<SecureSumOptions, "records" | "held">;
	/** Whether this member's input to an iteration can still be used. */
	isOpen(iteration: number): boolean;
	/** Sets the hash of the state that this step starts from, and begins participating. */
	startFrom(from: Uint8Array, nowMs: number): RoundEffects;
	/**
	 * Answers `input_wanted`.
	 * @param values omit to reuse the previous iteration's input
	 * @throws AlthingError `aggregation.not_wanted` | `aggregation.bad_input`
	 */
	provideInput(
		iteration: number,
		values: Uint32Array | undefined,
		nowMs: number,
		publicPart?: Uint8Array,
	): RoundEffects;
	/**
	 * Answers `input_wanted` when no input is available yet. {@link provideInput} may still follow. In a
	 * buffered round this withdraws the offer, so that the member does not occupy a seat in later iterations.
	 */
	absent(iteration: number, nowMs: number): RoundEffects;
	/** Buffered rounds: offers a contribution that was trained from this model version. */
	offer(version: number, nowMs: number): RoundEffects;
	connectivity(peer: PeerId, connected: boolean, nowMs: number): RoundEffects;
	/** Stops revealing secrets for this step. */
	close(): void;
}

export class SecureSum implements RoundSum {
	readonly #options: SecureSumOptions;
	readonly #decision: SumDecision;
	readonly #sessions = new Map<number, AggregationSession>();
	readonly #held: Map<number, ByteParts>;
	/** Iterations whose session was restored from disk. */
	readonly #restored = new Set<number>();
	/** This member's proposals as leader. */
	readonly #proposed = new Map<number, NamedSum>();
	readonly #confirmed = new Set<number>();
	/** Invitations to iterations that this member has not reached yet. */
	readonly #early = new Map<PeerId, { readonly iteration: number; readonly message: AggregationMessage }>();
	#from: Uint8Array | undefined;
	/** The model version of this member's ready contribution, in a buffered round. */
	#offered: number | undefined;
	/** In buffered rounds, the idle seats that coordinators have reported so far. */
	readonly #idleSeats = new Map<PeerId, number>();
	/** The (other coordinator, reported member) pairs seen so far. Each pair counts once. */
	readonly #reported = new Set<string>();
	#stoodIn = 0;
	#gaveUp = -1;
	#nowMs = 0;
	#announced = false;
	/** Whether the session of the decided sum has been notified that it may open the sum. */
	#opening = false;
	#decidedMs = 0;

	/** @throws AlthingError `aggregation.bad_configuration` | `decision.electorate` */
	constructor(options: SecureSumOptions) {
		this.#options = options;
		const { rulesOf } = options;
		if (rulesOf !== undefined) checkConfig(this.#configOf(rulesOf(0), 0, new Uint8Array(32)));
		this.#held = new Map(options.held);
		this.#decision = new SumDecision(
			{ ...options, timing: timingOf(options), isLast: rulesOf === undefined },
			{
				holds: ({ iteration, proposalHash }) => this.#sessions.get(iteration)?.accepts(proposalHash) === true,
				offer: (iteration) => {
					const sum = this.#proposed.get(iteration);
					return sum && this.#sessions.get(iteration)?.accepts(sum.proposalHash) ? sum : undefined;
				},
				canSum: (iteration) => this.#canSum(iteration),
				isConfirmed: ({ iteration }) => this.#confirmed.has(iteration),
				// A restarted leader does not rebroadcast its proposal, so the others must be able to move on.
				isMute: (iteration) => this.#restored.has(iteration),
			},
		);
	}

	get iteration(): number {
		return this.#decision.iteration;
	}

	get leader(): PeerId {
		return this.#decision.leader;
	}

	get isFree(): boolean {
		return this.#decision.isFree;
	}

	get certificate(): Certificate | undefined {
		return this.#decision.certificate;
	}

	get value(): SumValue | undefined {
		return this.#decision.value;
	}

	get survivors(): readonly PeerId[] | undefined {
		const sum = this.value?.sum;
		return sum && this.#sessions.get(sum.iteration)?.survivorsOf(sum.proposalHash);
	}

	get opened(): number | undefined {
		return this.value?.sum?.iteration;
	}

	get wait(): Wait {
		const { leader: coordinator, iteration, opened } = this;
		const known = this.#sessions.get(opened ?? iteration)?.wait;
		let step = known?.step ?? "keys";
		if (opened !== undefined) step = "opening";
		else if (this.#held.has(iteration) || !this.isOpen(iteration)) step = "vote";
		const awaited = known?.step === step ? known.awaited : [];
		return { step, awaited, coordinator, remaining: this.survivors ?? known?.remaining };
	}

	get written(): Pick<SecureSumOptions, "records" | "held"> {
		return { records: this.#decision.records, held: this.#held };
	}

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

	startFrom(from: Uint8Array, nowMs: number): SumEffects {
		return this.#step(nowMs, (out) => {
			this.#from = from;
			this.#decision.startFrom(from);
			const { rulesOf } = this.#options;
			if (rulesOf === undefined) return;
			for (const [iteration, held] of this.#held) {
				if (this.#sessions.has(iteration)) continue;
				this.#restored.add(iteration);
				try {
					this.#openSession(rulesOf, iteration, held);
				} catch (error) {
					if (!hasCode(error, "aggregation.bad_held_session")) throw error;
					out.output({ kind: "failed", error });
				}
			}
			this.#takeEarly(out);
		});
	}

	receive(from: PeerId, message: RoundMessage, nowMs: number, blob?: Uint8Array): SumEffects {
		if (message.kind === "cohort" || message.kind === "tree") return {};
		return this.#step(nowMs, (out) => {
			this.#decision.heard(from);
			if (message.kind !== "session") {
				this.#decision.receive(from, message, out);
				return;
			}
			const body = out.read(from, () => decodeMessage(message.body, this.#options.computations));
			if (body !== undefined) this.#deliver(out, from, message.iteration, body, blob);
		});
	}

	expired(timerId: string, nowMs: number): SumEffects {
		if (timerId !== TICK_TIMER) return this.#ofSession(timerId, nowMs, (session, id) => session.expired(id));
		return this.#step(nowMs, (out) => {
			out.timer(TICK_TIMER, TICK_MS);
			this.#decision.tick(out);
			this.#collectInTurn(out);
		});
	}

	completed(workId: string, result: AggregationTaskResult | Error, nowMs: number): SumEffects {
		return this.#ofSession(workId, nowMs, (session, id) => session.completed(id, result));
	}

	provideInput(
		iteration: number,
		values: Uint32Array | undefined,
		nowMs: number,
		publicPart?: Uint8Array | undefined,
	): SumEffects {
		const input = values ?? this.#takeInput(iteration);
		return this.#ofSession(`${iteration}/`, nowMs, (session) => session.provideInput(input, publicPart));
	}

	/** Moves this member's input out of an earlier iteration. */
	#takeInput(wanted: number): ReturnType<AggregationSession["takeInput"]> & object {
		for (const [iteration, session] of [...this.#sessions].reverse()) {
			const input = iteration === wanted ? undefined : session.takeInput();
			if (input !== undefined) return input;
		}
		throw new AlthingError("aggregation.bad_input", "There is no earlier input to give again.");
	}

	absent(iteration: number, nowMs: number): SumEffects {
		this.#offered = undefined;
		return this.#ofSession(`${iteration}/`, nowMs, (session) => session.absent());
	}

	offer(version: number, nowMs: number): SumEffects {
		this.#offered = version;
		return this.#ofSession(`${this.iteration}/`, nowMs, (session) => session.offer(version));
	}

	connectivity(peer: PeerId, connected: boolean, nowMs: number): SumEffects {
		return this.#step(nowMs, (out) => {
			this.#decision.connectivity(peer, connected);
			for (const [iteration, session] of this.#sessions)
				this.#relay(out, iteration, session.connectivity(peer, connected));
		});
	}

	close(): void {
		for (const session of this.#sessions.values()) session.close();
	}

	// --- sessions -----------------------------------------------------------------------------

	/** Opens this member's session if it leads a free iteration and enough other members are connected. */
	#maybeOpen(out: Collector): void {
		const { iteration } = this;
		const { rulesOf, timing = DEFAULT_TIMING } = this.#options;
		if (rulesOf === undefined || !this.#decision.isWanted || this.#sessions.has(iteration)) return;
		// The session was lost in a restart. Signing a second roster for the same iteration would be provable
		// equivocation.
		if (this.#decision.records.some(({ coordinated }) => coordinated === iteration)) {
			this.#giveUp(out, iteration, "its leader restarted");
			return;
		}
		if (!this.#canSum(iteration)) return;
		const waitMs = iteration < 2 ? 0 : Math.min(REOPEN_MS * 2 ** iteration, timing.stallMs / 2);
		if (this.#decision.waitedMs < waitMs) return;
		const session = this.#openSession(rulesOf, iteration);
		this.#relay(out, iteration, session.start());
		this.#offerTo(out, iteration, session);
	}

	#canSum(iteration: number): boolean {
		const { rulesOf } = this.#options;
		if (rulesOf === undefined) return false;
		return this.#decision.alive.size >= smallestRoster(rulesOf(iteration).minimumSurvivors);
	}

	/** In buffered rounds, offers the input that was ready before the session started. */
	#offerTo(out: Collector, iteration: number, session: AggregationSession): void {
		if (this.#offered !== undefined) this.#relay(out, iteration, session.offer(this.#offered));
	}

	#openSession(
		rulesOf: (iteration: number) => SessionRules,
		iteration: number,
		held?: ByteParts,
	): AggregationSession {
		const config = this.#configOf(rulesOf(iteration), iteration, this.#from as Uint8Array);
		const session = new AggregationSession({ ...config, held });
		this.#sessions.set(iteration, session);
		// A new session does not know which links are down.
		const { alive } = this.#decision;
		for (const peer of config.electorate.members)
			if (!alive.has(peer) && peer !== config.self.peer) session.connectivity(peer, false);
		return session;
	}

	#configOf(rules: SessionRules, iteration: number, modelHash: Uint8Array): AggregationConfig {
		const { self, electorate, leaderOf, computations } = this.#options;
		const coordinator = leaderOf(iteration);
		return {
			...rules,
			iteration,
			modelHash,
			self,
			electorate,
			coordinator,
			computations,
			idleSeats: this.#idleSeats,
		};
	}

	#deliver(
		out: Collector,
		from: PeerId,
		iteration: number,
		message: AggregationMessage,
		blob: Uint8Array | undefined,
	): void {
		const { rulesOf, leaderOf } = this.#options;
		if (rulesOf === undefined) return;
		// A member that learns the decision first skips the iterations before it.
		const isDecided = this.value?.sum?.iteration === iteration;
		if ((iteration > this.iteration && !isDecided) || this.#from === undefined) {
			if (message.kind === "open") this.#early.set(from, { iteration, message });
			if (iteration > this.iteration) this.#decision.compare(from, iteration, out);
			return;
		}
		let session = this.#sessions.get(iteration);
		if (session === undefined) {
			const isCalled = from === leaderOf(iteration) && this.#decision.isOpen(iteration);
			// A session that this member missed still matters if it is the decided one.
			if (!isCalled && !isDecided) return;
			session = this.#openSession(rulesOf, iteration);
			this.#offerTo(out, iteration, session);
			this.#openDecided(out);
		}
		this.#relay(out, iteration, session.receive(from, message, blob));
	}

	#takeEarly(out: Collector): void {
		for (const [peer, { iteration, message }] of [...this.#early]) {
			if (iteration > this.iteration) continue;
			this.#early.delete(peer);
			this.#deliver(out, peer, iteration, message, undefined);
		}
	}

	#ofSession(
		name: string,
		nowMs: number,
		run: (session: AggregationSession, id: string) => AggregationEffects,
	): SumEffects {
		const [iteration = "", ...id] = name.split("/");
		const session = this.#sessions.get(Number(iteration));
		if (session === undefined) return {};
		return this.#step(nowMs, (out) => this.#relay(out, Number(iteration), run(session, id.join("/"))));
	}

	/** Forwards a session's effects. */
	#relay(out: Collector, iteration: number, effects: AggregationEffects): void {
		// Encode a broadcast only once.
		let last: { readonly message: AggregationMessage; readonly sent: SumMessage } | undefined;
		for (const { to, message, blob } of effects.send ?? []) {
			if (last?.message !== message)
				last = { message, sent: { kind: "session", iteration, body: encodeMessage(message) } };
			out.send(to, last.sent, blob);
		}
		for (const { id, afterMs } of effects.setTimer ?? []) out.timer(`${iteration}/${id}`, afterMs);
		for (const { id, task } of effects.work ?? []) out.work(`${iteration}/${id}`, task);
		for (const fault of effects.faults ?? []) out.fault(fault);
		for (const output of effects.output ?? []) this.#heed(out, iteration, output);
	}

	#heed(out: Collector, iteration: number, output: AggregationOutput): void {
		switch (output.kind) {
			case "phase":
			case "input_wanted":
			case "released":
				this.#decision.progressed();
				out.output({ ...output, iteration });
				return;
			case "spoiled":
			case "failed":
				out.output(output);
				return;
			case "roster_signed":
				this.#decision.write({ kept: [], values: [], coordinated: iteration }, undefined, out);
				return;
			case "idle_seats":
				this.#countIdle(this.#options.leaderOf(iteration), output.members);
				return;
			case "proposed":
				this.#proposed.set(iteration, { iteration, proposalHash: output.hash });
				return;
			case "accepted":
				this.#decision.learn(this.#decision.valueOf({ iteration, proposalHash: output.hash }));
				this.#held.set(iteration, output.held);
				this.#decision.write({ kept: [], values: [], held: iteration }, output.held, out);
				return;
			case "confirmed":
				this.#confirmed.add(iteration);
				return;
			case "given_up":
				this.#giveUp(out, iteration, output.reason);
		}
	}

	#countIdle(coordinator: PeerId, members: readonly PeerId[]): void {
		for (const member of members) {
			const report = `${coordinator} ${member}`;
			if (this.#reported.has(report)) continue;
			if (coordinator !== this.#options.self.peer) this.#reported.add(report);
			this.#idleSeats.set(member, (this.#idleSeats.get(member) ?? 0) + 1);
		}
	}

	#giveUp(out: Collector, iteration: number, reason: string): void {
		if (!this.#decision.isOpen(iteration)) return;
		this.#gaveUp = iteration;
		out.output({ kind: "skipped", iteration, reason });
		this.#decision.skip(out);
	}

	// --- after the decision -------------------------------------------------------------------

	/** Outputs the decision once its value is known. */
	#announce(out: Collector): void {
		const { certificate, value } = this.#decision;
		if (certificate === undefined || value === undefined) return;
		if (!this.#announced) {
			this.#announced = true;
			this.#decidedMs = this.#nowMs;
			out.output({ kind: "decided", value, certificate });
		}
		this.#openDecided(out);
	}

	/** Starts unmasking the decided sum, if this member started from the same state. */
	#openDecided(out: Collector): void {
		const { value } = this;
		const session = value?.sum && this.#sessions.get(value.sum.iteration);
		if (this.#opening || session === undefined || value?.sum === undefined || this.#from === undefined)
			return;
		if (!equalBytes(value.from, this.#from)) return;
		this.#opening = true;
		for (const each of this.#sessions.values()) each.dropVectors();
		const { iteration, proposalHash } = value.sum;
		this.#relay(out, iteration, session.decided(proposalHash, this.leader));
	}

	/**
	 * Takes over collection in waves, one phase apart. Each wave is twice as large as the last, so members that
	 * a leader withholds the result from do not wait for everyone before them.
	 */
	#collectInTurn(out: Collector): void {
		const sum = this.value?.sum;
		const session = sum && this.#sessions.get(sum.iteration);
		const decided = this.#decision.certificate?.statement.iteration;
		if (session === undefined || sum === undefined || decided === undefined || session.ended) return;
		const { self, leaderOf, electorate, rulesOf } = this.#options;
		// Do not wait for leaders that are gone.
		let before = 0;
		for (let next = 0; leaderOf(decided + next) !== self.peer && next < electorate.members.length; next++)
			if (this.#decision.alive.has(leaderOf(decided + next))) before++;
		const phaseTimeoutMs = rulesOf?.(sum.iteration).phaseTimeoutMs ?? 0;
		const turn = Math.ceil(Math.log2(before + 1));
		if (this.#nowMs - this.#decidedMs >= turn * phaseTimeoutMs)
			this.#relay(out, sum.iteration, session.collect(sum.proposalHash));
	}

	/** Runs a step, advances consensus and persists all resulting records together. */
	#step(nowMs: number, run: (out: Collector) => void): SumEffects {
		this.#nowMs = nowMs;
		this.#decision.at(nowMs);
		const out: Collector = new EffectCollector();
		run(out);
		if (this.#decision.advance(out)) this.#entered(out);
		this.#maybeOpen(out);
		this.#announce(out);
		this.#decision.flush(out);
		return out.effects();
	}

	/** Retires earlier sessions when this member enters a later iteration. */
	#entered(out: Collector): void {
		const before = this.#stoodIn;
		this.#stoodIn = this.iteration;
		for (const [iteration, session] of this.#sessions)
			if (iteration < this.iteration) this.#relay(out, iteration, session.retire());
		if (before !== this.iteration && before !== this.#gaveUp && this.#decision.isOpen(this.iteration))
			out.output({
				kind: "skipped",
				iteration: before,
				reason: "its leader gave up, was silent or was too slow",
			});
		this.#takeEarly(out);
	}
}

/**
 * The number of vector transfers to allow for: to the leader and back, twice if validation excludes an input.
 */
const VECTOR_TURNS = 4;

function timingOf({ timing = DEFAULT_TIMING, rulesOf, electorate }: SecureSumOptions): LeaderTiming {
	if (rulesOf === undefined) return timing;
	const { selected = electorate.members, ...ring } = rulesOf(0);
	return {
		...timing,
		// A leader that is processing vectors may be briefly silent, and replacing it would resend them all.
		suspicionMs: timing.suspicionMs + vectorTimeMs(ring, 1),
		stallMs: timing.stallMs + VECTOR_TURNS * vectorTimeMs(ring, selected.length),
	};
}
