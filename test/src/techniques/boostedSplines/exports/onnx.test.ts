import * as fc from "fast-check";
import { expect, test } from "vitest";
import { codesOf } from "#node/models/rows.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import { decodeOnnxModel, RUNTIME_DOMAIN } from "#src/learning/engine/onnxProtobuf.ts";
import { importOnnx } from "#src/learning/formats/onnx/onnx.ts";
import { predictRisks } from "#src/learning/survival/survivalForm.ts";
import { exportSplinesOnnx, listHashedInputs } from "#src/techniques/boostedSplines/formats/onnx.ts";
import { decodeModel, encodeModel } from "#src/techniques/boostedSplines/model/encoding.ts";
import { type BoostedSplinesModel, predict } from "#src/techniques/boostedSplines/model/model.ts";
import { sampleSize } from "#test/sampleSize.ts";
import { buildSchema, drawModel, drawRows, TASKS } from "./drawnModels.ts";
import { measureGap, runOnnx } from "./runOnnx.ts";

const TOLERANCE = 5e-6;
const HORIZONS = [50, 365, 1825];
const ROWS = drawRows(300, 1);

function predictInNode(model: BoostedSplinesModel, schema: DatasetSchema, rows: typeof ROWS): Float64Array {
	const outputs = predict(model, codesOf(rows, schema));
	return model.baseline === undefined ? outputs : predictRisks(model.baseline, outputs, HORIZONS);
}

async function measureExport(
	model: BoostedSplinesModel,
	schema: DatasetSchema,
	rows = ROWS,
): Promise<number> {
	const file = exportSplinesOnnx(model, schema, model.baseline && HORIZONS);
	return measureGap(await runOnnx(file, rows), predictInNode(model, schema, rows));
}

test.each(TASKS)("ONNX Runtime predicts as the node does: %s", { tags: ["slow"] }, async (task) => {
	const agrees = fc.property(fc.nat(), fc.boolean(), fc.boolean(), async (seed, isDerived, hasBuckets) => {
		const schema = buildSchema(task, isDerived);
		const gap = await measureExport(drawModel(schema, task, seed, hasBuckets), schema, drawRows(200, seed));
		expect(gap).toBeLessThan(TOLERANCE);
	});
	await fc.assert(agrees, { numRuns: sampleSize(4, 2), seed: TASKS.indexOf(task), endOnFailure: true });
});

test("a model without trees, or without any term, exports too", { tags: ["slow"] }, async () => {
	const schema = buildSchema("multiclass");
	const smooth = { ...drawModel(schema, "multiclass", 2), trees: [] };
	const constant = { ...smooth, curves: [], tables: [], inputs: [], bins: [] };
	const stump = { ...constant, trees: [{ values: [1, 2, 3, 4], records: 50 }] };
	for (const model of [smooth, constant, stump])
		expect(await measureExport(model, schema)).toBeLessThan(TOLERANCE);
});

const POSITIONAL = datasetSchemaShape.parse({
	name: "plain",
	label: { kind: "number", column: "y", bounds: [0, 1] },
	features: { scale: "unit", count: 2, bounds: [0, 1] },
});

function buildLine(knots: readonly number[], scores: readonly number[]): BoostedSplinesModel {
	const curve = { column: 1, knots, scores, missing: [0], shares: [0.5, 0.5, 0], range: [0, 1] as const };
	return {
		task: "regression",
		columns: 2,
		intercept: [0],
		curves: [curve],
		tables: [],
		inputs: [],
		bins: [],
		trees: [],
	};
}

test("a curve is linear between its knots and flat beyond them, whatever the schema's bounds", async () => {
	const rows = ["-50", "-10", "10", "30", "3e38"].map((second) => ({ first: "0", second }));
	const file = exportSplinesOnnx(buildLine([-10, 30], [1e6, 1e6 + 8]), POSITIONAL);
	expect(await runOnnx(file, rows)).toEqual([0, 0, 4, 8, 8].map((rise) => 1e6 + rise));
});

test.each(["binary", "multiclass", "logarithmic", "survival"] as const)(
	"a record that the node refuses gives NaN: %s",
	{ tags: ["slow"] },
	async (task) => {
		const schema = buildSchema(task);
		const file = exportSplinesOnnx(drawModel(schema, task, 3, false), schema);
		const refused = [{ age: "" }, { age: "Infinity" }, { smoker: "maybe" }].map((cells) => ({
			...ROWS[0]!,
			...cells,
		}));
		for (const row of refused) expect(() => codesOf([row], schema)).toThrow(/Row 1/);
		expect(new Set(await runOnnx(file, refused))).toEqual(new Set([Number.NaN]));
	},
);

test("the file needs ONNX Runtime's own operators only if the model has learned an unlisted code", async () => {
	const features = ["age", "diagnosis"];
	const schema = effectiveSchema(buildSchema("binary"), { features }, "model");
	for (const hasBuckets of [false, true]) {
		const model = drawModel(schema, "binary", 4, hasBuckets);
		const { nodes } = decodeOnnxModel(exportSplinesOnnx(model, schema));
		expect(nodes.some(({ domain }) => domain === RUNTIME_DOMAIN)).toBe(hasBuckets);
		expect(listHashedInputs(model, schema)).toEqual(hasBuckets ? ["diagnosis"] : []);
		expect(await measureExport(model, schema)).toBeLessThan(TOLERANCE);
	}
});

test("a member that decodes the model writes the same bytes", () => {
	const schema = buildSchema("survival", true);
	const model = drawModel(schema, "survival", 5);
	const [own, other] = [model, decodeModel(encodeModel(model))].map((one) => exportSplinesOnnx(one, schema));
	expect(Buffer.compare(own!, other!)).toBe(0);
});

test("no job starts from the file", () => {
	const file = exportSplinesOnnx(buildLine([0, 1], [0, 1]), POSITIONAL);
	expect(() => importOnnx(file)).toThrow(expect.objectContaining({ code: "learning.invalid_onnx" }));
});
