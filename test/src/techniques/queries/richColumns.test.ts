/** What trees, studies and explanations make of timestamps, codes, hashed categories and logarithmic numbers. */
import { InferenceSession, Tensor } from "onnxruntime-node";
import { describe, expect, it } from "vitest";
import { codesOf } from "#node/models/rows.ts";
import { trainTrees } from "#src/analysis/simulation/trees.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import { bucketName } from "#src/data/features/bucketName.ts";
import { bucketOfBits, bucketOfText } from "#src/data/features/buckets.ts";
import { dayOf } from "#src/data/features/featureColumns.ts";
import { FeatureEncoder } from "#src/data/features/featureEncoder.ts";
import { datasetSchemaShape, prepare } from "#src/data/schema.ts";
import { networkEffects } from "#src/techniques/evaluation/networkEffects.ts";
import type { TableOne } from "#src/techniques/study/contract/answer.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { typicalInputs } from "#src/techniques/training/quality/typicalInputs.ts";
import { exportTreesOnnx } from "#src/techniques/trees/formats/onnx.ts";
import { tableOf, unusedParts } from "#src/techniques/trees/job/table.ts";
import { predict } from "#src/techniques/trees/model/treeModel.ts";
import { planOf } from "../study/pooledTable.ts";
import { runStudy } from "../study/wholeStudy.ts";
import { BEACON, treeJob, WHO } from "../trees/training/treeJobs.ts";

const COLUMNS = {
	at: { kind: "timestamp", bounds: ["2024-01-01", "2024-01-04"] },
	dose: { kind: "number", bounds: [-1e12, 1e12], spacing: "logarithmic", codes: true },
	code: { kind: "category", values: ["I10"], codes: true },
	ward: { kind: "category", values: [bucketName(bucketOfText("icu"))], hashed: true },
};
const ONLY_CODES = { ...COLUMNS, code: { ...COLUMNS.code, values: [] } };

function schemaOf(columns: object) {
	const label = { kind: "number", column: "y", bounds: [0, 15] };
	return datasetSchemaShape.parse({ name: "visits", label, features: { scale: "symmetric", columns } });
}

const SCHEMA = schemaOf(COLUMNS);
const ROWS = Array.from({ length: 840 }, (_, row) => ({
	at: `2024-01-0${1 + (row % 4)} ${(7 * Math.floor(row / 4)) % 24}:30`,
	dose: [0.01, 0.02, 3][row % 3]!,
	code: ["I10", "a", "b", "c", "d"][row % 5]!,
	ward: row % 7 < 3 ? "ICU" : "other",
}));
const LABELS = ROWS.map(
	({ at, dose, code, ward }) =>
		+(at >= "2024-01-03") + 2 * +(dose > 0.01) + 4 * +(code === "I10") + 8 * +(ward === "ICU"),
);
const RECORDS = {
	features: codesOf(ROWS, SCHEMA),
	labels: Float64Array.from(LABELS),
	rows: ROWS.length,
	columns: Object.keys(COLUMNS),
	labelNames: [],
};

describe("trees", () => {
	const kind = "explainable_boosting";

	it("split at whole days and between small values, in the node and in ONNX", async () => {
		const encoded = prepare(RECORDS, SCHEMA);
		const sites = Array(3).fill({ train: encoded, heldOut: encoded });
		const { model } = trainTrees(treeJob(SCHEMA, { kind }, { training: { rounds: 60 } }), sites, WHO, BEACON);
		const predicted = predict(model, RECORDS.features);
		expect(Math.max(...LABELS.map((label, row) => Math.abs(label - predicted[row]!)))).toBeLessThan(0.3);
		expect(model.bins[0]!.edges.every(Number.isInteger)).toBe(true);

		const session = await InferenceSession.create(exportTreesOnnx(model, SCHEMA), { intraOpNumThreads: 1 });
		const feeds = (["at", "dose", "code", "ward"] as const).map((name) => {
			const cells = ROWS.map((row) => row[name]) as string[];
			return [
				name,
				new Tensor(name === "dose" ? ("float64" as "string") : "string", cells, [ROWS.length, 1]),
			];
		});
		const exported = (await session.run(Object.fromEntries(feeds))).y!.data as Float32Array;
		await session.release();
		expect(Math.max(...exported.map((value, row) => Math.abs(value - predicted[row]!)))).toBeLessThan(1e-4);
	});

	it("name what they do not use, and refuse a column of nothing but codes", () => {
		expect(unusedParts(tableOf(treeJob(SCHEMA, { kind })))).toEqual([
			'hour, weekday, month of "at"',
			'single codes of "dose"',
			'unlisted codes of "code"',
		]);
		expect(() => treeJob(schemaOf(ONLY_CODES), { kind })).toThrow('cannot use column "code"');
	});
});

describe("a study", () => {
	function jobOf(analysis: object, schema = SCHEMA): ResolvedStudyJob {
		const job = { name: "s", technique: "study", data: { set: "visits" }, privacy: { mechanism: "none" } };
		return resolveSpecification(
			asProposed(checkAnyJob({ ...job, analyses: [analysis] })),
			schema,
		) as ResolvedStudyJob;
	}

	it("summarizes a timestamp's days, and selects by its hour, a bucket and a listed code", async () => {
		const spec = jobOf({
			kind: "table_one",
			columns: ["at"],
			where: "hour(at) >= 12 and ward = 'icu' and code <> 'I10'",
		});
		const plan = planOf(spec, 1024);
		const [table] = (await runStudy(spec, plan, Array(4).fill(RECORDS))).analyses as TableOne[];

		const days = ROWS.filter(
			({ at, ward, code }) => Number.parseInt(at.slice(11), 10) >= 12 && ward === "ICU" && code !== "I10",
		).map(({ at }) => dayOf(at.slice(0, 10)));
		const mean = days.reduce((sum, day) => sum + day) / days.length;
		expect(table!.rows[0]).toMatchObject({
			overall: { count: 4 * days.length, mean: expect.closeTo(mean, 4) },
		});
	});

	it("refuses a column of nothing but codes", () => {
		expect(() => jobOf({ kind: "table_one", columns: ["code"] }, schemaOf(ONLY_CODES))).toThrow(
			'"code" is a column of codes',
		);
	});
});

it("a network's explanation has effects for hours and codes, apart from the curves", async () => {
	const schema = schemaOf(ONLY_CODES);
	const { layout, width } = new FeatureEncoder(schema.features);
	const score = async (inputs: Float32Array) =>
		Float64Array.from({ length: inputs.length / width }, (_, row) => {
			const bucket = bucketOfBits(inputs, row * width + layout[2]!.firstBit!);
			return (
				24 * inputs[row * width + layout[0]!.cycles![0]!.first + 3]! +
				(bucket === 7 ? 5 : bucket === 9 ? -1 : 0)
			);
		});

	const occupied = [7, 9].map((bucket) => ({ bucket, share: 0.5 }));
	const { explanation, captions } = (await networkEffects(
		schema,
		{ ...typicalInputs(schema, {} as never), buckets: new Map([[layout[2]!.firstBit!, occupied]]) },
		score,
	))!;
	const effects = explanation.effects.filter(({ importance }) => importance > 1e-6);
	expect(effects.map((effect) => captions.effect(effect))).toEqual(["code", "at: hour"]);
	const { column, cells } = effects[0]!.axes[0]!;
	expect(cells.slice(0, -1).map((cell) => captions.cell(column, cell))).toEqual([
		"(unnamed category 7)",
		"(unnamed category 9)",
	]);
});
