/** Every export encodes timestamps, codes, hashed categories and logarithmic numbers as the node does, or fails loudly. */
import { hash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import * as tf from "@tensorflow/tfjs-core";
import { loadLayersModel } from "@tensorflow/tfjs-layers";
import * as fc from "fast-check";
import { InferenceSession, Tensor } from "onnxruntime-node";
import { describe, expect, test } from "vitest";
import { featuresOf } from "#node/models/rows.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { bucketName } from "#src/data/features/bucketName.ts";
import { bucketOfText } from "#src/data/features/buckets.ts";
import { inputCount } from "#src/data/features/featureEncoder.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import { decodeOnnxModel, encodeOnnxModel } from "#src/learning/engine/onnxProtobuf.ts";
import { characterTables } from "#src/learning/formats/characterTables.ts";
import { offsetsOf } from "#src/learning/formats/describedRecords.ts";
import { exportLayersModel } from "#src/learning/formats/layersModel.ts";
import { importLayersModel } from "#src/learning/formats/layersModelImport.ts";
import { exportOnnx, importOnnx } from "#src/learning/formats/onnx/onnx.ts";
import {
	NAME_PREFIX,
	operatorSetFor,
	recordInputs,
	writeFeatures,
} from "#src/learning/formats/onnx/onnxRecords.ts";
import { OnnxWriter } from "#src/learning/formats/onnx/onnxWriter.ts";
import { recordsJson } from "#src/learning/formats/recordsJson.ts";
import { linearRegression } from "#src/learning/model.ts";
import { scratch } from "#test/node/data/files/tables.ts";
import { csvText, HAS_RUNTIMES, python } from "#test/node/models/trees/python.ts";
import { loadTfjs } from "../engine/tfjsBackend.ts";

type Row = Record<string, string>;

const TEXTS = [
	...[
		"I10",
		" i10\u00a0",
		"E11.9",
		"Zürich",
		"ZU\u0308RICH",
		"Straße",
		"STRASSE",
		"ΟΔΟΣ",
		"οδος",
		"İzmir",
		"ılık",
	],
	...["외과", "외과".normalize("NFD"), "東京", "Việt", "नमस्ते", "🙂 ok", "a  b", "a\nb", "x".repeat(999)],
	...["250", "250.0", " 250,00 ", "250.10", "-.50", ".0", "+1.", "1.0.0", "100", "007", "1,000", "0"],
	...["#0123", " #4095", "#4096", "#123", "", " ", "NA", "Na", "na", "None", "?", "-99", "-99.0", "F", "f"],
];
const TIMES = [
	...[
		"1969-12-31 23:59:59.999",
		"1970-01-01T00:00",
		"1900-02-28 12:00:00Z",
		"1900-3-1 7:05",
		"2000-02-29T23:30+05:30",
	],
	...[
		"2023-12-31 24:00",
		"2024-01-31 11:59 PM",
		"2024-02-01 12:00 am",
		"2024-04-30 12:15 p.m. CEST",
		"2024-05-05 3 PM",
	],
	...[
		" 2024-06-30 ",
		"2024-07-01T09",
		"1600-03-01 01:00",
		"2999-12-31 22:00 -0800",
		"1800-01-01 13:00",
		"",
		"NA",
	],
	...Array.from({ length: 24 }, (_, hour) => `2021-${(hour % 12) + 1}-${hour + 1} ${hour}:30`),
];
const NUMBERS =
	"0 -0 1 -1 4093 -4093 4092 16777217 -16777217 9007199254740991 1e30 2.5 10000000.25 -0.001 -99 ".split(" ");
const SIZES = "0 0.000244140625 -0.5 1 2019 2020 -1048576 1e13 -99 ".split(" ");

const COLUMNS = {
	at: {
		kind: "timestamp",
		bounds: ["1890-01-01", "2030-12-31"],
		missing: "2000-01-01",
		missingValues: ["1800-01-01"],
	},
	plain: { kind: "number", bounds: [-5, 5], missing: 0 },
	code: { kind: "category", values: ["I10", "250", "F", "f"], codes: true, missingValues: [-99] },
	any: { kind: "category", values: [], codes: true },
	ward: {
		kind: "category",
		values: ["zürich", "none", "외과", "#0123"].map(bucketOfText).map(bucketName),
		hashed: true,
	},
	both: {
		kind: "category",
		values: ["i10", "Na"].map(bucketOfText).map(bucketName),
		hashed: true,
		codes: true,
		missingValues: ["F", "NA", "na", "nA"],
	},
	item: { kind: "number", bounds: [-10, 5000], codes: true, missing: 1, missingValues: [-99] },
	size: { kind: "number", bounds: [-1e12, 1e12], spacing: "logarithmic", missing: 3, missingValues: [-99] },
	wide: { kind: "number", bounds: [-1e12, 1e12], spacing: "logarithmic", codes: "nearest", missing: 0 },
};
const CELLS = {
	at: TIMES,
	plain: SIZES,
	code: TEXTS,
	any: TEXTS,
	ward: TEXTS,
	both: TEXTS,
	item: NUMBERS,
	size: SIZES,
	wide: NUMBERS,
};
const ROWS: Row[] = TEXTS.map((_, row) =>
	Object.fromEntries(Object.entries(CELLS).map(([name, cells]) => [name, cells[row % cells.length]!])),
);

function schemaOf(columns: object, scale = "symmetric"): DatasetSchema {
	const label = { kind: "number", column: "y", bounds: [scale === "unit" ? 0 : -1, 1] };
	return datasetSchemaShape.parse({ name: "visits", label, features: { scale, columns } });
}

const SCHEMA = schemaOf(COLUMNS);
const DERIVED = effectiveSchema(
	SCHEMA,
	{
		derive: [
			{ name: "night", expression: "hour(at) < 6 or weekday(at) = 0" },
			{ name: "known", expression: "code = 'i10' or ward in ('ZÜRICH', 'None')" },
			{ name: "copy", expression: "ward" },
		],
	},
	"model",
);
const SCHEMAS = {
	symmetric: SCHEMA,
	unit: schemaOf({ ...COLUMNS, at: { ...COLUMNS.at, parts: ["month"] } }, "unit"),
	derived: DERIVED,
};

function trainedFor(schema: DatasetSchema) {
	const model = linearRegression(inputCount(schema));
	return {
		model,
		parameters: Float32Array.from({ length: model.inputs + 1 }, (_, i) => Math.sin(i * i) / 8),
	};
}

function expectedOutputs(schema: DatasetSchema): number[] {
	const [{ model, parameters }, inputs] = [trainedFor(schema), featuresOf(ROWS, schema)];
	return ROWS.map((_, row) =>
		parameters.reduce(
			(sum, weight, i) => sum + weight * (i < model.inputs ? inputs[row * model.inputs + i]! : 1),
			0,
		),
	);
}

/** A graph that outputs the model's inputs. */
function encoderOf(schema: DatasetSchema): Uint8Array {
	const [writer, offsets] = [new OnnxWriter(operatorSetFor(schema), NAME_PREFIX), offsetsOf(schema)];
	const outputs = [{ name: writeFeatures(writer, schema, offsets), shape: ["batch", inputCount(schema)] }];
	return encodeOnnxModel({ ...writer, name: "inputs", inputs: recordInputs(schema, offsets), outputs });
}

async function run(file: Uint8Array, rows: readonly Row[]): Promise<number[]> {
	const session = await InferenceSession.create(file, { intraOpNumThreads: 1, logSeverityLevel: 4 });
	const feeds = session.inputMetadata.map((input) => {
		const cells = rows.map((row) => row[input.name]!);
		const type = input.isTensor ? input.type : "string";
		const values = type === "string" ? cells : cells.map((cell) => (cell === "" ? Number.NaN : Number(cell)));
		return [input.name, new Tensor(type, values as string[], [rows.length, 1])] as const;
	});
	try {
		const [output] = Object.values(await session.run(Object.fromEntries(feeds)));
		return [...(output!.data as Float32Array)];
	} finally {
		await session.release();
	}
}

function expectClose(found: ArrayLike<number>, expected: ArrayLike<number>, tolerance = 1e-6): void {
	expect(found).toHaveLength(expected.length);
	const far = Array.from(found).flatMap((value, at) =>
		Math.abs(value - expected[at]!) <= tolerance ? [] : at,
	);
	expect(far).toEqual([]);
}

describe("ONNX", () => {
	test.each(Object.entries(SCHEMAS))("encodes raw cells as the node does: %s", async (_, schema) => {
		expectClose(await run(encoderOf(schema), ROWS), featuresOf(ROWS, schema));
	});

	test("predicts as the node does, and is imported again", async () => {
		const file = exportOnnx(trainedFor(SCHEMA), SCHEMA);
		expectClose(await run(file, ROWS), expectedOutputs(SCHEMA), 1e-5);
		expect(importOnnx(file)).toEqual(trainedFor(SCHEMA));
	});

	test("finds the node's bucket for any text in composed or decomposed form", async () => {
		const schema = schemaOf({ any: COLUMNS.any });
		const letters = [...characterTables().folds.keys()].filter(
			(one) => /^\p{L}$/u.test(one) && (one < "가" || one > "힣"),
		);
		const unit = fc.oneof(fc.constantFrom(...letters), fc.constantFrom(..."0019.,+-# \t한글"));
		const texts = [
			...letters,
			...(await fc.sample(fc.string({ unit, maxLength: 6 }), { numRuns: 3000, seed: 1 })),
		];
		const rows = texts.flatMap((text) => [{ any: text }, { any: text.normalize("NFD") }]);
		expectClose(await run(encoderOf(schema), rows), featuresOf(rows, schema), 0);
	});

	test("takes a batch of only missing texts", async () => {
		expect(await run(encoderOf(schemaOf({ any: COLUMNS.any })), [{ any: "" }])).toEqual([
			1,
			...Array(12).fill(0),
		]);
	});

	test.each([
		["at", "31/12/2020 10:00", "a date that is not written"],
		["at", "2020-12-31 25:00", "a time that is not written"],
		["at", "2020-12-31 13:00 PM", "a time that is not written"],
		["any", "ê\u0323", "accents in an unusual order"],
		["any", "\u{10400}", "rare letters"],
		["any", "x".repeat(2 ** 16), "Squeeze"],
	] as const)("refuses a cell in %s that it could misread (%#)", async (name, cell, message) => {
		await expect(run(encoderOf(schemaOf({ [name]: COLUMNS[name] })), [{ [name]: cell }])).rejects.toThrow(
			message,
		);
	});

	test.each([
		["", { ...COLUMNS.at, missing: undefined }],
		["", { ...COLUMNS.item, missing: undefined }],
		["Infinity", COLUMNS.item],
		["Infinity", COLUMNS.size],
	])("predicts NaN for a cell that training rejects (%#)", async (a, column) => {
		const schema = schemaOf({ a: column });
		expect(await run(exportOnnx(trainedFor(schema), schema), [{ a }])).toEqual([Number.NaN]);
	});

	test("needs the runtime's own operators only for texts", () => {
		const operatorsOf = (columns: object) => {
			const { nodes } = decodeOnnxModel(encoderOf(schemaOf(columns)));
			return nodes.flatMap(({ domain, opType }) => (domain === "com.microsoft" ? opType : []));
		};
		expect(operatorsOf({ at: COLUMNS.at, wide: COLUMNS.wide })).toEqual([]);
		expect(operatorsOf(COLUMNS)).toEqual(["Tokenizer", "MurmurHash3"]);
	});

	test("has the same character tables under every version of Unicode", () => {
		const tables = Object.values(characterTables()).map((table) => [...table]);
		expect(hash("sha256", JSON.stringify(tables)).slice(0, 16)).toBe("93683dfeb2762fe3");
	});
});

test("TensorFlow.js takes the inputs that its metadata describes", async () => {
	await loadTfjs();
	const trained = trainedFor(SCHEMA);
	const files = exportLayersModel(trained, SCHEMA);
	const { weightsManifest, ...json } = JSON.parse(files.modelJson);
	const weightData = files.weights.slice().buffer;
	const model = await loadLayersModel(
		tf.io.fromMemory({ ...json, weightSpecs: weightsManifest[0].weights, weightData }),
	);

	const outputs = model.predict(
		tf.tensor2d(featuresOf(ROWS, SCHEMA), [ROWS.length, trained.model.inputs]),
	) as tf.Tensor;
	expectClose(outputs.dataSync(), expectedOutputs(SCHEMA), 1e-5);
	expect(json.userDefinedMetadata.inputs).toEqual(recordsJson(trained.model, SCHEMA).inputs);
	expect(json.userDefinedMetadata).not.toHaveProperty("columns");
	expect(importLayersModel(files).parameters).toEqual(trained.parameters);
});

test("records.json has a rule for each input", () => {
	const { model } = trainedFor(SCHEMA);
	const { inputs = [], definitions } = recordsJson(model, SCHEMA);
	const rule = (name: string) => inputs.find((input) => input.name === name);
	expect(inputs).toHaveLength(model.inputs);
	expect(rule("at: weekday = Sunday")).toMatchObject({ oneIf: { cycle: "weekday", place: 6 } });
	expect(rule("ward = #0123")).toMatchObject({ oneIf: { bucket: 123 } });
	expect(rule("item: bit 11")).toMatchObject({ bitOfBucket: 11, bucket: "bucketOfNumber" });
	expect(rule("size: logarithm")).toMatchObject({ logarithmIfMissing: Math.log2(3073), scaledTo: [-1, 1] });
	expect(definitions?.bucketOfText).toContain("MurmurHash3");
});

const SCRIPT = `
import json, sys, numpy, onnxruntime, pandas
from althing_node.derivation import read_derivation
frame = pandas.read_csv("rows.csv", dtype=str, keep_default_na=False)
session = onnxruntime.InferenceSession("model.onnx")
types = {"tensor(float)": numpy.float32, "tensor(double)": numpy.float64}
def feed(one):
    cells = frame[[one.name]]
    return cells.replace("", "nan").to_numpy(object).astype(types[one.type]) if one.type in types else cells.to_numpy(object)
print(json.dumps([
    read_derivation("records.json").network_inputs(frame).ravel().tolist(),
    read_derivation("model.json").tfjs_inputs(frame).ravel().tolist(),
    session.run(None, {one.name: feed(one) for one in session.get_inputs()})[0].ravel().tolist(),
]))`;

describe.runIf(HAS_RUNTIMES)("Python", { tags: ["python"] }, () => {
	const { folder } = scratch();

	test.each(Object.entries(SCHEMAS))(
		"prepares the node's inputs, and runs the ONNX file: %s",
		async (_, schema) => {
			const trained = trainedFor(schema);
			writeFileSync(join(folder, "rows.csv"), csvText([Object.keys(COLUMNS), ...ROWS.map(Object.values)]));
			writeFileSync(join(folder, "records.json"), JSON.stringify(recordsJson(trained.model, schema)));
			writeFileSync(join(folder, "model.json"), exportLayersModel(trained, schema).modelJson);
			writeFileSync(join(folder, "model.onnx"), exportOnnx(trained, schema));

			const [ofWeights, ofTfjs, outputs] = JSON.parse(await python(["-c", SCRIPT], folder));
			expectClose(ofWeights, featuresOf(ROWS, schema));
			expectClose(ofTfjs, featuresOf(ROWS, schema));
			expectClose(outputs, expectedOutputs(schema), 1e-5);
		},
	);
});
