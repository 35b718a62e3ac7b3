/** Parameters and results about how good a model is. */

import { z } from "zod";
import { statedRecordCap } from "../../../src/jobs/keys/recordCap.ts";
import { groupsSchema } from "../../../src/techniques/evaluation/groups.ts";
import { columnName, federatedPrivacySchema } from "../../../src/techniques/queries/spec.ts";
import type { CallContext } from "../call.ts";
import type { JobSummary } from "./jobs.ts";

const job = z.string().min(4).max(128);

const question = z.strictObject({
	job,
	dataset: z.string().max(64).optional().describe("by default the one that the model was trained on"),
	by: z
		.union([columnName, groupsSchema])
		.optional()
		.describe("groups to compare: a column with a public list of values, or one with categories or edges"),
	against: job.optional().describe("a job whose model it is compared with"),
});

export const localEvaluationRequest = question.extend({
	personal: z.boolean().optional().describe("this organization's own model instead of the common one"),
});

export const federatedEvaluationRequest = question.extend({
	...federatedPrivacySchema.shape,
	sites: z.boolean().optional().describe("compare the organizations: all learn each one's noised accuracy"),
	maximumRecordsPerSite: statedRecordCap,
});

/** With its 95 % interval, the lower end first. */
const estimated = z.object({ value: z.number(), interval: z.array(z.number()).length(2) });
const figures = <Name extends string>(...names: Name[]) =>
	z
		.object(Object.fromEntries(names.map((name) => [name, estimated])) as Record<Name, typeof estimated>)
		.partial();
const compared = figures(
	"accuracy",
	"positiveRate",
	"truePositiveRate",
	"falsePositiveRate",
	"meanAbsoluteError",
);

export const localEvaluation = z.object({
	model: z.string(),
	dataset: z.string(),
	/** Held out. */
	records: z.int(),
	measures: figures(
		"accuracy",
		"auc",
		"f1",
		"calibrationError",
		"meanAbsoluteError",
		"rootMeanSquaredError",
		"r2",
	),
	groups: z
		.object({
			each: z.array(z.object({ name: z.string(), records: z.int(), measures: compared })),
			gaps: compared,
		})
		.optional(),
	distance: figures("outputDistance", "disagreement", "accuracyLost").optional(),
});

export type LocalEvaluationRequest = z.infer<typeof localEvaluationRequest>;
export type FederatedEvaluationRequest = z.infer<typeof federatedEvaluationRequest>;
export type LocalEvaluation = z.infer<typeof localEvaluation>;

export interface EvaluationService {
	/** Exact figures of this organization's held-out records. */
	evaluate(params: LocalEvaluationRequest, context: CallContext): Promise<LocalEvaluation>;
	/** The job's answer is the noised figures of all participants. */
	propose(params: FederatedEvaluationRequest, context: CallContext): Promise<JobSummary>;
}
