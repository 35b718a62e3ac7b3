/** The public tables, with the columns and organizations that test/vectors/study/survival.R derives. */
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { type FilledColumn, type Split, splitStudy } from "../harness.ts";

const read = (name: string) => readFileSync(new URL(`../../../../vectors/study/${name}`, import.meta.url));

type Numbers = Record<string, number[]>;

/** R's results, by case. */
export const references: Record<"cox" | "curves", Record<string, Numbers>> = JSON.parse(
	read("survival.json").toString(),
);

function csv(name: string): (column: string) => string[] {
	const [header, ...rows] = gunzipSync(read(name))
		.toString()
		.trim()
		.split(/\r?\n/)
		.map((line) => line.split(","));
	return (column) => rows.map((row) => row[header!.indexOf(column)]!);
}

export function numeric(name: string, upper: number, values: ArrayLike<number>, lower = 0): FilledColumn {
	return { name, kind: "number", bounds: [lower, upper], values };
}

export function category(name: string, levels: string[], values: readonly string[]): FilledColumn {
	return { name, kind: "category", levels, values: values.map((value) => levels.indexOf(value)) };
}

export function sequence(length: number, of: (row: number) => number): number[] {
	return Array.from({ length }, (_, row) => of(row));
}

export function gbsg2() {
	const text = csv("gbsg2.csv.gz");
	const bounds = { time: 3650, cens: 1, age: 100, tsize: 200, pnodes: 60, progrec: 3000 };
	return splitStudy([
		...Object.entries(bounds).map(([name, upper]) => numeric(name, upper, text(name).map(Number))),
		category("horTh", ["no", "yes"], text("horTh")),
		category("tgrade", ["I", "II", "III"], text("tgrade")),
	]);
}

const text = csv("rotterdam.csv.gz");
const numbers = (name: string) => text(name).map(Number);
const [pid, dtime, death, age, nodes] = [
	numbers("pid"),
	numbers("dtime"),
	numbers("death"),
	numbers("age"),
	numbers("nodes"),
];
export const ROTTERDAM_ROWS = pid.length;
const derived = (name: string, upper: number, of: (row: number) => number) =>
	numeric(name, upper, sequence(pid.length, of));
const personOf = (row: number) => Math.floor(row / 2);

/** Five organizations of unequal sizes: the fourth has no rows, and the fifth no events. */
export function organizationOf(row: number): number {
	return death[row] === 0 && pid[row]! % 11 === 0 ? 4 : [0, 0, 0, 0, 0, 0, 1, 1, 1, 2][personOf(row) % 10]!;
}

/** @param more columns that replace or join the table's own */
export function rotterdam({ more = [] as FilledColumn[], hasPersons = false } = {}) {
	const columns: FilledColumn[] = [
		numeric("dtime", 8000, dtime),
		numeric("age", 100, age),
		numeric("nodes", 50, nodes),
		numeric("pgr", 6000, numbers("pgr")),
		...["death", "hormon", "chemo", "meno"].map((name) => numeric(name, 1, numbers(name))),
		category("size", ["<=20", "20-50", ">50"], text("size")),
		derived("years", 20, (row) => Math.floor(dtime[row]! / 365)),
		derived("months", 240, (row) => Math.round((dtime[row]! / 30.4) * 100) / 100),
		derived("copies", 3, (row) => 1 + (pid[row]! % 3)),
		derived("share", 2, (row) => 0.5 + (pid[row]! % 7) / 4),
		derived("stamp", 2e9, (row) => 1e9 + 1000 * age[row]!),
		derived("shift", 5, (row) => nodes[row]! / 10),
	];
	const split: Split = {
		sites: 5,
		siteOf: organizationOf,
		...(hasPersons ? { persons: sequence(pid.length, personOf) } : {}),
	};
	return splitStudy(
		[...columns.filter(({ name }) => !more.some((one) => one.name === name)), ...more],
		split,
	);
}

/** 34 copies of the table, each a day later: 101,388 rows, nearly all at one of two organizations. */
export function largeRotterdam() {
	const n = pid.length;
	const copied = (values: number[], shift = 0) =>
		sequence(34 * n, (row) => values[row % n]! + shift * Math.floor(row / n));
	return splitStudy(
		[
			numeric("dtime", 8000, copied(dtime, 1)),
			numeric("death", 1, copied(death)),
			numeric("age", 100, copied(age)),
			numeric("nodes", 50, copied(nodes)),
		],
		{ sites: 2, siteOf: (row) => Number(pid[row % n]! % 50 === 0) },
	);
}

export const rotterdamValues = { dtime, death, age, nodes, pgr: numbers("pgr") };
