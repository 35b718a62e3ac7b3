import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { withScratchFolder } from "#node/cli/common/scratchFolder.ts";
import { withRows } from "#node/cli/models/rowsFile.ts";
import { countLearnedCells, describeFilledColumns, GapCounter, gapsWarning } from "#node/models/inputGaps.ts";
import { codesOf } from "#node/models/rows.ts";
import { bucketOfText } from "#src/data/features/buckets.ts";
import type { DatasetSchema } from "#src/data/schema.ts";

const SCHEMA: DatasetSchema = {
	name: "wages",
	label: { kind: "number", column: "wage", bounds: [0, 100] },
	features: {
		scale: "unit",
		columns: [
			{
				kind: "number",
				name: "years",
				bounds: [-5, 50],
				missing: 12,
				unreadable: "missing",
				missingValues: ["99"],
			},
			{ kind: "category", name: "town", values: ["east", "west"] },
			{ kind: "yes-no", name: "union", missing: "no", unreadable: "missing" },
		],
	},
};
const ROWS = [
	[-1, "east", "yes"],
	["abc", "north", "maybe"],
	[null, "south", "no"],
	[99, null, "no"],
];
const GAPS = [
	{ column: "years", unknown: 0, unreadable: 1, missing: 2 },
	{ column: "town", unknown: 2, unreadable: 0, missing: 1 },
	{ column: "union", unknown: 0, unreadable: 1, missing: 0 },
];

test("gaps add up over blocks, and valid rows have none", () => {
	const counter = new GapCounter(SCHEMA).add([{ town: "west", years: -1, union: false }]);
	expect(counter.gaps).toBeUndefined();
	expect(counter.add(ROWS.slice(0, 2)).add(ROWS.slice(2)).gaps).toEqual(GAPS);
	expect(gapsWarning(GAPS, 4, SCHEMA)).toContain(
		'("years": 1 unreadable, 2 missing; "town": 2 unknown, 1 missing;',
	);
});

test("a category that a column with codes does not list is not called a gap", () => {
	const columns = [{ kind: "category" as const, name: "town", values: ["east"], codes: true as const }];
	const schema: DatasetSchema = { ...SCHEMA, features: { scale: "unit", columns } };
	const { gaps } = new GapCounter(schema).add([["east"], ["north"], ["north"]]);
	expect(gapsWarning(gaps!, 3, schema)).toMatch(
		/^Some cells hold a category that the schema does not list \(2 in "town"\)/,
	);
});

test("one fraction in a column of codes stops a prediction, unless the column holds measurements", () => {
	const check = (codes: true | "nearest", shift: number) => () => {
		const columns = [{ kind: "number" as const, name: "score", bounds: [0, 900] as [number, number], codes }];
		const rows = Array.from({ length: 30 }, (_, row) => [row === 0 ? 478 + shift : 478 + row]);
		new GapCounter({ ...SCHEMA, features: { scale: "unit", columns } }).add(rows).checkRange(false);
	};
	expect(check(true, 0.01)).toThrow('1 of 30 in "score" (whole numbers from 0 to 900)');
	expect(check(true, 0)).not.toThrow();
	expect(check("nearest", 0.01)).not.toThrow();
});

test("a code for missing values stops the rows of a call, until it is accepted", () => {
	const columns = [{ kind: "number" as const, name: "age", bounds: [0, 120] as [number, number] }];
	const rows = Array.from({ length: 100 }, (_, row) => [row < 3 ? 999 : 20 + (row % 70)]);
	const counter = new GapCounter({ ...SCHEMA, features: { scale: "unit", columns } }).add(rows);
	expect(() => counter.checkRange(false)).toThrow(/"age" has 999 .*pass null.*set accept to true/);
	expect(counter.checkRange(true)).toHaveLength(1);
});

test("only the unlisted categories that the model has not learned get a warning", async () => {
	const columns = [{ kind: "category" as const, name: "town", values: ["east"], codes: true as const }];
	const schema: DatasetSchema = { ...SCHEMA, features: { scale: "unit", columns } };
	const model = { listLearnedBuckets: async () => [[bucketOfText("north")]] };
	const warnAbout = async (...towns: string[]) => {
		const rows = towns.map((town) => [town]);
		const gaps = await countLearnedCells(new GapCounter(schema).add(rows).gaps!, rows, schema, model);
		return gapsWarning(gaps, rows.length, schema);
	};
	expect(
		await warnAbout("east", "north", "North", `#${String(bucketOfText("north")).padStart(4, "0")}`),
	).toBe("");
	expect(await warnAbout("north", "north", "west")).toContain('the model has not learned (1 in "town")');
	expect(await warnAbout("west")).toMatch(/hidden by privacy noise.*--categories/);
});

test("values in a column that this organization lacked in training get a warning", () => {
	const warnAbout = (...rows: (string | number | null)[][]) =>
		describeFilledColumns(["years"], new GapCounter(SCHEMA).add(rows).gaps ?? [], rows.length);
	expect(warnAbout([null, "east", "no"], [null, "west", "no"])).toBeUndefined();
	expect(warnAbout([null, "east", "no"], [3, "west", "no"])).toMatch(/values in "years".*unreliable/);
	expect(warnAbout([3, "west", "no"])).toBeDefined();
});

test.each([
	["rows.csv", `years,town,union\n${ROWS.join("\n")}\n`],
	["rows.json", JSON.stringify(ROWS)],
])("%s has the gaps and codes of its rows", { tags: "slow" }, (name, text) =>
	withScratchFolder(async (folder) => {
		await writeFile(join(folder, name), text);
		await withRows(join(folder, name), SCHEMA, {}, async ({ inputGaps, blocks }) => {
			expect(inputGaps).toEqual(GAPS);
			expect(codesOf((await Array.fromAsync(blocks())).flat(), SCHEMA)).toEqual(codesOf(ROWS, SCHEMA));
		});
	}),
);
