/** The validation of a model at every member that agrees, and of a model that no job has made. */
import { z } from "zod";
import { statedFormatsSchema } from "#src/data/features/columnFormat.ts";
import { expressionKey, horizonsKey } from "#src/data/features/derivationKeys.ts";
import { unitKeys } from "#src/jobs/keys/privacyUnit.ts";
import { groupsSchema } from "#src/techniques/evaluation/groups.ts";
import { columnName } from "#src/techniques/queries/spec.ts";
import { coefficientsKey, scoreTypeKey } from "#src/techniques/study/performance/sources/keys.ts";
import type { CallContext } from "../call.ts";
import type { JsonObject } from "../common.ts";
import type { FileFit } from "./fileFit.ts";
import { jobSummary } from "./jobs.ts";
import { type ValidatedFile, validatedFile } from "./jointTraining.ts";
import { analysisChoice } from "./models.ts";
import { type Validation, validationRequest } from "./validation.ts";

/** The parameters that take the place of `job`, for a model that no job has made. */
const externalModelShape = {
	coefficients: coefficientsKey.optional().describe("A published regression"),
	scoreColumn: z.string().min(1).max(256).optional().describe("A column of existing scores"),
	outcome: z
		.string()
		.min(1)
		.max(256)
		.optional()
		.describe(
			"What `scoreColumn` predicts, such as `died` or `Surv(days, died)`. Default: the schema's label",
		),
	scoreType: scoreTypeKey.optional(),
};

export const federatedValidationRequest = z.strictObject({
	job: z.string().min(4).max(128).optional().describe("The job that trained or fitted the model"),
	analysis: analysisChoice,
	...externalModelShape,
	dataset: z
		.string()
		.max(64)
		.optional()
		.describe(
			"The name under which the members registered their records. The default is the model's dataset, in which case the members that trained the model use only their test sets",
		),
	file: validatedFile
		.optional()
		.describe(
			"In place of `dataset`, this organization's file for a job's model. Each other member selects its own file with job.file. Only an admin may use this parameter",
		),
	exact: z.boolean().optional().describe("Add no noise. Give either this or `epsilon`"),
	epsilon: z.number().positive().optional().describe("The privacy budget to spend"),
	delta: z.number().positive().optional().describe("Default: 1e-6"),
	rowsPerPerson: unitKeys.rowsPerPerson,
	sitesPerPerson: unitKeys.sitesPerPerson,
	by: z
		.union([columnName, groupsSchema])
		.optional()
		.describe("The subgroups: a column, or a column with categories or bin edges"),
	where: expressionKey.optional().describe("An SQL condition that narrows the model's cohort"),
	horizons: horizonsKey
		.optional()
		.describe("For a survival model: the ascending times at which it is measured"),
	thresholds: z
		.array(z.number())
		.min(1)
		.max(32)
		.optional()
		.describe(
			"For a classifier, the thresholds at which to report metrics, as probabilities or score points",
		),
	weights: validationRequest.shape.weights,
	sites: z.boolean().optional().describe("Also reveal each organization's own metrics, by name"),
});

export const proposedValidation = jobSummary.extend({
	warnings: z
		.array(z.string())
		.optional()
		.describe("With `file`: how it was read, and its possible problems"),
});

const { by, where, horizons, thresholds } = federatedValidationRequest.shape;
export const externalValidationRequest = z.strictObject({
	...externalModelShape,
	path: validationRequest.shape.path.describe(
		"A file or folder with the model's columns and its outcome. Only an admin may use this parameter",
	),
	dataset: z
		.string()
		.max(64)
		.optional()
		.describe("In place of `path`, a registered dataset, of which all records are used"),
	by,
	where,
	horizons,
	thresholds,
	weights: validationRequest.shape.weights,
	sheet: validationRequest.shape.sheet,
	...statedFormatsSchema.shape,
	accept: validationRequest.shape.accept,
});

export type ExternalValidationRequest = z.infer<typeof externalValidationRequest>;
export type FederatedValidationRequest = z.infer<typeof federatedValidationRequest>;
export type ProposedValidation = z.infer<typeof proposedValidation>;
export type ExternalModel = z.infer<z.ZodObject<typeof externalModelShape>>;

export interface FederatedValidationService {
	/** Proposes a study with one analysis of the kind `model_performance`. */
	propose(params: FederatedValidationRequest, context: CallContext): Promise<ProposedValidation>;
	/** `data.match` for the file of {@link propose}. */
	match(model: string, file: ValidatedFile, context: CallContext): Promise<FileFit>;
	/** Returns exact metrics on all rows of a file or a dataset. @throws AlthingError `rpc.forbidden` */
	validateExternal(params: ExternalValidationRequest, context: CallContext): Promise<Validation>;
	/**
	 * Returns a warning if a job validates a model on records that this organization has trained it on. It depends on the
	 * records, so only the roles that approve get any.
	 */
	warnOfOverlap(spec: JsonObject, context: CallContext): Promise<string[]>;
}
