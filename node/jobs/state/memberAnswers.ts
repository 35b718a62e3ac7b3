/**
 * Stores the members' responses to proposed jobs. After a restart, the agreement protocol knows only this
 * node's response and the participants', so the rest is kept here.
 */

import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { acceptanceFactsSchema, type JobResponse, pickFacts } from "#protocols/agreement/index.ts";
import { readStoredReason } from "#src/jobs/stored/acceptanceText.ts";
import { defineCollection } from "../../store/collection.ts";
import type { Collection, Store } from "../../store/index.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";

const answerSchema = z.strictObject({
	accept: z.boolean(),
	reason: z.string(),
	...acceptanceFactsSchema.shape,
});
export type MemberAnswer = z.infer<typeof answerSchema>;
const JOB_ANSWERS = defineCollection("job-answers", answerSchema, "discard");

export class MemberAnswers {
	readonly #stored: Collection<MemberAnswer>;
	/** The last job that was read, because a client that follows a job asks several times a second. */
	#latest: { readonly jobId: string; readonly entries: Promise<[string, MemberAnswer][]> } | undefined;

	constructor(store: Pick<Store, "collection">) {
		this.#stored = store.collection(JOB_ANSWERS);
	}

	async note(response: JobResponse): Promise<void> {
		const { jobId, peer, accept, reason } = response;
		const key = `${jobId}/${peer}`;
		const answer = { accept, reason, ...pickFacts(response) };
		// Members repeat their responses, which must not grow the journal.
		if (isDeepStrictEqual(await this.#stored.get(key), answer)) return;
		await this.#stored.put(key, answer);
		this.#latest = undefined;
	}

	/** Returns a job's responses by peer.  */
	async of({
		jobId,
		agreement,
	}: Pick<JobRuntime, "jobId" | "agreement">): Promise<Map<PeerId, MemberAnswer>> {
		const answers = new Map<PeerId, MemberAnswer>();
		const add = (peer: PeerId, answer: MemberAnswer) =>
			answers.set(peer, { accept: answer.accept, ...readStoredReason(answer.reason), ...pickFacts(answer) });
		for (const [key, answer] of await this.#read(jobId)) add(key.slice(jobId.length + 1), answer);
		const joined = agreement.started?.start.participants.map(({ response }) => response) ?? [];
		for (const response of [...joined, ...agreement.responses]) add(response.peer, response);
		return answers;
	}

	/** Deletes the responses to a forgotten job. */
	async forget(jobId: string): Promise<void> {
		const keys = await Array.fromAsync(this.#stored.keys(`${jobId}/`));
		for (const key of keys) await this.#stored.delete(key);
		this.#latest = undefined;
	}

	async #read(jobId: string): Promise<readonly [string, MemberAnswer][]> {
		if (this.#latest?.jobId !== jobId)
			this.#latest = { jobId, entries: Array.fromAsync(this.#stored.entries(`${jobId}/`)) };
		try {
			return await this.#latest.entries;
		} catch (error) {
			this.#latest = undefined;
			throw error;
		}
	}
}
