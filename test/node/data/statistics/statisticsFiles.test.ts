/** SPSS, Stata and SAS files. fixtures/make.py shows what each holds. */
import { execFileSync } from "node:child_process";
import {
	appendFileSync,
	copyFileSync,
	mkdtempSync,
	readdirSync,
	readFileSync,
	statSync,
	writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { UNDESCRIBED_READING, undescribed } from "#node/data/describing/undescribed.ts";
import { takesLabels } from "#node/data/files/statistics/labelChoice.ts";
import { inUtf8 } from "#node/data/files/textBytes.ts";
import { openTable } from "#node/data/sources/fileSource.ts";
import { type FileLocation, fileLocationSchema, recognized } from "#node/data/sources/location.ts";
import { withVariableLabels } from "#node/training/draft/variableLabels.ts";
import { fixture as otherFixture, refusal, schemaOf, scratch, tableIn } from "../files/tables.ts";
import { HAS_PYREADSTAT, usePyreadstat } from "./python.ts";

const { folder, saved } = scratch();
const fixture = (name: string) => join(import.meta.dirname, "fixtures", name);
const SUED = 'Süd, "B"';
usePyreadstat();

function copied(names: Record<string, string>): string {
	const into = mkdtempSync(join(folder, "copy-"));
	for (const [name, original] of Object.entries(names)) copyFileSync(fixture(original), join(into, name));
	return into;
}

async function textAt({ path, format }: FileLocation): Promise<string> {
	return Buffer.concat(await Array.fromAsync(inUtf8({ ...format!, path }, "utf-8"))).toString();
}

/** Some tests write their files with pyreadstat. */
const itWithPython = it.skipIf(!HAS_PYREADSTAT);

describe("a file", () => {
	it.each(["ward.sav", "ward.zsav"])("reads the labels, missing codes and dates of %s", async (name) => {
		expect(await tableIn(fixture(name))).toEqual({
			names: ["ward", "pain", "weight", "sex", "born", "seen", "stay"],
			rows: [
				["surgery", "0", "71.1250", "female", "1980-04-03", "1980-04-03 23:59:59", "90000"],
				[SUED, "3", "", "male", "1900-01-31", "1900-01-31 23:59:59", "60"],
				["", "7", "", "", "2024-01-31", "2024-01-31 23:59:59", ""],
				["surgery", "10", "0.1", "female", "", "1960-01-01 23:59:59", "0"],
			],
			warnings: [
				'SPSS file: Cells with a missing-value code are treated as missing: "ward" (1 row), "weight" (2 rows), "sex" (1 row), "born" (1 row).',
				'SPSS file: Codes are replaced by their labels: "ward" (3 rows), "sex" (3 rows).',
				expect.stringMatching(/read as their codes.*: "pain" \(2 rows\)\.$/),
				'SPSS file: Dates and times are converted: "born" (3 rows), "seen" (4 rows).',
				'SPSS file: Times of day and durations are read as seconds: "stay" (3 rows).',
			],
		});
	});

	it("reads Stata's .a, encoded numbers, and dates in any display format", async () => {
		const { rows, warnings } = await tableIn(fixture("ward.dta"));
		expect(rows).toEqual([
			["surgery", "50", "1980-04-03", "1960-01-01", "1980-04-03 23:59:59"],
			[SUED, "12.5", "1900-01-31", "1980-04-01", "1900-01-31 23:59:59"],
			["", "50", "2024-01-31", "1959-12-01", "2024-01-31 23:59:59"],
			["surgery", "12.5", "1960-01-01", "", "1960-01-01 23:59:59"],
		]);
		expect(warnings[0]).toMatch(/missing: "ward" \(1 row\)\.$/);
	});

	it.each(["visits-114.dta", "visits.xpt"])("reads the numbers of %s", async (name) => {
		const text = await textAt(await recognized({ path: otherFixture(name) }));
		expect(text).toBe("age,dose\r\n54,1.2340\r\n61,0.1\r\n47,\r\n70,2.5\r\n");
	});

	it("takes the encoding of an old Stata file, and of no file that names its own", async () => {
		const [path, stated] = [fixture("polish.dta"), { encoding: "windows-1252" } as const];
		expect((await tableIn(path)).warnings).toEqual([expect.stringContaining("--encoding")]);
		const polish = await recognized({ path, stated: { encoding: "windows-1250" } });
		expect(await textAt(polish)).toBe("city,dose\r\nŁódź,0.1\r\nKielce,2.5\r\n");
		expect(await textAt(await recognized({ path: fixture("ward.dta"), stated }))).toContain("Süd");
	});

	it("takes SAS's labels from the catalog beside the file, and notices its change", async () => {
		const into = copied({ "a.sas7bdat": "ward.sas7bdat", "FORMATS.sas7bcat": "ward.sas7bcat" });
		const location = fileLocationSchema.parse(await recognized({ path: join(into, "a.sas7bdat") }));
		expect(await textAt(location)).toBe(
			"ward,born\r\nsurgery,1980-04-03\r\nmedicine,1900-01-31\r\n,2024-01-31\r\nsurgery,1960-01-01\r\n",
		);

		appendFileSync(join(into, "FORMATS.sas7bcat"), "\0");
		await expect(textAt(location)).rejects.toMatchObject({ code: "data.changed" });
	});

	// Byte 70 of a header names the encoding: 0 for none, 20 for UTF-8, 60 for Windows-1250 and 62 for Windows-1252.
	it.each([
		["the table's UTF-8", 20, 0, "c3817265612d3034", "Área-04"],
		["the table's code page", 60, 0, "a3f3649f2d303034", "Łódź-004"],
		["its own encoding", 20, 62, "6de9646963696e65", "médicine"],
	])("reads a SAS catalog in %s", async (_, tableEncoding, catalogEncoding, hex, label) => {
		const into = copied({});
		const [table, catalog] = [readFileSync(fixture("ward.sas7bdat")), readFileSync(fixture("ward.sas7bcat"))];
		catalog.write(hex, catalog.indexOf("medicine"), "hex");
		table[70] = tableEncoding;
		catalog[70] = catalogEncoding;
		writeFileSync(join(into, "a.sas7bdat"), table);
		writeFileSync(join(into, "a.sas7bcat"), catalog);
		expect((await tableIn(join(into, "a.sas7bdat"))).rows[1]![0]).toBe(label);
	});

	itWithPython.each(["sas7bdat", "dta", "sav"])(
		"drops a letter that is cut off in a %s file",
		async (kind) => {
			const path = join(folder, `cut.${kind}`);
			const write = `import sys, pandas, pyreadstat
pyreadstat.write_${kind}(pandas.DataFrame({"note": ["abcde\\u00fc"] * 2}), sys.argv[1])`;
			execFileSync("python3", ["-c", write, path]);
			const bytes = readFileSync(path);
			bytes.write("abcdef\xc3", bytes.indexOf("abcdeü"), "latin1");
			writeFileSync(path, bytes);
			expect((await tableIn(path)).rows).toEqual([["abcdef"], ["abcdeü"]]);
		},
	);

	it("says when SAS's labels are not at hand", async () => {
		const { rows, warnings } = await tableIn(join(copied({ a: "ward.sas7bdat" }), "a"));
		expect(rows.map(([ward]) => ward)).toEqual(["1", "2", "", "1"]);
		expect(warnings).toContainEqual(expect.stringMatching(/formats\.sas7bcat.*: "ward" \(3 rows\)\.$/));
	});

	it("reads a folder of SAS files with their catalog", async () => {
		const table = "ward.sas7bdat";
		const path = copied({ "a.sas7bdat": table, "b.sas7bdat": table, "formats.sas7bcat": "ward.sas7bcat" });
		expect(await undescribed({ path }, UNDESCRIBED_READING)).toMatchObject({
			records: 8,
			warnings: expect.arrayContaining([expect.stringMatching(/b\.sas7bdat.*labels: "ward" \(3 rows\)/)]),
		});
	});

	itWithPython(
		"reads each record of a long file once, and counts merged, unlabelled and empty ones",
		async () => {
			const path = join(folder, "long.sav");
			const write = `import sys, pandas, pyreadstat
table = pandas.DataFrame({"id": [*range(60_000), None], "ward": [1, 2, 3] * 19_999 + [7, 7, 1, None]})
pyreadstat.write_sav(table, sys.argv[1], row_compress=True, variable_value_labels={"ward": {1: "a", 2: "b", 3: "b"}})`;
			execFileSync("python3", ["-c", write, path]);

			const { rows, warnings } = await tableIn(path);
			expect(rows.map(([id]) => id).join()).toBe(Array.from({ length: 60_000 }, (_, id) => id).join());
			expect(warnings).toEqual([
				expect.stringMatching(/their labels: "ward" \(59998 rows\)\.$/),
				expect.stringMatching(/no label.*: "ward" \(2 rows\)\.$/),
				expect.stringMatching(/one value: "ward" \(39998 rows\)\.$/),
				expect.stringMatching(/left out: 1\.$/),
			]);
		},
	);

	it("keeps its copy private, and only while the table is open", async () => {
		const copiesFolder = mkdtempSync(join(folder, "copies-"));
		const location = await recognized({ path: fixture("ward.xpt") });
		const { engine } = await openTable(location, { limits: { threads: 1, memoryMiB: 256 }, copiesFolder });
		const modes = readdirSync(copiesFolder, { recursive: true, encoding: "utf8" }).map(
			(name) => statSync(join(copiesFolder, name)).mode & 0o777,
		);
		engine.close();

		expect(modes).toEqual([0o700, 0o600]);
		expect(readdirSync(copiesFolder)).toEqual([]);
	});

	it("refuses files that are cut, packed, or hold two tables", async () => {
		const [transport, sas] = [readFileSync(fixture("ward.xpt")), readFileSync(fixture("ward.sas7bdat"))];
		const cases = [
			[readFileSync(fixture("ward.sav")).subarray(0, -70), "data.unreadable", /SPSS file is damaged/],
			[readFileSync(fixture("ward.dta")).subarray(0, -300), "data.unreadable", /Stata file is damaged/],
			[sas.subarray(0, -100), "data.unreadable", /SAS file is damaged/],
			[transport.subarray(0, -60), "data.unreadable", /SAS file is damaged/],
			[Buffer.concat([transport, transport.subarray(240)]), "data.unreadable", /several tables/],
			[gzipSync(sas), "data.wrong_format", /inside gzip.*Unpack/],
		] as const;
		for (const [content, code, message] of cases)
			await expect(recognized({ path: saved(content) })).rejects.toMatchObject(refusal(code, message));
	});

	itWithPython(
		"notices a cut within a transport file's record, or within the labels of an old Stata file",
		async () => {
			const [transport, stata] = [join(folder, "whole.xpt"), join(folder, "whole.dta")];
			const write = `import sys, pandas, pyreadstat
table = pandas.DataFrame({name: [1, 2] * 10 for name in "abc"})
pyreadstat.write_xport(table, sys.argv[1])
pyreadstat.write_dta(table, sys.argv[2], version=12, variable_value_labels={"a": {1: "female", 2: "male"}})`;
			execFileSync("python3", ["-c", write, transport, stata]);

			await expect(recognized({ path: saved(readFileSync(transport).subarray(0, -80)) })).rejects.toThrow(
				"damaged or cut short",
			);
			expect((await tableIn(saved(readFileSync(stata).subarray(0, -10)))).warnings).toContainEqual(
				expect.stringMatching(/truncated.*"a" \(20 rows\)\.$/),
			);
		},
	);

	it("drafts descriptions and units from the variable labels", async () => {
		const columns = ["weight", "pain", "stay"].map((name) => ({
			name,
			kind: "number" as const,
			hasGaps: true,
		}));
		const draft = { name: "ward", label: { kind: "none" }, columns } as const;
		const labelled = await withVariableLabels(draft, fixture("ward.sav"), undefined);
		expect(labelled.columns.map(({ unit }) => unit)).toEqual(["kg", undefined, "seconds"]);
		expect(labelled.descriptions?.get("ward")).toBe("Ward [2J at admission");
	});
});

it("needs no Python, whatever ALTHING_PYTHON names", async () => {
	const { PATH } = process.env;
	vi.stubEnv("ALTHING_PYTHON", "/no such/python").stubEnv("PATH", "");
	onTestFinished(() => void vi.stubEnv("ALTHING_PYTHON", undefined).stubEnv("PATH", PATH));
	expect((await tableIn(fixture("ward.dta"))).rows).toHaveLength(4);
});

describe("labels or codes", () => {
	const variable = (labels: Record<string, string>, withLabel = 100, unlabelledValues = 0) => ({
		...{ name: "X", labels: Object.entries(labels) },
		...{ filled: 100, withLabel, unlabelledValues },
	});
	const SEX = { 1: "female", 2: "male" };

	it.each([
		[true, variable(SEX, 90, 1)],
		[false, variable(SEX, 89, 1)],
		[false, variable({ 0: "none", 99: "unknown" }, 95, 2)],
		[false, variable({})],
	])("without a schema, labels: %s", (expected, one) => {
		expect(takesLabels(one, undefined)).toBe(expected);
	});

	it.each([
		[true, SEX, { kind: "category", values: ["Female", "Male"] }],
		[true, SEX, { kind: "category", values: [], codes: true }],
		[false, SEX, { kind: "category", values: [1, 2] }],
		[false, SEX, { kind: "number", bounds: [0, 9] }],
		[true, { 1: "50", 2: "12.5" }, { kind: "number", bounds: [0, 9] }],
		[true, { 1: "54", 2: "> 89", 3: "NA" }, { kind: "number", bounds: [0, 99] }],
		[true, { 1: "54", 2: "61", 3: "unknown" }, { kind: "number", bounds: [0, 99] }],
		[false, { 1: "none", 2: "2", 3: "3", 4: "4", 5: "worst" }, { kind: "number", bounds: [0, 9] }],
		[false, { 0: "0", 1: "1-5", 2: "> 5" }, { kind: "number", bounds: [0, 9] }],
		[true, { 0: "Yes", 1: "No, never" }, { kind: "yes-no" }],
		[true, { 0: "Yes", 1: "No" }, { kind: "yes-no" }],
		[true, { 1: "Yes", 2: "No" }, { kind: "yes-no" }],
		[false, { 0: "alive", 1: "dead" }, { kind: "yes-no" }],
	])("a schema decides whatever the records: %s for %j as %j", (expected, labels, x) => {
		for (const one of [variable(labels), variable(labels, 0, 2)])
			expect(takesLabels(one, schemaOf({ x }))).toBe(expected);
	});

	it("takes a person's label, because codes differ between files", () => {
		expect(takesLabels(variable(SEX, 0, 2), schemaOf({ y: { kind: "yes-no" } }, { person: "x" }))).toBe(true);
	});
});
