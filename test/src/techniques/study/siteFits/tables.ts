/** The Rotterdam table at the four sites of test/vectors/study/sites.R. */
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { expect } from "vitest";
import { type FilledColumn, type Split, splitStudy } from "../harness.ts";
import { category, numeric, sequence } from "../survival/tables.ts";

const read = (name: string) => readFileSync(new URL(`../../../../vectors/study/${name}`, import.meta.url));

export type Numbers = Record<string, number[]>;

/** R's results, by case. */
export const references: {
	metaAnalysis: Record<string, Record<string, Numbers>>;
	validation: Record<string, { apparent: Numbers; crossValidated: Numbers; sites: Numbers[] }>;
} = { ...JSON.parse(String(read("sites.json"))), validation: JSON.parse(String(read("validation.json"))) };

const [header, ...rows] = gunzipSync(read("rotterdam.csv.gz"))
	.toString()
	.trim()
	.split(/\r?\n/)
	.map((line) => line.split(","));
const text = (column: string) => rows.map((row) => row[header!.indexOf(column)]!);
export const numbers = (column: string) => text(column).map(Number);

export const SITE = numbers("year").map((year) => [1986, 1989, 1991].filter((start) => year >= start).length);
export const PERSONS = sequence(rows.length, (row) => Math.floor(row / 2));
const SIZE = text("size");

/** @param more columns that replace or join the table's own */
export function periods(split: Split = {}, ...more: FilledColumn[]) {
	const bounds = { dtime: 8000, death: 1, age: 100, nodes: 50, chemo: 1, pgr: 6000, er: 4000 };
	const columns = [
		...Object.entries(bounds).map(([name, upper]) => numeric(name, upper, numbers(name))),
		numeric(
			"copies",
			3,
			numbers("pid").map((pid) => 1 + (pid % 3)),
		),
		sizes((size) => size),
	];
	const kept = columns.filter(({ name }) => !more.some((one) => one.name === name));
	return splitStudy([...kept, ...more], { sites: 4, siteOf: (row) => SITE[row]!, ...split });
}

/** Returns the column `size` with some values changed. Any other text is missing. */
export function sizes(
	change: (size: string, site: number, row: number) => string,
	levels = ["<=20", "20-50", ">50"],
): FilledColumn {
	return category(
		"size",
		levels,
		SIZE.map((size, row) => change(size, SITE[row]!, row)),
	);
}

export function expectNear(actual: readonly unknown[], expected: readonly number[], tolerance: number): void {
	expect(actual.length).toBeGreaterThanOrEqual(expected.length);
	for (const [at, value] of expected.entries())
		expect(Math.abs(Number(actual[at] ?? Number.NaN) - value)).toBeLessThan(tolerance);
}
