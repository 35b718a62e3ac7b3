/** Codes that a flag, a schema or a mapping names in SPSS, Stata and SAS files. */
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { lookInto } from "#node/data/describing/fileLook.ts";
import { NamedCodes } from "#node/data/files/statistics/namedCodes.ts";
import { fileLocationSchema, recognized, type UnreadFile } from "#node/data/sources/location.ts";
import { sketchDeclaredSchema } from "#node/training/declarations.ts";
import { DATE, NUMBER, schemaOf, scratch } from "../files/tables.ts";
import { recordsIn } from "../reading.ts";
import { HAS_PYREADSTAT, usePyreadstat } from "./python.ts";

const { folder } = scratch();
const NONE = Number.NaN;
const ANSWER = { kind: "yes-no", missing: "no" };
const category = (...values: unknown[]) => ({ kind: "category", values });
const fixture = (name: string) => join(import.meta.dirname, "fixtures", name);
usePyreadstat();

const WRITE = `import os, sys, pandas, pyreadstat
os.chdir(sys.argv[1])
def write(name, cells, labels, **about):
    table = pandas.DataFrame({"n": range(len(cells)), "x": cells})
    getattr(pyreadstat, "write_" + name[-3:])(table, name, variable_value_labels={"x": labels}, **about)
for name in ["smoker.dta", "smoker.sav"]:
    write(name, [1, 2, -9, -2], {1: "Yes", 2: "No", -9: "Not recorded", -2: "Refused"})
write("letters.sav", ["f", "m", "X"], {"f": "female", "m": "male", "X": "Refused"})
write("age.dta", [30, 41, 52, -9, 90], {-9: "Not recorded", 90: "over 89"})
write("encoded.dta", [1, 2, -9, -2], {1: "50", 2: "1", -9: "Not recorded", -2: "Refused"})
write("extended.dta", [1, "a", "b", "c"], {1: "Yes", "a": "Refused"}, missing_user_values={"x": list("abc")})
write("declared.sav", [1, 8, 9], {1: "Yes", 9: "Refused"}, missing_ranges={"x": [8, 9]})
write("born.dta", [10, -9, -2], {-9: "Not recorded"}, variable_format={"x": "%td"})
write("twins.sav", [1, 8, 9], {1: "Yes", 8: "Unknown", 9: "Unknown"})
os.mkdir("waves")
write("waves/1.dta", [1, -9], {1: "Yes", -9: "Refused"})
write("waves/2.dta", [1, -9], {1: "No", -9: "Absent"})`;

type Reading = Pick<UnreadFile, "stated" | "mapping">;
const flag = (...missingValues: string[]): Reading => ({ stated: { missingValues } });
const own = (...missingValues: string[]): Reading => ({ stated: { formats: { x: { missingValues } } } });

describe.skipIf(!HAS_PYREADSTAT)("with pyreadstat", () => {
	beforeAll(() => void execFileSync("python3", ["-c", WRITE, folder]));

	it.each<[string, object, Reading, number[]]>([
		["smoker.dta", ANSWER, flag("-9", "-2"), [1, 0, NONE, NONE]],
		["smoker.sav", ANSWER, own("-9.0", "refused"), [1, 0, NONE, NONE]],
		["smoker.dta", { ...category("No", "Yes"), missingValues: [-9] }, {}, [1, 0, NONE, -1]],
		["smoker.dta", category(1, 2), { mapping: { x: { missingValues: ["Refused"] } } }, [0, 1, -1, NONE]],
		["smoker.sav", category("Yes", "No", -9), {}, [0, 1, 2, -1]],
		["smoker.sav", category("Yes", "No"), { mapping: { x: { values: { "-2": "No" } } } }, [0, 1, -1, 1]],
		["letters.sav", category("female", "male", "Refused"), flag("X"), [0, 1, NONE]],
		[
			"age.dta",
			NUMBER,
			{ ...flag("Not recorded"), mapping: { x: { values: { "over 89": "93" } } } },
			[30, 41, 52, NONE, 93],
		],
		["encoded.dta", NUMBER, flag("-9", "-2", "2"), [50, 1, NONE, NONE]],
		[
			"extended.dta",
			category("Yes", "No", ".c"),
			{ mapping: { x: { values: { Refused: "No" } } } },
			[0, 1, NONE, 2],
		],
		[
			"extended.dta",
			ANSWER,
			{ ...flag(".a"), mapping: { x: { values: { ".b": "no" } } } },
			[1, NONE, 0, NONE],
		],
		[
			"declared.sav",
			category("Yes", "Refused"),
			{ mapping: { x: { values: { 8: "Refused" } } } },
			[0, 1, NONE],
		],
		["born.dta", { ...DATE, missing: "1960-01-01" }, flag("-9", "-2"), [-3643, NONE, -3655]],
		["born.dta", { ...DATE, missing: "1960-01-01" }, own("-2"), [-3643, -3662, NONE]],
		["twins.sav", category("Yes", "Unknown"), flag("9"), [0, 1, NONE]],
		["waves", ANSWER, flag("-9"), [1, NONE, 0, NONE]],
	])("reads %s as %j with %j", async (name, x, reading, expected) => {
		const file = { kind: "file", path: join(folder, name), ...reading } as const;
		expect([...(await recordsIn(file, schemaOf({ x }, { ignore: ["n"] }))).features]).toEqual(expected);
	});

	it("matches the codes of a SAS catalog, and a special missing value", async () => {
		const into = join(folder, "sas");
		mkdirSync(into);
		for (const name of ["ward.sas7bdat", "ward.sas7bcat"]) copyFileSync(fixture(name), join(into, name));
		const mapping = { ward: { values: { ".A": "other" } } };
		const file = { kind: "file", path: join(into, "ward.sas7bdat"), mapping, ...flag("2") } as const;
		const schema = schemaOf({ ward: category("surgery", "other") }, { ignore: ["born"] });
		expect([...(await recordsIn(file, schema)).features]).toEqual([0, NONE, 1, 0]);
	});

	it("matches the codes of a class label", async () => {
		const label = { kind: "class", column: "x", classes: ["No", "Yes", "Refused"] };
		const mapping = { x: { values: { "-9": "No", "-2": "No" } } };
		const file = { kind: "file", path: join(folder, "smoker.dta"), mapping } as const;
		expect([...(await recordsIn(file, schemaOf({ n: NUMBER }, { label }))).labels]).toEqual([1, 0, 0, 0]);
	});

	it("drafts no category for a missing-value code, and takes declared codes", async () => {
		const file = { path: join(folder, "smoker.dta"), ...flag("-9", "-2") };
		const { cells, warnings } = await lookInto(file);
		expect(Object.fromEntries(cells.get("x")!)).toEqual({ Yes: 1, No: 1, "": 2 });
		expect(warnings).toContainEqual(
			expect.stringMatching(/missing-value codes are treated as missing: "x" \(2 rows\)\.$/),
		);

		const labelsFor = { schema: sketchDeclaredSchema({ categories: ["x=1,2"] }) };
		expect([...(await lookInto({ ...file, labelsFor })).cells.get("x")!.keys()]).toEqual(["1", "2", ""]);
	});

	it("keeps a stored conversion, with or without named codes", async () => {
		const [path, schema] = [
			join(folder, "smoker.dta"),
			schemaOf({ x: category("Yes", "No") }, { ignore: ["n"] }),
		];
		const stored = async (reading: Reading) =>
			fileLocationSchema.parse(JSON.parse(JSON.stringify(await recognized({ path, ...reading }, schema))));
		const [plain, named] = [await stored({}), await stored(flag("-9"))];
		// Without named codes, it has exactly the keys that release 0.4.0 stored.
		expect(Object.keys(plain.format!.sheet!)).toEqual(["statistics", "labelled", "records", "changes"]);
		expect([...(await recordsIn(plain, schema)).features]).toEqual([0, 1, -1, -1]);

		const convertedAs = named.format?.sheet?.statistics && named.format.sheet;
		expect((await recognized({ path, convertedAs }, schema)).format?.bytes).toBe(named.format?.bytes);
		expect(named.format?.bytes).not.toBe(plain.format?.bytes);
	});

	it("leaves the labels of ids alone", async () => {
		const schema = schemaOf({ n: NUMBER }, { person: "x" });
		const { format } = await recognized({ path: join(folder, "letters.sav"), ...flag("X") }, schema);
		expect(format?.sheet).not.toHaveProperty("respelled");
	});
});

describe("a missing-value code for all columns", () => {
	const named = (x: object) => new NamedCodes("X", { schema: schemaOf({ x }), ...flag("0") });

	it("does not override the answer 0, or a category that is listed as 0", () => {
		expect(named(ANSWER).spell(["0", "No"], true)).toBe("No");
		expect(named(ANSWER).spell(["0", "alive"], false)).toBe("0");
		expect(named(category(0, 1)).isMissing(["0", "none"])).toBe(false);
	});

	it("does not turn `0 = unknown` into the answer no", () => {
		expect(named(ANSWER).spell(["0", "unknown"], true)).toBe("");
		expect(new NamedCodes("x", { schema: schemaOf({ x: ANSWER }) }).spell(["0", "unknown"], true)).toBe(
			"unknown",
		);
	});
});
