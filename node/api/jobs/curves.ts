/** A training job's curve: the federation's figures beside those of this organization's own records. */
import { z } from "zod";
import { heldOutMetrics } from "#src/techniques/training/evaluation/heldOutMetrics.ts";
import type { CallContext } from "../call.ts";
import { count } from "../common.ts";

/** JSON has no numbers that are not finite. `Number` and Python's `float` read these names. */
const scalarValue = z.union([z.number(), z.enum(["NaN", "Infinity", "-Infinity"])]);

export const scalarSeries = z.object({
	tag: z.string(),
	count: z.int().positive().describe("How many values the script logged under this tag."),
	mean: scalarValue.describe("The mean of all values logged under this tag."),
	points: z
		.array(z.tuple([z.int(), scalarValue, count]))
		.describe(
			"The values that have a step, as [step, value, Unix time in ms]. Long series are downsampled evenly.",
		),
});

export const siteFigures = heldOutMetrics.pick({
	evaluationLoss: true,
	accuracy: true,
	meanError: true,
	namedMetrics: true,
	testRecords: true,
});

const curveRound = z.object({
	round: count.describe(
		"The zero-based round. An evaluation describes the model that the round started from.",
	),
	isFinal: z.literal(true).optional().describe("Whether the round evaluated the final model."),
	federation: heldOutMetrics.optional(),
	site: siteFigures.optional().describe("Exact metrics from this organization's records alone."),
	scalars: z.array(scalarSeries).optional().describe("What the script passed to `log_scalar`."),
	droppedScalars: count
		.optional()
		.describe(
			"The number of logged values that were dropped because they were invalid or exceeded the limit on tags.",
		),
});

export const jobCurve = z.object({
	job: z.string(),
	name: z.string(),
	rounds: z.array(curveRound),
	ownFiguresWithheld: z
		.literal(true)
		.optional()
		.describe("Set if `site` and `scalars` are omitted because the caller's role may not see them."),
	notes: z.array(z.string()).describe("Why metrics or scalars are missing."),
});

export type ScalarValue = z.infer<typeof scalarValue>;
export type ScalarSeries = z.infer<typeof scalarSeries>;
export type SiteFigures = z.infer<typeof siteFigures>;
export type CurveRound = z.infer<typeof curveRound>;
export type JobCurve = z.infer<typeof jobCurve>;

export interface CurveService {
	/**
	 * @param params.first the first round to return, from 0
	 * @throws AlthingError `job.not_found`
	 */
	show(params: { job: string; first: number }, context: CallContext): Promise<JobCurve>;
}
