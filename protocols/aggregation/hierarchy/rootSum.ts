/**
 * Takes a member from its cohort's sum to the round's root, which is decided by quorums of more than half of
 * the cohorts. A certified conviction can be decided in place of a root.
 */
import { equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import { packRing } from "#crypto/masking/ringPacking.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { Effects, PeerId } from "../../contract.ts";
import { type Certificate, quorumOfMostCohorts } from "../../decision/index.ts";
import { EffectCollector } from "../../effects.ts";
import {
	type AggregationTask,
	type RoundMessage,
	SumDecision,
	type SumOutput,
	type SumRecord,
	type SumValue,
	type SumWriteAhead,
} from "../index.ts";
import type { AssignedCohort, TreeSumOptions } from "../sum/treeProtocol.ts";
import { cohortIn } from "./cohortAssignment.ts";
import { decodeTreeMessage, encodeTreeMessage } from "./messages.ts";
import { TreeMember } from "./tree.ts";
import type { TreeEffects } from "./treeConfig.ts";

const TICK_TIMER = "tick";
const TICK_MS = 250;
const CONVICTION_REPEAT_MS = 3000;
const TREE = "tree/";
/** The combiner waits this many phase timeouts for cohorts that are late, or do not check its root. */
const COMBINE_PHASES = 2;
/** The number of combiner timeouts without progress after which the next member speaks too. */
const SPEAKER_TIMEOUTS = 3;

export interface RootSumOptions extends Omit<TreeSumOptions, "rules" | "excluded" | "held"> {
	readonly length: number;
	readonly modulusBits: number;
	readonly phaseTimeoutMs: number;
}

/** The sum of this member's cohort, which it has verified. */
export interface OwnSum {
	readonly sum: Uint32Array;
	readonly survivors: readonly PeerId[];
	readonly beacon: Uint8Array;
	/** The iteration that decided the sum. Its leader is the cohort's speaker. */
	readonly iteration: number;
}

type RootMessage = Exclude<RoundMessage, { kind: "cohort" }>;
export type RootEffects = Effects<RootMessage, AggregationTask, SumOutput, SumWriteAhead>;
type Collector = EffectCollector<RootMessage, AggregationTask, SumOutput, SumWriteAhead>;

export class RootSum {
	readonly #options: RootSumOptions;
	readonly #cohort: AssignedCohort;
	readonly #decision: SumDecision;
	readonly #member: TreeMember;
	/** The first fully attested root, which this member proposes as combiner. */
	#attested: Uint8Array | undefined;
	#combiner: PeerId;
	#from: Uint8Array | undefined;
	/** The member that the decided value convicts, until the conviction is output. */
	#offender: PeerId | undefined;
	#nowMs = 0;
	#repeatedMs = 0;
	#summed: { readonly atMs: number; readonly iteration: number } | undefined;
	#announced = false;
	#released = false;

	/** @throws AlthingError `hierarchy.not_dealt` */
	constructor(options: RootSumOptions) {
		this.#options = options;
		const { self, cohorts, leaderOf, phaseTimeoutMs, cohortLeaderOf } = options;
		this.#cohort = cohortIn(cohorts, self.peer);
		this.#decision = new SumDecision(
			{ ...options, isQuorum: quorumOfMostCohorts(cohorts.map((one) => one.electorate)), isLast: false },
			{
				// The iteration determines the next round's first leader, so a combiner must not name a later one.
				holds: ({ iteration, proposalHash }) =>
					iteration <= this.iteration &&
					(this.#member.accepts(proposalHash) || this.#member.convictions.accepts(proposalHash)),
				offer: (iteration) => {
					// Prefer a conviction: a root that merely omits the spoiled cohort would let the offender spoil the
					// next round too.
					const proposalHash = this.#member.convictions.first ?? this.#attested;
					return proposalHash && { iteration, proposalHash };
				},
				canSum: () => true,
				isConfirmed: () => true,
				isMute: () => false,
			},
		);
		const speaker = cohortLeaderOf(this.#cohort.electorate, 0);
		this.#combiner = leaderOf(0);
		const combineTimeoutMs = COMBINE_PHASES * phaseTimeoutMs;
		this.#member = new TreeMember({ ...options, combineTimeoutMs }, speaker, this.#combiner);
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
		return sum && this.#member.rootOf(sum.proposalHash)?.survivors;
	}

	get records(): readonly SumRecord[] {
		return this.#decision.records;
	}

	start(nowMs: number): RootEffects {
		return this.#step(nowMs, (out) => {
			this.#decision.wake();
			out.timer(TICK_TIMER, TICK_MS);
		});
	}

	startFrom(from: Uint8Array, nowMs: number): RootEffects {
		this.#from = from;
		return this.#step(nowMs, () => this.#decision.startFrom(from));
	}

	receive(from: PeerId, message: RoundMessage, nowMs: number, blob?: Uint8Array): RootEffects {
		return this.#step(nowMs, (out) => {
			this.#decision.heard(from);
			if (message.kind === "session" || message.kind === "cohort" || message.kind === "fast") return;
			if (message.kind !== "tree") {
				this.#decision.receive(from, message, out);
				return;
			}
			const body = out.read(from, () => decodeTreeMessage(message.body));
			if (body !== undefined) this.#climb(out, this.#member.receive(from, body, blob));
		});
	}

	expired(timerId: string, nowMs: number): RootEffects {
		return this.#step(nowMs, (out) => {
			if (timerId.startsWith(TREE)) {
				this.#climb(out, this.#member.expired(timerId.slice(TREE.length)));
				return;
			}
			out.timer(TICK_TIMER, TICK_MS);
			this.#decision.tick(out);
			this.#followSpeaker(out);
			this.#repeatConvictions(out);
		});
	}

	connectivity(peer: PeerId, connected: boolean, nowMs: number): RootEffects {
		return this.#step(nowMs, () => this.#decision.connectivity(peer, connected));
	}

	/** Records progress in the cohort's sum, which resets the combiner's stall timer. */
	progressed(): void {
		this.#decision.progressed();
	}

	provideSum({ sum, survivors, beacon, iteration }: OwnSum, nowMs: number): RootEffects {
		return this.#step(nowMs, (out) => {
			this.#decision.progressed();
			this.#summed = { atMs: nowMs, iteration };
			this.#climb(
				out,
				this.#member.addSpeaker(this.#options.cohortLeaderOf(this.#cohort.electorate, iteration)),
			);
			const packed = packRing(sum, this.#options.modulusBits);
			this.#climb(out, this.#member.provideSum({ packed, survivors, beacon }));
		});
	}

	/** Reports that the cohort has no sum. This member has verified the proof that `offender` spoiled it. */
	spoiled(offender: PeerId, nowMs: number): RootEffects {
		return this.#step(nowMs, (out) => this.#climb(out, this.#member.spoiled(offender)));
	}

	#repeatConvictions(out: Collector): void {
		if (this.certificate !== undefined || this.#nowMs - this.#repeatedMs < CONVICTION_REPEAT_MS) return;
		this.#repeatedMs = this.#nowMs;
		this.#climb(out, this.#member.repeatConvictions());
	}

	#climb(out: Collector, effects: TreeEffects): void {
		for (const { to, message, blob } of effects.send ?? [])
			out.send(to, { kind: "tree", body: encodeTreeMessage(message) }, blob);
		for (const { id, afterMs } of effects.setTimer ?? []) out.timer(TREE + id, afterMs);
		for (const fault of effects.faults ?? []) out.fault(fault);
		for (const root of effects.output ?? []) {
			this.#attested ??= root;
			this.#decision.progressed();
			for (let iteration = 0; iteration <= this.iteration; iteration++)
				this.#decision.learn(this.#decision.valueOf({ iteration, proposalHash: root }));
		}
	}

	/** The cohort's speaker: the leader of its sum or, without progress, the next connected member. */
	#followSpeaker(out: Collector): void {
		if (this.#summed === undefined || this.certificate !== undefined) return;
		const { electorate } = this.#cohort;
		const { atMs, iteration } = this.#summed;
		const patienceMs = SPEAKER_TIMEOUTS * COMBINE_PHASES * this.#options.phaseTimeoutMs;
		const turn = Math.floor((this.#nowMs - atMs) / patienceMs);
		const line = electorate.members.map((_, i) => this.#options.cohortLeaderOf(electorate, iteration + i));
		const there = line.filter((peer) => this.#decision.alive.has(peer));
		const speaker = there[turn % there.length];
		if (speaker !== undefined) this.#climb(out, this.#member.addSpeaker(speaker));
	}

	/** Outputs the decision, then its root or its conviction. */
	#announce(out: Collector): void {
		const { certificate, value } = this.#decision;
		if (certificate === undefined || value === undefined) return;
		if (!this.#announced) {
			this.#announced = true;
			this.#member.end();
			out.output({ kind: "decided", value, certificate });
			this.#offender = value.sum && this.#member.convictions.offenderOf(value.sum.proposalHash);
		}
		if (this.#offender !== undefined && this.#from !== undefined && equalBytes(value.from, this.#from)) {
			out.output({ kind: "spoiled", offender: this.#offender });
			this.#offender = undefined;
		}
		const root = value.sum && this.#member.rootOf(value.sum.proposalHash);
		if (root === undefined || this.#released) return;
		this.#released = true;
		const { sum, survivors, included } = root;
		const beacons = included.map(({ cohort, beacon }) => `${cohort} ${toHex(beacon)}`).join();
		const beacon = hashFields("althing/hierarchy/3/beacon", beacons);
		// Derive the proposer from the value, because members may hold certificates of different iterations for
		// the same value.
		const proposer = this.#options.leaderOf(value.sum?.iteration ?? 0);
		out.output({ kind: "released", sum, survivors, beacon, proposer, iteration: 0 });
	}

	#step(nowMs: number, run: (out: Collector) => void): RootEffects {
		this.#nowMs = nowMs;
		this.#decision.at(nowMs);
		const out: Collector = new EffectCollector();
		run(out);
		this.#decision.advance(out);
		if (this.leader !== this.#combiner) {
			this.#combiner = this.leader;
			if (this.certificate === undefined) this.#climb(out, this.#member.combinerChanged(this.#combiner));
		}
		this.#announce(out);
		this.#decision.flush(out);
		return out.effects();
	}
}
