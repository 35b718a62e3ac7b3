/** Collects the effects of one step for the driver. */
import { AlthingError } from "#crypto/error.ts";
import type { Effects, Fault, Outgoing, PeerId, Timer, Work } from "../../contract.ts";
import type { AggregationOutput } from "../configuration/configuration.ts";
import type { AggregationTask } from "../tasks/tasks.ts";
import type { AggregationMessage } from "../wire/messages.ts";

export class Outbox<Message = AggregationMessage> {
	readonly sends: Outgoing<Message>[] = [];
	readonly #timers: Timer[] = [];
	readonly #work: Work<AggregationTask>[] = [];
	readonly #faults: Fault[] = [];
	readonly #output: AggregationOutput[] = [];

	send(to: PeerId, message: Message, blob?: Uint8Array): void {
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

	/** Adds the tasks and faults of another role's step. */
	include({ work = [], faults = [] }: Effects<unknown, AggregationTask, unknown>): void {
		this.#work.push(...work);
		this.#faults.push(...faults);
	}

	/** Empties the queue. It delivers this node's messages to itself, which can append more, and returns the others. */
	leaving(
		self: PeerId,
		deliver: (message: Message, blob: Uint8Array | undefined) => void,
	): Outgoing<Message>[] {
		const leaving: Outgoing<Message>[] = [];
		for (let next = this.sends.shift(); next !== undefined; next = this.sends.shift()) {
			if (next.to === self) deliver(next.message, next.blob);
			else leaving.push(next);
		}
		return leaving;
	}

	effects(): Effects<Message, AggregationTask, AggregationOutput> {
		return {
			send: this.sends,
			setTimer: this.#timers,
			work: this.#work,
			faults: this.#faults,
			output: this.#output,
		};
	}
}

/** Returns the error of a task that failed. */
export function workFailure(workId: string, cause: Error): AlthingError {
	const message = `A computation of the aggregation session failed (${workId.split(":")[0]}): ${cause.message}`;
	return new AlthingError("aggregation.work_failed", message, {}, { cause });
}
