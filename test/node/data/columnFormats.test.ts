/** Files whose columns are written in different ways, from the first reading to later passes. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DuckDBInstance } from "@duckdb/node-api";
import { afterAll, describe, expect, it } from "vitest";
import { type FileLocation, locationSchema, recognized } from "#node/data/sources/location.ts";
import type { StatedFormats } from "#src/data/features/columnFormat.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { recordsIn, surveyed } from "./reading.ts";

const folder = mkdtempSync(join(tmpdir(), "althing-formats-"));
afterAll(() => rmSync(folder, { recursive: true }));

function file(content: string, stated?: StatedFormats) {
	const path = join(folder, "table");
	writeFileSync(path, content);
	return { kind: "file", path, stated } as const;
}

function schemaOf(columns: object) {
	const features = { scale: "symmetric", columns };
	return datasetSchemaShape.parse({
		name: "example",
		label: { kind: "none" },
		features,
		ignore: ["code"],
	});
}

const value = { kind: "number", bounds: [0, 5000], missing: 0 };
const day = { kind: "date", bounds: ["1950-01-01", "2030-12-31"] };
const lab = schemaOf({ value });
const visits = schemaOf({ day, value });

/** The codes of a later pass, by the location as it is stored. */
async function registered(unread: ReturnType<typeof file>, schema = lab): Promise<number[]> {
	const { location } = await surveyed(unread, schema);
	const stored = locationSchema.parse(JSON.parse(JSON.stringify(location))) as FileLocation;
	return [...(await recordsIn(stored, schema)).features];
}

describe("an ignored column", () => {
	it("does not settle the decimal mark", async () => {
		const text = "code;value\nI10;1,200\n401.9;1,229\n";
		await expect(registered(file(text))).rejects.toMatchObject({
			code: "data.ambiguous_numbers",
			message: expect.stringMatching(/"value".*--decimal comma/),
		});
		expect(await registered(file(text, { decimal: "comma" }))).toEqual([1.2, 1.229]);
		expect(await registered(file(text), schemaOf({ value: { ...value, decimal: "comma" } }))).toEqual([
			1.2, 1.229,
		]);
	});

	it("does not settle the order of dates", async () => {
		const text = "code,day,value\n12/25/2020,04/01/1980,3\n";
		await expect(registered(file(text), visits)).rejects.toThrow("--date-format");
		expect(await registered(file(text, { dateFormat: "mdy" }), visits)).toEqual([3743, 3]);
	});

	it("does not outvote a described one", async () => {
		expect(await registered(file("code;value\n401.9;0,850\n250.1;\n"))).toEqual([0.85, Number.NaN]);
		expect(await registered(file('code,value\n"1,4",21.5\n"2,5",\n'))).toEqual([21.5, Number.NaN]);
	});
});

it("decides by the last record of a long file, and takes a late NA", { tags: "slow" }, async () => {
	const codes = await registered(
		file(`day;value\n${"04/01/1980;1,200\n".repeat(20_000)}13/01/1980;0,5\n1/1/1970;NA\n`),
		visits,
	);
	expect([...codes.slice(0, 2), ...codes.slice(-4)]).toEqual([3655, 1.2, 3664, 0.5, 0, Number.NaN]);
});

describe("dates", () => {
	it("without a day above 12 need their order stated", async () => {
		const text = "day,value\n04/01/1980,3\n12/01/1981,4\n";
		await expect(registered(file(text), visits)).rejects.toThrow(/"day".*--date-format/);
		expect(await registered(file(text, { dateFormat: "mdy" }), visits)).toEqual([3743, 3, 4352, 4]);
	});

	it.each([
		["day,value\n4/3/80,3\n12/25/81,4\n", 4376],
		["day,value\n03apr1980,3\n04may1981,4\n", 4141],
		['{"day": 19800403, "value": 3}\n{"day": "04MAY1981", "value": 4}\n', 4141],
	])("are read from %j", async (text, second) => {
		expect(await registered(file(text), visits)).toEqual([3745, 3, second, 4]);
	});
});

it("names a remedy that works for a result below a detection limit, without quoting it", async () => {
	const unread = file("value\n3\n<0.5\n");
	const { message } = await registered(unread).catch((error) => error);
	expect(message).toMatch(/"value": 1 of 2 cells are not numbers \(line 3\).*`unreadable: missing`/);
	expect(message).not.toContain("0.5");
	expect(await registered(unread, schemaOf({ value: { ...value, unreadable: "missing" } }))).toEqual([
		3,
		Number.NaN,
	]);
});

it("takes missing-value codes from the schema and from the operator, in plain numbers too", async () => {
	const schema = schemaOf({
		value: { ...value, missingValues: [0] },
		smokes: { kind: "yes-no", missing: "no" },
	});
	const unread = file("value,smokes\n0.0,1\n-99,0\n7,-99\n", { missingValues: ["-99", "0"] });
	expect(await registered(unread, schema)).toEqual([Number.NaN, 1, Number.NaN, 0, 7, Number.NaN]);
});

it("takes a missing-value code that is listed with a decimal comma", async () => {
	const unread = file("code;value\na;0,5\nb;999,9\n", { missingValues: ["999,9"] });
	expect(await registered(unread)).toEqual([0.5, Number.NaN]);
});

it("does not take a spreadsheet's serial numbers for dates", async () => {
	await expect(registered(file("day,value\n29314,3\n44927,4\n"), visits)).rejects.toThrow(
		/"day": all cells that are not missing contain text instead of dates.*Serial numbers/,
	);
});

it("reads by the stored format, whatever a job's schema says", async () => {
	const { location } = await surveyed(file("value;code\n1,200;a\n", { decimal: "comma" }), lab);
	const other = schemaOf({ value: { ...value, decimal: "point" } });
	expect([...(await recordsIn(location as FileLocation, other)).features]).toEqual([1.2]);
});

it("reads a dataset that was stored with one notation for its file as it was registered", async () => {
	const found = await recognized(file("code;day;value\n401.9;04/01/1980;0,850\n"), visits);
	const stored: FileLocation = {
		...found,
		format: { ...found.format!, decimal: ".", slashDates: "month-first" },
	};
	expect([...(await recordsIn(stored, visits)).features]).toEqual([3743, 850]);
});

describe("stored numbers beside texts with a decimal comma", () => {
	const json = (...values: unknown[]) => values.map((one) => `${JSON.stringify({ value: one })}\n`).join("");
	const comma = { decimal: "comma" } as const;

	it("keep their values under the stated comma, whichever are the majority", async () => {
		expect(await registered(file(json("0,5", "2,25", 7)))).toEqual([0.5, 2.25, 7]);
		for (const stored of [[1.234], [0.5, 1.234, -1.5e-7, 7]]) {
			const text = json("0,5", "1.234", null, ...stored);
			const values = [0.5, 1234, Number.NaN, ...stored];
			await expect(registered(file(text))).rejects.toThrow("--decimal comma");
			expect(await registered(file(text, comma))).toEqual(values);
			expect(await registered(file(text, { formats: { VALUE: comma } }))).toEqual(values);
			expect(await registered(file(text), schemaOf({ value: { ...value, ...comma } }))).toEqual(values);
		}
	});

	it("are read alike without those texts", async () => {
		expect(await registered(file(json(1.234, 2.125), comma))).toEqual([1.234, 2.125]);
	});

	it("do not excuse texts with a point", async () => {
		await expect(registered(file(json("0.5", "1.234"), comma))).rejects.toThrow(/stated to have.*comma/);
	});

	it("may be in other files of a folder, as may stored dates", async () => {
		const path = mkdtempSync(join(folder, "parts-"));
		const engine = await DuckDBInstance.create(":memory:", { threads: "1" });
		const connection = await engine.connect();
		const files = ["('04/01/1980', '0,5')", "(DATE '1980-01-04', 1.234::DOUBLE), (DATE '1980-01-13', 0.5)"];
		for (const [i, rows] of files.entries())
			await connection.run(`COPY (FROM (VALUES ${rows}) AS t(day, value)) TO '${path}/${i}.parquet'`);
		connection.closeSync();
		engine.closeSync();

		const unread = { kind: "file", path, stated: { ...comma, dateFormat: "mdy" } } as const;
		expect(await registered(unread, visits)).toEqual([3743, 0.5, 3655, 1.234, 3664, 0.5]);
	});
});
