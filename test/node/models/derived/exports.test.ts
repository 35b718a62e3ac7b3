/** Every export of a model with derived columns answers as the node does. */
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import * as tf from "@tensorflow/tfjs-core";
import { loadLayersModel } from "@tensorflow/tfjs-layers";
import { InferenceSession, Tensor } from "onnxruntime-node";
import { expect, onTestFinished, test } from "vitest";
import { packageFiles } from "#node/integrations/mlflow/modelPackage.ts";
import { readModelFile } from "#node/models/modelFile.ts";
import { codesOf, featuresOf, predictionsOf } from "#node/models/rows.ts";
import { featureComputation } from "#src/data/derivation/modelInputs.ts";
import { FeatureEncoder, inputCount } from "#src/data/features/featureEncoder.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { exportLayersModel } from "#src/learning/formats/layersModel.ts";
import { exportOnnx } from "#src/learning/formats/onnx/onnx.ts";
import { recordsJson } from "#src/learning/formats/recordsJson.ts";
import { linearRegression, logisticRegression, parameterCount } from "#src/learning/model.ts";
import { exportTreesOnnx } from "#src/techniques/trees/formats/onnx.ts";
import { exportXgboost } from "#src/techniques/trees/formats/xgboost.ts";
import { predict, type TreeModel } from "#src/techniques/trees/model/treeModel.ts";
import { loadTfjs } from "#test/src/learning/engine/tfjsBackend.ts";
import { HAS_RUNTIMES, python } from "../trees/python.ts";
import { BMI_JOB, derived, TABLE, WIDE_JOB } from "./admissions.ts";

type Row = Record<string, string>;

const [HEADER = [], ...LINES] = TABLE.split("\n").map((line) => line.split(","));
const ROWS = LINES.map((cells): Row => Object.fromEntries(cells.map((cell, i) => [HEADER[i], cell])));
const CONSTANT_JOB = derived({
	derive: { one: { expression: "1", bounds: [0, 2] } },
	label: "severity",
	features: ["one"],
});

/** A linear model, whose answers to {@link ROWS} need no engine. */
function networkFor(schema: DatasetSchema) {
	const width = inputCount(schema);
	const isBinary = schema.label.kind === "class";
	const model = (isBinary ? logisticRegression : linearRegression)(width);
	const parameters = new Float32Array(parameterCount(model)).map((_, i) => Math.sin(7 * i + 1) / 2);
	const features = featuresOf(ROWS, schema);
	const outputs = Float32Array.from(ROWS, (_, row) => {
		const inputs = features.subarray(row * width, (row + 1) * width);
		const score = inputs.reduce((sum, input, i) => sum + input * parameters[i]!, parameters[width]!);
		return isBinary ? 1 / (1 + Math.exp(-score)) : score;
	});
	const answers = predictionsOf(outputs, ROWS.length, schema).outputs.map((values) => values.at(-1)!);
	return { trained: { model, parameters }, features, answers };
}

/** One curve per feature, with a different score in every bin. */
function treesFor(schema: DatasetSchema) {
	const bins = new FeatureEncoder(schema.features).layout.map((part) => {
		if (part.kind === "oneHot") return { kind: "category", edges: [], count: part.values + 1 } as const;
		if (part.kind === "vector") throw new Error("Trees take no embeddings.");
		const [least, largest] = part.bounds;
		const edges = [0.25, 0.5, 0.75].map((share) => Math.fround(least + share * (largest - least)));
		const distinct = [...new Set(edges)];
		return { kind: "ordered", edges: distinct, count: distinct.length + 2 } as const;
	});
	const model: TreeModel = {
		kind: "explainable_boosting",
		task: schema.label.kind === "class" ? "binary" : "regression",
		bins: bins.map(({ count, ...rest }) => ({ ...rest, shares: new Array(count).fill(1 / count) })),
		intercept: [0.1],
		terms: bins.map(({ count }, column) => ({
			axes: [{ column, cells: count, cellOf: Array.from({ length: count }, (_, bin) => bin) }],
			scores: new Float64Array(count).map((_, bin) => Math.sin(5 * column + 2 * bin) / 2),
		})),
		trees: [],
	};
	return { model, answers: [...predict(model, codesOf(ROWS, schema))] };
}

async function byOnnx(file: Uint8Array, schema: DatasetSchema, rows: readonly Row[]): Promise<number[]> {
	const session = await InferenceSession.create(file, { intraOpNumThreads: 1 });
	const feeds = featureComputation(schema).inputs.map(({ name, kind }) => {
		const [cells, shape] = [rows.map((row) => row[name]!), [rows.length, 1]];
		return kind === "number"
			? [name, new Tensor("float64", Float64Array.from(cells, Number.parseFloat), shape)]
			: [name, new Tensor("string", cells, shape)];
	});
	const [output] = Object.values(await session.run(Object.fromEntries(feeds)));
	await session.release();
	return [...(output!.data as Float32Array)];
}

async function byTfjs(files: ReturnType<typeof exportLayersModel>, codes: number[][]): Promise<number[]> {
	await loadTfjs();
	const { modelTopology, weightsManifest } = JSON.parse(files.modelJson);
	const weightData = files.weights.slice().buffer;
	const model = await loadLayersModel(
		tf.io.fromMemory({ modelTopology, weightSpecs: weightsManifest[0].weights, weightData }),
	);
	const answers = tf.tidy(() => [...(model.predict(tf.tensor2d(codes)) as tf.Tensor).dataSync()]);
	model.dispose();
	return answers;
}

async function scratchFolder(): Promise<string> {
	const folder = await mkdtemp(join(tmpdir(), "althing-derived-"));
	onTestFinished(() => rm(folder, { recursive: true }));
	return folder;
}

async function writeFiles(folder: string, files: Record<string, string | Uint8Array>): Promise<void> {
	await mkdir(folder, { recursive: true });
	for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content);
}

const near = (values: readonly number[]) => values.map((value) => expect.closeTo(value, 5));

test.each([
	["a ratio", BMI_JOB],
	["every kind of column", WIDE_JOB],
	["a constant", CONSTANT_JOB],
])("ONNX graphs compute %s, and give NaN for a record that the node refuses", async (_, schema) => {
	const rows = [...ROWS, { ...ROWS[0], age: "" }, { ...ROWS[0], age: "1e39" }];
	const [network, trees] = [networkFor(schema), treesFor(schema)];
	for (const [file, answers] of [
		[exportOnnx(network.trained, schema), network.answers],
		[exportTreesOnnx(trees.model, schema), trees.answers],
	] as const)
		expect(await byOnnx(file, schema, rows)).toEqual([...near(answers), Number.NaN, Number.NaN]);
});

test("another job can start from the exported network, with the same cohort and columns", async () => {
	const folder = await scratchFolder();
	const { trained } = networkFor(BMI_JOB);
	const { modelJson, weights } = exportLayersModel(trained, BMI_JOB);
	await writeFiles(folder, {
		"model.onnx": exportOnnx(trained, BMI_JOB),
		"model.json": modelJson,
		"weights.bin": weights,
		"wrong.json": modelJson.replace('"job":{', '"job":{"unknown":1,'),
	});
	for (const name of ["model.onnx", "model.json"]) {
		const { parameters, data } = await readModelFile(join(folder, name), 1000);
		expect(parameters).toEqual(trained.parameters);
		expect(derived(data!)).toEqual(BMI_JOB);
	}
	await expect(readModelFile(join(folder, "wrong.json"), 1000)).rejects.toThrow(/derivation is not valid/);
});

test("files that need derived columns lack the keys that other readers look for", () => {
	const keysOf = (schema: DatasetSchema) => {
		const { trained } = networkFor(schema);
		return [
			JSON.parse(exportXgboost(treesFor(schema).model, schema)).learner.attributes["althing.records"],
			JSON.parse(exportLayersModel(trained, schema).modelJson).userDefinedMetadata.columns,
			recordsJson(trained.model, schema).inputs,
		].map(Boolean);
	};
	expect(keysOf(BMI_JOB)).toEqual([false, false, false]);
	expect(keysOf(derived({ where: "age > 50", label: "smoker", features: ["age"] }))).toEqual([
		true,
		true,
		true,
	]);
});

test("an MLflow signature names the registered columns", async () => {
	const [manifest] = await packageFiles({ records: BMI_JOB } as never, "run");
	const names = [...String(manifest!.bytes).matchAll(/"any","name":"(\w+)"/g)].map(([, name]) => name);
	expect(names).toEqual(["age", "sex", "weight_kg", "height_m"]);
});

test.skipIf(!HAS_RUNTIMES)(
	"Python applies the derivation of every format",
	{ tags: ["slow", "python"] },
	async () => {
		const base = await scratchFolder();
		const jobs = [BMI_JOB, WIDE_JOB].map((schema, at) => {
			const network = networkFor(schema);
			const layers = exportLayersModel(network.trained, schema);
			return { schema, network, layers, trees: treesFor(schema), folder: join(base, String(at)) };
		});
		for (const { schema, network, layers, trees, folder } of jobs)
			await writeFiles(folder, {
				"rows.csv": TABLE,
				"network.onnx": exportOnnx(network.trained, schema),
				"records.json": JSON.stringify(recordsJson(network.trained.model, schema)),
				"model.json": layers.modelJson,
				"trees.onnx": exportTreesOnnx(trees.model, schema),
				"model.xgboost.json": exportXgboost(trees.model, schema),
			});
		const programs = [join(import.meta.dirname, "answers.py"), resolve("configs/mlflow/althing_onnx_v2.py")];
		const answers = JSON.parse(await python([...programs, ...jobs.map(({ folder }) => folder)]));
		for (const [at, { network, trees }] of jobs.entries())
			expect(answers[at]).toMatchObject({
				networkInputs: [...network.features],
				networkInMlflow: near(network.answers),
				xgboost: near(trees.answers),
				treesInMlflow: near(trees.answers),
				warnings: at === 0 ? [expect.stringContaining("4 of 7 rows are outside")] : [],
			});
		// The other job has a timestamp, for which float32 is too coarse.
		expect(await byTfjs(jobs[0]!.layers, answers[0].tfjsInputs)).toEqual(near(jobs[0]!.network.answers));
	},
);
