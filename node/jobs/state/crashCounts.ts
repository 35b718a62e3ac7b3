/**
 * Counts the node's crashes during each job, so that a job that brings the process down, for example by exhausting
 * its memory, is not resumed for ever.
 */
import { z } from "zod";
import { defineCollection } from "../../store/collection.ts";
import type { Collection, Store } from "../../store/index.ts";

/** The number of crashes in a row after which a job is halted. */
export const MAX_CRASHES = 3;
/** A job that completes this many rounds between two crashes gets a new count: the node is usable beside it. */
const CLEARING_ROUNDS = 10;

const countSchema = z.strictObject({ crashes: z.int().min(1), round: z.int().min(0) });
const JOB_CRASHES = defineCollection("job-crashes", countSchema, "discard");

export class CrashCounts {
	readonly #stored: Collection<z.infer<typeof countSchema>>;

	constructor(store: Pick<Store, "collection">) {
		this.#stored = store.collection(JOB_CRASHES);
	}

	/**
	 * Durably counts a crash during a job.
	 * @param round the number of rounds that the job had completed
	 * @returns the number of crashes in a row, including this one
	 */
	async count(jobId: string, round: number): Promise<number> {
		const last = await this.#stored.get(jobId);
		const isInARow = last !== undefined && round - last.round < CLEARING_ROUNDS;
		const crashes = isInARow ? last.crashes + 1 : 1;

		await this.#stored.put(jobId, { crashes, round });
		return crashes;
	}

	async clear(jobId: string): Promise<void> {
		if ((await this.#stored.get(jobId)) !== undefined) await this.#stored.delete(jobId);
	}
}
