/** The job file of boosted splines, the default model without noise. It has no setting to tune. */

import { z } from "zod";
import type { DatasetSchema } from "#src/data/schema.ts";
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
import { waitingKeys } from "#src/jobs/keys/waitingKeys.ts";
import { leaveSitesOut, SPLINE_KIND, takesFile } from "../../training/job/exactTraining.ts";
import { contributionTimeoutMs, federatedLearning } from "../../training/job/jobSchema.ts";

/** More than twice the fit's own limit on its sums, which leaves room for repeated and void rounds. */
export const MAX_ROUNDS = 1000;

/** The node stores and reports every model by the same keys of `training`. Here each has one possible value. */
function fixedAt<Value extends number | string>(value: Value, description: string) {
	return z.literal(value).default(value).meta({ readOnly: true, description });
}

export const splineJobSchema = z.strictObject({
	name: trainingName,
	technique: federatedLearning,
	description: jobDescription,
	...waitingKeys,
	...recipientKey,
	...editionField,
	takesFile,
	leaveSitesOut,
	data: describedData,
	model: z.strictObject({
		kind: z
			.literal(SPLINE_KIND)
			.describe("Penalized splines, followed by early-stopped trees and a calibration."),
	}),
	training: z
		.strictObject({
			rounds: fixedAt(MAX_ROUNDS, "An upper limit. The job ends as soon as more trees no longer help."),
			finalEvaluationShare: fixedAt(1, "Only the final model is evaluated on the test set."),
			finalMetrics: fixedAt("full", "The test metrics include the AUC, R² or concordance."),
		})
		.prefault({}),
	privacy: z.strictObject({
		mechanism: z
			.literal("none")
			.describe("No noise. The disclosure statement lists what the sums reveal, and no budget is charged."),
	}),
	smallestCell: z
		.int()
		.min(3)
		.max(1000)
		.optional()
		.describe(
			"The minimum number of records or persons in any bin, category or leaf of the model. The default is the charter's minimum, or 10 if the charter sets none. Members refuse a lower value.",
		),
	aggregation: z
		.strictObject({
			minimumSurvivors: minimumSurvivors.describe(
				"The minimum number of organizations that the job starts with. Every aggregate includes all organizations that started. The default is a quorum.",
			),
			assumedCorrupt,
			phaseTimeoutMs,
			contributionTimeoutMs,
		})
		.prefault({}),
});

export type SplineJob = z.infer<typeof splineJobSchema>;
export type ResolvedSplineJob = SplineJob & { data: { description: DatasetSchema } };
