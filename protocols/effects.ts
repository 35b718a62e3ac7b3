/** Collects the effects of one step of a state machine, in the order in which they were requested. */
import { AlthingError } from "../crypto/error.ts";
import type { Effects, Fault, Outgoing, PeerId, Timer, Work } from "./contract.ts";

export class EffectCollector<Message, Task, Output, WriteAhead> {
	readonly #send: Outgoing<Message>[] = [];
	readonly #setTimer: Timer[] = [];
	readonly #work: Work<Task>[] = [];
	readonly #persist: WriteAhead[] = [];
	readonly #faults: Fault[] = [];
	readonly #output: Output[] = [];

	send(to: PeerId, message: Message, blob?: Uint8Array): void {
		this.#send.push(blob === undefined ? { to, message } : { to, message, blob });
	}

	sendAll(peers: Iterable<PeerId>, message: Message): void {
		for (const to of peers) this.#send.push({ to, message });
	}

	timer(id: string, afterMs: number | null): void {
		this.#setTimer.push({ id, afterMs });
	}

	work(id: string, task: Task): void {
		this.#work.push({ id, task });
	}

	persist(record: WriteAhead): void {
		this.#persist.push(record);
	}

	fault(fault: Fault): void {
		this.#faults.push(fault);
	}

	/**
	 * Decodes part of a peer's message.
	 * @returns undefined, after recording a fault, if decoding fails
	 */
	read<T>(from: PeerId, decode: () => T): T | undefined {
		try {
			return decode();
		} catch (error) {
			if (!(error instanceof AlthingError)) throw error;
			this.fault({ peer: from, code: error.code, message: error.message, proof: false });
			return undefined;
		}
	}

	output(output: Output): void {
		this.#output.push(output);
	}

	/** The collected effects. */
	effects(): Effects<Message, Task, Output, WriteAhead> {
		return {
			send: this.#send,
			setTimer: this.#setTimer,
			work: this.#work,
			persist: this.#persist,
			faults: this.#faults,
			output: this.#output,
		};
	}
}
