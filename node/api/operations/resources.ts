/** The shape of a node's resources on the admin RPC; see schemas.ts. */
import { z } from "zod";

const count = z.int().nonnegative();
const bytes = z.number().nonnegative();
const state = z.enum(["ok", "warning", "failed"]).describe("By the limits of `node.doctor`");

export const nodeResources = z.object({
	disk: z.object({ state, freeBytes: bytes, sizeBytes: bytes }).describe("That holds the data directory"),
	clock: z.object({
		state,
		now: z.iso.datetime(),
		aheadMs: z.number().optional().describe("Of the median of the other members' clocks, if any answers"),
		members: z.array(
			z.object({ peer: z.string(), aheadMs: z.number().describe("Of this clock; up to a minute old") }),
		),
		hasJumped: z.boolean().describe("No budget is renewed until a person confirms the time"),
	}),
	workers: z.object({ threads: count, runningTasks: count, waitingTasks: count }),
	process: z.object({ residentBytes: bytes, cpuSeconds: z.number().nonnegative() }),
	links: z
		.object({ members: count, reachable: count.describe("This node included"), quorum: count })
		.optional()
		.describe("Absent outside of a federation; `peer.list` has each link"),
});

export type NodeResources = z.infer<typeof nodeResources>;
