/** Every family of models gives one answer, at the node and in its exports, and that answer is steady. */
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import * as tf from "@tensorflow/tfjs-core";
import { loadLayersModel } from "@tensorflow/tfjs-layers";
import * as fc from "fast-check";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { findFamily } from "#node/models/families.ts";
import type { ModelSpec } from "#node/models/jobModel.ts";
import { readModelFile } from "#node/models/modelFile.ts";
import { Models, type ModelsOptions } from "#node/models/models.ts";
import type { FinishedRound } from "#node/models/recordedModels.ts";
import { codesOf, featuresOf } from "#node/models/rows.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { trainTrees } from "#src/analysis/simulation/trees.ts";
import { packModel, unpackModel } from "#src/analysis/validation/packedModel.ts";
import { type DatasetSchema, datasetSchemaShape, labelNamesOf } from "#src/data/schema.ts";
import { decodeOnnxModel } from "#src/learning/engine/onnxProtobuf.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { buildFitSetting } from "#src/techniques/boostedSplines/job/setting.ts";
import { encodeJobState } from "#src/techniques/boostedSplines/rounds/jobState.ts";
import { type PortableModel, predictorOf } from "#src/techniques/evaluation/predictor.ts";
import { modelOf } from "#src/techniques/training/plan/plan.ts";
import { encodeGlobalState } from "#src/techniques/training/release/globalState.ts";
import { TREE_KINDS } from "#src/techniques/trees/job/treeJob.ts";
import { loadTfjs } from "#test/src/learning/engine/tfjsBackend.ts";
import { measureGap, runOnnx } from "#test/src/techniques/boostedSplines/exports/runOnnx.ts";
import { createRandom, fitSites } from "#test/src/techniques/boostedSplines/fit/fitting.ts";
import { resolveJob } from "#test/src/techniques/boostedSplines/jobs.ts";
import { digitsJob, TestFederation } from "#test/src/techniques/training/federation.ts";
import { treeJob, WHO } from "#test/src/techniques/trees/training/treeJobs.ts";
import { dealt } from "#testnet/simulate/generatedTables.ts";
import { sampleSize } from "../../sampleSize.ts";
import { csvText, HAS_RUNTIMES, python } from "./trees/python.ts";

type Row = Record<"score" | "dose" | "ward" | "smoker", string>;

const LABELS = {
	risk: { kind: "class", column: "died", classes: ["no", "yes"] },
	number: { kind: "number", column: "share", bounds: [0, 100] },
};
const COLUMNS = {
	score: { kind: "number", bounds: [0, 1000], missing: 500 },
	dose: { kind: "number", bounds: [0, 50], missing: 10 },
	ward: { kind: "category", values: ["east", "west"] },
	smoker: { kind: "yes-no", missing: "no" },
};
/** The code 0 for all columns is also a word for no, which keeps that meaning. */
const STATED = {
	missingValues: ["-9", "0"],
	formats: { Score: { missingValues: ["999"] }, smoker: { missingValues: ["9"] } },
};

/** Each of three test forms has its own scores, so single values have real effects. So has a missing score. */
const random = createRandom(1);
const TABLE = Array.from({ length: 4000 }, () => {
	const [form, level, isMissing] = [random.below(3), random.normal(), random.uniform() < 0.45];
	const dose = 1 + 49 * random.uniform();
	const logOdds = (isMissing ? 1 : -2.2 - 1.6 * level + 0.6 * (form - 1)) + (dose - 25) / 12;
	const row: Row = {
		score: isMissing ? "" : String(3 * Math.round((500 + 12 * level) / 3) + form),
		dose: dose.toFixed(1),
		ward: ["east", "west"][random.below(2)]!,
		smoker: ["no", "yes"][random.below(2)]!,
	};
	const number = Math.min(100, Math.max(0, 40 + 20 * logOdds + 5 * random.normal()));
	return { row, risk: random.flip(logOdds), number };
});
/** Each model would predict beyond a bound for some of these, except for the few boosted trees. */
const EXTREMES: Row[] = [
	...TABLE.slice(0, 200).map(({ row }) => row),
	{ score: "", dose: "500", ward: "east", smoker: "no" },
	{ score: "700", dose: "0.1", ward: "east", smoker: "no" },
];

const rawRows = fc.array(
	fc.record({
		score: fc.oneof(
			fc.constantFrom("", "999", "999.0", "-9", "0", "1000000"),
			fc.integer({ min: 4500, max: 5500 }).map((tenths) => String(tenths / 10)),
			fc.integer({ min: 450, max: 550 }).map(String),
		),
		dose: fc.oneof(fc.constantFrom("", "-9", "0", "999"), fc.integer({ min: -5, max: 80 }).map(String)),
		ward: fc.constantFrom("east", " West", "north", "", "NA", "-9"),
		smoker: fc.constantFrom("yes", "No", "1", "0", "9", "-9", ""),
	}),
	{ minLength: 20, maxLength: 40 },
);

function blankCodes({ score, dose, ward, smoker }: Row): Row {
	const blank = (cell: string, ...codes: number[]) => (codes.includes(Number(cell)) ? "" : cell);
	return {
		score: blank(score, -9, 0, 999),
		dose: blank(dose, -9, 0),
		ward: blank(ward, -9),
		smoker: blank(smoker, -9, 9),
	};
}

interface Trained {
	readonly spec: ModelSpec;
	readonly state: Uint8Array;
}
type Train = (description: DatasetSchema, labels: number[]) => Promise<Trained>;

function readCodes(description: DatasetSchema): Float64Array {
	return codesOf(
		TABLE.map(({ row }) => row),
		description,
	);
}

function deal(description: DatasetSchema, labels: number[]) {
	const records = {
		features: Float32Array.from(readCodes(description)),
		labels: Float32Array.from(labels),
		rows: labels.length,
		columns: Object.keys(COLUMNS),
		labelNames: labelNamesOf(description.label),
	};
	return dealt({ description, records }, WHO.participants).sites;
}

function trainNetwork(chooseModel: (isNumber: boolean) => object): Train {
	return async (description, labels) => {
		const spec = digitsJob({
			data: { set: "table", description },
			model: chooseModel(description.label.kind === "number"),
			privacy: { epsilon: 8, delta: 1e-6, samplingRate: 0.5 },
			training: { rounds: 60, optimizer: "automatic", serverLearningRate: 1, expectedBatch: 1600 },
		});
		const federation = await TestFederation.create(spec, deal(description, labels), WHO);
		for (let round = 0; round < spec.training.rounds; round++) await federation.round();
		await federation.dispose();
		return { spec, state: encodeGlobalState(federation.state) };
	};
}

const trainRegression = trainNetwork((isNumber) => ({
	kind: isNumber ? "linear_regression" : "logistic_regression",
}));

function trainTreeModel(kind: string): Train {
	return async (description, labels) => {
		const spec = treeJob(description, { kind });
		return { spec, state: trainTrees(spec, deal(description, labels), WHO, new Uint8Array(32)).state };
	};
}

const trainSplines: Train = async (description, labels) => {
	const spec = resolveJob({}, description);
	const codes = readCodes(description);
	const rows = labels.map((label, at) => ({
		codes: [...codes.subarray(4 * at, 4 * at + 4)],
		label,
		isTest: at % 5 === 0,
		lot: at,
	}));
	const { tested, final } = fitSites(buildFitSetting(spec), [rows]).result;
	const answer = JSON.stringify({ fitted: { records: rows.length }, test: { refused: "few_units" } });
	return { spec, state: encodeJobState({ phase: "done", length: 0, tested, final, answer }) };
};

const FAMILIES = [
	{ name: "boosted splines", train: trainSplines, hasCodes: true, privacy: /^none$/ },
	{ name: "additive", train: trainNetwork(() => ({ kind: "additive", cells: 1024 })), hasCodes: true },
	{ name: "regression", train: trainRegression },
	{ name: "regression with codes", train: trainRegression, hasCodes: true },
	{
		name: "perceptron",
		train: trainNetwork(() => ({ kind: "multilayer_perceptron", hidden: [8] })),
		hasCodes: true,
	},
	...TREE_KINDS.map((name) => ({ name, train: trainTreeModel(name), privacy: /^none$/ })),
] as { name: string; train: Train; hasCodes?: boolean; privacy?: RegExp }[];

let folder: string;
let store: Store;
let models: Models;
let jobs = 0;

beforeAll(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-one-model-"));
	store = await openStore({ directory: folder, key: new Uint8Array(32) });
	const options: ModelsOptions = {
		store,
		own: async () => undefined,
		header: () => [],
		onModel: async (task) => (await findFamily(task.spec).loadTasks!())(task),
		async predict(spec, parameters, features, form = "predict") {
			const trainer = await createTrainer({ model: modelOf(spec) });
			return await trainer[form](parameters, features).finally(() => trainer.dispose());
		},
	};
	models = new Models(options);
});
afterAll(async () => {
	await store.close();
	await rm(folder, { recursive: true });
});

async function record({ spec, state }: Trained, others: Partial<FinishedRound>): Promise<string> {
	const jobId = String(++jobs).padEnd(32, "a");
	await models.record({
		...{ jobId, name: "table", spec, round: spec.training.rounds - 1, metrics: {}, federation: "north" },
		...{ stateHash: await store.blobs.put(state), resultHash: "ab".repeat(32), backend: "onnx" },
		participants: 1,
		...others,
	});
	return jobId;
}

/** Many of the rows are far out of range on purpose. */
async function predict(job: string, rows: Row[]): Promise<number[]> {
	return (await models.predict({ job, rows, accept: true })).outputs.map((outputs) => outputs.at(-1)!);
}

async function exportOnnx(job: string): Promise<Uint8Array> {
	return (await models.artifacts({ model: job, format: "onnx" }))[0]!.bytes;
}

/** Returns each row's last output. */
async function runLast(file: Uint8Array, rows: Row[]): Promise<number[]> {
	const outputs = await runOnnx(file, rows);
	return outputs.filter((_, at) => (at + 1) % (outputs.length / rows.length) === 0);
}

const CASES = FAMILIES.flatMap((family) =>
	(["risk", "number"] as const).map((task) => ({ ...family, task })),
);

describe.for(CASES)("$name for a $task", { tags: "slow" }, ({ name, train, hasCodes, privacy, task }) => {
	const columns = { ...COLUMNS, score: { ...COLUMNS.score, ...(hasCodes && { codes: "nearest" }) } };
	const features = { scale: "symmetric", columns };
	const description = datasetSchemaShape.parse({ name: "table", label: LABELS[task], features });
	const unit = task === "risk" ? 1 : 100;
	let trained: Trained;
	let job: string;
	let file: Uint8Array;

	beforeAll(async () => {
		trained = await train(
			description,
			TABLE.map((one) => one[task]),
		);
		job = await record(trained, { stated: STATED });
		file = await exportOnnx(job);
	}, 120_000);

	it("answers the same in ONNX Runtime, and reads declared codes as missing", async () => {
		const agrees = fc.asyncProperty(rawRows, async (rows) => {
			const expected = await predict(job, rows.map(blankCodes));
			expect(await predict(job, rows)).toEqual(expected);
			expect(measureGap(await runLast(file, rows), expected)).toBeLessThan(1e-4 * unit);
			expect(expected.every((value) => value >= 0 && value <= unit)).toBe(true);
		});
		await fc.assert(agrees, { seed: 114, numRuns: sampleSize(5, 2) });
	});

	it.skipIf(!HAS_RUNTIMES)("answers the same in Python", { tags: "python" }, async () => {
		const rows = (await fc.sample(rawRows, { seed: 114, numRuns: 3 })).flat();
		await writeFile(join(folder, "model.onnx"), file);
		await writeFile(join(folder, "rows.csv"), csvText([Object.keys(COLUMNS), ...rows.map(Object.values)]));
		const [, example] = /```python\n(.*?)```/s.exec(await readFile("docs/how-to/export-models.md", "utf8"))!;
		const script = `${example}
import json, runpy, sys
loaded = runpy.run_path(sys.argv[1])["_load_pyfunc"]("model.onnx")
print(json.dumps([answers[:, -1].tolist(), loaded.predict(rows).iloc[:, -1].tolist()]))`;
		const printed = await python(["-c", script, resolve("configs/mlflow/althing_onnx_v2.py")], folder);
		for (const answers of JSON.parse(printed.trim().split("\n").at(-1)!))
			expect(measureGap(answers, await predict(job, rows))).toBeLessThan(1e-4 * unit);
	});

	it("changes its mean prediction little if a measurement moves slightly", async () => {
		const measured = TABLE.flatMap(({ row }) => (row.score === "" ? [] : row)).slice(0, 1000);
		const findMean = async (column: "score" | "dose", shift: number) => {
			const rows = measured.map((row) => ({ ...row, [column]: String(Number(row[column]) + shift) }));
			return sumOf(await predict(job, rows)) / rows.length;
		};
		const mean = await findMean("score", 0);
		const shifts = fc.constantFrom(-0.01, 0.001, 0.01, 0.1);
		const isSteady = fc.asyncProperty(fc.constantFrom("score", "dose"), shifts, async (column, shift) => {
			expect(Math.abs((await findMean(column, shift)) - mean)).toBeLessThan(0.02 * unit);
		});
		await fc.assert(isSteady, { seed: 114, numRuns: 4, examples: [["score", 0.01]] });
	});

	// The splines have trees too, whose steps may lie at whole numbers.
	it.runIf(hasCodes && name !== "boosted splines")(
		"keeps the score of each whole number if it gains a fraction",
		async () => {
			const rows = Array.from({ length: 60 }, (_, at) => ({ ...TABLE[0]!.row, score: String(470 + at) }));
			const shifted = (shift: number) =>
				rows.map((row) => ({ ...row, score: String(Number(row.score) + shift) }));
			const expected = await predict(job, rows);
			for (const shift of [-0.001, 0.001]) {
				expect(measureGap(await predict(job, shifted(shift)), expected)).toBeLessThan(0.002 * unit);
				expect(measureGap(await runLast(file, shifted(shift)), expected)).toBeLessThan(0.002 * unit);
			}
		},
	);

	it("states its privacy in the file", () => {
		expect(decodeOnnxModel(file).metadata!["althing.privacy"]).toMatch(
			privacy ??
				/job alone cost at most epsilon 8 at delta 0\.000001 per record\. This is not the model's total.* does not hide facts.* guarantee protects one record/,
		);
	});

	it("has the same file at all participants, whatever codes they have declared", async () => {
		const [one, other] = [{ participants: 3, stated: STATED }, { participants: 3 }];
		expect(await exportOnnx(await record(trained, one))).toEqual(
			await exportOnnx(await record(trained, other)),
		);
	});

	it("reads a participant's own codes as missing at its node", async () => {
		const shared = await record(trained, { participants: 3, stated: STATED });
		const rows = (await fc.sample(rawRows, { seed: 114, numRuns: 2 })).flat();
		expect(await predict(shared, rows)).toEqual(await predict(job, rows));
	});

	if (TREE_KINDS.some((kind) => kind === name))
		it("is exported to XGBoost only if that agrees with the node", async () => {
			const exportXgboost = (model: string) => models.artifacts({ model, format: "xgboost" });
			await expect(exportXgboost(job)).rejects.toThrow(/missing-value code .* --format onnx/);

			const withoutCodes = exportXgboost(await record(trained, {}));
			if (task === "number" && name === "explainable_boosting")
				await expect(withoutCodes).rejects.toThrow(/beyond the label's bounds, 0 to 100.* --format onnx/);
			else expect((await withoutCodes)[0]!.name).toBe("model.xgboost.json");
		});

	if (task === "risk") return;

	it("is evaluated within its bounds, also at another member", async () => {
		const own = await (await models.evaluated.find(job)).model.portable(false);
		const sent = unpackModel(packModel({ trained: own })) as { trained: PortableModel };
		const predictor = await predictorOf(sent.trained, "final");
		const inputs = { codes: codesOf(EXTREMES, description), features: featuresOf(EXTREMES, description) };
		const outputs = await predictor.outputs(inputs).finally(() => predictor.dispose());
		const expected = await predict(job, EXTREMES);
		expect(measureGap([...outputs], expected)).toBeLessThan(1e-3);
		for (const values of [expected, await runOnnx(file, EXTREMES)]) {
			expect(values.every((value) => value >= 0 && value <= 100)).toBe(true);
			expect(values.some((value) => value === 0 || value === 100)).toBe(name !== "boosted_trees");
		}
	});

	if (name !== "regression") return;

	it("has these bounds in every format", async () => {
		const exported = [
			...(await models.artifacts({ model: job, format: "tfjs" })),
			...(await models.artifacts({ model: job, format: "safetensors" })),
			{ name: "model.onnx", bytes: file },
		];
		for (const { name, bytes } of exported) await writeFile(join(folder, name), bytes);
		const readJson = async (name: string) => JSON.parse(await readFile(join(folder, name), "utf8"));
		expect((await readJson("records.json")).clampedTo).toEqual([0, 100]);

		await loadTfjs();
		const { modelTopology, weightsManifest } = await readJson("model.json");
		const weightData = new Uint8Array(await readFile(join(folder, "weights.bin"))).buffer;
		const layers = await loadLayersModel(
			tf.io.fromMemory({ modelTopology, weightSpecs: weightsManifest[0].weights, weightData }),
		);
		const rows = EXTREMES;
		const codes = Float32Array.from(codesOf(rows, description), (code) =>
			Number.isNaN(code) ? -1e38 : code,
		);
		const answers = (layers.predict(tf.tensor2d(codes, [rows.length, 4])) as tf.Tensor).dataSync();
		expect(measureGap([...answers], await predict(job, rows))).toBeLessThan(1e-3);

		const [fromOnnx, fromTfjs] = ["model.onnx", "model.json"].map((name) =>
			readModelFile(join(folder, name), 100),
		);
		expect((await fromOnnx!).parameters).toEqual((await fromTfjs!).parameters);
	});
});
