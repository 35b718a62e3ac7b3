/** Seeded tables, pairs of them that do or do not share records, and their comparison in memory. */

import { fileURLToPath } from "node:url";
import { legacyRawCodeOf } from "#node/data/files/legacyRawCode.ts";
import { lookUp } from "#node/data/overlap/lookup.ts";
import { overlapping } from "#node/data/overlap/overlap.ts";
import { type Sketch, SketchBuilder } from "#node/data/overlap/sketch.ts";
import { inOrderOfNames } from "#node/data/sources/engine/table.ts";
import { readDataFile } from "#src/data/file.ts";

export type Random = () => number;
export type Table = readonly { readonly name: string; readonly cells: Float32Array }[];

function rowsOf(table: Table): number {
	return table[0]!.cells.length;
}

function generated(rows: number, cells: readonly ((row: number) => number)[]): Table {
	return cells.map((cell, i) => ({
		name: `c${i}`,
		cells: Float32Array.from({ length: rows }, (_, row) => cell(row)),
	}));
}

function shuffled<T>(items: readonly T[], random: Random): T[] {
	return items
		.map((item) => ({ item, rank: random() }))
		.sort((a, b) => a.rank - b.rank)
		.map(({ item }) => item);
}

export function slice(table: Table, from: number, to?: number): Table {
	return table.map(({ name, cells }) => ({ name, cells: cells.slice(from, to) }));
}

function withRows(table: Table, rows: readonly number[]): Table {
	return table.map(({ name, cells }) => ({ name, cells: Float32Array.from(rows, (row) => cells[row]!) }));
}

function indices(length: number): number[] {
	return Array.from({ length }, (_, i) => i);
}

/** Draws a table. Two draws from one population hold different records. */
export type Population = (rows: number, random: Random) => Table;

const flags = (count: number, share: number, random: Random) =>
	indices(count).map(() => () => Number(random() < share));
const whole = (min: number, max: number, random: Random) => () =>
	min + Math.floor(random() * (max - min + 1));

export const POPULATIONS = {
	clinical: (rows, random) =>
		generated(rows, [
			whole(18, 90, random),
			whole(90, 180, random),
			() => Math.round(400 + 800 * random()) / 10,
			() => Math.round(300 + 500 * random()) / 100,
			whole(0, 4, random),
			...flags(3, 0.3, random),
		]),
	"6 real numbers": (rows, random) =>
		generated(
			rows,
			indices(6).map(() => random),
		),
	"30 yes/no": (rows, random) => generated(rows, flags(30, 0.4, random)),
	"12 yes/no": (rows, random) => generated(rows, flags(12, 0.5, random)),
	"20 rare yes/no": (rows, random) => generated(rows, flags(20, 0.05, random)),
	"5 yes/no": (rows, random) => generated(rows, flags(5, 0.5, random)),
	"2 yes/no": (rows, random) => generated(rows, flags(2, 0.5, random)),
	"id, day, 4 yes/no": (rows, random) =>
		generated(rows, [(row) => row + 1, (row) => row + 9000, ...flags(4, 0.2, random)]),
	"factorial design": (rows, random) =>
		generated(rows, [
			(row) => row % 10,
			(row) => Math.floor(row / 10) % 10,
			(row) => Math.floor(row / 100),
			random,
		]),
	identifiers: (rows, random) => generated(rows, [whole(0, 2 ** 24 - 1, random)]),
} satisfies Record<string, Population>;

/** A CSV file of the folder `data`, with its rows in random order. */
export function shippedTable(name: string, random: Random): Table {
	const bytes = readDataFile(fileURLToPath(new URL(`../../../../data/${name}.csv.gz`, import.meta.url)));
	const lines = new TextDecoder().decode(bytes).trim().split("\n");
	const [header = [], ...rows] = lines.map((line) => line.split(","));
	const code = legacyRawCodeOf({ decimal: "." });
	const mixed = shuffled(rows, random);
	const cellOf = (text = "") => (Number.isNaN(Number(text)) ? code(text) : Number(text));
	return header.map((column, i) => ({
		name: column,
		cells: Float32Array.from(mixed, (row) => cellOf(row[i])),
	}));
}

const renamed = (table: Table): Table =>
	table.map(({ cells }, i) => ({ name: `v${(i * 7919) % 1009}`, cells }));
const coin = (table: Table, name: string, random: Random) => ({
	name,
	cells: table[0]!.cells.map(() => Number(random() < 0.5)),
});
const part = (table: Table, fraction: number) => Math.round(rowsOf(table) * fraction);

/** Each edit yields an earlier table and an added table that share records. */
export const EDITS = {
	"row fewer, shuffled": (table, random) => [
		table,
		withRows(table, shuffled(indices(rowsOf(table)), random).slice(1)),
	],
	"row more": (table) => [slice(table, 1), table],
	"column fewer": (table) => [table, table.slice(0, -1)],
	"column more, row fewer": (table, random) => [table, slice([coin(table, "added", random), ...table], 1)],
	"renamed, row fewer": (table) => [table, slice(renamed(table), 1)],
	"renamed and reordered": (table, random) => [table, renamed(shuffled(table, random))],
	"other label": (table, random) => [table, [...table.slice(0, -1), coin(table, table.at(-1)!.name, random)]],
	"column rescaled": (table) => [
		table,
		table.with(-1, { ...table.at(-1)!, cells: table.at(-1)!.cells.map((x) => 3 * x + 0.5) }),
	],
	"tenth of the rows": (table) => [table, slice(table, 0, part(table, 0.1))],
	"ten times the rows": (table) => [slice(table, 0, part(table, 0.1)), table],
	"half overlap": (table) => [slice(table, 0, part(table, 2 / 3)), slice(table, part(table, 1 / 3))],
	"half the rows, column fewer": (table) => [table, slice(table.slice(0, -1), part(table, 0.5))],
	"every row twice": (table) => [
		table,
		withRows(table, [...indices(rowsOf(table)), ...indices(rowsOf(table))]),
	],
} satisfies Record<string, (table: Table, random: Random) => readonly [Table, Table]>;

function asSource(table: Table) {
	const byName = inOrderOfNames(table.map(({ name }) => name));
	const layout = { allColumns: byName.map(({ name }) => name), allPlaces: byName.map(({ place }) => place) };
	return { layout, raw: byName.map(({ place }) => table[place]!.cells) };
}

/** @param keepsTokens as the registration of a small file does */
export function sketchOf(key: Uint8Array, table: Table, keepsTokens = false): Sketch {
	const { layout, raw } = asSource(table);
	const builder = new SketchBuilder(key, layout, raw.length, keepsTokens ? rowsOf(table) : undefined);
	builder.add(raw, rowsOf(table));
	return builder.finish();
}

/**
 * Compares two tables under a key drawn from `random`.
 * @param stored changes the earlier sketch, as an erasure does
 */
export async function compareTables(
	[earlier, added]: readonly [Table, Table],
	random: Random,
	stored: (sketch: Sketch, key: Uint8Array) => Sketch = (sketch) => sketch,
): Promise<{ readonly overlaps: boolean; readonly rereads: number }> {
	const key = Uint8Array.from({ length: 32 }, () => 256 * random());
	const sketch = stored(sketchOf(key, earlier), key);
	let rereads = 0;
	const [relation] = await overlapping(key, sketchOf(key, added), [sketch], (lookups) => {
		const { layout, raw } = asSource(added);
		rereads++;
		return lookUp(key, lookups, layout, () => [{ rows: rowsOf(added), raw }]);
	});
	return { overlaps: relation === "overlaps", rereads };
}
