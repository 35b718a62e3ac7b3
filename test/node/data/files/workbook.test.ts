import { mkdtempSync, readdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { crc32, deflateRawSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { MAX_LINE_BYTES } from "#node/data/files/limits.ts";
import { RATIO_FROM_BYTES } from "#node/data/files/workbook/archive.ts";
import type { FileLocation } from "#node/data/sources/location.ts";
import { recordsIn, surveyed, unread } from "../reading.ts";
import { DATE, fixture, NUMBER, refusal, schemaOf, scratch, tableIn } from "./tables.ts";

const { folder, saved } = scratch();
const visits = schemaOf({
	age: NUMBER,
	dose: NUMBER,
	ward: { kind: "category", values: ["Süd", 'a "b", c', "two\nlines"] },
	smokes: { kind: "yes-no" },
	born: DATE,
});
const day = (date: string) => Date.parse(date) / 86_400_000;

it.each([
	["visits.csv", undefined],
	["visits.xlsx", undefined],
	["visits-with-index.xlsx", undefined],
	["two-sheets.xlsx", "main study"],
])("reads the data frame's values from %s", async (name, sheet) => {
	const { location } = await surveyed({ ...unread(fixture(name)), sheet }, visits);
	expect([...(await recordsIn(location as never, visits)).features]).toEqual([
		...[54, 1.234, 0, 1, day("1980-04-03")],
		...[61, 0.1, 1, 0, day("1900-02-01")],
		...[47, Number.NaN, 2, 0, day("2000-02-29")],
		...[70, 2.5, 0, 1, day("1991-07-01")],
	]);
});

it("reads stored results, errors, 1904 dates, times and leading zeros, and leaves no copy", async () => {
	const copiesFolder = mkdtempSync(join(folder, "copies-"));
	expect((await tableIn(fixture("formulas.xlsx"), { copiesFolder })).rows).toEqual([
		["3", "ab", "TRUE", "#DIV/0!", "2024-01-31 23:59:59", "07:30:00", "01234", "0.25"],
	]);
	expect(readdirSync(copiesFolder)).toEqual([]);
});

it.each(["openpyxl", "xlsxwriter"])("refuses a formula that %s left uncalculated", async (writer) => {
	await expect(tableIn(fixture(`uncalculated-${writer}.xlsx`))).rejects.toMatchObject(
		refusal("data.malformed", /row 3, column 1 has a formula that was never calculated/),
	);
});

it("chooses the only sheet with the schema's columns, and says so", async () => {
	const path = fixture("with-codebook.xlsx");
	const { rows, warnings } = await tableIn(path, { description: visits });
	expect([rows.length, warnings]).toEqual([4, [expect.stringMatching(/several sheets.*"Visits"/)]]);
	await expect(tableIn(path)).rejects.toMatchObject({ code: "data.choose_sheet" });
});

it("never chooses among several sheets that may hold the table", async () => {
	const path = fixture("two-sheets.xlsx");
	await expect(tableIn(path, { description: visits })).rejects.toMatchObject(
		refusal("data.choose_sheet", /"Pilot", "Main study"\. Choose one with --sheet/),
	);
	await expect(tableIn(path, { sheet: "Other" })).rejects.toMatchObject(
		refusal("data.choose_sheet", /no sheet "Other"/),
	);
	await expect(tableIn(path, { sheet: "Empty" })).rejects.toMatchObject({ code: "data.empty" });
	await expect(tableIn(fixture("visits.csv"), { sheet: "Pilot" })).rejects.toMatchObject(
		refusal("data.choose_sheet", /not an Excel workbook/),
	);
	expect((await tableIn(path, { sheet: "Pilot" })).rows).toHaveLength(2);
});

/** A ZIP archive (APPNOTE.TXT, 4.3). @param checksumOf may lie */
function zipped(parts: Record<string, string>, checksumOf: (text: string) => number = crc32): Buffer {
	const words = (...values: number[]) => Buffer.from(Uint32Array.from(values).buffer);
	const halves = (...values: number[]) => Buffer.from(Uint16Array.from(values).buffer);
	let [files, directory] = [Buffer.alloc(0), Buffer.alloc(0)];
	for (const [name, text] of Object.entries(parts)) {
		const packed = deflateRawSync(text);
		const about = [
			halves(20, 0, 8, 0, 0),
			words(checksumOf(text), packed.length, text.length),
			halves(name.length, 0),
		];
		const entry = [words(0x02014b50), halves(20), ...about, halves(0, 0, 0), words(0, files.length)];
		directory = Buffer.concat([directory, ...entry, Buffer.from(name)]);
		files = Buffer.concat([files, words(0x04034b50), ...about, Buffer.from(name), packed]);
	}
	const count = Object.keys(parts).length;
	const end = [
		words(0x06054b50),
		halves(0, 0, count, count),
		words(directory.length, files.length),
		halves(0),
	];
	return Buffer.concat([files, directory, ...end]);
}

function workbook(rows: string, strings = "", checksumOf?: (text: string) => number, table?: string): Buffer {
	const related = (id: string, type: string) =>
		`<Relationship Id="${id}" Type="x/${type}" Target="/xl/${id}.xml"/>`;
	const parts = {
		"xl/workbook.xml": '<workbook><sheet name="A" r:id="a"/></workbook>',
		"xl/_rels/workbook.xml.rels": `<r>${related("a", "worksheet")}${related("s", "sharedStrings")}</r>`,
		"xl/s.xml": `<sst>${strings}</sst>`,
		"xl/a.xml": `<x:sheetData>${rows}</x:sheetData>`,
		...(table && {
			"xl/_rels/a.xml.rels": `<r>${related("t", "table")}</r>`,
			"xl/t.xml": `<table ${table}/>`,
		}),
	};
	return zipped(parts, checksumOf);
}
const HEADER = '<x:row><x:c t="inlineStr"><is><t>name</t></is></x:c></x:row>';
const SHARED = '<row><c t="s"><v>0</v></c></row>';

it("joins the runs of a string, without its phonetic guide, in cells that omit their position", async () => {
	const strings = "<si><r><t>a &amp;</t></r><r><t>_x0020_b</t></r><rPh><t>guide</t></rPh></si>";
	expect(await tableIn(saved(workbook(HEADER + SHARED, strings)))).toMatchObject({
		names: ["name"],
		rows: [["a & b"]],
	});
});

/** A workbook of one column. */
function column(...cells: (string | number)[]): string {
	const xml = (cell: string | number) =>
		typeof cell === "number" ? `<c><v>${cell}</v></c>` : `<c t="inlineStr"><is><t>${cell}</t></is></c>`;
	return saved(workbook(HEADER + cells.map((cell) => `<row>${xml(cell)}</row>`).join("")));
}

it("lets texts alone decide the decimal mark, and keeps the values of stored numbers", {
	tags: "slow",
}, async () => {
	const valuesIn = async (name: object, ...cells: (string | number)[]) => [
		...(await recordsIn(unread(column(...cells)), schemaOf({ name }))).features,
	];
	for (const name of [NUMBER, { ...NUMBER, decimal: "comma" }]) {
		expect(await valuesIn(name, "1,5", 1.234, "2,75", -0.1, 1.5e-7)).toEqual([
			1.5, 1.234, 2.75, -0.1, 1.5e-7,
		]);
		expect(await valuesIn(name, 1.234, 2.125)).toEqual([1.234, 2.125]);
	}
	await expect(valuesIn(NUMBER, "1,500", 1.25, 2.5)).rejects.toMatchObject({
		message: expect.stringMatching(/without guessing/),
	});
	const codes = { kind: "category", values: ["1.5", "1.234", "7,8"] };
	expect(await valuesIn(codes, 1.234, 1.5)).toEqual([1, 0]);
	expect(await valuesIn(codes, 1.234, 1.5, "7,8")).toEqual([1, 0, 2]);
});

it("applies a stated comma to the texts of all workbooks in a folder, and to no stored number", {
	tags: "slow",
}, async () => {
	const path = mkdtempSync(join(folder, "months-"));
	renameSync(column("0,5", 0.5), join(path, "1.xlsx"));
	renameSync(column(1.234, 0.25, "1.234"), join(path, "2.xlsx"));
	const schema = schemaOf({ name: { ...NUMBER, bounds: [0, 2000] } });
	await expect(surveyed(unread(path), schema)).rejects.toThrow("numbers, pass --decimal comma");
	expect([...(await recordsIn(unread(path, ","), schema)).features]).toEqual([0.5, 0.5, 1.234, 0.25, 1234]);
	await expect(surveyed(unread(column("0.5", "1.234"), ","), schema)).rejects.toThrow("stated to have");
});

it("reads texts with a point from a workbook whose column an earlier release gave to the engine", async () => {
	const schema = schemaOf({ name: NUMBER });
	const { location } = await surveyed(unread(column("0.5", 2.5)), schema);
	const stored = { ...(location as FileLocation), texts: [] };
	expect([...(await recordsIn(stored, schema)).features]).toEqual([0.5, 2.5]);
});

it("finds the same person in a number and in its text", async () => {
	const text = (cell: string) => `<c t="inlineStr"><is><t>${cell}</t></is></c>`;
	const ids = [
		"<c><v>17.0</v></c>",
		"<c><v>1.23456789012345E+14</v></c>",
		text("017"),
		text("123456789012345"),
	];
	const rows = ids.map((id, age) => `<row>${id}<c><v>${age}</v></c></row>`);
	const path = saved(workbook(`<row>${text("id")}${text("age")}</row>${rows.join("")}`));
	const { features, personStarts } = await recordsIn(
		unread(path),
		schemaOf({ age: NUMBER }, { person: "id" }),
	);
	expect([...features]).toEqual([0, 2, 1, 3]);
	expect([...personStarts!]).toEqual([0, 2, 4]);
});

it("reports Excel's row number below a cell with line breaks", async () => {
	await expect(
		surveyed(unread(column("1\n\n", 2, "many")), schemaOf({ name: NUMBER })),
	).rejects.toMatchObject({ message: expect.stringMatching(/line 4\)/) });
});

it("tells a formula whose result is the empty text from one without a result", async () => {
	const withFormula = (result: string) =>
		saved(workbook(`${HEADER}<row><c t="str"><f>A1</f>${result}</c></row>${HEADER}`));
	expect((await tableIn(withFormula("<v/>"))).rows).toHaveLength(1);
	await expect(tableIn(withFormula(""))).rejects.toMatchObject(refusal("data.malformed", /never calculated/));
});

it.each([
	["a wrong checksum", workbook(HEADER + HEADER, "", (text) => crc32(text.replace("name", "game")))],
	["no end", workbook(HEADER + HEADER).subarray(0, -30)],
	["broken XML", workbook(`${HEADER}<row><c><v>secret</row>`)],
	["a string that it lacks", workbook(HEADER + SHARED)],
	["rows out of order", workbook(`${HEADER}<row r="1"/>`)],
])("refuses a workbook with %s", async (_, content) => {
	await expect(tableIn(saved(content))).rejects.toMatchObject(
		refusal("data.unreadable", /^(?!.*secret).*damaged/),
	);
});

it.each([
	["a ZIP bomb", () => workbook(" ".repeat(RATIO_FROM_BYTES)), /limit of 200 to 1/],
	[
		"a huge cell",
		() => workbook(HEADER + SHARED, `<si><t>${"x".repeat(2 * MAX_LINE_BYTES)}</t></si>`),
		/limit of 2 MiB/,
	],
	[
		"a string used without end",
		() => workbook(SHARED.repeat(2049), `<si><t>${"x".repeat(2 ** 20)}</t></si>`),
		/limit of 2 GiB/,
	],
	["deep XML", () => workbook("<a>".repeat(100)), /limit of 100 levels/],
	["a row beyond Excel's", () => workbook('<row r="1048577"><c><v>1</v></c></row>'), /1,048,576 rows/],
])("names the limit that %s is past", async (_, content, message) => {
	await expect(tableIn(saved(content()))).rejects.toMatchObject(refusal("data.past_limit", message));
});

it.each([
	["table.csv", /a ZIP archive/],
	["xl/workbook.bin", /\.xlsb.*soffice/],
])("names an archive with %s", async (part, message) => {
	await expect(tableIn(saved(zipped({ [part]: "a" })))).rejects.toMatchObject(
		refusal("data.wrong_format", message),
	);
});

const numberRow = (value: number | "", formula = "") => `<row><c>${formula}<v>${value}</v></c></row>`;
const COSTS = HEADER + [10, 25, 40].map((value) => numberRow(value)).join("");

it("leaves out the total row of a table, and says so", async () => {
	const read = (table: string) => tableIn(saved(workbook(COSTS + numberRow(75), "", undefined, table)));
	expect(await read('ref="A1:A5" totalsRowCount="1"')).toMatchObject({
		rows: [["10"], ["25"], ["40"]],
		warnings: [expect.stringMatching(/marks as totals.*\(row 5\)/)],
	});
	expect(await read('ref="A1:A5"')).toMatchObject({ rows: { length: 4 }, warnings: [] });
});

it("leaves out subtotals, also shared and uncalculated ones", async () => {
	const rows = [
		COSTS,
		numberRow(75, '<f t="shared" si="0">SUBTOTAL(9,A2:A4)</f>'),
		...[1, 2, 4].map((value) => numberRow(value)),
		numberRow(7, '<f t="shared" si="0"/>'),
		numberRow("", "<f>A5+A9</f>"),
	];
	const { rows: read, warnings } = await tableIn(saved(workbook(rows.join(""))));
	expect(read.flat()).toEqual(["10", "25", "40", "1", "2", "4"]);
	expect(warnings).toEqual([expect.stringContaining("(rows 5, 9, 10)")]);
});

it("keeps the total row of a dataset that was stored with it", async () => {
	const schema = schemaOf({ name: NUMBER });
	const path = saved(workbook(COSTS + numberRow(75, "<f>SUM(A2:A4)</f>")));
	const location = (await surveyed(unread(path), schema)).location as FileLocation;
	const { totalRows, ...sheet } = location.format!.sheet!;
	const stored = { ...location, format: { ...location.format!, sheet, records: 4 } };
	expect([totalRows, ...(await recordsIn(stored, schema)).features]).toEqual([[5], 10, 25, 40, 75]);
});

describe("a cell beside the table", () => {
	const cell = (place: string, text: string | number) => `<c r="${place}" t="str"><v>${text}</v></c>`;
	const row = (number: number, ...cells: string[]) => `<row r="${number}">${cells.join("")}</row>`;
	const table = (...beside: string[]) =>
		row(1, cell("A1", "age"), cell("B1", "dose")) + row(2, cell("A2", 54), cell("B2", 3), ...beside);

	it("is left out with a warning if it is far away", async () => {
		const sheet = table(cell("CY2", "note")) + row(1_048_576, cell("XFD1048576", "stray"));
		expect(await tableIn(saved(workbook(sheet)))).toEqual({
			names: ["age", "dose"],
			rows: [["54", "3"]],
			warnings: [expect.stringMatching(/left out: CY2, XFD1048576\./)],
		});
	});

	it("is a column after 99 empty ones, or among more than 20 such cells", async () => {
		const description = schemaOf({ age: NUMBER, dose: NUMBER });
		const measure = async (sheet: string) =>
			(await tableIn(saved(workbook(sheet)), { description })).names.length;
		expect(await measure(table(cell("CX2", "note")))).toBe(102);

		const long = (strays: number) =>
			Array.from({ length: 30 }, (_, i) => i + 3).map((at) =>
				row(at, cell(`A${at}`, 1), cell(`B${at}`, 2), at - 3 < strays ? cell(`DA${at}`, 3) : ""),
			);
		const width = (strays: number) => measure(table() + long(strays).join(""));
		expect([await width(20), await width(21)]).toEqual([2, 105]);
	});
});
