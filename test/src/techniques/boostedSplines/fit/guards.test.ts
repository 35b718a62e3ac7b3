import { describe, expect, it } from "vitest";
import { unlistedCode } from "#src/data/features/buckets.ts";
import type { FeatureColumn } from "#src/data/features/featureColumns.ts";
import { startFit } from "#src/techniques/boostedSplines/fit/fit.ts";
import { type BoostedSplinesModel, predict, readInput } from "#src/techniques/boostedSplines/model/model.ts";
import { binOf, leafOf } from "#src/techniques/trees/model/treeModel.ts";
import { createSetting, FLAG, fitSites, generateRows, listCategory, NUMBER, type Row } from "./fitting.ts";

function binRow({ inputs, bins }: BoostedSplinesModel, { codes }: Row): Uint16Array {
	return Uint16Array.from(inputs, (input, i) => binOf(bins[i]!, readInput(input, codes[input.column]!)));
}

/** Returns the fewest persons, or rows, in any of the groups that a function forms. */
function countSmallest(rows: readonly Row[], findGroup: (row: Row) => unknown): number {
	const groups = [...Map.groupBy(rows, findGroup).values()];
	return Math.min(...groups.map((group) => new Set(group.map((row) => row.person ?? row)).size));
}

describe("the smallest cell", () => {
	it.each([
		["category", listCategory(4), [2, 3]],
		["bucket of a category", listCategory(2, true), [unlistedCode(77), unlistedCode(4095)]],
	] as const)("gives a %s its own score from ten records on", (_, column, [nine, ten]) => {
		const rows = generateRows(219, ({ normal }, i) => {
			if (i < 19) return { codes: [i < 9 ? nine : ten], label: 5 + normal() };
			return { codes: [i % 2], label: normal() };
		});
		const { final, tested } = fitSites(createSetting("regression", [column]), [rows]);

		expect(final.tables[0]!.keys).toContain(ten);
		expect(final.tables[0]!.keys).not.toContain(nine);
		expect(final.tables[0]!.other).toEqual([0]);
		expect(final.tables[0]!.shares.at(-1)).toBe(0);
		expect(predict(final, [ten])[0]).toBeGreaterThan(3);
		// The test set holds two of the ten.
		expect(tested.tables[0]!.scores[tested.tables[0]!.keys.indexOf(ten)]).toBe(0);
	});

	it("publishes the same shares whether one record or three lack a value", () => {
		const [one, three] = [1, 3].map((lacking) => {
			const rows = generateRows(300, ({ normal }, i) => ({
				codes: [i < lacking ? Number.NaN : Number(i < 100)],
				label: normal(),
			}));
			return fitSites(createSetting("regression", [listCategory(2)]), [rows]).final.tables[0]!.shares;
		});
		expect(one).toEqual([2 / 3, 1 / 3, 0].map(Math.fround));
		expect(three).toEqual(one);
	});

	it.each([
		[9, false],
		[10, true],
	])("gives %i missing values their own score: %s", (count, hasScore) => {
		const rows = generateRows(200, ({ normal }, i) =>
			i < count ? { codes: [Number.NaN], label: 5 } : { codes: [normal()], label: normal() },
		);
		const { final } = fitSites(createSetting("regression", [NUMBER]), [rows]);
		expect(final.curves[0]!.missing[0] !== 0).toBe(hasScore);
	});

	it.each([1, 3])(
		"holds in every bin and leaf, with %i rows for each person",
		{ tags: ["slow"] },
		(perPerson) => {
			const rows = generateRows(600 * perPerson, ({ normal, below }, i) => {
				const person = Math.floor(i / perPerson);
				const codes = [(person * 0.618034) % 1, normal(), below(12)] as const;
				const label = Math.sin(9 * codes[0] * codes[1]) + (codes[2] % 2) * codes[1];
				return { codes, label, ...(perPerson > 1 && { person }) };
			});
			const { final } = fitSites(
				{ ...createSetting("regression", [NUMBER, NUMBER, listCategory(12)]), smallestCell: 15 },
				[rows],
			);
			const binned = new Map(rows.map((row) => [row, binRow(final, row)]));

			expect(final.trees.length).toBeGreaterThan(20);
			for (const input of final.inputs.keys())
				expect(countSmallest(rows, (row) => binned.get(row)![input])).toBeGreaterThanOrEqual(15);
			for (const tree of final.trees)
				expect(countSmallest(rows, (row) => leafOf(tree, binned.get(row)!, 0))).toBeGreaterThanOrEqual(15);
		},
	);

	it("does not count one person's many rows as a frequent category", () => {
		const rows = generateRows(300, ({ normal }, i) => ({
			codes: [i < 100 ? 2 : i % 2],
			label: normal(),
			person: Math.max(i, 99),
		}));
		const { final } = fitSites(createSetting("regression", [listCategory(3)]), [rows]);
		expect(final.tables[0]!.keys).toEqual([0, 1]);
	});

	it("keeps records' values out of the knots, the edges and the baseline", { tags: ["slow"] }, () => {
		const rows = generateRows(3000, ({ normal, flip }) => ({
			codes: [Math.exp(2 * normal())],
			label: Math.exp(normal()),
			event: flip(0),
		}));
		const { final } = fitSites(createSetting("survival", [NUMBER]), [rows]);
		const values = new Set(rows.flatMap(({ codes, label }) => [Math.fround(codes[0]!), Math.fround(label)]));
		const { knots, range } = final.curves[0]!;
		const { edges } = final.bins[0]!;
		const { times } = final.baseline!;

		expect(edges.length).toBeGreaterThan(40);
		expect(edges.length).toBeLessThan(63);
		expect([...knots, ...range, ...edges, ...times].filter((value) => values.has(value))).toEqual([]);
		expect(rows.filter(({ codes }) => codes[0]! < range[0]).length).toBeGreaterThanOrEqual(10);
		expect(rows.filter(({ codes }) => codes[0]! > range[1]).length).toBeGreaterThanOrEqual(10);
		expect(rows.filter(({ label }) => label > times.at(-1)!).length).toBeGreaterThanOrEqual(10);
	});
});

describe("a table that is too small", () => {
	function fitCounts(task: "binary" | "survival", count: number, cases: number) {
		const rows = generateRows(count, ({ normal }, i) => {
			const isCase = Number(i < cases);
			return { codes: [normal()], label: task === "binary" ? isCase : 1 + i, event: isCase, isTest: false };
		});
		return () => fitSites(createSetting(task, [NUMBER]), [rows]);
	}

	it("is refused below five times the smallest cell", () => {
		expect(fitCounts("binary", 49, 20)).toThrow(/at least 50 records/);
		expect(fitCounts("binary", 50, 20)).not.toThrow();
	});

	it("is refused with too few records in a class, or too few events", () => {
		expect(fitCounts("binary", 100, 9)).toThrow(/at least 10 records in each of two classes/);
		expect(fitCounts("binary", 100, 10)).not.toThrow();
		expect(fitCounts("survival", 100, 9)).toThrow(/at least 10 events/);
		expect(fitCounts("survival", 100, 10)).not.toThrow();
	});
});

describe("the limits of a schema", () => {
	const start = (columns: FeatureColumn[], outputs: number) => () =>
		startFit(createSetting("multiclass", columns, outputs));
	const repeat = (count: number) => new Array<FeatureColumn>(count).fill(FLAG);

	it("hold at their edges", () => {
		expect(start(repeat(1000), 3)).not.toThrow();
		expect(start(repeat(1001), 3)).toThrow(/at most 1000 columns/);
		expect(start(repeat(200), 100)).not.toThrow();
		expect(start(repeat(201), 100)).toThrow(/at most 200 columns/);
		expect(start(repeat(1), 101)).toThrow(/at most 100 classes/);
		expect(start([listCategory(100_000)], 3)).not.toThrow();
		expect(start([listCategory(100_001)], 3)).toThrow(/at most 100000 listed/);
		expect(start([{ name: "note", kind: "text" } as FeatureColumn], 3)).toThrow(/text or images/);
	});
});
