/** Collects the effects of one step for the driver. */
import type { Effects, Fault, Outgoing, PeerId, Timer, Work } from "../../contract.ts";
import type { AggregationOutput } from "../configuration/configuration.ts";
import type { AggregationTask } from "../tasks/tasks.ts";
import type { AggregationMessage } from "../wire/messages.ts";

export class Outbox {
	readonly sends: Outgoing<AggregationMessage>[] = [];
	readonly #timers: Timer[] = [];
	readonly #work: Work<AggregationTask>[] = [];
	readonly #faults: Fault[] = [];
	readonly #output: AggregationOutput[] = [];

	send(to: PeerId, message: AggregationMessage, blob?: Uint8Array): void {
		this.sends.push({ to, message, blob });
	}

	timer(id: string, afterMs: number | null): void {
		this.#timers.push({ id, afterMs });
	}

	work(id: string, task: AggregationTask): void {
		this.#work.push({ id, task });
	}

	/** Reports a peer's misbehavior. With `evidence`, the report is a proof for third parties. */
	fault(peer: PeerId, code: string, message: string, evidence?: readonly Uint8Array[]): void {
		this.#faults.push({
			peer,
			code: `aggregation.${code}`,
			message,
			proof: evidence !== undefined,
			evidence,
		});
	}

	output(output: AggregationOutput): void {
		this.#output.push(output);
	}

	effects(): Effects<AggregationMessage, AggregationTask, AggregationOutput> {
		return {
			send: this.sends,
			setTimer: this.#timers,
			work: this.#work,
			faults: this.#faults,
			output: this.#output,
		};
	}
}
