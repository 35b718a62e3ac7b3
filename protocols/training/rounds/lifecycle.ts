/**
 * The round lifecycle: start the round after the head, drive its sum, record the result as the new head, and certify
 * that result when the next round's decision names it.
 */

import { PAIR } from "#crypto/aggregation/limits.ts";
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { blobName } from "#crypto/primitives/blobName.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import {
	findShortfall,
	type SecureSum,
	type SumEffects,
	type SumOutput,
	type SumValue,
} from "../../aggregation/index.ts";
import { type CertifiedResult, proofOf } from "../certified.ts";
import { type Checkpoint, checkpointAfter } from "../checkpoint.ts";
import type { CheckpointChain } from "../checkpointChain.ts";
import type { Collector, TrainingJobOptions } from "../contract.ts";
import type { JobState } from "../jobState.ts";
import type { Membership } from "../membership.ts";
import type { TrainingMessage } from "../messages.ts";
import { ASK_MS, type CatchUp } from "../recovery/catchUp.ts";
import { type RoundResult, resultHash } from "../result.ts";
import type { ResultComparison } from "../resultComparison.ts";
import { encodeWriteAhead, type TrainingWriteAhead } from "../writeAhead.ts";
import type { Consent } from "./consent.ts";
import { EarlyMessages } from "./earlyMessages.ts";
import type { OpenRounds, Round } from "./openRounds.ts";
import { Outcomes } from "./outcomes.ts";
import { OwnInput } from "./ownInput.ts";

/** By default, a decided sum counts as lost after this many phase timeouts, and no earlier than the minimum. */
const VOID_AFTER_PHASES = 20;
const MIN_VOID_AFTER_MS = 600_000;
/** A participant counts as absent after this share of that time without a message, if it has missed this many polls. */
const SILENT_SHARE = 0.25;
const MISSED_POLLS = 3;

type SumMessage = Extract<TrainingMessage, { kind: "sum" }>;

interface LifecycleParts {
	readonly membership: Membership;
	readonly chain: CheckpointChain;
	readonly rounds: OpenRounds;
	readonly consent: Consent;
	readonly catchUp: Pick<CatchUp, "sendStatus" | "prove" | "proofOf">;
	readonly comparison: ResultComparison;
	/** The rounds whose sums this node had given up before it restarted. */
	readonly closed: ReadonlySet<number>;
}

export class RoundLifecycle {
	readonly input: OwnInput;
	readonly outcomes: Outcomes;
	readonly #options: TrainingJobOptions;
	readonly #parts: LifecycleParts;
	readonly #early = new EarlyMessages();
	/** When the time until a sum is lost was last counted. */
	#checkedMs = -Infinity;

	constructor(options: TrainingJobOptions, parts: LifecycleParts) {
		this.#options = options;
		this.#parts = parts;
		this.input = new OwnInput(options, parts.chain, parts.rounds, (...step) => this.#relay(...step));
		this.outcomes = new Outcomes(options, parts.chain, (...result) => this.computed(...result));
	}

	/** Starts or resumes the job's rounds. */
	resume(out: Collector, nowMs: number): void {
		const { chain, membership } = this.#parts;
		// Other participants may still need this node to unmask the previous round's sum.
		if (chain.head !== chain.certified && membership.includesSelf(chain.certified.generation))
			this.#open(out, chain.certified, nowMs);
		this.enter(out, nowMs);
	}

	/** Starts the round after the head, if this node participates in it. */
	enter(out: Collector, nowMs: number): void {
		const { chain, membership, rounds, consent } = this.#parts;
		const { round: number, generation, previous, excluded } = chain.head;
		if (!membership.includesSelf(generation) || number < chain.recorded) return;
		const round = rounds.get(number) ?? this.#open(out, chain.head, nowMs);
		if (!consent.allows(out, round.start, round.rules)) return;
		if (chain.hasInputs) {
			if (excluded.includes(this.#options.self.peer)) {
				const reason =
					"this organization is excluded because it provably violated the protocol in an earlier round";
				out.output({ kind: "withdrawn", round: number, code: "training.excluded", reason });
			}
			this.input.begin(out, round, nowMs);
		}
		// A fast session asks for the input at once, so the input must have begun.
		this.#relay(out, number, round.sum.startFrom(previous, nowMs), nowMs);
		if (chain.hasInputs) this.input.train(out, round);
		for (const { from, message, blob } of this.#early.take(number))
			this.deliver(out, from, message, nowMs, blob);
	}

	#open(out: Collector, start: Checkpoint, nowMs: number): Round {
		const { chain, rounds, closed } = this.#parts;
		const round = rounds.add(start, nowMs);
		const { sum } = round;
		if (closed.has(start.round)) sum.close();
		this.#relay(out, start.round, sum.start(nowMs), nowMs);
		if (start !== chain.head) this.#relay(out, start.round, sum.startFrom(start.previous, nowMs), nowMs);
		return round;
	}

	/** Routes a message to its round's sum. If that round is not open, buffers it or compares positions with the sender. */
	deliver(out: Collector, from: PeerId, message: SumMessage, nowMs: number, blob?: Uint8Array): void {
		const { chain, membership, rounds, catchUp } = this.#parts;
		const { round: number } = message;
		const round = rounds.get(number);
		for (const { generation } of valuesIn(message.message)) membership.noteGeneration(from, generation);
		if (round?.rules.electorate.members.includes(from)) {
			this.#relay(out, number, round.sum.receive(from, message.message, nowMs, blob), nowMs);
			return;
		}
		const isKept =
			number === chain.head.round + 1 && this.#early.keep({ from, message, blob }, membership.latest);
		if (!isKept) catchUp.sendStatus(out, from, number > chain.head.round);
	}

	connectivity(out: Collector, peer: PeerId, connected: boolean, nowMs: number): void {
		for (const [number, { sum, rules }] of this.#parts.rounds.entries())
			if (rules.electorate.members.includes(peer))
				this.#relay(out, number, sum.connectivity(peer, connected, nowMs), nowMs);
	}

	/** Steps a round's sum, if that round is still open. */
	stepSum(out: Collector, number: number, step: (sum: SecureSum) => SumEffects, nowMs: number): void {
		const round = this.#parts.rounds.get(number);
		if (round !== undefined) this.#relay(out, number, step(round.sum), nowMs);
	}

	/** Translates the effects of a sum into the job's. Write-ahead records come first. */
	#relay(out: Collector, number: number, effects: SumEffects, nowMs: number): void {
		for (const { record, held } of effects.persist ?? []) {
			const secrets = held && blobName(held);
			const entry = { kind: "sum" as const, round: number, record };
			out.persist(encodeWriteAhead(secrets === undefined ? entry : { ...entry, secrets }, held));
		}
		for (const { to, message, blob } of effects.send ?? [])
			out.send(to, { kind: "sum", round: number, message }, blob);
		for (const { id, afterMs } of effects.setTimer ?? []) out.timer(`sum/${number}/${id}`, afterMs);
		for (const { id, task } of effects.work ?? [])
			out.work(`sum/${this.#parts.rounds.nameOf(number)}/${id}`, { kind: "aggregate", task });
		for (const fault of effects.faults ?? []) out.fault(fault);
		for (const output of effects.output ?? []) this.#onSumOutput(out, number, output, nowMs);
		this.#reportCoordinator(out, number);
	}

	#onSumOutput(out: Collector, number: number, output: SumOutput, nowMs: number): void {
		const round = this.#parts.rounds.get(number);
		if (round === undefined) return;
		const isCurrent = number === this.#parts.chain.head.round;
		switch (output.kind) {
			case "phase":
				out.output({ kind: "stage", round: number, attempt: output.iteration, stage: output.phase });
				return;
			case "skipped":
				out.output({ kind: "retry", round: number, attempt: output.iteration, reason: output.reason });
				if (isCurrent) this.input.skipped(out);
				return;
			case "input_wanted":
				if (isCurrent) this.input.wanted(out, output, nowMs);
				return;
			case "decided":
				round.decidedMs = nowMs;
				// An earlier decision that was read back after a restart adds nothing.
				if (!isCurrent) return;
				this.#certify(out, output.value.from, proofOf(output.value, output.certificate));
				this.outcomes.decided(out, round, output, nowMs);
				return;
			case "released":
				this.outcomes.released(out, round, output, nowMs);
				return;
			case "spoiled":
				this.outcomes.spoiled(out, round, output.offender, nowMs);
		}
	}

	/** A leader that only stands by to finish its predecessor's sum is not reported, unless it does finish it. */
	#reportCoordinator(out: Collector, number: number): void {
		const round = this.#parts.rounds.get(number);
		if (round === undefined || number !== this.#parts.chain.head.round) return;
		const { sum } = round;
		if (sum.leader === round.leader || (!sum.isFree && sum.certificate === undefined)) return;
		round.leader = sum.leader;
		const { iteration, opened = iteration } = sum;
		const inherited = opened < iteration && ({ hasInherited: true } as const);
		out.output({ kind: "coordinator", round: number, iteration, coordinator: round.leader, ...inherited });
	}

	/** Continues from a result that this node computed. The next round's decision certifies it. */
	computed(out: Collector, content: RoundResult, state: JobState, nowMs: number): void {
		const next = checkpointAfter(content, state);
		this.#parts.comparison.noteComputed(out, content);
		if (this.#parts.chain.accepts(next)) this.advance(out, { kind: "computed", content }, next, nowMs);
	}

	/**
	 * Follows the partner of a pair that has voided the last round, because no third member can vouch for either result.
	 * A cheating partner gains nothing: it can void any round by withholding its shares.
	 * @param hash of the result that the partner continues from
	 */
	concede(out: Collector, partner: PeerId, hash: Uint8Array, nowMs: number): void {
		const { chain, rounds } = this.#parts;
		const round = rounds.get(chain.head.round - 1);
		if (round === undefined || chain.round > round.start.round || !chain.isReleased(round.start.round))
			return;

		// A partner that has asked for an input from this result has it, and would get a second one.
		if (chain.hasInputs && this.input.mayHaveLeft) return;

		const { members } = round.rules.electorate;
		if (members.length === PAIR && members.includes(partner)) this.outcomes.conceded(out, round, hash, nowMs);
	}

	/** Persists a result with its state, makes it the head, and starts the next round. */
	advance(out: Collector, record: TrainingWriteAhead, next: Checkpoint, nowMs: number): void {
		const { chain, rounds, comparison } = this.#parts;
		const before = chain.head.last;
		const head = chain.offloaded(next);
		const step = encodeWriteAhead(record, next.state instanceof Uint8Array ? next.state : undefined);
		out.persist({ ...step, isBlobSpent: head !== next });
		// A round's rules derive from its starting checkpoint, so the round is rebuilt when that is replaced.
		if (chain.head.round === head.round) rounds.suspend(head.round);
		chain.advance(head);
		comparison.noteHead(out, before);
		rounds.dropBefore(out, head.round - 1);
		this.certifyIfProven(out, record.kind === "certified");
		if (!chain.done) this.enter(out, nowMs);
	}

	/**
	 * Certifies the head if its proof has already arrived.
	 * @param isWritten whether the journal has that proof. A restart must not undo a round that was reported and settled
	 */
	certifyIfProven(out: Collector, isWritten = false): void {
		const { chain, catchUp } = this.#parts;
		const { previous, last: content, round } = chain.head;
		const proof = catchUp.proofOf(previous);
		if (proof === undefined) return;
		if (!isWritten && content !== undefined && chain.certified.round < round)
			out.persist(encodeWriteAhead({ kind: "certified", result: { content, proof } }));
		this.#certify(out, previous, proof);
	}

	/** @param hash of the result that the current round's decision starts from */
	#certify(out: Collector, hash: Uint8Array, proof: CertifiedResult["proof"]): void {
		const { chain, membership, rounds, catchUp, comparison } = this.#parts;
		const { head } = chain;
		const { last, previous } = head;
		if (!equalBytes(previous, hash)) {
			// This node continued from a different result, so it must fetch the certified one.
			catchUp.prove({ round: head.round, hash, proof });
			return;
		}
		if (last === undefined || chain.certified.round >= head.round) return;
		const { impliedResult } = chain;
		if (impliedResult !== undefined) this.#report(out, impliedResult);
		chain.certifyHead(proof);
		comparison.noteCertified(out);
		if (head.round <= chain.recorded) out.output({ kind: "recovered", content: last });
		else this.#report(out, last);
		if (!chain.done) return;
		rounds.discardSecrets(out, rounds.numbers);
		out.output({ kind: "done", rounds: chain.round });
		for (const peer of membership.others) catchUp.sendStatus(out, peer, false);
	}

	#report(out: Collector, content: RoundResult): void {
		const { chain, rounds } = this.#parts;
		const { attempt, survivors, outcome } = content;
		const round = rounds.get(content.round);
		out.output({
			kind: "round",
			content,
			resultHash: resultHash(content),
			generation: round?.start.generation ?? chain.head.generation,
			opened: rounds.openedIn(content),
			...(outcome === "released" && round?.released?.isFast && { isFast: true }),
			...(round?.rules.narrow && { narrow: round.rules.narrow }),
			isVerified: rounds.decidedIn(content.round) !== undefined,
			invited:
				round !== undefined && outcome === "released" ? round.rules.askedIn(attempt, survivors) : survivors,
		});
	}

	/** Handles a current round that has stalled, after its decision or before it. */
	checkDeadlines(out: Collector, nowMs: number): void {
		this.input.retryIfAwaited(out, nowMs);
		this.#voidIfLost(out, nowMs);
		this.#askConsentIfStalled(out, nowMs);
	}

	#voidIfLost(out: Collector, nowMs: number): void {
		const { chain, membership, rounds } = this.#parts;
		const round = rounds.get(chain.head.round);
		const checkedMs = this.#checkedMs;
		this.#checkedMs = nowMs;
		if (round?.decidedMs === undefined || round.released !== undefined || chain.done) return;

		// A participant stays connected while the job is paused, queued or failed there, but it answers no poll.
		const pollsMs = MISSED_POLLS * ASK_MS * membership.others.length;
		const away = membership.listAbsent(nowMs - Math.max(SILENT_SHARE * this.#voidAfterMs, pollsMs));
		// A fixed set has to wait for a missing participant anyway, and its shares may still unmask the sum.
		if (this.#options.fixedSet && away.length > 0) round.decidedMs = nowMs;
		// So does a node without a quorum. Its void result would only make the returning members discard a paid sum.
		else if (findShortfall({ ...round.rules.terms, minimumSurvivors: 0 }, away) !== undefined)
			round.decidedMs += nowMs - Math.max(checkedMs, round.decidedMs);
		if (!chain.hasInputs) return;
		const waitedMs = nowMs - round.decidedMs;
		if (waitedMs >= this.#voidAfterMs) this.outcomes.lost(out, round, nowMs);
		else if (waitedMs >= this.#voidAfterMs / 2) this.outcomes.late(out, round);
	}

	#askConsentIfStalled(out: Collector, nowMs: number): void {
		const { chain, membership, rounds, consent } = this.#parts;
		const round = rounds.get(chain.head.round);
		if (consent.isAwaited || chain.done || round === undefined || round.decidedMs !== undefined) return;
		if (nowMs - round.openedMs < this.#voidAfterMs) return;
		consent.askIfMissing(out, chain.head.round, round.rules, membership.connected);
	}

	get #voidAfterMs(): number {
		const { voidAfterMs, phaseTimeoutMs } = this.#options;
		return voidAfterMs ?? Math.max(MIN_VOID_AFTER_MS, VOID_AFTER_PHASES * phaseTimeoutMs);
	}
}

/** Returns the values that a message's statements refer to. */
function valuesIn(message: SumMessage["message"]): readonly SumValue[] {
	if (message.kind === "fast") return message.decision?.values ?? [];
	return message.kind === "decision" ? message.values : [];
}
