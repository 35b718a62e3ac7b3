/** Scores rows with a trained model, as `model predict` does. */

import { AlthingError } from "#crypto/error.ts";
import { buildLabelReader } from "../../data/derivation/deriveChunk.ts";
import { listLabelColumns } from "../../data/derivation/effectiveSchema.ts";
import { columnsOf } from "../../data/features/featureColumns.ts";
import { FeatureEncoder } from "../../data/features/featureEncoder.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { decodeTime, isEvent } from "../../data/survivalLabel.ts";
import { splitColumns } from "../../learning/performance/localRows.ts";
import {
	chooseHorizons,
	describeDroppedHorizons,
	predictRisks,
	type SurvivalForm,
} from "../../learning/survival/survivalForm.ts";
import { notFinite, type PortableModel, predictorOf } from "../../techniques/evaluation/predictor.ts";
import { PREDICTED_ROWS } from "../../techniques/training/quality/networkOutputs.ts";
import { type Block, joinColumns, type PredictionTask, type Scorer } from "./scorer.ts";

interface ScoringOptions {
	/** Of a model with two fits; by default, the one that predicts. */
	readonly fit?: "final" | "tested";
	/**
	 * Whether other members see the outcome. No record may then cause an error, or change the rounding of another's
	 * prediction. A row that the model cannot predict gets NaN.
	 */
	readonly isInJob?: boolean;
}

/**
 * @param asked the horizons of a survival model; by default, its own
 * @throws AlthingError `model.bad_horizon`, and as `predictorOf`
 */
export async function openTrainedScorer(
	model: PortableModel,
	asked?: readonly number[],
	{ fit = "final", isInJob = false }: ScoringOptions = {},
): Promise<Scorer> {
	const schema = model.spec.data.description;
	const columns = columnsOf(schema.features);
	const readLabels = buildLabelReader(schema);
	const predictor = await predictorOf(model, fit);
	const { form } = predictor;
	let predicts: PredictionTask;
	try {
		predicts = describeTask(schema, form, asked);
	} catch (error) {
		await predictor.dispose();
		throw error;
	}
	const dropped = form && asked === undefined ? describeDroppedHorizons(form) : undefined;

	async function predict(block: Block): Promise<Float64Array> {
		const codes = joinColumns(block, columns);
		const features = encodeFeatures(codes, block, schema, (row, name) => {
			throw refuseGap(block.numberRow(row), name);
		});
		const outputs = await predictor.outputs({ codes, features });
		if (!outputs.every(Number.isFinite)) throw notFinite();
		return outputs;
	}

	async function predictInJob(block: Block): Promise<Float64Array> {
		const rows = PREDICTED_ROWS * Math.ceil(block.rows / PREDICTED_ROWS);
		const codes = new Float64Array(rows * columns.length);
		codes.set(joinColumns(block, columns));
		const gaps = new Set<number>();
		const encoded = encodeFeatures(codes, block, schema, (row) => gaps.add(row));
		const features = new Float32Array(rows * (encoded.length / block.rows));
		features.set(encoded);

		const all = await predictor.outputs({ codes, features });
		const width = all.length / rows;
		const isUsable = (output: number, at: number) =>
			Number.isFinite(output) && !gaps.has(Math.floor(at / width));
		return all.slice(0, block.rows * width).map((output, at) => (isUsable(output, at) ? output : Number.NaN));
	}

	async function score(block: Block) {
		const outputs = await (isInJob ? predictInJob(block) : predict(block));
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

/** @throws AlthingError `model.bad_horizon` */
export function describeTask(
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

/** @param onGap is called for a missing value that the schema does not replace */
function encodeFeatures(
	codes: Float64Array,
	block: Block,
	schema: DatasetSchema,
	onGap: (row: number, column: string) => void,
): Float32Array {
	const encoder = new FeatureEncoder(schema.features, block.embeddings);
	const { columns, width } = encoder;
	const features = new Float32Array(block.rows * width);
	for (let row = 0, at = 0; row < block.rows; row++)
		for (let column = 0; column < columns.length; column++)
			if (!encoder.write(column, codes[at++]!, features, row * width)) onGap(row, columns[column]!.name);
	return features;
}

function refuseGap(row: number, column: string): AlthingError {
	return new AlthingError(
		"model.bad_input",
		`Row ${row} has no value in column "${column}", and the model's schema defines no replacement. Fill it in, or leave out such rows with --where.`,
		{ row, column },
	);
}
