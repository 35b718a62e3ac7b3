/** Registering, extending, evaluating and predicting give a file the same checks. */
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { validate } from "#node/analysis/evaluation/validation.ts";
import type { CallContext } from "#node/api/call.ts";
import { withRows } from "#node/cli/models/rowsFile.ts";
import type { RowsOptions } from "#node/models/predictionFiles/tableFile.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import { parameterCount } from "#src/learning/model.ts";
import { modelOf } from "#src/techniques/training/plan/plan.ts";
import { digitsJob } from "#test/src/techniques/training/federation.ts";
import { Site } from "../data/deliveries/site.ts";

const site = new Site();
beforeAll(() => site.start());
afterAll(() => site.end());

const lenient = (low: number, high: number) => ({
	kind: "number",
	bounds: [low, high],
	missing: low,
	unreadable: "missing",
});
const STAYS = {
	name: "stays",
	label: { kind: "none" },
	features: {
		scale: "unit",
		columns: {
			height: lenient(140, 200),
			weight: lenient(40, 130),
			cost: lenient(0, 9000),
			state: { kind: "category", values: ["well", "relapse"] },
		},
	},
	ignore: ["id"],
};
const SCHEMA = datasetSchemaShape.parse(STAYS);

let state = 1;
function draw(low: number, high: number): number {
	state = (state * 48_271) % 2_147_483_647;
	return low + (state % (high - low));
}
type Row = (string | number)[];
const drawStays = (count = 200): Row[] =>
	Array.from({ length: count }, () => [
		`P${state}`,
		draw(150, 195),
		draw(50, 110),
		draw(500, 8000),
		draw(0, 3) === 0 ? "relapse" : "well",
	]);
const sum = (rows: Row[], at: number) => rows.reduce((total, row) => total + Number(row[at]), 0);

let files = 0;
function write(rows: readonly Row[], header = "id,height,weight,cost,state"): Promise<string> {
	return site.write(`${files++}.csv`, `${[header, ...rows].join("\n")}\n`);
}

function buildJob(data: object, model: object = { kind: "linear_regression" }) {
	const { data: _, model: _model, ...job } = digitsJob({});
	const written = { ...job, data: { set: "stays", features: ["height", "weight"], ...data }, model };
	return resolveSpecification(asProposed(checkAnyJob(written)), SCHEMA) as ReturnType<typeof digitsJob>;
}

function evaluate(path: string, asked: object = {}, spec = buildJob({ label: "cost" })) {
	const portable = async () => ({
		spec,
		parameters: new Float32Array(parameterCount(modelOf(spec))).fill(0.1),
	});
	const findKept = async () => ({ record: { id: "m-r1", createdAt: "2999" }, spec, model: { portable } });
	const parts = { audit: site.store.audit, datasets: site.datasets, models: { findKept } as never };
	return validate({ job: "m-r1", path, ...asked }, { caller: { role: "admin" } } as CallContext, parts);
}

function predict(path: string, options: RowsOptions = {}, schema?: DatasetSchema) {
	const warnings: string[] = [];
	const model = schema ?? buildJob({ label: "cost" }).data.description;
	return withRows(path, model, { ...options, warn: (text) => warnings.push(text) }, async ({ names }) => ({
		names: [names.columns, ...(await Array.fromAsync(names.read()))].map(String),
		warnings,
	}));
}

const register = (path: string, more: object) =>
	site.datasets.put({ name: `set-${files++}`, path, description: STAYS, ...more });
const COMMANDS: Record<string, (path: string, accept: boolean) => Promise<unknown>> = {
	registering: (path, accept) => register(path, { accept }),
	"registering for a training": (path, accept) => register(path, { accept: accept || "values" }),
	streaming: (path, accept) => register(path, { accept, stream: true }),
	async extending(path, accept) {
		// The other commands have registered the same notes, so their records overlap.
		const other = new Site();
		await other.start();
		onTestFinished(() => other.end());
		await other.add("stays", { path: await write(drawStays()), description: STAYS });
		return other.extend("stays", { path, accept });
	},
	evaluating: (path, accept) => evaluate(path, { accept }),
	predicting: (path, accept) => predict(path, { accept }),
};

describe.each(Object.entries(COMMANDS))("%s", { tags: "slow" }, (_, run) => {
	it.each<[string, (rows: Row[]) => Row[], RegExp]>([
		["a total", (rows) => [...rows, ["", "", sum(rows, 2), sum(rows, 3), ""]], /totals.*line 202/],
		["a total of one column", (rows) => [...rows, ["Total", "", "", sum(rows, 3), ""]], /totals.*line 202/],
		["rounded means", (rows) => [...rows, ["Average", 170, 80, 4000, "well"]], /totals.*line 202/],
		["a note", (rows) => [...rows, ["Source: registry", "", "", "", ""]], /notes.*line 202/],
		["a row of units", (rows) => [["", "cm", "kg", "EUR", ""], ...rows], /units.*line 2\)/],
	])("stops at %s, until it is accepted", async (_, spoil, message) => {
		const path = await write(spoil(drawStays()));
		await expect(run(path, false)).rejects.toMatchObject({
			code: "data.not_records",
			message: expect.stringMatching(message),
		});
		expect(JSON.stringify(await run(path, true))).toContain("They are read as records");
	});

	it("does not stop at records that have only an ID", async () => {
		const rows = [["P7", "", "NA", "", ""], ...drawStays(), ["P8", "", "", "", ""]];
		expect(JSON.stringify(await run(await write(rows), false))).not.toMatch(/look like/);
	});

	it("stops at a code for missing values, until it is accepted", async () => {
		const path = await write(drawStays().map((row, at) => (at % 50 === 0 ? row.with(2, -99) : row)));
		await expect(run(path, false)).rejects.toMatchObject({
			code: "data.unlikely_values",
			message: expect.stringMatching(/pass --missing-values weight=-99\. .*pass --accept/),
		});
		expect(JSON.stringify(await run(path, true))).toContain("far from its other values");
	});
});

describe.each(["evaluating", "predicting"])("%s", { tags: "slow" }, (command) => {
	const run = COMMANDS[command]!;

	it("stops at heights in meters and weights in pounds, until they are accepted", async () => {
		const rows = drawStays().map((row) => row.with(1, Number(row[1]) / 100).with(2, Number(row[2]) * 2.2));
		const path = await write(rows);
		await expect(run(path, false)).rejects.toMatchObject({
			code: "data.unlikely_values",
			message: expect.stringMatching(
				/200 of 200 in "height" \(140 to 200\), \d+ of 200 in "weight".*--accept/,
			),
		});
		expect(JSON.stringify(await run(path, true))).toContain("far outside");
	});

	it("does not stop at a few extreme values", async () => {
		const rows = drawStays().map((row, at) => (at % 20 === 0 ? row.with(2, 250 + at) : row));
		expect(JSON.stringify(await run(await write(rows), false))).not.toContain("far outside");
	});
});

it("evaluates a mapped file once its single code is declared as advised", { tags: "slow" }, async () => {
	const rows = drawStays().map((row, at) => (at === 7 ? row.with(2, 999) : row));
	const path = await write(rows, "id,height,kg,cost,state");
	const mapping = { weight: { column: "kg" } };
	await expect(evaluate(path, { mapping })).rejects.toThrow("pass --missing-values weight=999.");
	const formats = { weight: { missingValues: ["999"] } };
	expect(await evaluate(path, { mapping, formats })).toMatchObject({ records: 200 });
});

it("predicts a file once its single code is declared as advised", { tags: "slow" }, async () => {
	const path = await write(drawStays().map((row, at) => (at === 7 ? row.with(2, 999) : row)));
	await expect(predict(path)).rejects.toThrow("pass --missing-values weight=999.");
	const stated = { formats: { weight: { missingValues: ["999"] } } };
	expect(JSON.stringify(await predict(path, { stated }))).not.toContain("far from");
});

it("evaluates converted units, and only judges the selected rows", { tags: "slow" }, async () => {
	const inMeters = drawStays().map((row) => row.with(1, Number(row[1]) / 100));
	const mapping = { height: { factor: 100 } };
	expect(await evaluate(await write(inMeters), { mapping })).toMatchObject({ records: 200 });
	const mixed = await write([...inMeters, ...drawStays()]);
	expect(await evaluate(mixed, { where: "height > 100" })).toMatchObject({ records: 200 });
});

it("stops at an unknown value of the column that a label is derived from", { tags: "slow" }, async () => {
	const derive = { ill: { expression: "state = 'relapse'" } };
	const job = buildJob({ label: "ill", derive }, { kind: "logistic_regression" });
	const path = await write(drawStays().map((row, at) => (at === 7 ? row.with(4, "relapsed") : row)));
	await expect(evaluate(path, {}, job)).rejects.toThrow(/"state" is unknown to the model in 1 of the rows/);
	expect(await evaluate(path, { missingValues: ["relapsed"] }, job)).toMatchObject({ records: 199 });
	const mapping = { state: { values: { relapsed: "relapse" } } };
	expect(await evaluate(path, { mapping }, job)).toMatchObject({ records: 200 });
});

describe("a prediction's name", { tags: "slow" }, () => {
	const nameRows = async (name: string, text: string, options?: RowsOptions, schema?: DatasetSchema) =>
		(await predict(await site.write(name, text), options, schema)).names;

	it("has the ID as it is written, and counts the empty rows", async () => {
		const text = 'patient_id,note,height,weight\n007,"a\nb",170,80\n\n,,,\n012,,160,55\n\n';
		expect(await predict(await site.write("blank.csv", text))).toEqual({
			names: ["row,patient_id", "1,007", "4,012"],
			warnings: [
				`These columns are not in the model's schema, and were ignored: "note".`,
				"These rows are empty, and have no prediction: 2, 3.",
			],
		});
	});

	it("has the person under the file's name, or else a first column that the model does not read", async () => {
		const withPerson = datasetSchemaShape.parse({ ...STAYS, person: "who" });
		const text = "height,weight,cost,state,Wer\n170,80,1,well,A\n";
		expect(await nameRows("a.csv", text, { mapping: { who: "Wer" } }, withPerson)).toEqual([
			"row,Wer",
			"1,A",
		]);
		expect(await nameRows("b.csv", "Fall,height,weight\nA,170,80\n")).toEqual(["row,Fall", "1,A"]);
		expect(await nameRows("c.csv", "cost,height,weight\n5,170,80\n")).toEqual(["row", "1"]);
	});

	it.each([
		[
			"objects.json",
			'[{"height":170,"weight":80,"id":5},{"height":null,"weight":60,"id":6}]',
			"row,id 1,5 2,6",
		],
		["lists.json", "[[170, 80], [160, null]]", "row 1 2"],
		["bare.csv", "170,80\n\n160,55\n", "row 1 3"],
	])("is found in %s", async (name, text, names) => {
		const { height, weight } = STAYS.features.columns;
		const schema = datasetSchemaShape.parse({
			...STAYS,
			features: { scale: "unit", columns: { height, weight } },
		});
		expect((await nameRows(name, text, {}, schema)).join(" ")).toBe(names);
	});

	it("has the file in a folder", async () => {
		await site.write("folder/a.csv", "id,height,weight\nA,170,80\n");
		await site.write("folder/b.csv", "id,height,weight\n\nB,160,55\n");
		expect((await predict(site.path("folder"))).names).toEqual(["file,row,id", "a.csv,1,A", "b.csv,2,B"]);
	});
});
