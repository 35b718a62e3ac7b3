/**
 * Runs a protocol's state machine (protocols/contract.ts) on the node's network, journal and worker threads.
 * A federated job has one driver for the members' agreement and, once it has started, another for its rounds.
 *
 * The machine steps synchronously, while its effects are queued and performed in the order of the steps. The
 * driver keeps two invariants (DUR-1 in docs/reference/protocol/restarts.md):
 *
 * - No message is sent until the write-ahead records of its step, and of all earlier steps, are durable.
 * - Once a write has failed, nothing more is sent, because later steps may depend on the lost record.
 *
 * An error in a step, a write or the handling of an output stops the driver, unless `survivesErrors` is set.
 * An undelivered message does not, because every protocol retransmits the messages that it depends on.
 */
import type { PeerId } from "../crypto/primitives/identity.ts";
import type { Effects, Fault } from "../protocols/contract.ts";
import { type Postpone, PostponedWork } from "./postponedWork.ts";

export interface DriverOptions<Message, Task, Result, Output, WriteAhead> {
	/** Must resolve only once the record is durable. */
	readonly persist: (record: WriteAhead) => Promise<void>;
	readonly send: (to: PeerId, message: Message, blob: Uint8Array | undefined) => Promise<void>;
	readonly execute: (task: Task) => Promise<Result>;
	/**
	 * Handles the machine's outputs, one at a time and in order.
	 * @param postpone defers a part of the handling that no task depends on. That part runs after the next task
	 *   that waits for outputs, and at the latest before the next output that does (see {@link Overlap}), or
	 *   after a short delay.
	 */
	readonly onOutput: (output: Output, postpone: Postpone) => void | Promise<void>;
	readonly onFault: (fault: Fault) => void;
	/**
	 * Called when a step, a write or the handling of an output fails. By default, the driver then takes no more
	 * input.
	 */
	readonly onError: (error: unknown) => void;
	/**
	 * Whether the driver continues after an error. This is safe only for a machine without write-ahead records,
	 * which has nothing to contradict.
	 */
	readonly survivesErrors?: boolean;
	readonly onUndelivered?: (to: PeerId, error: unknown) => void;
	readonly nowMs: () => number;
	/**
	 * The number of pending tasks and steps at which messages start to queue. Defaults to
	 * {@link MAX_UNDER_WAY}.
	 */
	readonly maximumUnderWay?: number;
	/** The maximum total size of the queued messages. Defaults to {@link MAX_INBOX_BYTES}. */
	readonly maximumInboxBytes?: number;
	/** By default, a step waits until the outputs of all earlier steps are handled. */
	readonly overlap?: Overlap<Task, Output> | undefined;
}

/**
 * Lets later steps proceed while earlier outputs are still being handled, so that the next round can start
 * while the last one is being recorded. Outputs stay in order, and messages still wait for all earlier
 * records.
 */
export interface Overlap<Task, Output> {
	/** Whether a step with this task must wait until earlier outputs are handled. */
	taskAwaitsOutputs(task: Task): boolean;
	/** Whether a step with this output must wait, with its records, until earlier outputs are handled. */
	outputAwaitsOutputs(output: Output): boolean;
	/**
	 * Whether a task may start while its step's records are being written. Such a task must not send or store
	 * anything.
	 */
	startsEarly(task: Task): boolean;
}

/** This is well above what a round needs, unless messages arrive faster than they can be processed. */
const MAX_UNDER_WAY = 256;
const MAX_INBOX_BYTES = 64 * 2 ** 20;

/** The inputs of a machine that the driver itself provides. */
export interface DrivenMachine<Message, Task, Result, Output, WriteAhead> {
	expired(timerId: string, nowMs: number): Effects<Message, Task, Output, WriteAhead>;
	completed?(
		workId: string,
		result: Result | Error,
		nowMs: number,
	): Effects<Message, Task, Output, WriteAhead>;
}

export class MachineDriver<Message, Task, Result, Output, WriteAhead> {
	readonly #machine: DrivenMachine<Message, Task, Result, Output, WriteAhead>;
	readonly #options: DriverOptions<Message, Task, Result, Output, WriteAhead>;
	readonly #timers = new Map<string, NodeJS.Timeout>();
	readonly #inbox: { readonly sizeBytes: number; readonly step: () => void }[] = [];
	#inboxBytes = 0;
	/** The number of steps and tasks that have not finished. */
	#underWay = 0;
	/** The end of the chain of promises that performs the steps' effects in order. */
	#tail: Promise<void> = Promise.resolve();
	/** Resolves when the outputs of the steps performed so far are handled. */
	#outputs: Promise<void> = Promise.resolve();
	readonly #postponed = new PostponedWork((error) => this.#fail(error));
	#stopped = false;
	/**
	 * Set when a write or an output has failed. Steps that are already queued are then dropped, because they
	 * may depend on a record that was not written.
	 */
	#hasFailed = false;

	constructor(
		machine: DrivenMachine<Message, Task, Result, Output, WriteAhead>,
		options: DriverOptions<Message, Task, Result, Output, WriteAhead>,
	) {
		this.#machine = machine;
		this.#options = options;
	}

	/** The number of pending tasks and steps, and the size of the queued messages. */
	get load(): { readonly underWay: number; readonly inboxBytes: number } {
		return { underWay: this.#underWay, inboxBytes: this.#inboxBytes };
	}

	/**
	 * Delivers a peer's message in arrival order, either immediately or once enough pending work has finished.
	 * Timers and completed tasks bypass this queue.
	 * @param input passes the message to the machine
	 * @returns false if the queue is full. The message is then dropped, and the caller must notify its sender.
	 */
	deliver(sizeBytes: number, input: (nowMs: number) => Effects<Message, Task, Output, WriteAhead>): boolean {
		const { maximumUnderWay = MAX_UNDER_WAY, maximumInboxBytes = MAX_INBOX_BYTES } = this.#options;
		if (this.#inbox.length === 0 && this.#underWay < maximumUnderWay) {
			this.step(input);
			return true;
		}
		// An empty queue accepts any message, because the network has already limited its size.
		if (this.#inbox.length > 0 && this.#inboxBytes + sizeBytes > maximumInboxBytes) return false;
		this.#inbox.push({ sizeBytes, step: () => this.step(input) });
		this.#inboxBytes += sizeBytes;
		return true;
	}

	/** Runs one step of the machine now, and queues its effects. Does nothing once the driver has stopped. */
	step(input: (nowMs: number) => Effects<Message, Task, Output, WriteAhead>): void {
		if (this.#stopped) return;
		let effects: Effects<Message, Task, Output, WriteAhead>;
		try {
			effects = input(this.#options.nowMs());
		} catch (error) {
			// The step may have changed part of the machine's state without returning the records for that change.
			if (!this.#options.survivesErrors) this.#stopped = true;
			this.#options.onError(error);
			return;
		}
		this.#underWay += 1 + (effects.work?.length ?? 0);
		this.#tail = this.#tail.then(() => this.#perform(effects));
	}

	/** Resolves when all effects queued so far have been applied. */
	async idle(): Promise<void> {
		await this.#tail;
		await this.#finishOutputs();
	}

	/**
	 * Cancels the timers, and discards queued messages and later task results. Resolves when the steps that
	 * have already run have written their records, handed their messages to the network and had their outputs
	 * handled.
	 */
	async stop(): Promise<void> {
		this.#stopped = true;
		for (const timer of this.#timers.values()) clearTimeout(timer);
		this.#timers.clear();
		this.#inbox.length = 0;
		this.#inboxBytes = 0;
		await this.idle();
	}

	async #perform(effects: Effects<Message, Task, Output, WriteAhead>): Promise<void> {
		const { overlap } = this.#options;
		const { work = [], output = [] } = effects;
		if (output.some((one) => overlap?.outputAwaitsOutputs(one))) await this.#finishOutputs();
		else if (work.some(({ task }) => overlap?.taskAwaitsOutputs(task))) await this.#outputs;
		await this.#unlessFailed(() => this.#apply(effects));
		if (output.length === 0) return this.#done();
		this.#outputs = this.#outputs
			.then(() => this.#unlessFailed(() => this.#handle(output)))
			.then(() => this.#done());
		if (overlap === undefined) await this.#outputs;
	}

	async #handle(outputs: readonly Output[]): Promise<void> {
		for (const output of outputs) {
			// An earlier output of the same step may have postponed some work.
			if (this.#options.overlap?.outputAwaitsOutputs(output)) await this.#postponed.run();
			if (!this.#hasFailed) await this.#options.onOutput(output, this.#postponed.add);
		}
	}

	async #finishOutputs(): Promise<void> {
		await this.#outputs;
		await this.#postponed.run();
	}

	/** Applies all effects except the outputs. */
	async #apply(effects: Effects<Message, Task, Output, WriteAhead>): Promise<void> {
		const { work = [], persist = [] } = effects;
		const early =
			persist.length === 0 ? [] : work.filter(({ task }) => this.#options.overlap?.startsEarly(task));
		if (!this.#stopped) for (const { id, task } of early) this.#work(id, task);
		if (persist.length > 0) await Promise.all(persist.map((record) => this.#options.persist(record)));
		for (const { to, message, blob } of effects.send ?? []) {
			this.#options.send(to, message, blob).catch((error) => this.#options.onUndelivered?.(to, error));
		}
		if (!this.#stopped) {
			for (const { id, afterMs } of effects.setTimer ?? []) this.#setTimer(id, afterMs);
			for (const one of work) if (!early.includes(one)) this.#work(one.id, one.task);
		}
		for (const fault of effects.faults ?? []) this.#options.onFault(fault);
	}

	async #unlessFailed(action: () => Promise<void>): Promise<void> {
		if (this.#hasFailed) return;
		try {
			await action();
		} catch (error) {
			this.#fail(error);
		}
	}

	#fail(error: unknown): void {
		this.#hasFailed = !this.#options.survivesErrors;
		this.#stopped ||= this.#hasFailed;
		this.#options.onError(error);
	}

	#setTimer(id: string, afterMs: number | null): void {
		clearTimeout(this.#timers.get(id));
		this.#timers.delete(id);
		if (afterMs === null) return;
		this.#timers.set(
			id,
			setTimeout(() => {
				this.#timers.delete(id);
				this.step((nowMs) => this.#machine.expired(id, nowMs));
			}, afterMs),
		);
	}

	#work(id: string, task: Task): void {
		const done = this.#options.execute(task).then(
			(result) => this.step((nowMs) => this.#machine.completed?.(id, result, nowMs) ?? {}),
			(error: unknown) => {
				const failure = error instanceof Error ? error : new Error(String(error));
				this.step((nowMs) => this.#machine.completed?.(id, failure, nowMs) ?? {});
			},
		);
		void done.then(() => {
			// Postponed work waits one turn of the event loop, so that the messages that follow from the task can
			// leave first.
			if (this.#options.overlap?.taskAwaitsOutputs(task)) setImmediate(() => void this.#postponed.run());
			this.#done();
		});
	}

	/** Notes a finished step or task, and delivers queued messages while there is room. */
	#done(): void {
		this.#underWay -= 1;
		const { maximumUnderWay = MAX_UNDER_WAY } = this.#options;
		while (this.#underWay < maximumUnderWay) {
			const next = this.#inbox.shift();
			if (next === undefined) return;
			this.#inboxBytes -= next.sizeBytes;
			next.step();
		}
	}
}
