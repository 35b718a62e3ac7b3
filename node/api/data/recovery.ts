/** How far a restored node has caught up on what happened after its backup. */
import { z } from "zod";
import type { CallContext } from "../call.ts";
import { count, peerId, time } from "../common.ts";

const missedJob = z.object({
	id: z.string(),
	createdAt: z.string(),
	/** The job's name. It is absent, like the dataset and cost, if this build cannot read the job. */
	name: z.string().optional(),
	dataset: z.string().optional(),
	epsilon: z.number().optional().describe("The job's whole cost. Absent if it charges nothing here."),
	delta: z.number().optional(),
	begunBeforeBackup: z
		.boolean()
		.optional()
		.describe("Set if the backup already included part of the job's cost."),
	exact: z
		.boolean()
		.optional()
		.describe("Set if the job reveals exact results about this organization's records."),
	keysQueried: count
		.optional()
		.describe("The maximum number of keys that the job may have looked up in this organization's records."),
	charged: z.boolean(),
	problem: z.string().optional().describe("Why the last attempt to charge it failed."),
});

/** What the signed proposal says, for a person to recognize a job by. */
const recognizedJob = missedJob
	.pick({ id: true, createdAt: true, epsilon: true, delta: true, exact: true })
	.extend({
		name: z.string(),
		submitter: z.string().describe("The organization that submitted it."),
		columns: z.array(z.string()).describe("The columns that the job names. Empty if it names none."),
	});

const unattributed = z.object({
	dataset: z.string().describe("The dataset's name in the jobs."),
	account: z.string().describe("The account that holds their charges."),
	reused: z
		.boolean()
		.describe(
			"Set if this node knows a dataset of this name, but the jobs may have read different records under that name.",
		),
	jobs: z.array(recognizedJob),
});

export const recovery = z.object({
	stage: z
		.enum(["none", "awaiting_seat", "collecting", "collected"])
		.describe(
			"`none` unless the node was restored from a backup and resumes its former membership. `collected` once every member has reported and every job is charged.",
		),
	request: z
		.object({
			id: z.string(),
			state: z.enum(["undelivered", "delivered", "refused", "expired"]),
			detail: z.string(),
			remedy: z.string(),
		})
		.optional()
		.describe(
			"While the restored node waits to be readmitted, the request that the other members must approve.",
		),
	takenAt: time.optional().describe("The time of the backup."),
	frozen: z
		.array(z.string())
		.describe("The accounts that the restore froze and that must still be unfrozen manually."),
	members: z.array(
		z.object({
			peer: peerId,
			organization: z.string(),
			reported: z.boolean(),
			remark: z
				.string()
				.optional()
				.describe("Why the member has not reported, or what may be missing from its report."),
		}),
	),
	jobs: z.array(missedJob),
	unregistered: z
		.array(z.string())
		.describe("Datasets that the missed jobs read but that are not in the backup."),
	schemas: z.array(z.string()).describe("Datasets whose schemas are published again on unfreezing."),
	unattributed: z
		.array(unattributed)
		.optional()
		.describe("Spending that counts against every budget until `budget.attribute` names its dataset."),
	withoutToken: z
		.array(recognizedJob)
		.optional()
		.describe(
			"This organization's jobs that count against every token's limit until `budget.attribute` names one.",
		),
});

const shortText = z.string().min(1).max(256);

export const attribution = z
	.strictObject({
		missed: shortText.describe(
			"The dataset's name in the missed jobs. With `token`, a job's ID or its prefix",
		),
		to: shortText.optional().describe("The dataset or dataset budget whose records the jobs read"),
		gone: z
			.boolean()
			.optional()
			.describe("Declares that the records are no longer in any dataset and will not be added again"),
		token: shortText.optional().describe("The name of the access token that submitted the job"),
	})
	.refine(({ to, gone, token }) => [to, gone, token].filter(Boolean).length === 1, {
		error: "give exactly one of `to`, `gone` and `token`",
	});

export type MissedJob = z.infer<typeof missedJob>;
export type RecognizedJob = z.infer<typeof recognizedJob>;
export type Attribution = z.infer<typeof attribution>;
export type RecoveryView = z.infer<typeof recovery>;

export interface RecoveryService {
	show(): Promise<RecoveryView>;
	/** Says whose spending some missed jobs were. Throws `budget.not_found` or `budget.analyst_not_found`. */
	attribute(params: Attribution, context: CallContext): Promise<RecoveryView>;
}
