/**
 * The node's view of one trainer process: what it declared when it attached, and the single outstanding
 * request. The process polls for requests and answers them. If it reattaches in between, it receives the same
 * request again.
 */
import { AlthingError } from "../../crypto/error.ts";
import type { TrainerMessage } from "../../src/techniques/training/local/trainerMessage.ts";
import type { HeldRecords } from "./heldRecords.ts";

/** Without a word for so long, the process counts as gone; while it works, its package speaks every ten seconds. */
const SILENCE_MS = 60_000;
/** After a restart of the node, its process is attached again by then. */
const BACK_MS = 60_000;

/** What a process brings. */
export interface Attached {
	/** Names one attachment: a later one ends it. */
	readonly session: string;
	/** Names and shapes of the trainable parameters. */
	readonly layout: readonly (readonly [string, readonly number[]])[];
	/** Hash of all that is not exchanged. */
	readonly base: string;
	/** That hash without non-persistent buffers, as the jobs of earlier releases state it. New jobs never do. */
	readonly formerBase?: string | undefined;
	readonly records: HeldRecords;
	/** Jobs that it has worked for, maybe before the node was started again. */
	readonly jobs?: readonly string[];
	/** It can clip each layer by itself. */
	readonly clipsLayers: boolean;
	/** Why its records cannot be clipped one by one, by its layers alone: then no private job is for it. */
	readonly unclipped?: string | undefined;
}

export interface Question {
	readonly id: number;
	readonly message: TrainerMessage;
}

/** A question whose arrays nobody else needs. */
export interface OwnedMessage extends TrainerMessage {
	/** Gives their memory back. */
	readonly free?: () => void;
}

interface OpenQuestion extends Question {
	/** Processes that were sent it. */
	sent: number;
	readonly settle: PromiseWithResolvers<TrainerMessage>;
	silence: NodeJS.Timeout;
}

export class Attachment {
	readonly #name: string;
	#attached: Attached | undefined;
	#open: OpenQuestion | undefined;
	#lastId = 0;
	/** The request that waits for a question. */
	#waiting: ((question: Question | undefined) => void) | undefined;
	/** Told when a process attaches. */
	readonly #awaited = new Set<() => void>();
	/** By job: ends the waiting of its latest round. */
	readonly #absences = new Map<
		string,
		{ readonly round: number; readonly over: PromiseWithResolvers<void> }
	>();
	/** By job that the trainer works for: ends the questions of its latest round. */
	readonly #rounds = new Map<string, { readonly round: number; readonly questions: AbortController }>();
	#turn: Promise<unknown> = Promise.resolve();

	constructor(name: string) {
		this.#name = name;
	}

	get attached(): Attached | undefined {
		return this.#attached;
	}

	/** What a process brings that is attached, or will be before so long. */
	async within(waitMs: number): Promise<Attached | undefined> {
		if (this.#attached !== undefined) return this.#attached;
		const { promise, resolve } = Promise.withResolvers<void>();
		const timer = setTimeout(resolve, waitMs);
		this.#awaited.add(resolve);
		await promise;
		clearTimeout(timer);
		this.#awaited.delete(resolve);
		return this.#attached;
	}

	/**
	 * What a process brings, as soon as one is attached: the others may need this organization for their round.
	 * @throws AlthingError `trainer.away` when the job has begun another round by then, or the node stops
	 */
	async forRound(jobId: string, round: number): Promise<Attached> {
		const known = this.#absences.get(jobId);
		if (known?.round !== round) known?.over.resolve();
		if (this.#attached === undefined) {
			const absence = known?.round === round ? known : { round, over: Promise.withResolvers<void>() };
			this.#absences.set(jobId, absence);
			await absence.over.promise;
			if (this.#absences.get(jobId) === absence) this.#absences.delete(jobId);
		}
		if (this.#attached === undefined) throw this.#away();
		return this.#attached;
	}

	attach(attached: Attached): void {
		this.#waiting?.(undefined);
		// A question names records by their numbers, which mean others now.
		if (this.#attached !== undefined && !this.#attached.records.equals(attached.records)) {
			this.#open?.settle.reject(this.#otherRecords());
			this.#open = undefined;
		}
		this.#attached = attached;
		for (const jobId of attached.jobs ?? [])
			if (!this.#rounds.has(jobId)) this.#rounds.set(jobId, { round: -1, questions: new AbortController() });
		this.#tell();
		this.#heard();
	}

	/** The open question, or the next one; undefined when there was none for so long. */
	async next(session: string, waitMs: number): Promise<Question | undefined> {
		const question = await this.#next(session, waitMs);
		if (question !== undefined && question === this.#open) this.#open.sent++;
		return question;
	}

	async #next(session: string, waitMs: number): Promise<Question | undefined> {
		this.#require(session);
		if (this.#open !== undefined) return this.#open;
		this.#waiting?.(undefined);
		const { promise, resolve } = Promise.withResolvers<Question | undefined>();
		const timer = setTimeout(() => resolve(undefined), waitMs);
		this.#waiting = resolve;
		const question = await promise;
		clearTimeout(timer);
		if (this.#waiting === resolve) this.#waiting = undefined;
		return question;
	}

	/**
	 * An answer that comes twice, or too late, counts for nothing.
	 * @returns whether that was the last one: the process has the trained model and ends
	 */
	answer(session: string, id: number, message: TrainerMessage): boolean {
		this.#require(session);
		if (this.#open?.id !== id) return false;
		const isLast = this.#open.message.facts.kind === "finished";
		this.#open.settle.resolve(message);
		// At once: the process asks for what is next in the same request.
		this.#open = undefined;
		if (isLast) this.#attached = undefined;
		return isLast;
	}

	/** The process is at work. @returns false when nobody waits for the answer any more */
	progress(session: string, id: number): boolean {
		this.#require(session);
		this.#heard();
		return this.#open?.id === id;
	}

	/**
	 * Asks, when earlier questions are answered.
	 * @param over ends the question, whether it waits for its turn or is open
	 * @throws AlthingError `trainer.away` when no process is attached, `trainer.silent` when it stops speaking
	 */
	ask(message: OwnedMessage, over?: AbortSignal): Promise<TrainerMessage> {
		const answer = this.#turn.then(() => this.#ask(message, over));
		this.#turn = answer.catch(() => {});
		return answer;
	}

	/**
	 * A round of a job begins: nobody waits for the answers to its earlier ones any more. A process that had to work
	 * them off would be late for all that follow. The same round may begin twice, as after a restart: both are answered.
	 * @returns asks as {@link ask} does; throws `trainer.late` as soon as the job is further
	 */
	beginRound(jobId: string, round: number): (message: OwnedMessage) => Promise<TrainerMessage> {
		const latest = this.#rounds.get(jobId);
		if (latest === undefined || latest.round < round) {
			this.#endRound(jobId);
			this.#rounds.set(jobId, { round, questions: new AbortController() });
		}
		const { questions } = this.#rounds.get(jobId)!;
		const over =
			latest !== undefined && latest.round > round ? AbortSignal.abort(this.#late()) : questions.signal;
		return ({ facts, ...rest }) => this.ask({ facts: { ...facts, job: jobId }, ...rest }, over);
	}

	/**
	 * A job has ended: a process that worked for it is given the trained model, also one that is only now coming back.
	 * @throws AlthingError as {@link ask} does
	 */
	async finish(jobId: string, parameters: () => Promise<Float32Array>): Promise<void> {
		this.#endRound(jobId);
		if ((await this.within(BACK_MS)) === undefined || !this.#rounds.delete(jobId)) return;
		await this.ask({ facts: { kind: "finished" }, arrays: { parameters: await parameters() } });
	}

	/** The process ends with an error while it works on a question: nobody need wait for its silence. */
	failed(session: string, id: number): void {
		this.#require(session);
		this.#attached = undefined;
		if (this.#open?.id !== id) return;
		const message = `the process of trainer ${this.#name} exited with an error; see its output`;
		this.#open.settle.reject(new AlthingError("trainer.failed", message, { trainer: this.#name }));
	}

	/** Its process is gone while it waited for a question; one that works may be started again in time. */
	left(session: string): void {
		if (this.#attached?.session !== session || this.#open !== undefined) return;
		this.#waiting?.(undefined);
		this.#attached = undefined;
	}

	/** The trainer is removed, or the node stops. */
	close(): void {
		this.#waiting?.(undefined);
		this.#tell();
		this.#open?.settle.reject(this.#away());
		this.#attached = undefined;
	}

	/** Whoever waits for a process looks again. */
	#tell(): void {
		for (const tell of this.#awaited) tell();
		for (const { over } of this.#absences.values()) over.resolve();
	}

	#endRound(jobId: string): void {
		this.#rounds.get(jobId)?.questions.abort(this.#late());
	}

	#late(): AlthingError {
		const message = `trainer ${this.#name} did not answer before the round ended`;
		return new AlthingError("trainer.late", message, { trainer: this.#name });
	}

	async #ask(message: OwnedMessage, over?: AbortSignal): Promise<TrainerMessage> {
		over?.throwIfAborted();
		if (this.#attached === undefined) throw this.#away();
		const settle = Promise.withResolvers<TrainerMessage>();
		const question = {
			id: ++this.#lastId,
			message,
			settle,
			sent: 0,
			silence: setTimeout(() => this.#silent(), SILENCE_MS),
		};
		this.#open = question;
		this.#waiting?.(question);
		const end = () => settle.reject(over?.reason);
		over?.addEventListener("abort", end);
		try {
			const answer = await settle.promise;
			// Who answers has all of it. Of two processes one may still be reading.
			if (question.sent === 1) message.free?.();
			return answer;
		} finally {
			over?.removeEventListener("abort", end);
			clearTimeout(question.silence);
			this.#open = undefined;
		}
	}

	#heard(): void {
		this.#open?.silence.refresh();
	}

	#silent(): void {
		this.#attached = undefined;
		const message = `trainer ${this.#name} has not responded for ${SILENCE_MS / 1000} s`;
		this.#open?.settle.reject(new AlthingError("trainer.silent", message, { trainer: this.#name }));
	}

	#require(session: string): void {
		if (this.#attached?.session === session) return;
		if (this.#attached === undefined) {
			const message = `No process is attached for ${this.#name}, because the node restarted or lost contact with it. Attach again.`;
			throw new AlthingError("trainer.not_attached", message, { trainer: this.#name });
		}
		const message = `Another process has replaced this one as trainer ${this.#name}. Attach again, or stop this process.`;
		throw new AlthingError("trainer.replaced", message, { trainer: this.#name });
	}

	#otherRecords(): AlthingError {
		const message = `the process of trainer ${this.#name} restarted with different records`;
		return new AlthingError("trainer.other_records", message, { trainer: this.#name });
	}

	#away(): AlthingError {
		const message = `no process is attached for trainer ${this.#name}; start it to take part from the next round`;
		return new AlthingError("trainer.away", message, { trainer: this.#name });
	}
}
