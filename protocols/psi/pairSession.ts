/**
 * The session layer of two-party PSI, below the exchange of lists in intersection.ts. It checks that both
 * parties have the same plan, identifies an exchange by their nonces, requests missing chunks again, limits
 * the number of answers and ends the job.
 */
import { equalBytes, toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { hashFields } from "../../crypto/primitives/hash.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { MAX_EXCHANGES } from "../../src/jobs/traits.ts";
import type { Machine } from "../contract.ts";
import { EffectCollector } from "../effects.ts";
import type {
	InterruptedExchange,
	PairCollector,
	PairStep,
	PsiOptions,
	PsiOutput,
	PsiTask,
	PsiTaskResult,
} from "./contract.ts";
import { isOfProtocol } from "./failures.ts";
import type { MessageOf, PsiMessage } from "./messages.ts";
import { encodeWriteAhead, type Learned, standingIn } from "./writeAhead.ts";

/** The interval between repeated requests for missing data. */
const TICK_MS = 1000;
/** The number of tasks that may fail locally, for example for lack of memory, before this node gives up. */
const MAX_OWN_FAILURES = 3;

export abstract class PairSession implements Machine<PsiMessage, PsiTask, PsiTaskResult, PsiOutput> {
	protected readonly options: PsiOptions;
	/** The length of this party's padded list, once it is hashed. */
	protected keys: number | undefined;
	protected nonce: Uint8Array;
	#answered: number;
	/**
	 * Limits the answers, because a second count would have fresh noise or reveal the exact difference between
	 * two lists.
	 */
	readonly #maximumAnswers: number;
	/**
	 * Whether this node lost the exchange of its last answer in a restart. If so, the other party is not the
	 * cause of the next exchange.
	 */
	#hasLostExchange: boolean;
	/** The last exchange answered before a crash. Resuming it does not count as a new answer. */
	readonly #answeredExchange: Uint8Array | undefined;
	/** The ledger charge that paid for this party's noise. */
	#attempt: number | undefined;
	#paidAnswer: number | undefined;
	#learned: Learned | undefined;
	#isComplete: boolean;
	#other: { readonly nonce: Uint8Array; readonly needs: boolean } | undefined;
	/** The exchange that both parties are in. */
	#exchange: { readonly id: Uint8Array; isAnswered: boolean } | undefined;
	/** The exchange that a crash interrupted. It is cleared once any exchange begins. */
	#interrupted: InterruptedExchange | undefined;
	/** Ids (hex) of the exchanges that this party has been in. */
	readonly #entered = new Set<string>();
	/** Numbers the exchanges, so that results of earlier ones are dropped. */
	#serial = 0;
	/** Running tasks, by ID. */
	readonly #tasks = new Map<string, PsiTask>();
	#ownFailures = 0;
	#hasHeard = false;
	#isWaiting = false;
	#isOver = false;

	/** @throws AlthingError `psi.bad_record` */
	constructor(options: PsiOptions) {
		this.options = options;
		const { answered, exchange, attempt, chunks, learned, isComplete } = standingIn(options.writeAheads);
		const { countsOnly, interrupted: left } = options;
		// With the same noise, a number is revealed for only one list, and only for the complete list.
		const wasTold = answered > 0 && left !== undefined && equalBytes(exchange ?? left.id, left.id);
		const interrupted = countsOnly && wasTold && left.others.length !== chunks ? undefined : left;
		this.#interrupted = interrupted;
		this.nonce = interrupted?.nonce ?? options.random(16);
		this.keys = interrupted?.keys;
		this.#attempt = interrupted?.attempt;
		this.#answered = answered;
		this.#maximumAnswers = countsOnly || options.answersOnce ? 1 : MAX_EXCHANGES;
		this.#hasLostExchange =
			answered > 0 && !(interrupted && exchange && equalBytes(exchange, interrupted.id));
		this.#answeredExchange = exchange;
		this.#paidAnswer = attempt;
		this.#learned = learned;
		this.#isComplete = isComplete;
	}

	/**
	 * Starts an exchange and discards the state of earlier ones.
	 * @param interrupted this exchange's state from before a crash
	 */
	protected abstract begin(out: PairCollector, interrupted?: InterruptedExchange): void;
	/** Handles a message of the current exchange. */
	protected abstract take(out: PairCollector, message: MessageOf<"want" | "part">): void;
	/** @param step the step that was passed to {@link work} */
	protected abstract finished(out: PairCollector, step: string, result: PsiTaskResult): void;
	/** Requests missing chunks again after a period of silence. */
	protected abstract askAgain(out: PairCollector): void;
	/** Releases the resources of the last exchange. */
	protected abstract forget(): void;
	/** Whether the task processes the other party's data, so that a failure is that party's fault. */
	protected abstract isOnTheirs(task: PsiTask): boolean;

	/** Whether both parties have everything they need. */
	get done(): boolean {
		return this.#isComplete;
	}

	/** The ledger charge that paid for the last answer, if any. */
	get attempt(): number | undefined {
		return this.#paidAnswer;
	}

	get learned(): Learned | undefined {
		return this.#learned;
	}

	start(_nowMs: number): PairStep {
		const out = new EffectCollector() as PairCollector;
		if (this.#isComplete) out.output({ kind: "done" });
		else {
			this.#sayReady(out, true);
			out.timer("tick", TICK_MS);
			this.#wait(out);
		}
		return out.effects();
	}

	connectivity(peer: PeerId, connected: boolean, _nowMs: number): PairStep {
		if (!connected || peer !== this.peer || this.#isOver || this.#isComplete) return {};
		const out = new EffectCollector() as PairCollector;
		this.#sayReady(out, true);
		return out.effects();
	}

	receive(from: PeerId, message: PsiMessage, _nowMs: number): PairStep {
		const out = new EffectCollector() as PairCollector;
		if (from !== this.peer) {
			const what = `${from} takes no part in the set intersection of job ${this.options.jobId}`;
			out.fault({ peer: from, code: "psi.stranger", message: what, proof: false });
			return out.effects();
		}
		if (this.#isOver) return {};
		if (!this.#isComplete) this.#heard(out);
		switch (message.kind) {
			case "ready":
				this.#onReady(out, message);
				break;
			case "want":
			case "part":
				if (this.#exchange !== undefined && equalBytes(this.#exchange.id, message.exchange))
					this.take(out, message);
				break;
			case "end":
				this.#end(out, from, message.code, message.reason);
				break;
		}
		return out.effects();
	}

	expired(timerId: string, _nowMs: number): PairStep {
		const out = new EffectCollector() as PairCollector;
		if (this.#isOver || this.#isComplete) return {};
		if (timerId === "tick") {
			if (!this.#hasHeard && this.#tasks.size === 0) {
				this.#sayReady(out, true);
				if (this.#exchange !== undefined) this.askAgain(out);
			}
			this.#hasHeard = false;
			out.timer("tick", TICK_MS);
		} else if (this.#tasks.size > 0) this.#wait(out);
		else if (!this.#isWaiting) {
			this.#isWaiting = true;
			out.output({ kind: "waits" });
		}
		return out.effects();
	}

	completed(workId: string, result: PsiTaskResult | Error, _nowMs: number): PairStep {
		const out = new EffectCollector() as PairCollector;
		const task = this.#tasks.get(workId);
		if (task === undefined || this.#isOver) return {};
		if (result instanceof Error) {
			this.#onFailure(out, workId, task, result);
			return out.effects();
		}
		this.#tasks.delete(workId);
		if (result.kind === "hashed") {
			this.keys = result.keys;
			this.#attempt = result.attempt;
		} else if (result.kind === "listed") this.#learn(out, result.learned);
		if (!this.#isComplete) this.finished(out, workId.slice(workId.indexOf("/") + 1), result);
		return out.effects();
	}

	/**
	 * Starts a task of this exchange, unless it is already running.
	 * @param step a unique name for the task
	 */
	protected work(out: PairCollector, step: string, task: PsiTask): void {
		this.#work(out, `${this.#serial}/${step}`, task);
	}

	/**
	 * Records an answer. Call it before sending anything that reveals matches to the other party.
	 * @param chunks the length of the other party's list, for a count or sum
	 * @returns false if the limit on answers is reached, which ends the job
	 */
	protected answer(out: PairCollector, chunks?: number): boolean {
		const exchange = this.#exchange as { readonly id: Uint8Array; isAnswered: boolean };
		if (exchange.isAnswered) return true;
		if (this.#answered >= this.#maximumAnswers) {
			this.#refuseAnswer(out);
			return false;
		}
		exchange.isAnswered = true;
		this.#hasLostExchange = false;
		this.#answered++;
		this.#paidAnswer = this.#attempt;
		const attempt = this.#attempt === undefined ? {} : { attempt: this.#attempt };
		const about = { exchange: exchange.id, ...attempt, ...(chunks === undefined ? {} : { chunks }) };
		out.persist(encodeWriteAhead({ kind: "answered", ...about }));
		return true;
	}

	protected get exchangeId(): Uint8Array {
		return (this.#exchange as { id: Uint8Array }).id;
	}

	/** Whether the other organization has been answered in this exchange. */
	protected get isAnswered(): boolean {
		return this.#exchange?.isAnswered === true;
	}

	protected want(out: PairCollector, list: MessageOf<"want">["list"], chunks: readonly number[]): void {
		const { id: exchange } = this.#exchange as { id: Uint8Array };
		for (const chunk of chunks) out.send(this.peer, { kind: "want", exchange, list, chunk });
	}

	protected send(
		out: PairCollector,
		{ proof, ...part }: Pick<MessageOf<"part">, "list" | "chunk" | "chunks" | "content" | "proof">,
	): void {
		const { id: exchange } = this.#exchange as { id: Uint8Array };
		out.send(this.peer, { kind: "part", exchange, ...part, ...(proof === undefined ? {} : { proof }) });
	}

	/**
	 * Ends the job with an error.
	 * @param isTheirs whether the other party is at fault
	 */
	protected giveUp(out: PairCollector, error: Error, isTheirs: boolean): void {
		const code = error instanceof AlthingError ? error.code : "psi.failed";
		const { message } = error;
		if (isTheirs) out.fault({ peer: this.peer, code, message, proof: false });
		// The details of a local failure may describe local records, so they are not sent.
		const reason =
			isTheirs || code === TOO_MANY_EXCHANGES ? message : "a local error stopped the job at that node";
		out.send(this.peer, { kind: "end", code: code.slice(0, 100), reason: reason.slice(0, 1000) });
		this.#end(out, this.options.self, code, message);
	}

	protected get isOver(): boolean {
		return this.#isOver;
	}

	/** Whether this party is a recipient that does not have its result yet. */
	protected get needs(): boolean {
		const { recipients, self } = this.options;
		return recipients.includes(self) && this.#learned === undefined;
	}

	protected get otherNeeds(): boolean {
		return this.#other?.needs === true;
	}

	protected get peer(): PeerId {
		const { parties, self } = this.options;
		return parties[0] === self ? parties[1] : parties[0];
	}

	#onReady(out: PairCollector, { plan, nonce, needs, asks }: MessageOf<"ready">): void {
		const { planHash, recipients, random } = this.options;
		if (!equalBytes(plan, planHash)) {
			const reason = `${this.peer} has a different plan: its job or participants differ from ours`;
			this.giveUp(out, new AlthingError("psi.other_plan", reason), true);
			return;
		}
		if (asks) this.#sayReady(out, false);
		if (this.#isComplete) return;
		// A party that is not a recipient gets no answer, whatever it claims to need.
		this.#other = { nonce, needs: needs && recipients.includes(this.peer) };
		this.#completeWhenDone(out);
		if (this.#isComplete) return;
		let id = this.#exchangeWith(nonce);
		if (this.#exchange !== undefined && equalBytes(this.#exchange.id, id)) return;
		// An earlier nonce identifies an exchange whose secret is gone. Under a new secret, the chunks that the
		// other party has kept would match nothing, so both parties move to a new exchange.
		if (this.#entered.has(toHex(id))) {
			this.nonce = random(16);
			this.#sayReady(out, true);
			id = this.#exchangeWith(nonce);
		}
		this.#entered.add(toHex(id));
		const interrupted = this.#interrupted;
		this.#interrupted = undefined;
		if (interrupted !== undefined) this.#entered.add(toHex(interrupted.id));
		const goesOn = interrupted !== undefined && equalBytes(interrupted.id, id);
		const isAnswered = goesOn && equalBytes(this.#answeredExchange ?? new Uint8Array(), id);
		// Check this before any work, so that no noise is drawn and charged for an answer that cannot be given.
		if (this.otherNeeds && !isAnswered && this.#answered >= this.#maximumAnswers) {
			this.#refuseAnswer(out);
			return;
		}
		if (this.#serial === MAX_EXCHANGES) {
			const reason = `${this.peer} restarted the set intersection ${MAX_EXCHANGES} times; propose a new job`;
			this.giveUp(out, new AlthingError(TOO_MANY_EXCHANGES, reason), true);
			return;
		}
		if (this.#exchange !== undefined) out.output({ kind: "again" });
		this.#serial++;
		for (const workId of this.#tasks.keys()) if (workId !== HASH) this.#tasks.delete(workId);
		this.#exchange = { id, isAnswered };
		if (this.keys === undefined) this.#work(out, HASH, { kind: "hash" });
		this.begin(out, goesOn ? interrupted : undefined);
	}

	#exchangeWith(theirNonce: Uint8Array): Uint8Array {
		const { planHash, parties } = this.options;
		const nonces = parties.map((peer) => (peer === this.peer ? theirNonce : this.nonce));
		return hashFields("althing/psi-exchange/1", planHash, ...nonces);
	}

	/** Ends the job, naming the party whose restart would exceed the limit on answers. */
	#refuseAnswer(out: PairCollector): void {
		const restarted = this.#hasLostExchange ? this.options.self : this.peer;
		const limit = this.#maximumAnswers === 1 ? "one answer" : `${this.#maximumAnswers} answers`;
		const reason = `${restarted} restarted after ${this.peer} had received the ${limit} that this job allows; propose a new job`;
		this.giveUp(out, new AlthingError(TOO_MANY_EXCHANGES, reason), !this.#hasLostExchange);
	}

	#learn(out: PairCollector, learned: Learned): void {
		this.#learned = learned;
		const attempt = this.options.recipients.includes(this.peer) ? undefined : this.#attempt;
		this.#paidAnswer = attempt ?? this.#paidAnswer;
		out.persist(
			encodeWriteAhead({ kind: "learned", learned, ...(attempt === undefined ? {} : { attempt }) }),
		);
		this.#sayReady(out, false);
		this.#completeWhenDone(out);
	}

	#completeWhenDone(out: PairCollector): void {
		if (this.needs || this.#other?.needs !== false) return;
		this.#isComplete = true;
		out.persist(encodeWriteAhead({ kind: "complete" }));
		this.#stop(out);
		out.output({ kind: "done" });
	}

	#sayReady(out: PairCollector, asks: boolean): void {
		const { planHash: plan } = this.options;
		out.send(this.peer, { kind: "ready", plan, nonce: this.nonce, needs: this.needs, asks });
	}

	#work(out: PairCollector, id: string, task: PsiTask): void {
		if (this.#tasks.has(id)) return;
		this.#tasks.set(id, task);
		out.work(id, task);
	}

	#onFailure(out: PairCollector, id: string, task: PsiTask, error: Error): void {
		const isOwn = error instanceof AlthingError && error.code.startsWith("workers.");
		if (isOwn && ++this.#ownFailures <= MAX_OWN_FAILURES) out.work(id, task);
		else this.giveUp(out, error, this.isOnTheirs(task) && isOfProtocol(error));
	}

	#end(out: PairCollector, by: PeerId, code: string, reason: string): void {
		if (this.#isOver || this.#isComplete) return;
		this.#isOver = true;
		this.#stop(out);
		out.output({ kind: "ended", by, code, reason });
	}

	#stop(out: PairCollector): void {
		this.#exchange = undefined;
		this.#tasks.clear();
		this.forget();
		out.timer("tick", null);
		out.timer("patience", null);
	}

	#heard(out: PairCollector): void {
		this.#hasHeard = true;
		if (this.#isWaiting) out.output({ kind: "continues" });
		this.#isWaiting = false;
		this.#wait(out);
	}

	#wait(out: PairCollector): void {
		out.timer("patience", this.options.phaseTimeoutMs);
	}
}

/** Id of the one task that outlasts an exchange. */
const HASH = "hash";
const TOO_MANY_EXCHANGES = "psi.too_many_questions";
