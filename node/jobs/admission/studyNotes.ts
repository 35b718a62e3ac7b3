/** What a node remembers of exact jobs across restarts. A note has no value of a record. */

import { z } from "zod";
import { defineCollection } from "../../store/collection.ts";
import type { Collection, Store } from "../../store/index.ts";

const analyses = z.array(z.int());
const noteSchema = z.strictObject({
	/** An admin of this node submitted the job. */
	isFromAdmin: z.literal(true).optional(),
	/** The job's place among those that this organization has accepted, from 1. */
	order: z.int().optional(),
	/** The number of records in the job's deliveries, which may be removed or replaced later. */
	rows: z.int().optional(),
	/** The digest of those records and of how they are read, `COLUMNS/ROWS/SUM/READING`. It never leaves the node. */
	content: z.string().optional(),
	/** The findings that a person was shown and accepted, and the edition of the dataset that they are about. */
	review: z.strictObject({ edition: z.string(), findingKeys: z.array(z.string()) }).optional(),
	/** A person approved the study without these analyses. */
	declined: z
		.strictObject({ analyses, actor: z.string().optional(), role: z.string().optional() })
		.optional(),
	/** The study's first part. It binds the study and its parts to these members, and here to this edition of the dataset. */
	part: z
		.strictObject({ job: z.string(), analyses, members: z.array(z.string()), edition: z.string().optional() })
		.optional(),
	/** The part that runs instead of the study, once all its members have decided and one has declined something. */
	lastPart: z.strictObject({ job: z.string(), analyses }).optional(),
	/** What the members of the first part have said that they decline. */
	declinedByMembers: analyses.optional(),
	/** Of the database's rows that the study or a part read first. It never leaves the node. */
	rowsDigest: z.string().optional(),
	/** How the study is shown (shownStudies.ts). `turn` counts the studies that were shown before. */
	shown: z.strictObject({ dataset: z.string(), turn: z.int(), comparisons: z.string() }).optional(),
});
export type StudyNote = z.infer<typeof noteSchema>;
const STUDY_NOTES = defineCollection("study-notes", noteSchema, "discard");

export type NotedPart = NonNullable<StudyNote["lastPart"]>;

/** Returns a study's parts in their order. The last has all analyses of the first. */
export function partsIn({ part, lastPart }: StudyNote): NotedPart[] {
	return [part, lastPart].filter((one) => one !== undefined);
}

export class StudyNotes {
	readonly #stored: Collection<StudyNote>;
	readonly #notes = new Map<string, StudyNote>();
	/** The ids of whole studies, by those of their parts. */
	readonly #wholes = new Map<string, string>();
	#lastOrder = 0;

	private constructor(stored: Collection<StudyNote>) {
		this.#stored = stored;
	}

	static async open(store: Pick<Store, "collection">): Promise<StudyNotes> {
		const opened = new StudyNotes(store.collection(STUDY_NOTES));
		for await (const [jobId, note] of opened.#stored.entries()) opened.#keep(jobId, note);
		return opened;
	}

	of(jobId: string): StudyNote {
		return this.#notes.get(jobId) ?? {};
	}

	/** Returns the id of the study that a job is the part of, or else its own. */
	wholeOf(jobId: string): string {
		return this.#wholes.get(jobId) ?? jobId;
	}

	listShown(): { readonly job: string; readonly dataset: string }[] {
		const all = [...this.#notes].flatMap(([job, { shown }]) => (shown ? { ...shown, job } : []));
		return all.sort((a, b) => a.turn - b.turn);
	}

	/** Takes effect at once, and is durable when it resolves. */
	async add(jobId: string, change: StudyNote): Promise<void> {
		const note = { ...this.of(jobId), ...change };
		this.#keep(jobId, note);
		await this.#stored.put(jobId, note);
	}

	/** Without an earlier review the order decides nothing, so it is not written. */
	async addAcceptance(jobId: string, review: StudyNote["review"]): Promise<void> {
		if (review !== undefined || this.#lastOrder > 0)
			await this.add(jobId, { order: this.#lastOrder + 1, review });
	}

	#keep(jobId: string, note: StudyNote): void {
		this.#notes.set(jobId, note);
		for (const { job } of partsIn(note)) this.#wholes.set(job, jobId);
		this.#lastOrder = Math.max(this.#lastOrder, note.order ?? 0);
	}
}
