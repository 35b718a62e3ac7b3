import * as fc from "fast-check";
import { expect, it } from "vitest";
import { hiddenCells } from "#src/techniques/study/tableOne/exact/suppression.ts";
import { tableOneKind } from "#src/techniques/study/tableOne/kind.ts";
import { sampleSize } from "#test/sampleSize.ts";
import { runExact, type Split, splitStudy } from "../harness.ts";
import { numeric } from "../survival/tables.ts";

const sum = (counts: readonly number[]) => counts.reduce((all, count) => all + count, 0);
const isSmall = (count: number) => count > 0 && count < 10;

/** @param cells the number of records by group and level */
function rowOf(cells: readonly number[][], kind: "category" | "number", split?: Split) {
	const records = cells.flatMap((counts, arm) =>
		[...counts, 10].flatMap((count, level) =>
			Array(count).fill([arm, level < counts.length ? level : Number.NaN]),
		),
	);
	const values = records.map(([, level]) => level);
	const x =
		kind === "number"
			? numeric("x", 9, values)
			: { name: "x", kind, levels: cells[0]!.map((_, at) => `L${at}`), values };
	const { setting, tables } = splitStudy(
		[
			x,
			numeric(
				"arm",
				cells.length - 1,
				records.map(([arm]) => arm),
			),
		],
		split,
	);
	return runExact(tableOneKind.exact({ kind: "table_one", by: "arm", columns: ["x"] }, setting), tables)
		.rows[0]!;
}

const levels = (...counts: (number | null)[]) => ({ levels: counts.map((count) => ({ count })) });
const HIDDEN = { count: null, missing: null };
const STAGES = [
	[12, 50, 40, 60],
	[4, 50, 45, 60],
];

it("hides a small cell with three others, and the comparison", () => {
	const row = rowOf(STAGES, "category");
	expect(row).toMatchObject({
		overall: levels(16, 100, 85, 120),
		groups: [levels(null, 50, null, 60), levels(null, 50, null, 60)],
	});
	expect(Object.keys(row)).toEqual(["column", "kind", "overall", "groups", "hasHidden"]);
});

it.each(["category", "number"] as const)(
	"hides a group with 9 values of a %s, and the overall one",
	(kind) => {
		expect(
			rowOf(
				[
					[20, 20, 20],
					[3, 3, 3],
				],
				kind,
			),
		).toMatchObject({ overall: HIDDEN, groups: [{ count: 60, missing: 10 }, HIDDEN] });
		expect(
			rowOf(
				[
					[20, 20, 20],
					[0, 0, 10],
				],
				kind,
			),
		).toMatchObject({ overall: { count: 70 }, test: {} });
	},
);

it("hides a group in which few have the other of two numbers", () => {
	const hidden = { ...HIDDEN, mean: null, median: null };
	expect(
		rowOf(
			[
				[30, 10],
				[30, 9],
			],
			"number",
		),
	).toMatchObject({ overall: hidden, groups: [{ mean: expect.closeTo(0.25) }, hidden] });
});

it("hides a level's total if it shows that each hidden cell is 1", () => {
	const hidden = hiddenCells(Array(10).fill([1, 30]), false, { smallestCell: 10, hasPersons: false });
	expect(hidden.at(-1)).toEqual([true, true]);
});

it("withholds a column in which each of a group's records has another level", () => {
	const others = Array(11).fill(20);
	expect(rowOf([[...Array(10).fill(1), 0], others], "category").kind).toBe("withheld");
});

it("leaves each small cell another value, although hidden cells are known not to be empty", async () => {
	const line = fc.array(fc.constantFrom(0, 1, 1, 1, 2, 5), { minLength: 3, maxLength: 3 });
	const tables = fc.array(
		line.filter((counts) => sum(counts) >= 3),
		{ minLength: 1, maxLength: 3 },
	);
	const moves = [-1, 0, 1].flatMap((one) => [-1, 0, 1].map((other) => [one, other, -one - other]));
	await fc.assert(
		fc.property(tables, (cells) => {
			const hidden = hiddenCells(cells, false, { smallestCell: 3, hasPersons: false });
			if (hidden.flat().every(Boolean)) return;
			const withTotals = (table: number[][]) => [
				...table,
				[0, 1, 2].map((l) => sum(table.map((own) => own[l]!))),
			];
			const truth = withTotals(cells).flat();
			const alike = cells
				.reduce<number[][][]>(
					(heads, own) =>
						heads.flatMap((head) => moves.map((move) => [...head, own.map((count, l) => count + move[l]!)])),
					[[]],
				)
				.map((table) => withTotals(table).flat())
				.filter((all) =>
					hidden.flat().every((isHidden, at) => (isHidden ? all[at]! > 0 : all[at] === truth[at])),
				);

			for (const [at, count] of truth.entries())
				if (count === 1 || count === 2) expect(alike.some((all) => all[at] !== count)).toBe(true);
		}),
		{ seed: 1, numRuns: sampleSize(200) },
	);
});

function rankOf(rows: number[][]): number {
	const [first, ...rest] = rows.filter((row) => row.some((value) => Math.abs(value) > 1e-9));
	if (first === undefined) return 0;
	const pivot = first.findIndex((value) => Math.abs(value) > 1e-9);
	return (
		1 + rankOf(rest.map((row) => row.map((value, at) => value - (first[at]! * row[pivot]!) / first[pivot]!)))
	);
}

it("leaves no small cell that the shown numbers determine", async () => {
	const count = fc.oneof(fc.constant(0), fc.integer({ min: 1, max: 9 }), fc.integer({ min: 10, max: 99 }));
	const tables = fc.integer({ min: 2, max: 5 }).chain((length) =>
		fc.array(
			fc.array(count, { minLength: length, maxLength: length }).filter((group) => !isSmall(sum(group))),
			{ minLength: 1, maxLength: 4 },
		),
	);
	await fc.assert(
		fc.property(tables, (cells) => {
			const hidden = hiddenCells(cells, false, { smallestCell: 10, hasPersons: false });
			// Each number of the table is a sum of cells. The last line covers all groups.
			const sumOf = (group: number, level?: number) =>
				cells.flatMap((own, g) =>
					own.map((_, l) => Number([g, cells.length].includes(group) && l === (level ?? l))),
				);
			const countOf = (terms: number[]) => sum(cells.flat().filter((_, at) => terms[at]));
			const numbers = hidden.flatMap((line, g) =>
				line.map((isHidden, l) => ({ isHidden, terms: sumOf(g, l) })),
			);
			const known = [
				...cells.map((_, g) => sumOf(g)),
				...numbers.flatMap((one) => (one.isHidden ? [] : [one.terms])),
			];

			for (const { terms } of numbers.filter((one) => isSmall(countOf(one.terms))))
				expect(rankOf([...known, terms])).toBeGreaterThan(rankOf(known));
			for (const [g, own] of cells.entries())
				expect(isSmall(sum(own.filter((_, l) => hidden[g]![l])))).toBe(false);
			expect(hidden.flat().includes(true)).toBe(cells.flat().some(isSmall));
		}),
		{ seed: 1, numRuns: sampleSize(300) },
	);
});
