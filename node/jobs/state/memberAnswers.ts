/**
 * Stores the members' responses to proposed jobs. After a restart, the agreement protocol knows only this
 * node's response and the participants', so the rest is kept here.
 */
import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import type { PeerId } from "../../../crypto/primitives/identity.ts";
import type { JobResponse } from "../../../protocols/agreement/index.ts";
import { defineCollection } from "../../store/collection.ts";
import type { Collection, Store } from "../../store/index.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";

const answerSchema = z.strictObject({ accept: z.boolean(), reason: z.string() });
export type MemberAnswer = z.infer<typeof answerSchema>;
const JOB_ANSWERS = defineCollection("job-answers", answerSchema, "discard");

export class MemberAnswers {
	readonly #stored: Collection<MemberAnswer>;

	constructor(store: Pick<Store, "collection">) {
		this.#stored = store.collection(JOB_ANSWERS);
	}

	async note({ jobId, peer, accept, reason }: JobResponse): Promise<void> {
		const key = `${jobId}/${peer}`;
		// Members repeat their responses, which must not grow the journal.
		if (!isDeepStrictEqual(await this.#stored.get(key), { accept, reason }))
			await this.#stored.put(key, { accept, reason });
	}

	/** Returns a job's responses by peer. */
	async of({
		jobId,
		agreement,
	}: Pick<JobRuntime, "jobId" | "agreement">): Promise<Map<PeerId, MemberAnswer>> {
		const answers = new Map<PeerId, MemberAnswer>();
		for await (const [key, answer] of this.#stored.entries(`${jobId}/`))
			answers.set(key.slice(jobId.length + 1), answer);
		const joined = agreement.started?.start.participants.map(({ response }) => response) ?? [];
		for (const { peer, accept, reason } of [...joined, ...agreement.responses])
			answers.set(peer, { accept, reason });
		return answers;
	}

	/** Deletes the responses to a forgotten job. */
	async forget(jobId: string): Promise<void> {
		const keys: string[] = [];
		for await (const key of this.#stored.keys(`${jobId}/`)) keys.push(key);
		for (const key of keys) await this.#stored.delete(key);
	}
}
