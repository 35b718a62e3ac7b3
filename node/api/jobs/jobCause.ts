/** Why a job is not advancing at this moment, as a code with facts. The status has the sentence and the remedy. */

import { z } from "zod";
import { peerId } from "../common.ts";

/** What each code means, and whom `members` lists with it. */
export const JOB_CAUSES = {
	approval: "The members have yet to accept or reject the job.",
	members_unreachable: "The job cannot continue without some of the members, which are not connected.",
	members_stopped:
		"The job cannot continue without some of the members. At least one of them has stopped it or has no contribution, and the rest are not connected or are excluded.",
	members_gone: "The members have left the federation or aborted the job, which therefore fails shortly.",
	members_excluded: "The members violated the protocol, and too few others remain for a sum.",
	link_broken:
		"The members are running, but pairs of them have no link and nobody relays, which can stall the job. `brokenLinks` lists the pairs.",
	key_shares:
		"Every holder of the federation's key is connected, but too few have given their shares of the job's random seed. `members` lists this node.",
	queue: "The job waits for a free slot at the members.",
	no_contribution: "This node cannot contribute to the round, for example because its budget is spent.",
	disk_full:
		"The job is paused at the members, because their disks are full. It continues when they have space.",
	trainer: "This node's trainer is loading, or fails to load.",
	consent: "The job continues only after `althing job continue` at this node.",
	working: "The node knows of no problem. The job waits for any listed members to finish their current step.",
} as const;

export const jobCause = z.object({
	code: z.enum(Object.keys(JOB_CAUSES) as (keyof typeof JOB_CAUSES)[]).describe(
		Object.entries(JOB_CAUSES)
			.map(([code, meaning]) => `\`${code}\`: ${meaning}`)
			.join(" "),
	),
	members: z.array(peerId).describe("The members that cause the wait. This node can be one of them."),
	needed: z
		.int()
		.positive()
		.optional()
		.describe("How many members must approve the job, or take part in its round, including this node."),
});

export type JobCause = z.infer<typeof jobCause>;

/** A cause with its sentences for people, which include the remedy. */
export interface Hindrance {
	readonly cause: JobCause;
	readonly message: string;
}
