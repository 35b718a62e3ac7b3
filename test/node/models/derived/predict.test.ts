/** The node predicts from records in the registered columns. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { exportWarnings } from "#node/cli/models/exportWarnings.ts";
import { printInputs, printPredictions } from "#node/cli/models/predictions.ts";
import { withRows } from "#node/cli/models/rowsFile.ts";
import { tableOpener } from "#node/models/predictionFiles/tableFile.ts";
import { codesOf, outsideCohort } from "#node/models/rows.ts";
import type { RpcClient } from "#node/rpc/client.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { type DatasetSchema, registeredSchemaShape } from "#src/data/schema.ts";
import { BMI_JOB, derived, TABLE, WIDE_JOB } from "./admissions.ts";

const folder = mkdtempSync(join(tmpdir(), "althing-derived-"));
afterAll(() => rmSync(folder, { recursive: true }));

function fileWith(text: string, name = "rows.csv"): string {
	writeFileSync(join(folder, name), text);
	return join(folder, name);
}

function read(text: string, schema: DatasetSchema, options = {}) {
	return withRows(fileWith(text), schema, options, async ({ blocks, outsideCohort }) => ({
		codes: [...codesOf((await Array.fromAsync(blocks())).flat(), schema)],
		outsideCohort,
	}));
}

let unfinishedWarning: string | undefined;
const node = {
	call: async (method: string, { rows = [] }: { rows?: unknown[] }) =>
		({
			"model.show": { id: "model", job: "job", round: 3, records: BMI_JOB, unfinishedWarning },
			"job.show": { spec: { data: {} } },
			"model.predict": { outputs: rows.map(() => [1]) },
		})[method],
} as unknown as RpcClient;

async function printed(print: (request: Parameters<typeof printInputs>[0]) => Promise<void>, text: string) {
	const [parts, notes]: [string[], string[]] = [[], []];
	const out = { json: true, write: async (part: string) => parts.push(part), note: notes.push.bind(notes) };
	await print({ node, out: out as never, job: "job", file: fileWith(text), options: {} });
	return { text: parts.join(""), notes };
}

test("a file gives the codes that training reads from it", { tags: "slow" }, async () => {
	const source = await (await tableOpener(fileWith(TABLE), folder, WIDE_JOB, {}))();
	const [chunk] = await Array.fromAsync(source.chunks());
	await source.close();
	const trained = Array.from({ length: 7 }, (_, row) => chunk!.columns.map((column) => column[row]));
	expect((await read(TABLE, WIDE_JOB)).codes).toEqual(trained.flat());
});

test("a file needs only the columns that the features read", { tags: "slow" }, async () => {
	const whole = await read(TABLE, BMI_JOB, { stated: { formats: { severity: { decimal: "point" } } } });
	expect(whole.codes.slice(0, 9)).toEqual([60, 0, 81 / (1.8 * 1.8), 65.1, 1, Number.NaN, 50, -1, Number.NaN]);
	expect(whole.outsideCohort).toBe(4);
	const expected = { codes: whole.codes.slice(0, 3), outsideCohort: undefined };
	expect(await read("height_m,weight_kg,sex,age\n1.8,81,F,60\n", BMI_JOB)).toEqual(expected);
	expect(await read("60,F,81,1.8\n", BMI_JOB)).toEqual(expected);
	expect(await read('[[60, "F", 81, 1.8]]', BMI_JOB)).toEqual(expected);
	await expect(read("age,sex,bmi\n60,F,25\n", BMI_JOB)).rejects.toThrow(
		/"weight_kg", "height_m" are missing/,
	);
});

test("a file for a positional schema is read by position", { tags: "slow" }, async () => {
	const from = registeredSchemaShape.parse({
		name: "pixels",
		label: { kind: "class", column: "y", classes: [0, 1] },
		features: { count: 3, bounds: [0, 9], scale: "unit" },
	});
	const schema = effectiveSchema(
		from,
		{ where: '"column 2" > 2', features: ["column 3", "column 1"] },
		"model",
	);
	const expected = { codes: [3, 1, 6, 4], outsideCohort: 1 };
	const text = "a,y,b,c\n1,0,2,3\n4,1,5,6\n";
	expect(await read(text, schema)).toEqual(expected);
	expect(await read("1,1.5,3\n4,5,6\n", schema)).toEqual(expected);
	const source = await (await tableOpener(fileWith(text), folder, schema, {}))();
	const [chunk] = await Array.fromAsync(source.chunks());
	await source.close();
	expect(chunk!.columns.map((column) => [...column])).toEqual([[6], [4]]);
});

test("rows outside the cohort are counted only if every row can be tested", () => {
	const row = { age: 60, sex: "F", weight_kg: 80, height_m: 2 };
	const wards = ["icu", "surgery", "unlisted", null].map((ward) => ({ ...row, ward }));
	expect(outsideCohort(wards, BMI_JOB)).toBe(3);
	expect(outsideCohort([...wards, row], BMI_JOB)).toBeUndefined();
	expect(outsideCohort(wards, WIDE_JOB)).toBeUndefined();
	const older = derived({ where: "age > 50", features: ["age"] });
	expect(outsideCohort([[50], [51]], older)).toBe(1);
});

test("rows that training would reject, and lists with two readings, are refused", () => {
	const aged = derived({ derive: { old: { expression: "age > 65" } }, features: ["old"] });
	expect([...codesOf([{ age: 70, old: false }], aged)]).toEqual([1]);
	expect(() => codesOf([{ age: null }], aged)).toThrow(/"age"\) is missing/);
	expect(() => codesOf([[1]], aged)).toThrow(/Send an object with the keys "age"/);
	expect(() => codesOf([["F", 60]], derived({ features: ["sex", "age"] }))).toThrow(/Send an object/);
	expect(() => codesOf([[60, "F", 25]], BMI_JOB)).toThrow(
		/requires 4: "age", "sex", "weight_kg", "height_m"/,
	);
});

test("the commands print inputs, features and the cohort's count", { tags: "slow" }, async () => {
	const text = "age,sex,weight_kg,height_m,ward\n40,X,80,2,icu\n";
	const predicted = await printed((request) => printPredictions(request, { personal: false }), text);
	expect(JSON.parse(predicted.text)).toEqual({
		outputs: [[1]],
		rows: [{ row: 1 }],
		outsideCohort: 1,
		inputGaps: [{ column: "sex", unknown: 1, unreadable: 0, missing: 0 }],
	});
	const gaps = expect.stringContaining('("sex": 1 unknown)');
	expect(predicted.notes).toEqual([expect.stringContaining("Rows outside this cohort: 1 of 1"), gaps]);
	const common = { age: "40", sex: "(unlisted)" };
	const inputs = await printed(printInputs, text);
	expect(JSON.parse(inputs.text)).toEqual({ ...common, weight_kg: "80", height_m: "2" });
	const features = await printed((request) => printInputs(request, true), '[[40, "X", 80, 2]]');
	expect(JSON.parse(features.text)).toEqual({ ...common, bmi: "20" });
	expect(features.notes).toEqual([expect.stringContaining("needs readable columns age, ward"), gaps]);
});

test("an export names its cohort, and warns if its format cannot compute the features", async () => {
	const cohort = expect.stringContaining("rows where age > 50");
	expect(await exportWarnings(node, "job", "onnx", [])).toEqual([cohort]);
	for (const format of ["xgboost", "tfjs", "safetensors"] as const)
		expect(await exportWarnings(node, "job", format, [])).toEqual([
			cohort,
			expect.stringContaining("--derived"),
		]);
});

test("a prediction warns if its job did not complete", async () => {
	unfinishedWarning = "The job is aborted, so this is its model after 3 of 20 rounds.";
	onTestFinished(() => {
		unfinishedWarning = undefined;
	});
	const { notes } = await printed(
		(request) => printPredictions(request, { personal: false }),
		'[[40, "X", 80, 2]]',
	);
	expect(notes).toContain(`warning: ${unfinishedWarning}`);
});
