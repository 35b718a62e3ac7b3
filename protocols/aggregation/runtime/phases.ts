/**
 * Runs a sequence of request phases. Unanswered requests are repeated with exponential backoff, and a phase
 * ends when all members have replied or its deadline passes.
 */
import type { PeerId } from "../../contract.ts";
import type { Step, Wait } from "../../wait.ts";
import type { AggregationTaskResult } from "../tasks/tasks.ts";
import { type AggregationMessage, encodeMessage } from "../wire/messages.ts";
import type { Context } from "./context.ts";
import type { Outbox } from "./outbox.ts";
import { type Ask, QUEUE_MS, Turns } from "./turns.ts";
import { vectorTimeMs } from "./vectorTime.ts";

/** How long a phase has waited. */
export interface Waited {
	/** The number of retransmissions. */
	readonly repetitions: number;
	/** The number of deadlines that have passed. */
	readonly timeouts: number;
}

/** The next phase, the end, a reason for giving up, or undefined to keep waiting. */
export type Next = Phase | "ended" | { readonly gaveUp: string } | undefined;

export interface Phase {
	readonly step: Step;
	/** Whether requests are large, so that members are asked a few at a time. */
	readonly inTurns?: boolean;
	/** Whether vectors are transferred. Retransmission is then delayed to avoid sending them twice. */
	readonly carriesVectors?: boolean;
	/** Whether replies require computation on whole vectors. */
	readonly worksOnVectors?: boolean;
	/** Overrides the default timeout. Time for vectors is added to it. */
	readonly timeoutMs?: number | undefined;
	/** Returns the members that have not replied. */
	missing(): readonly PeerId[];
	/** @param again whether the member has been asked before */
	ask(peer: PeerId, again: boolean, out: Outbox): void;
	/** Sends any further messages at the start and on each retransmission. */
	prompt?(again: boolean, out: Outbox): void;
	receive?(from: PeerId, message: AggregationMessage, blob: Uint8Array | undefined, out: Outbox): void;
	completed?(workId: string, result: AggregationTaskResult, out: Outbox): void;
	/** Called after every event. */
	next(waited: Waited, out: Outbox): Next;
}

const REPEAT_MS = 1000;
const MAX_REPEAT_MS = 8000;
/** The retransmission delay for vectors, as a fraction of the phase's time without training. */
const VECTOR_REPEAT_SHARE = 1 / 4;

export class Phases {
	readonly #context: Context;
	readonly #timers: { readonly repeat: string; readonly deadline: string };
	readonly #onEnd: (reason: string | undefined, out: Outbox) => void;
	#phase: Phase | undefined;
	#turns: Turns;
	#waited: Waited = { repetitions: 0, timeouts: 0 };
	#repeatMs = REPEAT_MS;

	/**
	 * @param name the prefix of the timer IDs that the caller passes to {@link expired}
	 * @param onEnd called once, with the reason if the last phase gave up
	 */
	constructor(context: Context, name: string, onEnd: (reason: string | undefined, out: Outbox) => void) {
		this.#context = context;
		this.#timers = { repeat: `${name}/repeat`, deadline: `${name}/deadline` };
		this.#onEnd = onEnd;
		this.#turns = new Turns(context.isSparse);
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
		this.#turns = new Turns(this.#context.isSparse);
		this.#waited = { repetitions: 0, timeouts: 0 };
		const vectorRepeatMs = (phaseTimeoutMs + this.#vectorMsOf(phase)) * VECTOR_REPEAT_SHARE;
		this.#repeatMs = phase.carriesVectors === true ? Math.max(REPEAT_MS, vectorRepeatMs) : REPEAT_MS;
		out.timer(this.#timers.repeat, this.#repeatMs);
		out.timer(this.#timers.deadline, this.#timeoutOf(phase));
		this.#ask(false, out);
		this.advance(out);
	}

	#timeoutOf(phase: Phase): number {
		const { config, isSparse } = this.#context;
		const queuedMs = phase.inTurns === true && isSparse ? QUEUE_MS : 0;
		return (phase.timeoutMs ?? config.phaseTimeoutMs) + this.#vectorMsOf(phase) + queuedMs;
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

	/** Moves to the next phase if the current one is complete. */
	advance(out: Outbox): void {
		const phase = this.#phase;
		if (phase === undefined) return;
		if (phase.inTurns === true) this.#askNext(phase, out);
		const next = phase.next(this.#waited, out);
		// Requests to this node itself were answered during the call.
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

	/** @returns false if the timer belongs to another component */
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
			// Members that have not had their turn must not time out.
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
		else if (again) this.#turns.askAgain(missing, this.#askerOf(phase, out));
		else this.#askNext(phase, out);
	}

	#askNext(phase: Phase, out: Outbox): void {
		this.#turns.askNext(this.#context.awaited(phase.missing()), this.#askerOf(phase, out));
	}

	/** Measuring a request costs little, because its encoding is cached. */
	#askerOf(phase: Phase, out: Outbox): Ask {
		return (peer, again) => {
			const first = out.sends.length;
			phase.ask(peer, again, out);
			if (peer === this.#context.self) return 0;
			return out.sends
				.slice(first)
				.reduce((bytes, { message, blob }) => bytes + encodeMessage(message).length + (blob?.length ?? 0), 0);
		};
	}
}
