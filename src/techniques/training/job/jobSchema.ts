/** The keys of a training job's file, with their defaults. Unknown keys are refused. */
import { z } from "zod";
import {
	cohortSize,
	jobDescription,
	jobName,
	minimumSurvivors,
	phaseTimeoutMs,
} from "../../../jobs/commonKeys.ts";
import { describedData } from "../../../jobs/describedRecords.ts";
import { robustnessSchema } from "../robustness/robustnessChoice.ts";
import { selectionSchema } from "../selection/selectionChoice.ts";
import { compressionSchema } from "./compressionChoice.ts";
import { modelChoiceSchema } from "./modelChoice.ts";
import { personalizationSchema } from "./personalizationChoice.ts";
import { privacySchema } from "./privacyChoice.ts";
import { trainingSchema } from "./trainingChoice.ts";

const DAY_MS = 86_400_000;

export const contributionTimeoutMs = z
	.int()
	.min(500)
	.max(DAY_MS)
	.optional()
	.describe(
		"how long a round waits for contributions, which includes training at the slowest organization; a day at most. phaseTimeoutMs applies if it is longer, and by default",
	);

const aggregationSchema = z.strictObject({
	minimumSurvivors,
	cohortSize,
	phaseTimeoutMs,
	contributionTimeoutMs,
	updateNormBound: z
		.number()
		.positive()
		.max(1e6)
		.default(10)
		.describe("without record-level privacy: L2 bound that each site's update is clipped to"),
});

export const jobSpecSchema = z.strictObject({
	name: jobName,
	technique: z.literal("federated_learning"),
	description: jobDescription,
	data: describedData,
	model: modelChoiceSchema,
	training: trainingSchema,
	privacy: privacySchema,
	personalization: personalizationSchema
		.optional()
		.describe("models of the organizations' own beside the common one; they never leave their organization"),
	selection: selectionSchema
		.optional()
		.describe("who is asked to contribute to a round, drawn from the public beacon; without it everybody"),
	aggregation: aggregationSchema.prefault({}),
	compression: compressionSchema
		.optional()
		.describe("fewer bytes for the same sum: rotation, quantization, sparsification, sketches"),
	robustness: robustnessSchema
		.optional()
		.describe(
			"against participants that send wrong updates; without it norm_bound, with clientMomentum 0.9 for fedsgd and 0 for local steps, buffers and compression; none with distributed_gaussian, unless asked for",
		),
});

/** A job as submitted. */
export type JobSpec = z.infer<typeof jobSpecSchema>;
