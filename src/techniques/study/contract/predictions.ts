/**
 * The key `predictions` of a study, which applies a stored model to every record. The job pins the model by its digest. Each
 * participant computes the model's outputs while it reads its records, and the analyses see them as further columns.
 */
import { z } from "zod";
import { isPeerId } from "#crypto/primitives/identity.ts";
import { horizonsKey } from "#src/data/features/derivationKeys.ts";
import { boundsSchema, columnsOf, type FeatureColumn } from "#src/data/features/featureColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { jobName } from "#src/jobs/keys/commonKeys.ts";

export const MAX_PACKED_MODEL_BYTES = 2 ** 25;
export const MAX_PREDICTED_CLASSES = 16;

const outputs = z.discriminatedUnion("task", [
	z.strictObject({
		task: z.literal("classification").describe("The model predicts the probabilities of classes."),
		classes: z
			.array(z.string().max(256))
			.min(2)
			.max(MAX_PREDICTED_CLASSES)
			.describe("The classes whose probabilities the model predicts."),
	}),
	z.strictObject({
		task: z.literal("regression").describe("The model predicts a number."),
		bounds: boundsSchema.describe("The public bounds of the predicted value."),
	}),
	z.strictObject({
		task: z.literal("survival").describe("The model predicts the risks of an event."),
		horizons: horizonsKey.describe("The times at which the model predicts risks."),
		bounds: boundsSchema.describe("The public bounds of the survival time."),
	}),
]);

export const predictionsKey = z
	.strictObject({
		job: z
			.string()
			.regex(/^[0-9a-f]{32}$/)
			.describe("The ID of the job that trained or fitted the model."),
		model: z
			.string()
			.regex(/^[0-9a-z-]{1,64}$/)
			.describe("The model's ID."),
		trainedOn: jobName.describe("The name of the dataset that the model was trained on."),
		digest: z
			.string()
			.regex(/^[0-9a-f]{64}$/)
			.describe("The SHA-256 hash of the model, in the form in which members fetch it."),
		sizeBytes: z
			.int()
			.min(1)
			.max(MAX_PACKED_MODEL_BYTES)
			.describe("The size of the serialized model that members fetch, in bytes."),
		parameters: z
			.int()
			.min(0)
			.optional()
			.describe("The number of a trained model's parameters, which `policy.maximumParameters` limits."),
		columns: z
			.array(z.string().min(1).max(256))
			.max(4096)
			.describe("The registered columns from which the model's inputs and its outcome are computed."),
		outcome: z.string().min(1).max(256).describe("The name of the outcome that the model predicts."),
		outputs: outputs.describe("What the model predicts."),
		testSetsOf: z
			.array(z.string().max(128).refine(isPeerId, "must be a peer ID"))
			.max(1024)
			.optional()
			.describe("The members that trained the model on this dataset. The study reads only their test sets."),
		isSecondFit: z
			.literal(true)
			.optional()
			.describe(
				"Whether members evaluate a second fit of the model that excluded the test sets. It is needed when the final model was also trained on the test sets.",
			),
	})
	.describe(
		"A stored model that every participant applies to its records. `althing model evaluate JOB --federation` writes this key.",
	);

export type StudyPredictions = z.infer<typeof predictionsKey>;
export type ModelOutputs = StudyPredictions["outputs"];

/** The observed outcome as the model reads it: the index of a class, a number, or 1 for an event. */
export const OUTCOME_COLUMN = "outcome()";
export const TIME_COLUMN = "time()";

/** Names one column for two classes or a number, and otherwise one for each class or horizon. */
export function namePredictions(outputs: ModelOutputs): string[] {
	const count = countPredictions(outputs);
	return Array.from({ length: count }, (_, index) => `prediction(${count === 1 ? "" : index + 1})`);
}

function countPredictions(outputs: ModelOutputs): number {
	if (outputs.task === "survival") return outputs.horizons.length;
	return outputs.task === "classification" && outputs.classes.length > 2 ? outputs.classes.length : 1;
}

/** Lists the predictions, the outcome and, for a survival model, the time. */
export function listModelColumns(outputs: ModelOutputs): FeatureColumn[] {
	const buildColumn = (name: string, bounds: readonly [number, number]): FeatureColumn => ({
		name,
		kind: "number",
		bounds: [...bounds],
	});
	const range = outputs.task === "regression" ? outputs.bounds : ([0, 1] as const);
	return [
		...namePredictions(outputs).map((name) => buildColumn(name, range)),
		buildColumn(OUTCOME_COLUMN, outputs.task === "classification" ? [0, outputs.classes.length - 1] : range),
		...(outputs.task === "survival" ? [buildColumn(TIME_COLUMN, outputs.bounds)] : []),
	];
}

/** Returns a schema in which the model's columns follow the features. Applying this again changes nothing. */
export function withModelColumns<Schema extends DatasetSchema>(
	schema: Schema,
	predictions: StudyPredictions | undefined,
): Schema {
	if (predictions === undefined || hasModelColumns(schema)) return schema;
	const { features, derivation } = schema;
	const columns = [...columnsOf(features), ...listModelColumns(predictions.outputs)];
	return {
		...schema,
		features: { scale: features.scale, columns },
		...(derivation && {
			derivation: { ...derivation, from: withModelColumns(derivation.from, predictions) },
		}),
	};
}

export function hasModelColumns({ features }: Pick<DatasetSchema, "features">): boolean {
	return "columns" in features && features.columns.some(({ name }) => name === OUTCOME_COLUMN);
}
