/**
 * The inbox of requests that await approval. The node writes the texts, so that the dashboard and the CLI
 * show the same words.
 */

import { z } from "zod";
import type { CallContext } from "../call.ts";
import { jsonObject, time } from "../common.ts";
import { ruleChange } from "../federation/membership.ts";
import { jobDetail, jobPlan } from "../jobs/jobs.ts";
import { codeReview } from "../jobs/trainers.ts";

export const inboxItem = z.object({
	/** The ID of the job, charter change or decryption request, as the approving method expects it. */
	id: z.string(),
	kind: z
		.enum(["job", "continuation", "charter", "opening", "code"])
		.describe(
			"Approve these kinds with job.approve, job.continue, federation.approve, opening.approve and trainer.approve, respectively",
		),
	title: z.string(),
	/** The requesting organization. */
	askedBy: z.string(),
	/** Absent for decryption requests, which have no timestamp. */
	askedAt: time.optional(),
	expiresAt: time.optional().describe("When the request lapses without a decision, if it does"),
	/** A one-line summary of the request. */
	summary: z.string(),
});

const columnMeaning = z.object({
	name: z.string(),
	description: z.string().optional(),
	holds: z.string().describe("The kind of its values in words, with their unit or categories"),
});

const facts = z.array(z.object({ name: z.string(), text: z.string() }));

const localTrial = z.object({
	state: z.enum(["clear", "flagged", "running"]),
	/** One line. */
	summary: z.string(),
	findings: z.array(z.string()),
	withheld: z
		.array(z.int())
		.optional()
		.describe("The flagged analyses, from 0, if `job.approve` can take them as `without`"),
});

export const inboxDetail = inboxItem.extend({
	brief: z
		.array(
			facts.element.extend({
				isQuoted: z.literal(true).optional().describe("The text is the requester's own, and not the node's"),
			}),
		)
		.optional()
		.describe("A job's summary in plain words. Show it with `trial`, `warnings`, `refusal` and `code`"),
	columns: z
		.array(columnMeaning)
		.optional()
		.describe("The columns that a job reads here, as the schema that this organization registered has them"),
	derivedColumns: z
		.array(z.object({ name: z.string(), expression: z.string() }))
		.optional()
		.describe("The columns that a job computes from those. Both texts are the requester's own"),
	facts,
	/** The dataset's processing statement, to compare with the job's purpose. */
	stated: facts,
	warnings: z.array(z.string()),
	trial: localTrial
		.optional()
		.describe(
			"What the trial of an exact study on this organization's records found. Only roles that approve get it",
		),
	needsFile: z.literal(true).optional().describe("The job needs `job.file` before `job.approve`"),
	/** Present for amendments. */
	differences: z.array(ruleChange).optional(),
	/** Present for jobs. */
	disclosure: jobDetail.shape.disclosure,
	...jobDetail.shape.here.unwrap().shape,
	/** Each member's decision. Empty for decryption requests, where only the requester sees the responses. */
	decisions: z.array(
		jobDetail.shape.participants.element
			.pick({ peer: true, organization: true, decision: true, reason: true })
			.extend({ self: z.boolean() }),
	),
	/** Present if code comes with the request. A new version needs `trainer.approve` before `job.approve`. */
	code: codeReview.optional(),
	/** For a job, the signed spec. */
	spec: jsonObject.optional(),
});

export const inboxForecast = jobPlan.pick({ forecast: true, noForecast: true });

export type ColumnMeaning = z.infer<typeof columnMeaning>;
export type InboxItem = z.infer<typeof inboxItem>;
export type InboxDetail = z.infer<typeof inboxDetail>;
export type LocalTrial = z.infer<typeof localTrial>;
export type InboxForecast = z.infer<typeof inboxForecast>;

export interface InboxService {
	/** Lists pending requests, oldest first. */
	list(context: CallContext): Promise<InboxItem[]>;
	/** Throws `inbox.not_found` unless `prefix` matches exactly one ID. The same holds for `forecast`. */
	show(prefix: string, context: CallContext): Promise<InboxDetail>;
	forecast(prefix: string, context: CallContext): Promise<InboxForecast>;
}
