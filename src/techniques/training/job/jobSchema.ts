/** The keys of a training job's file, with their defaults. Unknown keys are refused. */

import { z } from "zod";
import { cohortSize } from "#src/jobs/keys/cohortSize.ts";
import {
	assumedCorrupt,
	jobDescription,
	minimumSurvivors,
	phaseTimeoutMs,
	trainingName,
} from "#src/jobs/keys/commonKeys.ts";
import { describedData } from "#src/jobs/keys/describedRecords.ts";
import { editionField } from "#src/jobs/keys/editionTag.ts";
import { recipientKey } from "#src/jobs/keys/recipientKey.ts";
import { selectionSchema } from "#src/jobs/keys/selectionChoice.ts";
import { waitingKeys } from "#src/jobs/keys/waitingKeys.ts";
import { robustnessSchema } from "../robustness/robustnessChoice.ts";
import { compressionSchema } from "./compressionChoice.ts";
import { modelChoiceSchema } from "./modelChoice.ts";
import { personalizationSchema } from "./personalizationChoice.ts";
import { privacySchema } from "./privacyChoice.ts";
import { trainingSchema } from "./trainingChoice.ts";
import { withUntunedSettings } from "./untunedJob.ts";

const DAY_MS = 86_400_000;

export const contributionTimeoutMs = z
	.int()
	.min(500)
	.max(DAY_MS)
	.optional()
	.describe(
		"How long a round waits for contributions, including training at the slowest organization. At most a day, and at least `phaseTimeoutMs`. By default, it waits while participants are still training.",
	);

const aggregationSchema = z.strictObject({
	minimumSurvivors,
	assumedCorrupt,
	cohortSize,
	phaseTimeoutMs,
	contributionTimeoutMs,
	pipelined: z
		.boolean()
		.optional()
		.describe(
			"Whether large updates are aggregated in chunks, so that masking and summing overlap with network transfer. The submitting node sets it for a large model if every member supports it.",
		),
	narrowRing: z
		.boolean()
		.optional()
		.describe(
			"Whether secure aggregation uses the fewest bits per value that keep the rounding error negligible. It applies only to models with at least a million parameters, and is then the default if the job's other settings allow it. With `false`, values keep their full width: up to 32 bits, or 64 if a trainer runs its own loop.",
		),
	updateNormBound: z
		.number()
		.positive()
		.max(1e6)
		.default(10)
		.describe(
			"The L2 norm that each participant's update is clipped to, in jobs without record-level distributed noise.",
		),
});

export const federatedLearning = z
	.literal("federated_learning")
	.default("federated_learning")
	.describe("Trains one model on the records of several organizations whose tables have the same columns.");

export const jobSpecSchema = z.strictObject({
	name: trainingName,
	technique: federatedLearning,
	description: jobDescription,
	...waitingKeys,
	...recipientKey,
	...editionField,
	data: describedData.describe("The dataset to train on."),
	model: modelChoiceSchema.describe(
		"The model to train. You can omit it if the job sets only `data`, epsilon, delta, the unit of privacy and `training.rounds`. The node then chooses the model and settings as `althing train` does.",
	),
	training: trainingSchema
		.prefault({})
		.describe("The algorithm and its hyperparameters. Settings that you leave out are chosen for you."),
	privacy: privacySchema.describe("The differential privacy mechanism and its budget."),
	personalization: personalizationSchema
		.optional()
		.describe(
			"Trains a personal model for each organization alongside the global model. Personal models never leave their organization.",
		),
	selection: selectionSchema
		.optional()
		.describe(
			"Client selection: which participants contribute to each round, drawn from the public random beacon. All contribute by default.",
		),
	aggregation: aggregationSchema.prefault({}).describe("Thresholds and timeouts of secure aggregation."),
	compression: compressionSchema
		.optional()
		.describe("Reduces the size of updates by rotation, quantization and sparsification."),
	robustness: robustnessSchema
		.optional()
		.describe(
			"The defense against Byzantine participants. The default is `norm_bound`, with a `clientMomentum` of 0.9 for `fedsgd`. That momentum is 0 with local steps, buffered rounds, compression, or `sgd` with a `training.momentum` above 0.5. With `distributed_gaussian` the default is `none`.",
		),
});

/** Reads a job file, which may leave its settings to the defaults. */
export const jobFileSchema = withUntunedSettings(jobSpecSchema);

/** A job as submitted. */
export type JobSpec = z.infer<typeof jobSpecSchema>;
