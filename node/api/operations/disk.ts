/** What uses the data directory's disk, and the removal of ended jobs' data. Sizes are those of the files. */
import { z } from "zod";
import type { CallContext } from "../call.ts";
import { count, time } from "../common.ts";
import { jobState } from "../jobs/jobs.ts";
import { DISK_KINDS } from "./diskKinds.ts";

const jobOnDisk = z.object({
	id: z.string(),
	name: z.string(),
	state: jobState,
	endedAt: time.optional(),
	sizeBytes: count,
});

export const diskUse = z.object({
	directory: z.string(),
	usedBytes: count,
	freeBytes: count.describe("What the node's user can still write on the data directory's file system."),
	kinds: z
		.array(z.object({ kind: z.enum(DISK_KINDS), sizeBytes: count }))
		.describe("Disk usage by kind of data, largest first."),
	jobsWithData: count,
	jobs: z.array(jobOnDisk).describe("The largest jobs. A file that several jobs share is counted for each."),
});

export const freeRequest = z
	.strictObject({
		jobs: z.array(z.string().min(4).max(128)).min(1).optional().describe("Job ids, or prefixes of them."),
		endedBefore: time.optional().describe("Selects every job that ended before this time."),
		dryRun: z.boolean().default(false).describe("Only report what would be removed."),
	})
	.refine(({ jobs, endedBefore }) => (jobs === undefined) !== (endedBefore === undefined), {
		message: "give either jobs or endedBefore",
	});

export const freedSpace = z.object({
	dryRun: z.boolean(),
	jobs: z.array(jobOnDisk).describe("The jobs whose data is removed, each with the size of what is deleted."),
	kept: z
		.array(z.object({ id: z.string(), name: z.string(), reason: z.string() }))
		.describe("The selected jobs that are left as they are."),
	sizeBytes: count.describe("The size of all deleted files, including any that an earlier removal left."),
});

export type DiskUse = z.infer<typeof diskUse>;
export type JobOnDisk = z.infer<typeof jobOnDisk>;
export type FreeRequest = z.infer<typeof freeRequest>;
export type FreedSpace = z.infer<typeof freedSpace>;

export interface DiskService {
	show(params: { jobs: number }): Promise<DiskUse>;
	/** @throws AlthingError `job.not_found`; `job.in_use` if a job in `jobs` must stay, and then nothing is removed */
	free(params: FreeRequest, context: Pick<CallContext, "caller">): Promise<FreedSpace>;
}
