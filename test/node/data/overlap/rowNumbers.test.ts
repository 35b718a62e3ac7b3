/** Rows that are equal only because two tables number theirs alike are no common records. */
import { expect, it } from "vitest";
import { equalRowsIn } from "#node/data/splitWarnings.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { sketchOf, slice } from "./cases.ts";

const key = new Uint8Array(32).fill(5);
const random = seededRandomForTests(3);

/** Returns a table of row numbers, and columns with so many values each. */
function numbered(rows: number, levels: readonly number[]) {
	const draw = (count: number) => new Float32Array(rows).map(() => Math.floor(random() * count));
	const row = { name: "row", cells: new Float32Array(rows).map((_, i) => i + 1) };
	return [row, ...levels.map((count, i) => ({ name: `c${i}`, cells: draw(count) }))];
}

it.each([50, 1000, 30_000])("finds no equal rows in unrelated tables of %i rows", (rows) => {
	const [earlier, added] = [
		sketchOf(key, numbered(rows, [2, 3, 4])),
		sketchOf(key, numbered(rows, [2, 3, 4])),
	];
	for (const known of [earlier, { ...earlier, detail: undefined }])
		expect([true, false].map((hasIds) => equalRowsIn(known, added, hasIds))).toEqual([0, 0]);
});

it("finds one record that continues the numbering", () => {
	const table = numbered(2000, [2, 3, 4]);
	expect(equalRowsIn(sketchOf(key, slice(table, 0, 1000)), sketchOf(key, slice(table, 999)), true)).toBe(1);
});

it.each([
	[1, [1000, 1000, 1000]],
	[50, [2, 3, 4]],
])("finds %i copied records among others with the same numbers", (copied, levels) => {
	const [earlier, added] = [numbered(1000, levels), numbered(1000, levels)];
	for (const [i, { cells }] of added.entries()) cells.set(earlier[i]!.cells.subarray(0, copied));
	expect(equalRowsIn(sketchOf(key, earlier), sketchOf(key, added), true)).toBeGreaterThanOrEqual(copied);
});
