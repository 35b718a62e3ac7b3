/** The messages by which a restored member asks another for the jobs of its former identities. */
import { z } from "zod";
import { proposalSchema, responseSchema } from "../agreement/messages.ts";
import { MAX_ELECTORATE } from "../decision/index.ts";
import { decodeMessageOf, peerId } from "../wire.ts";

export const MAX_PAGE_JOBS = 256;
/** A page ends before this size. One job has at most a third of it. */
export const MAX_PAGE_BYTES = 512 * 1024;
const MAX_MESSAGE_BYTES = MAX_PAGE_BYTES + 1024;

export const questionSchema = z.strictObject({
	/** The last job of the previous page. */
	after: z
		.string()
		.regex(/^[0-9a-f]{32}$/)
		.optional(),
});
export type Question = z.infer<typeof questionSchema>;

/** What a member holds of one job. Only `proposal` and `acceptance` are signed. */
export const evidenceSchema = z.strictObject({
	proposal: proposalSchema,
	/** Absent if the former identity has submitted the job, but is in none of its starts. */
	acceptance: responseSchema.optional(),
	/** Those of the latest start, and the largest public size that they declared, in records. */
	participants: z.array(peerId).max(MAX_ELECTORATE),
	largestSize: z.int().min(1),
	/** How and when the job ended at the reporting member, unless it may still run there. */
	end: z.strictObject({ state: z.string().regex(/^[a-z]{1,20}$/), at: z.iso.datetime().max(40) }).optional(),
});
export type Evidence = z.infer<typeof evidenceSchema>;

/** What the reporting member itself may lack. */
export const gapsSchema = z.strictObject({
	/** When it was last restored, which dropped its records of all earlier jobs. */
	restoredAt: z.iso.datetime().max(40).optional(),
	unreadableRecords: z.int().min(0),
});
export type Gaps = z.infer<typeof gapsSchema>;

const pageSchema = z.strictObject({
	kind: z.literal("page"),
	/** In the order of their ids. */
	jobs: z.array(evidenceSchema).max(MAX_PAGE_JOBS),
	isLast: z.boolean(),
	gaps: gapsSchema,
});
export type Page = z.infer<typeof pageSchema>;

export const answerSchema = z.discriminatedUnion("kind", [
	/** The member is still reading its journal. */
	z.strictObject({ kind: z.literal("reading") }),
	pageSchema,
]);
export type Answer = z.infer<typeof answerSchema>;

/** @throws AlthingError `recovery.malformed` */
export function decodeQuestion(encoded: Uint8Array): Question {
	return decodeMessageOf("recovery", questionSchema, encoded, 256);
}

/** @throws AlthingError `recovery.malformed` */
export function decodeAnswer(encoded: Uint8Array): Answer {
	return decodeMessageOf("recovery", answerSchema, encoded, MAX_MESSAGE_BYTES);
}
