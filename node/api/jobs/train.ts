/** Parameters and results of the single steps of a training on a file. trainings.ts has the whole. */
import { z } from "zod";
import { encodingSchema, layoutSchema } from "#src/data/features/columnFormat.ts";
import { absolutePath, jsonObject, shortName } from "../common.ts";

export const trainOpenRequest = z.strictObject({
	dataset: shortName,
	/** A file that is not registered yet. Without it, `dataset` names a registered dataset. */
	file: z
		.strictObject({
			path: absolutePath,
			/** The names of all columns in the file. */
			header: z.array(z.string().min(1)).min(1),
			/** The label column. Absent if the label is derived. */
			label: z.string().min(1).optional(),
			/** The person column. The account and the measurement then protect persons. With false, an identifier may repeat. */
			person: z.union([z.string().min(1), z.literal(false)]).optional(),
			stream: z.boolean().optional(),
			decimal: z.enum(["point", "comma"]).optional(),
			encoding: encodingSchema.optional(),
			layout: layoutSchema.optional(),
			/** The file's columns to ignore, which are not listed in `header`. */
			mapping: z.strictObject({ ignore: z.array(z.string()).min(1) }).optional(),
			sheet: z.string().min(1).max(256).optional(),
		})
		.optional(),
	delta: z.number().positive().max(1e-2).optional().describe("The training's delta, for `measurements`."),
});

export const trainOpened = z.object({
	/**
	 * The public training set size that jobs are checked against: rounded up, or derived from the declared
	 * capacity. It counts persons if the dataset names them.
	 */
	publicTrainingRows: z.int(),
	/** The limits and weights that the dataset's account uses to compose its charges. */
	filter: z.object({
		epsilonLimit: z.number(),
		deltaLimit: z.number(),
		weights: z.enum(["peaked", "broad"]),
	}),
	/** Whether the size comes from a declared capacity, which may be far above the number of records. */
	hasCapacity: z.boolean(),
	measurements: z
		.array(
			z.object({
				release: z.string(),
				noiseMultiplier: z.number(),
				epsilon: z.number(),
				delta: z.number(),
				slackDelta: z.number(),
			}),
		)
		.describe(
			"The charged measurements that a registered dataset's schema comes from. Their cost is part of the privacy cost of every model trained on it.",
		),
	warnings: z.array(z.string()),
});

/** The histograms that measure a schema, accounted as one Gaussian mechanism with thresholds. */
const measurement = z.strictObject({
	noiseMultiplier: z.number().positive(),
	/** Probability that the thresholds fail, charged to delta. */
	selectionDelta: z.number().positive().max(1e-2),
});

export const trainCheckRequest = z.strictObject({
	dataset: shortName,
	/**
	 * A job with the technique `differential_privacy`. For an unregistered file, it must include
	 * `data.description`.
	 */
	spec: jsonObject,
	/** Whether the file will be registered as a streamed dataset. */
	stream: z.boolean().default(false),
	/** The releases that will be charged before the job. */
	measurement: measurement.optional(),
	queryEpsilon: z.number().positive().optional(),
	/** The epsilon of a query for the median number of rows per person. */
	medianEpsilon: z.number().positive().optional(),
});

export const trainChargeRequest = z.strictObject({ dataset: shortName, measurement });

export interface TrainService {
	open(params: z.output<typeof trainOpenRequest>): Promise<z.output<typeof trainOpened>>;
	/** Throws the error that would refuse the job, the query or the measurement. Charges nothing. */
	check(params: z.output<typeof trainCheckRequest>, caller: string): Promise<void>;
	charge(params: z.output<typeof trainChargeRequest>, analyst: string, actor?: string): Promise<string>;
}
