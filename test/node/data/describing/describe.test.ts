import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { parse } from "yaml";
import { createOutput } from "#node/cli/common/output.ts";
import { describeFile } from "#node/cli/data/describeFile.ts";
import { askSchema } from "#node/cli/data/describeWizard.ts";
import { readSchemaFile } from "#node/cli/data/schemaFile.ts";
import { type ColumnLook, lookOf } from "#node/data/describing/columnLook.ts";
import { lookInto } from "#node/data/describing/fileLook.ts";
import { proposalText, unitIn } from "#node/data/describing/proposal.ts";
import { declaredColumns } from "#node/training/draft/declaredColumns.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";

let folder: string;
beforeAll(() => {
	folder = mkdtempSync(join(tmpdir(), "althing-describe-"));
});
afterAll(() => rmSync(folder, { recursive: true }));

const quiet = createOutput(true, { stdout: { write: () => {} }, stderr: { write: () => {} } });

/** As a spreadsheet in German saves it. */
function patients(): string {
	const rows = Array.from({ length: 60 }, (_, i) =>
		[
			`Name ${i}`,
			`${50 + i},5`,
			["Ja", "Nein", ""][i % 3],
			["Chirurgie", "Medizin"][i % 2],
			`${(i % 28) + 1}.05.2024`,
			i % 3,
			`${1000 * i + 999}`,
		].join(";"),
	);
	const path = join(folder, "Pati\u00ebnten 2024.csv");
	writeFileSync(path, ["Name;Gewicht (kg);raucht;Station;Aufnahme;Kinder;Kosten", ...rows].join("\n"));
	return path;
}

describe("lookInto", () => {
	it("finds dates and numbers above a footnote, and warns", async () => {
		const rows = Array.from({ length: 200 }, (_, i) => `2024-01-${10 + (i % 21)},${i}`);
		const path = join(folder, "footnote.csv");
		writeFileSync(path, ["day,cost", ...rows, "Source: ward,in euros"].join("\n"));
		const { columns, warnings } = await lookInto({ path });
		expect(columns.map(({ kind }) => kind)).toEqual(["date", "number"]);
		expect(warnings).toEqual([
			expect.stringMatching(/"day" contains dates/),
			expect.stringMatching(/"cost" contains numbers/),
		]);
	});

	it("keeps few numbers and a rare text as categories", () => {
		expect(lookOf("a", new Map(Object.entries({ 1: 500, 2: 500, 3: 500, "4+": 1 }))).kind).toBe("category");
	});

	it("takes a column of zeros for numbers", () => {
		expect(lookOf("start", new Map([["0", 50]])).kind).toBe("number");
	});

	it("notices a repeated id that files spell differently", () => {
		const ids = Array.from({ length: 30 }, (_, i) => [`${i + 1}`, `${i + 1}.0`, `00${i + 1}`]).flat();
		expect(lookOf("patient_id", new Map(ids.map((id) => [id, 1]))).isRepeatedId).toBe(true);
	});

	it("tells kinds of columns apart, and which have gaps", async () => {
		const { columns: looks } = await lookInto({ path: patients() });
		const kinds = Object.fromEntries(looks.map(({ name, kind }) => [name, kind]));
		expect(kinds).toEqual({
			Name: "names",
			"Gewicht (kg)": "number",
			raucht: "yes-no",
			Station: "category",
			Aufnahme: "date",
			Kinder: "number",
			Kosten: "number",
		});
		expect(looks.filter(({ hasGaps }) => hasGaps).map(({ name }) => name)).toEqual(["raucht"]);
		expect(looks.filter(({ isMeasured }) => isMeasured).map(({ name }) => name)).toEqual([
			"Gewicht (kg)",
			"Kosten",
		]);
	});

	it.each<[string, string[], ColumnLook["kind"]]>([
		["smoker", ["0", "1"], "yes-no"],
		["smoker", ["yes", "NO"], "yes-no"],
		["patient_id", Array.from({ length: 30 }, (_, i) => String(1000 + i)), "names"],
		["dose", Array.from({ length: 30 }, (_, i) => String(1000 + i)), "number"],
		["remark", Array.from({ length: 30 }, (_, i) => `saw her on day ${i}`), "names"],
		["born", ["1980-02-29", "2001-01-01"], "date"],
		["empty", [""], "category"],
	])("takes %s with %j for %s", (name, cells, kind) => {
		const counted = new Map(cells.map((cell) => [cell, 1]));
		expect(lookOf(name, counted).kind).toBe(kind);
	});

	it("takes few whole numbers for classes, and fractions for a quantity", () => {
		const look = (cells: string[]) => lookOf("a", new Map(cells.map((cell) => [cell, 5])));
		expect(look(["1", "2", "3"]).isMeasured).toBe(false);
		expect(look(["1", "2.5", "3"]).isMeasured).toBe(true);
	});
});

describe("althing data describe", () => {
	it("writes a file to complete, with nothing of the records in it", async () => {
		const output = join(folder, "patients.yaml");
		const { text, open } = await describeFile(patients(), { output, label: "Kosten" }, quiet);
		expect(readFileSync(output, "utf8")).toBe(text);
		for (const secret of ["Chirurgie", "Medizin", "50", "109", "999", "Name 1"])
			expect(text).not.toMatch(new RegExp(`\\b${secret}\\b`));
		expect(text).toContain("Never use the records");
		const proposed = parse(text);
		expect(proposed).toMatchObject({
			name: "patienten-2024",
			label: { kind: "number", column: "Kosten" },
			ignore: ["Name"],
		});
		expect(proposed.features.columns.raucht).toMatchObject({ kind: "yes-no", yes: ["Ja"], no: ["Nein"] });
		expect(Object.keys(proposed.features.columns)).toEqual([
			"Gewicht (kg)",
			"raucht",
			"Station",
			"Aufnahme",
			"Kinder",
		]);
		expect(open).toEqual([
			"label.bounds",
			"features.columns.Gewicht (kg).bounds",
			"features.columns.Station.values",
			"features.columns.Aufnahme.bounds",
			"features.columns.Kinder.bounds",
		]);
		expect(datasetSchemaShape.safeParse(proposed).success).toBe(false);
		await expect(describeFile(patients(), { output }, quiet)).rejects.toMatchObject({
			code: "usage.file_exists",
		});
		await expect(describeFile(patients(), { label: "Nome" }, quiet)).rejects.toMatchObject({
			code: "usage.no_such_column",
			message: expect.stringContaining("Station"),
		});
	});

	it("lists all that is left to fill by kind, with the flags that fill it", async () => {
		const output = join(folder, "open.yaml");
		await describeFile(patients(), { output, label: "Kosten" }, quiet);
		await expect(readSchemaFile(output)).rejects.toThrow(
			/bounds of the label, Gewicht \(kg\), Aufnahme, Kinder \(loose .*--default-bounds\)\n {2}values of Station \(/,
		);
	});

	it("becomes a whole schema by flags, and accepts empty cells that this file lacks", async () => {
		const output = join(folder, "flags.yaml");
		const flags = {
			label: "Kosten",
			defaultBounds: "0,1e6",
			bounds: ["Aufnahme=2000-01-01,2040-01-01"],
			categories: ["Kinder=0,1,2"],
			ignore: ["Station"],
		};
		expect((await describeFile(patients(), { ...flags, output }, quiet)).open).toEqual([]);
		expect((await readSchemaFile(output)).description).toMatchObject({
			label: { kind: "number", bounds: [0, 1e6] },
			features: {
				columns: [
					{ name: "Gewicht (kg)", unit: "kg", bounds: [0, 1e6], missing: 5e5 },
					{ name: "raucht", yes: ["Ja"], missing: "no" },
					{ name: "Aufnahme", kind: "date", missing: "2020-01-01" },
					{ name: "Kinder", kind: "category", values: ["0", "1", "2"] },
				],
			},
			ignore: ["Name", "Station"],
		});
	});

	it("has timestamps and codes where a model can learn from them", async () => {
		const rows = Array.from({ length: 4500 }, (_, i) => [
			`2022-03-04 ${10 + (i % 12)}:31`,
			`19${50 + (i % 40)}-01-02`,
			`K${i % 150}`,
			101 + 7 * (i % 40),
			`W${i % 4}`,
			`a${i % 150}@example.org`,
			2 + (i % 30),
		]);
		const [path, output] = [join(folder, "rich.csv"), join(folder, "rich.yaml")];
		writeFileSync(path, ["came,born,procedure,unit,ward,contact,y", ...rows].join("\n"));
		const bounds = ["came=2020-01-01,2030-01-01", "born=1900-01-01,2030-01-01"];
		const flags = { label: "y", defaultBounds: "0,1000", bounds, copyCategories: ["ward"] };

		await expect(describeFile(path, flags, quiet)).rejects.toThrow(/--person contact.*--no-person/);
		expect((await describeFile(path, { ...flags, person: false, output }, quiet)).open).toEqual([]);

		const { features, ignore } = datasetSchemaShape.parse((await readSchemaFile(output)).description);
		expect(columnsOf(features).map(({ name, kind, ...rest }) => [name, kind, "codes" in rest])).toEqual([
			["came", "timestamp", false],
			["born", "date", false],
			["procedure", "category", true],
			["unit", "number", true],
			["ward", "category", false],
		]);
		expect(ignore).toEqual(["contact"]);
		expect((await describeFile(path, { ...flags, person: false, label: undefined }, quiet)).open).toEqual([
			"features.columns.procedure.values",
		]);
	});

	it("writes out the default bounds for each column", async () => {
		const { text } = await describeFile(patients(), { label: "Kosten", defaultBounds: "0,500" }, quiet);
		expect(text.match(/bounds: \[ 0, 500 \]/g)).toHaveLength(3);
	});

	function wards(): string {
		const cells = [
			...new Array(20).fill("west"),
			...new Array(10).fill("none"),
			...new Array(9).fill("rare"),
			"",
		];
		const rows = cells.map(
			(ward, i) => `${ward},${ward && "secret"},${10 + (i % 2)},Name ${i},${i ? "home" : "died"}`,
		);
		const path = join(folder, "wards.csv");
		writeFileSync(path, ["ward,remark,zip,name,outcome", ...rows].join("\n"));
		return path;
	}

	it("copies the frequent categories of only the named columns, and says so", async () => {
		const { text, open } = await describeFile(
			wards(),
			{ label: "outcome", copyCategories: ["ward,outcome"] },
			quiet,
		);
		const { label, features } = parse(text);
		expect([label.classes, features.columns.ward.values]).toEqual([
			["died", "home"],
			["none", "west"],
		]);
		expect(open).toEqual(["features.columns.remark.values", "features.columns.zip.values"]);
		expect(text).toContain('"ward", "outcome" were copied from the records, without differential privacy');
		expect(text).not.toContain("secret");
	});

	it("copies categories from every file of a folder and from the end of a long file", async () => {
		const months = Array.from({ length: 12 }, (_, i) => `m${i + 10}`);
		const rowsOf = (month: string) => `${month},1.5\n`.repeat(2000);
		mkdirSync(join(folder, "months"));
		for (const month of months)
			writeFileSync(join(folder, "months", `${month}.csv`), `month,x\n${rowsOf(month)}`);
		writeFileSync(join(folder, "months.csv"), `month,x\n${months.map(rowsOf).join("")}`);

		for (const name of ["months", "months.csv"]) {
			const { text } = await describeFile(join(folder, name), { copyCategories: ["month"] }, quiet);
			expect(parse(text).features.columns.month.values).toEqual(months);
		}
	});

	it.each([
		["outcome", 'are left out, except those of the label "outcome".'],
		["ward", "are left out."],
	])("says which rare values of %s are copied", async (column, ending) => {
		const notes: string[] = [];
		const out = Object.assign(Object.create(quiet), { note: (text: string) => notes.push(text) });
		await describeFile(wards(), { label: "outcome", copyCategories: [column] }, out);
		expect(notes).toContainEqual(expect.stringContaining(ending));
	});

	it.each([
		[{ copyCategories: ["name"] }, /too many different values/],
		[{ copyCategories: ["wards"] }, /no column "wards"/],
		[{ copyCategories: ["zip"], person: "zip" }, /identifies persons/],
		[{ copyCategories: ["ward"], ignore: ["ward"] }, /declared twice/],
		[{ copyCategories: ["remark"], label: "remark" }, /fewer than two classes/],
		[{ defaultBounds: "9,1" }, /two increasing numbers/],
	])("refuses %j", async (flags, message) => {
		await expect(describeFile(wards(), flags, quiet)).rejects.toThrow(message);
	});

	it("asks about no column that flags have settled", async () => {
		const { columns, cells } = await lookInto({ path: wards() });
		const flags = { label: "outcome", copyCategories: ["ward,outcome,zip"], ignore: ["name", "remark"] };
		const asked: string[] = [];
		const ask = async (question: string) => (asked.push(question) > 1 ? "none" : "");
		const choice = await askSchema("wards", columns, ask, flags, (label) =>
			declaredColumns(flags, columns, cells, label),
		);
		expect(asked).toEqual([expect.stringContaining("public"), expect.stringContaining("person")]);
		expect(choice.label).toMatchObject({ classes: ["died", "home"] });
	});

	it("assumes no label, and describes only the listed columns", async () => {
		const { text, open } = await describeFile(patients(), { columns: ["Kosten", "raucht"] }, quiet);
		const draft = parse(text);

		expect(draft.label).toBeUndefined();
		expect(draft.features.columns).toMatchObject({
			Kosten: { missing: "middle" },
			raucht: { missing: "no" },
		});
		expect(open).toEqual(["features.columns.Kosten.bounds"]);
		expect(draft.ignore).toEqual(expect.arrayContaining(["Name", "Station", "Kinder"]));
		await expect(describeFile(patients(), { columns: ["Kostn"] }, quiet)).rejects.toMatchObject({
			code: "usage.no_such_column",
		});
	});

	it("asks for no replacement if there is no label", async () => {
		const questions: string[] = [];
		const looks = [{ name: "age", kind: "number", hasGaps: true, isMeasured: true }] as const;

		const choice = await askSchema("stays", looks, async (question) => {
			questions.push(question);
			return "";
		});

		expect(choice).toMatchObject({ label: { kind: "none" }, columns: [{ missing: "middle" }] });
		expect(questions.at(-1)).toMatch(/minimum and maximum/);
	});

	it("becomes a whole description by a person's answers", async () => {
		const look = (name: string, kind: ColumnLook["kind"], hasGaps = false, isMeasured = false) => ({
			name,
			kind,
			hasGaps,
			isMeasured,
		});
		const looks = [
			look("id", "names"),
			look("weight_kg", "number", true, true),
			look("ward", "category"),
			look("smoker", "yes-no", true),
			look("born", "date"),
			look("outcome", "category"),
		];
		const answers: [RegExp, string][] = [
			[/become public/, ""],
			[/which column identifies the person\?.*\[none\]/, ""],
			[/Which column will models predict\?.*\[none\]/, "ward 7"],
			[/invalid answer/, "outcome"],
			[/outcome: all classes/, "home, died"],
			[/id: .*\[ignore\]/, ""],
			[/weight_kg: .*\[number\]/, ""],
			[/unit\? \[kg\]/, ""],
			[/minimum and maximum/, "250 0"],
			[/invalid answer/, "0 250"],
			[/to fill them with/, "75"],
			[/ward: .*\[category\]/, ""],
			[/list of categories/, "surgery,medicine , surgery"],
			[/smoker: /, ""],
			[/to fill them with/, ""],
			[/born: /, ""],
			[/earliest and latest date/, "1900-01-01 2030-12-31"],
		];
		const asked = [...answers];
		const choice = await askSchema("stays", looks, async (question) => {
			const [pattern, answer] = asked.shift()!;
			expect(question).toMatch(pattern);
			return answer;
		});
		expect(asked).toEqual([]);
		const path = join(folder, "stays.yaml");
		writeFileSync(path, proposalText(choice));
		expect((await readSchemaFile(path)).description).toEqual({
			name: "stays",
			label: { kind: "class", column: "outcome", classes: ["home", "died"] },
			features: {
				scale: "symmetric",
				columns: [
					{ name: "weight_kg", kind: "number", unit: "kg", bounds: [0, 250], missing: 75 },
					{ name: "ward", kind: "category", values: ["surgery", "medicine"] },
					{ name: "smoker", kind: "yes-no" },
					{ name: "born", kind: "date", bounds: ["1900-01-01", "2030-12-31"] },
				],
			},
			ignore: ["id"],
		});
	});

	it("finds units in names", () => {
		expect(["weight_kg", "Height (cm)", "glucose [mg/dl]", "big", "age"].map(unitIn)).toEqual([
			"kg",
			"cm",
			"mg/dl",
			undefined,
			undefined,
		]);
	});
});

describe("texts in descriptions", () => {
	it("are what was typed, though YAML has numbers and truth values for them", async () => {
		const path = join(folder, "texts.yaml");
		writeFileSync(
			path,
			"name: a\nlabel: { kind: class, column: y, classes: [01, 1.0, true] }\nfeatures: { scale: unit, columns: { 007: { kind: category, values: [1e3, no] } } }\n",
		);
		const { label, features } = (await readSchemaFile(path)).description;
		expect(label).toMatchObject({ classes: ["01", "1.0", "true"] });
		expect(features).toMatchObject({ columns: [{ name: "007", values: ["1e3", "no"] }] });
	});
});
