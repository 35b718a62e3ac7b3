/** How far a restored node has caught up on what happened after its backup. */
import { z } from "zod";
import { count, peerId, time } from "../common.ts";

const missedJob = z.object({
	id: z.string(),
	createdAt: z.string(),
	/** The name, dataset and cost are absent if this build cannot read the job. */
	name: z.string().optional(),
	dataset: z.string().optional(),
	epsilon: z.number().optional().describe("The job's whole cost. Absent if it charges nothing here."),
	delta: z.number().optional(),
	begunBeforeBackup: z.boolean().optional().describe("The backup held a part of the cost already."),
	exact: z.boolean().optional().describe("It reveals exact results of this organization's records."),
	keysQueried: count.optional().describe("The most keys that it can have tested against them."),
	charged: z.boolean(),
	problem: z.string().optional().describe("Why the last attempt to charge it failed."),
});

export const recovery = z.object({
	stage: z
		.enum(["none", "awaiting_seat", "collecting", "collected"])
		.describe(
			"`none` unless the node was restored and takes its former seat. `collected` once every member has reported and every job is charged.",
		),
	request: z
		.object({
			id: z.string(),
			state: z.enum(["undelivered", "delivered", "refused", "expired"]),
			detail: z.string(),
			remedy: z.string(),
		})
		.optional()
		.describe("While the node awaits its seat: the request that the other members must approve."),
	takenAt: time.optional().describe("The time of the backup."),
	frozen: z
		.array(z.string())
		.describe("The accounts that the restore has frozen, and a person has yet to unfreeze."),
	members: z.array(
		z.object({
			peer: peerId,
			organization: z.string(),
			reported: z.boolean(),
			remark: z.string().optional().describe("Why it has not reported, or what its report may lack."),
		}),
	),
	jobs: z.array(missedJob),
	unregistered: z.array(z.string()).describe("Datasets that missed jobs read, and the backup lacks."),
	schemas: z.array(z.string()).describe("Datasets whose schemas are published again on unfreezing."),
});

export type MissedJob = z.infer<typeof missedJob>;
export type RecoveryView = z.infer<typeof recovery>;

export interface RecoveryService {
	show(): Promise<RecoveryView>;
}
