/** An exported graph and the Python package read each cell as the node does, or fail loudly. */
import { readFileSync } from "node:fs";
import { InferenceSession, Tensor } from "onnxruntime-node";
import { describe, expect, test } from "vitest";
import { codeOf } from "#src/data/features/cellCodes.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { FeatureEncoder } from "#src/data/features/featureEncoder.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { exportOnnx, importOnnx } from "#src/learning/formats/onnx/onnx.ts";
import { linearRegression } from "#src/learning/model.ts";
import { HAS_RUNTIMES, python } from "#test/node/models/trees/python.ts";

const CATEGORIES = [
	...["1", "4", "1000", "01", "0.5", "0", "-2", "250.1", "250.10", "7.0", "2,5", "12.345", "12345"],
	...["F", "f", "Surgery", "Straße", "Maßstab", "ılık", "Ärzte", "외과", "a.b", "(x|y)*", "N/A", "new york"],
];
const NEARBY = [
	"",
	"NA",
	"?",
	"none",
	"2",
	"1,000",
	"1.000",
	"4,000",
	"12,345",
	".5",
	",0",
	"-0",
	"aXb",
	"x",
	"-99",
];

/** Each text as programs and people also write it. */
function spellings(texts: readonly string[]): string[] {
	return [...texts, ...NEARBY].flatMap((text) => [
		...[text, text.toUpperCase(), text.toLowerCase(), text.normalize("NFD"), ` ${text}\u00a0`],
		...[`${text}.0`, `${text},00`, `${text}0`, `0${text}`, text.replace(".", ",")],
	]);
}

const DATES = [
	"1980-04-03",
	" 2000-2-29",
	"1999-12-31T23:00:00Z",
	"2020-01-01 08:00",
	"1900-01-01",
	"Unknown",
	"NA",
	"",
];
const DATE = { kind: "date", bounds: ["1950-01-01", "2030-12-31"], missing: "1970-01-01" };
const MANY = Array.from({ length: 3000 }, (_, i) => `diagnosis ${i}`);
const TEXT_CASES: [string, object, string[]][] = [
	["categories", { kind: "category", values: CATEGORIES, missingValues: [-99, 4] }, spellings(CATEGORIES)],
	[
		"thousands of categories",
		{ kind: "category", values: MANY },
		spellings([MANY[0]!, MANY[1500]!, MANY[2999]!]),
	],
	[
		"yes and no",
		{ kind: "yes-no", missing: "no", missingValues: [9] },
		spellings(["Yes", "t", "0", "1", "9"]),
	],
	["required yes and no", { kind: "yes-no", yes: ["ja", "2"], no: ["None"] }, spellings(["Ja", "yes"])],
	["lenient yes and no", { kind: "yes-no", missing: "no", unreadable: "missing" }, spellings(["y", "maybe"])],
	[
		"codes that look like categories",
		{ kind: "category", values: ["Na", "K", "4", "7.0", "Other"], missingValues: ["NA", "k", "4.0", "7"] },
		[...spellings(["Na", "K", "4", "7", "Other"]), "nA"],
	],
	[
		"codes that look like yes and no",
		{ kind: "yes-no", missing: "no", missingValues: ["NO", "0.0", "T"] },
		spellings(["No", "0", "t", "yes"]),
	],
	["words that differ in case", { kind: "yes-no", yes: ["NIL"], no: ["Nil"], missing: "no" }, ["nIL", "NIL"]],
	["dates", { ...DATE, missingValues: ["1900-01-01", "unknown"] }, DATES],
];

/** A regression on one column, in which every input has its own weight. */
function modelOf(column: object) {
	const label = { kind: "number", column: "y", bounds: [0, 1] };
	const schema = datasetSchemaShape.parse({
		name: "a",
		label,
		features: { scale: "unit", columns: { x: column } },
	});
	const encoder = new FeatureEncoder(schema.features);
	const parameters = Float32Array.from({ length: encoder.width + 1 }, (_, i) =>
		i < encoder.width ? i + 1 : 0,
	);
	const read = codeOf(columnsOf(schema.features)[0]!);
	const file = exportOnnx({ model: linearRegression(encoder.width), parameters }, schema);
	return {
		column: columnsOf(schema.features)[0]!,
		read,
		byNode(cell: string): number {
			const inputs = new Float32Array(encoder.width);
			return encoder.write(0, read(cell), inputs)
				? inputs.reduce((sum, x, i) => sum + x * (i + 1), 0)
				: Number.NaN;
		},
		async byGraph(x: Tensor): Promise<number[]> {
			const session = await InferenceSession.create(file, { intraOpNumThreads: 1, logSeverityLevel: 4 });
			const { y } = await session.run({ x }).finally(() => session.release());
			return [...(y!.data as Float32Array)];
		},
	};
}

const texts = (cells: string[]) => new Tensor("string", cells, [cells.length, 1]);
const rounded = (cells: readonly string[], answers: readonly number[]) =>
	cells.map((cell, i) => `${cell}: ${answers[i]!.toFixed(4)}`);

describe("an ONNX graph", () => {
	test.each(TEXT_CASES)("reads %s as the node does", async (_, column, cells) => {
		const { byGraph, byNode } = modelOf(column);
		expect(rounded(cells, await byGraph(texts(cells)))).toEqual(rounded(cells, cells.map(byNode)));
	});

	test.each(["03-04-1980", "03.04.1980", "19800403", "1900-02-29", "1980-04-31"])(
		"stops at the date %s",
		async (date) => {
			await expect(modelOf(DATE).byGraph(texts(["1980-04-03", date]))).rejects.toThrow(
				/Column x has a date.*model inputs/,
			);
		},
	);

	test("knows the missing-value codes of numbers", async () => {
		const column = {
			kind: "number",
			bounds: [0, 300],
			missing: 100,
			missingValues: [0, -99],
			unreadable: "missing",
		};
		const { byGraph, byNode } = modelOf(column);
		const cells = ["0", "-99", "-98", "120", "NaN", "Infinity"];
		const answers = await byGraph(new Tensor("float32", Float32Array.from(cells, Number), [6, 1]));
		expect(rounded(cells, answers)).toEqual(rounded(cells, cells.map(byNode)));
	});

	test("takes timestamps as float64, and refuses float32", async () => {
		const column = { kind: "number", bounds: [1.7e9, 1.7e9 + 600], missing: 1.7e9 + 30, missingValues: [0] };
		const { byGraph, byNode } = modelOf(column);
		const cells = ["1700000001", "1700000333.5", "1800000000", "0"];
		const answers = await byGraph(new Tensor("float64", Float64Array.from(cells, Number), [4, 1]));
		expect(rounded(cells, answers)).toEqual(rounded(cells, cells.map(byNode)));
		await expect(byGraph(new Tensor("float32", Float32Array.of(1.7e9), [1, 1]))).rejects.toThrow(/data type/);
	});

	test("of an earlier release, which looked up exact spellings, is imported", () => {
		const { parameters } = importOnnx(readFileSync(new URL("../exactSpellings.onnx", import.meta.url)));
		expect([...parameters]).toEqual([1, 2, 3, 4, 5]);
	});
});

test.skipIf(!HAS_RUNTIMES)(
	"the Python package reads cells as the node does, or not at all",
	{ tags: "python" },
	async () => {
		const numbers = {
			kind: "number",
			bounds: [0, 9],
			missing: 1,
			missingValues: [-99],
			unreadable: "missing",
		};
		const cases = [
			...TEXT_CASES.toSpliced(1, 1),
			["", numbers, ["1.5", "2e1", "-99.0", "?", "<0.5", "1_000"]] as const,
		].map(([, column, cells]) => ({ ...modelOf(column), cells }));
		const refused = [
			{ ...modelOf(numbers), cells: ["1,5", "1 200", "1,200.5", "-99,000"] },
			{ ...modelOf({ ...DATE, unreadable: "missing" }), cells: ["03/04/1980", "03apr1980"] },
		];
		const script = `import json, sys
from althing_node.cells import cell_reader
print(json.dumps([[str(cell_reader(one["column"])(cell)) for cell in one["cells"]] for one in json.loads(sys.argv[1])]))`;
		const printed: string[][] = JSON.parse(
			await python(["-c", script, JSON.stringify([...cases, ...refused])]),
		);
		const codes = printed.map((row) =>
			row.map((code) => (code === "None" ? Number.POSITIVE_INFINITY : Number(code))),
		);
		for (const [i, { cells, read, column }] of cases.entries()) {
			const expected = cells
				.map(read)
				.map((code) => (column.kind === "category" && code < 0 ? Number.NaN : code));
			expect(rounded(cells, codes[i]!)).toEqual(rounded(cells, expected));
		}
		expect(new Set(printed.slice(cases.length).flat())).toEqual(new Set(["None"]));
	},
);
