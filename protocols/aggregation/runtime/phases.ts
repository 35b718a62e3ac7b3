/**
 * Drives somebody who asks all others for something, phase after phase: it repeats what is unanswered, ever more
 * slowly, and goes on when everybody answered or the phase's time is over. Each phase is an object of its own.
 */
import type { PeerId } from "../../contract.ts";
import type { Step, Wait } from "../../wait.ts";
import type { AggregationTaskResult } from "../tasks/tasks.ts";
import type { AggregationMessage } from "../wire/messages.ts";
import type { Context } from "./context.ts";
import type { Outbox } from "./outbox.ts";
import { Turns } from "./turns.ts";
import { vectorTimeMs } from "./vectorTime.ts";

/** How long a phase has waited. */
export interface Waited {
	/** Times that it asked again. */
	readonly repetitions: number;
	/** Times that its time was over. */
	readonly timeouts: number;
}

/** What follows a phase: another one, nothing, or the reason why there is no going on. */
export type Next = Phase | "ended" | { readonly gaveUp: string } | undefined;

export interface Phase {
	readonly step: Step;
	/** What is sent is large: members are asked a few at a time. */
	readonly inTurns?: boolean;
	/** What is sent or awaited has the size of a vector: it is repeated later, or it would be under way twice. */
	readonly carriesVectors?: boolean;
	/** What is awaited takes its author's way through whole vectors. */
	readonly worksOnVectors?: boolean;
	/** Its time, where that is not the same as every phase's; vectors are given theirs besides. */
	readonly timeoutMs?: number | undefined;
	/** Members whose answer is not here. */
	missing(): readonly PeerId[];
	/** @param again the member was asked before */
	ask(peer: PeerId, again: boolean, out: Outbox): void;
	/** Whatever else is to be said when members are asked, or asked again. */
	prompt?(again: boolean, out: Outbox): void;
	receive?(from: PeerId, message: AggregationMessage, blob: Uint8Array | undefined, out: Outbox): void;
	completed?(workId: string, result: AggregationTaskResult, out: Outbox): void;
	/** Asked after everything that happens. @returns what follows; undefined to go on waiting */
	next(waited: Waited, out: Outbox): Next;
}

const REPEAT_MS = 1000;
const MAX_REPEAT_MS = 8000;
/** What carries vectors is repeated after this share of the time that a phase has for them, training left aside. */
const VECTOR_REPEAT_SHARE = 1 / 4;

export class Phases {
	readonly #context: Context;
	readonly #timers: { readonly repeat: string; readonly deadline: string };
	readonly #onEnd: (reason: string | undefined, out: Outbox) => void;
	#phase: Phase | undefined;
	#turns = new Turns();
	#waited: Waited = { repetitions: 0, timeouts: 0 };
	#repeatMs = REPEAT_MS;

	/**
	 * @param name begins the names of the timers that the owner passes on to {@link expired}
	 * @param onEnd called once, with the reason if the last phase gave up
	 */
	constructor(context: Context, name: string, onEnd: (reason: string | undefined, out: Outbox) => void) {
		this.#context = context;
		this.#timers = { repeat: `${name}/repeat`, deadline: `${name}/deadline` };
		this.#onEnd = onEnd;
	}

	get ended(): boolean {
		return this.#phase === undefined;
	}

	get wait(): Wait | undefined {
		const phase = this.#phase;
		return phase && { step: phase.step, awaited: this.#context.awaited(phase.missing()) };
	}

	enter(phase: Phase, out: Outbox): void {
		const { phaseTimeoutMs } = this.#context.config;
		this.#phase = phase;
		this.#turns = new Turns();
		this.#waited = { repetitions: 0, timeouts: 0 };
		const vectorRepeatMs = (phaseTimeoutMs + this.#vectorMsOf(phase)) * VECTOR_REPEAT_SHARE;
		this.#repeatMs = phase.carriesVectors === true ? Math.max(REPEAT_MS, vectorRepeatMs) : REPEAT_MS;
		out.timer(this.#timers.repeat, this.#repeatMs);
		out.timer(this.#timers.deadline, this.#timeoutOf(phase));
		this.#ask(false, out);
		this.advance(out);
	}

	#timeoutOf(phase: Phase): number {
		return (phase.timeoutMs ?? this.#context.config.phaseTimeoutMs) + this.#vectorMsOf(phase);
	}

	#vectorMsOf({ carriesVectors, worksOnVectors }: Phase): number {
		const { config, selected } = this.#context;
		return carriesVectors || worksOnVectors ? vectorTimeMs(config, selected.length) : 0;
	}

	receive(from: PeerId, message: AggregationMessage, blob: Uint8Array | undefined, out: Outbox): void {
		if (this.#phase === undefined) return;
		this.#phase.receive?.(from, message, blob, out);
		this.advance(out);
	}

	completed(workId: string, result: AggregationTaskResult, out: Outbox): void {
		if (this.#phase === undefined) return;
		this.#phase.completed?.(workId, result, out);
		this.advance(out);
	}

	/** Goes on when nothing more is to be waited for; a member that is gone may be the one that was. */
	advance(out: Outbox): void {
		const phase = this.#phase;
		if (phase === undefined) return;
		if (phase.inTurns === true) this.#askNext(phase, out);
		const next = phase.next(this.#waited, out);
		// What was asked of this node itself was answered within the call.
		if (next === undefined || this.#phase !== phase) return;
		if (next === "ended") this.end(undefined, out);
		else if ("gaveUp" in next) this.end(next.gaveUp, out);
		else this.enter(next, out);
	}

	end(reason: string | undefined, out: Outbox): void {
		if (this.#phase === undefined) return;
		this.#phase = undefined;
		out.timer(this.#timers.repeat, null);
		out.timer(this.#timers.deadline, null);
		this.#onEnd(reason, out);
	}

	/** @returns false for a timer of somebody else's */
	expired(timerId: string, out: Outbox): boolean {
		const { repeat, deadline } = this.#timers;
		if (timerId !== repeat && timerId !== deadline) return false;
		const phase = this.#phase;
		if (phase === undefined) return true;
		if (timerId === repeat) {
			this.#waited = { ...this.#waited, repetitions: this.#waited.repetitions + 1 };
			this.#ask(true, out);
			this.#repeatMs = Math.max(this.#repeatMs, Math.min(2 * this.#repeatMs, MAX_REPEAT_MS));
			out.timer(repeat, this.#repeatMs);
		} else {
			// Nobody is left out whose turn had not come.
			if (phase.inTurns === true && this.#turns.isOpen(this.#context.awaited(phase.missing())))
				this.#ask(true, out);
			else this.#waited = { ...this.#waited, timeouts: this.#waited.timeouts + 1 };
			out.timer(deadline, this.#timeoutOf(phase));
		}
		this.advance(out);
		return true;
	}

	#ask(again: boolean, out: Outbox): void {
		const phase = this.#phase;
		if (phase === undefined) return;
		phase.prompt?.(again, out);
		const missing = phase.missing();
		if (phase.inTurns !== true) for (const peer of missing) phase.ask(peer, again, out);
		else if (again) for (const peer of this.#turns.again(missing)) phase.ask(peer, true, out);
		else this.#askNext(phase, out);
	}

	#askNext(phase: Phase, out: Outbox): void {
		for (const peer of this.#turns.next(this.#context.awaited(phase.missing()))) phase.ask(peer, false, out);
	}
}
