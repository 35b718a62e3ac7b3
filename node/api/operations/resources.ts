/** Measurements of the node's disk, clock, workers, process and connections. */
import { z } from "zod";

const count = z.int().nonnegative();
const bytes = z.number().nonnegative();
const state = z
	.enum(["ok", "warning", "failed"])
	.describe("The health status, judged by the thresholds of `node.doctor`");

export const nodeResources = z.object({
	disk: z
		.object({ state, freeBytes: bytes, sizeBytes: bytes })
		.describe("The file system that holds the data directory"),
	clock: z.object({
		state,
		now: z.iso.datetime(),
		aheadMs: z
			.number()
			.optional()
			.describe(
				"How far this clock is ahead of the median of the other members' clocks. Absent if no member responds",
			),
		members: z.array(
			z.object({
				peer: z.string(),
				aheadMs: z
					.number()
					.describe(
						"How far this node's clock is ahead of the member's. The measurement is up to a minute old",
					),
			}),
		),
		hasJumped: z
			.boolean()
			.describe("Whether the clock has jumped. If so, no budget is renewed until the time is confirmed"),
	}),
	workers: z.object({ threads: count, runningTasks: count, waitingTasks: count }),
	process: z.object({ residentBytes: bytes, cpuSeconds: z.number().nonnegative() }),
	links: z
		.object({
			members: count,
			reachable: count.describe("The number of reachable members, including this node"),
			quorum: count,
			neededForRounds: count
				.optional()
				.describe(
					"How high `reachable` must be for a round with default settings to run. It includes the reachable members that hold no records",
				),
		})
		.optional()
		.describe(
			"A summary of the connections to other members. Absent outside a federation. `peer.list` shows each connection",
		),
});

export type NodeResources = z.infer<typeof nodeResources>;
