/** A reader tries every table that could lie behind a published row. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import type { LevelSummary, NumberSummary } from "#src/techniques/study/contract/answer.ts";
import { tableOneKind } from "#src/techniques/study/tableOne/kind.ts";
import { sampleSize } from "#test/sampleSize.ts";
import { runExact, splitStudy } from "../harness.ts";
import { numeric, sequence } from "../survival/tables.ts";

const sum = (counts: readonly number[]) => counts.reduce((all, count) => all + count, 0);

function rowOf(groups: readonly number[][], smallestCell: number, levels?: string[]) {
	const values = groups.flat();
	const arms = groups.flatMap((own, arm) => own.map(() => arm));
	const x = levels ? ({ name: "x", kind: "category", levels, values } as const) : numeric("x", 100, values);
	const { setting, tables } = splitStudy([x, numeric("arm", 1, arms)], { smallestCell });
	return runExact(tableOneKind.exact({ kind: "table_one", by: "arm", columns: ["x"] }, setting), tables)
		.rows[0]!;
}

function splitsOf(total: number, parts: number): number[][] {
	if (parts === 1) return [[total]];
	return sequence(total + 1, (first) => first).flatMap((first) =>
		splitsOf(total - first, parts - 1).map((rest) => [first, ...rest]),
	);
}

it.each([3, 4])("leaves each count below %i of a category another value", async (smallestCell) => {
	const isSmall = (count: number) => count > 0 && count < smallestCell;
	// A line has the number of missing values, and then that of each level.
	const joined = ([missing = 0, ...counts]: number[], rare: boolean[]) => {
		const first = counts.findIndex((count, at) => count > 0 || rare[at]);
		return counts.map((count, at) => count + (isSmall(missing) && at === first ? missing : 0));
	};
	const isBlank = ({ count, hasFewMissing }: LevelSummary) => count === null && !hasFewMissing;
	// A hidden cell is not empty, unless its level's total is hidden too.
	const agrees = ({ levels }: LevelSummary, counts: number[], overall: LevelSummary) =>
		levels.every(({ count, withMissing }, at) => {
			const total = overall.levels[at]!;
			const mayBeEmpty = total.count === null && !total.withMissing;
			return counts[at]! === (withMissing?.count ?? count ?? (counts[at] || (mayBeEmpty ? 0 : -1)));
		});
	const fits = (summary: LevelSummary, line: number[], overall: LevelSummary, rare: boolean[]) =>
		isBlank(summary) ||
		(agrees(summary, joined(line, rare), overall) &&
			!isSmall(sum(line.slice(1))) &&
			summary.levels.every(({ count, withMissing }, at) =>
				withMissing ? line[at + 1]! > 0 || rare[at] : line[at + 1] === (count ?? line[at + 1]),
			) &&
			(summary.hasFewMissing ? isSmall(line[0]!) : line[0] === summary.missing));
	const added = (one: number[], other: number[]) => one.map((count, at) => count + other[at]!);
	const line = fc
		.array(fc.constantFrom(0, 1, 1, 2, 3, 4, 6), { minLength: 4, maxLength: 4 })
		.filter((own) => sum(own) >= smallestCell);

	await fc.assert(
		fc.property(fc.tuple(line, line), (lines) => {
			const values = lines.map((own) =>
				own.flatMap((count, at) => Array(count).fill(at === 0 ? Number.NaN : at - 1)),
			);
			const row = rowOf(values, smallestCell, ["a", "b", "c"]);
			if (row.kind !== "category") return;

			const possible = sequence(8, (bits) => bits).flatMap((bits) => {
				const rare = [1, 2, 4].map((bit) => (bits & bit) > 0);
				const [ones, others] = lines.map((own, g) =>
					splitsOf(sum(own), 4).filter((split) => fits(row.groups[g]!, split, row.overall, rare)),
				);
				const isPossible = (one: number[], other: number[]) =>
					isBlank(row.overall) ||
					(rare.every((isRare, at) => isRare === isSmall(one[at + 1]! + other[at + 1]!)) &&
						agrees(row.overall, added(joined(one, rare), joined(other, rare)), row.overall));
				return ones!.flatMap((one) =>
					others!
						.filter((other) => isPossible(one, other))
						.map((other) => [...one, ...other, ...added(one, other)]),
				);
			});
			const truth = [...lines.flat(), ...added(...lines)];
			expect(possible.map(String)).toContain(String(truth));
			for (const [at, count] of truth.entries())
				if (isSmall(count)) expect(possible.some((table) => table[at] !== count)).toBe(true);
		}),
		{ seed: 1, numRuns: sampleSize(200) },
	);
});

it("leaves several counts that give the means of whole numbers", async () => {
	const ages = fc.array(fc.integer({ min: 20, max: 90 }), { minLength: 20, maxLength: 300, size: "max" });
	const isNear = ({ mean, decimals }: NumberSummary, value: number) =>
		Math.abs(value - mean!) <= 0.500001 / 10 ** decimals!;
	await fc.assert(
		fc.property(ages, ages, fc.integer({ min: 1, max: 9 }), (whole, gappy, missing) => {
			const row = rowOf([whole, [...gappy, ...Array(missing).fill(Number.NaN)]], 10);
			if (row.kind !== "number") throw new Error("The row must be shown.");

			const counts = sequence(9, (at) => gappy.length + missing - 1 - at).filter((count) =>
				sequence(90 * count, (total) => total).some(
					(total) =>
						isNear(row.groups[1]!, total / count) &&
						isNear(row.overall, (total + sum(whole)) / (count + whole.length)),
				),
			);
			expect(counts).toContain(gappy.length);
			expect(counts.length).toBeGreaterThan(1);
			expect(row.test!.degreesOfFreedom).toEqual([]);
		}),
		{ seed: 1, numRuns: sampleSize(20) },
	);
});
