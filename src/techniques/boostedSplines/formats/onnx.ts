/**
 * Exports boosted splines as an ONNX graph, with the same inputs and outputs as every exported model
 * (learning/formats/onnx/onnxRecords.ts). The scores are summed in float64, and the output is float32.
 */
import { columnsOf, type FeatureColumn } from "#src/data/features/featureColumns.ts";
import { DOUBLE, encodeOnnxModel, FLOAT } from "#src/learning/engine/onnxProtobuf.ts";
import { type DescribedRecords, recordMetadata } from "#src/learning/formats/describedRecords.ts";
import {
	graphColumns,
	hashedInputs,
	NAME_PREFIX,
	operatorSetFor,
	recordInputs,
	recordOutput,
	writeExactCodes,
} from "#src/learning/formats/onnx/onnxRecords.ts";
import { OnnxWriter } from "#src/learning/formats/onnx/onnxWriter.ts";
import { writeRisks } from "#src/learning/survival/onnxRisks.ts";
import { buildSurvivalForm, type SurvivalForm } from "#src/learning/survival/survivalForm.ts";
import { type BoostedSplinesModel, listLearnedBuckets } from "../model/model.ts";
import { ScoreWriter } from "./onnxScores.ts";

/**
 * Returns the bytes of an `.onnx` file, which are identical at every organization.
 * @param horizons of a survival model; by default, its own
 * @throws AlthingError `learning.not_finite`, `model.bad_horizon`
 */
export function exportSplinesOnnx(
	model: BoostedSplinesModel,
	records: DescribedRecords,
	horizons?: readonly number[],
): Uint8Array {
	const writer = new OnnxWriter(operatorSetFor(records), NAME_PREFIX);
	const { codes, nanIfUnfit } = writeExactCodes(writer, records, listBucketedColumns(model, records));
	const zeros = writer.emit("Cast", [nanIfUnfit], { to: DOUBLE });
	const scores = new ScoreWriter(writer, columnsOf(records.features), codes).write(model, zeros);
	const linked = writer.clamp(writeLink(writer, model, scores), model.bounds);

	const inputs = recordInputs(records);
	const task = { task: findOutputTask(model) };
	const form = findSurvivalForm(model, records);
	const risks =
		form && writeRisks(writer, writer.emit("Add", [linked, nanIfUnfit]), { form, horizons }, inputs);
	const output = risks?.output ?? {
		// Runtimes differ in what their sigmoid and softmax make of NaN.
		name: writer.emit("Add", [linked, nanIfUnfit], {}, recordOutput(task, records)),
		shape: ["batch", model.intercept.length],
	};
	return encodeOnnxModel({
		name: "althing",
		nodes: writer.nodes,
		initializers: writer.initializers,
		inputs,
		outputs: [output],
		metadata: {
			...recordMetadata(task, records, graphColumns(records)),
			...risks?.metadata,
			"althing.privacy": "none",
		},
		operatorSet: writer.operatorSet,
	});
}

/** Returns the inputs whose texts the file hashes, with operators that only ONNX Runtime has. */
export function listHashedInputs(model: BoostedSplinesModel, records: DescribedRecords): string[] {
	return hashedInputs(records, listBucketedColumns(model, records));
}

/** Returns the form that turns a survival model's scores into risks, or undefined for any other model. */
export function findSurvivalForm(
	{ baseline }: BoostedSplinesModel,
	{ label }: Pick<DescribedRecords, "label">,
): SurvivalForm | undefined {
	return label.kind === "survival" && baseline !== undefined ? buildSurvivalForm(label, baseline) : undefined;
}

/** A survival model's score is one number, like a regression's. */
export function findOutputTask({ task }: Pick<BoostedSplinesModel, "task">) {
	return task === "survival" ? "regression" : task;
}

/** Returns the categories in which the model has learned the bucket of an unlisted value. */
function listBucketedColumns(model: BoostedSplinesModel, { features }: DescribedRecords): FeatureColumn[] {
	const learned = listLearnedBuckets(model);
	return columnsOf(features).filter((_, place) => learned[place]!.length > 0);
}

/** Converts float64 scores to float32 predictions. A survival model's stay scores. */
function writeLink(writer: OnnxWriter, { task, logLink }: BoostedSplinesModel, scores: string): string {
	const float32 = (value: string) => writer.emit("Cast", [value], { to: FLOAT });
	if (logLink !== undefined)
		return float32(writer.emit("Exp", [writer.emit("Min", [scores, writer.doubles([logLink.maxScore])])]));
	if (task === "binary") return writer.emit("Sigmoid", [float32(scores)]);
	return task === "multiclass" ? writer.emit("Softmax", [float32(scores)], { axis: 1 }) : float32(scores);
}
