import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { DuckDBInstance } from "@duckdb/node-api";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { StreamedLocation, UnreadFile } from "#node/data/sources/location.ts";
import { openLocation } from "#node/data/sources/openLocation.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { mappingShapeFor } from "#src/data/mapping/check.ts";
import { inSchemaUnit } from "#src/data/mapping/units.ts";
import { personHashes } from "#src/data/persons/personIds.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import { readYaml } from "#src/yaml/read.ts";
import { fixture, NUMBER, refusal, schemaOf, scratch } from "../files/tables.ts";
import { SETTINGS, surveyed, unread } from "../reading.ts";
import { scriptedPostgres } from "../scriptedPostgres.ts";
import { CLINICS, csvOf, FEATURES, LABELS, SCHEMA, WRITTEN } from "./clinics.ts";

const { folder, saved } = scratch();
type Rows = readonly (readonly string[])[];
type Location = UnreadFile | StreamedLocation;

const parsed = (text: string, schema = SCHEMA) =>
	readYaml(text, mappingShapeFor(schema), { file: "m.yaml", code: "data.bad_mapping" }).data;

/** Reads a pass. A lazy one decodes each row twice. */
async function codesIn(location: Location, schema: DatasetSchema, lazy = false) {
	const source = await openLocation(location, schema, SETTINGS);
	const read = {
		features: [] as number[],
		labels: [] as number[],
		keys: [] as string[],
		persons: [] as number[],
	};
	try {
		for await (const chunk of source.chunks(undefined, { lazy })) {
			for (let row = 0; row < chunk.rows; row++) {
				chunk.decode?.(row);
				chunk.decode?.(row);
				read.features.push(...chunk.columns.map((codes) => codes[row]!));
				read.labels.push(chunk.labels[row]!);
			}
			read.keys.push(...(chunk.keys ?? []));
			read.persons.push(...(chunk.persons ?? []));
		}
		return { ...read, columns: source.columns };
	} finally {
		await source.close();
	}
}

const mappedFile = (text: string, mapping: string, schema = SCHEMA): UnreadFile => ({
	...unread(saved(text)),
	mapping: parsed(mapping, schema),
});

async function expectVisits(given: Location): Promise<void> {
	const { location, summary } = await surveyed(given, SCHEMA, undefined, "person");
	expect(summary.columns.find(({ name }) => name === "sex")).toMatchObject({ outside: 1 });
	for (const lazy of [false, true])
		expect(await codesIn(location, SCHEMA, lazy)).toEqual({
			columns: Object.keys(WRITTEN.features.columns),
			features: FEATURES,
			labels: LABELS,
			keys: ["a", "b", "c", "d"],
			persons: [...personHashes(["7", "7", "8", "9"], { source: "", name: "", type: "text" }, 0)],
		});
}

const FORMATS: Record<string, (rows: Rows) => string | Promise<string>> = {
	"CSV below a title": (rows) => saved(`Export\n\n${csvOf(rows)}`),
	JSON: ([header, ...rows]) =>
		saved(
			rows
				.map((row) => JSON.stringify(Object.fromEntries(row.map((cell, i) => [header![i], cell]))))
				.join("\n"),
		),
	async Parquet(rows) {
		const csv = saved(csvOf(rows));
		const instance = await DuckDBInstance.create();
		const typed = `read_csv('${csv}', delim = ';', auto_type_candidates = ['BIGINT', 'DOUBLE', 'VARCHAR'])`;
		await (await instance.connect()).run(`COPY (FROM ${typed}) TO '${csv}.parquet'`);
		instance.closeSync();
		return `${csv}.parquet`;
	},
};

describe.each(Object.entries(CLINICS))("the %s file has the shared codes", (_, { rows, mapping: text }) => {
	const mapping = text === undefined ? undefined : parsed(text);

	it.each(Object.keys(FORMATS))("as %s", { tags: "slow" }, async (format) => {
		await expectVisits({ ...unread(await FORMATS[format]!(rows)), mapping });
	});

	it("in Postgres", async () => {
		const columns = rows[0]!.map((name) => [name, "text"] as const);
		const server = await scriptedPostgres({ password: "p", table: { columns, rows: rows.slice(1) } });
		const credentialsFile = join(folder, "reader.yaml");
		writeFileSync(credentialsFile, "user: reader\npassword: p\n", { mode: 0o600 });
		const table = { host: "127.0.0.1", port: server.port, database: "d", schema: "public", table: "t" };
		await expectVisits({ kind: "postgres", ...table, credentialsFile, mapping }).finally(() =>
			server.close(),
		);
	});
});

it("finds a workbook's sheet and header by the file's names", { tags: "slow" }, async () => {
	const schema = schemaOf({ months: NUMBER, south: { kind: "category", values: ["north", "south"] } });
	const text =
		"months: {column: age, factor: 12}\nsouth: {column: ward, values: {Süd: south}}\nignore: [dose, smokes, born]";
	const plain = await codesIn({ ...unread(fixture("visits.xlsx")), mapping: parsed(text, schema) }, schema);
	expect(plain.features).toEqual([648, 1, 732, -1, 564, -1, 840, 1]);
	const among = await codesIn(
		{ ...unread(fixture("with-codebook.xlsx")), mapping: parsed(text, schema) },
		schema,
	);
	expect(among.features).toEqual(plain.features);
});

it("selects a cohort and derives columns from the converted values", async () => {
	const { rows, mapping } = CLINICS.german;
	const keys = {
		where: "sex = 'F' and height >= 115",
		derive: [{ name: "warm", expression: "fever >= 37" }],
		features: ["height", "warm"],
	};
	const read = await codesIn(mappedFile(csvOf(rows), mapping), effectiveSchema(SCHEMA, keys, "statistics"));
	expect(read).toMatchObject({ features: [115, 1, 181, 0], keys: ["a", "c"] });
});

describe("a cell", () => {
	const cellsAs = async (column: object, entry: string, cells: readonly string[]) => {
		const schema = schemaOf({ x: column }, { ignore: ["n"] });
		const text = ["x,n", ...cells.map((cell) => `${cell},1`)].join("\n");
		return (await codesIn(mappedFile(text, `x: ${entry}`, schema), schema)).features;
	};
	const { NaN: MISSING, POSITIVE_INFINITY: INVALID } = Number;

	it.each([
		[
			"is missing by the schema's code, unless it converts to a valid value",
			{ kind: "number", bounds: [0, 90], missing: 0, missingValues: [99, -1, "unknown"] },
			"{factor: 0.5}",
			["99", "198", "-1", "unknown"],
			[49.5, MISSING, MISSING, MISSING],
		],
		["is invalid beyond float32", NUMBER, "{factor: -1e30}", ["1e10", "x", "0"], [INVALID, INVALID, 0]],
		[
			"keeps the schema's other words",
			{ kind: "yes-no" },
			"{values: {j: yes}, missingValues: 0}",
			["j", "true", "no", "0", "2"],
			[1, 1, 0, MISSING, INVALID],
		],
		[
			"loses the schema's words if one is reversed",
			{ kind: "yes-no" },
			"{values: {1: no, 2: yes}}",
			["1", "2", "0", "true"],
			[0, 1, INVALID, INVALID],
		],
		[
			"follows the mapping before the schema's values and missing codes",
			{ kind: "category", values: ["a", "A", "b", "01"], missingValues: [9, 8] },
			"{values: {a: b, 9: 01, constructor: a}}",
			["a", "A", "9.0", "8", "constructor", "toString"],
			[2, 1, 3, MISSING, 0, -1],
		],
	])("%s", async (_, column, entry, cells, codes) => {
		expect(await cellsAs(column, entry, cells)).toEqual(codes);
	});

	it("equals the exact decimal after a conversion", async () => {
		const integer = fc.integer({ min: -999_999, max: 999_999 });
		const property = fc.property(integer, integer, integer, (value, factor, offset) => {
			const converted = inSchemaUnit(value / 100, { factor: factor / 1000, offset: offset / 100 });
			expect(converted).toBe(Number(`${BigInt(value) * BigInt(factor) + BigInt(offset) * 1000n}e-5`));
		});
		await fc.assert(property, { seed: 30, numRuns: 2000 });
	});
});

it.each([
	[{ kind: "number", bounds: [0, 100] }, "{column: Y, factor: 2, offset: 1}", [3, 5, 19]],
	[
		{ kind: "class", classes: ["1", "2"], otherwise: "1" },
		"{column: Y, values: {1: 2}, missingValues: 2}",
		[1, Number.NaN, 0],
	],
])("converts the label %j", async (label, entry, labels) => {
	const schema = schemaOf({ x: NUMBER }, { label: { ...label, column: "y" } });
	expect((await codesIn(mappedFile("x,Y\n0,1\n0,2\n0,9", `y: ${entry}`, schema), schema)).labels).toEqual(
		labels,
	);
});

it("reads a file without a header in the schema's order, or by position", async () => {
	const schema = schemaOf({ a: NUMBER, b: NUMBER }, { columnOrder: ["a", "b"] });
	const read = async (mapping: string) =>
		(await codesIn(mappedFile("5,7\n6,8", mapping, schema), schema)).features;
	expect(await read("a: {column: A1, factor: 2}")).toEqual([10, 7, 12, 8]);
	expect(await read("a: V2\nb: V1")).toEqual([7, 5, 8, 6]);
});

it.each([
	[{ a: NUMBER, b: NUMBER }, { columnOrder: ["a", "b"] }, "a: V2"],
	[{ a: NUMBER, b: NUMBER }, { columnOrder: ["a", "b"] }, "a: b\nb: a"],
	[{ V2: NUMBER, V1: NUMBER }, {}, "V2: Alter"],
])(
	"refuses a mapping that leaves the order of a headerless file open: %#",
	async (columns, more, mapping) => {
		const schema = schemaOf(columns, more);
		await expect(codesIn(mappedFile("5,7\n6,8", mapping, schema), schema)).rejects.toMatchObject(
			refusal("data.no_header", /V1, V2/),
		);
	},
);

it("names the file's column if the file lacks it", async () => {
	const { rows, mapping } = CLINICS.german;
	await expect(
		codesIn(mappedFile(csvOf(rows), mapping.replace("Datum", "Tag")), SCHEMA),
	).rejects.toMatchObject(
		refusal("data.wrong_columns", /"Tag" is missing; "Datum" is not in.*check the mapping/),
	);
});

describe("a mapping file", () => {
	it.each([
		["heigth: H", /2:\d+: heigth: is not a column of schema "visits".*height/],
		["sex: {values: {F: w}}", /2:\d+: sex.values.F: "w" is not among the schema's values: F, M/],
		["smoker: {values: {j: ja}}", /"ja" is not among the schema's values: yes, no/],
		["ill: {values: {1: maybe}}", /"maybe" is not among/],
		["height: fever", /2:\d+: height: the file's column "fever" would be read as both/],
		["height: Tag", /column "Tag" would be read as both/],
		["height: {factor: 0}", /2:\d+: height.factor: must not be 0/],
		["height: {factor: .inf}", /2:\d+: height/],
		["height: {faktor: 2}", /2:\d+: .*faktor/],
		["height: [a, b]", /must be one column/],
		["sex: {factor: 2}", /sex.factor: does not apply to a category column/],
		["patient: {values: {1: 2}}", /does not apply to a key, person or ignored column/],
		["sex: {values: {9: F}, missingValues: 9}", /also listed under `missingValues`/],
		['sex: {values: {"": F}}', /empty cell/],
		['sex: {values: {w: F, " w": M}}', /listed twice/],
		["ignore: [Tag]", /is read as "seen", so it cannot be ignored/],
		["ignore: Notiz", /must be a list/],
	])("is refused for %s", (line, message) => {
		expect(() => parsed(`seen: Tag\n${line}`)).toThrow(message);
	});

	it("has limits, and is not empty", { tags: "slow" }, () => {
		const shape = mappingShapeFor(datasetSchemaShape.parse(WRITTEN));
		const withCodes = (length: number) => ({
			height: "x".repeat(65_535),
			sex: { values: Object.fromEntries(Array.from({ length }, (_, i) => [i, "F"])) },
		});
		expect(shape.safeParse(withCodes(100_000)).success).toBe(true);
		expect(shape.safeParse(withCodes(100_001)).error?.message).toMatch(/limit is 100000/);
		expect(() => parsed(`height: ${"x".repeat(65_536)}`)).toThrow(/1:\d+: height: .*65535/);
		expect(() => parsed("")).toThrow(/is empty/);
	});
});
