/**
 * One participant's state machine over all rounds of a job. Queries and studies run on it as well as
 * training, because each is a chain of secure sums.
 *
 * In a round, the participant computes its contribution from the *global state* (for training, the model and
 * its optimizer), has it charged, and enters it into secure aggregation. One participant, the *coordinator*,
 * collects the masked contributions and leads the consensus on their sum. Every participant then unmasks the
 * decided sum and computes the next global state for itself.
 *
 * A round's decision names both its sum and the result that it started from, and so certifies the previous
 * round. After the last round, one more decision without a sum certifies the final result. The node therefore
 * works from a *head* that runs ahead of the last certified result (checkpointChain.ts). This method of
 * certification is the project's own, and has not been independently reviewed. The rules are in
 * docs/reference/protocol/rounds.md, and README.md has the threat model.
 *
 * The machine keeps these invariants:
 *
 * - A contribution enters secure aggregation only after its charge is durable.
 * - A round is reported and its charges are settled only once it is certified.
 * - After a restart, the job never resumes from a round before the last one that the journal proves.
 *
 * This class only routes each input to its collaborators, chiefly the round lifecycle (rounds/), the
 * membership (membership.ts) and recovery (recovery/).
 */
import type { ByteParts } from "../../crypto/encoding/byteParts.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { type AggregationTaskResult, lacksKeyHolders, type SumTerms } from "../aggregation/index.ts";
import type { Machine, PersistedStep } from "../contract.ts";
import { EffectCollector } from "../effects.ts";
import type { Wait } from "../wait.ts";
import type { CertifiedResult } from "./certified.ts";
import { restore } from "./checkpoint.ts";
import { CheckpointChain } from "./checkpointChain.ts";
import type {
	Collector,
	JobEffects,
	JobParticipants,
	TrainingJobOptions,
	TrainingOutput,
	TrainingTask,
	TrainingTaskResult,
} from "./contract.ts";
import { Deadlines } from "./deadlines.ts";
import { ResultSender } from "./delivery/sender.ts";
import { type Breakdown, breakdownAfter } from "./ending.ts";
import type { JobState } from "./jobState.ts";
import { Membership } from "./membership.ts";
import type { TrainingMessage } from "./messages.ts";
import { CatchUp } from "./recovery/catchUp.ts";
import { Recovery } from "./recovery/recovery.ts";
import type { RoundResult } from "./result.ts";
import { COMPARISON_TIMER, ResultComparison } from "./resultComparison.ts";
import { Consent } from "./rounds/consent.ts";
import { RoundLifecycle } from "./rounds/lifecycle.ts";
import { OpenRounds } from "./rounds/openRounds.ts";

/** The interval at which deadlines are checked and a node that is behind polls its peers. */
const TICK_MS = 250;

export class TrainingJob
	implements
		Machine<TrainingMessage, TrainingTask, TrainingTaskResult, TrainingOutput, PersistedStep<ByteParts>>
{
	readonly #options: TrainingJobOptions;
	readonly #membership: Membership;
	readonly #chain: CheckpointChain;
	readonly #consent: Consent;
	readonly #rounds: OpenRounds;
	readonly #catchUp: CatchUp;
	readonly #lifecycle: RoundLifecycle;
	readonly #recovery: Recovery;
	readonly #comparison: ResultComparison;
	/** Delivers the results to the job's recipient. Absent if the job has none. */
	readonly #sender: ResultSender | undefined;
	/** Extends deadlines while participants are busy. Absent if the deadlines are fixed. */
	readonly #deadlines: Deadlines | undefined;
	/** The last result that the journal proves, if the state after it was missing from disk at startup. */
	readonly #lost: CertifiedResult | undefined;

	/**
	 * Creates the machine, or rebuilds it from the write-ahead records in `options`.
	 * @throws AlthingError `training.bad_record` if a record cannot be read. An invalid configuration of secure
	 *   aggregation is reported only with the first round, as `aggregation.bad_configuration`.
	 */
	constructor(options: TrainingJobOptions) {
		const { self, federationId, jobId, hasNoise = true } = options;
		const { sums, closed, lost, lostHead, agreed, ...checkpoints } = restore(options);
		const membership = new Membership(options);
		const chain = new CheckpointChain(options, membership, { ...checkpoints, lost });
		const electorateOf = (generation = membership.count - 1) => membership.of(generation)?.electorate;
		const catchUp = new CatchUp(
			{
				federationId,
				jobId,
				self: self.peer,
				electorateOf,
				isFinishing: () => this.#deadlines?.isFinishing === true,
			},
			() => chain,
			lostHead,
		);
		const consent = new Consent(hasNoise, agreed);
		const rounds = new OpenRounds(options, membership, sums, (round) => consent.has(round));
		const comparison = new ResultComparison({ self: self.peer, membership, chain });
		this.#options = options;
		this.#comparison = comparison;
		this.#membership = membership;
		this.#chain = chain;
		this.#consent = consent;
		this.#rounds = rounds;
		this.#catchUp = catchUp;
		this.#lost = lost;
		this.#lifecycle = new RoundLifecycle(options, {
			membership,
			chain,
			rounds,
			consent,
			catchUp,
			comparison,
			closed,
		});
		this.#recovery = new Recovery({ membership, chain, catchUp, rounds: this.#lifecycle });
		const { recipient } = options;
		this.#sender =
			recipient === undefined ? undefined : new ResultSender(recipient, { membership, chain, catchUp });
		const { input } = this.#lifecycle;
		this.#deadlines =
			options.patience && new Deadlines(self.peer, options.patience, { membership, chain, rounds, input });
	}

	/** The first round that is not certified. Once the job is done, the number of rounds that it ran. */
	get round(): number {
		return this.#chain.round;
	}

	/** The round being aggregated. The previous one is applied, but may not be certified yet. */
	get roundInFlight(): number {
		return this.#chain.head.round;
	}

	/** Whether all rounds are certified and this node has the final state. */
	get done(): boolean {
		return this.#chain.done;
	}

	/** Why the job ended without a result, if it did. */
	get breakdown(): Breakdown | undefined {
		return breakdownAfter(this.#options, this.lastRound);
	}

	/** The global state (parameters and optimizer) after {@link lastRound}. */
	get state(): JobState {
		return this.#chain.certified.state;
	}

	/** The last certified round whose state this node has, if any. */
	get lastRound(): RoundResult | undefined {
		return this.#chain.certified.last;
	}

	/** The result that this node continues from, if no decision has certified it yet. */
	get uncertifiedResult(): RoundResult | undefined {
		const { head, round } = this.#chain;
		return head.round > round ? head.last : undefined;
	}

	/**
	 * The round before the one in flight, with the attempt that included this node's input. It may not be
	 * certified yet.
	 */
	get previousRound(): (Omit<RoundResult, "attempt"> & { readonly attempt: number | undefined }) | undefined {
		const { last } = this.#chain.head;
		return last && { ...last, attempt: this.#rounds.openedIn(last) };
	}

	/**
	 * The requirements of the round in flight, from which `findShortfall` determines the participants that it
	 * lacks.
	 */
	get terms(): SumTerms {
		return (this.#rounds.get(this.roundInFlight)?.rules ?? this.#rounds.rulesFor(this.#chain.head)).terms;
	}

	/** Whether the job is waiting for this organization's consent ({@link agree}). */
	get waits(): boolean {
		return this.#consent.isAwaited;
	}

	/** The step and the peers that the round in flight is waiting for; undefined once the job is done. */
	get wait(): Wait | undefined {
		if (this.done) return undefined;
		const awaited = [this.#options.self.peer];
		const round = this.roundInFlight;
		const current = this.#rounds.get(round);
		if (current === undefined) return { step: "catch_up", awaited };
		const { sum, rules, openedMs: sinceMs, opened, voided, released, missing } = current;
		const { hasInputs } = this.#chain;
		const invited = hasInputs ? rules.invitedTo(sum.opened ?? sum.iteration) : undefined;
		const wait = { ...sum.wait, round, sinceMs, invited, busy: this.#deadlines?.busy };
		if (this.waits) return { ...wait, step: "consent", awaited };
		if (released !== undefined) return { ...wait, step: "result", awaited };
		if (missing !== undefined && sum.iteration > 0 && wait.step === "keys" && wait.awaited.length === 0)
			return { ...wait, step: "input", awaited: missing };
		const { electorate } = rules;
		const { connected } = this.#membership;
		if (hasInputs && lacksKeyHolders({ ...this.#options, electorate }, connected))
			return { ...wait, step: "beacon", awaited: electorate.members.filter((peer) => !connected.has(peer)) };
		return (opened ?? voided) === undefined ? wait : { ...wait, step: "beacon", awaited };
	}

	/** The coordinator of the round in flight. */
	get coordinator(): PeerId {
		const round = this.#rounds.get(this.roundInFlight);
		return round?.leader ?? round?.sum.leader ?? this.#rounds.rulesFor(this.#chain.head).leaderOf(0);
	}

	/** The generation that runs the round in flight, or the latest one that this node knows. */
	get generation(): number {
		return Math.min(this.#chain.head.generation, this.generations - 1);
	}

	/** The number of generations that this node knows. */
	get generations(): number {
		return this.#membership.count;
	}

	/** The number of coordinators that were skipped in the round in flight. */
	get iteration(): number {
		return this.#rounds.get(this.roundInFlight)?.sum.iteration ?? 0;
	}

	/** Whether this node knows that a round's sum is decided. */
	isDecided(round: number): boolean {
		return this.roundInFlight > round || this.#rounds.get(round)?.decidedMs !== undefined;
	}

	start(nowMs: number): JobEffects {
		return this.#collect((out) => {
			const lost = this.#lost;
			const round = this.roundInFlight;
			this.#comparison.noteHead(out);
			if (lost !== undefined) {
				// The state is fetched from a peer, because resuming from an earlier round would charge the budget
				// for the same rounds again.
				this.#catchUp.learn(lost);
				out.output({ kind: "lost", round: lost.content.round });
			} else {
				// The node may have stopped before it deleted the stored secrets of these rounds.
				this.#rounds.discardSecrets(out, this.done ? [round - 2, round - 1] : [round - 2]);
				if (this.done) out.output({ kind: "done", rounds: this.round });
				else this.#lifecycle.resume(out, nowMs);
			}
			for (const peer of this.#membership.others) this.#catchUp.sendStatus(out, peer, true);
			out.timer("tick", TICK_MS);
		});
	}

	/**
	 * Tracks a connection for failure detection. When a participant reconnects, the two exchange their
	 * positions in the job, so that the one that is behind can catch up.
	 */
	connectivity(peer: PeerId, connected: boolean, nowMs: number): JobEffects {
		const isBack = this.#membership.setConnected(peer, connected);
		if (!this.#membership.isOther(peer)) return {};
		return this.#collect((out) => {
			this.#lifecycle.connectivity(out, peer, connected, nowMs);
			if (isBack) this.#catchUp.sendStatus(out, peer, true);
		});
	}

	/** Exchanges positions with a peer that claims to be ahead. */
	heardOf(peer: PeerId): JobEffects {
		return this.#collect((out) => {
			if (this.#membership.isOther(peer)) this.#catchUp.sendStatus(out, peer, true);
		});
	}

	/** Adds the next generation. New participants contribute from the round after the one whose decision names them. */
	admit(participants: JobParticipants, nowMs: number): JobEffects {
		return this.#collect((out) => {
			this.#membership.admit(participants);
			this.#chain.offloadHead();
			const { others, connected } = this.#membership;
			for (const peer of others) if (connected.has(peer)) this.#catchUp.sendStatus(out, peer, true);
			// The new generation may be running already.
			if (!this.done && this.#rounds.get(this.roundInFlight) === undefined) this.#lifecycle.enter(out, nowMs);
		});
	}

	/**
	 * Records this organization's consent to continue after a sum without noise was *lost*, that is, decided
	 * but never unmasked here. An adversary may know that sum, and could subtract from it a second sum over
	 * other participants (rounds/consent.ts).
	 */
	agree(nowMs: number): JobEffects {
		if (this.#consent.has(this.roundInFlight)) return {};
		return this.#collect((out) => {
			this.#consent.give(out, this.roundInFlight);
			if (this.waits) this.#lifecycle.enter(out, nowMs);
		});
	}

	/** Reports that this node cannot compute its input at the moment. The others continue without it if they can. */
	absent(round: number, nowMs: number): JobEffects {
		if (round !== this.roundInFlight) return {};
		return this.#collect((out) => this.#lifecycle.input.absent(out, nowMs));
	}

	receive(from: PeerId, message: TrainingMessage, nowMs: number, blob?: Uint8Array): JobEffects {
		this.#membership.noteHeard(from, nowMs);
		return this.#collect((out) => {
			if (from === this.#sender?.recipient) this.#sender.receive(out, message, nowMs);
			else if (!this.#membership.isOther(from)) this.#receiveFromStranger(out, from);
			else if (message.kind === "sum") this.#lifecycle.deliver(out, from, message, nowMs, blob);
			else if (message.kind === "working") this.#deadlines?.noteBusy(from, message.activity, nowMs);
			else {
				this.#comparison.receive(out, from, message);
				if (message.kind !== "result") this.#recovery.receive(out, from, message, nowMs, blob);
			}
		});
	}

	#receiveFromStranger(out: Collector, peer: PeerId): void {
		if (this.#membership.noteStranger(peer)) return;
		const message = `${peer} is not one of the other participants of job ${this.#options.jobId}`;
		out.fault({ peer, code: "training.stranger", message, proof: false });
	}

	expired(timerId: string, nowMs: number): JobEffects {
		const [kind, round, ...id] = timerId.split("/");
		if (kind === COMPARISON_TIMER)
			return this.#collect((out) => this.#comparison.expired(out, Number(round)));
		// A finished job only answers requests. It needs no timers, because a node that is behind fetches the
		// final result and needs no sum.
		if (this.done) return {};
		if (timerId === "tick") return this.#collect((out) => this.#tick(out, nowMs));
		return this.#collect((out) => {
			if (this.#deadlines?.postpone(out, timerId)) return;
			this.#lifecycle.stepSum(out, Number(round), (sum) => sum.expired(id.join("/"), nowMs), nowMs);
		});
	}

	#tick(out: Collector, nowMs: number): void {
		this.#deadlines?.tick(out, nowMs);
		this.#recovery.returnToCertified(out, nowMs);
		this.#lifecycle.checkDeadlines(out, nowMs);
		this.#recovery.poll(out, nowMs);
		if (this.#options.fixedSet) this.#noteMissing();
		out.timer("tick", TICK_MS);
	}

	/**
	 * Remembers whom the round is waiting for. An abandoned attempt forgets that, but a round with a fixed set
	 * still depends on those participants.
	 */
	#noteMissing(): void {
		const round = this.#rounds.get(this.roundInFlight);
		// Only the coordinator sees whose messages are outstanding.
		if (round?.sum.leader !== this.#options.self.peer) return;
		const { awaited } = round.sum.wait;
		if (awaited.length > 0) round.missing = awaited;
	}

	/**
	 * @param workId the task's kind, the name of its round and any further id, separated by slashes
	 * @throws AlthingError `training.apply_failed` if the next global state could not be computed, because this
	 *   node cannot continue without it
	 */
	completed(workId: string, result: TrainingTaskResult | Error, nowMs: number): JobEffects {
		const [kind, name = "", ...id] = workId.split("/");
		const number = Number.parseInt(name, 10);
		const isOutdated = name !== this.#rounds.nameOf(number);
		const round = this.#rounds.get(number);
		const { input, outcomes } = this.#lifecycle;
		this.#deadlines?.completed(workId);
		return this.#collect((out) => {
			switch (kind) {
				case "prepare":
					input.prepared(out, number, result, nowMs);
					return;
				case "sum": {
					if (isOutdated) return;
					const answer = aggregated(result);
					this.#lifecycle.stepSum(out, number, (sum) => sum.completed(id.join("/"), answer, nowMs), nowMs);
					return;
				}
				case "apply":
					if (round !== undefined) outcomes.applied(out, round, result, nowMs);
					return;
				case "beacon":
					if (round !== undefined) outcomes.drawn(out, round, result, nowMs);
					return;
				default:
					if (number === this.roundInFlight && !isOutdated)
						input.completed(out, result, Number(id[0]), nowMs);
			}
		});
	}

	/** Runs one step and returns its effects, after the result sender and the deadlines have seen them. */
	#collect(step: (out: Collector) => void): JobEffects {
		const out: Collector = new EffectCollector();
		step(out);
		this.#sender?.announce(out);
		const effects = out.effects();
		this.#deadlines?.watch(effects);
		return effects;
	}
}

function aggregated(result: TrainingTaskResult | Error): AggregationTaskResult | Error {
	if (result instanceof Error) return result;
	return result.kind === "aggregated"
		? result.result
		: new Error("an aggregation task returned a result of the wrong kind");
}
