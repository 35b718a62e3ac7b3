/** Parameters and results of `train.plan`, `train.start` and `train.continue`, which every client of a default training uses. */

import { z } from "zod";
import { statementSchema } from "#src/audit/declarations/statement.ts";
import { statedFormatsSchema } from "#src/data/features/columnFormat.ts";
import { horizonsKey } from "#src/data/features/derivationKeys.ts";
import { imageColumn, textColumn } from "#src/data/features/embeddedColumns.ts";
import { rowsPerPerson, sitesPerPerson } from "#src/jobs/keys/privacyUnit.ts";
import { MODEL_KINDS } from "#src/learning/modelKinds.ts";
import type { CallContext } from "../call.ts";
import { absolutePath, acceptChoice, count, jsonObject, personChoice, shortName } from "../common.ts";
import { fileFormat } from "../data/fileFormat.ts";
import type { DraftRequest, SchemaDraft } from "../data/schemaDraft.ts";
import { type FileFit, fitChoiceKeys, type MatchRequest } from "./fileFit.ts";
import {
	deliveredFile,
	type Outline,
	type OutlineRequest,
	outline,
	type Proposed,
	type ProposeRequest,
	proposed,
} from "./jointTraining.ts";
import { modelFormats } from "./modelFormats.ts";
import { trainingPlan } from "./trainingPlan.ts";

const texts = z.array(z.string());
const column = z.string().min(1);

// New fields go last: R programs may pass these by position.
const wanted = {
	epsilon: z
		.number()
		.positive()
		.optional()
		.describe(
			"The total epsilon that training may spend, as the privacy ledger counts it. Give this or `exact`",
		),
	label: column.optional().describe("The column to predict; by default, the label of the dataset's schema"),
	federation: z.boolean().optional().describe("Train together with the other members"),
	delta: z.number().positive().optional().describe("The delta of the guarantee; 1e-6 by default"),
	model: z.enum(MODEL_KINDS).optional(),
	hidden: z.number().positive().optional().describe("The hidden units of a perceptron"),
	format: z.enum(modelFormats).optional().describe("The format that the model will be exported in"),
	where: texts.optional().describe("Conditions that select a cohort, as for --where"),
	derive: texts.optional().describe("Computed columns, as for --derive"),
	features: texts.optional(),
	rounds: z.int().min(1).optional(),
	rowsPerPerson,
	sitesPerPerson,
	waitFor: z
		.union([z.string(), texts])
		.optional()
		.describe("Which members the job waits for before it starts, as in a job file"),
};

const exact = z.boolean().optional().describe("Train without noise, and so without differential privacy");

const leaveSitesOut = z
	.boolean()
	.optional()
	.describe(
		"With `exact` and `federation`, also validate by leaving out each organization in turn. This reveals each organization's own totals",
	);

const expectedRecords = z
	.int()
	.min(1)
	.optional()
	.describe(
		"With `data`, `federation` and `epsilon`: about how many records, or persons, all members have together. The settings follow from it. By default, each member is assumed to have as many as this organization",
	);

const survival = {
	time: column
		.optional()
		.describe("For a survival model, instead of `label`: the time to the event or to censoring"),
	event: column
		.optional()
		.describe(
			"With `time`: the event column, or `COLUMN=VALUE`. Otherwise, the class of the label whose risk the model predicts",
		),
	horizons: horizonsKey
		.optional()
		.describe("With `time`: the ascending times at which the model predicts risks"),
};

export const trainPlanRequest = z.strictObject({
	data: shortName.describe("A registered dataset or, with `federation`, one that other members publish"),
	...wanted,
	name: shortName.optional().describe("The job's name; by default, the dataset's"),
	exact,
	...survival,
	leaveSitesOut,
	expectedRecords,
});

const trainingFile = z.strictObject({
	path: absolutePath,
	/** The name from which a new dataset's name is derived, instead of the file name. */
	name: z.string().max(4096).optional(),
	/** A catalog name or a schema. Without it, part of epsilon is spent on inferring a schema from the file. */
	schema: z.union([z.string(), jsonObject]).optional(),
	/** The contents of a mapping file, in YAML or JSON. */
	mapping: z.string().optional(),
	/** The name of the schema in error messages. `mappingName` is the name of the mapping. */
	schemaName: z.string().optional(),
	mappingName: z.string().optional(),
	person: personChoice,
	/** Public bounds, each written like `age=0,110`. */
	bounds: texts.optional(),
	/** Public categories, each written like `ward=east,west`. */
	categories: texts.optional(),
	ignore: texts.optional(),
	embedded: z
		.array(
			z.discriminatedUnion("kind", [
				textColumn.extend({ name: column }),
				imageColumn.extend({ name: column }),
			]),
		)
		.optional(),
	sheet: z.string().min(1).max(256).optional(),
	headerLine: z.int().min(1).optional(),
	stream: z.boolean().optional(),
	...statedFormatsSchema.shape,
	/** Fields of the record of processing, which are logged before the first use of the records. */
	statement: statementSchema.optional(),
	accept: acceptChoice,
});

export const trainStartRequest = z
	.strictObject({
		data: shortName
			.optional()
			.describe("A registered dataset or, with `federation`, one that other members publish"),
		file: trainingFile.optional().describe("A file or folder on the node's machine; for admins only"),
		...wanted,
		stepwise: z
			.boolean()
			.optional()
			.describe("With a file, return at each step, and wait for train.continue"),
		exact,
		...survival,
		name: shortName
			.optional()
			.describe("The job's name. With a file and `federation`, the members' dataset gets it too"),
		again: shortName
			.optional()
			.describe(
				"The name of an earlier training or of its dataset. That training is repeated with the same settings, after adding `file` to the dataset, or by default the dataset's new records. For admins only",
			),
		...fitChoiceKeys,
		leaveSitesOut,
		expectedRecords,
	})
	.refine(
		({ data, file, again }) => again !== undefined || (data === undefined) !== (file === undefined),
		"give either data or file",
	);

export const trainChoicesRequest = z.strictObject({
	name: shortName.describe("The name of an earlier training or of its dataset"),
});

export const trainChoices = z.object({
	choices: trainPlanRequest.describe("The settings that `again` reuses"),
	grownFile: z
		.string()
		.optional()
		.describe(
			"The changed file, if exactly one of the dataset's files has changed. Training with `again` rereads it",
		),
});

export const trainContinueRequest = z.strictObject({
	run: z.string().max(64),
	answer: z.enum(["yes", "no", "cancel"]).describe("`no` declines a question, and `cancel` ends the run"),
});

export const plannedTraining = trainingPlan.extend({
	/** The schema that the model is trained with, including any cohort. */
	schema: jsonObject,
	warnings: texts,
});

/** A point at which a training on a file has something to show or to ask. It may hold exact facts of the file. */
const trainingStep = z.discriminatedUnion("kind", [
	/** Asks whether a line that could be a record holds the column names. */
	z.object({ kind: z.literal("header"), line: count, names: texts }),
	/** How the file is read, and the names that were found without a schema. */
	z.object({ kind: z.literal("format"), fileFormats: z.array(fileFormat), names: texts.optional() }),
	/** The file is about to be read into a new dataset. */
	z.object({ kind: z.literal("reading"), dataset: z.string() }),
	/** A new dataset's records are about to be used, so its record of processing should be complete. */
	z.object({ kind: z.literal("grounds"), dataset: z.string() }),
	/** Warnings about rows. With `isQuestion`, they weaken the guarantee or the model, and it asks whether to train anyway. */
	z.object({ kind: z.literal("rows"), warnings: texts, isQuestion: z.boolean() }),
	/** The budget is about to be charged for a part of `spent`. */
	z.object({
		kind: z.literal("charge"),
		part: z.enum(["description", "size", "training"]),
		columns: count.optional(),
	}),
	/** Asks whether to publish these columns to the members. With `isExact`, they were read without noise. */
	z.object({
		kind: z.literal("proposal"),
		columns: outline.shape.columns,
		isExact: z.boolean(),
		warnings: texts,
	}),
]);

/** Upper bounds on the epsilon of each part. They compose to less than their sum. */
const spent = z.object({ description: z.number(), size: z.number(), training: z.number() });

const startedTraining = z.object({
	job: z.string(),
	dataset: z.string(),
	plan: plannedTraining,
	/** The ledger's epsilon for the dataset just before the job. */
	epsilonBefore: z.number(),
	/** The noisy size of a file's cohort. */
	cohortSize: count.optional(),
});

export const trainingProgress = z.object({
	spent,
	/** With `stepwise`, the step at which the run is paused. Absent once the job is submitted. */
	paused: z.object({ run: z.string(), step: trainingStep }).optional(),
	started: startedTraining.optional(),
	/** For a file in a federation, instead of `started`. Follow it with `train.progress`. */
	proposed: proposed.optional(),
	/** With `again`: what was added to the dataset first. */
	delivered: deliveredFile.optional(),
});

export type TrainPlanRequest = z.infer<typeof trainPlanRequest>;
export type TrainStartRequest = z.infer<typeof trainStartRequest>;
export type PlannedTraining = z.infer<typeof plannedTraining>;
export type TrainingStep = z.infer<typeof trainingStep>;
export type TrainChoices = z.infer<typeof trainChoices>;
export type Spent = z.infer<typeof spent>;
export type StartedTraining = z.infer<typeof startedTraining>;
export type TrainingProgress = z.infer<typeof trainingProgress>;

export interface TrainingService {
	/** Throws the error that would refuse the job. Charges nothing. */
	plan(params: TrainPlanRequest, context: CallContext): Promise<PlannedTraining>;
	start(params: TrainStartRequest, context: CallContext): Promise<TrainingProgress>;
	choices(params: z.infer<typeof trainChoicesRequest>): Promise<TrainChoices>;
	match(params: MatchRequest): Promise<FileFit>;
	draft(params: DraftRequest): Promise<SchemaDraft>;
	outline(params: OutlineRequest): Promise<Outline>;
	propose(params: ProposeRequest, context: CallContext): Promise<Proposed>;
	continue(params: z.infer<typeof trainContinueRequest>, context: CallContext): Promise<TrainingProgress>;
}
