/** One participant's view of one training job: the state machine that runs its rounds. */
import type { ByteParts } from "../../crypto/encoding/byteParts.ts";
import { equalBytes, toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { hashOf } from "../../crypto/primitives/hash.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { TreeSum } from "../aggregation/hierarchy/index.ts";
import {
	DEFAULT_TIMING,
	lacksKeyHolders,
	type RoundEffects,
	type RoundSum,
	SecureSum,
	type SumOutput,
	type SumValue,
} from "../aggregation/index.ts";
import type { Machine, PersistedStep } from "../contract.ts";
import { EffectCollector } from "../effects.ts";
import type { Wait } from "../wait.ts";
import { type CertifiedResult, proofOf, stepSlot } from "./certified.ts";
import {
	type Checkpoint,
	checkpointAfter,
	nextExclusion,
	nextGeneration,
	nextHistory,
	type Restored,
	reportedLosses,
	restore,
	type Voided,
	voidResult,
} from "./checkpoint.ts";
import type {
	Collector,
	JobEffects,
	JobParticipants,
	TrainingJobOptions,
	TrainingOutput,
	TrainingTask,
	TrainingTaskResult,
} from "./contract.ts";
import { type JobState, storedState } from "./jobState.ts";
import type { TrainingMessage } from "./messages.ts";
import { ASK_MS, CatchUp, type Fetched } from "./recovery/catchUp.ts";
import type { RoundResult } from "./result.ts";
import { quorumOf, RoundRules } from "./roundRules.ts";
import { Contribution } from "./rounds/contribution.ts";
import { Preparation } from "./rounds/preparation.ts";
import { encodeWriteAhead, type TrainingWriteAhead } from "./writeAhead.ts";

const TICK_MS = 250;
/** A decided sum that nobody opened for so many phases is held to be lost, unless the job says otherwise. */
const VOID_AFTER_PHASES = 20;
const MIN_VOID_AFTER_MS = 600_000;
/** Messages of the round after this one that are kept for each participant. */
const MAX_EARLY = 8;

type Released = Extract<SumOutput, { kind: "released" }>;

/** The sum of one round, and what this node makes of it. */
interface Round {
	readonly rules: RoundRules;
	readonly start: Checkpoint;
	readonly sum: RoundSum;
	readonly openedMs: number;
	decidedMs: number | undefined;
	/** Opened, while the federation's key has not given the round's beacon yet. */
	opened: Released | undefined;
	/** Known to be void, while the key has not given the beacon yet. */
	voided: Voided | undefined;
	/** The key is asked for the beacon; then what it gave. */
	beacon: "asked" | Uint8Array | undefined;
	released: Omit<Released, "sum"> | undefined;
	leader: PeerId | undefined;
}

export class TrainingJob
	implements
		Machine<TrainingMessage, TrainingTask, TrainingTaskResult, TrainingOutput, PersistedStep<ByteParts>>
{
	readonly #options: TrainingJobOptions;
	/** The job as each generation of participants runs it. */
	readonly #generations: TrainingJobOptions[];
	#others: readonly PeerId[] = [];
	/** Speaks of a generation that is not known here, or may be of one. */
	#informed: PeerId | undefined;
	readonly #alive = new Set<PeerId>();
	readonly #contribution = new Contribution();
	/** Buffered rounds. */
	readonly #preparation: Preparation | undefined;
	readonly #catchUp: CatchUp;
	readonly #restored: Omit<Restored, "certified" | "head" | "proof">;
	readonly #agreed: Set<number>;
	/** By number: the one that is worked on, and the one before it, whose sum others may still open. */
	readonly #rounds = new Map<number, Round>();
	/** What came of the next round while this node still works out the result of the present one. */
	readonly #early = new Map<PeerId, Extract<TrainingMessage, { kind: "sum" }>[]>();
	#certified: Checkpoint;
	#proof: CertifiedResult["proof"] | undefined;
	#head: Checkpoint;
	/** Earlier heads of the present round, which a late sum or beacon replaced. Their votes can still decide it. */
	#replaced: Checkpoint[] = [];
	#lastAskMs = Number.NEGATIVE_INFINITY;
	#asks = 0;
	#waits = false;

	/**
	 * @throws AlthingError `training.bad_record` when a journal record cannot be read;
	 *   `aggregation.bad_configuration` comes with the first round
	 */
	constructor(options: TrainingJobOptions) {
		this.#options = options;
		const { self, federationId, jobId, buffer, later = [] } = options;
		this.#generations = [options, ...later.map((participants) => ({ ...options, ...participants }))];
		const { certified, head, proof, ...restored } = restore(options);
		this.#restored = restored;
		this.#certified = this.#lightened(certified);
		this.#proof = proof;
		this.#head = head === certified ? this.#certified : this.#lightened(head);
		this.#agreed = new Set(this.#restored.agreed);
		this.#meet();
		this.#alive.add(self.peer);
		this.#preparation = buffer && new Preparation();
		// A job whose members cannot be dealt to cohorts is refused here.
		quorumOf(options);
		const participants = (generation = this.#generations.length - 1) => {
			const known = this.#generations[generation];
			return known && { electorate: known.electorate, isQuorum: quorumOf(known) };
		};
		this.#catchUp = new CatchUp({ federationId, jobId, self: self.peer, participants }, () => ({
			certified: this.#certified,
			proof: this.#proof,
			head: this.#head,
		}));
	}

	/** The first round that is not certified; equals `rounds` when the last one is. */
	get round(): number {
		return Math.max(this.#certified.round, this.#recorded);
	}

	/** Whose sum is being made: the one before it is applied here, though perhaps not certified yet. */
	get roundInFlight(): number {
		return this.#head.round;
	}

	/** All rounds are certified, and the state after the last one is here. */
	get done(): boolean {
		return this.#certified.round >= this.#options.rounds;
	}

	/** The common state (parameters and optimizer) after the last certified round whose state is here. */
	get state(): JobState {
		return this.#certified.state;
	}

	/** The last certified round whose state is here, if any. */
	get lastRound(): RoundResult | undefined {
		return this.#certified.last;
	}

	/**
	 * The round before the one that is worked on, with the attempt that had this site's part. Only the present round's
	 * decision certifies it.
	 */
	get previousRound(): (Omit<RoundResult, "attempt"> & { readonly attempt: number | undefined }) | undefined {
		const { last } = this.#head;
		return last && { ...last, attempt: this.#openedIn(last) };
	}

	/** The result of a tree names the root's attempt, which says nothing about the sum of this site's cohort. */
	#openedIn({ round, attempt }: RoundResult): number | undefined {
		return this.#rounds.get(round)?.sum.opened ?? (this.#options.tree === undefined ? attempt : undefined);
	}

	/** The job stands still, and people can agree that it goes on ({@link agree}). */
	get waits(): boolean {
		return this.#waits;
	}

	/** Of the round that is worked on; undefined when the job is done. */
	get wait(): Wait | undefined {
		if (this.done) return undefined;
		const awaited = [this.#options.self.peer];
		const { round } = this.#head;
		const present = this.#rounds.get(round);
		if (present === undefined) return { step: "catch_up", awaited };
		const { sum, rules, openedMs: sinceMs, opened, voided, released } = present;
		const invited = round < this.#options.rounds ? rules.invitedTo(sum.opened ?? sum.iteration) : undefined;
		const wait = { ...sum.wait, round, sinceMs, invited };
		if (this.#waits) return { ...wait, step: "consent", awaited };
		if (released !== undefined) return { ...wait, step: "result", awaited };
		const { electorate } = rules;
		if (round < this.#options.rounds && lacksKeyHolders({ ...this.#options, electorate }, this.#alive))
			return {
				...wait,
				step: "beacon",
				awaited: electorate.members.filter((peer) => !this.#alive.has(peer)),
			};
		return (opened ?? voided) === undefined ? wait : { ...wait, step: "beacon", awaited };
	}

	/** Who leads the round that is worked on. */
	get coordinator(): PeerId {
		const round = this.#rounds.get(this.#head.round);
		return round?.leader ?? round?.sum.leader ?? this.#rulesFor(this.#head).leaderOf(0);
	}

	/** Of the participants that work on the present round, as far as they are known here. */
	get generation(): number {
		return Math.min(this.#head.generation, this.#generations.length - 1);
	}

	/** Generations that are known here. */
	get generations(): number {
		return this.#generations.length;
	}

	/** Whether a round's sum is decided, as far as is known here. */
	isDecided(round: number): boolean {
		return this.#head.round > round || this.#rounds.get(round)?.decidedMs !== undefined;
	}

	/** Leaders that were given up in the round that is worked on. */
	get iteration(): number {
		return this.#rounds.get(this.#head.round)?.sum.iteration ?? 0;
	}

	/** Rounds that the journal proved to be certified at the start, if the state after them was gone. */
	get #recorded(): number {
		const { lost } = this.#restored;
		return lost === undefined ? 0 : lost.content.round + 1;
	}

	start(nowMs: number): JobEffects {
		const out = this.#collector();
		const { lost } = this.#restored;
		const { round } = this.#head;
		// Stopped between a step and what it left to do.
		if (lost === undefined) this.#forgetSecrets(out, this.done ? [round - 2, round - 1] : [round - 2]);
		if (lost !== undefined) {
			// Going on from an earlier round would pay for rounds again.
			this.#catchUp.learn(lost);
			out.output({ kind: "lost", round: lost.content.round });
		} else if (this.done) out.output({ kind: "done", rounds: this.round });
		else {
			// The sum of the round before may still be opened, by others at least.
			if (this.#head !== this.#certified && this.#worksOn(this.#certified))
				this.#open(out, this.#certified, nowMs);
			this.#enter(out, nowMs);
		}
		for (const peer of this.#others) this.#catchUp.tell(out, peer, true);
		out.timer("tick", TICK_MS);
		return out.effects();
	}

	/** The driver's view of the links: feeds liveness, and re-introduces us to a peer that came back. */
	connectivity(peer: PeerId, connected: boolean, nowMs: number): JobEffects {
		const out = this.#collector();
		const isBack = connected && !this.#alive.has(peer);
		// Also of who takes no part yet: it may join.
		if (connected) this.#alive.add(peer);
		else this.#alive.delete(peer);
		if (!this.#others.includes(peer)) return {};
		for (const [number, { sum, rules }] of this.#rounds)
			if (rules.electorate.members.includes(peer))
				this.#relay(out, number, sum.connectivity(peer, connected, nowMs), nowMs);
		if (isBack) this.#catchUp.tell(out, peer, true);
		return out.effects();
	}

	/** Somebody says that it is further: it is asked what this node lacks. */
	heardOf(peer: PeerId): JobEffects {
		const out = this.#collector();
		if (this.#others.includes(peer)) this.#catchUp.tell(out, peer, true);
		return out.effects();
	}

	/**
	 * The next generation of the job's start is decided: all participants of the one before, and more. They take part from
	 * the round after the one whose decision names them.
	 */
	admit(participants: JobParticipants, nowMs: number): JobEffects {
		const out = this.#collector();
		this.#generations.push({ ...this.#options, ...participants });
		this.#head = this.#lightened(this.#head);
		this.#meet();
		for (const peer of this.#others) if (this.#alive.has(peer)) this.#catchUp.tell(out, peer, true);
		// It may be working already.
		if (!this.done && !this.#rounds.has(this.#head.round)) this.#enter(out, nowMs);
		return out.effects();
	}

	#meet(): void {
		const { electorate, self } = this.#generations.at(-1) as TrainingJobOptions;
		this.#others = electorate.members.filter((peer) => peer !== self.peer);
	}

	/** Whether this node is one of those who work on the round after a checkpoint. */
	#worksOn({ generation }: Checkpoint): boolean {
		const { members } = this.#generations[generation]?.electorate ?? {};
		return members?.includes(this.#options.self.peer) === true;
	}

	/** People of this organization agree that the job goes on, though a sum without noise was lost. */
	agree(nowMs: number): JobEffects {
		const out = this.#collector();
		const { round } = this.#head;
		if (this.#agreed.has(round)) return {};
		this.#agreed.add(round);
		out.persist(encodeWriteAhead({ kind: "agreed", round }));
		if (this.#waits) this.#enter(out, nowMs);
		return out.effects();
	}

	receive(from: PeerId, message: TrainingMessage, nowMs: number, blob?: Uint8Array): JobEffects {
		const out = this.#collector();
		if (!this.#others.includes(from)) {
			const { jobId, mayHaveJoined } = this.#options;
			if (mayHaveJoined?.(from) === true) this.#informed = from;
			else this.#blame(out, from, "training.stranger", `is no other participant of job ${jobId}`);
			return out.effects();
		}
		switch (message.kind) {
			case "sum":
				this.#deliver(out, from, message, nowMs, blob);
				break;
			case "status":
				this.#catchUp.compare(out, from, message);
				break;
			case "certified":
				if (this.#isUnknown(from, message.result.content.generation)) break;
				if (!this.#catchUp.learn(message.result))
					this.#blame(out, from, "training.bad_certificate", "sent a result without a valid certificate");
				else this.#certifyHead(out);
				break;
			case "state_request":
				this.#catchUp.serve(out, from, message.hash);
				break;
			case "state": {
				const fetched = this.#catchUp.take(message.content, blob);
				if (fetched === "wrong")
					this.#blame(out, from, "training.wrong_state", "sent a state that does not match its hash");
				else if (fetched !== undefined) this.#adopt(out, fetched, nowMs);
			}
		}
		return out.effects();
	}

	expired(timerId: string, nowMs: number): JobEffects {
		const out = this.#collector();
		// A job that is done only answers: who is behind gets the last result, and needs no sum any more.
		if (this.done) return {};
		if (timerId === "tick") {
			this.#tick(out, nowMs);
			out.timer("tick", TICK_MS);
		} else {
			const [, number, ...id] = timerId.split("/");
			const round = this.#rounds.get(Number(number));
			if (round !== undefined)
				this.#relay(out, Number(number), round.sum.expired(id.join("/"), nowMs), nowMs);
		}
		return out.effects();
	}

	/** @throws AlthingError `training.apply_failed`: without the common state this node cannot go on */
	completed(workId: string, result: TrainingTaskResult | Error, nowMs: number): JobEffects {
		const out = this.#collector();
		const [kind, number, ...id] = workId.split("/");
		const round = Number(number);
		if (kind === "prepare") this.#prepared(out, round, result, nowMs);
		else if (kind === "sum") {
			const wrong = () => new Error("an aggregation task was answered with something else");
			const answer =
				result instanceof Error ? result : result.kind === "aggregated" ? result.result : wrong();
			const sum = this.#rounds.get(round)?.sum;
			if (sum !== undefined) this.#relay(out, round, sum.completed(id.join("/"), answer, nowMs), nowMs);
		} else if (kind === "apply") this.#applied(out, round, result, nowMs);
		else if (kind === "beacon") this.#drawn(out, round, result, nowMs);
		else if (round !== this.#head.round) return {};
		else if (result instanceof Error) {
			this.#preparation?.spend();
			this.#contribution.withdraw(out, result);
			this.#excuse(out, nowMs);
		} else {
			if (result.kind === "contribution") this.#contribution.computed(result);
			else if (result.kind === "charged") this.#contribution.charged(Number(id[0]));
			this.#provide(out, nowMs);
		}
		return out.effects();
	}

	/** What this site's part in a round is computed from is not there now: the others go on without, if they can. */
	absent(round: number, nowMs: number): JobEffects {
		const out = this.#collector();
		if (round !== this.#head.round) return {};
		this.#contribution.absent();
		this.#excuse(out, nowMs);
		return out.effects();
	}

	// --- rounds -------------------------------------------------------------------------------

	/** Works on the round that follows the head, if that is this node's. */
	#enter(out: Collector, nowMs: number): void {
		const { round: number, previous, excluded } = this.#head;
		if (!this.#worksOn(this.#head) || number < this.#recorded) return;
		const round = this.#rounds.get(number) ?? this.#open(out, this.#head, nowMs);
		const reason = this.#reasonToWait(round);
		if (reason !== undefined) {
			if (!this.#waits) out.output({ kind: "waits", round: number, reason });
			this.#waits = true;
			return;
		}
		this.#waits = false;
		this.#relay(out, number, round.sum.startFrom(previous, nowMs), nowMs);
		if (number < this.#options.rounds) {
			if (excluded.includes(this.#options.self.peer)) {
				const code = "training.excluded";
				const why = "this site was proven to have broken the rules of an earlier round";
				out.output({ kind: "withdrawn", round: number, code, reason: why });
			}
			this.#contribute(out, round, nowMs);
		}
		const early = [...this.#early];
		this.#early.clear();
		for (const [peer, messages] of early)
			for (const message of messages) if (message.round === number) this.#deliver(out, peer, message, nowMs);
	}

	#rulesFor(checkpoint: Checkpoint): RoundRules {
		const participants =
			this.#generations[checkpoint.generation] ?? (this.#generations.at(-1) as TrainingJobOptions);
		return new RoundRules(participants, checkpoint, () => this.#agreed.has(checkpoint.round));
	}

	/** Begins or takes up the decision on a round's sum, the last one of which only certifies the last result. */
	#open(out: Collector, start: Checkpoint, nowMs: number): Round {
		const { self, rounds, timing = DEFAULT_TIMING, beaconKey, isKeyNew } = this.#options;
		const { round: number, generation } = start;
		const isLast = number >= rounds;
		const rules = this.#rulesFor(start);
		const { electorate } = rules;
		const { records = [], held = new Map() } = this.#restored.sums.get(number) ?? {};
		const slot = stepSlot(this.#options, number);
		const leaderOf = (iteration: number) => rules.leaderOf(iteration);
		const named = { self, slot, electorate, leaderOf, beaconKey, isKeyNew };
		const decision = { ...named, timing, linked: this.#alive, records, held };
		const sum =
			rules.tree === undefined || isLast
				? new SecureSum({
						...decision,
						isQuorum: rules.isQuorum,
						generations: { present: generation, latest: () => this.#generations.length - 1 },
						rulesOf: isLast ? undefined : (iteration) => rules.sessionRules(iteration),
						mostSessions: rules.mostSessions,
					})
				: new TreeSum({ ...decision, ...rules.tree });
		const empty = {
			decidedMs: undefined,
			opened: undefined,
			voided: undefined,
			beacon: undefined,
			released: undefined,
			leader: undefined,
		};
		const round: Round = { rules, start, sum, openedMs: nowMs, ...empty };
		this.#rounds.set(number, round);
		this.#relay(out, number, sum.start(nowMs), nowMs);
		if (start !== this.#head) this.#relay(out, number, sum.startFrom(start.previous, nowMs), nowMs);
		if (this.#restored.closed.has(number)) sum.close();
		return round;
	}

	/** Why this round may not begin without people's agreement. */
	#reasonToWait({ rules, start }: Round): string | undefined {
		const { hasNoise = true } = this.#options;
		if (hasNoise || this.#agreed.has(start.round)) return undefined;
		if (start.round === this.#restored.interrupted)
			return "an earlier version of the node left this round unfinished, and its contributions carry no noise: a second sum over other sites would tell their difference";
		const required = rules.requiredSurvivors;
		if (required === undefined) return undefined;
		// Only its own cohort knows who was in a cohort's sum, so the same sum cannot be required.
		if (rules.tree !== undefined)
			return "the last round is void and its cohorts' sums carried no noise: a second sum over other sites would reveal their difference";
		if (required.length >= rules.minimumSurvivors) return undefined;
		return "the last sum is lost and carried no noise, and too few of its sites are left for the same sum again";
	}

	#deliver(
		out: Collector,
		from: PeerId,
		message: Extract<TrainingMessage, { kind: "sum" }>,
		nowMs: number,
		blob?: Uint8Array,
	): void {
		const { round: number } = message;
		const round = this.#rounds.get(number);
		if (message.message.kind === "decision")
			for (const { generation } of message.message.values) this.#isUnknown(from, generation);
		if (round?.rules.electorate.members.includes(from)) {
			this.#relay(out, number, round.sum.receive(from, message.message, nowMs, blob), nowMs);
			return;
		}
		if (number === this.#head.round + 1 && blob === undefined) {
			const known = this.#early.get(from) ?? [];
			this.#early.set(from, [...known.slice(1 - MAX_EARLY), message]);
		} else this.#catchUp.tell(out, from, number > this.#head.round);
	}

	#relay(out: Collector, number: number, effects: RoundEffects, nowMs: number): void {
		for (const { record, held } of effects.persist ?? []) {
			const secrets = held && hashOf(held);
			const promise = { kind: "sum" as const, round: number, record };
			out.persist(encodeWriteAhead(secrets === undefined ? promise : { ...promise, secrets }, held));
		}
		for (const { to, message, blob } of effects.send ?? [])
			out.send(to, { kind: "sum", round: number, message }, blob);
		for (const { id, afterMs } of effects.setTimer ?? []) out.timer(`sum/${number}/${id}`, afterMs);
		for (const { id, task } of effects.work ?? [])
			out.work(`sum/${number}/${id}`, { kind: "aggregate", task });
		for (const fault of effects.faults ?? []) out.fault(fault);
		for (const output of effects.output ?? []) this.#heed(out, number, output, nowMs);
		this.#announceLeader(out, number);
	}

	#heed(out: Collector, number: number, output: SumOutput, nowMs: number): void {
		const round = this.#rounds.get(number);
		if (round === undefined) return;
		switch (output.kind) {
			case "phase":
				out.output({ kind: "stage", round: number, attempt: output.iteration, stage: output.phase });
				return;
			case "skipped":
				out.output({ kind: "retry", round: number, attempt: output.iteration, reason: output.reason });
				return;
			case "input_wanted":
				if (number !== this.#head.round) return;
				this.#contribution.want(out, output.iteration);
				this.#provide(out, nowMs);
				this.#excuse(out, nowMs);
				return;
			case "decided":
				round.decidedMs = nowMs;
				// An earlier decision, read back after a restart, says nothing new.
				if (number !== this.#head.round) return;
				this.#certify(out, output.value.from, proofOf(output.value, output.certificate));
				this.#draw(out, number, round);
				this.#giveUp(out, round, output.value, nowMs);
				return;
			case "released":
				this.#apply(out, number, output, nowMs);
				return;
			case "spoiled": {
				const iteration = round.sum.value?.sum?.iteration ?? 0;
				const voided = { iteration, lost: this.#survivorsOf(round), offenders: [output.offender] };
				this.#voidWithBeacon(out, round, voided, nowMs);
			}
		}
	}

	/** Who stands ready to finish another's sum has taken nothing over, unless it comes to that. */
	#announceLeader(out: Collector, number: number): void {
		const round = this.#rounds.get(number);
		if (round === undefined || number !== this.#head.round || round.sum.leader === round.leader) return;
		if (!round.sum.isFree && round.sum.certificate === undefined) return;
		round.leader = round.sum.leader;
		out.output({
			kind: "coordinator",
			round: number,
			iteration: round.sum.iteration,
			coordinator: round.leader,
		});
	}

	// --- this site's part ---------------------------------------------------------------------

	/** Trains for the round if this node is asked to; an iteration that asks it later on starts it then. */
	#contribute(out: Collector, { rules, sum }: Round, nowMs: number): void {
		if (this.#preparation !== undefined) {
			this.#contribution.begin(this.#head, undefined);
			this.#preparation.begin(out, this.#head, rules.buffer?.oldestVersion(this.#options.self.peer) ?? 0);
			this.#offer(out, nowMs);
			return;
		}
		this.#contribution.begin(this.#head, { state: this.#head.state });
		const asked = rules.invitedTo(sum.iteration).includes(this.#options.self.peer);
		if (asked && sum.certificate === undefined) this.#contribution.compute(out);
	}

	/** Buffered rounds: offers what is ready. */
	#offer(out: Collector, nowMs: number): void {
		const version = this.#preparation?.ready;
		const { round: number, state } = this.#head;
		const round = this.#rounds.get(number);
		if (version === undefined || round === undefined) return;
		this.#contribution.begin(this.#head, { version, state });
		this.#relay(out, number, round.sum.offer(version, nowMs), nowMs);
	}

	#prepared(out: Collector, version: number, result: TrainingTaskResult | Error, nowMs: number): void {
		if (this.#head.round >= this.#options.rounds) return;
		if (result instanceof Error) {
			this.#preparation?.failed();
			this.#contribution.withdraw(out, result);
		} else if (this.#preparation?.prepared(out, version) === true) this.#offer(out, nowMs);
	}

	/** The budget is charged, durably, before the masked contribution leaves. */
	#provide(out: Collector, nowMs: number): void {
		const taken = this.#contribution.take(out);
		const { round: number } = this.#head;
		const round = this.#rounds.get(number);
		if (taken === undefined || round === undefined) return;
		this.#preparation?.spend();
		const { iteration, vector, publicPart } = taken;
		if (!round.sum.isOpen(iteration)) return;
		this.#contribution.given();
		this.#relay(out, number, round.sum.provideInput(iteration, vector, nowMs, publicPart), nowMs);
	}

	/** Tells a session that waits in vain. */
	#excuse(out: Collector, nowMs: number): void {
		const { round: number } = this.#head;
		const iteration = this.#contribution.missedBy;
		const sum = this.#rounds.get(number)?.sum;
		if (iteration !== undefined && sum?.isOpen(iteration) === true)
			this.#relay(out, number, sum.absent(iteration, nowMs), nowMs);
	}

	// --- results ------------------------------------------------------------------------------

	#survivorsOf({ rules, sum, start }: Round): readonly PeerId[] {
		const iteration = sum.value?.sum?.iteration ?? 0;
		return sum.survivors ?? rules.askedIn(iteration, start.survivors);
	}

	/** Only now, when nothing can change the sum any more, its participants have the federation's key give the beacon. */
	#draw(out: Collector, number: number, round: Round): void {
		const key = round.sum.value?.beaconKey;
		if (key === undefined || round.beacon !== undefined) return;
		round.beacon = "asked";
		out.work(`beacon/${number}`, { kind: "beacon", round: number, key });
	}

	/** Without the beacon there is no result: a key that is gone for good leaves the round as if nobody had opened it. */
	#drawn(out: Collector, number: number, result: TrainingTaskResult | Error, nowMs: number): void {
		const round = this.#rounds.get(number);
		if (round === undefined || result instanceof Error || result.kind !== "drawn") return;
		round.beacon = result.beacon;
		if (round.opened !== undefined) this.#apply(out, number, round.opened, nowMs);
		else if (round.voided !== undefined && !this.#isReleased(number))
			this.#voidWithBeacon(out, round, round.voided, nowMs);
	}

	/** Whether this node already continues from the round's opened sum. */
	#isReleased(number: number): boolean {
		return this.#head.round > number && this.#head.last?.outcome === "released";
	}

	#apply(out: Collector, number: number, opened: Released, nowMs: number): void {
		const round = this.#rounds.get(number);
		if (round === undefined || round.released !== undefined) return;
		this.#draw(out, number, round);
		if (round.beacon === "asked") {
			round.opened = opened;
			return;
		}
		const released = round.beacon === undefined ? opened : { ...opened, beacon: round.beacon };
		// A sum that was held to be lost and is opened after all counts, as long as nothing else is certified.
		if (this.#isReleased(number) || this.#certified.round > number) return;
		const { sum, ...rest } = released;
		round.released = rest;
		const { screening, survivors, beacon } = released;
		if (screening?.sound === false) {
			const offenders = screening.offenders.map(({ peer }) => peer);
			this.#voidWithBeacon(out, round, { iteration: released.iteration, lost: survivors, offenders }, nowMs);
			return;
		}
		const { members } = round.rules.electorate;
		out.work(`apply/${number}`, {
			kind: "apply",
			round: number,
			generation: round.start.generation,
			state: round.start.state,
			sum,
			survivors: survivors.length,
			norms: screening?.norms,
			alignments: screening?.alignments && members.map((member) => screening.alignments?.get(member)),
			shown: released.publicParts && { parts: released.publicParts, beacon },
		});
	}

	#applied(out: Collector, number: number, result: TrainingTaskResult | Error, nowMs: number): void {
		const round = this.#rounds.get(number);
		const released = round?.released;
		if (round === undefined || released === undefined) return;
		if (result instanceof Error) {
			throw new AlthingError(
				"training.apply_failed",
				`a verified sum could not be applied: ${result.message}`,
				{},
				{ cause: result },
			);
		}
		if (result.kind !== "applied") return;
		const { survivors, beacon, iteration, screening, publicParts, proposer } = released;
		const { start, rules } = round;
		const content: RoundResult = {
			jobId: this.#options.jobId,
			round: number,
			outcome: "released",
			attempt: iteration,
			survivors: [...survivors],
			stateHash: hashOf(result.state),
			beacon,
			...(round.beacon === undefined ? {} : { beaconKey: round.sum.value?.beaconKey }),
			metrics: { ...result.metrics },
			previous: start.previous,
			coordinator: proposer,
			...leftOutOf(survivors, result.leftOut, screening?.leftOut),
			...nextExclusion(start, screening?.offenders.map(({ peer }) => peer) ?? []),
			...nextGeneration(start, round.sum.value?.generation),
			...nextHistory(start, rules, {
				invited: rules.askedIn(iteration, survivors),
				survivors,
				losses: reportedLosses(this.#options.selection, survivors, publicParts),
			}),
		};
		this.#computed(out, content, result.state, nowMs);
	}

	/** The round's leaders brought no sum about, and no more inputs are given: nothing of it was or will be opened. */
	#giveUp(out: Collector, round: Round, { from, givenUp }: SumValue, nowMs: number): void {
		if (givenUp === undefined || !equalBytes(from, this.#head.previous)) return;
		this.#voidWithBeacon(
			out,
			round,
			{ iteration: givenUp, coordinator: round.rules.leaderOf(givenUp) },
			nowMs,
		);
	}

	/** Voids a round and keeps the key's beacon: a member that spoils a round must not get a predictable one for it. */
	#voidWithBeacon(out: Collector, round: Round, why: Voided, nowMs: number): void {
		if (this.#certified.round > round.start.round) return;
		this.#draw(out, round.start.round, round);
		const { beacon } = round;
		const beaconKey = round.sum.value?.beaconKey;
		if (beacon === "asked") round.voided = why;
		else this.#void(out, round, { ...why, drawn: beacon && beaconKey && { beacon, beaconKey } }, nowMs);
	}

	#void(out: Collector, { start, sum }: Round, why: Omit<Voided, "generation">, nowMs: number): void {
		const voided = { ...why, generation: sum.value?.generation };
		this.#computed(out, voidResult(start, this.#options.jobId, voided), start.state, nowMs);
	}

	/** This node knows what became of a round: it goes on from there, and the next decision certifies it. */
	#computed(out: Collector, content: RoundResult, state: JobState, nowMs: number): void {
		const next = checkpointAfter(content, state);
		if (this.#certified.round >= next.round) return;
		if (this.#head.round > next.round || equalBytes(this.#head.previous, next.previous)) return;
		this.#persistAndGoOn(out, { kind: "computed", content }, next, nowMs);
	}

	/** @param next with the bytes of its state, unless the disk has them */
	#persistAndGoOn(out: Collector, promise: TrainingWriteAhead, next: Checkpoint, nowMs: number): void {
		const { state } = next;
		const kept = this.#lightened(next);
		const step = encodeWriteAhead(promise, state instanceof Uint8Array ? state : undefined);
		out.persist({ ...step, isBlobSpent: kept !== next });
		this.#goOnFrom(out, kept, nowMs);
	}

	#goOnFrom(out: Collector, next: Checkpoint, nowMs: number): void {
		// The rules of the round follow from its start: with another one the decision is taken up again.
		if (this.#head.round === next.round) {
			this.#forgetRules(next.round);
			this.#replaced.push(this.#head);
		} else this.#replaced = [];
		this.#head = next;
		const past = [...this.#rounds.keys()].filter((number) => number < next.round - 1);
		this.#forgetSecrets(out, past);
		for (const number of past) this.#rounds.delete(number);
		this.#certifyHead(out);
		if (!this.done) this.#enter(out, nowMs);
	}

	/** A large state is on the disk as soon as anything follows from it: its bytes are given up. */
	#lightened(checkpoint: Checkpoint): Checkpoint {
		const { state, generation, last } = checkpoint;
		const { leastStoredBytes = Number.POSITIVE_INFINITY } = this.#options;
		const participants = this.#generations[generation];
		if (!(state instanceof Uint8Array) || state.length < leastStoredBytes) return checkpoint;
		// The first one was never persisted, and what a state is screened by is not known before its participants are.
		if (last === undefined || participants === undefined) return checkpoint;
		return { ...checkpoint, state: storedState(state, participants, last.stateHash) };
	}

	/** Another result took the place of the one that a round started from: what this node said in it still binds it. */
	#forgetRules(number: number): void {
		const round = this.#rounds.get(number);
		if (round !== undefined) this.#restored.sums.set(number, round.sum.written);
		this.#rounds.delete(number);
	}

	/** Of these rounds nobody opens anything any more. */
	#forgetSecrets(out: Collector, rounds: readonly number[]): void {
		const blobs = rounds.flatMap((number) => {
			const { held } = this.#rounds.get(number)?.sum.written ?? this.#restored.sums.get(number) ?? {};
			return [...(held?.values() ?? [])].map((secrets) => toHex(hashOf(secrets)));
		});
		if (blobs.length > 0) out.output({ kind: "obsolete", blobs });
	}

	/** Takes over a result that this node could not compute, with its state. */
	#adopt(out: Collector, { content, state, proof }: Fetched, nowMs: number): void {
		const next = checkpointAfter(content, state);
		const promise =
			proof === undefined
				? ({ kind: "computed", content } as const)
				: ({ kind: "certified", result: { content, proof } } as const);
		this.#persistAndGoOn(out, promise, next, nowMs);
	}

	/** The next decision names the result that it starts from: if that is this node's, it is certified. */
	#certify(out: Collector, hash: Uint8Array, proof: CertifiedResult["proof"]): void {
		const { last, previous } = this.#head;
		if (!equalBytes(previous, hash)) {
			// This node went on from another one, which counts for nothing now: the right one is asked for.
			this.#catchUp.prove({ round: this.#head.round, hash, proof });
			return;
		}
		if (last === undefined || this.#certified.round >= this.#head.round) return;
		const round = this.#rounds.get(last.round);
		const isReleased = round !== undefined && last.outcome === "released";
		const invited = isReleased ? round.rules.askedIn(last.attempt, last.survivors) : last.survivors;
		this.#certified = this.#head;
		this.#proof = proof;
		if (this.#head.round <= this.#recorded) out.output({ kind: "recovered", content: last });
		else
			out.output({
				kind: "round",
				content: last,
				resultHash: previous,
				generation: round?.start.generation ?? this.#head.generation,
				opened: this.#openedIn(last),
				invited,
			});
		if (!this.done) return;
		this.#forgetSecrets(out, [...this.#rounds.keys()]);
		out.output({ kind: "done", rounds: this.round });
		for (const peer of this.#others) this.#catchUp.tell(out, peer, false);
	}

	/** A proof that came before this node had the result. */
	#certifyHead(out: Collector): void {
		const proof = this.#catchUp.proofOf(this.#head.previous);
		if (proof !== undefined) this.#certify(out, this.#head.previous, proof);
	}

	// --- time ---------------------------------------------------------------------------------

	#tick(out: Collector, nowMs: number): void {
		this.#returnToCertified(out, nowMs);
		this.#giveUpLost(out, nowMs);
		this.#missSites(out, nowMs);
		if (nowMs - this.#lastAskMs < ASK_MS) return;
		this.#lastAskMs = nowMs;
		this.#catchUp.ask(out);
		this.#askForGeneration(out);
		// Compares notes with one participant after the other: whatever was lost on the way is found.
		const partner = this.#others[this.#asks++ % this.#others.length];
		if (partner !== undefined && !this.done) this.#catchUp.tell(out, partner, true);
	}

	/** Takes a replaced result up again once it is certified: every other node may have replaced it too. */
	#returnToCertified(out: Collector, nowMs: number): void {
		const certified = this.#replaced.find(({ previous }) => this.#catchUp.proofOf(previous) !== undefined);
		if (certified?.last !== undefined) this.#computed(out, certified.last, certified.state, nowMs);
	}

	#isUnknown(informed: PeerId, generation = 0): boolean {
		const isUnknown = generation >= this.#generations.length;
		if (isUnknown) this.#informed = informed;
		return isUnknown;
	}

	/** Somebody who seems to know participants that this node does not is asked who they are. */
	#askForGeneration(out: Collector): void {
		const isLost = this.#head.generation >= this.#generations.length;
		const holder = this.#informed ?? (isLost ? this.#others[this.#asks % this.#others.length] : undefined);
		this.#informed = undefined;
		if (holder !== undefined) out.output({ kind: "generation_wanted", holder });
	}

	get #voidAfterMs(): number {
		const { voidAfterMs, phaseTimeoutMs } = this.#options;
		return voidAfterMs ?? Math.max(MIN_VOID_AFTER_MS, VOID_AFTER_PHASES * phaseTimeoutMs);
	}

	/** The sites of a lost sum without noise are to make it again, and some stay away: people may go on without them. */
	#missSites(out: Collector, nowMs: number): void {
		const { round: number } = this.#head;
		const round = this.#rounds.get(number);
		if (this.#waits || this.done || round === undefined || round.decidedMs !== undefined) return;
		const away = round.rules.requiredSurvivors?.filter((peer) => !this.#alive.has(peer)) ?? [];
		if (away.length === 0 || nowMs - round.openedMs < this.#voidAfterMs) return;
		const reason = `the last sum is lost and carried no noise, and ${away.length} of the sites that are to make the same one again are out of reach`;
		out.output({ kind: "waits", round: number, reason });
		this.#waits = true;
	}

	/** The sum was decided on and nobody could open it: this node goes on without it, and opens nothing more of it. */
	#giveUpLost(out: Collector, nowMs: number): void {
		const round = this.#rounds.get(this.#head.round);
		if (round?.decidedMs === undefined || round.released !== undefined || this.done) return;
		if (this.#head.round >= this.#options.rounds || nowMs - round.decidedMs < this.#voidAfterMs) return;
		out.persist(encodeWriteAhead({ kind: "closed", round: this.#head.round }));
		round.sum.close();
		const iteration = round.sum.value?.sum?.iteration ?? 0;
		const why = round.voided ?? { iteration, lost: this.#survivorsOf(round) };
		// The beacon is overdue too. If it still comes, its result replaces this one.
		if (round.beacon === "asked") this.#void(out, round, why, nowMs);
		this.#voidWithBeacon(out, round, why, nowMs);
	}

	#blame(out: Collector, peer: PeerId, code: string, what: string): void {
		out.fault({ peer, code, message: `${peer} ${what}`, proof: false });
	}

	#collector(): Collector {
		return new EffectCollector();
	}
}

/** Who counts for nothing, though it broke no rule: a rule's choice among the survivors, or a reputation's before the sum. */
function leftOutOf(
	survivors: readonly PeerId[],
	places: readonly number[] | undefined,
	reputed: readonly PeerId[] | undefined,
): Pick<RoundResult, "leftOut"> {
	if (places !== undefined) return { leftOut: places.map((place) => survivors[place] as PeerId) };
	return reputed === undefined ? {} : { leftOut: [...reputed] };
}
