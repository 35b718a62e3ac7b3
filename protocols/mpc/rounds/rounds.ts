/**
 * One party of a job with many rounds under MPC. Each round is a separate computation. Every party derives
 * the next global state from its outputs in the same way.
 *
 * The previous round's computation is kept until all parties have moved on, so that a party that missed its
 * outputs can request them. A failed round is repeated, without the cheater if one can be identified
 * (abortRecovery.ts).
 */
import { toHex } from "../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../crypto/error.ts";
import { hashFields, sha256 } from "../../../crypto/primitives/hash.ts";
import type { PeerId } from "../../../crypto/primitives/identity.ts";
import type { Machine, PersistedStep } from "../../contract.ts";
import type { DecisionMessage, DecisionSink, Kept } from "../../decision/index.ts";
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
	/** Hashes, in hex, of what it has stored. */
	readonly blobs: string[];
	/** Of the ledger's. */
	attempt: number;
}

const TIMERS = ["tick", "patience"];
const SILENCE = "silence";
/** Who says nothing for so long is left behind, if enough others are there. */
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
/** Of a round that fails without anybody to blame. */
const MAX_REPEATS = 3;

export class MpcRounds
	implements Machine<RoundMessage, RoundTask, RoundTaskResult, RoundOutput, PersistedStep>
{
	readonly #options: MpcRoundsOptions;
	#last: AppliedRound | undefined;
	#state: Uint8Array;
	/** Undefined when all rounds are over. */
	#current: Computation | undefined;
	/** Of the round before. */
	#previous: Computation | undefined;
	/** By trial: of the present one, once somebody has stopped, and of earlier ones, for who has not heard of them. */
	readonly #aftermaths = new Map<number, AbortRecovery>();
	/** By trial: what is on the disk of the decision on it. */
	readonly #decisions = new Map<number, Kept[]>();
	/** This party has waited for somebody since. */
	#waitingSinceMs: number | undefined;
	/** By party: when its latest message came. */
	readonly #heardAtMs = new Map<PeerId, number>();
	/** Before it has started nothing is taken: everybody asks for what is missing. */
	#isUnderWay = false;

	/** @throws AlthingError `mpc.bad_record`, `mpc.lost_state` when what a record names is not stored */
	constructor(options: MpcRoundsOptions) {
		this.#options = options;
		const { applied, written, decision } = roundsIn(options.promises);
		const [before, last] = [applied.at(-2), applied.at(-1)];
		const initial = sha256(options.initialState);
		this.#last = last;
		this.#state = last === undefined ? options.initialState : this.#lookUp(last.state);
		// Once all have gone on from it, its shares are gone.
		if (last !== undefined && standingIn(written(this.round).records).complete.length === 0)
			this.#previous = this.#computation(last.round, before?.state ?? initial, written(last.round));
		if (this.round < options.rounds)
			this.#current = this.#computation(this.round, last?.state ?? initial, written(this.round));
		const { trial } = this.#latest as Computation;
		this.#decisions.set(trial, [...decision(trial)]);
	}

	/** The round that is under way; so many are over. */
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

	/** After the last round. */
	get state(): Uint8Array {
		return this.#state;
	}

	/** By stage: what the round that is under way has opened so far. */
	get opened(): ReadonlyMap<number, Uint8Array> {
		return this.#current?.job.learned ?? new Map();
	}

	start(nowMs: number): RoundStep {
		const out = this.#collector();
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

	receive(from: PeerId, received: RoundMessage, nowMs: number, blob?: Uint8Array): RoundStep {
		if (!this.#isUnderWay) return {};
		if (this.#options.participants.includes(from)) this.#heardAtMs.set(from, nowMs);
		if ("decision" in received) return this.#hearDecision(from, received.trial, received.decision, nowMs);
		const { round, trial, message } = received;
		const [current, latest] = [this.#current, this.#latest];
		const out = this.#collector();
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
			// It has not heard of what was decided.
			aftermath?.tell([from], this.#sink(out, trial));
			return out.effects();
		}
		const own = aftermath?.ownEnd;
		if (current?.trial === trial && own !== undefined && message.kind !== "want_outputs") {
			const asks =
				message.kind === "ready" || message.kind === "want" || (message.kind === "stored" && message.asks);
			// After a restart it would wait for words that do not come.
			if (asks && round === current.round) this.#say(out, current, [from], own);
			// It has what this party lacks, and would wait for it in the next round.
			else if (asks && round > current.round)
				this.#say(out, current, [from], { ...own, code: MAY_BE_OPENED });
			if (round >= current.round) return out.effects();
		}
		// Who is ahead is asked again once this party has caught up.
		return this.#each(nowMs, (job) => job.receive(from, message, nowMs, blob), { round, trial });
	}

	expired(timerId: string, nowMs: number): RoundStep {
		const [name, id] = split(timerId);
		if (name === SILENCE) return this.#leaveBehind(nowMs);
		if (name !== AFTERMATH) return this.#each(nowMs, (job) => job.expired(id, nowMs), computationOf(name));
		const out = this.#collector();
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
		// Whoever has stopped may agree that the round begins again: it must not store shares of this one after that.
		const isPresent = of.round === this.#current?.round && of.trial === this.#current.trial;
		const aftermath = isPresent ? this.#aftermaths.get(of.trial) : undefined;
		if (id !== "apply" && aftermath?.hasStopped === true) return {};
		// A computing party that restarts forgets that it has stopped. Without these inputs it completes no new attempt.
		if (aftermath !== undefined && !(result instanceof Error) && result.kind === "shared") return {};
		if (id !== "apply")
			return this.#each(nowMs, (job) => job.completed(id, result as MpcTaskResult | Error, nowMs), of);
		const out = this.#collector();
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
		// Who stopped may have gone on as well; who did not says so again when it is asked.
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

	/** A step of the computations that are there, or of one. */
	#each(
		nowMs: number,
		step: (job: MpcJob) => Step,
		of?: Pick<Computation, "round"> & { readonly trial: number },
	): RoundStep {
		const out = this.#collector();
		if (!this.#isUnderWay) return {};
		for (const computation of [this.#previous, this.#current]) {
			if (computation === undefined) continue;
			const { round, trial } = of ?? computation;
			if (round === computation.round && trial === computation.trial)
				this.#take(out, computation, step(computation.job), nowMs);
		}
		return out.effects();
	}

	/** What a computation asks for, as its round's. */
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
				// The others hear that this party leaves, and may go on without it.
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

	/** Everybody has shared something that follows from the last round: nobody asks about it any more. */
	#forgetPrevious(out: RoundCollector): void {
		const previous = this.#previous;
		this.#previous = undefined;
		if (previous !== undefined) this.#forget(out, previous);
	}

	#forget(out: RoundCollector, computation: Computation): void {
		for (const id of TIMERS) out.timer(`${nameOf(computation)}/${id}`, null);
		if (computation.blobs.length > 0) out.output({ kind: "obsolete", blobs: computation.blobs });
	}

	// --- what becomes of a computation that failed ---------------------------------------------

	/** What a decision may be about: when all rounds are over the last one, in which others may still be. */
	get #latest(): Computation | undefined {
		return this.#current ?? this.#previous;
	}

	/** Whether somebody's end has to do with where this party is. */
	#concerns(
		latest: Computation,
		from: PeerId,
		{ round, trial, message }: { readonly round: number; readonly trial: number; readonly message: End },
	): boolean {
		if (!latest.parties.includes(from)) return false;
		if (trial === latest.trial && round === this.round - 1 && message.code === MAY_BE_OPENED) return true;
		if (this.#current === undefined) return false;
		const isHere = trial === latest.trial && round === latest.round;
		// Who leaves is gone from whatever comes later.
		return isHere || (message.cheaters === undefined && trial <= latest.trial && round <= latest.round);
	}

	/** Whether those who may be corrupt can keep a round's result from others: not among more than three times as many. */
	#mayKeepResult({ gone }: Computation): boolean {
		const { computing, threshold } = this.#settingWithout(gone);
		return computing <= 3 * threshold;
	}

	/** Goes on with a decision that was under way before a restart, or before the round began. */
	#decideOn(out: RoundCollector, current: Computation, nowMs: number): void {
		const kept = this.#decisions.get(current.trial) ?? [];
		if (kept.length === 0 || current !== this.#current) return;
		const aftermath = this.#aftermathOf(out, current, nowMs);
		// What it has voted for may be that the round begins again: it stores no shares of this trial any more.
		const hasVoted = kept.some((one) => "statement" in one && one.statement.kind !== "skip");
		if (hasVoted && aftermath.outcome === undefined) this.#stopLikeOthers(out, current, nowMs);
		else this.#settle(out, current, aftermath, nowMs);
	}

	/** Others have stopped, and this party has found nothing out itself. */
	#stopLikeOthers(out: RoundCollector, of: Computation, nowMs: number): void {
		// Others may have lost patience a little earlier.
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

	/** Somebody has said nothing for long: the others go on without it, if they can. */
	#leaveBehind(nowMs: number): RoundStep {
		const out = this.#collector();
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
		const hasStopped = this.#aftermaths.get(current.trial)?.hasStopped === true;
		if (missing.length > 0 && !hasStopped && !current.job.mayBeOpened)
			this.#giveUp(out, current, { code: "mpc.silent", reason, cheaters: [], silent }, nowMs);
		return out.effects();
	}

	/** This party stops computing, and says why. */
	#giveUp(out: RoundCollector, of: Computation, end: End, nowMs: number): void {
		this.#say(out, of, this.#othersIn(of), end);
		this.#hearEnd(out, of, this.#self, end, nowMs);
	}

	/** @param isBehind it may lack the result of the round before */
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
		const out = this.#collector();
		const latest = this.#latest;
		const isPresent = latest?.trial === trial;
		// Who is out of the job stops nobody.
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
		// The others have gone on from what this party may still learn.
		if (outcome === "unknown" && !aftermath.hasStopped) return;
		out.timer(`${AFTERMATH}/`, null);
		// Whoever counted on this party's word is told before it says no more.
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

	/** @param from hash of the state that the round starts from: who has another one computes something else */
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
			promises: records,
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

	#collector(): RoundCollector {
		return new EffectCollector();
	}
}

/** @returns undefined where the job ends */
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

/** In timers and work. */
function nameOf({ round, trial }: Pick<Computation, "round" | "trial">): string {
	return `${round}.${trial}`;
}

function computationOf(name: string): { readonly round: number; readonly trial: number } {
	const [round, trial] = name.split(".").map(Number);
	return { round: round as number, trial: trial as number };
}

/** Before and after the first slash. */
function split(id: string): readonly [string, string] {
	const at = id.indexOf("/");
	return [id.slice(0, at), id.slice(at + 1)];
}
