import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DuckDBInstance } from "@duckdb/node-api";
import { afterAll, describe, expect, it } from "vitest";
import { parse } from "yaml";
import { createOutput } from "#node/cli/common/output.ts";
import { namedSchema } from "#node/cli/data/addDataset.ts";
import { describeFile } from "#node/cli/data/describeFile.ts";
import { isRepeatedId } from "#node/data/describing/repeatedIds.ts";
import { comparePersons, PersonSketchBuilder } from "#node/data/overlap/personSketch.ts";
import { openLocation } from "#node/data/sources/openLocation.ts";
import { unlabelled } from "#src/data/columnOrder.ts";
import { personHashes } from "#src/data/persons/personIds.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import { recordsIn, SETTINGS, surveyed, unread } from "../reading.ts";

const WRITTEN = {
	name: "visits",
	person: "id",
	label: { kind: "class", column: "ill", classes: ["0", "1"] },
	features: { scale: "unit", columns: { age: { kind: "number", bounds: [0, 100] } } },
};
const schemaWith = (more: object = {}) => datasetSchemaShape.parse({ ...WRITTEN, ...more });
const hashes = (ids: readonly string[]) => personHashes(ids, { source: "", name: "", type: "text" }, 0);

const folder = mkdtempSync(join(tmpdir(), "althing-ids-"));
afterAll(() => rmSync(folder, { recursive: true }));

function file(name: string, ...lines: string[]): string {
	writeFileSync(join(folder, name), lines.join("\n"));
	return join(folder, name);
}

async function parquet(type: string, ids: readonly string[]): Promise<string> {
	const path = join(folder, `${type}.parquet`);
	const instance = await DuckDBInstance.create();
	const rows = `SELECT CAST(unnest(['${ids.join("','")}']) AS ${type}) AS id, 40 AS age, 1 AS ill`;
	await (await instance.connect()).run(`COPY (${rows}) TO '${path}'`);
	instance.closeSync();
	return path;
}

async function personsIn(path: string, schema: DatasetSchema = schemaWith()): Promise<Uint32Array> {
	const source = await openLocation(unread(path), schema, SETTINGS);
	const chunks = await Array.fromAsync(source.chunks()).finally(() => source.close());
	return Uint32Array.from(chunks.flatMap(({ persons }) => [...persons!]));
}

describe("the person column", () => {
	it("has the same ids in every format", { tags: "slow" }, async () => {
		const long = ["9007199254740992", "9007199254740993", "17"];
		const json = file("ids.jsonl", ...long.map((id) => `{"id": ${id}, "age": 40, "ill": 1}`));
		const csv = file("ids.csv", "ID,age,ill", ...long.map((id) => `${id},40,1`));
		for (const path of [csv, json, await parquet("BIGINT", long), await parquet("DECIMAL(24,3)", long)])
			expect(await personsIn(path)).toEqual(hashes(long));
		expect(await personsIn(await parquet("DOUBLE", ["17", "100000"]))).toEqual(hashes(["17", "100000"]));
		await expect(personsIn(await parquet("DOUBLE", long))).rejects.toThrow(/lost digits/);
	});

	it.each([
		["as the key", { key: "id" }, "id,age,ill"],
		["in the key", { key: ["id", "day"] }, "id,age,ill,day"],
		["under ignore", { ignore: ["id"] }, "ID,age,ill"],
		["beside counted features", { features: { count: 1, bounds: [0, 100], scale: "unit" } }, "id,age,ill"],
		["without a header", { columnOrder: ["id", "age", "ill"] }, undefined],
	])("is read %s", async (_, more, header) => {
		const rows = ["7,40,1", "8,50,0"].map((row) => (header?.endsWith("day") ? `${row},1` : row));
		const path = file("placed.csv", ...(header ? [header] : []), ...rows);
		expect(await personsIn(path, schemaWith(more))).toEqual(hashes(["7", "8"]));
	});

	it("is never a feature or the label", () => {
		for (const person of ["age", "ill"]) expect(() => schemaWith({ person })).toThrow(/cannot be a feature/);
	});

	it("is required in every row at registration, and optional for prediction", async () => {
		const gap = unread(file("gap.csv", "id,age,ill", "7,40,1", "NA,50,0"));
		await expect(surveyed(gap, schemaWith(), undefined, "person")).rejects.toMatchObject({
			code: "data.missing_person",
			facts: { record: 2 },
		});
		const absent = unread(file("absent.csv", "age,ill", "40,1", "50,0"));
		await expect(surveyed(absent, schemaWith(), undefined, "person")).rejects.toThrow(/"id" is missing/);
		for (const rows of [gap, absent]) expect((await recordsIn(rows, unlabelled(schemaWith()))).rows).toBe(2);
	});
});

describe("sketches of ids", () => {
	it("estimates the overlap of tables that are larger than the sample", () => {
		const sketch = (first: number, rows: number) => {
			const builder = new PersonSketchBuilder(new Uint8Array(32), 256);
			builder.add({ rows, persons: hashes(Array.from({ length: rows }, (_, i) => `${first + i}`)) });
			return builder.finish();
		};
		const all = sketch(0, 2000);
		expect(all.digests).toHaveLength(256);
		const others = [sketch(500, 200), sketch(1200, 2000), sketch(1900, 2000), sketch(2000, 10)];
		expect(others.map((other) => comparePersons(all, other))).toEqual(["many", "many", "some", "unknown"]);
		expect([255, 256].map((first) => comparePersons(sketch(0, 256), sketch(first, 256)))).toEqual([
			"some",
			"none",
		]);
	});
});

describe("repeated identifiers", () => {
	const cells = (distinct: number, rows: number, text: (i: number) => string = String) =>
		new Map(Array.from({ length: distinct }, (_, i) => [text(i), rows]));

	it.each([
		"patient_id",
		"PatientID",
		"Patientennummer",
		"patient_nbr",
		"USUBJID",
		"mrn",
		"Customer No.",
		"id",
		"account_id",
	])("include %s", (name) => {
		expect(isRepeatedId(name, cells(50, 3))).toBe(true);
		expect(isRepeatedId(name, cells(50, 1).set("NA", 9))).toBe(false);
	});

	it("may be spelled with a point", () => {
		for (const spell of [(i: number) => `101.${100 + i}`, (i: number) => `0.${731_905 + i}`])
			expect(isRepeatedId("subject", cells(50, 3, spell).set("0.5", 1))).toBe(true);
	});

	it("are recognized by their values under any name", () => {
		expect(
			isRepeatedId(
				"V1",
				cells(50, 3, (i) => `P-${10_000 + i}`),
			),
		).toBe(true);
		expect(
			isRepeatedId(
				"contact",
				cells(50, 3, (i) => `user${i}@example.org`),
			),
		).toBe(true);
	});

	it.each([
		["age", cells(80, 20)],
		["patient_age", cells(80, 20)],
		["lipid", cells(80, 20)],
		["ward_id", cells(80, 20)],
		["visit_no", cells(80, 20)],
		["arm_id", cells(12, 20)],
		["customer", cells(3, 20, (i) => ["new", "returning", "lapsed"][i]!)],
		["reason", cells(80, 20, (i) => `E${1100 + i}`)],
		["born", cells(80, 3, (i) => `${1920 + i}-01-01`)],
		["id", cells(500, 1).set("0", 2)],
		["email", cells(230, 3, (i) => String(i / 100))],
	])("exclude %s", (name, counts) => expect(isRepeatedId(name, counts)).toBe(false));
});

describe("--person", () => {
	it("makes `data describe` declare the column, which a clear name does too", async () => {
		const rows = Array.from({ length: 40 }, (_, i) => `${i % 10},${20 + i},${i % 2}`);
		const path = file("described.csv", "patient_id,age,ill", ...rows);
		const notes: string[] = [];
		const out = { ...createOutput(true, process), note: (text: string) => void notes.push(text) };
		const drafted = async (options: { person?: string }) =>
			parse((await describeFile(path, options, out)).text);
		const declared = await drafted({ person: "patient_id" });
		expect([declared.person, declared.ignore, Object.keys(declared.features.columns), notes]).toEqual([
			"patient_id",
			undefined,
			["age", "ill"],
			[expect.stringContaining("The draft has no label")],
		]);
		expect(await drafted({})).toEqual(declared);
		await expect(drafted({ person: "pid" })).rejects.toMatchObject({ code: "usage.no_such_column" });
	});

	it("gives `data add` the schema that declares the column", async () => {
		const { person, ...unnamed } = WRITTEN;
		const path = file("schema.json", JSON.stringify({ ...unnamed, ignore: [person] }));
		expect(datasetSchemaShape.parse(await namedSchema(path, person))).toEqual(schemaWith());
		await expect(namedSchema(file("named.json", JSON.stringify(WRITTEN)), "pid")).rejects.toThrow(
			/already has `person: id`/,
		);
		await expect(namedSchema("spambase", person)).rejects.toThrow(/needs a schema file/);
	});
});
