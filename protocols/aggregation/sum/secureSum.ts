/**
 * One round of secure aggregation, tolerant of failing leaders and members.
 *
 * Leaders rotate (sumDecision.ts), and each runs a session with fresh keys until one proposal is decided.
 * Only that proposal's secrets are ever revealed. The deciding leader collects them, and the next in line
 * takes over if it withholds the result. Iteration 0 begins with a fast session where it can (fastPath.ts).
 */
import type { ByteParts } from "../../../crypto/encoding/byteParts.ts";
import { equalBytes } from "../../../crypto/encoding/cbor.ts";
import { AlthingError, hasCode } from "../../../crypto/error.ts";
import type { Effects, PeerId } from "../../contract.ts";
import type { Certificate } from "../../decision/index.ts";
import { EffectCollector } from "../../effects.ts";
import type { Wait } from "../../wait.ts";
import { smallestRoster } from "../cohort/cohort.ts";
import {
	type AggregationConfig,
	type AggregationOutput,
	checkConfig,
} from "../configuration/configuration.ts";
import { decodeFastMessage } from "../fast/messages.ts";
import { MAX_FAST_MEMBERS } from "../fast/rules.ts";
import type { FastEffects, FastSession } from "../fast/session.ts";
import { vectorTimeMs } from "../runtime/vectorTime.ts";
import { type AggregationEffects, AggregationSession } from "../session.ts";
import type { AggregationTask, AggregationTaskResult } from "../tasks/tasks.ts";
import type { PublicComputations } from "../wire/computations.ts";
import { type AggregationMessage, decodeMessage, encodeMessage } from "../wire/messages.ts";
import { canonical } from "../wire/statements.ts";
import { type FastOptions, FastPath, withStatementsJoined } from "./fastPath.ts";
import type { RoundSum, SumOutput, Written } from "./roundSum.ts";
import {
	DEFAULT_TIMING,
	type LeaderTiming,
	type NamedSum,
	SumDecision,
	type SumDecisionOptions,
	type SumWriteAhead,
} from "./sumDecision.ts";
import type { RoundMessage, SumMessage, SumRecord } from "./sumMessages.ts";
import type { SumValue } from "./sumValue.ts";

const TICK_TIMER = "tick";
/** Prefixes the fast session's timers and tasks, as the iteration does those of a full one. */
const FAST = "fast/";
const TICK_MS = 250;
/** The base delay before opening a session after two failed leaders. It doubles with each iteration. */
const REOPEN_MS = 250;

/** The rules of an iteration's session, identical at every member. */
export type SessionRules = Omit<
	AggregationConfig,
	"iteration" | "modelHash" | "self" | "coordinator" | "held" | "electorate" | "computations" | "idleSeats"
>;

export interface SecureSumOptions extends Omit<SumDecisionOptions, "isLast">, Written {
	/** Absent in the last step, which only certifies the previous outcome. */
	readonly rulesOf?: ((iteration: number) => SessionRules) | undefined;
	readonly computations?: PublicComputations | undefined;
	/** Absent if the job has only full sessions. */
	readonly fast?: FastOptions | undefined;
}

export type SumEffects = Effects<SumMessage, AggregationTask, SumOutput, SumWriteAhead>;
type Collector = EffectCollector<SumMessage, AggregationTask, SumOutput, SumWriteAhead>;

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
	/** Absent if the round cannot have a fast session. */
	#fast: FastPath | undefined;
	/** Whether the fast session was the last to ask for the input. */
	#isFastAsking = false;
	#isClosed = false;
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
				holds: (sum) => this.#holds(sum),
				offer: (iteration) => {
					const sum = this.#proposed.get(iteration);
					return sum && this.#holds(sum) ? sum : undefined;
				},
				canSum: (iteration) => this.#canSum(iteration),
				isConfirmed: ({ iteration }) => this.#confirmed.has(iteration),
				// A restarted leader does not rebroadcast its proposal, so the others must be able to move on.
				isMute: (iteration) => this.#restored.has(iteration),
				exchangedAmong: (iteration) =>
					iteration === 0 && this.#fast?.holdsIteration ? this.#fast.members : undefined,
			},
		);
	}

	#holds(sum: NamedSum): boolean {
		return this.#holdsFast(sum) || this.#sessions.get(sum.iteration)?.accepts(sum.proposalHash) === true;
	}

	#holdsFast({ iteration, proposalHash }: NamedSum): boolean {
		return iteration === 0 && this.#fast?.accepts(proposalHash) === true;
	}

	/** Whether this member knows that the decided sum is a fast one. */
	get #isDecidedFast(): boolean {
		const sum = this.value?.sum;
		return sum?.iteration === 0 && this.#fast?.session?.knows(sum.proposalHash) === true;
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
		if (this.#isDecidedFast) return this.#fast?.members;
		const sum = this.value?.sum;
		return sum && this.#sessions.get(sum.iteration)?.survivorsOf(sum.proposalHash);
	}

	get opened(): number | undefined {
		return this.value?.sum?.iteration;
	}

	get wait(): Wait {
		const { leader: coordinator, iteration, opened } = this;
		const isFast = this.#isDecidedFast || ((opened ?? iteration) === 0 && this.#fast?.holdsIteration);
		const known = (isFast ? this.#fast?.session : this.#sessions.get(opened ?? iteration))?.wait;
		let step = known?.step ?? "keys";
		if (opened !== undefined) step = "opening";
		else if (this.#held.has(iteration) || !this.isOpen(iteration)) step = "vote";
		const awaited = known?.step === step ? known.awaited : [];
		return { step, awaited, coordinator, remaining: this.survivors ?? known?.remaining };
	}

	get written(): Written {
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
			if (this.#from !== undefined) return;
			this.#from = from;
			this.#decision.startFrom(from);
			const { rulesOf, fast, records } = this.#options;
			if (rulesOf === undefined) return;
			const hadBegun = records.some((record) => record.fast);
			this.#fast = fast && FastPath.of(this.#configOf(rulesOf(0), 0, from), fast, hadBegun);
			if (this.#isClosed) this.#fast?.close();
			for (const [iteration, held] of this.#held) {
				this.#restored.add(iteration);
				try {
					if (records.findLast((record) => record.held === iteration)?.fast) this.#fast?.restore(held);
					else this.#openSession(rulesOf, iteration, held);
				} catch (error) {
					if (!hasCode(error, "aggregation.bad_held_session")) throw error;
					out.output({ kind: "failed", error });
				}
			}
			this.#takeEarly(out);
			this.#beginFast(out);
		});
	}

	receive(from: PeerId, message: RoundMessage, nowMs: number, blob?: Uint8Array): SumEffects {
		if (message.kind === "cohort" || message.kind === "tree") return {};
		return this.#step(nowMs, (out) => {
			this.#decision.heard(from);
			if (message.kind === "fast") {
				const body = this.#fast && out.read(from, () => decodeFastMessage(message.body));
				if (body !== undefined) this.#relayFast(out, this.#fast?.receive(from, body, blob));
				if (message.decision) this.#decision.receive(from, { kind: "decision", ...message.decision }, out);
				return;
			}
			if (message.kind !== "session") {
				this.#decision.receive(from, message, out);
				return;
			}
			const body = out.read(from, () => decodeMessage(message.body, this.#options.computations));
			if (body !== undefined) this.#deliver(out, from, message.iteration, body, blob);
		});
	}

	expired(timerId: string, nowMs: number): SumEffects {
		if (timerId.startsWith(FAST))
			return this.#ofFast(nowMs, (session) => session.expired(timerId.slice(FAST.length)));
		if (timerId !== TICK_TIMER) return this.#ofSession(timerId, nowMs, (session, id) => session.expired(id));
		return this.#step(nowMs, (out) => {
			out.timer(TICK_TIMER, TICK_MS);
			this.#decision.tick(out);
			this.#collectInTurn(out);
		});
	}

	completed(workId: string, result: AggregationTaskResult | Error, nowMs: number): SumEffects {
		if (workId.startsWith(FAST))
			return this.#ofFast(nowMs, (session) => session.completed(workId.slice(FAST.length), result));
		return this.#ofSession(workId, nowMs, (session, id) => session.completed(id, result));
	}

	provideInput(
		iteration: number,
		values: Uint32Array | undefined,
		nowMs: number,
		publicPart?: Uint8Array | undefined,
	): SumEffects {
		if (this.#isFastAsking && values !== undefined)
			return this.#ofFast(nowMs, (session) => session.provideInput(values));
		const input = values ?? this.#takeInput(iteration);
		return this.#ofSession(`${iteration}/`, nowMs, (session) => session.provideInput(input, publicPart));
	}

	/** Moves this member's input out of an earlier session. */
	#takeInput(wanted: number): ReturnType<AggregationSession["takeInput"]> & object {
		for (const [iteration, session] of [...this.#sessions].reverse()) {
			const input = iteration === wanted ? undefined : session.takeInput();
			if (input !== undefined) return input;
		}
		const input = this.#fast?.session?.takeInput();
		if (input !== undefined) return input;
		throw new AlthingError("aggregation.bad_input", "There is no earlier input to give again.");
	}

	absent(iteration: number, nowMs: number): SumEffects {
		this.#offered = undefined;
		if (this.#isFastAsking) return this.#ofFast(nowMs, (session) => session.absent());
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
			this.#relayFast(out, this.#fast?.session?.connectivity(peer, connected));
			if (connected && peer === this.leader && this.#isFirstUnopened)
				this.#relayFast(out, this.#fast?.decline());
		});
	}

	close(): void {
		this.#isClosed = true;
		this.#fast?.close();
		for (const session of this.#sessions.values()) session.close();
	}

	// --- the fast session ---------------------------------------------------------------------

	/** Whether iteration 0 can still get inputs, and has no full session at this member. */
	get #isFirstUnopened(): boolean {
		return this.isOpen(0) && !this.#sessions.has(0);
	}

	#beginFast(out: Collector): void {
		const fast = this.#fast;
		if (fast === undefined || !this.#isFirstUnopened) return;
		const effects = this.#decision.records.length === 0 ? fast.begin(this.#decision.alive) : undefined;
		if (effects !== undefined) {
			const leads = this.leader === this.#options.self.peer;
			this.#decision.write(
				{ kept: [], values: [], fast: true, ...(leads && { coordinated: 0 }) },
				undefined,
				out,
			);
			this.#decision.postponeHeartbeat();
		}
		this.#relayFast(out, effects ?? fast.decline());
	}

	#ofFast(nowMs: number, run: (session: FastSession) => FastEffects): SumEffects {
		const session = this.#fast?.session;
		return session === undefined ? {} : this.#step(nowMs, (out) => this.#relayFast(out, run(session)));
	}

	#relayFast(out: Collector, effects: FastEffects = {}): void {
		for (const { to, message, blob } of effects.send ?? [])
			if (this.#options.fast?.isSpokenBy(to)) out.send(to, { kind: "fast", body: canonical(message) }, blob);
		relayLocal(out, FAST, effects);
		for (const output of effects.output ?? []) this.#heedFast(out, output);
	}

	#heedFast(out: Collector, output: AggregationOutput): void {
		if (output.kind === "input_wanted") this.#isFastAsking = true;
		if (output.kind === "released") out.output({ ...output, iteration: 0, isFast: true });
		else if (output.kind === "accepted") this.#accepted(out, 0, output, { fast: true });
		// If nothing was proposed, a full session can take over the iteration.
		else if (output.kind === "given_up" && this.#fast?.session?.accepted === undefined) this.#fast?.leave();
		else this.#heed(out, 0, output);
	}

	/** Reveals the self seed once this member has finalized the fast proposal that it holds. */
	#revealEarly(out: Collector): void {
		const session = this.#fast?.session;
		if (session?.accepted !== undefined && this.#decision.mayRevealSeed((sum) => this.#holdsFast(sum)))
			this.#relayFast(out, session.revealSeed());
	}

	// --- sessions -----------------------------------------------------------------------------

	/** Opens this member's session if it leads a free iteration and enough other members are connected. */
	#maybeOpen(out: Collector): void {
		const { iteration } = this;
		const { rulesOf, timing = DEFAULT_TIMING } = this.#options;
		if (rulesOf === undefined || !this.#decision.isWanted || this.#sessions.has(iteration)) return;
		if (iteration === 0 && this.#fast?.holdsIteration) return;
		// The session was lost in a restart. Signing a second roster for the same iteration would be provable
		// equivocation.
		if (this.#options.records.some(({ coordinated }) => coordinated === iteration)) {
			this.#giveUp(out, iteration, "its leader restarted");
			return;
		}
		if (iteration === 0 && this.#fast?.leavesTooFew(this.#decision.alive)) {
			this.#giveUp(out, iteration, "too few participants are left");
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
		if (this.#isClosed) session.close();
		this.#fast?.leave();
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
			keepsPairKeys:
				this.#options.fast !== undefined && (rules.selected ?? electorate.members).length <= MAX_FAST_MEMBERS,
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
			// One set of secrets is stored for an iteration, and an honest leader makes one proposal in it.
			const isTaken = isDecided ? this.#isDecidedFast : this.#fast?.session?.accepted !== undefined;
			if (iteration === 0 && isTaken) return;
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
		relayLocal(out, `${iteration}/`, effects);
		for (const output of effects.output ?? []) {
			if (output.kind === "released") this.#renewPairKeys(iteration);
			if (output.kind === "input_wanted") this.#isFastAsking = false;
			if (output.kind === "input_wanted" && iteration === 0 && this.#fast?.isSpent)
				this.#relay(out, 0, this.#sessions.get(0)?.absent() ?? {});
			else this.#heed(out, iteration, output);
		}
	}

	#renewPairKeys(iteration: number): void {
		const { fast, rulesOf } = this.#options;
		const keys = this.#sessions.get(iteration)?.pairKeys;
		if (keys !== undefined && rulesOf !== undefined) fast?.keys.renew(rulesOf(iteration).round, keys);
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
				this.#accepted(out, iteration, output);
				return;
			case "confirmed":
				this.#confirmed.add(iteration);
				return;
			case "given_up":
				this.#giveUp(out, iteration, output.reason);
		}
	}

	#accepted(
		out: Collector,
		iteration: number,
		{ hash, held }: Extract<AggregationOutput, { kind: "accepted" }>,
		marks: Pick<SumRecord, "fast"> = {},
	): void {
		this.#decision.learn(this.#decision.valueOf({ iteration, proposalHash: hash }));
		this.#held.set(iteration, held);
		this.#decision.write({ kept: [], values: [], held: iteration, ...marks }, held, out);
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
			out.output({ kind: "decided", value, certificate, ...(this.#isDecidedFast && { isFast: true }) });
		}
		this.#openDecided(out);
	}

	/** Starts unmasking the decided sum, if this member started from the same state. */
	#openDecided(out: Collector): void {
		const { value } = this;
		if (value?.sum === undefined || this.#from === undefined || !equalBytes(value.from, this.#from)) return;
		const { iteration, proposalHash } = value.sum;
		const session = this.#sessions.get(iteration);
		const isFull = iteration > 0 || session?.survivorsOf(proposalHash) !== undefined;
		if (isFull) this.#fast?.end();
		else this.#relayFast(out, this.#fast?.decided(proposalHash, this.#decision.alive));
		if (this.#opening || session === undefined) return;
		this.#opening = true;
		for (const each of this.#sessions.values()) each.dropVectors();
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
		this.#revealEarly(out);
		this.#announce(out);
		this.#decision.flush(out);
		const effects = out.effects();
		return this.#fast === undefined
			? effects
			: { ...effects, send: withStatementsJoined(effects.send ?? []) };
	}

	/** Retires earlier sessions when this member enters a later iteration. */
	#entered(out: Collector): void {
		const before = this.#stoodIn;
		this.#stoodIn = this.iteration;
		for (const [iteration, session] of this.#sessions)
			if (iteration < this.iteration) this.#relay(out, iteration, session.retire());
		if (this.isFree) this.#fast?.leave();
		if (before !== this.iteration && before !== this.#gaveUp && this.#decision.isOpen(this.iteration))
			out.output({
				kind: "skipped",
				iteration: before,
				reason: "its leader gave up, was silent or was too slow",
			});
		this.#takeEarly(out);
	}
}

/** Forwards a session's timers, tasks and faults, with ids under its own prefix. */
function relayLocal(
	out: Collector,
	prefix: string,
	effects: Effects<unknown, AggregationTask, unknown>,
): void {
	for (const { id, afterMs } of effects.setTimer ?? []) out.timer(prefix + id, afterMs);
	for (const { id, task } of effects.work ?? []) out.work(prefix + id, task);
	for (const fault of effects.faults ?? []) out.fault(fault);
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
