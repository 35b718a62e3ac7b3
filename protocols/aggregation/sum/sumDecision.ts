/**
 * The decision on which sum follows, and on what it starts from: members' votes, leaders that are given up when they
 * are silent or get nowhere, and what all of it leaves on the disk. How a sum comes about is for its owner to know.
 */
import { equalBytes, toHex } from "../../../crypto/encoding/cbor.ts";
import type { SigningKey } from "../../../crypto/primitives/identity.ts";
import type { PeerId } from "../../contract.ts";
import {
	type Certificate,
	Decision,
	type DecisionMessage,
	type DecisionSink,
	type Kept,
	Pace,
	type QuorumRule,
	quorumOfAll,
	restoredState,
	type Slot,
} from "../../decision/index.ts";
import type { EffectCollector } from "../../effects.ts";
import { type BeaconKeyOptions, expectedKey, isAcceptableKey, lacksKeyHolders } from "./beaconKey.ts";
import type { SumMessage, SumRecord } from "./sumMessages.ts";
import { isWellFormed, type SumValue, valueHash } from "./sumValue.ts";

/** When a leader is given up, in milliseconds. */
export interface LeaderTiming {
	/** The leader sends a heartbeat to everybody this often. */
	readonly heartbeatMs: number;
	/** Silence after which a member suspects the leader. */
	readonly suspicionMs: number;
	/** A live leader that makes no progress for this long is suspected too. */
	readonly stallMs: number;
}

export const DEFAULT_TIMING: LeaderTiming = { heartbeatMs: 1000, suspicionMs: 3000, stallMs: 60_000 };

/** A leader that inherits a notarized value waits so long for its decision. */
const PAUSE_MS = 1000;
/** Values whose contents travel with one message. */
const MAX_VALUES = 8;

export type NamedSum = NonNullable<SumValue["sum"]>;

/** What the owner knows of the sums that are voted on. */
export interface Candidates {
	/** Whether this member holds all that a sum stands for, and finds it acceptable. */
	holds(sum: NamedSum): boolean;
	/** What this member proposes, leading a free iteration. */
	offer(iteration: number): NamedSum | undefined;
	/**
	 * Whether what this member offers was found right. Nobody votes for it before: votes travel on to the next leaders,
	 * any of whom could complete the certificate.
	 */
	isConfirmed(sum: NamedSum): boolean;
	/** Whether enough members are connected for a sum, whoever leads. */
	canSum(iteration: number): boolean;
	/** Iterations in which this member, leading, can only repeat itself: others need not be patient with it. */
	isMute(iteration: number): boolean;
}

/** Members join between steps: a decision can name the generation of members that works on the steps after it. */
export interface Generations {
	/** Those that decide on this step. */
	readonly present: number;
	/** The last generation that this member knows, with all those before it. */
	readonly latest: () => number;
}

export interface SumDecisionOptions extends BeaconKeyOptions {
	readonly self: SigningKey;
	readonly slot: Slot;
	/** By default q of all members. */
	readonly isQuorum?: QuorumRule | undefined;
	readonly leaderOf: (iteration: number) => PeerId;
	readonly timing?: LeaderTiming | undefined;
	/** Who has a link to this member at the start. */
	readonly linked?: Iterable<PeerId> | undefined;
	readonly records: readonly SumRecord[];
	/** There is nothing left to sum: only what is started from is decided on. */
	readonly isLast: boolean;
	/** Iterations that may collect inputs, where each reveals something of them; then the step is given up. */
	readonly mostSessions?: number | undefined;
	/** Who works on the steps may change with a step; absent where they stay the same. */
	readonly generations?: Generations | undefined;
}

/** A record to write; `held` must be stored, sealed, before it. */
export interface SumWriteAhead {
	readonly record: SumRecord;
	readonly held?: readonly Uint8Array[] | undefined;
}

type Collector = Pick<
	EffectCollector<SumMessage, never, never, SumWriteAhead>,
	"send" | "sendAll" | "persist" | "fault"
>;

export class SumDecision {
	readonly #options: SumDecisionOptions;
	readonly #candidates: Candidates;
	readonly #timing: LeaderTiming;
	readonly #decision: Decision;
	readonly #pace: Pace;
	readonly #isQuorum: QuorumRule;
	readonly #alive = new Set<PeerId>();
	readonly #records: SumRecord[];
	/** By hex of their hash: what this member holds, has voted for, or was proven to have been voted for. */
	readonly #values = new Map<string, SumValue>();
	/** What came with the present message. No more of it is kept than was proven: nobody can fill the memory. */
	#received: ReadonlyMap<string, SumValue> = new Map();
	/** What is to be written in the present step. */
	#kept: Kept[] = [];
	#newValues: SumValue[] = [];
	#from: Uint8Array | undefined;
	#nowMs = 0;
	#enteredMs = 0;
	#enteredIteration = 0;
	#heardMs = 0;
	#progressMs = 0;
	#beatMs = Number.NEGATIVE_INFINITY;
	#linked = false;

	/** @throws AlthingError `decision.electorate` */
	constructor(options: SumDecisionOptions, candidates: Candidates) {
		this.#options = options;
		this.#candidates = candidates;
		this.#timing = options.timing ?? DEFAULT_TIMING;
		const { self, slot, electorate, leaderOf, records } = options;
		this.#records = [...records];
		for (const { values } of records)
			for (const value of values) this.#values.set(toHex(valueHash(value)), value);
		this.#isQuorum = options.isQuorum ?? quorumOfAll(electorate);
		this.#decision = new Decision(
			{
				self,
				slot,
				electorate,
				isQuorum: options.isQuorum,
				leaderOf,
				isAcceptable: (value) => this.#isAcceptable(value),
				offer: (iteration) => this.#offer(iteration),
				prefersFresh: (value) => !this.#holds(this.#valueNamed(value)),
			},
			restoredState(
				self,
				slot,
				records.flatMap((record): readonly Kept[] => record.kept),
			),
		);
		this.#pace = new Pace({
			pauseMs: PAUSE_MS,
			isOver: (elapsedMs, factor) => this.#isOver(elapsedMs, factor),
		});
		const linked = new Set(options.linked ?? []);
		for (const member of electorate.members)
			if (member === self.peer || linked.has(member)) this.#alive.add(member);
	}

	get #others(): PeerId[] {
		const { electorate, self } = this.#options;
		return electorate.members.filter((member) => member !== self.peer);
	}

	get iteration(): number {
		return this.#decision.iteration;
	}

	/** Who leads now; once the step is decided, who led the decision. */
	get leader(): PeerId {
		const decided = this.#decision.certificate;
		return decided === undefined
			? this.#decision.leader
			: this.#options.leaderOf(decided.statement.iteration);
	}

	/** All iterations before this one were skipped: its leader asks anew, and has no sum of another's to finish. */
	get isFree(): boolean {
		return this.#decision.certificate === undefined && this.#decision.isFree;
	}

	get certificate(): Certificate | undefined {
		return this.#decision.certificate;
	}

	/** What was decided, once that is known. */
	get value(): SumValue | undefined {
		const hash = this.#decision.value;
		return hash && this.#valueNamed(hash);
	}

	/** All that this member wrote down of the slot, in this life and before. */
	get records(): readonly SumRecord[] {
		return this.#records;
	}

	get alive(): ReadonlySet<PeerId> {
		return this.#alive;
	}

	/** Whether this member is to bring a sum about now: it leads, nothing binds it, and a quorum is connected. */
	get isWanted(): boolean {
		const decision = this.#decision;
		if (this.#from === undefined || decision.certificate !== undefined) return false;
		if (this.#withoutSum(this.iteration) !== undefined || this.#lacksKeyHolders) return false;
		if (!decision.leads || !decision.isFree || decision.hasSkipped || !this.#isQuorum(this.#alive))
			return false;
		return decision.notarized === undefined || !this.#holds(this.#valueNamed(decision.notarized));
	}

	/** Whether contributions to an iteration may still be of use. */
	isOpen(iteration: number): boolean {
		if (iteration !== this.iteration || this.#withoutSum(iteration) !== undefined) return false;
		return this.#decision.certificate === undefined && this.#decision.isFree;
	}

	/** Time that this member has stood in its iteration. */
	get waitedMs(): number {
		return this.#nowMs - this.#enteredMs;
	}

	startFrom(from: Uint8Array): void {
		this.#from = from;
	}

	/** What there is to decide on in an iteration that makes no sum. */
	#withoutSum(iteration: number): SumValue | undefined {
		const { isLast, mostSessions = Number.POSITIVE_INFINITY } = this.#options;
		if (this.#from === undefined) return undefined;
		if (isLast) return { from: this.#from };
		return iteration < mostSessions ? undefined : { from: this.#from, givenUp: iteration, ...this.#key };
	}

	/** The part of a proposed value that names the source of its beacon. */
	get #key(): Pick<SumValue, "beaconKey"> {
		const beaconKey = expectedKey(this.#options, this.#alive);
		return beaconKey === undefined ? {} : { beaconKey };
	}

	get #lacksKeyHolders(): boolean {
		return !this.#options.isLast && lacksKeyHolders(this.#options, this.#alive);
	}

	/** Names a sum that starts from where this member does. */
	valueOf(sum: NamedSum): SumValue {
		return { from: this.#from as Uint8Array, sum };
	}

	/** A value that this member can stand for. */
	learn(value: SumValue): void {
		this.#values.set(toHex(valueHash(value)), value);
	}

	#valueNamed(hash: Uint8Array): SumValue | undefined {
		const key = toHex(hash);
		return this.#values.get(key) ?? this.#received.get(key);
	}

	/** Something came of the iteration: its leader does not stall. */
	progressed(): void {
		this.#progressMs = this.#nowMs;
	}

	connectivity(peer: PeerId, connected: boolean): void {
		if (connected) this.#alive.add(peer);
		else this.#alive.delete(peer);
	}

	receive(
		from: PeerId,
		message: Extract<SumMessage, { kind: "decision" | "heartbeat" }>,
		out: Collector,
	): void {
		if (message.kind === "heartbeat") {
			if (message.iteration !== this.iteration) this.compare(from, message.iteration, out);
			return;
		}
		this.#received = new Map(
			message.values.filter(isWellFormed).map((value) => [toHex(valueHash(value)), value]),
		);
		this.#decision.receive(from, message.message, this.#sink(out));
		// A certificate may have come without what it is about; what the leader proposes may be acceptable later.
		const { value: decided, notarized, proposed } = this.#decision;
		for (const hash of [decided, notarized, ...proposed]) {
			const value = hash && this.#received.get(toHex(hash));
			if (value !== undefined) this.learn(value);
		}
		this.#received = new Map();
	}

	/** Any message of the leader is a sign of life. */
	heard(from: PeerId): void {
		if (from === this.leader) this.#heardMs = this.#nowMs;
	}

	/** Somebody stands elsewhere: whoever is behind is shown the certificates. */
	compare(peer: PeerId, iteration: number, out: Collector): void {
		const nothing = { statements: [], certificates: [] };
		if (iteration > this.iteration) {
			const message = { iteration: this.iteration, asks: true, ...nothing };
			out.send(peer, { kind: "decision", message, values: [] });
		} else this.#decision.receive(peer, { iteration, asks: true, ...nothing }, this.#sink(out));
	}

	/** Patience, repetitions and heartbeats: to be called about four times a second. */
	tick(out: Collector): void {
		const linked = this.#isQuorum(this.#alive) && !this.#isShort;
		// Without enough members no leader could do better: patience counts from when they are there.
		if (linked && !this.#linked) this.wake();
		this.#linked = linked;
		const isDue = this.#nowMs - this.#beatMs >= this.#timing.heartbeatMs;
		if (this.#decision.certificate === undefined) {
			if (linked) this.#pace.tick(this.#decision, this.#sink(out), this.#nowMs);
			if (!this.#decision.leads || !isDue) return;
			this.#beatMs = this.#nowMs;
			out.sendAll(this.#others, { kind: "heartbeat", iteration: this.iteration });
		} else if (this.value === undefined && isDue) {
			// The certificate came without what it is about.
			this.#beatMs = this.#nowMs;
			const others = this.#others;
			const peer = others[Math.floor(this.#nowMs / this.#timing.heartbeatMs) % others.length];
			const message = { iteration: 0, asks: true, statements: [], certificates: [] };
			if (peer !== undefined) out.send(peer, { kind: "decision", message, values: [] });
		}
	}

	/** There is a sum to be made, and too few are connected for it. */
	get #isShort(): boolean {
		const { iteration } = this;
		if (!this.isFree) return false;
		if (this.#lacksKeyHolders) return true;
		return this.#withoutSum(iteration) === undefined && !this.#candidates.canSum(iteration);
	}

	wake(): void {
		this.#enteredMs = this.#nowMs;
		this.#heardMs = this.#nowMs;
		this.#progressMs = this.#nowMs;
		this.#pace.wake(this.#nowMs);
	}

	/** The leader, this member, gives the iteration up. */
	skip(out: Collector): void {
		this.#decision.skip(this.#sink(out));
	}

	/** Begins a step. */
	at(nowMs: number): void {
		this.#nowMs = nowMs;
	}

	/** Does all that the rules allow after whatever happened. @returns true when this member stands further now */
	advance(out: Collector): boolean {
		const before = this.iteration;
		if (this.#decision.certificate === undefined) this.#decision.reconsider(this.#sink(out));
		if (this.iteration === before && this.#enteredIteration === before) return false;
		this.#enteredIteration = this.iteration;
		this.#enteredMs = this.#nowMs;
		this.#heardMs = this.#nowMs;
		this.#progressMs = this.#nowMs;
		return true;
	}

	/** Writes down what the step has said and learnt. */
	flush(out: Collector): void {
		if (this.#kept.length === 0) return;
		this.write({ kept: this.#kept as SumRecord["kept"], values: this.#newValues }, undefined, out);
		this.#kept = [];
		this.#newValues = [];
	}

	write(record: SumRecord, held: SumWriteAhead["held"], out: Collector): void {
		this.#records.push(record);
		out.persist({ record, held });
	}

	#isAcceptable(hash: Uint8Array): boolean {
		const only = this.#withoutSum(this.iteration);
		if (only !== undefined) this.learn(only);
		const value = this.#valueNamed(hash);
		if (value === undefined || this.#from === undefined || !equalBytes(value.from, this.#from)) return false;
		if (only !== undefined && this.#options.isLast) return equalBytes(hash, valueHash(only));
		if (!isAcceptableKey(this.#options, this.#alive, value.beaconKey)) return false;
		if (only !== undefined) return value.givenUp === only.givenUp;
		return (
			value.sum !== undefined &&
			this.#isKnownGeneration(value.generation) &&
			this.#candidates.holds(value.sum)
		);
	}

	#isKnownGeneration(generation: number | undefined): boolean {
		if (generation === undefined) return true;
		const { generations, isLast } = this.#options;
		return (
			!isLast &&
			generations !== undefined &&
			generation > generations.present &&
			generation <= generations.latest()
		);
	}

	#holds(value: SumValue | undefined): boolean {
		return value !== undefined && (value.sum === undefined || this.#candidates.holds(value.sum));
	}

	#offer(iteration: number): Uint8Array | undefined {
		if (this.#from === undefined || this.#lacksKeyHolders) return undefined;
		const only = this.#withoutSum(iteration);
		if (only !== undefined) {
			this.learn(only);
			return valueHash(only);
		}
		const sum = this.#candidates.offer(iteration);
		if (sum === undefined || !this.#candidates.isConfirmed(sum)) return undefined;
		const { present, latest } = this.#options.generations ?? { present: 0, latest: () => 0 };
		const value = {
			...this.valueOf(sum),
			...(latest() > present ? { generation: latest() } : {}),
			...this.#key,
		};
		this.learn(value);
		return valueHash(value);
	}

	#sink(out: Collector): DecisionSink {
		return {
			persist: (kept) => {
				this.#kept.push(kept);
				const statement = "certificate" in kept ? kept.certificate.statement : kept.statement;
				const value = "value" in statement ? this.#valueNamed(statement.value) : undefined;
				if (value === undefined) return;
				this.learn(value);
				if (!this.#newValues.includes(value)) this.#newValues.push(value);
			},
			send: (to, message) => out.sendAll(to, { kind: "decision", message, values: this.#valuesIn(message) }),
			fault: (fault) => out.fault(fault),
		};
	}

	/** What the values that a message is about stand for. */
	#valuesIn({ statements, certificates }: DecisionMessage): SumValue[] {
		const named = [...statements.map(({ statement }) => statement), ...certificates.map((c) => c.statement)];
		const keys = new Set(named.flatMap((one) => ("value" in one ? [toHex(one.value)] : [])));
		return [...keys]
			.flatMap((key) => this.#values.get(key) ?? this.#received.get(key) ?? [])
			.slice(0, MAX_VALUES);
	}

	#isOver(elapsedMs: number, factor: number): boolean {
		const { suspicionMs, stallMs } = this.#timing;
		const sinceMs = this.#nowMs - elapsedMs;
		const stalled = this.#nowMs - Math.max(sinceMs, this.#progressMs) > stallMs * factor;
		if (this.#decision.leads && !this.#candidates.isMute(this.iteration)) return stalled;
		// More patience gives a slow leader more time; one without a link makes no use of it.
		const patience = this.#alive.has(this.leader) ? factor : 1;
		return stalled || this.#nowMs - Math.max(sinceMs, this.#heardMs) > suspicionMs * patience;
	}
}
