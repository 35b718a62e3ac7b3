/** Waits for a job's trainer in runs whose rounds cannot finish without this node. */
import { NO_ANSWER } from "#src/techniques/training/local/attachedTrainer.ts";
import { isTransient } from "../failures.ts";
import type { RunSurroundings } from "../run.ts";

export class TrainerWait {
	readonly #nextAttachment: () => Promise<void> | undefined;
	readonly #node: Pick<RunSurroundings, "onEvent">;
	readonly #stopped = Promise.withResolvers<void>();
	#isStopped = false;

	/** @param nextAttachment returns undefined if no trainer holds the job's records */
	constructor(nextAttachment: () => Promise<void> | undefined, node: Pick<RunSurroundings, "onEvent">) {
		this.#nextAttachment = nextAttachment;
		this.#node = node;
	}

	/**
	 * Repeats `step` for as long as it fails because the trainer is gone or is the wrong one.
	 * @returns undefined if the run was stopped first
	 */
	async retry<T>(step: () => Promise<T>): Promise<T | undefined> {
		while (!this.#isStopped) {
			// Taken before the step, because the trainer can be back before its failure is known here.
			const reattached = this.#nextAttachment();
			try {
				return await step();
			} catch (error) {
				if (reattached === undefined || !isTransient(error)) throw error;
				// The next try restarts a managed trainer, finds another one away, or ends the job if it keeps failing.
				if (error.code === NO_ANSWER || this.#isStopped) continue;
				const reason = `${error.message}. The job continues when its trainer attaches again`;
				await this.#node.onEvent({ kind: "withdrawn", code: error.code, reason });
				await Promise.race([reattached, this.#stopped.promise]);
				if (!this.#isStopped) await this.#node.onEvent({ kind: "continues" });
			}
		}
		return undefined;
	}

	stop(): void {
		this.#isStopped = true;
		this.#stopped.resolve();
	}
}
