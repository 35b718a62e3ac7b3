/**
 * One party of a job with many rounds under MPC. Each round is a separate computation. Every party derives
 * the next global state from its outputs in the same way.
 *
 * The previous round's computation is kept until all parties have moved on, so that a party that missed its
 * outputs can request them. A failed round is repeated, without the cheater if one can be identified
 * (abortRecovery.ts).
 */
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields, sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Machine, PersistedStep } from "../../contract.ts";
import { type DecisionMessage, type DecisionSink, type Kept, quorum } from "../../decision/index.ts";
import { EffectCollector } from "../../effects.ts";
import type { Wait } from "../../wait.ts";
import type { MpcOutput, MpcTaskResult, Step } from "../contract.ts";
import { MpcJob } from "../job.ts";
import type { End } from "../messages.ts";
import { endMessage } from "../messages.ts";
import { standingIn } from "../writeAhead.ts";
import { AbortRecovery, type Gone, MAY_BE_OPENED, type Outcome } from "./abortRecovery.ts";
import type {
	AppliedRound,
	MpcRoundsOptions,
	RoundCollector,
	RoundOutput,
	RoundSetting,
	RoundStep,
	RoundTask,
	RoundTaskResult,
} from "./contract.ts";
import type { RoundMessage } from "./messages.ts";
import {
	applies,
	computes,
	keeps,
	roundsIn,
	type Trial,
	triesAgain,
	type WrittenRound,
} from "./writeAhead.ts";

interface Computation extends Trial {
	readonly round: number;
	readonly job: MpcJob;
	readonly place: number;
	readonly parties: readonly PeerId[];
	/** Hex hashes of the blobs that it has stored. */
	readonly blobs: string[];
	/** The ledger attempt that paid for it. */
	attempt: number;
}

const TIMERS = ["tick", "patience"];
const SILENCE = "silence";
/** A party that is silent for this long is excluded, if enough others remain. */
const SILENCE_MS = 3_600_000;
const AFTERMATH = "aftermath";
const AFTERMATH_TICK_MS = 250;
const LEFT_BEHIND = {
	code: "mpc.left_behind",
	reason: "the others continued without this organization after it sent nothing for an hour",
};
const LACKS_RESULT = {
	code: "mpc.left_behind",
	reason: "the others continued from a result for which this organization did not receive all shares",
};
/** The maximum number of repetitions of a round that fails without a party to blame. */
const MAX_REPEATS = 3;

export class MpcRounds
	implements Machine<RoundMessage, RoundTask, RoundTaskResult, RoundOutput, PersistedStep>
{
	readonly #options: MpcRoundsOptions;
	#last: AppliedRound | undefined;
	#state: Uint8Array;
	/** Undefined when all rounds are over. */
	#current: Computation | undefined;
	/** The previous round's computation. */
	#previous: Computation | undefined;
	/** Abort recoveries by trial. Earlier ones are kept for parties that missed their decision. */
	readonly #aftermaths = new Map<number, AbortRecovery>();
	/** The write-ahead records of each trial's decision. */
	readonly #decisions = new Map<number, Kept[]>();
	/** The time at which this party began to wait for another. */
	#waitingSinceMs: number | undefined;
	/** The arrival time of each party's latest message. */
	readonly #heardAtMs = new Map<PeerId, number>();
	/** Messages are ignored before the start. Their senders repeat them on request. */
	#isUnderWay = false;

	/** @throws AlthingError `mpc.bad_record`; `mpc.lost_state` if a blob that a record refers to is missing */
	constructor(options: MpcRoundsOptions) {
		this.#options = options;
		const { applied, written, decision } = roundsIn(options.writeAheads);
		const [before, last] = [applied.at(-2), applied.at(-1)];
		const initial = sha256(options.initialState);
		this.#last = last;
		this.#state = last === undefined ? options.initialState : this.#lookUp(last.state);
		// The previous round's shares are deleted once all parties have moved on.
		if (last !== undefined && standingIn(written(this.round).records).complete.length === 0)
			this.#previous = this.#computation(last.round, before?.state ?? initial, written(last.round));
		if (this.round < options.rounds)
			this.#current = this.#computation(this.round, last?.state ?? initial, written(this.round));
		const { trial } = this.#latest as Computation;
		this.#decisions.set(trial, [...decision(trial)]);
	}

	/** The current round, which equals the number of completed rounds. */
	get round(): number {
		return this.#last === undefined ? 0 : this.#last.round + 1;
	}

	get done(): boolean {
		return this.round >= this.#options.rounds;
	}

	get wait(): Wait | undefined {
		const current = this.#current;
		return current && { step: "computation", awaited: current.job.missing, remaining: current.parties };
	}

	get last(): AppliedRound | undefined {
		return this.#last;
	}

	/** The global state after the last completed round. */
	get state(): Uint8Array {
		return this.#state;
	}

	/** The outputs of the current round so far, by stage. */
	get opened(): ReadonlyMap<number, Uint8Array> {
		return this.#current?.job.learned ?? new Map();
	}

	start(nowMs: number): RoundStep {
		const out: RoundCollector = new EffectCollector();
		this.#isUnderWay = true;
		if (this.#previous !== undefined) this.#take(out, this.#previous, this.#previous.job.start(nowMs), nowMs);
		const current = this.#current;
		if (current !== undefined) {
			this.#take(out, current, current.job.start(nowMs), nowMs);
			this.#decideOn(out, current, nowMs);
		} else out.output({ kind: "done" });
		return out.effects();
	}

	connectivity(peer: PeerId, connected: boolean, nowMs: number): RoundStep {
		return this.#each(nowMs, (job) => job.connectivity(peer, connected, nowMs));
	}

	/**
	 * Returns the parties among `departed` without which the job cannot finish. The others can decide to repeat a round
	 * without them if they are enough, and if none of its results may be known.
	 */
	lacks(departed: readonly PeerId[]): PeerId[] {
		if (this.#current === undefined) return [];
		const { parties, gone, job } = this.#current;
		const { corruption, settingWithout } = this.#options;
		const silent = departed.filter((peer) => parties.includes(peer));
		const votes = quorum({ members: parties, corruption: Math.min(corruption, parties.length) });
		const canRepeat =
			!job.mayBeOpened &&
			parties.length - silent.length >= votes &&
			settingWithout([...gone, ...silent.map((peer) => ({ peer, why: "left" }) as const)]) !== undefined;
		return canRepeat ? [] : silent;
	}

	/** Proposes to continue without parties that have left the federation, as it would after their long silence. */
	leaveOut(departed: readonly PeerId[], nowMs: number): RoundStep {
		const current = this.#current;
		if (!this.#isUnderWay || current === undefined || !this.#mayGiveUp(current)) return {};
		const silent = departed.filter((peer) => current.parties.includes(peer));
		if (silent.length === 0 || this.lacks(silent).length > 0) return {};
		const out: RoundCollector = new EffectCollector();
		const reason = `${silent[0]} is no longer a member of the federation. Propose the job again`;
		this.#giveUp(out, current, { code: "mpc.silent", reason, cheaters: [], silent }, nowMs);
		return out.effects();
	}

	receive(from: PeerId, received: RoundMessage, nowMs: number, blob?: Uint8Array): RoundStep {
		if (!this.#isUnderWay) return {};
		if (this.#options.participants.includes(from)) this.#heardAtMs.set(from, nowMs);
		if ("decision" in received) return this.#hearDecision(from, received.trial, received.decision, nowMs);
		const { round, trial, message } = received;
		const [current, latest] = [this.#current, this.#latest];
		const out: RoundCollector = new EffectCollector();
		const aftermath = this.#aftermaths.get(trial);
		if (
			message.kind === "end" &&
			latest !== undefined &&
			this.#concerns(latest, from, { round, trial, message })
		) {
			const isBehind = round < latest.round && message.cheaters !== undefined && this.#mayKeepResult(latest);
			this.#hearEnd(out, latest, from, message, nowMs, isBehind);
			return out.effects();
		}
		if (current?.round === round && trial < current.trial) {
			// The sender has missed the decision.
			aftermath?.tell([from], this.#sink(out, trial));
			return out.effects();
		}
		const own = aftermath?.ownEnd;
		if (current?.trial === trial && own !== undefined && message.kind !== "want_outputs") {
			const asks =
				message.kind === "ready" || message.kind === "want" || (message.kind === "stored" && message.asks);
			// After a restart, the sender would wait for messages that never come.
			if (asks && round === current.round) this.#say(out, current, [from], own);
			// The sender has the result that this party lacks, and would wait for this party in the next round.
			else if (asks && round > current.round)
				this.#say(out, current, [from], { ...own, code: MAY_BE_OPENED });
			if (round >= current.round) return out.effects();
		}
		// A peer that is ahead is asked again once this party has caught up.
		return this.#each(nowMs, (job) => job.receive(from, message, nowMs, blob), { round, trial });
	}

	expired(timerId: string, nowMs: number): RoundStep {
		const [name, id] = split(timerId);
		if (name === SILENCE) return this.#leaveBehind(nowMs);
		if (name !== AFTERMATH) return this.#each(nowMs, (job) => job.expired(id, nowMs), computationOf(name));
		const out: RoundCollector = new EffectCollector();
		const latest = this.#latest;
		const aftermath = latest && this.#aftermaths.get(latest.trial);
		if (!this.#isUnderWay || latest === undefined || aftermath === undefined) return {};
		if (!aftermath.hasStopped && aftermath.isGraceOver(nowMs)) this.#stopLikeOthers(out, latest, nowMs);
		aftermath.tick(nowMs, this.#sink(out, latest.trial));
		out.timer(`${AFTERMATH}/`, AFTERMATH_TICK_MS);
		this.#settle(out, latest, aftermath, nowMs);
		if (latest === this.#current && aftermath.isHopeless(nowMs)) {
			const { by, code, reason } = aftermath.reason;
			this.#say(out, latest, this.#othersIn(latest), { code, reason });
			this.#stop(out, { by, code, reason });
		}
		return out.effects();
	}

	completed(workId: string, result: RoundTaskResult | Error, nowMs: number): RoundStep {
		const [name, id] = split(workId);
		const of = computationOf(name);
		// A stopped party may vote to repeat the round, so it must not store shares of this trial afterward.
		const isPresent = of.round === this.#current?.round && of.trial === this.#current.trial;
		const aftermath = isPresent ? this.#aftermaths.get(of.trial) : undefined;
		if (id !== "apply" && aftermath?.hasStopped === true) return {};
		// A computing party that restarts forgets that it has stopped. Dropping these inputs keeps it from
		// completing a new attempt.
		if (aftermath !== undefined && !(result instanceof Error) && result.kind === "shared") return {};
		if (id !== "apply")
			return this.#each(nowMs, (job) => job.completed(id, result as MpcTaskResult | Error, nowMs), of);
		const out: RoundCollector = new EffectCollector();
		if (!this.#isUnderWay || of.round !== this.round) return {};
		if (result instanceof Error) this.#end(out, result);
		else if (result.kind === "applied") this.#apply(out, result, nowMs);
		return out.effects();
	}

	#apply(
		out: RoundCollector,
		{ state, metrics }: Extract<RoundTaskResult, { kind: "applied" }>,
		nowMs: number,
	): void {
		const { round, attempt, trial, gone } = this.#current as Computation;
		const applied = { round, attempt, state: sha256(state), metrics };
		out.persist(applies(applied, state));
		this.#last = applied;
		this.#state = state;
		this.#previous = this.#current;
		// A stopped party may have moved on too. If not, it repeats its reason when asked.
		const aftermath = this.#aftermaths.get(trial);
		this.#aftermaths.delete(trial);
		this.#current = this.done
			? undefined
			: this.#computation(this.round, applied.state, { trial, repeats: 0, gone, records: [], blobs: [] });
		out.output({ kind: "round", applied, gone });
		const current = this.#current;
		if (current === undefined) {
			out.output({ kind: "done" });
			return;
		}
		this.#take(out, current, current.job.start(nowMs), nowMs);
		for (const [peer, end] of aftermath?.left ?? []) this.#hearEnd(out, current, peer, end, nowMs);
		this.#decideOn(out, current, nowMs);
	}

	/** Applies a step to the previous and current computations, or only to the given one. */
	#each(
		nowMs: number,
		step: (job: MpcJob) => Step,
		of?: Pick<Computation, "round"> & { readonly trial: number },
	): RoundStep {
		const out: RoundCollector = new EffectCollector();
		if (!this.#isUnderWay) return {};
		for (const computation of [this.#previous, this.#current]) {
			if (computation === undefined) continue;
			const { round, trial } = of ?? computation;
			if (round === computation.round && trial === computation.trial)
				this.#take(out, computation, step(computation.job), nowMs);
		}
		return out.effects();
	}

	/** Wraps a computation's effects as effects of its round. */
	#take(
		out: RoundCollector,
		of: Computation,
		{ send, setTimer, work, persist, faults, output }: Step,
		nowMs: number,
	): void {
		const { round, trial, gone, place } = of;
		for (const { to, message, blob } of send ?? []) out.send(to, { round, trial, message }, blob);
		for (const { id, afterMs } of setTimer ?? []) out.timer(`${nameOf(of)}/${id}`, afterMs);
		for (const { id, task } of work ?? [])
			out.work(`${nameOf(of)}/${id}`, { kind: "compute", round, gone, state: this.#state, place, task });
		for (const step of persist ?? []) {
			out.persist(computes(round, step));
			if (step.blob !== undefined) of.blobs.push(toHex(sha256(step.blob)));
		}
		for (const fault of faults ?? []) out.fault(fault);
		if (of === this.#current) for (const one of output ?? []) this.#onOutput(out, of, one, nowMs);
	}

	#onOutput(out: RoundCollector, of: Computation, output: MpcOutput, nowMs: number): void {
		const { round, gone } = of;
		switch (output.kind) {
			case "stage":
				of.attempt = output.attempt ?? 0;
				this.#forgetPrevious(out);
				return;
			case "opened":
				out.output({ ...output, round });
				return;
			case "again":
				out.output({ kind: "again", round, because: output.because, isAfterInputs: output.isAfterInputs });
				return;
			case "waits":
				out.output({ kind: "waits", missing: output.missing });
				if (this.#waitingSinceMs === undefined) out.timer(`${SILENCE}/`, SILENCE_MS);
				this.#waitingSinceMs ??= nowMs;
				return;
			case "continues":
				out.output(output);
				this.#waitNoMore(out);
				return;
			case "ended":
				// The others learn that this party is leaving, and may continue without it.
				if (output.cheaters === undefined) this.#stop(out, output);
				else this.#hearEnd(out, of, output.by, output, nowMs);
				return;
			case "done": {
				const { learned } = of.job;
				const opened = Array.from({ length: learned.size }, (_, stage) => learned.get(stage) as Uint8Array);
				out.work(`${nameOf(of)}/apply`, { kind: "apply", round, gone, state: this.#state, opened });
				return;
			}
		}
	}

	/** All parties have shared inputs that depend on the previous round, so none will request it again. */
	#forgetPrevious(out: RoundCollector): void {
		const previous = this.#previous;
		this.#previous = undefined;
		if (previous !== undefined) this.#forget(out, previous);
	}

	#forget(out: RoundCollector, computation: Computation): void {
		for (const id of TIMERS) out.timer(`${nameOf(computation)}/${id}`, null);
		if (computation.blobs.length > 0) out.output({ kind: "obsolete", blobs: computation.blobs });
	}

	// Recovery from a failed computation.

	/**
	 * The computation that a decision can concern. After the final round it is the last one, which others may
	 * still be in.
	 */
	get #latest(): Computation | undefined {
		return this.#current ?? this.#previous;
	}

	/** Whether a peer's `end` message concerns this party's current computation. */
	#concerns(
		latest: Computation,
		from: PeerId,
		{ round, trial, message }: { readonly round: number; readonly trial: number; readonly message: End },
	): boolean {
		if (!latest.parties.includes(from)) return false;
		if (trial === latest.trial && round === this.round - 1 && message.code === MAY_BE_OPENED) return true;
		if (this.#current === undefined) return false;
		const isHere = trial === latest.trial && round === latest.round;
		// A party that leaves is absent from all later computations.
		return isHere || (message.cheaters === undefined && trial <= latest.trial && round <= latest.round);
	}

	/**
	 * Whether corrupt parties can withhold a round's result, which requires at most 3 `threshold` computing
	 * parties.
	 */
	#mayKeepResult({ gone }: Computation): boolean {
		const { computing, threshold } = this.#settingWithout(gone);
		return computing <= 3 * threshold;
	}

	/** Resumes a decision that started before a restart, or before the round began. */
	#decideOn(out: RoundCollector, current: Computation, nowMs: number): void {
		const kept = this.#decisions.get(current.trial) ?? [];
		if (kept.length === 0 || current !== this.#current) return;
		const aftermath = this.#aftermathOf(out, current, nowMs);
		// This party may have voted to repeat the round, so it must not store shares of this trial.
		const hasVoted = kept.some((one) => "statement" in one && one.statement.kind !== "skip");
		if (hasVoted && aftermath.outcome === undefined) this.#stopLikeOthers(out, current, nowMs);
		else this.#settle(out, current, aftermath, nowMs);
	}

	/** Stops because others have, though this party has detected no fault. */
	#stopLikeOthers(out: RoundCollector, of: Computation, nowMs: number): void {
		// The others may have timed out slightly earlier.
		const isLong = nowMs - (this.#waitingSinceMs ?? nowMs) > SILENCE_MS / 2;
		const silent = isLong ? this.#silentAmong(of.job.missing, nowMs) : [];
		const [code, reason] = of.job.mayBeOpened
			? [
					MAY_BE_OPENED,
					"other parties stopped after the round's result may have been revealed, so it is not computed again",
				]
			: ["mpc.stopped", "other parties have stopped"];
		this.#giveUp(out, of, { code, reason, cheaters: [], silent }, nowMs);
	}

	/** A party that still answers may be waiting for a cheater itself, so only one that sends nothing counts as silent. */
	#silentAmong(missing: readonly PeerId[], nowMs: number): PeerId[] {
		const heardAtMs = (peer: PeerId) => this.#heardAtMs.get(peer) ?? Number.NEGATIVE_INFINITY;
		return missing.filter((peer) => nowMs - heardAtMs(peer) > SILENCE_MS / 2);
	}

	#waitNoMore(out: RoundCollector): void {
		this.#waitingSinceMs = undefined;
		out.timer(`${SILENCE}/`, null);
	}

	/** Proposes to continue without parties that have been silent for too long, if enough remain. */
	#leaveBehind(nowMs: number): RoundStep {
		const out: RoundCollector = new EffectCollector();
		const current = this.#current;
		if (!this.#isUnderWay || current === undefined || this.#waitingSinceMs === undefined) return {};
		const missing = current.job.missing.filter(
			(peer) => this.#options.settingWithout([...current.gone, { peer, why: "left" }]) !== undefined,
		);
		out.timer(`${SILENCE}/`, SILENCE_MS);
		const silent = this.#silentAmong(missing, nowMs);
		const reason =
			silent.length > 0
				? `no message has arrived from ${silent.join(", ")} for an hour`
				: "the computation has stalled for an hour, though every awaited party responds";
		if (missing.length > 0 && this.#mayGiveUp(current))
			this.#giveUp(out, current, { code: "mpc.silent", reason, cheaters: [], silent }, nowMs);
		return out.effects();
	}

	#mayGiveUp({ trial, job }: Computation): boolean {
		return this.#aftermaths.get(trial)?.hasStopped !== true && !job.mayBeOpened;
	}

	/** Stops computing and announces the reason. */
	#giveUp(out: RoundCollector, of: Computation, end: End, nowMs: number): void {
		this.#say(out, of, this.#othersIn(of), end);
		this.#hearEnd(out, of, this.#self, end, nowMs);
	}

	/** @param isBehind the sender may lack the previous round's result */
	#hearEnd(
		out: RoundCollector,
		of: Computation,
		from: PeerId,
		end: End,
		nowMs: number,
		isBehind = false,
	): void {
		const aftermath = this.#aftermathOf(out, of, nowMs);
		aftermath.hear(from, end, isBehind, this.#sink(out, of.trial));
		this.#settle(out, of, aftermath, nowMs);
	}

	#hearDecision(from: PeerId, trial: number, message: DecisionMessage, nowMs: number): RoundStep {
		const out: RoundCollector = new EffectCollector();
		const latest = this.#latest;
		const isPresent = latest?.trial === trial;
		// An excluded party cannot stop the others.
		if (isPresent && !latest.parties.includes(from)) return {};
		const aftermath = isPresent ? this.#aftermathOf(out, latest, nowMs) : this.#aftermaths.get(trial);
		aftermath?.receive(from, message, this.#sink(out, trial));
		if (isPresent && aftermath !== undefined) this.#settle(out, latest, aftermath, nowMs);
		return out.effects();
	}

	#aftermathOf(out: RoundCollector, of: Computation, nowMs: number): AbortRecovery {
		const known = this.#aftermaths.get(of.trial);
		if (known !== undefined) return known;
		const { self, federationId, jobId, corruption } = this.#options;
		const { round, trial, repeats, gone, parties } = of;
		const { computing, threshold } = this.#settingWithout(gone);
		const aftermath = new AbortRecovery({
			self,
			federationId,
			jobId,
			trial,
			round,
			members: [...parties].sort(),
			corruption,
			computing: parties.slice(0, computing),
			threshold,
			mayRepeat: repeats < MAX_REPEATS,
			mayBeOpened: () => of.job.mayBeOpened,
			isEnoughWithout: (one) => this.#options.settingWithout([...gone, one]) !== undefined,
			kept: this.#decisions.get(trial) ?? [],
			sinceMs: nowMs,
		});
		this.#aftermaths.set(trial, aftermath);
		out.timer(`${AFTERMATH}/`, AFTERMATH_TICK_MS);
		return aftermath;
	}

	#settle(out: RoundCollector, of: Computation, aftermath: AbortRecovery, nowMs: number): void {
		const { outcome } = aftermath;
		if (!this.#isUnderWay || outcome === undefined || of !== this.#latest) return;
		// The others have moved on from a result that this party may still receive.
		if (outcome === "unknown" && !aftermath.hasStopped) return;
		out.timer(`${AFTERMATH}/`, null);
		// Send the certificate first, since peers may depend on this party's vote.
		aftermath.tell(this.#othersIn(of), this.#sink(out, of.trial));
		if (of !== this.#current) return;
		if (outcome === "unknown") {
			this.#say(out, of, this.#othersIn(of), LACKS_RESULT);
			this.#stop(out, { by: this.#self, ...LACKS_RESULT });
			return;
		}
		const next = trialAfter(of, outcome);
		const own = next?.gone.find(({ peer }) => peer === this.#self);
		if (next === undefined || own !== undefined) {
			const isBehind = own?.why === "left" && !aftermath.hasStopped;
			this.#stop(out, isBehind ? { by: this.#self, ...LEFT_BEHIND } : aftermath.reason);
			return;
		}
		out.persist(triesAgain(of.round, next));
		this.#forget(out, of);
		this.#waitNoMore(out);
		out.output({
			kind: "failed",
			round: of.round,
			gone: outcome.kind === "without" ? outcome.gone : undefined,
		});
		const from = this.#last?.state ?? sha256(this.#options.initialState);
		this.#current = this.#computation(of.round, from, { ...next, records: [], blobs: [] });
		this.#take(out, this.#current, this.#current.job.start(nowMs), nowMs);
	}

	#say(out: RoundCollector, { round, trial }: Computation, to: readonly PeerId[], end: End): void {
		out.sendAll(to, { round, trial, message: endMessage(end) });
	}

	#sink(out: RoundCollector, trial: number): DecisionSink {
		return {
			persist: (kept) => {
				this.#decisions.set(trial, [...(this.#decisions.get(trial) ?? []), kept]);
				out.persist(keeps(trial, kept));
			},
			send: (to, decision) => out.sendAll(to, { trial, decision }),
			fault: (fault) => out.fault(fault),
		};
	}

	#stop(out: RoundCollector, why: Pick<End, "code" | "reason"> & { readonly by: PeerId }): void {
		this.#isUnderWay = false;
		const { by, code, reason } = why;
		out.output({ kind: "ended", by, code, reason });
	}

	#end(out: RoundCollector, error: Error): void {
		const code = error instanceof AlthingError ? error.code : "mpc.failed";
		this.#stop(out, { by: this.#self, code, reason: error.message });
	}

	get #self(): PeerId {
		return this.#options.self.peer;
	}

	#othersIn({ parties }: Computation): PeerId[] {
		return parties.filter((peer) => peer !== this.#self);
	}

	#settingWithout(gone: readonly Gone[]): RoundSetting {
		const setting = this.#options.settingWithout(gone);
		if (setting !== undefined) return setting;
		throw new AlthingError("mpc.bad_record", "a journal record leaves too few parties for the job's rounds");
	}

	/**
	 * @param from hash of the round's starting state. It is part of the plan hash, so parties with different
	 *   states cannot compute together.
	 */
	#computation(round: number, from: Uint8Array, written: WrittenRound): Computation {
		const { federationId, jobId, phaseTimeoutMs, random, stored } = this.#options;
		const { records, blobs, trial, repeats, gone } = written;
		const { planHash, placesIn, computing, threshold, stages } = this.#settingWithout(gone);
		const parties = placesIn(round, from, trial);
		const job = new MpcJob({
			self: this.#self,
			federationId,
			jobId,
			phaseTimeoutMs,
			random,
			computing,
			threshold,
			stages,
			planHash: hashFields("althing/mpc-round/1", planHash, round, from, ...(trial === 0 ? [] : [trial])),
			parties,
			recipients: parties,
			writeAheads: records,
			stored,
		});
		const attempt = standingIn(records).complete.at(-1)?.attempt ?? 0;
		const place = parties.indexOf(this.#self);
		return { round, trial, repeats, gone, job, place, parties, blobs: [...blobs], attempt };
	}

	#lookUp(hash: Uint8Array): Uint8Array {
		const bytes = this.#options.stored.get(toHex(hash));
		if (bytes !== undefined) return bytes;
		throw new AlthingError(
			"mpc.lost_state",
			`the next round's starting state ${toHex(hash).slice(0, 12)} is damaged or missing on this node's disk`,
		);
	}
}

/** @returns undefined if the job ends */
function trialAfter({ trial, repeats, gone }: Trial, outcome: Outcome): Trial | undefined {
	switch (outcome.kind) {
		case "end":
			return undefined;
		case "again":
			return { trial: trial + 1, repeats: repeats + 1, gone };
		case "without":
			return { trial: trial + 1, repeats, gone: [...gone, outcome.gone] };
	}
}

/** The prefix of a computation's timer and task IDs. */
function nameOf({ round, trial }: Pick<Computation, "round" | "trial">): string {
	return `${round}.${trial}`;
}

function computationOf(name: string): { readonly round: number; readonly trial: number } {
	const [round, trial] = name.split(".").map(Number);
	return { round: round as number, trial: trial as number };
}

/** Splits an ID at its first slash. */
function split(id: string): readonly [string, string] {
	const at = id.indexOf("/");
	return [id.slice(0, at), id.slice(at + 1)];
}
