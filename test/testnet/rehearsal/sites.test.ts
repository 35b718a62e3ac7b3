import { mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { registeredSchemaShape } from "#src/data/schema.ts";
import { parseOptions } from "#testnet/options.ts";
import { readSites, withTestSet } from "#testnet/rehearsal/sites.ts";
import { readTable, rowCount, writeTable } from "#testnet/rehearsal/table.ts";

let folder: string;
let messy: string;

async function file(name: string, lines: readonly string[]): Promise<string> {
	await writeFile(join(folder, name), `${lines.join("\n")}\n`);
	return join(folder, name);
}

async function read(...args: string[]) {
	const notices: string[] = [];
	const sites = await readSites(parseOptions(args).own!, undefined, (notice) => notices.push(notice));
	return { sites, notices, sizes: sites.map(({ name, table }) => [name, rowCount(table)]) };
}

beforeAll(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-test-"));
	const rows = Array.from({ length: 100 }, (_, row) =>
		[
			`P${row >> 1}`,
			row < 70 ? "Bern" : row < 97 ? "Graz" : row < 99 ? "Linz" : "",
			row === 3 ? "unknown" : row === 4 ? "" : `${60 + row},5`,
			`${(row % 28) + 1}.02.2020`,
			["+", "-ve", 'a "b"'][row % 3],
			`note ${row}`,
			"same",
			row === 0 ? "NA" : row % 4 === 0 ? "died" : "alive",
		].join(";"),
	);
	messy = await file("messy.csv", ["patient_id;city;weight;admitted;result;note;ward;outcome", ...rows]);
});

afterAll(() => rm(folder, { recursive: true, force: true }));

describe("the user's records", () => {
	it("stop at a code for missing values, until it is declared or accepted", async () => {
		const ages = Array.from({ length: 40 }, (_, row) => `${row < 2 ? 999 : 20 + row},${row % 2}`);
		const data = ["--data", await file("codes.csv", ["age,died", ...ages]), "--label", "died"];
		await expect(read(...data)).rejects.toMatchObject({ code: "data.unlikely_values" });
		const findLargest = async (...flags: string[]) =>
			Math.max(
				...(await read(...data, ...flags)).sites.flatMap(({ table }) => table.get("age")!.map(Number)),
			);
		expect(await findLargest("--missing-values", "age=999")).toBe(59);
		expect(await findLargest("--accept")).toBe(999);
	});

	it("are split by their site column, and every omission is named", async () => {
		const { sites, sizes, notices } = await read(
			"--data",
			messy,
			"--label",
			"outcome",
			"--site-column",
			"city",
		);
		expect(sizes).toEqual([
			["Bern", 69],
			["Graz", 27],
			["Linz", 2],
		]);
		const { schema, table } = sites[2]!;
		expect(schema).toMatchObject({ name: "rehearsal-only", label: { classes: ["alive", "died"] } });
		expect(columnsOf(schema.features)).toEqual([
			{ name: "weight", kind: "number", bounds: [60, 160], missing: 111.5 },
			{ name: "admitted", kind: "date", bounds: ["2020-02-01", "2020-02-28"] },
			{ name: "result", kind: "category", values: ["-ve", "+", 'a "b"'] },
		]);
		expect(Object.fromEntries(table)).toEqual({
			patient_id: ["P48", "P49"],
			weight: ["157.5", "158.5"],
			admitted: ["2020-02-14", "2020-02-15"],
			result: ["-ve", 'a "b"'],
			outcome: ["alive", "alive"],
		});
		for (const part of [
			"1 cells that are not a number",
			'"patient_id" identifies persons',
			'"outcome" has no value',
			'"city" has no value',
			"free text: note",
			"empty: ward",
		])
			expect(notices.join("\n")).toContain(part);
	});

	it("keep the categories that a data frame declares, in their order", async () => {
		const rows = Array.from(
			{ length: 120 },
			(_, row) => `${row % 3},${row % 2 ? "yes" : "no"},${row},${row % 2}`,
		);
		const data = await file("factors.csv", ["stage,treated,serial,y", ...rows]);
		const schemaWith = async (categories: unknown) => {
			const declared = await file("categories.json", [JSON.stringify(categories)]);
			return (await read("--data", data, "--label", "y", "--categories-file", declared)).sites[0]!.schema;
		};

		const serial = rows.map((_, row) => String(row));
		const schema = await schemaWith({
			stage: ["2", "9", "0", "1"],
			treated: ["yes", "no"],
			serial,
			y: ["1", "0"],
		});
		expect(schema.label).toMatchObject({ classes: ["1", "0"] });
		expect(columnsOf(schema.features)).toEqual([
			{ name: "stage", kind: "category", values: ["2", "0", "1"] },
			{ name: "treated", kind: "category", values: ["yes", "no"] },
		]);

		await expect(schemaWith({ stage: ["0", "1"] })).rejects.toThrow("does not list");
		await expect(schemaWith({ grade: ["0"] })).rejects.toThrow('no column "grade"');
		await expect(schemaWith({ stage: "0" })).rejects.toThrow("must be a readable JSON file");
	});

	it("merge their smallest sites to fit --nodes", async () => {
		const { sizes } = await read("--data", messy, "--site-column", "city", "--nodes", "2");
		expect(sizes).toEqual([
			["Bern", 70],
			["2 other sites", 29],
		]);
	});

	it("keep each person at one site, and on one side of the test set", async () => {
		const { sites: all } = await read("--data", messy, "--person", "patient_id");
		const { sites, test } = withTestSet(all);
		const persons = [test, ...sites.map(({ table }) => table)].map((one) => new Set(one.get("patient_id")));
		expect(persons.map(({ size }) => size)).toEqual([10, 8, 8, 8, 8, 8]);
		expect(persons.reduce((one, other) => one.union(other)).size).toBe(50);
	});

	it("keep numbers under a name such as donor, unless a model would learn from them", async () => {
		const rows = Array.from(
			{ length: 100 },
			(_, row) => `${20 + (row % 37)},${row >> 1},${row % 7},${row % 2}`,
		);
		const path = await file("donors.csv", ["donor,donor_id,dose,died", ...rows]);
		const { sites, notices } = await read("--data", path);
		expect([...sites[0]!.table.keys()]).toEqual(["donor_id", "donor", "dose", "died"]);
		expect(notices.join()).toContain('"donor_id" identifies persons');
		expect((await read("--data", path, "--label", "died", "--no-person")).notices).toContain(
			"Left out as ids or free text: donor, donor_id.",
		);
	});

	it("may be one file for each site, in different formats", async () => {
		const north = await file("north.csv", ["dose;only", "1,5;a", "2,25;b"]);
		const south = await file("south.jsonl", ['{"dose": 7.5}']);
		const { sites, notices } = await read("--data", north, south);
		expect(sites.map(({ name, table }) => [name, [...table]])).toEqual([
			["north", [["dose", ["1.5", "2.25"]]]],
			["south", [["dose", ["7.5"]]]],
		]);
		expect(notices).toContainEqual(
			expect.stringContaining("Columns left out because some files lack them: only."),
		);
	});

	it.each([
		[100, ["code", "kept"]],
		[101, ["kept"]],
	])("keep a column of %i codes only if the 50 commonest cover half of it", async (codes, kept) => {
		const rows = Array.from({ length: 3 * codes }, (_, row) => `c${row % codes},${"xz"[row % 2]}`);
		const { sites } = await read("--data", await file("codes.csv", ["code,kept", ...rows]));
		expect([...sites[0]!.table.keys()]).toEqual(kept);
	});

	it("keep their times of day and their codes, but get no codes for a person", async () => {
		const rows = Array.from({ length: 4500 }, (_, row) => {
			const day = `${1 + (row % 28)}.03.2022`;
			return [
				`${day} ${row % 24}:31`,
				day,
				`K${row % 150}`,
				101 + 7 * (row % 40),
				20 + (row % 60),
				`M${row % 150}`,
				row % 2,
			];
		});
		const path = await file("rich.csv", ["came,day,procedure,unit,age,member,y", ...rows.map(String)]);

		await expect(read("--data", path, "--label", "y")).rejects.toThrow(/--person member.*--no-person/);
		const { sites, notices } = await read("--data", path, "--label", "y", "--no-person");

		const { schema, table } = sites[0]!;
		expect(columnsOf(schema.features)).toMatchObject([
			{
				name: "came",
				kind: "timestamp",
				parts: ["hour", "weekday", "month"],
				bounds: ["2022-03-01", "2022-03-28"],
			},
			{ name: "day", kind: "timestamp", parts: ["weekday", "month"] },
			{ name: "procedure", kind: "category", codes: true },
			{ name: "unit", kind: "number", codes: "nearest" },
			{ name: "age", kind: "number" },
		]);
		expect(columnsOf(schema.features)[4]).not.toHaveProperty("codes");
		expect(new Set(table.get("came")!.map((cell) => cell.slice(11))).size).toBe(24);
		expect(notices.filter((notice) => /came|procedure/.test(notice))).toEqual([
			'In column "came", times within the same hour count as one value.',
		]);
	});

	it("keep the bounds of a given schema", async () => {
		const given = registeredSchemaShape.parse({
			name: "public",
			features: {
				scale: "unit",
				columns: { admitted: { kind: "date", bounds: ["2000-01-01", "2030-01-01"] } },
			},
		});
		const readWith = (...flags: string[]) =>
			readSites(parseOptions(["--data", messy, ...flags]).own!, given, () => undefined);
		await expect(readWith()).rejects.toMatchObject({ code: "data.choose_unit" });
		const [site] = await readWith("--no-person");
		expect([site!.schema, [...site!.table.keys()]]).toEqual([given, ["admitted"]]);
	});

	it.each([
		["--label age", 'has no column "age"'],
		["--ignore age", 'has no column "age"'],
		["--label note", "must hold numbers or at most 50 classes"],
		["--label ward", "at least two different values"],
		["--site-column ward", "names 1 site, but 2 are needed"],
		["--site-column note", "names 100 sites, and the limit is 20"],
		["--site-column city --label city", "must name different columns"],
		["--no-job", "--no-job needs --keep"],
		["--drop 0.2", "need a bundled dataset"],
	])("refuse %s", async (flags, message) => {
		await expect(read("--data", messy, ...flags.split(" "))).rejects.toThrow(message);
	});

	it("are refused past the limit on cells", async () => {
		const source = { path: messy, stated: {} };
		expect(rowCount((await readTable(source, 800, () => undefined)).table)).toBe(100);
		await expect(readTable(source, 799, () => undefined)).rejects.toThrow("takes at most");
	});

	it("are copied unchanged to a private file", async () => {
		const path = join(folder, "copy.csv");
		await writeTable(path, new Map([["a b", ["=1", "-2", 'x,"y"', ""]]]));
		expect(await readFile(path, "utf8")).toBe('"a b"\n"=1"\n-2\n"x,""y"""\n""\n');
		expect((await stat(path)).mode & 0o777).toBe(0o600);
	});
});

describe("a mapping", () => {
	const schema = registeredSchemaShape.parse({
		name: "shared",
		label: { kind: "class", column: "outcome", classes: ["alive", "died"] },
		features: {
			scale: "symmetric",
			columns: [
				{ name: "age", kind: "number", bounds: [0, 100] },
				{ name: "height", kind: "number", bounds: [0, 250], missing: 170 },
				{ name: "smokes", kind: "yes-no" },
			],
		},
	});
	const mapping = [
		'age: { values: { "> 89": "90" } }',
		'height: { column: metres, factor: 100, missingValues: ["9"] }',
		'smokes: { values: { "1": "no", "2": "yes" } }',
		"outcome: { column: status, values: { A: alive, D: died } }",
		"ignore: [height]",
	];

	async function flags(): Promise<string[]> {
		const north = await file("mapped-north.csv", [
			"age;metres;smokes;status;height",
			"> 89;1,15;1;D;tall",
			"40;9;2;A;short",
		]);
		const south = await file("mapped-south.csv", [
			"years,height,smokes,outcome",
			"50,180,yes,alive",
			"51,181,no,died",
		]);
		const mappings = [await file("north.yaml", mapping), await file("south.yaml", ["age: years"])];
		return ["--data", north, south, ...mappings.flatMap((path) => ["--mapping", path])];
	}

	it("gives each file the schema's names, codes and units", async () => {
		const [north, south] = await readSites(parseOptions(await flags()).own!, schema, () => {});
		expect(Object.fromEntries(north!.table)).toEqual({
			age: ["90", "40"],
			height: ["115", ""],
			smokes: ["no", "yes"],
			outcome: ["died", "alive"],
		});
		expect(south!.table.get("age")).toEqual(["50", "51"]);
	});

	it("is refused without a schema, or beside too few files", async () => {
		const given = await flags();
		await expect(read(...given)).rejects.toThrow("pass --schema too");
		expect(() => parseOptions([...given, "--mapping", "third.yaml"])).toThrow("once for each");
	});
});

describe("a given schema", () => {
	const schema = registeredSchemaShape.parse({
		name: "shared",
		label: { kind: "class", column: "grade", classes: ["0", "1"], otherwise: "0" },
		features: {
			scale: "symmetric",
			columns: [{ name: "dose", kind: "number", bounds: [-100, 10_000], missing: 1, decimal: "point" }],
		},
	});

	async function readRows(rows: string, mapping: string, flags = "") {
		const paths = await Promise.all(
			["a", "b"].map((name) => file(`given-${name}.csv`, ["MG;grade", ...rows.split(" ")])),
		);
		const path = await file("given.yaml", [`dose: { column: mg, ${mapping} }`]);
		const { own } = parseOptions([
			"--data",
			...paths,
			"--mapping",
			path,
			...flags.split(" ").filter(Boolean),
		]);
		const notices: string[] = [];
		const [site] = await readSites(own!, schema, (notice) => notices.push(notice));
		const cells = site!.table.get("dose")!.map((dose, row) => `${dose};${site!.table.get("grade")![row]}`);
		return { rows: cells.join(" "), notices };
	}

	it.each([
		["the mapping's decimal mark", "1,500;0 3,250;1", "decimal: comma", "", "1.5;0 3.25;1"],
		["a flag with the file's name", "1,500;0 3,250;1", "", "--decimal mg=comma", "1.5;0 3.25;1"],
		["a flag with the schema's name", "-99;0 3;1", "factor: 2", "--missing-values dose=-99", ";0 6;1"],
		["a negative code", "-99;0 3;1", "", "--missing-values -99", ";0 3;1"],
		["a listed value that is a code elsewhere", "0;0 3;1", "", "--missing-values 0", ";0 3;1"],
		[
			"thousands that look like a code",
			"9.000;0 3,5;1",
			"decimal: comma",
			"--missing-values 9",
			"9000;0 3.5;1",
		],
		["other classes", "1;none 3;1", "", "", "1;0 3;1"],
	])("reads %s", async (_, rows, mapping, flags, expected) => {
		expect((await readRows(rows, mapping, flags)).rows).toBe(expected);
	});

	it("names the user's own record that is unreadable", async () => {
		await expect(readRows("3,5;0 1.5;1", "decimal: comma")).rejects.toThrow(
			/given-a.csv.*these records: 2\./,
		);
	});

	it("names the columns that the schema lacks", async () => {
		const paths = await Promise.all(
			["a", "b"].map((name) => file(`wide-${name}.csv`, ["dose,grade,ward", "1,0,x", "2,1,y"])),
		);
		const notices: string[] = [];
		await readSites(parseOptions(["--data", ...paths]).own!, schema, (notice) => notices.push(notice));
		expect(notices).toContain("Columns left out because the schema lacks them: ward.");
		expect((await readRows("1;0 3;1", "")).notices.join()).not.toMatch(/Left out|Columns left out/);
	});

	it("stops at a code within the bounds, until it is declared or accepted", async () => {
		const rows = "-99;0 -99;1 3;0 4;1";
		await expect(readRows(rows, "")).rejects.toThrow(/--missing-values mg=-99.*pass --accept/);
		expect((await readRows(rows, "", "--missing-values mg=-99")).rows).toBe(";0 ;1 3;0 4;1");
		expect((await readRows(rows, "", "--accept")).rows).toBe(rows);
	});
});
