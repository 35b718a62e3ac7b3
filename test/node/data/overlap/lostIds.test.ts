/** A table without ids is not taken for new records while its rows could be those of a table with ids. */
import { describe, expect, it } from "vitest";
import { overlapping } from "#node/data/overlap/overlap.ts";
import { reduceToDigests } from "#node/data/overlap/remnant.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { sketchOf, slice } from "./cases.ts";

const KEY = new Uint8Array(32).fill(5);
const random = seededRandomForTests(1);

const column = (name: string, rows: number, cellOf: (row: number) => number) => ({
	name,
	cells: Float32Array.from({ length: rows }, (_, row) => cellOf(row)),
});
const drawn = (name: string, rows: number, values: number, least = 0) =>
	column(name, rows, () => least + Math.floor(values * random()));
const ids = (rows: number) => drawn("id", rows, 2 ** 23);
const rowNames = (rows: number) => column("", rows, (row) => row);
const visits = (rows: number, ages = 70, youngest = 0) => [
	drawn("age", rows, ages, youngest),
	drawn("sex", rows, 2),
	drawn("ward", rows, 3),
];

type Table = ReturnType<typeof slice>;

const relationOf = async (earlier: Table, added: Table) =>
	(await overlapping(KEY, sketchOf(KEY, added, true), [sketchOf(KEY, earlier)]))[0];

describe.each([
	[600, 2],
	[600, 70],
	[40_000, 3000],
])("of %i rows with %i ages", (rows, ages) => {
	const table = visits(rows, ages);
	const part = slice(table, 0, 0.3 * rows);

	it.each<[string, Table, Table]>([
		["dropped", [ids(rows)], []],
		["blanked", [ids(rows)], [column("id", 0.3 * rows, () => Number.NaN)]],
		["row names", [rowNames(rows)], []],
		["replaced by row names", [ids(rows)], [rowNames(0.3 * rows)]],
	])("a part is suspected if its ids were %s, whichever came first", async (_, before, after) => {
		const [whole, copy] = [before.concat(table), after.concat(part)];
		expect(await relationOf(whole, copy)).toMatch(/lostIds|overlaps/);
		expect(await relationOf(copy, whole)).toMatch(/gainedIds|overlaps/);
	});

	it("other records are distinct if both tables have ids or row names", async () => {
		for (const own of [ids, rowNames])
			expect(await relationOf([own(rows), ...table], [own(200), ...visits(200, ages)])).toBe("distinct");
	});
});

it("suspects a part without ids after the earlier table was removed", async () => {
	const table = visits(600, 2);
	const earlier = sketchOf(KEY, [ids(600), ...table]);
	const removed = { ...earlier, detail: undefined, remnant: reduceToDigests(KEY, earlier) };
	expect(await overlapping(KEY, sketchOf(KEY, slice(table, 0, 180)), [removed])).toEqual(["lostIds"]);
});

it("takes a table without ids for new if its rows rule a copy out", async () => {
	const earlier = [ids(600), ...visits(600)];
	expect(await relationOf(earlier, visits(600, 70, 60))).toBe("distinct");
	expect(await relationOf(earlier, visits(600, 70, 30))).toBe("lostIds");
	expect(await relationOf([ids(600), ...visits(600, 3000)], visits(600, 3000))).toBe("distinct");
});

it("does not suspect a table with other columns", async () => {
	const other = [drawn("sex", 600, 2), drawn("smoker", 600, 2), drawn("outcome", 600, 2)];
	expect(await relationOf([ids(600), ...visits(600)], other)).toBe("distinct");
});
