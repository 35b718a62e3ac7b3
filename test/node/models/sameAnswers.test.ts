/** `model predict` and an exported file answer the same for the same file of records, in Python too where it is there. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { withRows } from "#node/cli/models/rowsFile.ts";
import { artifactsOf } from "#node/models/networks/artifacts.ts";
import { featuresOf, predictionsOf } from "#node/models/rows.ts";
import { inputCount } from "#src/data/features/featureEncoder.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { initialParameters, logisticRegression } from "#src/learning/model.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { HAS_RUNTIMES, python } from "./trees/python.ts";

/** The docs' own example is what runs. */
const EXAMPLE = /```python\n(.*?)```/s.exec(readFileSync("docs/how-to/export-models.md", "utf8"))![1]!;

const description = datasetSchemaShape.parse({
	name: "stays",
	label: { kind: "class", column: "readmitted", classes: ["no", "yes"] },
	ignore: ["name"],
	features: {
		scale: "symmetric",
		columns: {
			age: { kind: "number", bounds: [0, 110] },
			weight: { kind: "number", bounds: [0, 250], missing: 75 },
			ward: { kind: "category", values: ["surgery", "medicine"] },
			smoker: { kind: "yes-no", missing: "no" },
			admitted: { kind: "date", bounds: ["2015-01-01", "2030-12-31"] },
		},
	},
});
const RECORDS = [
	"admitted,ward,readmitted,weight,smoker,name,age",
	"2024-02-29,Surgery,yes,81.5,no,Ada,55",
	"2019-12-31,oncology,no,?,NA,Bo,7",
	"2030-01-01,,no,300,1.0,Cy,99.5",
].join("\n");

const model = logisticRegression(inputCount(description));
const parameters = initialParameters(model, new Uint8Array(32).fill(3)).map((_, i) => Math.sin(7 * i));
let folder: string;
beforeAll(() => {
	folder = mkdtempSync(join(tmpdir(), "althing-answers-"));
	writeFileSync(join(folder, "rows.csv"), RECORDS);
});
afterAll(() => rmSync(folder, { recursive: true }));

function readRows(path: string, schema: typeof description) {
	return withRows(path, schema, {}, async ({ blocks }) => (await Array.fromAsync(blocks())).flat());
}

async function answersTo(path: string) {
	const features = featuresOf(await readRows(path, description), description);
	const trainer = await createTrainer({ model });
	const outputs = await trainer.predict(parameters, features);
	await trainer.dispose();
	return predictionsOf(outputs, 3, description);
}

describe("model predict", () => {
	test("takes the registered file, with its label or without, in any order, or JSON", async () => {
		const expected = await answersTo(join(folder, "rows.csv"));
		expect(expected.names).toEqual(["no", "yes"]);
		expect(expected.outputs[0]![0]).not.toBeCloseTo(expected.outputs[1]![0]!, 3);
		const others = {
			"unlabelled.csv": RECORDS.split("\n")
				.map((line) => line.split(",").toSpliced(5, 1).toSpliced(2, 1).reverse().join(","))
				.join("\n"),
			"headless.csv": "55,81.5,surgery,no,2024-02-29\n7,,oncology,,2019-12-31\n99.5,300,,yes,2030-01-01",
			"rows.json": JSON.stringify([
				[55, 81.5, "surgery", false, "2024-02-29"],
				{ ward: "oncology", age: 7, weight: null, smoker: null, admitted: "2019-12-31" },
				[99.5, 300, "", "yes", "2030-01-01"],
			]),
		};
		for (const [name, text] of Object.entries(others)) {
			writeFileSync(join(folder, name), text);
			expect(await answersTo(join(folder, name)), name).toEqual(expected);
		}
	});

	test("ignores a column that the schema does not know, and says so", async () => {
		const path = join(folder, "further.csv");
		writeFileSync(path, RECORDS.replaceAll(/^/gm, "A,7,").replace("A,7", "id,bed"));
		expect(await answersTo(path)).toEqual(await answersTo(join(folder, "rows.csv")));
		const warnings: string[] = [];
		await withRows(path, description, { warn: (text) => warnings.push(text) }, async () => {});
		expect(warnings).toContain(`These columns are not in the model's schema, and were ignored: "bed".`);
	});

	test("takes files larger than what people type", async () => {
		const path = join(folder, "large.csv");
		const record = `${RECORDS.split("\n")[1]}${" ".repeat(400)}\n`;
		writeFileSync(path, `${RECORDS.split("\n")[0]}\n${record.repeat(3000)}`);
		expect(await readRows(path, description)).toHaveLength(3000);
	});

	test.each([
		["age,ward\n1,surgery\n", "data.wrong_columns", /"weight", "smoker", "admitted" are missing/],
		[RECORDS.replace("weight", "weight_kg"), "data.wrong_columns", /"weight_kg" looks like it/],
		[RECORDS.replace("55", "old"), "usage.invalid_file", /Row 1, column 1 \("age"\) is not a finite/],
		[RECORDS.replace(",55", ","), "usage.invalid_file", /Row 1, column 1 \("age"\) is missing/],
		['[{"age": 1}]', "data.wrong_columns", /"weight", .* are missing/],
	])("refuses %j", async (text, code, message) => {
		const path = join(folder, "wrong.csv");
		writeFileSync(path, text);
		await expect(answersTo(path)).rejects.toMatchObject({ code, message: expect.stringMatching(message) });
	});
});

test.skipIf(!HAS_RUNTIMES)(
	"the docs' example and the MLflow loader agree with model predict",
	{ tags: ["slow", "python"] },
	async () => {
		const [file] = artifactsOf({ model, parameters }, "onnx", description, (files) => ({
			job: { name: "stays", id: "ab" },
			federation: { name: "north", members: 3 },
			rounds: { completed: 1, planned: 1 },
			data: { description: "", features: [], label: "" },
			privacy: [],
			backend: "",
			metrics: {},
			limits: [],
			files,
		}));
		writeFileSync(join(folder, "model.onnx"), file!.bytes);
		const script = `${EXAMPLE}
import json, runpy, sys
loaded = runpy.run_path(sys.argv[1])["_load_pyfunc"]("model.onnx")
numpy.testing.assert_raises_regex(ValueError, 'Row 2 has no date value in column "admitted"', loaded.predict, rows.replace("2019-12-31", "31/12/2019"))
print(json.dumps([answers[:, 0].tolist(), loaded.predict(rows)["probability of yes"].tolist()]))`;
		const printed = await python(["-c", script, resolve("configs/mlflow/althing_onnx_v2.py")], folder);
		const { outputs } = await answersTo(join(folder, "rows.csv"));
		const expected = outputs.map(([, yes]) => expect.closeTo(yes!, 6));
		expect(JSON.parse(printed.trim().split("\n").at(-1)!)).toEqual([expected, expected]);
	},
);
