/** Standing approvals, under which the jobs of one project start without a further decision. */

import { z } from "zod";
import { APPROVAL_STATES } from "#src/audit/approvalBook.ts";
import type { CallContext } from "../call.ts";
import { count, peerId, time } from "../common.ts";
import { jobSummary } from "./jobs.ts";

/** Enough for 100 jobs at the default of `policy.maximumDelta`. */
const DEFAULT_DELTA = 1e-4;

const names = z.array(z.string().min(1).max(256)).min(1).max(1000);
/** A count reads no column, so the list can be empty. */
const columns = z.union([z.literal("all"), z.array(z.string().min(1).max(256)).max(1000)]);
const share = z.object({ epsilon: z.number(), delta: z.number(), exactAnalyses: count });
const member = z.object({ peer: peerId, organization: z.string() });

export const approvalRequest = z.strictObject({
	purpose: z
		.string()
		.trim()
		.min(1)
		.max(200)
		.regex(/^[^\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}]*$/u, "must be one line of printable text")
		.describe(
			"The project's purpose. A job matches if its `description` equals this text, or starts with this text and a colon",
		),
	members: names.describe("The members that may submit, by name or peer ID"),
	dataset: z.string().min(1).max(256),
	columns: columns.describe("The registered columns that jobs may read, or `all`"),
	techniques: names,
	epsilon: z.number().min(0).default(0).describe("The limit on the sum of the jobs' epsilons"),
	delta: z.number().min(0).lt(1).default(DEFAULT_DELTA).describe("The limit on the sum of their deltas"),
	exactAnalyses: count.default(0).describe("The maximum number of analyses without differential privacy"),
	until: z.iso
		.date("give a date, such as 2027-12-31")
		.describe("The last day on which the approval is valid, in UTC"),
});

export const approvalView = z.object({
	id: z.string(),
	purpose: z.string(),
	state: z.enum(APPROVAL_STATES),
	members: z.array(member),
	dataset: z.string(),
	columns,
	techniques: z.array(z.string()),
	until: z.string(),
	limits: share,
	used: share.describe("How much of the approval's limits its jobs use, including jobs that have yet to run"),
	left: share,
	grantedBy: z.string(),
	grantedAt: time,
	revokedBy: z.string().optional(),
	revokedAt: time.optional(),
});

export const approvalDetail = approvalView.extend({
	jobs: z.array(
		z.object({
			id: z.string(),
			/** The job's name. It is absent, like the submitter and state, if the node no longer lists the job. */
			name: z.string().optional(),
			submitter: z.string().optional(),
			state: jobSummary.shape.state.optional(),
			share: share.describe(
				"How much of the approval's limits the job uses. It is zero if the job ended before it started on this node",
			),
		}),
	),
	notices: z.array(z.string()),
});

export const approvalChoices = z.object({
	members: z.array(member),
	datasets: z.array(
		z.object({
			name: z.string(),
			columns: z
				.array(z.string())
				.describe("The columns that an approval can list. Empty if only `all` can be granted"),
		}),
	),
	techniques: z.array(z.string()),
	draft: z
		.object({
			purpose: z
				.string()
				.describe(
					"The purpose, taken from the job's description. It is empty if the job has none, in which case no approval can cover the job",
				),
			members: z.array(peerId),
			dataset: z.string(),
			columns,
			techniques: z.array(z.string()),
			share,
		})
		.optional()
		.describe("The narrowest terms that cover the given job"),
});

export type ApprovalRequest = z.infer<typeof approvalRequest>;
export type ApprovalView = z.infer<typeof approvalView>;
export type ApprovalDetail = z.infer<typeof approvalDetail>;
export type ApprovalChoices = z.infer<typeof approvalChoices>;

/** `approval` is an ID, or its start. */
export interface ApprovalService {
	grant(request: ApprovalRequest, context: CallContext): Promise<ApprovalDetail>;
	list(): ApprovalView[];
	show(params: { approval: string }): Promise<ApprovalDetail>;
	revoke(params: { approval: string }, context: CallContext): Promise<ApprovalDetail>;
	choices(params: { job?: string | undefined }): Promise<ApprovalChoices>;
}
