/** Exports a fit's model as an ONNX graph that takes the registered columns, as other exported models do. */
import { featureComputation } from "#src/data/derivation/modelInputs.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { DOUBLE, encodeOnnxModel, FLOAT, type OnnxValue } from "#src/learning/engine/onnxProtobuf.ts";
import { recordMetadata } from "#src/learning/formats/describedRecords.ts";
import { writeTextBuckets } from "#src/learning/formats/onnx/onnxBuckets.ts";
import { writeDerivation } from "#src/learning/formats/onnx/onnxDerivation.ts";
import { ExpressionWriter } from "#src/learning/formats/onnx/onnxExpressions.ts";
import {
	graphColumns,
	NAME_PREFIX,
	operatorSetFor,
	recordInputs,
} from "#src/learning/formats/onnx/onnxRecords.ts";
import { OnnxWriter } from "#src/learning/formats/onnx/onnxWriter.ts";
import { writeRisks } from "#src/learning/survival/onnxRisks.ts";
import { interpolateHazard, MAX_SCORE } from "#src/learning/survival/survivalForm.ts";
import type { StratumHazard } from "../contract/fits.ts";
import type { FitModel } from "./fitModel.ts";
import type { FitOutputs } from "./outputs.ts";

interface Graph {
	readonly writer: OnnxWriter;
	readonly expressions: ExpressionWriter;
	readonly inputs: readonly OnnxValue[];
	/** The codes of the model's features, by name. */
	readonly codes: ReadonlyMap<string, string>;
	/** float64 [batch, 1]. */
	readonly score: string;
}

interface Ending {
	readonly output: OnnxValue;
	readonly metadata?: Record<string, string>;
}

/**
 * Returns the bytes of an `.onnx` file. Numbers are float64 inputs, because float32 would move a value across a formula's
 * threshold or off its level. A row that the node does not predict gives NaN.
 */
export function exportFitOnnx(model: FitModel, outputs: FitOutputs): Uint8Array {
	const { schema } = model;
	const writer = new OnnxWriter(operatorSetFor(schema), NAME_PREFIX);
	const inputs = recordInputs(schema).map((input) =>
		input.type === FLOAT ? { ...input, type: DOUBLE } : input,
	);
	const computation = featureComputation(schema);
	const hashed = computation.inputs.flatMap((one) => (one.kind === "category" && one.hashed ? one.name : []));
	const { writeExact, nanIfUnfit } = writeDerivation(writer, computation, writeTextBuckets(writer, hashed));
	const codes = new Map(columnsOf(schema.features).map((column) => [column.name, writeExact(column)]));

	const expressions = new ExpressionWriter(writer, inputs[0]!.name);
	const unfit = writer.emit("Cast", [nanIfUnfit!], { to: DOUBLE });
	const score = writer.emit("Add", [expressions.write(model.score, codes), unfit]);
	const { output, metadata } = writeOutput({ writer, expressions, inputs, codes, score }, model, outputs);
	return encodeOnnxModel({
		name: "althing",
		nodes: writer.nodes,
		initializers: writer.initializers,
		inputs,
		outputs: [output],
		metadata: {
			...recordMetadata({ task: "regression" }, schema, graphColumns(schema)),
			"althing.outputs": JSON.stringify(outputs.names),
			...metadata,
		},
		operatorSet: writer.operatorSet,
	});
}

function writeOutput(graph: Graph, model: FitModel, { names, risks }: FitOutputs): Ending {
	const { writer, inputs, score } = graph;
	const { outcome } = model;
	const avoidInputs = (name: string) =>
		inputs.some((input) => input.name === name) ? `${name} (model)` : name;
	if (risks === undefined || outcome.link !== "hazard") {
		const name = avoidInputs(names[0]!);
		// A mean or a relative hazard can exceed the range or the precision of float32.
		writer.emit("Identity", [writeInverseLink(graph, model)], {}, name);
		return { output: { name, type: DOUBLE, shape: ["batch", 1] } };
	}
	if (model.stratum === undefined)
		return writeRisks(writer, writer.emit("Cast", [score], { to: FLOAT }), risks, inputs);

	const name = avoidInputs("risks");
	const stratum = graph.expressions.write(model.stratum, graph.codes);
	const columns = risks.horizons.map((horizon) =>
		writeStratumRisk(graph, stratum, outcome.baseline!.strata, horizon),
	);
	writer.emit("Cast", [writer.emit("Concat", columns, { axis: 1 })], { to: FLOAT }, name);
	return { output: { name, shape: ["batch", columns.length] } };
}

/** Unlike the steps' `exp`, ONNX's Exp may be infinite, which the logistic function needs. */
function writeInverseLink({ writer, expressions, score }: Graph, { outcome: { link } }: FitModel): string {
	if (link === "identity") return score;
	if (link === "inverse") {
		const isPositive = writer.emit("Greater", [score, expressions.constant(0)]);
		const mean = writer.emit("Div", [expressions.constant(1), score]);
		return writer.emit("Where", [isPositive, mean, expressions.constant(Number.NaN)]);
	}
	if (link !== "logit")
		return expressions.write(
			[
				{ op: "column", name: "score" },
				{ op: "exp", args: [0] },
			],
			new Map([["score", score]]),
		);

	const one = expressions.constant(1);
	const odds = writer.emit("Exp", [writer.emit("Neg", [score])]);
	return keepMissing(writer, score, writer.emit("Div", [one, writer.emit("Add", [one, odds])]));
}

function writeStratumRisk(
	{ writer, expressions, score }: Graph,
	stratum: string,
	baselines: readonly StratumHazard[],
	horizon: number,
): string {
	const table = baselines.map((one) => (one.times.length === 0 ? null : -interpolateHazard(one, horizon)));
	const negated = expressions.write(
		[
			{ op: "column", name: "stratum" },
			{ op: "lookup", args: [0], table: [null, ...table] },
		],
		new Map([["stratum", stratum]]),
	);
	const ratio = writer.emit("Exp", [writer.emit("Min", [score, expressions.constant(MAX_SCORE)])]);
	const survival = writer.emit("Exp", [writer.emit("Mul", [negated, ratio])]);
	const risk = writer.emit("Sub", [expressions.constant(1), survival]);
	return keepMissing(writer, writer.emit("Add", [score, negated]), risk);
}

/** Returns `value`, or NaN where `source` is NaN. Runtimes differ in what Min and Exp make of NaN. */
function keepMissing(writer: OnnxWriter, source: string, value: string): string {
	return writer.emit("Where", [writer.emit("IsNaN", [source]), source, value]);
}
