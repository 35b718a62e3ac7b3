/** Parameters and results of the methods behind `althing train FILE --federation` and `althing job approve --file`. */

import { z } from "zod";
import { statementSchema } from "#src/audit/declarations/statement.ts";
import { statedFormatsSchema } from "#src/data/features/columnFormat.ts";
import { MAX_ROWS_PER_PERSON } from "#src/jobs/keys/personLimits.ts";
import { MODEL_KINDS } from "#src/learning/modelKinds.ts";
import type { CallContext } from "../call.ts";
import { absolutePath, acceptChoice, jsonObject, personChoice, shortName } from "../common.ts";
import { deliveryRange, extended } from "../data/deliveries.ts";
import { fileFit, fitChoiceKeys } from "./fileFit.ts";
import { modelFormats } from "./modelFormats.ts";
import { trainingPlan } from "./trainingPlan.ts";

const column = z.string().min(1).max(200);
const columns = z.array(z.string().min(1)).max(10_000).optional();
const job = z
	.string()
	.min(4)
	.max(128)
	.describe("The ID of the training job, or of the job that measures the columns for it");

const fileKeys = {
	path: absolutePath,
	sheet: z.string().min(1).max(256).optional(),
	...statedFormatsSchema.shape,
};

const registrationKeys = {
	...fileKeys,
	stream: z.boolean().optional().describe("Stream the file regardless of its size"),
	statement: statementSchema.optional().describe("Fields of the dataset's record of processing"),
};

const model = z.enum(MODEL_KINDS).optional();

export const outlineRequest = z.strictObject({
	...fileKeys,
	label: column,
	person: personChoice,
	model,
	headerLine: z.int().min(1).optional(),
	bounds: columns.describe("Public bounds, such as age=0,110"),
	categories: columns.describe("Public categories or classes, such as ward=east,west"),
	ignore: columns,
	features: columns.describe("The only columns to learn from"),
});

export const outline = z.object({
	schema: jsonObject.describe(
		"The schema to pass to train.propose. It holds the column names and the declarations. Every other column is a placeholder, which train.propose measures with noise",
	),
	columns: z
		.array(z.object({ name: z.string(), text: z.string() }))
		.describe("A readable description of each column"),
	warnings: z.array(z.string()).describe("Warnings that are meant for the operator only"),
});

export const trainingChoices = z.strictObject({
	label: column,
	epsilon: z
		.number()
		.min(0.1)
		.max(100)
		.describe("The total epsilon for measuring the columns and for training"),
	delta: z.number().positive().max(1e-2).default(1e-6),
	model,
	hidden: z.int().min(1).optional(),
	rounds: z.int().min(1).optional(),
	format: z.enum(modelFormats).optional().describe("The format that the model will be exported in"),
	rowsPerPerson: z.int().min(1).max(MAX_ROWS_PER_PERSON).optional(),
	sitesPerPerson: z.int().min(1).optional(),
});

export const proposeRequest = z.strictObject({
	...registrationKeys,
	...trainingChoices.shape,
	event: z
		.string()
		.min(1)
		.max(200)
		.optional()
		.describe("The class of the label whose risk the model predicts"),
	schema: jsonObject.describe(
		"The schema from train.outline. Columns that are not placeholders count as declared, and are published as they are",
	),
	name: shortName
		.optional()
		.describe(
			"The name of both jobs, and of the dataset if it is new here. By default, it is made from the label",
		),
	waitFor: z.union([z.string(), z.array(z.string())]).optional(),
	accept: acceptChoice,
});

export const jointProgress = z.object({
	name: z.string(),
	dataset: z.string(),
	measurement: z
		.string()
		.optional()
		.describe(
			"The ID of the job that the members approve: the one that measures the columns or, without noise, the training",
		),
	measurementEpsilon: z.number(),
	isMeasured: z.boolean().describe("Whether the dataset has its measured schema"),
	training: z.string().optional().describe("The ID of the training, once it is proposed"),
	plan: trainingPlan.optional().describe("At the proposer: the training's plan"),
	problem: z.string().optional().describe("Why the run cannot continue on this node"),
	warnings: z.array(z.string()).describe("How this organization's file differs from the others'"),
});

export const proposed = jointProgress.extend({
	earlier: z
		.enum(["same", "measured"])
		.optional()
		.describe(
			"Present if nothing new was proposed. `same`: this request was made before. `measured`: the file was already measured for a different request, so train on `dataset` instead",
		),
	notices: z.array(z.string()),
});

export const nameFileRequest = z.strictObject({
	job,
	...registrationKeys,
	mapping: jsonObject.optional().describe("Maps the file's names, units and codes to the job's schema"),
	review: z
		.boolean()
		.optional()
		.describe("If true, the training waits for a second approval, so that the warnings can be read first"),
	...fitChoiceKeys,
	person: z
		.literal(false)
		.optional()
		.describe("If the job's schema names no person, protect single rows even if an identifier repeats"),
	accept: acceptChoice,
});

/** The submitter's own file for a federated validation. */
export const validatedFile = nameFileRequest.omit({ job: true, review: true });

/** What became of a file that was named for a dataset which exists already. */
export const deliveredFile = z.object({
	warnings: z.array(z.string()),
	mismatches: fileFit.shape.mismatches
		.optional()
		.describe("All mismatches between the file and the schema, whether corrected or not"),
	mapping: jsonObject.optional().describe("The mapping through which the file is read"),
	delivery: extended
		.pick({ change: true, newAccount: true, rows: true })
		.extend(deliveryRange.shape)
		.extend({
			sharesEarlierBudget: z
				.boolean()
				.optional()
				.describe("Whether the new delivery shares a budget account with the dataset's earlier deliveries"),
		})
		.optional()
		.describe("Present if the file was added to an existing dataset, or has replaced some of its deliveries"),
});

export const namedFile = z.object({ dataset: z.string(), ...deliveredFile.shape });
export const progressRequest = z.strictObject({ job });

export type OutlineRequest = z.output<typeof outlineRequest>;
export type Outline = z.output<typeof outline>;
export type ProposeRequest = z.output<typeof proposeRequest>;
export type NameFileRequest = z.output<typeof nameFileRequest>;
export type ValidatedFile = z.output<typeof validatedFile>;
export type NamedFileResult = z.output<typeof namedFile>;
export type JointProgress = z.output<typeof jointProgress>;
export type Proposed = z.output<typeof proposed>;

/** What this organization has found out about its own file. Only the roles that approve may see it. */
export interface OwnFindings {
	readonly fileWarnings?: string[];
	/** By column and bucket name, this organization's most frequent text. */
	readonly bucketLabels?: { column: string; bucket: string; text: string }[];
}

export interface JointTrainingService {
	nameFile(params: NameFileRequest, context: CallContext): Promise<NamedFileResult>;
	progress(params: { job: string }): Promise<JointProgress>;
	/** Empty for other roles, and for a dataset that the members did not measure together. */
	findings(dataset: string | undefined, context: CallContext): Promise<OwnFindings>;
}
