/** The coarse ranges of a proposer's numbers, with which a member checks its units before it spends anything. */
import { z } from "zod";

const MAX_RANGES = 10_000;

export const proposedRangesSchema = z
	.array(
		z.strictObject({
			column: z.string().min(1).max(200).describe("The name of a numeric column."),
			low: z.number().describe("The column's approximate 10th percentile."),
			median: z.number().describe("The column's approximate median."),
			high: z.number().describe("The column's approximate 90th percentile."),
		}),
	)
	.max(MAX_RANGES)
	.describe(
		"Approximate ranges of the numeric columns in the proposer's file, from histograms whose edges are powers of two. Members compare their own files with these ranges, which are not used as bounds.",
	);

export type ProposedRange = z.infer<typeof proposedRangesSchema>[number];
