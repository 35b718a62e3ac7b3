import { copyFile, mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DuckDBInstance } from "@duckdb/node-api";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { parse } from "yaml";
import { createOutput } from "#node/cli/common/output.ts";
import { describeFile } from "#node/cli/data/describeFile.ts";
import { columnCodes } from "#node/data/sources/columns/columnCodes.ts";
import { type FileLocation, locationSchema, type UnreadFile } from "#node/data/sources/location.ts";
import { closingAfter, examined, openLocation } from "#node/data/sources/openLocation.ts";
import { cellCodeOf, postgresColumn } from "#node/data/sources/postgres/postgresCells.ts";
import { ANY_NUMBER } from "#src/data/features/cellCodes.ts";
import { type DatasetSchema, registeredSchemaShape } from "#src/data/schema.ts";
import { parseOptions } from "#testnet/options.ts";
import { readSites } from "#testnet/rehearsal/sites.ts";
import { SETTINGS, surveyed, unread } from "./reading.ts";

/** As durations/make.py writes them. */
const HOURS = Array.from({ length: 60 }, (_, row) => (row === 7 ? Number.NaN : 12 * (1 + (row % 20))));
const DAYS = HOURS.map((hours) => hours / 24);
const MICROSECONDS = HOURS.map((hours) => hours * 3.6e9);
let folder: string;

const fileOf = (name: string) =>
	join(name === "interval" ? folder : join(import.meta.dirname, "durations"), `${name}.parquet`);

function schemaWith(stay: object): DatasetSchema {
	const columns = { age: { kind: "number", bounds: [0, 100] }, stay };
	return registeredSchemaShape.parse({ name: "stays", features: { scale: "unit", columns } });
}
const inUnit = (unit?: string) =>
	schemaWith({ kind: "number", bounds: [0, 1e15], missing: 0, ...(unit && { unit }) });

function staysIn(location: Parameters<typeof openLocation>[0], schema: DatasetSchema): Promise<number[]> {
	return closingAfter(openLocation(location, schema, SETTINGS), async (source) => {
		const stays: number[] = [];
		for await (const { columns, labels, rows } of source.chunks())
			stays.push(...(columns[1] ?? labels).subarray(0, rows));
		return stays;
	});
}

/** The location that a version without units of time stored. */
async function registeredEarlier(name: string): Promise<FileLocation> {
	const { location } = await examined(unread(fileOf(name)), inUnit("days"), SETTINGS);
	return { ...(location as FileLocation), formats: [] };
}

beforeAll(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-test-"));
	const engine = await DuckDBInstance.create();
	const connection = await engine.connect();
	const stays = `SELECT age, to_seconds(stay) AS stay FROM '${fileOf("s")}'`;
	await connection.run(`COPY (${stays}) TO '${fileOf("interval")}'`);
	engine.closeSync();
});
afterAll(() => rm(folder, { recursive: true, force: true }));

describe("a node reads durations", () => {
	it.each(["s", "ms", "us", "ns", "pandas", "fastparquet-s", "fastparquet-ns", "interval"])(
		"in the schema's unit, from %s",
		async (name) => {
			expect(await staysIn(unread(fileOf(name)), inUnit("days"))).toEqual(DAYS);
			expect(await staysIn(unread(fileOf(name)), inUnit("h"))).toEqual(HOURS);
		},
	);

	it("in one unit from a folder whose files differ", async () => {
		const path = join(folder, "mixed");
		await mkdir(path);
		await (await DuckDBInstance.create())
			.connect()
			.then((one) => one.run(`COPY (SELECT 30 AS age, 2::BIGINT AS stay) TO '${join(path, "0.parquet")}'`));
		for (const name of ["ns", "us"]) await copyFile(fileOf(name), join(path, `${name}.parquet`));
		const { location } = await surveyed(unread(path), inUnit("days"));
		expect(await staysIn(locationSchema.parse(location), inUnit("days"))).toEqual([2, ...DAYS, ...DAYS]);
	});

	it.each([undefined, "kg", "m"])("not at all if the schema's unit is %s", async (unit) => {
		await expect(staysIn(unread(fileOf("us")), inUnit(unit))).rejects.toThrow(
			/column "stay" holds durations.*`unit: days`/,
		);
	});

	it("in days as a label, unless its bounds are for another unit", async () => {
		const upTo = (largest: number) =>
			registeredSchemaShape.parse({
				name: "stays",
				label: { kind: "number", column: "stay", bounds: [0, largest] },
				features: { scale: "unit", columns: { age: { kind: "number", bounds: [0, 100] } } },
			});
		const { location, warnings } = await examined(unread(fileOf("ns")), upTo(1e6), SETTINGS);
		expect(warnings).toEqual([expect.stringContaining('"stay" holds durations, which are read in days')]);
		expect(await staysIn(location, upTo(1e6))).toEqual(DAYS);
		await expect(staysIn(unread(fileOf("ns")), upTo(1e6 + 1))).rejects.toThrow("too large for days");
	});

	it("in days as categories", async () => {
		const codes = await staysIn(unread(fileOf("ms")), schemaWith({ kind: "category", values: ["1", "0.5"] }));
		expect(codes.slice(0, 3)).toEqual([1, 0, -1]);
	});

	it("as they are stored if a mapping converts them", async () => {
		const mapped: UnreadFile = { ...unread(fileOf("s")), mapping: { stay: { factor: 1 / 3600 } } };
		expect(await staysIn(mapped, inUnit("hours"))).toEqual(HOURS);
	});

	it.each([
		["3 days 12:00:00", 84],
		["-1 days +02:30:00", -21.5],
		["1 year 2 mons", (365.25 + 60) * 24],
		["-00:00:01.8", -0.0005],
		[null, Number.NaN],
		["P3D", Number.POSITIVE_INFINITY],
	])("from the Postgres interval %s", (cell, hours) => {
		const read = cellCodeOf(
			postgresColumn("stay", "interval"),
			ANY_NUMBER,
			columnCodes([], { decimal: "." }),
			"hours",
		);
		expect(read(cell)).toBe(hours);
	});
});

describe("a dataset that was registered without a unit", () => {
	it("keeps its numbers, also in a later delivery and in predictions", async () => {
		const location = await registeredEarlier("us");
		expect(await staysIn(location, inUnit())).toEqual(MICROSECONDS);

		const delivery = await examined(unread(fileOf("ns")), inUnit(), SETTINGS, {
			earlier: { location, typed: location, formats: [] },
		});
		expect(await staysIn(delivery.location, inUnit())).toEqual(MICROSECONDS);
		const own = await examined(unread(fileOf("us")), inUnit(), SETTINGS, { isRegistered: true });
		expect(await staysIn(own.location, inUnit())).toEqual(MICROSECONDS);
	});

	it("has the same split and overlap sketch when it is added again with one", async () => {
		const hashedIn = (location: UnreadFile | FileLocation) =>
			closingAfter(
				openLocation(location, inUnit("days"), SETTINGS, { raw: true, cells: true }),
				async (source) => {
					for await (const { raw, cells, rows } of source.chunks())
						return [...raw!, ...cells!].map((codes) => [...codes.subarray(0, rows)]);
					throw new Error("The file has no records.");
				},
			);
		expect(await hashedIn(unread(fileOf("us")))).toEqual(await hashedIn(await registeredEarlier("us")));
	});
});

describe("an inferred schema states the unit", () => {
	async function rehearsed(files: readonly string[], given?: DatasetSchema) {
		const sites = await readSites(parseOptions(["--data", ...files]).own!, given, () => undefined);
		const stays = sites.map(({ table }) => table.get("stay")!.map((cell) => Number(cell || Number.NaN)));
		return { schema: sites[0]!.schema, stays };
	}
	async function textFile(name: string, cellOf: (hours: number) => string): Promise<string> {
		const rows = HOURS.map((hours, row) => `${row},${Number.isNaN(hours) ? "" : cellOf(hours)}`);
		await writeFile(join(folder, name), ["age,stay", ...rows, ""].join("\n"));
		return join(folder, name);
	}

	it("in the testnet, which prefers that of a given schema", async () => {
		const files = [
			fileOf("ns"),
			fileOf("interval"),
			await textFile("frame.csv", (hours) => `PT${3600 * hours}.000S`),
		];
		const { schema, stays } = await rehearsed(files);
		expect(schema.features).toMatchObject({ columns: [{}, { kind: "number", unit: "days" }] });
		expect(stays).toEqual([DAYS, DAYS, DAYS]);
		expect((await rehearsed(files, inUnit("hours"))).stays).toEqual([HOURS, HOURS, HOURS]);
		await expect(rehearsed(files, inUnit())).rejects.toThrow("no unit of time");
	});

	it("unless a site has plain numbers", async () => {
		const files = [fileOf("us"), await textFile("plain.csv", String)];
		await expect(rehearsed(files)).rejects.toThrow(
			/"stay" contains durations, but has another type in .*plain.csv/,
		);
		expect((await rehearsed(files, inUnit("hours"))).stays).toEqual([HOURS, HOURS]);
	});

	it("in a draft", async () => {
		const stream = { write: () => {} };
		const { text } = await describeFile(
			fileOf("interval"),
			{},
			createOutput(true, { stdout: stream, stderr: stream }),
		);
		expect(parse(text).features.columns.stay).toMatchObject({ kind: "number", unit: "days" });
	});
});
