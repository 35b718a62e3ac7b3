import { mkdtemp, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { StartingModels } from "#node/models/startingModels.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { exportLayersModel } from "#src/learning/formats/layersModel.ts";
import { exportOnnx } from "#src/learning/formats/onnx/onnx.ts";
import { exportSafetensors } from "#src/learning/formats/safetensors.ts";
import { initialParameters, multilayerPerceptron, parametersHash, parseModel } from "#src/learning/model.ts";
import { startingModelOf } from "#src/techniques/training/job/startingModel.ts";
import { ADMISSIONS, COHORT } from "../../src/data/derivation/admissions.ts";
import { digitsJob } from "../../src/techniques/training/federation.ts";

const model = multilayerPerceptron(64, [12], 10, "tanh");
const trained = { model, parameters: initialParameters(model, new Uint8Array(32).fill(3)) };
const HELD = {
	name: "held-v1",
	label: { kind: "class" as const, column: "label", classes: ["home", "stays"] },
	features: { heldBy: "trainer" as const, scale: "none" as const },
};
let directory: string;
let store: Store;
let models: StartingModels;

beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-starting-"));
	store = await openStore({ directory: join(directory, "store"), key: new Uint8Array(32).fill(5) });
	models = new StartingModels({ store, trained: async () => undefined, largestBytes: 2 ** 20 });
});
afterEach(async () => {
	await store.close();
	await rm(directory, { recursive: true });
});

async function written(name: string, content: Uint8Array | string): Promise<string> {
	const path = join(directory, name);
	await writeFile(path, content);
	return path;
}

test("one model in three formats is one model, and is there for a job after a restart", async () => {
	const { modelJson, weights } = exportLayersModel(trained);
	await written("weights.bin", weights);
	const imported = [
		await models.import({ path: await written("a.onnx", exportOnnx(trained)) }),
		await models.import({ path: await written("a.safetensors", exportSafetensors(trained)) }),
		await models.import({ path: await written("model.json", modelJson) }),
	];
	expect(new Set(imported.map(({ hash }) => hash)).size).toBe(1);
	expect(imported[0]).toMatchObject({ parameterCount: 910, features: 64, task: "multiclass" });
	const start = startingModelOf(digitsJob({ model: imported[0]!.model }))!;
	await store.close();
	store = await openStore({ directory: join(directory, "store"), key: new Uint8Array(32).fill(5) });
	models = new StartingModels({ store, trained: async () => undefined, largestBytes: 2 ** 20 });
	expect(await models.find(start)).toEqual(trained.parameters);
	const other = startingModelOf(
		digitsJob({ model: { kind: "softmax_regression", start: "ab".repeat(32) } }),
	)!;
	expect(await models.find(other)).toBeUndefined();
});

test("a model that was trained here is kept as it was, whatever becomes of its job", async () => {
	let current: typeof trained | undefined = trained;
	const own = new StartingModels({ store, trained: async () => current, largestBytes: 2 ** 20 });
	const { model: choice } = await own.import({ path: await written("a.onnx", exportOnnx(trained)) });
	const fresh = await openStore({ directory: join(directory, "other"), key: new Uint8Array(32).fill(5) });
	const elsewhere = new StartingModels({ store: fresh, trained: async () => current, largestBytes: 2 ** 20 });
	const start = startingModelOf(digitsJob({ model: choice }))!;
	expect(await elsewhere.find(start)).toEqual(trained.parameters);
	current = undefined;
	expect(await elsewhere.find(start)).toEqual(trained.parameters);
	await fresh.close();
});

test("a job that reads other columns than its starting model gets a warning", async () => {
	const schemaOf = (keys: object) => effectiveSchema(ADMISSIONS, { ...COHORT, ...keys }, "model");
	const trainedWith = async () => schemaOf({});
	const own = new StartingModels({ store, trained: async () => trained, trainedWith, largestBytes: 2 ** 20 });
	const start = startingModelOf(
		digitsJob({ model: { kind: "softmax_regression", start: "ab".repeat(32) } }),
	)!;
	expect(await own.warnings(start, schemaOf({ where: "age > 80" }))).toEqual([]);
	const derive = COHORT.derive!.with(1, { name: "ill", expression: "severity = 0" });
	for (const keys of [{ derive }, { features: ["bmi", "sex", "age"] }])
		expect(await own.warnings(start, schemaOf(keys))).toEqual([
			expect.stringContaining("features, derived columns or a label that differ"),
		]);
});

test("what an attached trainer came with is kept once a job starts from it, and not before", async () => {
	const tensors = [["w", [3]]] as const;
	const parameters = Float32Array.of(1, -2, 0.5);
	const network = parseModel({ inputs: 0, layers: [], tensors, task: "regression" });
	const hash = toHex(parametersHash(network, parameters));
	const base = "00".repeat(32);
	const start = startingModelOf({
		...digitsJob({}),
		data: { set: "held", description: HELD },
		model: { kind: "trainer", name: "ward", code: base, base, start: hash, layout: [["w", [3]]] },
	})!;
	let attached: Float32Array | undefined = parameters;
	const options = { store, trained: async () => undefined, largestBytes: 2 ** 20 };
	const own = new StartingModels({
		...options,
		attached: (wanted) => (wanted === hash ? attached : undefined),
	});
	expect(await models.find(start)).toBeUndefined();
	expect(await own.find(start)).toEqual(parameters);
	attached = undefined;
	expect(await own.find(start)).toEqual(parameters);
});

test("what is no model, or too large for the others, is refused by its path alone", async () => {
	const large = await written("large.onnx", "");
	await truncate(large, 8 * 2 ** 20);
	const outside = JSON.stringify({
		...JSON.parse(exportLayersModel(trained).modelJson),
		weightsManifest: [{ paths: ["../secret"], weights: [] }],
	});
	for (const [path, code] of [
		[join(directory, "missing.onnx"), "model.unreadable"],
		[directory, "model.unreadable"],
		[large, "model.unreadable"],
		[await written("notes.txt", "secret notes"), "model.unreadable"],
		[await written("bad.onnx", "secret notes"), "learning.invalid_onnx"],
		[await written("bad.safetensors", "secret notes"), "learning.invalid_safetensors"],
		[await written("bad.json", "secret notes"), "learning.invalid_layers_model"],
		[await written("outside.json", outside), "learning.invalid_layers_model"],
	] as const) {
		const error = await models.import({ path }).catch((refusal: unknown) => refusal);
		expect(error).toMatchObject({ code });
		expect(String(error)).not.toContain("secret notes");
	}
});
