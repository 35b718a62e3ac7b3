import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { loadRecords } from "#node/data/catalogRecords.ts";
import { PUBLIC_WORDS } from "#node/data/describing/publicWords.ts";
import { ColumnTally } from "#node/data/measuring/columnTally.ts";
import { measureColumns } from "#node/data/measuring/findings.ts";
import { COUNTED_VALUES } from "#node/data/measuring/frequentValues.ts";
import { planMeasuring } from "#node/data/measuring/measuringPlan.ts";
import { datasetSchemaShape, prepare } from "#src/data/schema.ts";
import { gaussianLogDelta } from "#src/privacy/accounting/gaussian.ts";
import { effectiveNoiseMultiplier } from "#src/privacy/integerNoise.ts";
import { selectPartitions } from "#src/privacy/mechanisms/partitionSelection.ts";
import { measureFile } from "./measureFile.ts";

vi.mock("#src/privacy/mechanisms/partitionSelection.ts", { spy: true });

let folder: string;
beforeAll(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-measuring-"));
});
afterAll(() => rm(folder, { recursive: true, force: true }));

const PRIVACY = { epsilon: 2, delta: 1e-7 };

/** The schema of a table, without the cells and public words that noise adds now and then. */
async function measure(header: string, rows: readonly string[]) {
	const path = join(folder, "table.csv");
	await writeFile(path, `${[header, ...rows].join("\n")}\n`);
	const measured = await measureFile(path, { label: "y", ...PRIVACY });
	const schemas = await Promise.all(
		Array.from({ length: 15 }, async () => JSON.stringify(await measured.measure())),
	);
	const schema = schemas.find((one) => schemas.filter((other) => other === one).length >= 8);
	return { path, schema: datasetSchemaShape.parse(JSON.parse(schema!)) };
}

describe("the measured schema", () => {
	const header = ",seq,name,age,ward,born,smokes,y";
	const rows = Array.from({ length: 2950 }, (_, i) =>
		[
			i,
			5000 + ((i * 7) % 2950),
			`person ${i}`,
			20 + (i % 70),
			["west", "east", "north"][i % 3],
			`${1980 + (i % 3)}-03-04`,
			i % 2 ? "Yes" : "No",
			i % 4 ? "well" : "ill",
		].join(),
	);
	const lenient = { unreadable: "missing" };
	const expected = {
		name: "table",
		label: { kind: "class", column: "y", classes: ["ill", "well"], otherwise: "well" },
		features: {
			scale: "symmetric",
			columns: [
				{ name: "age", kind: "number", bounds: [0, 2048], missing: 48, ...lenient },
				{ name: "ward", kind: "category", values: ["east", "north", "west"] },
				{
					name: "born",
					kind: "date",
					bounds: ["1974-01-01", "1989-01-01"],
					missing: "1981-07-01",
					...lenient,
				},
				{ name: "smokes", kind: "yes-no", missing: "no", ...lenient },
			],
		},
		ignore: ["column 1", "seq", "name"],
	};

	it.each([
		["as it is", rows],
		["in reverse", rows.toReversed()],
		["with a first record of its own values", ["0,1,x,20,hospice,1980-01-01,maybe,leprosy", ...rows]],
		["with a gap in its first record", ["0,1,x,,east,1980-01-01,No,ill", ...rows]],
		["with empty cells", [...rows, ",,,,,,,ill"]],
		["with texts for numbers and dates", [...rows, "x,x,x,unknown,east,soon,No,ill"]],
		[
			"with extreme values",
			[...rows, "1,1,x,1e39,east,2099-01-01,No,ill", "1,1,x,-inf,east,1901-01-01,No,none"],
		],
	])("is the same for a table %s, and reads all of its records", { tags: "slow" }, async (_, table) => {
		const { path, schema } = await measure(header, table);
		expect(schema).toEqual(expected);
		const records = prepare(await loadRecords(path, schema), schema);
		expect(records.rows).toBe(table.length);
		expect(records.features.every(Number.isFinite)).toBe(true);
	});

	it("asks for the order of dates, which one more record could otherwise decide", async () => {
		const table = Array.from({ length: 2950 }, (_, i) => `01/0${2 + (i % 2)}/2020,${i % 4 ? "well" : "ill"}`);
		await expect(measure("month,y", table)).rejects.toThrow("--date-format");
	});

	it("takes months, both F and f, and notes whose numbers agree on a format", async () => {
		const measureNotes = (...notes: string[]) =>
			measure(
				"month,remark,sex,y",
				Array.from({ length: 2950 }, (_, i) =>
					[`0${2 + (i % 2)}/2020`, notes[i] ?? `note ${i}`, "FfM"[i % 3], i % 4 ? "well" : "ill"].join(),
				),
			);
		await expect(measureNotes("0.5", '"0,5"')).rejects.toThrow(/"remark" mixes formats.*--ignore/);

		const { path, schema } = await measureNotes("0.5", "12", "called on 03/04/1980");
		expect(schema.features).toMatchObject({
			columns: [{ values: ["02/2020", "03/2020"] }, { values: ["F", "M", "f"] }],
		});
		expect([...(await loadRecords(path, schema)).features.slice(0, 6)]).toEqual([0, 0, 1, 2, 0, 1]);
	});

	it("finds a category that first appears after more values than are counted at a time", async () => {
		const unique = Array.from({ length: COUNTED_VALUES + 500 }, (_, i) => `v${i},${i % 2}`);
		const { schema } = await measure("code,y", [...unique, ...new Array(300).fill("late,0")]);
		expect(schema.features).toMatchObject({ columns: [{ values: ["late"] }] });
	});

	it("has both classes of a public pair however rare one is, and bounds for a label that is a quantity", async () => {
		const table = (label: (i: number) => string | number) =>
			Array.from({ length: 2000 }, (_, i) => `${i % 9},${label(i)}`);
		for (const rare of [-1, 7])
			expect(
				(
					await measure(
						"x,y",
						table((i) => (i === rare ? "yes" : "no")),
					)
				).schema.label,
			).toMatchObject({ classes: ["no", "yes"] });
		expect(
			(
				await measure(
					"x,y",
					table((i) => 40 + (i % 800) / 10),
				)
			).schema.label,
		).toEqual({ kind: "number", column: "y", bounds: [0, 512] });
	});
});

describe("a label of integers", () => {
	const visits = Array.from({ length: 30 }, (_, count) => Math.round(1500 * 0.7 ** count));

	it.each([
		["is a quantity if it fades out like a count", visits, undefined, "number"],
		["is a quantity if it fades out from 1", [0, 2500, 1250, 625, 312, 156, 78, 39, 20], undefined, "number"],
		["holds classes if the rarer ones are alike", [4000, 240, 260, 250, 250], undefined, "class"],
		["holds classes if the model needs them", [2500, 1200, 700, 400, 200], "class", "class"],
		["is a quantity if the model needs one", [2500, 2500], "number", "number"],
		["holds classes if they are equally common", new Array(10).fill(500), undefined, "class"],
		["holds classes if they get rarer but stay common", [1700, 1400, 1100, 800], undefined, "class"],
		[
			"is a quantity if rare values lie beside a large one",
			[...new Array(15).fill(60), 4100],
			undefined,
			"number",
		],
	] as const)("%s", async (_, counts, labelKind, kind) => {
		const labels = counts.flatMap((count, value) => new Array(count).fill(`${value % 3},${value}`));
		const path = join(folder, "integers.csv");
		await writeFile(path, `x,y\n${labels.join("\n")}\n`);
		const { measure } = await measureFile(path, { label: "y", labelKind, epsilon: 0.46, delta: 1e-7 });

		const kinds = await Promise.all(Array.from({ length: 9 }, async () => (await measure())?.label.kind));

		expect(kinds.filter((one) => one === kind).length).toBeGreaterThan(6);
	});

	/** How often the wind speeds 10, 15, 20 and so on occur in a part of dplyr's `storms` (NOAA). */
	const winds = [
		24, 79, 323, 816, 1161, 814, 737, 704, 575, 453, 379, 413, 252, 235, 170, 143, 173, 93, 103, 65, 78, 74,
		53, 44, 35, 19, 18, 12, 5, 7, 2,
	];

	const inSteps = (step: number) => (place: number) => 10 + step * place;
	const landCover = [11, 12, 21, 22, 23, 24, 31, 41, 42, 43, 52, 71];
	const uneven = [4000, ...new Array(10).fill(600), 400];

	it.each([
		["is a quantity if it is measured in coarse steps", winds, inSteps(5), "number"],
		[
			"holds classes if evenly spaced codes are equally common",
			new Array(12).fill(400),
			inSteps(10),
			"class",
		],
		[
			"holds classes if there are few evenly spaced codes",
			[3000, 2000, 1500, 1000, 400],
			inSteps(30),
			"class",
		],
		[
			"holds classes if evenly spaced codes include a rare one",
			[3000, ...new Array(10).fill(700), 300],
			inSteps(10),
			"class",
		],
		[
			"holds classes if the frequencies of evenly spaced codes are in no order",
			[600, 3000, 330, 430, 1500, 280, 750, 500, 300, 1000, 380, 400],
			inSteps(10),
			"class",
		],
		["holds classes if the codes are unevenly spaced", uneven, (place: number) => landCover[place], "class"],
		[
			"holds classes if months have a code for unknown",
			[...uneven, 400],
			(place: number) => (place < 12 ? place + 1 : 99),
			"class",
		],
	] as const)("%s", async (_, counts, findValue, kind) => {
		// Ten features take so much of the budget that the noise can hide the label's rare values.
		const header = Array.from({ length: 10 }, (_, column) => `x${column},`).join("");
		const rows = counts.flatMap((count, i) => new Array(count).fill(`${"2.5,".repeat(10)}${findValue(i)}`));
		const path = join(folder, "steps.csv");
		await writeFile(path, `${header}y\n${rows.join("\n")}\n`);
		const { measure } = await measureFile(path, { label: "y", epsilon: 0.46, delta: 1e-7 });

		const kinds = await Promise.all(Array.from({ length: 40 }, async () => (await measure())?.label.kind));

		expect(kinds.filter((one) => one === kind).length).toBeGreaterThan(35);
	});
});

it("moves each release by one count at most when a record is added", async () => {
	const cell = fc.oneof(
		fc.integer({ min: -5, max: 40 }).map(String),
		fc.constantFrom("", "NA", "yes", "1.0", "1e39", "2001-02-03", "2001-02-03 17:30", " a", "a", "P-00123"),
		fc.string(),
	);
	const releases = (cells: readonly string[], asValues: boolean) => {
		const tally = new ColumnTally({ format: {}, publicRows: 20, asValues, repeatFloor: 1 });
		for (const one of cells) tally.add(one);
		const { ranges, values, forms, consecutivePairs, repeats } = tally;
		const counted = (prefix: string, counts: readonly number[]) =>
			counts.map((count, i) => [`${prefix} ${i}`, count] as const);
		const ofValues = [
			...counted("word", values.cells),
			...[...values.keys].map(([key, count]) => [`key ${key}`, count] as const),
		];
		const histograms = [
			ofValues,
			counted("survey", [...ranges, tally.kinds.text + tally.doubtfulCells]),
			counted("forms", forms),
		];
		return [...histograms, counted("pairs", [consecutivePairs]), counted("repeats", [repeats])].map(
			(entries) => new Map(entries),
		);
	};
	await fc.assert(
		fc.property(
			fc.array(cell, { maxLength: 19 }),
			cell,
			fc.nat(19),
			fc.boolean(),
			(cells, added, at, asValues) => {
				const without = releases(cells, asValues);
				for (const [i, release] of releases(cells.toSpliced(at, 0, added), asValues).entries()) {
					const moved = [...release].reduce(
						(sum, [key, count]) => sum + Math.abs(count - (without[i]!.get(key) ?? 0)),
						0,
					);
					expect(moved).toBeLessThanOrEqual(1);
				}
			},
		),
		{ seed: 1, numRuns: 300 },
	);
});

it("makes releases that compose to what is charged, within epsilon and delta", async () => {
	const CELLS = [
		(i: number) => i,
		(i: number) => i % 7,
		(i: number) => i % 2,
		(i: number) => i / 7,
		(i: number) => `v${i % 3}`,
		() => "2001-02-03",
		() => "",
	];
	const kind = fc.nat(CELLS.length - 1);
	const epsilons = fc.double({ min: 0.01, max: 10, noNaN: true });
	const tables = fc.record({ kinds: fc.array(kind, { minLength: 2, maxLength: 9 }), hasLabel: fc.boolean() });
	await fc.assert(
		fc.property(
			tables,
			fc.constantFrom(10, 100, 300, 500, 1000, 3000, 1e4, 1e6, 1e8),
			epsilons,
			fc.integer({ min: 5, max: 12 }),
			async ({ kinds, hasLabel }, publicRows, epsilon, digits) => {
				const header = kinds.map((_, place) => ["y", "zip"][place] ?? `x${place}`);
				const delta = 10 ** -digits;
				const label = hasLabel ? "y" : undefined;
				const training = { epsilon, learnsCodes: digits % 2 === 0 };
				const plan = planMeasuring({
					header,
					label,
					declared: new Map(),
					publicRows,
					epsilon,
					delta,
					training,
				});
				fc.pre(plan.columns.length > 0);
				const columns = plan.columns.map(({ name, findsBounds }) => {
					const tally = new ColumnTally({
						format: {},
						publicRows: 500,
						asValues: name === label || !findsBounds,
					});
					for (let i = 0; i < 500; i++) tally.add(String(CELLS[kinds[header.indexOf(name)]!]!(i)));
					return [name, tally] as const;
				});

				vi.mocked(selectPartitions).mockClear();
				await measureColumns(plan, { columns: new Map(columns) } as never, async () => {});

				let precision = 0;
				let thresholdDelta = 0;
				for (const [{ cells }, selection] of vi.mocked(selectPartitions).mock.calls) {
					precision += 1 / effectiveNoiseMultiplier({ ...selection, sensitivity: 1 }) ** 2;
					if (cells.length === PUBLIC_WORDS.length) thresholdDelta += selection.delta;
					expect(selection.minimumCount).toBeGreaterThan(publicRows / COUNTED_VALUES);
				}
				// A label takes whatever the features do not need.
				if (hasLabel) expect(precision * plan.noiseMultiplier ** 2).toBeCloseTo(1, 3);
				expect(precision * plan.noiseMultiplier ** 2).toBeLessThanOrEqual(1 + 1e-9);
				expect(thresholdDelta).toBeLessThanOrEqual(plan.selectionDelta * (1 + 1e-9));
				expect(
					Math.exp(gaussianLogDelta(plan.noiseMultiplier, epsilon)) + plan.selectionDelta,
				).toBeLessThanOrEqual(delta);
			},
		),
		{ seed: 1, numRuns: 100 },
	);
});
