/** The timestamps, codes and wide bounds that `althing train` gives a file's columns, and what it says of the others. */
import { describe, expect, it } from "vitest";
import { ColumnTally } from "#node/data/measuring/columnTally.ts";
import { withUndescribedFile } from "#node/data/measuring/fileTallies.ts";
import { measureColumns } from "#node/data/measuring/findings.ts";
import { looksMeasured, schemaOf } from "#node/data/measuring/measuredSchema.ts";
import { measuringShareOf } from "#node/data/measuring/measuringPlan.ts";
import type { TrainOptions } from "#node/training/options.ts";
import { lossWarnings } from "#node/training/propose/losses.ts";
import { planFile } from "#node/training/read/filePlan.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { refusal, scratch } from "../files/tables.ts";

const { saved } = scratch();
const random = seededRandomForTests(1);
const below = (count: number) => Math.floor(random() * count);
const time = (years: number) =>
	new Date(Date.UTC(2024 - years) + random() * years * 365 * 864e5).toISOString();

type Cells = Record<string, (row: number) => string | number>;

/** Measures a table five times. Each part of the result is that of the draw that most others agree with on it. */
async function measured(rows: number, cells: Cells, flags: Partial<TrainOptions> = {}) {
	const all: Cells = { y: (row) => (row % 3 ? "no" : "yes"), ...cells };
	const lines = Array.from({ length: rows }, (_, row) => Object.values(all).map((cell) => cell(row)));
	const path = saved(`${[Object.keys(all), ...lines].join("\n")}\n`);
	const options = { label: "y", epsilon: 2, delta: 1e-6, format: "onnx", ...flags } as const;
	const planned = await withUndescribedFile({ path, person: flags.person }, {}, (file) =>
		planFile(options, "table", file),
	);

	const draws = await Promise.all(
		Array.from({ length: 5 }, async () => {
			const { plan, tallies } = planned;
			const findings =
				plan.columns.length === 0 ? new Map() : await measureColumns(plan, tallies, async () => {});
			return datasetSchemaShape.parse(schemaOf("table", plan, findings));
		}),
	);
	const kindIn = (schema: (typeof draws)[number], name: string): string => {
		const column = columnsOf(schema.features).find((one) => one.name === name);
		if (column === undefined) return "left out";
		const parts = column.kind === "timestamp" ? column.parts! : [];
		const keys = ["spacing", "codes"].filter((key) => key in column);
		return [column.kind, ...parts, ...keys].join(" ");
	};
	const kindOf = (name: string) => draws.map((schema) => kindIn(schema, name)).sort()[2]!;
	const kinds = Object.fromEntries(Object.keys(cells).map((name) => [name, kindOf(name)]));
	const schema = draws.find((one) => Object.keys(cells).every((name) => kindIn(one, name) === kinds[name]))!;
	const label = draws
		.map((one) => one.label)
		.sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1))[2]!;
	return { ...planned, kinds, label, draws, warnings: () => lossWarnings({ ...planned, schema }, {}) };
}

describe("dates", () => {
	const cells: Cells = {
		came: () => time(2).slice(0, 19).replace("T", " "),
		left: () => time(2),
		day: () => time(2).slice(0, 10),
		midnight: () => `${time(2).slice(0, 10)} 00:00:00`,
		birth_date: () => time(5).slice(0, 10),
		noted: () => `${time(2).slice(0, 10)} by phone`,
	};

	it("get the cycles that their cells have", async () => {
		const { kinds, draws, warnings } = await measured(2000, cells);

		expect(kinds).toEqual({
			came: "timestamp hour weekday month",
			left: "timestamp hour weekday month",
			day: "timestamp weekday month",
			midnight: "timestamp weekday month",
			birth_date: "date",
			noted: "date",
		});
		expect(draws.every(looksMeasured)).toBe(true);
		expect(warnings().filter((warning) => /"came"|"left"/.test(warning))).toEqual(
			["came", "left"].map((name) => `In column "${name}", times within the same hour count as one value.`),
		);
	});

	it("stay dates if a condition compares them or a flag declares them, and are named", async () => {
		const { came, left } = cells as Record<"came" | "left", Cells[string]>;
		const flags = { where: ['"left" > came'], bounds: ["paid=2020-01-01,2030-01-01"] };
		const { kinds, warnings } = await measured(2000, { came, left, paid: came }, flags);

		expect(kinds).toEqual({ came: "date", left: "date", paid: "date" });
		expect(warnings().join()).toMatch(/"came" is compared with another.*"paid" is declared as dates/);
	});

	it.each([
		[990, "date"],
		[1000, "timestamp hour weekday month"],
	])("in %i records become a %s", async (rows, kind) => {
		const { kinds, warnings } = await measured(rows, { came: cells.came! });

		expect(kinds.came).toBe(kind);
		expect(warnings().join().includes('times of day in column "came"')).toBe(kind === "date");
	});
});

describe("codes", () => {
	const procedure = () => `K${100 + below(150)}`;
	const postal = () => 101 + 7 * below(40);

	it("go to the columns whose values repeat without a name", { tags: "slow" }, async () => {
		const { kinds, warnings } = await measured(6000, {
			procedure,
			postal,
			store_id: () => below(120),
			ward: () => `W${below(3)}`,
			flag: () => below(2),
			stage: () => 1 + below(4),
			age: () => 20 + below(60),
			dose: () => below(40) / 8,
			income: () => below(1e6),
			serial: (row) => row,
			remark: (row) => `remark ${row}`,
			nothing: () => "",
		});

		expect(kinds).toEqual({
			procedure: "category codes",
			postal: "number codes",
			store_id: "category codes",
			ward: "category",
			flag: "number",
			stage: "number",
			age: "number",
			dose: "number",
			income: "number",
			serial: "left out",
			remark: "left out",
			nothing: "left out",
		});
		expect(warnings()).toEqual([
			"Left out as identifiers or row numbers: serial.",
			expect.stringMatching(
				/too few records share each value for a private model to learn from it: remark\..*--text/,
			),
			"Left out as empty: nothing.",
		]);
	});

	it("leave out a column that only the proposer lacks, unless it is declared", async () => {
		const cells = { age: () => 20 + below(60), score: () => "", grade: () => "" };
		const { warnings } = await measured(2000, cells, { federation: true });
		expect(warnings()).toEqual([
			expect.stringMatching(/all members.*score, grade\..*--bounds.*--categories/),
		]);

		const flags = { federation: true, bounds: ["score=0,100"], categories: ["grade=A,B"] };
		expect((await measured(2000, cells, flags)).kinds).toMatchObject({ score: "number", grade: "category" });
		await expect(measured(2000, { ...cells, score: () => "high" }, flags)).rejects.toThrow("no cell");
		await expect(measured(2000, cells, { ...flags, federation: false })).rejects.toThrow("no cell");
	});

	it("are off for another model, which is told where they would help", async () => {
		const flags = { model: "logistic_regression" } as const;
		const { kinds, warnings } = await measured(4000, { procedure, zip: postal }, flags);

		expect(kinds).toEqual({ procedure: "left out", zip: "number" });
		expect(warnings()).toEqual([
			expect.stringMatching(/under differential privacy: procedure\..*--model additive/),
			expect.stringMatching(/"zip" is read as a quantity/),
		]);
	});

	it("never go to a column that seems to identify persons", async () => {
		const who = (row: number) => row % 100;
		const { kinds, warnings } = await measured(4000, {
			procedure,
			member_id: who,
			contact: (row) => `p${who(row)}@example.org`,
			reference: (row) => `P-${10_000 + who(row)}`,
			last_name: (row) => `N${who(row)}`,
		});

		expect(Object.values(kinds)).toEqual(["category codes", ...new Array(4).fill("left out")]);
		expect(warnings()).toEqual([
			expect.stringMatching(/identify persons: member_id, contact, reference, last_name\./),
		]);
	});

	it("count persons, so that one person's many rows make no code", async () => {
		const many: Cells = {
			who: (row) => Math.min(row, 1000),
			token: (row) => `T${row < 1000 ? row : row % 50}`,
			ward: (row) => `W${row % 2}`,
		};

		const [ofPersons, ofRecords] = [
			await measured(4000, many, { person: "who" }),
			await measured(4000, many),
		];

		expect([ofPersons.tallies.columns.get("token")!.repeats, ofPersons.kinds.token]).toEqual([0, "left out"]);
		expect(ofRecords.kinds.token).toBe("category codes");
	});

	it("go to no more columns than the training can serve, and the others are named", async () => {
		const cells = Object.fromEntries([..."abc"].map((name) => [name, () => `K${below(20)}`]));
		const { draws, plan, tallies } = await measured(1000, cells);
		const coded = draws.map(
			({ features }) => columnsOf(features).filter((column) => "codes" in column).length,
		);
		const schema = draws[coded.indexOf(2)]!;

		expect(Math.max(...coded)).toBe(2);
		expect(lossWarnings({ plan, tallies, schema }, {})).toEqual([
			expect.stringMatching(/listed under differential privacy: [abc]\..*--categories/),
			expect.stringMatching(/does not list: 1000 in "[abc]" \(0 listed\).*--categories/),
		]);
	});
});

describe("a small table", () => {
	const cells: Cells = {
		smokes: () => below(2),
		sex: () => "MF"[below(2)]!,
		...Object.fromEntries(
			[..."abcdefghijkl"].map((name, i) => [name, () => (10 ** (i - 3) * (0.5 + random())).toPrecision(12)]),
		),
	};

	it.each<[string, Cells, object, string?]>([
		[
			"words",
			{ y: (row) => (row % 2 ? "cured" : "relapsed") },
			{ classes: ["cured", "relapsed"] },
			"relapsed",
		],
		["0 and 1", { y: (row) => (row % 10 ? 0 : 1) }, { classes: ["0", "1"] }],
		[
			"one class that is too rare to name",
			{ y: (row) => (row % 4 ? "cured" : "relapsed") },
			{ kind: "class" },
			"cured",
		],
		["amounts", { y: () => 600 + below(400) }, { kind: "number" }],
	])("of 300 records needs no bounds, with a label of %s", async (_, label, expected, event) => {
		const found = await measured(300, { ...cells, ...label }, { event });

		expect(found.kinds).toMatchObject({ smokes: "yes-no", a: "number spacing", f: "number spacing" });
		expect(found.label).toMatchObject(expected);
		expect(found.draws.every(looksMeasured)).toBe(true);
	});

	it("gives wide bounds to an amount that is mostly zero", async () => {
		const { kinds } = await measured(1000, {
			debt: (row) => (row % 5 ? 0 : 2 + Math.round(2 ** (30 * random()))),
		});
		expect(kinds).toEqual({ debt: "number spacing" });
	});

	it("names a count that it reads as a flag", async () => {
		const { kinds, warnings } = await measured(300, {
			smokes: cells.smokes!,
			falls: (row) => (row < 3 ? 2 : row % 2),
		});

		expect(kinds).toEqual({ smokes: "yes-no", falls: "yes-no" });
		expect(warnings()).toEqual([expect.stringMatching(/as yes and no.*: 3 in "falls"\..*--bounds/)]);
	});

	it("also names the counts that another run could read as flags", async () => {
		const { plan, tallies, draws } = await measured(300, {
			smokes: cells.smokes!,
			falls: (row) => (row < 3 ? 2 : row % 2),
			stays: (row) => (row < 30 ? 3 : 0),
			visits: (row) => row % 5,
		});
		const columns = [
			{ name: "smokes", kind: "number", bounds: [0, 1] },
			{ name: "falls", kind: "yes-no" },
			{ name: "stays", kind: "number", bounds: [0, 8] },
			{ name: "visits", kind: "number", bounds: [0, 8] },
		];
		const schema = datasetSchemaShape.parse({
			...draws[0],
			features: { scale: "symmetric", columns },
		});

		expect(lossWarnings({ plan, tallies, schema }, {})).toEqual([
			expect.stringMatching(/3 in "falls"\..*another run could read as yes and no: "stays"\.$/),
		]);
	});

	it("keeps declared bounds, and 0 and 1 as numbers for an expression", async () => {
		const { kinds } = await measured(300, cells, { bounds: ["a=0,1"], where: ["smokes + a > 0"] });

		expect(kinds).toMatchObject({ a: "number", smokes: expect.stringMatching(/^number/) });
	});

	it("is refused before any charge if the noise hides its columns' kinds, or its label", async () => {
		await expect(measured(150, cells)).rejects.toMatchObject(
			refusal("train.too_few_records", /has too few records/),
		);
		await expect(measured(300, { ...cells, y: (row) => `class ${row % 12}` })).rejects.toMatchObject({
			facts: { columns: ["y"] },
		});
	});

	it("of 30 records trains on what is declared, but not without a number's bounds", async () => {
		const tiny: Cells = { age: () => 20 + below(60), remark: (row) => `remark ${row}` };
		const declared = { categories: ["y=no,yes"] };

		const { kinds, plan } = await measured(30, tiny, { ...declared, bounds: ["age=0,110"] });

		expect([kinds, plan.columns]).toEqual([{ age: "number", remark: "left out" }, []]);
		await expect(measured(30, tiny, declared)).rejects.toMatchObject({
			facts: { columns: ["age", "remark"] },
		});
	});

	it("takes more of the budget for its schema, up to 45 %", () => {
		const epsilonAt = (rows: number) => measuringShareOf({ epsilon: 2, delta: 1e-6 }, 10, rows).epsilon;

		expect([10, 500, 1000, 2000, 1e9].map(epsilonAt)).toEqual([0.9, 0.9, 0.72, 0.46, 0.46]);
	});
});

it("gives wide bounds to a column of a larger table that spreads too thinly to be seen", async () => {
	const thin = () => (below(2) ? 1 : -1) * 2 ** (56 * random() - 18);
	const { kinds, draws } = await measured(1500, { thin, age: () => 20 + below(60) });

	expect(kinds).toEqual({ thin: "number spacing", age: "number" });
	expect(draws.flatMap(({ features }) => columnsOf(features))).toContainEqual(
		expect.objectContaining({ name: "thin", bounds: [-(2 ** 40), 2 ** 40] }),
	);
});

it("counts a value in all its spellings, also after more cells are added", () => {
	const tally = new ColumnTally({ format: {}, publicRows: 10, asValues: true });
	for (const cell of ["Flu", "flu", "2.50", "2.5", "YES"]) tally.add(cell);
	expect([["FLU"], ["2.5"], ["yes", "Flu", "flu"], ["none"]].map((values) => tally.countOf(values))).toEqual([
		2, 2, 3, 0,
	]);

	tally.add("fLU");
	expect(tally.countOf(["flu"])).toBe(3);
});
