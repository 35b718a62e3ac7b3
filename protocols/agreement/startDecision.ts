/** Runs BFT consensus on one generation of a job's start, and maps the decided hash to the start itself. */

import { equalBytes, toHex } from "../../crypto/encoding/cbor.ts";
import type { PeerId, SigningKey } from "../../crypto/primitives/identity.ts";
import { Decision, type DecisionMessage, type DecisionSink, Pace, restoredState } from "../decision/index.ts";
import type { EffectCollector } from "../effects.ts";
import { encodeMembers } from "../memberSet.ts";
import {
	type AgreementMessage,
	type CertifiedStart,
	type JobStart,
	type StartOutline,
	startHash,
} from "./messages.ts";
import { isValidStart, leadersOf, type StartRules, startSlot } from "./validity.ts";
import { type AgreementWriteAhead, encodeWriteAhead } from "./writeAhead.ts";

type DecisionWriteAhead = Extract<AgreementWriteAhead, { kind: "decision" }>;
type Collector = Pick<
	EffectCollector<AgreementMessage, never, never, Uint8Array>,
	"persist" | "sendAll" | "fault"
>;

export interface StartDecisionOptions {
	readonly self: SigningKey;
	readonly rules: StartRules;
	readonly generation: number;
	/** The start of the previous generation. Undefined for the first. */
	readonly before: JobStart | undefined;
	/** Identifies the key that provides the job's beacon, or returns undefined if none is known. */
	readonly beaconKey?: (() => Uint8Array | undefined) | undefined;
	/** Whether a start leaves out a member that it must wait for. */
	readonly omitsAwaited: (start: JobStart) => boolean;
	/** Whether proposals travel as outlines. */
	readonly isLarge?: boolean | undefined;
	/** How long the first leader may take. */
	readonly patienceMs: number;
	/** Timeouts are suspended without a reachable quorum, because no leader could make progress. */
	readonly reachesQuorum: () => boolean;
	/** This instance's write-ahead records, in order. */
	readonly writeAheads: readonly DecisionWriteAhead[];
}

/** How long a leader that inherits a notarized start waits for its decision, which is usually on its way. */
const PAUSE_MS = 1000;

export class StartDecision {
	readonly #options: StartDecisionOptions;
	readonly #decision: Decision;
	readonly #pace: Pace;
	/** Valid starts by hex of their hash. */
	readonly #contents = new Map<string, JobStart>();
	/** The hashes of the starts that are already in the journal. */
	readonly #written = new Set<string>();
	#offer: JobStart | undefined;

	constructor(options: StartDecisionOptions) {
		this.#options = options;
		const { self, rules, generation, writeAheads, patienceMs } = options;
		for (const { start } of writeAheads) if (start !== undefined) this.#written.add(this.#hold(start));
		const slot = startSlot(rules.proposal, generation);
		const leaders = leadersOf(rules.proposal, rules.electorate.members);
		this.#decision = new Decision(
			{
				self,
				slot,
				electorate: rules.electorate,
				leaderOf: (iteration) => leaders[(generation + iteration) % leaders.length] as PeerId,
				isAcceptable: (value) => this.#isAcceptable(toHex(value)),
				offer: () => {
					const start = this.#offer;
					if (start === undefined) return undefined;
					this.#hold(start);
					return startHash(start);
				},
			},
			restoredState(
				self,
				slot,
				writeAheads.map(({ kept }) => kept),
			),
		);
		this.#pace = new Pace({
			pauseMs: PAUSE_MS,
			isOver: (elapsedMs, factor) => options.reachesQuorum() && elapsedMs > patienceMs * factor,
		});
	}

	/** Whether voting is known to have begun. Consensus then continues without waiting for responses. */
	get isUnderWay(): boolean {
		return this.#decision.hasVoted || this.#decision.iteration > 0;
	}

	get leader(): PeerId {
		return this.#decision.leader;
	}

	/** Whether this member leads, and may propose a start of its own. */
	get wantsProposal(): boolean {
		return this.#decision.leads && this.#decision.isFree && !this.#decision.hasVoted;
	}

	/** The decided start, once its content is known too. */
	get outcome(): CertifiedStart | undefined {
		const { value, certificate } = this.#decision;
		const start = value && this.#contents.get(toHex(value));
		if (certificate === undefined || start === undefined) return undefined;
		return { generation: this.#options.generation, start, certificate };
	}

	/** Whether a value is proposed or decided whose start this member does not have. */
	get lacksContent(): boolean {
		const { proposed, value } = this.#decision;
		return [...proposed, value].some((one) => one !== undefined && !this.#contents.has(toHex(one)));
	}

	/** Sets the start that this member proposes when it leads. */
	propose(start: JobStart, out: Collector): void {
		this.#offer = start;
		this.#decision.reconsider(this.#sink(out));
	}

	/** @param start the content of the proposed value, according to the sender */
	receive(from: PeerId, message: DecisionMessage, start: JobStart | undefined, out: Collector): void {
		this.#decision.receive(from, message, this.#sink(out));
		if (start !== undefined) this.learn(from, start, out);
	}

	/** Call about four times a second while there is something to decide. */
	tick(out: Collector, nowMs: number): void {
		// This member may have learned the key that a start names, or a refusal, in the meantime.
		this.#decision.reconsider(this.#sink(out));
		if (this.#isOwnStartOutdated) this.#decision.skip(this.#sink(out));
		this.#pace.tick(this.#decision, this.#sink(out), nowMs);
	}

	/** Sends the state of the instance to a member that has connected. */
	introduce(peer: PeerId, out: Collector): void {
		this.#decision.repeat(this.#sink(out), [peer]);
	}

	/** Like {@link introduce}, but never with an outline. */
	show(peer: PeerId, out: Collector): void {
		this.#decision.repeat(this.#sink(out, false), [peer]);
	}

	#outlineOf({ participants, beaconKey }: JobStart): StartOutline {
		const peers = participants.map(({ response }) => response.peer);
		return { participants: encodeMembers(this.#options.rules.electorate.members, peers), beaconKey };
	}

	#hold(start: JobStart): string {
		const value = toHex(startHash(start));
		this.#contents.set(value, start);
		return value;
	}

	#isAcceptable(value: string): boolean {
		const start = this.#contents.get(value);
		return start !== undefined && this.#hasRightKey(start) && !this.#options.omitsAwaited(start);
	}

	/** Without the key, a leader could drop participants until the nonce hash suits it. */
	#hasRightKey({ beaconKey }: JobStart): boolean {
		const { generation, beaconKey: known } = this.#options;
		const expected = generation === 0 ? known?.() : undefined;
		if (beaconKey === undefined || expected === undefined) return beaconKey === expected;
		return equalBytes(beaconKey, expected);
	}

	/**
	 * Whether this member, as leader, proposed a start before it knew the key. Members that know the key will
	 * not vote for it.
	 */
	get #isOwnStartOutdated(): boolean {
		const { leads, isFree, proposed } = this.#decision;
		return leads && isFree && proposed.some((value) => !this.#isAcceptable(toHex(value)));
	}

	/**
	 * Only keeps starts that a leader proposed or a quorum voted for, so other members cannot exhaust memory.
	 */
	learn(from: PeerId, start: JobStart, out: Collector): void {
		const { rules, generation, before } = this.#options;
		const value = startHash(start);
		if (this.#contents.has(toHex(value))) return;
		const { proposed, notarized, value: decided } = this.#decision;
		if (![...proposed, notarized, decided].some((one) => one && equalBytes(one, value))) return;
		if (!isValidStart(rules, start, generation, before)) {
			out.fault({
				peer: from,
				code: "agreement.bad_start",
				message: `${from} proposed an invalid start for job ${start.jobId}`,
				proof: false,
			});
			return;
		}
		this.#hold(start);
		this.#decision.reconsider(this.#sink(out));
	}

	#sink(out: Collector, outlines = this.#options.isLarge): DecisionSink {
		const { generation } = this.#options;
		return {
			persist: (kept) => {
				// The decision itself is written with its content, when the job starts.
				if ("certificate" in kept && kept.certificate.statement.kind === "final") return;
				const value =
					"statement" in kept && kept.statement.kind === "vote" ? toHex(kept.statement.value) : undefined;
				const start = value === undefined || this.#written.has(value) ? undefined : this.#contents.get(value);
				if (value !== undefined && start !== undefined) this.#written.add(value);
				out.persist(encodeWriteAhead({ kind: "decision", generation, kept, start }));
			},
			send: (to, message, proposed) => {
				const start = proposed && this.#contents.get(toHex(proposed));
				const content = start && outlines ? { outline: this.#outlineOf(start) } : { start };
				out.sendAll(to, { kind: "decision", generation, message, ...content });
			},
			fault: (fault) => out.fault(fault),
		};
	}
}
