/** The job file of a federated query. */
import { z } from "zod";
import type { DatasetSchema } from "../../data/schema.ts";
import { cohortSize } from "../../jobs/keys/cohortSize.ts";
import {
	assumedCorrupt,
	jobDescription,
	jobName,
	minimumSurvivors,
	phaseTimeoutMs,
} from "../../jobs/keys/commonKeys.ts";
import { statisticsData } from "../../jobs/keys/describedRecords.ts";
import { editionField } from "../../jobs/keys/editionTag.ts";
import { recipientKey } from "../../jobs/keys/recipientKey.ts";
import { sumBits } from "../../jobs/keys/sumBits.ts";
import { waitingKeys } from "../../jobs/keys/waitingKeys.ts";
import { followedBySchema } from "./followedBy.ts";
import { federatedQuerySchema } from "./spec.ts";

export const queryJobSchema = z.strictObject({
	name: jobName,
	technique: z.literal("query"),
	description: jobDescription,
	...waitingKeys,
	...recipientKey,
	...editionField,
	data: statisticsData,
	query: federatedQuerySchema,
	followedBy: followedBySchema.optional(),
	aggregation: z
		.strictObject({ minimumSurvivors, assumedCorrupt, cohortSize, phaseTimeoutMs, sumBits })
		.prefault({}),
});

export type QueryJob = z.infer<typeof queryJobSchema>;
export type ResolvedQueryJob = QueryJob & { data: { description: DatasetSchema } };
