import { describe, expect, it } from "vitest";
import type { TableOne } from "#src/techniques/study/contract/answer.ts";
import { publish, type Row } from "./publishing.ts";

const rowsOf = (length: number, rowAt: (row: number) => Row) =>
	Array.from({ length }, (_, row) => rowAt(row));
const ageAt = (row: number) => 30 + ((row * 17) % 53);

describe("a published result", () => {
	const shown = (rows: Row[], analysis: object) => {
		const { text, csv } = publish(rows, analysis);
		return `${text}\n${csv}`;
	};
	const table = (missing: number, valueAt: (row: number) => string | number, size = 100) =>
		shown(
			rowsOf(size + 100, (row) => ({ arm: row < size ? "a" : "b", x: row < missing ? null : valueAt(row) })),
			{ kind: "table_one", by: "arm", columns: ["x"] },
		);

	it.each([
		["early", "late"],
		[1, 2],
	])("Table 1 of %s and %s is the same for 1 and 9 missing values", (first, second) => {
		const [one, nine, ten] = [1, 9, 10].map((missing) =>
			table(missing, (row) => (row % 100 < 40 ? first : second)),
		);
		expect(one).toBe(nine);
		expect(one).toContain(`${first} or missing | 80 (40.0)† | 40 (40.0)† | 40 (40.0)†`);
		expect(ten).toContain("Missing | 10 | 10 | 0");
	});

	it("Table 1 keeps a number with a missing value, unless only one can be missing", () => {
		expect(table(1, ageAt)).toMatch(
			/Mean \(SD\) \| 56 \(15\) \| 57 \(15\) .*\nMedian.*\nMissing \| <20 \| <10 \| <10/,
		);
		expect(table(1, ageAt, 12)).toContain("Missing | <20 | <10 | <10");
		expect(table(1, ageAt, 11)).toContain("Missing | * | * | <10");
	});

	it("a fit is published alike with 1 and 9 dropped records", () => {
		const [one, nine, ten] = [1, 9, 10].map((dropped) =>
			shown(
				rowsOf(100 + dropped, (row) => ({
					y: row % 7,
					age: row < 100 ? ageAt(row) : null,
					adult: Number(row >= 20),
				})),
				{ kind: "glm", formula: "y ~ age", where: "adult" },
			),
		);
		expect(one).toBe(nine);
		expect(one).toMatch(
			/fewer than 10 incomplete records.*In the cohort \| {2}\| >100.*Selected \| {2}\| >80/s,
		);
		expect(ten).toContain("In the cohort |  | 110");
	});

	it.each([
		[9, "*"],
		[10, "10"],
		[50, "50"],
		[51, "*"],
	])("a curve prints %i events of 60 as %s", (events, cell) => {
		const rows = rowsOf(60, (row) => ({ time: row === 0 ? 0.5 : row + 1, died: Number(row < events) }));
		const text = shown(rows, {
			kind: "kaplan_meier",
			time: "time",
			event: "died",
			step: 1,
			times: [51, 52],
			revealTimes: true,
		});
		expect(text).toContain(`All records | 60 | ${cell} |`);
		expect(text).toContain("51 | 10\n52 | <10");
		expect(text).not.toContain("The times of 1 ");
	});

	it("a rare cause does not follow from the others", () => {
		const cause = (row: number) => (row < 3 ? "a" : row < 20 ? "b" : row < 58 ? "c" : "censored");
		const rows = rowsOf(60, (row) => ({ time: row + 1, cause: cause(row) }));
		expect(
			shown(rows, { kind: "cumulative_incidence", time: "time", event: "cause", censored: "censored" }),
		).toContain("60 | * | * | 38");
	});
});

it("counts persons who lack a value, not their rows", () => {
	const rows = rowsOf(300, (row) => ({
		id: Math.floor(row / 3),
		y: row % 7,
		age: row < 27 ? null : ageAt(row),
	}));
	expect(publish(rows, { kind: "table_one", columns: ["age"] }).text).toContain("Missing | <10 persons");
	expect(publish(rows, { kind: "glm", formula: "y ~ age" }).text).toContain(
		"the incomplete records of fewer than 10 persons",
	);
});

it.each([
	[
		[10, 20, 30, 40],
		[10, 20, 30, 40],
	],
	[
		[9, 20, 30, 40],
		[40, 59],
	],
	[
		[9, 9, 30, 40],
		[40, 48],
	],
	[
		[5, 5, 9, 40],
		[40, 19],
	],
	[[1, 20, 30], [51]],
])("a Table 1 by sites of %j has groups of %j", (sizes, groups) => {
	const rows = sizes.flatMap((size, site) => rowsOf(size, (row) => ({ site, age: ageAt(row) })));
	const { result } = publish<TableOne>(
		rows,
		{ kind: "table_one", by: "site()", columns: ["age"] },
		{ blockUnits: 7 },
	);
	expect(result.groups.map(({ records }) => records)).toEqual(groups);
});

it.each([10, 11])("hides %i events among a site's 11 records, and the total", (events) => {
	const rows = rowsOf(71, (row) => ({
		site: Number(row >= 11),
		age: ageAt(row),
		time: row + 1,
		died: Number(row < events || row > 40),
	}));
	const { text, csv } = publish(rows, { kind: "meta_analysis", formula: "Surv(time, died) ~ age" });
	expect(text).toContain("site-0 | 11 | * | Included\nsite-1 | 60 | *");
	expect(csv).toContain("meta_analysis,events,,,,,,");
});

it.each([
	[8, false],
	[9, true],
])("a joined site with %i values covers a site of one record: %s", (values, isShown) => {
	const run = (onlyAge: number) => {
		const ageOf = (site: number, row: number) =>
			site === 0 ? onlyAge : site === 1 && row >= values ? null : ageAt(row);
		const rows = [1, 20, 30, 40].flatMap((size, site) =>
			rowsOf(size, (row) => ({ site, age: ageOf(site, row) })),
		);
		return publish(rows, { kind: "table_one", by: "site()", columns: ["age"] }, { blockUnits: 7 });
	};
	expect(String(run(40).totals) !== String(run(60).totals)).toBe(isShown);
});

it("marks each tidy value that a few missing values change", () => {
	const rows = rowsOf(80, (row) => ({
		arm: row < 40 ? "a" : "b",
		smokes: row < 9 ? null : row % 2,
		age: row < 9 ? null : ageAt(row),
	}));
	const { csv } = publish(rows, { kind: "table_one", by: "arm", columns: ["smokes", "age"] });
	expect(csv).toMatch(/,proportion,smokes,\w+,a,.*0\.4,.*denominator/);
	expect(csv).toMatch(/,mean,age,,a,.*rounded/);
	expect(csv).toMatch(/,standardizedDifference,age,.*rounded/);
	expect(csv).toMatch(/,mean,age,,b,.*rounded/);
});
