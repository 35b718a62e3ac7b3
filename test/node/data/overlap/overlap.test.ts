/** Sketches recognize edited copies of a table, and do not join tables that share rows by chance. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { BottomK } from "#node/data/overlap/bottomK.ts";
import { overlapping } from "#node/data/overlap/overlap.ts";
import { type Sketch, SketchBuilder } from "#node/data/overlap/sketch.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { compareTables, EDITS, POPULATIONS, shippedTable, sketchOf, slice } from "./cases.ts";

it("keeps the k smallest hashes with their exact counts", async () => {
	const streams = fc.array(fc.nat(60), { maxLength: 300 });
	const property = fc.property(streams, fc.integer({ min: 1, max: 12 }), (hashes, k) => {
		const sample = new BottomK<number>(k, 61);
		for (const hash of hashes) sample.add(hash, () => hash);
		const sorted = [...new Set(hashes)].sort((a, b) => a - b);
		const counted = (hash: number) => ({ hash, item: hash, count: hashes.filter((h) => h === hash).length });
		expect(sample.sample()).toEqual(sorted.slice(0, k).map(counted));
		expect(sample.threshold).toBe(sorted[k] ?? 61);
	});
	await fc.assert(property, { seed: 1 });
});

describe.each(["clinical", "30 yes/no", "id, day, 4 yes/no"] as const)("a table of kind %s", (kind) => {
	it.each(Object.entries(EDITS))("is recognized: %s", async (_, edit) => {
		const random = seededRandomForTests(2);
		const tables = edit(POPULATIONS[kind](1000, random), random);
		expect(await compareTables(tables, random)).toEqual({ overlaps: true, rereads: 0 });
	});
});

type Recoding = Readonly<Record<number, (cell: number) => number>>;

it.each<[string, Recoding, number]>([
	["two rounded columns", { 2: Math.round, 3: (x) => Math.round(10 * x) / 10 }, 0],
	["two rounded columns of half the rows", { 2: Math.round, 3: (x) => Math.round(10 * x) / 10 }, 500],
	["age bands and a rounded column", { 0: (x) => x - (x % 10), 2: Math.round }, 0],
	["age a year later and an inverted label", { 0: (x) => x + 1, 7: (x) => 1 - x }, 1],
	["half of the columns recoded", { 0: (x) => x + 1, 2: Math.round, 4: (x) => x + 1, 7: (x) => 1 - x }, 0],
])("recognizes a table with %s", async (_, recoding, from) => {
	const random = seededRandomForTests(11);
	const table = POPULATIONS.clinical(1000, random);
	const edited = table.map(({ name, cells }, i) => ({ name, cells: cells.map(recoding[i] ?? ((x) => x)) }));
	expect((await compareTables([table, slice(edited, from)], random)).overlaps).toBe(true);
});

it("finds a few earlier rows in a large table without reading it again", async () => {
	const key = new Uint8Array(32).fill(3);
	const table = POPULATIONS.clinical(40_100, seededRandomForTests(12));
	const earlier = [slice(table, 39_980, 40_000), slice(table, 40_000)].map((few) => sketchOf(key, few));
	const added = sketchOf(key, slice(table, 0, 40_000), true);
	const reread = () => Promise.reject(new Error("read again"));

	expect(await overlapping(key, added, earlier, reread)).toEqual(["overlaps", "distinct"]);
	await expect(overlapping(key, { ...added, allTokens: undefined }, earlier, reread)).rejects.toThrow(
		"again",
	);
});

it("finds a few earlier rows whose label was inverted in a large table", { tags: "slow" }, async () => {
	const key = new Uint8Array(32).fill(1);
	const table = POPULATIONS.clinical(60_000, seededRandomForTests(1));
	const inverted = table.with(7, { name: "c7", cells: table[7]!.cells.map((x) => 1 - x) });
	const extracts = [0, 30, 60].map((first) => sketchOf(key, slice(inverted, first, first + 30)));
	expect(await overlapping(key, sketchOf(key, table, true), extracts)).toEqual(Array(3).fill("overlaps"));
});

it("keeps the tokens of all rows up to 32 MiB, and only if the rows are those announced", () => {
	const kept = (announced: number, rows: number) => {
		const builder = new SketchBuilder(new Uint8Array(32), {}, 1024, announced);
		builder.add(new Array(1024).fill(new Float32Array(rows)), rows);
		return builder.finish().allTokens?.byteLength;
	};
	expect(kept(8192, 8192)).toBe(32 * 2 ** 20);
	expect([kept(8193, 8193), kept(3, 2), kept(2, 3)]).toEqual([undefined, undefined, undefined]);
});

it("recognizes a table of few distinct rows by their counts", async () => {
	const random = seededRandomForTests(3);
	const table = POPULATIONS["5 yes/no"](1000, random);
	expect((await compareTables([table, slice(table, 1)], random)).overlaps).toBe(true);
});

it.each(Object.entries(POPULATIONS))("does not join independent tables of kind %s", async (_, draw) => {
	const random = seededRandomForTests(4);
	for (const rows of [15, 200, 900])
		for (const others of [15, 200, 900]) {
			const tables = [draw(rows, random), draw(others, random)] as const;
			expect((await compareTables(tables, random)).overlaps).toBe(false);
		}
});

it.each(["spambase", "simulated-trial"])(
	"does not join disjoint slices of %s, which repeats rows",
	{ tags: "slow" },
	async (name) => {
		const random = seededRandomForTests(5);
		const table = shippedTable(name, random);
		for (const cut of [20, 150, 400])
			expect((await compareTables([slice(table, 0, cut), slice(table, cut, 2000)], random)).overlaps).toBe(
				false,
			);
	},
);

it("joins from a fifth of the smaller table's records", async () => {
	const random = seededRandomForTests(6);
	const table = POPULATIONS.clinical(3000, random);
	const sharing = async (rows: number) =>
		(await compareTables([slice(table, 0, 2000), slice(table, 2000 - rows, 3000 - rows)], random)).overlaps;
	expect([await sharing(199), await sharing(200)]).toEqual([false, true]);
});

it("needs eight records in common", async () => {
	const random = seededRandomForTests(7);
	const table = POPULATIONS["6 real numbers"](500, random);
	const sharing = async (rows: number) =>
		(await compareTables([table, slice(table, 0, rows)], random)).overlaps;
	expect([await sharing(7), await sharing(8)]).toEqual([false, true]);
});

it("does not join tables that share only an identifier", async () => {
	const random = seededRandomForTests(8);
	const id = { ...POPULATIONS.identifiers(500, random)[0]!, name: "id" };
	const withId = () => [id, ...POPULATIONS.clinical(500, random)];
	expect((await compareTables([withId(), withId()], random)).overlaps).toBe(false);
});

it("recognizes whole rows after the sampled cells were erased", async () => {
	const random = seededRandomForTests(9);
	const erased = (sketch: Sketch) => ({ ...sketch, detail: undefined });
	const table = POPULATIONS.clinical(1000, random);
	const found = async (edit: keyof typeof EDITS) =>
		(await compareTables(EDITS[edit](table, random), random, erased)).overlaps;
	for (const edit of [
		"row fewer, shuffled",
		"column more, row fewer",
		"renamed, row fewer",
		"tenth of the rows",
	] as const)
		expect(await found(edit), edit).toBe(true);
	expect(await found("column fewer")).toBe(false);
	const counted = () => POPULATIONS["id, day, 4 yes/no"](1000, random);
	expect((await compareTables([counted(), counted()], random, erased)).overlaps).toBe(false);
});

describe("tables that are larger than their samples", () => {
	const random = seededRandomForTests(10);
	const table = POPULATIONS.clinical(120_000, random);
	const first = slice(table, 0, 60_000);

	it("have sketches of bounded size, which depend on the key", () => {
		const [one, other] = [1, 2].map((byte) => sketchOf(new Uint8Array(32).fill(byte), first));
		expect([one!.digests.length, one!.detail!.tokens.length]).toEqual([8192, 8192 * 8]);
		expect(new Set(one!.digests).intersection(new Set(other!.digests)).size).toBe(0);
	});

	it("are compared without a second pass if their columns are the same", async () => {
		expect(await compareTables([first, slice(first, 58_000)], random)).toEqual({
			overlaps: true,
			rereads: 0,
		});
	});

	it("are read once more if their columns differ and their samples are too small to meet", {
		tags: "slow",
	}, async () => {
		const rows = 24;
		const thinned = ({ columns, digests, counts, detail }: Sketch): Sketch => ({
			columns,
			threshold: digests[rows]!,
			digests: digests.slice(0, rows),
			counts: counts.slice(0, rows),
			detail: { ...detail!, tokens: detail!.tokens.slice(0, rows * columns.length) },
		});
		const compared = (added: typeof table) => compareTables([first, added.slice(0, -1)], random, thinned);
		expect(await compared(first)).toEqual({ overlaps: true, rereads: 1 });
		expect(await compared(slice(table, 60_000))).toEqual({ overlaps: false, rereads: 1 });
	});

	it("are not joined by a small overlap", { tags: "slow" }, async () => {
		expect((await compareTables([first, slice(table, 57_000)], random)).overlaps).toBe(false);
	});
});
