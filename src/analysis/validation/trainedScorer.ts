/** Scores rows with a trained model, as `model predict` does. */
import { AlthingError } from "../../../crypto/error.ts";
import { buildLabelReader } from "../../data/derivation/deriveChunk.ts";
import { listLabelColumns } from "../../data/derivation/effectiveSchema.ts";
import { columnsOf } from "../../data/features/featureColumns.ts";
import { FeatureEncoder } from "../../data/features/featureEncoder.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { decodeTime, isEvent } from "../../data/survivalLabel.ts";
import {
	chooseHorizons,
	describeDroppedHorizons,
	predictRisks,
	type SurvivalForm,
} from "../../learning/survival/survivalForm.ts";
import { notFinite, type PortableModel, predictorOf } from "../../techniques/evaluation/predictor.ts";
import { type Block, joinColumns, type PredictionTask, type Scorer, splitColumns } from "./scorer.ts";

/**
 * @param asked the horizons of a survival model; by default, its own
 * @throws AlthingError `model.bad_horizon`, and as `predictorOf`
 */
export async function openTrainedScorer(model: PortableModel, asked?: readonly number[]): Promise<Scorer> {
	const schema = model.spec.data.description;
	const columns = columnsOf(schema.features);
	const readLabels = buildLabelReader(schema);
	const predictor = await predictorOf(model, "final");
	const { form } = predictor;
	let predicts: PredictionTask;
	try {
		predicts = describeTask(schema, form, asked);
	} catch (error) {
		await predictor.dispose();
		throw error;
	}
	const dropped = form && asked === undefined ? describeDroppedHorizons(form) : undefined;

	async function score(block: Block) {
		const codes = joinColumns(block, columns);
		const outputs = await predictor.outputs({ codes, features: encodeFeatures(codes, block, schema) });
		if (!outputs.every(Number.isFinite)) throw notFinite();

		const labels = readLabels((name) => block.values.get(name)!, block.rows);
		if (predicts.task === "survival")
			return {
				predictions: splitColumns(
					predictRisks(form!.baseline, outputs, predicts.horizons),
					predicts.horizons.length,
				),
				outcomes: labels.map((label) => (Number.isNaN(label) ? label : Number(isEvent(label)))),
				times: labels.map(decodeTime),
				scores: outputs,
			};

		const isClass = predicts.task === "classification";
		return {
			predictions: splitColumns(outputs, outputs.length / block.rows),
			outcomes: labels.map((label) => (isClass && label < 0 ? Number.NaN : label)),
		};
	}
	return {
		schema,
		predicts,
		outcomeColumns: listLabelColumns(schema),
		hasIntervals: false,
		notes: dropped === undefined ? [] : [dropped],
		score,
		dispose: () => predictor.dispose(),
	};
}

function describeTask(
	{ label }: DatasetSchema,
	form: SurvivalForm | undefined,
	asked: readonly number[] | undefined,
): PredictionTask {
	if (label.kind === "class") return { task: "classification", classes: label.classes };
	if (label.kind !== "survival") return { task: "regression" };
	if (form !== undefined) return { task: "survival", horizons: chooseHorizons(form, asked) };
	throw new AlthingError(
		"model.bad_horizon",
		"This survival model has no baseline hazard yet. Wait until its job has completed.",
	);
}

/** @throws AlthingError `model.bad_input` for a missing value that the schema does not replace */
function encodeFeatures(codes: Float64Array, block: Block, schema: DatasetSchema): Float32Array {
	const encoder = new FeatureEncoder(schema.features, block.embeddings);
	const { columns, width } = encoder;
	const features = new Float32Array(block.rows * width);
	for (let row = 0, at = 0; row < block.rows; row++)
		for (let column = 0; column < columns.length; column++) {
			if (encoder.write(column, codes[at++]!, features, row * width)) continue;
			const { name } = columns[column]!;
			throw new AlthingError(
				"model.bad_input",
				`Row ${block.numberRow(row)} has no value in column "${name}", and the model's schema defines no replacement. Fill it in, or leave out such rows with --where.`,
				{ row: block.numberRow(row), column: name },
			);
		}
	return features;
}
