/** Model evaluation, both local and federated. */

import { z } from "zod";
import { expressionKey } from "#src/data/features/derivationKeys.ts";
import { statedRecordCap } from "#src/jobs/keys/recordCap.ts";
import { groupsSchema } from "#src/techniques/evaluation/groups.ts";
import { evaluationPrivacySchema } from "#src/techniques/evaluation/request.ts";
import { columnName } from "#src/techniques/queries/spec.ts";
import type { CallContext } from "../call.ts";
import type { JobSummary } from "./jobs.ts";
import { analysisChoice } from "./models.ts";
import { OWN_MODEL } from "./ownModel.ts";
import { comparison, performanceReport } from "./performance.ts";
import { type Validation, type ValidationRequest, validationRequest } from "./validation.ts";

const job = z.string().min(4).max(128);

const question = z.strictObject({
	job,
	dataset: z.string().max(64).optional().describe("Default: the dataset that the model was trained on"),
	by: z
		.union([columnName, groupsSchema])
		.optional()
		.describe(
			"The groups to compare: a column with a public list of values, or a column with categories or bin edges",
		),
	where: expressionKey.optional().describe("An SQL condition that narrows the model's cohort"),
	against: job.optional().describe("A job whose model to compare against"),
});

export const localEvaluationRequest = question.extend({
	analysis: analysisChoice,
	against: z
		.string()
		.min(OWN_MODEL.length)
		.max(128)
		.optional()
		.describe(
			"A job whose model to compare against, or `own` for a model that the node fits to this organization's training set without privacy",
		),
	againstColumn: z
		.string()
		.min(1)
		.max(1024)
		.optional()
		.describe(
			"A column of the dataset's file with the scores of another model to compare against. The schema may ignore it",
		),
	horizons: validationRequest.shape.horizons,
	thresholds: validationRequest.shape.thresholds,
	weights: validationRequest.shape.weights,
	personal: z
		.boolean()
		.optional()
		.describe("Evaluate this organization's personalized model instead of the global model"),
});

export const federatedEvaluationRequest = question.extend({
	...evaluationPrivacySchema.shape,
	sites: z
		.boolean()
		.optional()
		.describe("Compare organizations. All participants learn each organization's noisy metrics"),
	maximumRecordsPerSite: statedRecordCap(),
});

/** An estimate with its 95% interval as [lower, upper]. */
const estimated = z.object({ value: z.number(), interval: z.array(z.number()).length(2) });
const figures = <Name extends string>(...names: Name[]) =>
	z
		.object(Object.fromEntries(names.map((name) => [name, estimated])) as Record<Name, typeof estimated>)
		.partial();
const compared = figures(
	"accuracy",
	"auc",
	"logLoss",
	"r2",
	"concordance",
	"positiveRate",
	"truePositiveRate",
	"falsePositiveRate",
	"meanAbsoluteError",
);

export const localEvaluation = z.object({
	model: z.string(),
	dataset: z.string(),
	/**
	 * Present if the metrics are averaged per person, so that each person counts once. All numbers of records
	 * then count persons.
	 */
	unit: z.literal("person").optional(),
	/**
	 * The size of the test set. For a model fitted by a study, it is the number of complete records in the
	 * study's cohort, from the whole dataset.
	 */
	records: z.int(),
	apparent: z
		.literal(true)
		.optional()
		.describe(
			"Present if the model is a study's fit, and was fitted on these records. The metrics are then optimistic",
		),
	testedFit: z
		.literal(true)
		.optional()
		.describe(
			"Present if the model, or the one it is compared with, was fitted to all records. Its metrics are then those of a second fit, which left out the test set",
		),
	notes: z
		.array(z.string())
		.optional()
		.describe("How to read the metrics of a study's fit, or that a model may have seen the test records"),
	released: z
		.literal(true)
		.optional()
		.describe(
			"Present for an auditor. `records` and `measures` are those that the job released: they cover all participants' test sets, and have the job's noise",
		),
	errorCap: z
		.number()
		.optional()
		.describe("With `released`, the cap on each error in a regression's `measures`"),
	measures: figures(
		"accuracy",
		"auc",
		"f1",
		"calibrationError",
		"meanAbsoluteError",
		"rootMeanSquaredError",
		"r2",
		"concordance",
	),
	groups: z
		.object({
			each: z.array(z.object({ name: z.string(), records: z.int(), measures: compared })),
			gaps: compared,
		})
		.optional(),
	distance: figures("outputDistance", "disagreement", "accuracyLost").optional(),
	performance: performanceReport
		.optional()
		.describe(
			"The full report of `model.validate` for these records. Absent if they are too many to hold in memory",
		),
	comparison: comparison
		.optional()
		.describe("The comparison with another model. Present with `against` or `againstColumn`"),
});

export type LocalEvaluationRequest = z.infer<typeof localEvaluationRequest>;
export type FederatedEvaluationRequest = z.infer<typeof federatedEvaluationRequest>;
export type LocalEvaluation = z.infer<typeof localEvaluation>;

/** Evaluates a trained model, at this organization or across the federation. */
export interface EvaluationService {
	/**
	 * Returns exact metrics on this organization's test set to the data's owner, and those that the job released to others.
	 * @throws AlthingError `rpc.forbidden` if another role asks for more than the job released
	 */
	evaluate(params: LocalEvaluationRequest, context: CallContext): Promise<LocalEvaluation>;
	/** Returns exact metrics on all rows of a file or a dataset. @throws AlthingError `rpc.forbidden` */
	validate(params: ValidationRequest, context: CallContext): Promise<Validation>;
	/** Proposes a job whose result is the noisy metrics over all participants. */
	propose(params: FederatedEvaluationRequest, context: CallContext): Promise<JobSummary>;
}
