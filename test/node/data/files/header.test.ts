import { dirname } from "node:path";
import { gzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { createOutput } from "#node/cli/common/output.ts";
import { describeFile } from "#node/cli/data/describeFile.ts";
import { layoutOf } from "#node/data/files/textLayout.ts";
import { withUndescribedFile } from "#node/data/measuring/fileTallies.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { refusal, schemaOf, scratch } from "./tables.ts";

const RECORDS = 60;
const CELLS: Record<string, (row: number) => string> = {
	age: (row) => String(20 + row),
	weight: (row) => `${50 + row}.5`,
	seen: (row) => `${1950 + row}-03-01`,
	diagnosis: (row) => (row % 9 ? String(250 + row) : `V${10 + row}`),
	name: (row) => `person-${row}`,
	sex: (row) => (row % 2 ? "male" : "female"),
	town: (row) => (row % 7 ? "Oslo" : "Bergen"),
	smoker: (row) => (row % 3 ? "never" : "smoker"),
	dead: (row) => (row % 5 ? "alive" : "dead"),
};

/** Returns a CSV text with records of `columns` below `firstLine`. */
function table(columns: string, firstLine = columns): string {
	const record = (row: number) => columns.split(",").map((column) => CELLS[column]!(row));
	return [firstLine, ...Array.from({ length: RECORDS }, (_, row) => record(row))].join("\n");
}

function layout(text: string, given: string[] = [], schema?: DatasetSchema) {
	return layoutOf({ path: "table.csv", text, isWhole: true }, schema, { columns: given });
}

describe("a column that holds its own name", () => {
	const [files, folder] = [scratch(), scratch()];

	it.each([
		"age,weight,sex,dead",
		"age,weight,smoker,dead",
		"name,age,sex,dead",
		"seen,sex,dead",
		"sex,town,dead",
	])("keeps the header %s", (columns) => {
		const { names, records } = layout(table(columns));
		expect([names.join(), records.length]).toEqual([columns, RECORDS]);
		expect(layout(`Patients\n\n${table(columns)}`).headerRow).toBe(2);
	});

	it.each([
		["sex,dead", "dead"],
		["name,dead", "dead"],
		["age,dead", "dead"],
		["name,age,weight,smoker,dead", "dead"],
		["age,smoker,dead", "dead"],
		["sex,smoker,dead", "dead"],
		["sex,smoker,dead", "sex"],
	])("keeps the header %s with the label %s", (columns, label) => {
		expect(layout(table(columns), [label]).names.join()).toBe(columns);
	});

	it.each(["2h_glucose", "30d readmission", "1stFlrSF"])("keeps a header with %s above numbers", (name) => {
		const header = `age,weight,${name},dead`;
		expect(layout(table("age,weight,age,dead", header)).names.join()).toBe(header);
	});

	it.each([
		["commas", table("sex,dead")],
		["tabs", table("sex,dead").replaceAll(",", "\t")],
		["gzip", gzipSync(table("sex,dead"))],
	])("is described with --label in a file with %s", async (_, content) => {
		const { text } = await describeFile(files.saved(content), { label: "dead" }, createOutput(true, process));
		expect(text).toMatch(/sex/);
		expect(text).not.toMatch(/columnOrder/);
	});

	it("is measured in a folder", async () => {
		const path = dirname(folder.saved(table("sex,dead")));
		const file = await withUndescribedFile(
			{ path, given: { columns: ["dead"] } },
			{},
			async (opened) => opened,
		);
		expect(file).toMatchObject({ header: ["sex", "dead"], publicRows: RECORDS });
	});
});

describe("a header that the user has located", () => {
	const files = scratch();
	const at = (line: number, text: string) =>
		layoutOf({ path: "table.csv", text, isWhole: true }, undefined, { line });

	it.each([
		["name,sex,smoker,dead", "id,sex,smoker,dead"],
		["age,weight,age,dead", "age,weight,2019,dead"],
		["name,dead", "text,dead"],
	])("is taken above %s as %s", (columns, header) => {
		expect(at(1, table(columns, header)).names.join()).toBe(header);
		expect(at(3, `Patients\n\n${table(columns, header)}`).records).toHaveLength(RECORDS);
	});

	it.each([0, 2, 51])("is refused in line %i", (line) => {
		expect(() => at(line, `Patients\n\n${table("age,dead")}`)).toThrow(
			expect.objectContaining(refusal("data.no_header", /from 1 to 50/)),
		);
	});

	it("is refused below a table with the same names", () => {
		expect(() => at(4, `age,dead\n20,alive\n\n${table("age,dead")}`)).toThrow(/lines above --header-line 4/);
	});

	it("is asked for if the label is not found", async () => {
		const path = files.saved(table("name,sex,smoker,dead"));
		const out = createOutput(true, process);

		await expect(describeFile(path, { label: "dead" }, out)).rejects.toThrow(/--header-line 1/);
		expect((await describeFile(path, { label: "dead", headerLine: 1 }, out)).text).toMatch(/smoker/);
	});
});

it("finds a header of years by its label", () => {
	expect(layout(table("age,weight,sex", "2019,2020,sex"), ["sex"]).names).toEqual(["2019", "2020", "sex"]);
});

describe("the first record of a file without a header", () => {
	it.each([
		["age,town,sex,dead", "19,Alta,other,dead", ["dead"]],
		["seen,town,dead", "1949-01-02,Alta,dead", ["dead"]],
		["name,sex,dead", "Ann,female,dead", ["dead"]],
		["name,town,dead", "Ann,Alta,dead", []],
		["town,sex,dead", "Alta,other,dead\nAlta,other,dead", []],
		["name,town,sex,dead", "Ann,Alta,other,alive", []],
		["name,town,sex,dead", "Ann,Alta,female,dead", ["dead"]],
		["name,age,dead", "Ann,NA,dead", []],
		["name,dead", "V2,dead", ["V2"]],
		["age,weight", "19,7", ["7"]],
	])("stays a record in %s: %j", (columns, first, given) => {
		expect(layout(table(columns, first), given)).toMatchObject({ header: "none", headerRow: 0 });
	});

	it.each([
		["name,age,weight,dead", "Ann,old,70,dead"],
		["name,age,sex,dead", "Ann,old,female,dead"],
		["name,age,sex", "Ann,V08,female"],
		["name,age,sex", "Ann,n.d.,female"],
		["name,age,dead", "Ann,never,alive"],
		["age,sex", "V08,female"],
		["name,age,weight,sex", "Ann,n.d.,n.d.,female"],
		["name,age,weight,sex", "Ann,*,**,female"],
		["name,age,weight,sex", "Ann,#VALUE!,#DIV/0!,female"],
		["name,diagnosis,diagnosis,sex", "Ann,V08,E888,female"],
		["name,age,dead", "Ann,>89,dead"],
		["name,age,dead", "Ann,unknown,dead"],
	])("is refused unquoted if unclear in %s: %j", (columns, first) => {
		const read = () => layout(table(columns, first));
		expect(read).toThrow(
			expect.objectContaining(refusal("data.no_header", /--header-line 1.*add a header line/)),
		);
		expect(read).not.toThrow(/Ann|schema/);
	});

	it("is not skipped for a later record that spells all names", () => {
		const schema = schemaOf({
			smoker: { kind: "category", values: ["never", "smoker"] },
			dead: { kind: "category", values: ["alive", "dead"] },
		});
		expect(layout(table("smoker,dead", "never,alive"), [], schema).records).toHaveLength(RECORDS + 1);
	});
});

describe("names that begin with a digit", () => {
	it.each(["name,2019-01,2019-02", "name,1st visit,2nd visit", "name,0-14,15-64", "name,6 months,12 months"])(
		"are a header above plain numbers: %s",
		(header) => expect(layout(table("name,age,weight", header)).names.join()).toBe(header),
	);

	it.each(["Ann,>89", "Ann,70 years"])("are not taken from the record %s", (first) => {
		expect(() => layout(table("name,age", first))).toThrow(/no clear header/);
	});
});

describe("a record without numbers", () => {
	const text = (first: string, line: (row: number) => string) =>
		[first, ...Array.from({ length: RECORDS }, (_, row) => line(row))].join("\n");
	const visit = (row: number) => `N${row},W${row % 3},${20 + row},`;

	it("is no header below a header and its records, although it fills more columns", () => {
		const { names } = layout(text("name,ward,age,\nBo,W1,30,\nAnn,icu,old,moved", visit));
		expect(names).toEqual(["name", "ward", "age", ""]);
	});

	it("is no header right below one that has the label", () => {
		const { names } = layout(text("name,ward,age,\nAnn,icu,old,moved", visit), ["ward"]);
		expect(names).toEqual(["name", "ward", "age", ""]);
	});

	it.each<[string, (row: number) => string, string[]]>([
		["P-9999,Ann Smith", (row) => `P-${row},Bo M${"a".repeat(row + 1)}`, []],
		[
			"spam,Call Ann Smith on her mobile",
			(row) => `${row % 4 ? "ham" : "spam"},See you at gate ${row}`,
			["spam"],
		],
		["flu", (row) => (row % 2 ? "flu" : "gout"), []],
	])("is no header if it is written like the others: %s", (first, line, given) => {
		expect(layout(text(first, line), given)).toMatchObject({ header: "none", headerRow: 0 });
	});

	it("differs from a header of several words", () => {
		const { names } = layout(text("Study Code,Full Name", (row) => `P-${row},Bo M${"a".repeat(row + 1)}`));
		expect(names).toEqual(["Study Code", "Full Name"]);
	});
});

it("takes Na above numbers for sodium, but NA for a missing value", () => {
	const records = Array.from({ length: RECORDS }, (_, row) => `${row % 2 ? "m" : "f"},${130 + (row % 15)}`);
	expect(layout(["sex,Na", ...records].join("\n")).names).toEqual(["sex", "Na"]);
	expect(layout(["x,NA", ...records].join("\n")).header).toBe("none");
});

it.each(["ann.smith@x.org,yes", "https://x.org/ann,yes"])("takes no address for a name: %s", (first) => {
	const records = Array.from({ length: RECORDS }, (_, row) => `bo${row}@y.com,no`);
	expect(layout([first, ...records].join("\n"))).toMatchObject({ header: "none", headerRow: 0 });
	expect(layout(["email,answer", ...records].join("\n")).names).toEqual(["email", "answer"]);
});

it.each([
	["sex,weight", "group,24h"],
	["town,weight", "site,7d"],
	["name,weight", "sample,24h"],
])("takes a number with a unit for a name beside another name, above %s", (columns, header) => {
	expect(layout(table(columns, header)).names.join()).toBe(header);
});
