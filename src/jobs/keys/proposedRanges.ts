/** The coarse ranges of a proposer's numbers, with which a member checks its units before it spends anything. */
import { z } from "zod";

const MAX_RANGES = 10_000;

export const proposedRangesSchema = z
	.array(
		z.strictObject({
			column: z.string().min(1).max(200).describe("The name of a numeric column."),
			low: z.number().describe("About the 10th percentile."),
			median: z.number().describe("About the median."),
			high: z.number().describe("About the 90th percentile."),
		}),
	)
	.max(MAX_RANGES)
	.describe(
		"Coarse ranges of the numbers in the proposer's file, from histograms whose edges are powers of two. They bound nothing. Members compare their own files with them.",
	);

export type ProposedRange = z.infer<typeof proposedRangesSchema>[number];
