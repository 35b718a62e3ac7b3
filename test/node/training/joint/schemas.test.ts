/** From the members' files to one schema: what is published, what is derived, and what each member is told. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import type { OutlineRequest } from "../../../../node/api/jobs/jointTraining.ts";
import { jobNameFor, openColumnText } from "../../../../node/training/agree/openSchema.ts";
import { TASKS } from "../../../../node/training/agree/tasks.ts";
import { differencesOf, ownTextsOf } from "../../../../node/training/joint/differences.ts";
import { completedMapping, fitWarnings } from "../../../../node/training/joint/fileFit.ts";
import { settledSchema } from "../../../../node/training/measure/settledSchema.ts";
import { bucketName } from "../../../../src/data/features/bucketName.ts";
import { bucketOfText } from "../../../../src/data/features/buckets.ts";
import { codeOf } from "../../../../src/data/features/cellCodes.ts";
import { columnsOf } from "../../../../src/data/features/featureColumns.ts";
import { type DatasetSchema, registeredSchemaShape } from "../../../../src/data/schema.ts";
import { VALUE_STEPS } from "../../../../src/privacy/kernel/cells.ts";
import { columnsAnswer } from "../../../../src/techniques/queries/columnGrids.ts";
import { measuredColumnsOf } from "../../../../src/techniques/queries/followedBy.ts";
import { parseQuerySpec } from "../../../../src/techniques/queries/spec.ts";
import { sumRecords } from "../../../../src/techniques/queries/streamedSums.ts";
import { seededRandomForTests } from "../../../../testnet/simulate/seededRandom.ts";
import { type Habits, patientsCsv } from "./patients.ts";

const folder = await mkdtemp(join(tmpdir(), "althing-"));
afterAll(() => rm(folder, { recursive: true }));

async function outlineOf(text: string, request: Partial<OutlineRequest> = {}) {
	const path = join(folder, "file.csv");
	await writeFile(path, text);
	return TASKS.outline({ path, label: "ill", ...request });
}

const PATIENTS = patientsCsv({ seed: 1 });
const { schema: open, warnings } = await outlineOf(PATIENTS);
const TERMS = { label: "ill", epsilon: 2, delta: 1e-6 };

function cellsOf(text: string) {
	const [header = [], ...rows] = text
		.trim()
		.split("\n")
		.map((line) => line.split(","));
	const counted = (place: number) =>
		new Map([...Map.groupBy(rows, (row) => row[place]!)].map(([cell, same]) => [cell, same.length]));
	return { header, rows, cells: new Map(header.map((name, place) => [name, counted(place)])) };
}

/** Returns each member's exact answer, and the noisy one of all. */
function measured(texts: readonly string[], sigma: number, schema: DatasetSchema = open) {
	const features = columnsOf(schema.features);
	const columns = measuredColumnsOf(schema);
	const query = parseQuerySpec({ kind: "columns", columns, privacy: { epsilon: 1 } });
	const vectors = texts.map(cellsOf).map(({ header, rows }) => {
		const readers = features.map((one) => [header.indexOf(one.name), codeOf(one)] as const);
		const codes = Float64Array.from(rows.flatMap((row) => readers.map(([place, read]) => read(row[place]!))));
		const names = features.map(({ name }) => name);
		const dataset = { features: codes, labels: codes, rows: rows.length, columns: names, labelNames: [] };
		return sumRecords({ dataset, label: schema.label, features }, query).totals.map(
			(sum) => sum / VALUE_STEPS,
		);
	});

	const random = seededRandomForTests(7);
	const noise = () => sigma * Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
	const sum = vectors[0]!.map((_, at) => vectors.reduce((total, one) => total + one[at]!, noise()));
	return {
		own: vectors.map((one) => columnsAnswer(columns, 0, one)),
		pooled: columnsAnswer(columns, sigma, sum),
	};
}

describe("an open schema", () => {
	it("publishes names, kinds and classes, and no identifier, value or bound", () => {
		expect(columnsOf(open.features).map((column) => `${column.name}: ${openColumnText(column)}`)).toEqual([
			"age: number",
			"weight: number",
			"sex: category",
			"ward: category",
			"admitted: date and time",
			"ill: one of sick, well",
		]);
		expect(registeredSchemaShape.parse(open)).toEqual(open);
		expect(warnings.join()).toContain("Left out as identifiers or free text: id.");
	});

	it("is the same for other records of the same kinds", async () => {
		expect((await outlineOf(patientsCsv({ seed: 2, pounds: true, letters: true }))).schema).toEqual(open);
	});

	it("publishes a class only from ten records on, unless it is declared", async () => {
		const withRare = (rows: number) => PATIENTS + "x,50,70.5,male,east,2022-05-01T10:00,rare\n".repeat(rows);
		await expect(outlineOf(withRare(9))).rejects.toThrow(/a value in fewer than 10 records(?!.*rare)/);
		expect(JSON.stringify(await outlineOf(withRare(10)))).toContain('["rare","sick","well"]');
		expect(JSON.stringify(await outlineOf(withRare(9), { categories: ["ill=well,sick"] }))).not.toContain(
			"rare",
		);
	});

	it("counts persons toward those ten, however many records and spellings each has", async () => {
		const visitsOf = (id: number) =>
			["rare", "Rare"].map((ill) => `x${id},50,70.5,male,east,2022-05-01T10:00,${ill}\n`.repeat(6)).join("");
		const withRare = (persons: number) =>
			outlineOf(
				patientsCsv({ seed: 1, rows: 100 }) +
					Array.from({ length: persons }, (_, id) => visitsOf(id)).join(""),
				{ person: "id" },
			);
		await expect(withRare(9)).rejects.toThrow(/a value in fewer than 10 persons(?!.*rare)/);
		expect(JSON.stringify(await withRare(10))).toContain('["rare","sick","well"]');
	});

	it("tells a class Na from a missing label", async () => {
		const withNa = (rows: number) =>
			PATIENTS +
			["Na", "NA"].map((ill) => `x,50,70.5,male,east,2022-05-01T10:00,${ill}\n`.repeat(rows)).join("");
		const label = columnsOf((await outlineOf(withNa(10))).schema.features).at(-1)!;
		expect(["Na", "NA"].map(codeOf(label))).toEqual([0, NaN]);
		await expect(outlineOf(withNa(9))).rejects.toThrow("fewer than 10 records");
	});

	it("names only the chosen columns", async () => {
		const { schema } = await outlineOf(PATIENTS, { features: ["age", "ward"], bounds: ["age=0,110"] });
		expect(columnsOf(schema.features).map(openColumnText)).toEqual([
			"number, 0 to 110",
			"category",
			"one of sick, well",
		]);
		await expect(outlineOf(PATIENTS, { features: ["id"] })).rejects.toMatchObject({
			code: "train.no_features",
		});
		await expect(outlineOf(PATIENTS, { label: "cured" })).rejects.toMatchObject({ code: "train.no_column" });
	});

	it.each([
		["Länge (cm)", "lange-cm"],
		["dead", "predict-dead"],
		["結果", "training"],
	])("names the job for %s %s", (label, name) => expect(jobNameFor(label)).toBe(name));
});

describe("a member's file", () => {
	it("may have more columns, and another case", () => {
		const header = ["ill", "Age", "weight", "sex", "ward", "admitted", "note"];
		expect(completedMapping(open, header)).toEqual({ age: { column: "Age" }, ignore: ["note"] });
		expect(() => completedMapping(open, header.slice(1))).toThrow(/lacks the column "ill".*"note"/);
	});

	it("is warned of for a column of another kind, and refused for another class", () => {
		const warningsOf = (text: string, mapping = {}) => fitWarnings(open, "ill", mapping, cellsOf(text));
		expect(warningsOf(patientsCsv({ seed: 2, hasGaps: true }))).toEqual([]);
		expect(warningsOf(PATIENTS.replace(/,(\d+\.\d),/g, ",$1 kg,")).join()).toMatch(
			/"weight" should hold numbers, but 100%/,
		);
		expect(warningsOf(PATIENTS.replace(",sick", ",sik")).join()).toMatch(/"sik".*leaves those records out/);

		const withNone = PATIENTS.replaceAll(",well", ",none");
		expect(() => warningsOf(withNone)).toThrow('missingValues: ["none"]');
		expect(warningsOf(withNone, { ill: { missingValues: ["none"] } })).toEqual([]);

		const other = PATIENTS.replaceAll(",sick", ",ill");
		expect(() => warningsOf(other)).toThrow('"ill": { values: { "ill": THEIR_VALUE } }');
		expect(warningsOf(other, { ill: { values: { ill: "sick" } } })).toEqual([]);
	});
});

describe("the measured schema", () => {
	const files = [1, 2, 3].map((seed) => patientsCsv({ seed }));
	const bucketsOf = (...texts: string[]) => texts.map((text) => bucketName(bucketOfText(text))).sort();

	// Members with different builds must derive the same schema. If this changes, add a job capability.
	it("is exactly this for a given answer", () => {
		const schema = settledSchema(open, TERMS, measured(files, 20).pooled);
		const lenient = { unreadable: "missing" };
		expect(columnsOf(registeredSchemaShape.parse(schema).features)).toEqual([
			{ name: "age", kind: "number", bounds: [0, 2048], missing: 48, ...lenient },
			{ name: "weight", kind: "number", bounds: [0, 512], missing: 96, ...lenient },
			{ name: "sex", kind: "category", hashed: true, values: bucketsOf("female", "male") },
			{ name: "ward", kind: "category", hashed: true, values: bucketsOf("east", "north", "west") },
			{
				...{ name: "admitted", kind: "timestamp", parts: ["hour", "weekday", "month"], ...lenient },
				...{ bounds: ["2018-01-01", "2028-01-01"], missing: "2022-07-01" },
			},
			{ name: "ill", kind: "category", values: ["sick", "well"] },
		]);
	});

	it.each(["none", "None", "nil", "Na", "-", "--"])("keeps the category %s, and NA missing", async (word) => {
		const edited = files.map((text) => text.replaceAll("east", word).replaceAll("north", "NA"));
		expect((await outlineOf(edited[0]!)).schema).toEqual(open);

		const schema = settledSchema(open, TERMS, measured(edited, 20).pooled);
		const ward = columnsOf(registeredSchemaShape.parse(schema).features)[3]!;
		const values = bucketsOf(word, "west");
		expect(ward).toMatchObject({ values });
		expect([word, "NA", "na", "null"].map(codeOf(ward))).toEqual([
			values.indexOf(bucketsOf(word)[0]!),
			NaN,
			NaN,
			NaN,
		]);
		expect(ownTextsOf(schema, {}, cellsOf(edited[0]!)).get("ward")?.get(bucketOfText(word))).toBe(word);
	});

	it("reads stored columns as before", () => {
		const stored = { name: "ward", kind: "category" } as const;
		expect(codeOf({ ...stored, values: [], codes: true })("none")).toBeNaN();
		expect(codeOf({ ...stored, values: bucketsOf("west"), hashed: true })("none")).toBeNaN();
		expect(
			codeOf({ ...stored, values: bucketsOf("Na"), hashed: true, missingValues: ["NA"] })("Na"),
		).toBeNaN();
	});

	it("keeps codes for a column of many values", () => {
		let row = 0;
		const coded = files.map((text) => text.replace(/,(east|north),/g, () => `,code${row++ % 300},`));
		const [, , , ward] = columnsOf(settledSchema(open, TERMS, measured(coded, 20).pooled).features);
		expect(ward).toMatchObject({ values: bucketsOf("west"), hashed: true, codes: true });
	});

	it("leaves open an amount that hides behind zeros, but not a rare flag", () => {
		const ageOf = (cell: (row: number) => number) => {
			let row = 0;
			const edited = files.map((text) => text.replace(/^(p[\d-]+),\d+/gm, (_, id) => `${id},${cell(row++)}`));
			return columnsOf(settledSchema(open, TERMS, measured(edited, 60).pooled).features)[0];
		};
		expect(ageOf((row) => (row % 6 ? 0 : 2 ** (2 + (row % 23))))).toHaveProperty("spacing");
		expect(ageOf((row) => Number(row % 100 === 0))).not.toHaveProperty("spacing");
	});

	it("leaves open what the noise hides, but not a label", async () => {
		const [age, , sex] = columnsOf(settledSchema(open, TERMS, measured(files, 2000).pooled).features);
		expect([age, sex]).toMatchObject([{ spacing: "logarithmic" }, { values: [], codes: true }]);

		const { schema } = await outlineOf(PATIENTS, { label: "weight" });
		const settled = (sigma: number) =>
			settledSchema(schema, { ...TERMS, label: "weight" }, measured(files, sigma, schema).pooled);
		expect(columnsOf(settled(20).features).at(-1)).not.toHaveProperty("spacing");
		expect(() => settled(2000)).toThrow("--bounds weight=MIN,MAX");
	});
});

describe("the comparison with the other members", () => {
	function warningsFor(third: Partial<Habits>, edit = (text: string) => text, sigma = 20): string[][] {
		const files = [
			patientsCsv({ seed: 1 }),
			patientsCsv({ seed: 2 }),
			edit(patientsCsv({ seed: 3, ...third })),
		];
		const { own, pooled } = measured(files, sigma);
		return own.map((one, at) => differencesOf(one, pooled, "ill", ownTextsOf(open, {}, cellsOf(files[at]!))));
	}

	it.each([5, 20, 100, 1000])("finds nothing in files that agree, with noise %d", (sigma) => {
		expect(warningsFor({ rows: 300 }, undefined, sigma).flat()).toEqual([]);
	});

	it.each<[string, Partial<Habits>, RegExp, ((text: string) => string)?]>([
		["pounds", { pounds: true }, /"weight" is mostly 128 to 256 here.*about 0\.5/],
		[
			"grams",
			{},
			/"weight".*about 0\.001/,
			(text) => text.replace(/,(\d+)\.(\d),/g, (_, kilos, tenths) => `,${kilos}${tenths}00,`),
		],
		["letters", { letters: true }, /"sex".*"[FM]", "[FM]".*probably "(fe)?male"/],
		["one other value", {}, /"ward".*"E"/, (text) => text.replaceAll("east", "E")],
		["other years", {}, /"admitted" is mostly 2012 to 2013/, (text) => text.replaceAll(",202", ",201")],
	])("tells only the member with %s", (_, habits, message, edit) => {
		expect(warningsFor(habits, edit)).toEqual([[], [], [expect.stringMatching(message)]]);
	});
});
