/** Exported files take records as people have them, and answer what the node itself answers. */
import * as tf from "@tensorflow/tfjs-core";
import { loadLayersModel } from "@tensorflow/tfjs-layers";
import { InferenceSession, Tensor } from "onnxruntime-node";
import { describe, expect, test } from "vitest";
import { codeOf } from "#src/data/features/cellCodes.ts";
import { FeatureEncoder, inputCount } from "#src/data/features/featureEncoder.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import { exportLayersModel } from "#src/learning/formats/layersModel.ts";
import { importLayersModel } from "#src/learning/formats/layersModelImport.ts";
import { exportOnnx, importOnnx } from "#src/learning/formats/onnx/onnx.ts";
import { recordsJson } from "#src/learning/formats/recordsJson.ts";
import {
	linearRegression,
	logisticRegression,
	type Model,
	outputUnits,
	parameterCount,
	parseModel,
	softmaxRegression,
} from "#src/learning/model.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { loadTfjs } from "../engine/tfjsBackend.ts";
import { randomParameters, relativeDistance } from "../reference.ts";

const columns = {
	// Names that graphs use for themselves.
	value1: { kind: "number", bounds: [1900, 2030], unit: "year" },
	"layers.0.kernel": { kind: "number", bounds: [0, 250], missing: 75 },
	ward: { kind: "category", values: ["surgery", "h\u00f6here Medizin", 7] },
	smoker: { kind: "yes-no", missing: "no" },
	married: { kind: "yes-no", yes: ["verheiratet"], no: ["ledig"] },
	admitted: { kind: "date", bounds: ["1890-01-01", "2030-12-31"], missing: "2020-02-29" },
};
const classes = { kind: "class", column: "outcome", classes: ["died", "home", "moved"] };
const described = (features: object, label: object = classes): DatasetSchema =>
	datasetSchemaShape.parse({ name: "patients", label, features });

/** Cells as a file has them. */
const CELLS = [
	["1950", "80.5", "surgery", "yes", "ledig", "2024-03-01"],
	["2029.5", "", "h\u00f6here Medizin", "NO", "verheiratet", "1900-02-28"],
	["-4", "1e9", "ho\u0308here Medizin", "", "ledig", ""],
	["1999", "12", "7", "True", "ledig", "2000-12-31 23:59"],
	["1999", "0", "unheard of", "0", "verheiratet", "1970-01-01T08:00:00Z"],
	["1999", "0", "", "f", "verheiratet", "1969-12-31"],
];

function featuresOf({ features }: DatasetSchema, cells: readonly (readonly string[])[]): Float32Array {
	const encoder = new FeatureEncoder(features);
	const read = encoder.columns.map((column) => codeOf(column));
	const result = new Float32Array(cells.length * encoder.width);
	for (const [row, record] of cells.entries())
		for (const [column, cell] of record.entries())
			expect(encoder.write(column, read[column]!(cell), result, row * encoder.width)).toBe(true);
	return result;
}

function inUnit(output: number, { features, label }: DatasetSchema): number {
	const [least, largest] = label.kind === "number" ? label.bounds : [0, 1];
	return least + (features.scale === "unit" ? output : (output + 1) / 2) * (largest - least);
}

async function answeredHere(model: Model, parameters: Float32Array, features: Float32Array) {
	const trainer = await createTrainer({ model });
	const outputs = await trainer.predict(parameters, features);
	await trainer.dispose();
	return outputs;
}

async function answeredBy(file: Uint8Array, feeds: Record<string, Tensor>) {
	const session = await InferenceSession.create(file, { intraOpNumThreads: 1 });
	const answer = await session.run(feeds);
	await session.release();
	const [[name, { data }]] = Object.entries(answer) as [[string, Tensor]];
	return { name, data: data as Float32Array };
}

function inputsOf(
	{ features }: DatasetSchema,
	cells: readonly (readonly string[])[],
): Record<string, Tensor> {
	if ("count" in features) {
		const numbers = Float32Array.from(cells.flat(), Number);
		return { features: new Tensor("float32", numbers, [cells.length, features.count]) };
	}
	return Object.fromEntries(
		new FeatureEncoder(features).columns.map(({ name, kind }, column) => {
			const texts = cells.map((record) => record[column]!);
			const numbers = texts.map((text) => (text === "" ? Number.NaN : Number(text)));
			const shape = [cells.length, 1];
			return [
				name,
				kind === "number"
					? new Tensor("float32", Float32Array.from(numbers), shape)
					: new Tensor("string", texts, shape),
			];
		}),
	);
}

/** Columns of numbers by their place, as older descriptions have them. */
const COUNTED = {
	count: 2,
	bounds: [
		[0, 110],
		[1900, 2030],
	],
};
const NUMBERS = [
	["55", "1965"],
	["-3", "2031"],
];

interface Case {
	readonly features: object;
	readonly cells: readonly (readonly string[])[];
	readonly label?: object;
	readonly model: (inputs: number) => Model;
	readonly output: string;
}

const two = { ...classes, classes: [false, true] };
const cost = { kind: "number", column: "cost", bounds: [1000, 5_000_000] };
const CASES: [string, Case][] = [
	[
		"three classes",
		{
			features: { columns },
			cells: CELLS,
			model: (inputs) => softmaxRegression(inputs, 3),
			output: "probabilities",
		},
	],
	[
		"two classes, one output",
		{
			features: { columns },
			cells: CELLS,
			label: two,
			model: logisticRegression,
			output: "probability of true",
		},
	],
	[
		"a number in its own unit",
		{ features: { columns }, cells: CELLS, label: cost, model: linearRegression, output: "cost" },
	],
	[
		"columns by their place",
		{ features: COUNTED, cells: NUMBERS, label: cost, model: linearRegression, output: "cost" },
	],
	[
		"an image, with a residual block",
		{
			features: COUNTED,
			cells: NUMBERS,
			model: () =>
				parseModel({
					inputs: 2,
					inputShape: [1, 2, 1],
					layers: [
						{ kind: "residual", layers: [{ kind: "conv2d", filters: 1, kernelSize: [1, 1] }] },
						{ kind: "flatten" },
						{ kind: "dense", units: 3 },
					],
					task: "multiclass",
				}),
			output: "probabilities",
		},
	],
	[
		"steps, averaged, with a date",
		{
			features: { columns: { admitted: columns.admitted } },
			cells: [["2001-09-09"], [""]],
			model: () =>
				parseModel({
					inputs: 2,
					inputShape: [2, 1],
					layers: [{ kind: "globalAveragePool" }, { kind: "dense", units: 3 }],
					task: "multiclass",
				}),
			output: "probabilities",
		},
	],
];

describe.each(["unit", "symmetric", "none"] as const)("with scale %s", (scale) => {
	describe.each(CASES)("%s", (_, { features, cells, label, model: modelOf, output }) => {
		const description = described({ scale, ...features }, label);
		const model = modelOf(inputCount(description));
		const parameters = randomParameters(parameterCount(model), 1);
		const trained = { model, parameters };
		const inputs = featuresOf(description, cells);
		const expected = async () => {
			const outputs = await answeredHere(model, parameters, inputs);
			return description.label.kind === "class"
				? outputs
				: outputs.map((value) => inUnit(value, description));
		};

		test("an ONNX file takes cells as they are, and reads back bit for bit", async () => {
			const file = exportOnnx(trained, description);
			expect(importOnnx(file)).toEqual(trained);
			const { name, data } = await answeredBy(file, inputsOf(description, cells));
			expect(name).toBe(output);
			expect(relativeDistance(data, await expected())).toBeLessThan(1e-5);
		});

		test("a LayersModel takes codes, and reads back bit for bit", async () => {
			const files = exportLayersModel(trained, description);
			expect(importLayersModel(files)).toEqual(trained);
			await loadTfjs();
			const { modelTopology, weightsManifest, userDefinedMetadata } = JSON.parse(files.modelJson);
			const loaded = await loadLayersModel(
				tf.io.fromMemory({
					modelTopology,
					weightSpecs: weightsManifest[0].weights,
					weightData: new Uint8Array(files.weights).buffer,
				}),
			);
			const encoder = new FeatureEncoder(description.features);
			const codes = cells.flatMap((record) =>
				record.map((cell, i) => {
					const code = codeOf(encoder.columns[i]!)(cell);
					return Number.isNaN(code) ? userDefinedMetadata.missing : code;
				}),
			);
			const answer = loaded.predict(tf.tensor2d(codes, [cells.length, encoder.columns.length])) as tf.Tensor;
			expect(relativeDistance(await answer.data<"float32">(), await expected())).toBeLessThan(1e-5);
			answer.dispose();
			loaded.dispose();
		});

		test("the figures beside weights give the same inputs", () => {
			const rules = recordsJson(model, description);
			const encoder = new FeatureEncoder(description.features);
			const byHand = cells.flatMap((record) =>
				rules.inputs!.map((rule) => {
					const place = encoder.columns.findIndex(({ name }) => name === rule.column);
					const code = codeOf(encoder.columns[place]!)(record[place]!);
					const text = record[place]!.normalize("NFC");
					if ("oneIf" in rule) {
						if (rule.oneIf === "missing") return Number(Number.isNaN(code));
						if ("equal" in rule.oneIf) return Number(rule.oneIf.equal === text);
						return "noneOf" in rule.oneIf ? Number(!rule.oneIf.noneOf.includes(text)) : Number.NaN;
					}
					if (!("clampedTo" in rule)) return Number.NaN;
					const {
						clampedTo: [least, largest],
						scaledTo: [low, high],
						ifMissing,
					} = rule;
					const value = Math.max(least, Math.min(largest, Number.isNaN(code) ? ifMissing! : code));
					return low + ((value - least) / (largest - least)) * (high - low);
				}),
			);
			expect(relativeDistance(Float32Array.from(byHand), inputs)).toBeLessThan(1e-6);
			expect(rules.outputs).toHaveLength(outputUnits(model));
		});
	});
});

test("an ONNX file answers NaN for a record that could not be trained on, and for that one alone", async () => {
	const description = described({ scale: "unit", columns: { ...columns, value1: { kind: "yes-no" } } });
	const model = softmaxRegression(inputCount(description), 3);
	const file = exportOnnx({ model, parameters: randomParameters(parameterCount(model), 1) }, description);
	const rows = ["yes", "perhaps", "", "no"].map((cell) => [cell, ...CELLS[0]!.slice(1)]);
	const { data } = await answeredBy(file, inputsOf(description, rows));
	expect([0, 1, 2, 3].map((row) => Number.isNaN(data[3 * row]))).toEqual([false, true, true, false]);
});
