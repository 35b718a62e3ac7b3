/**
 * The node's view of one trainer process: what it declared when it attached, and the single outstanding
 * request. The process polls for requests and answers them. If it reattaches in between, it receives the same
 * request again.
 *
 * A process on another machine may be preempted at any time. Its disappearance is an absence, not a failure.
 */

import { isDeepStrictEqual } from "node:util";
import { AlthingError } from "../../crypto/error.ts";
import type { PeftAdapter } from "../../src/learning/formats/peftAdapter.ts";
import type { LearningRateFactors } from "../../src/techniques/training/job/learningRateFactors.ts";
import { TRAINER_LEFT } from "../../src/techniques/training/local/attachedTrainer.ts";
import type { TrainerMessage } from "../../src/techniques/training/local/trainerMessage.ts";
import { CodeFailure } from "../api/jobs/codeFailure.ts";
import { oneAtATime } from "../api/oneAtATime.ts";
import type { FlareApp, FlowerApp } from "./apps.ts";
import type { HeldRecords } from "./heldRecords.ts";

/** A process that is silent for this long counts as gone. The SDK reports progress at least every ten seconds. */
const SILENCE_MS = 60_000;
/** How long a process may take to reattach after the node restarts. */
const BACK_MS = 60_000;
/** The round of a job that is known only because the process says that it has worked on it. */
const ONLY_STATED = -1;

/** The facts that a process declares when it attaches. */
export interface Attached {
	/** Identifies one attachment. A later attachment invalidates it. */
	readonly session: string;
	/** The IP address of a process on another machine. */
	readonly address?: string | undefined;
	/** Names and shapes of the trainable parameters. */
	readonly layout: readonly (readonly [string, readonly number[]])[];
	/**
	 * Names and shapes of the buffers that training changes. Their values follow the parameters. The list may depend on
	 * records, so a job with noise must not.
	 */
	readonly buffers?: Attached["layout"] | undefined;
	/** Whether its kinds of layers, whatever the records, make the model useless with its initial buffers. */
	readonly needsBuffers?: boolean | undefined;
	/** The hash of the frozen parameters and buffers. */
	readonly base: string;
	readonly adapter?: PeftAdapter | undefined;
	readonly records: HeldRecords;
	/** The same records under the digests of earlier releases, if those differ. New datasets never use them. */
	readonly formerRecords?: HeldRecords | undefined;
	/** The jobs that the process has worked on, possibly before the node restarted. */
	readonly jobs?: readonly string[];
	/** Whether it supports per-layer clipping. */
	readonly clipsLayers: boolean;
	/** The reason why its layers do not support per-record clipping, which rules out record-level privacy. */
	readonly unclipped?: string | undefined;
	/** The factors that untuned jobs get for its adapters and pretrained layers. */
	readonly learningRateFactors?: LearningRateFactors | undefined;
	/** The names of the metrics that it defines. */
	readonly metrics?: readonly string[] | undefined;
	readonly flower?: FlowerApp | undefined;
	readonly flare?: FlareApp | undefined;
	/** An app's ALTHING_RECORD_COUNT. */
	readonly statedRecords?: number | undefined;
	/** Whether it has a training loop of its own for the records that the node names. */
	readonly epoch?: boolean | undefined;
}

export interface Question {
	readonly id: number;
	readonly message: TrainerMessage;
	/** How many sockets are still sending the message. They read its arrays in place. */
	writers: number;
}

/** A request that owns its arrays. */
export interface OwnedMessage extends TrainerMessage {
	/** Frees the arrays. */
	readonly free?: () => void;
}

interface OpenRequest extends Question {
	/** The process that it was made for. */
	readonly recipient: Attached;
	readonly settle: PromiseWithResolvers<TrainerMessage>;
	silence: NodeJS.Timeout;
}

/** Whether a process has the same records and model as an earlier one, and so can answer its requests. */
export function canTakeOver(later: Attached, earlier: Attached): boolean {
	const listModel = ({ base, layout, buffers, adapter }: Attached) => [
		base,
		layout,
		buffers,
		adapter?.config,
	];
	return later.records.equals(earlier.records) && isDeepStrictEqual(listModel(later), listModel(earlier));
}

export class Attachment {
	readonly #name: string;
	#attached: Attached | undefined;
	/** Whether the latest process was on another machine, and has reported no failure. */
	#isRemote = false;
	/** Detaches such a process when it stops polling, because a machine that fails closes no connection. */
	#lapse: NodeJS.Timeout | undefined;
	#open: OpenRequest | undefined;
	#lastId = 0;
	/** The pending long poll. */
	#waiting: ((question: Question | undefined) => void) | undefined;
	/** Callbacks for when a process attaches. */
	readonly #awaited = new Set<() => void>();
	/** For each job, a handle that ends its latest round's wait. */
	readonly #absences = new Map<
		string,
		{ readonly round: number; readonly over: PromiseWithResolvers<void> }
	>();
	/** By job: aborts the requests of its latest round. */
	readonly #rounds = new Map<string, { readonly round: number; readonly questions: AbortController }>();
	readonly #inTurn = oneAtATime();

	constructor(name: string) {
		this.#name = name;
	}

	get attached(): Attached | undefined {
		return this.#attached;
	}

	/** Returns the attachment, waiting for one up to `waitMs`, or until `over` resolves. */
	async within(waitMs: number, over?: Promise<unknown>): Promise<Attached | undefined> {
		if (this.#attached !== undefined) return this.#attached;
		const { promise, resolve } = Promise.withResolvers<void>();
		const timer = setTimeout(resolve, waitMs);
		this.#awaited.add(resolve);
		void over?.then(() => resolve());
		await promise;
		clearTimeout(timer);
		this.#awaited.delete(resolve);
		return this.#attached;
	}

	/**
	 * Waits for a process to attach, since the other participants may need this organization for the round.
	 * @throws AlthingError `trainer.away` if the job starts another round first, or the node stops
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
		// The open request's record indices or parameters would mean something else to this process.
		if (this.#open !== undefined && !canTakeOver(attached, this.#open.recipient)) {
			this.#open.settle.reject(this.#isRemote ? this.#gone() : this.#otherRecords());
			this.#open = undefined;
		}
		this.#attached = attached;
		this.#isRemote = attached.address !== undefined;
		clearTimeout(this.#lapse);
		this.#lapse = this.#isRemote ? setTimeout(() => this.dismissRemote(), SILENCE_MS) : undefined;
		// Otherwise a process could fill the node's memory by attaching again and again.
		for (const [jobId, { round }] of this.#rounds) if (round === ONLY_STATED) this.#rounds.delete(jobId);
		for (const jobId of attached.jobs ?? [])
			if (!this.#rounds.has(jobId))
				this.#rounds.set(jobId, { round: ONLY_STATED, questions: new AbortController() });
		this.#tell();
		this.#heard();
	}

	/** Returns the open request or waits for the next one. Returns undefined after `waitMs`. */
	async next(session: string, waitMs: number): Promise<Question | undefined> {
		this.#require(session);
		this.#lapse?.refresh();
		if (this.#open !== undefined || waitMs === 0) return this.#open;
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
	 * Accepts an answer. Duplicate and late answers are ignored.
	 * @returns whether this was the last one: the process has the trained model and will exit, or restarts after a trial
	 */
	answer(session: string, id: number, message: TrainerMessage): boolean {
		this.#require(session);
		if (this.#open?.id !== id) return false;
		const { kind, trial } = this.#open.message.facts;
		const isLast = kind === "finished" || trial === true;
		this.#open.settle.resolve(message);
		// Clear this synchronously, because the process polls again in the same HTTP request.
		this.#open = undefined;
		if (isLast) this.#attached = undefined;
		return isLast;
	}

	/**
	 * Records a heartbeat.
	 * @returns false if the answer is not needed anymore
	 */
	progress(session: string, id: number): boolean {
		this.#require(session);
		this.#heard();
		return this.#open?.id === id;
	}

	/** Cancels a job's requests, so that they delay no other job. A failed job may be resumed in the same round. */
	cancel(jobId: string): void {
		const latest = this.#rounds.get(jobId);
		if (latest === undefined) return;
		this.#endRound(jobId);
		this.#rounds.set(jobId, { round: latest.round, questions: new AbortController() });
	}

	/** Whether the node waits for this answer, whichever process was asked. */
	awaits(id: number): boolean {
		return this.#open?.id === id;
	}

	/**
	 * Sends a request after all earlier ones are answered.
	 * @param over aborts the request, whether it is queued or open
	 * @throws AlthingError `trainer.away` if no process is attached; `trainer.silent` if it stops responding. For a
	 *   process on another machine, both are `trainer.left`
	 */
	ask(message: OwnedMessage, over?: AbortSignal): Promise<TrainerMessage> {
		return this.#inTurn(() => this.#ask(message, over));
	}

	/**
	 * Starts a round and cancels the job's earlier requests, which would otherwise delay every later round. The
	 * same round may start twice, for example after a restart, and both are served.
	 * @returns a function like {@link ask} that throws `trainer.late` once the job has moved on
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
	 * Delivers the trained model to a process that worked on the job, and waits briefly if it is reattaching.
	 * @returns its last answer, or undefined if it did not get the model
	 * @throws AlthingError as {@link ask} does
	 */
	async finish(
		jobId: string,
		parameters: () => Promise<Float32Array>,
		outcome: object = {},
	): Promise<TrainerMessage | undefined> {
		this.#endRound(jobId);
		if ((await this.within(BACK_MS)) === undefined || !this.#rounds.delete(jobId)) return undefined;
		return await this.ask({
			facts: { kind: "finished", ...outcome },
			arrays: { parameters: await parameters() },
		});
	}

	/**
	 * Fails the open request immediately when the process reports an error.
	 * @param traceback as the process states it
	 */
	failed(session: string, id: number, traceback = ""): void {
		this.#require(session);
		this.#attached = undefined;
		if (this.#open?.id !== id) return;
		// The round's later requests must not end as after a preemption, which would reveal a failure that zeros hide.
		this.#isRemote = false;
		const message = `the process of trainer ${this.#name} exited with an error; see its output`;
		const facts = { trainer: this.#name };
		this.#open.settle.reject(
			new CodeFailure({ code: "trainer.failed", message, facts }, { output: traceback }),
		);
	}

	/** Detaches a process that disconnected while idle. One with an open request may still restart in time. */
	left(session: string): void {
		if (this.#attached?.session !== session || this.#open !== undefined) return;
		this.#waiting?.(undefined);
		this.#attached = undefined;
	}

	/** Detaches the process if it is on another machine, even during a request. */
	dismissRemote(): void {
		if (!this.#isRemote) return;
		this.#waiting?.(undefined);
		this.#attached = undefined;
		this.#open?.settle.reject(this.#gone());
	}

	/** Ends all waits when the trainer is removed or the node stops. */
	close(): void {
		clearTimeout(this.#lapse);
		this.#waiting?.(undefined);
		this.#tell();
		this.#open?.settle.reject(this.#gone());
		this.#attached = undefined;
	}

	/** Wakes everything that is waiting for a process. */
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
		if (this.#attached === undefined) throw this.#gone();
		const settle = Promise.withResolvers<TrainerMessage>();
		const question = {
			id: ++this.#lastId,
			message,
			recipient: this.#attached,
			settle,
			writers: 0,
			silence: setTimeout(() => this.#silent(), SILENCE_MS),
		};
		this.#open = question;
		this.#waiting?.(question);
		const end = () => settle.reject(over?.reason);
		over?.addEventListener("abort", end);
		try {
			const answer = await settle.promise;
			// A process that answers before it has read the request would get whatever reuses the freed memory.
			if (question.writers === 0) message.free?.();
			return answer;
		} finally {
			over?.removeEventListener("abort", end);
			clearTimeout(question.silence);
			this.#open = undefined;
		}
	}

	#heard(): void {
		this.#open?.silence.refresh();
		this.#lapse?.refresh();
	}

	#silent(): void {
		if (this.#isRemote) {
			this.dismissRemote();
			return;
		}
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
		const message = `the process of trainer ${this.#name} restarted with different records or a different model`;
		return new AlthingError("trainer.other_records", message, { trainer: this.#name });
	}

	/** Returns the error for a request that has lost its process. */
	#gone(): AlthingError {
		if (!this.#isRemote) return this.#away();
		const message = `the process of trainer ${this.#name} on another machine has stopped, and the next one that attaches takes over`;
		return new AlthingError(TRAINER_LEFT, message, { trainer: this.#name });
	}

	#away(): AlthingError {
		const message = `no process is attached for trainer ${this.#name}; start it to take part from the next round`;
		return new AlthingError("trainer.away", message, { trainer: this.#name });
	}
}
