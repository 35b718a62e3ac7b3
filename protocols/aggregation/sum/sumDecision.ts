/**
 * BFT consensus on a round's sum and on the state that it starts from: voting, leader timeouts and
 * write-ahead records. The caller produces the candidate sums.
 */
import { equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import type { SigningKey } from "#crypto/primitives/identity.ts";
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
import { mayRevealSeed } from "../fast/rules.ts";
import { type BeaconKeyOptions, expectedKey, isAcceptableKey, lacksKeyHolders } from "./beaconKey.ts";
import type { SumMessage, SumRecord } from "./sumMessages.ts";
import { isWellFormed, type SumValue, valueHash } from "./sumValue.ts";

/** The timeouts for replacing a leader, in milliseconds. */
export interface LeaderTiming {
	/** The interval between the leader's heartbeats. */
	readonly heartbeatMs: number;
	/** How long the leader may be silent before a member suspects it. */
	readonly suspicionMs: number;
	/** How much longer a leader may be silent while its link is up. */
	readonly busyMs?: number | undefined;
	/** A live leader that makes no progress for this long is suspected too. */
	readonly stallMs: number;
}

export const DEFAULT_TIMING: LeaderTiming = { heartbeatMs: 1000, suspicionMs: 3000, stallMs: 60_000 };

const MAX_BACKOFF = 8;

/**
 * Returns the factor by which an iteration's phase timeout is lengthened. It doubles with each failed iteration,
 * because the cause may be a network on which no reply arrives in time (RND-10).
 */
export function computeBackoff(iteration: number): number {
	return Math.min(MAX_BACKOFF, 2 ** iteration);
}

/** The time that a leader waits for an inherited notarized value to be decided. */
const PAUSE_MS = 1000;
/** The maximum number of values whose contents are sent in one message. */
const MAX_VALUES = 8;

export type NamedSum = NonNullable<SumValue["sum"]>;

/** The caller's knowledge of the candidate sums. */
export interface Candidates {
	/** Whether this member accepts a sum and has all its data. */
	holds(sum: NamedSum): boolean;
	/** The sum that this member proposes as leader of a free iteration. */
	offer(iteration: number): NamedSum | undefined;
	/**
	 * Whether this member's proposal passed its checks. Voting must wait for this, because any later leader
	 * could complete the certificate.
	 */
	isConfirmed(sum: NamedSum): boolean;
	/** Whether enough members are connected for a sum, regardless of the leader. */
	canSum(iteration: number): boolean;
	/** Whether this member, as leader, can only repeat itself, so that others need not wait for it. */
	isMute(iteration: number): boolean;
	/** The members of a fast session in this iteration, which send their statements to one another. */
	exchangedAmong?(iteration: number): readonly PeerId[] | undefined;
}

/**
 * Members join between steps. A decision can name the generation of members that runs the following steps.
 */
export interface Generations {
	/** The generation that decides this step. */
	readonly present: number;
	/** Returns the latest generation that this member knows, along with all earlier ones. */
	readonly latest: () => number;
}

export interface SumDecisionOptions extends BeaconKeyOptions {
	readonly self: SigningKey;
	readonly slot: Slot;
	readonly leaderOf: (iteration: number) => PeerId;
	readonly timing?: LeaderTiming | undefined;
	/** The members connected at the start. */
	readonly linked?: Iterable<PeerId> | undefined;
	readonly records: readonly SumRecord[];
	/** Set in the last step, which only certifies the previous outcome. */
	readonly isLast: boolean;
	/**
	 * The maximum number of iterations that may collect inputs, if each reveals something about them. The step
	 * is then abandoned.
	 */
	readonly mostSessions?: number | undefined;
	/** Absent if membership is fixed. */
	readonly generations?: Generations | undefined;
}

/** A write-ahead record. `held` must be stored, encrypted, before it. */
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
	/** The values that this member holds, voted for or saw certified, by hex hash. */
	readonly #values = new Map<string, SumValue>();
	/** The values in the current message. Only proven ones are kept, which bounds memory. */
	#received: ReadonlyMap<string, SumValue> = new Map();
	/** The records to write in the current step. */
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
	/** How much longer the leader of iteration 0 may be silent. */
	#graceMs = 0;

	/** @throws AlthingError `decision.electorate` */
	constructor(options: SumDecisionOptions, candidates: Candidates) {
		this.#options = options;
		this.#candidates = candidates;
		this.#timing = options.timing ?? DEFAULT_TIMING;
		const { self, slot, electorate, leaderOf, records } = options;
		this.#records = [...records];
		for (const { values } of records)
			for (const value of values) this.#values.set(toHex(valueHash(value)), value);
		this.#isQuorum = quorumOfAll(electorate);
		this.#decision = new Decision(
			{
				self,
				slot,
				electorate,
				leaderOf,
				isAcceptable: (value) => this.#isAcceptable(value),
				offer: (iteration) => this.#offer(iteration),
				exchangedAmong: (iteration) => candidates.exchangedAmong?.(iteration),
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

	/** The current leader or, once the step is decided, the deciding leader. */
	get leader(): PeerId {
		const decided = this.#decision.certificate;
		return decided === undefined
			? this.#decision.leader
			: this.#options.leaderOf(decided.statement.iteration);
	}

	/** Whether all earlier iterations were skipped, so that the leader can start a new sum. */
	get isFree(): boolean {
		return this.#decision.certificate === undefined && this.#decision.isFree;
	}

	get certificate(): Certificate | undefined {
		return this.#decision.certificate;
	}

	/** The decided value, once it is known. */
	get value(): SumValue | undefined {
		const hash = this.#decision.value;
		return hash && this.#valueNamed(hash);
	}

	/** This member's write-ahead records for the slot, including those from before a restart. */
	get records(): readonly SumRecord[] {
		return this.#records;
	}

	get alive(): ReadonlySet<PeerId> {
		return this.#alive;
	}

	/**
	 * Whether this member should produce a sum: it leads, is not bound to a value, and is connected to a
	 * quorum.
	 */
	get isWanted(): boolean {
		const decision = this.#decision;
		if (this.#from === undefined || decision.certificate !== undefined) return false;
		if (this.#withoutSum(this.iteration) !== undefined || this.#lacksKeyHolders) return false;
		if (!decision.leads || !decision.isFree || decision.hasSkipped || !this.#isQuorum(this.#alive))
			return false;
		return decision.notarized === undefined || !this.#holds(this.#valueNamed(decision.notarized));
	}

	/** Whether contributions to an iteration can still be used. */
	isOpen(iteration: number): boolean {
		if (iteration !== this.iteration || this.#withoutSum(iteration) !== undefined) return false;
		return this.#decision.certificate === undefined && this.#decision.isFree;
	}

	/** The time of the current step. */
	get nowMs(): number {
		return this.#nowMs;
	}

	/** The time since this member entered its iteration. */
	get waitedMs(): number {
		return this.#nowMs - this.#enteredMs;
	}

	startFrom(from: Uint8Array): void {
		this.#from = from;
	}

	/** Returns the only acceptable value of an iteration that has no sum. */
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

	/** Returns the value for a sum that has the same starting point as this member. */
	valueOf(sum: NamedSum): SumValue {
		return { from: this.#from as Uint8Array, sum };
	}

	/** Records a value that this member can vouch for. */
	learn(value: SumValue): void {
		this.#values.set(toHex(valueHash(value)), value);
	}

	#valueNamed(hash: Uint8Array): SumValue | undefined {
		const key = toHex(hash);
		return this.#values.get(key) ?? this.#received.get(key);
	}

	/** Whether this member's statements let it reveal its self seed of a fast sum that it holds. */
	mayRevealSeed(isHeld: (sum: NamedSum) => boolean): boolean {
		const own = this.#decision.own(0);
		return [...this.#values].some(([key, { sum }]) =>
			mayRevealSeed(own, sum && isHeld(sum) ? key : undefined),
		);
	}

	/** Postpones the first heartbeat, for a step that usually ends before it is due. The leader gets that much longer. */
	postponeHeartbeat(): void {
		this.#beatMs = this.#nowMs;
		this.#graceMs = this.#timing.heartbeatMs;
	}

	/** Records progress, which resets the stall timer. */
	progressed(): void {
		this.#progressMs = this.#nowMs;
	}

	/** Moves the stall timer. */
	excuse(excusedMs: number): void {
		this.#progressMs = Math.min(this.#nowMs, this.#progressMs + excusedMs);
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
		// A certificate may have arrived without its value, and the leader's proposal may become acceptable
		// later.
		const { value: decided, notarized, proposed } = this.#decision;
		for (const hash of [decided, notarized, ...proposed]) {
			const value = hash && this.#received.get(toHex(hash));
			if (value !== undefined) this.learn(value);
		}
		this.#received = new Map();
	}

	/** Treats any message from the leader as a sign of life. */
	heard(from: PeerId): void {
		if (from === this.leader) this.#heardMs = this.#nowMs;
	}

	/** Exchanges certificates with a peer that is in a different iteration. */
	compare(peer: PeerId, iteration: number, out: Collector): void {
		const nothing = { statements: [], certificates: [] };
		if (iteration > this.iteration) {
			const message = { iteration: this.iteration, asks: true, ...nothing };
			out.send(peer, { kind: "decision", message, values: [] });
		} else this.#decision.receive(peer, { iteration, asks: true, ...nothing }, this.#sink(out));
	}

	/** Drives timeouts, retransmissions and heartbeats. Call about four times a second. */
	tick(out: Collector): void {
		const linked = this.#isQuorum(this.#alive) && !this.#isShort;
		// No leader can progress without enough members, so the timeout starts once they are connected.
		if (linked && !this.#linked) this.wake();
		this.#linked = linked;
		const isDue = this.#nowMs - this.#beatMs >= this.#timing.heartbeatMs;
		if (this.#decision.certificate === undefined) {
			if (linked) this.#pace.tick(this.#decision, this.#sink(out), this.#nowMs);
			if (!this.#decision.leads || !isDue) return;
			this.#beatMs = this.#nowMs;
			out.sendAll(this.#others, { kind: "heartbeat", iteration: this.iteration });
		} else if (this.value === undefined && isDue) {
			// The certificate arrived without its value.
			this.#beatMs = this.#nowMs;
			const others = this.#others;
			const peer = others[Math.floor(this.#nowMs / this.#timing.heartbeatMs) % others.length];
			const message = { iteration: 0, asks: true, statements: [], certificates: [] };
			if (peer !== undefined) out.send(peer, { kind: "decision", message, values: [] });
		}
	}

	/** Whether a sum is due but too few members are connected to compute it. */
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

	/** Skips the iteration that this member leads. */
	skip(out: Collector): void {
		this.#decision.skip(this.#sink(out));
	}

	/** Begins a step. */
	at(nowMs: number): void {
		this.#nowMs = nowMs;
	}

	/**
	 * Advances consensus as far as possible.
	 * @returns whether this member entered a later iteration
	 */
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

	/** Persists the step's votes and certificates. */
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

	/** Returns the values that a message refers to by hash. */
	#valuesIn({ statements, certificates }: DecisionMessage): SumValue[] {
		const named = [...statements.map(({ statement }) => statement), ...certificates.map((c) => c.statement)];
		const keys = new Set(named.flatMap((one) => ("value" in one ? [toHex(one.value)] : [])));
		return [...keys]
			.flatMap((key) => this.#values.get(key) ?? this.#received.get(key) ?? [])
			.slice(0, MAX_VALUES);
	}

	#isOver(elapsedMs: number, factor: number): boolean {
		const { suspicionMs, busyMs = 0, stallMs } = this.#timing;
		const sinceMs = this.#nowMs - elapsedMs;
		// A leader that gives up lengthens the next phases without any local timeout, and they must fit in the limit.
		const stallLimitMs = stallMs * Math.max(factor, computeBackoff(this.iteration));
		const stalled = this.#nowMs - Math.max(sinceMs, this.#progressMs) > stallLimitMs;
		if (this.#decision.leads && !this.#candidates.isMute(this.iteration)) return stalled;
		// Longer timeouts help a slow leader, but not a disconnected one.
		const graceMs = this.iteration === 0 ? this.#graceMs : 0;
		const limitMs = this.#alive.has(this.leader) ? (suspicionMs + busyMs) * factor + graceMs : suspicionMs;
		return stalled || this.#nowMs - Math.max(sinceMs, this.#heardMs) > limitMs;
	}
}
