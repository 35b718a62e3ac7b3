/** Repeated records are told from rows that are equal by chance. */
import { expect, it } from "vitest";
import { FileSamples, repetitionsAmong } from "#src/data/survey/repeatedRecords.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";

const random = seededRandomForTests(51);
const drawn = (rows: number, values: number, skew = 1) =>
	Float64Array.from({ length: rows }, () => Math.floor(values * random() ** skew));

function repetitionsIn(...files: Float64Array[]) {
	const samples = new FileSamples(files.reduce((sum, { length }) => sum + length, 0));
	for (const [file, cells] of files.entries())
		samples.add({ file, rows: cells.length, cells: [cells] } as never);
	return repetitionsAmong(samples.files, samples.rate, false);
}

it.each([2, 30, 1000, 100_000, 1e7])("finds none among independent files of %i possible rows", (values) => {
	for (const rows of [20, 300, 3000])
		for (const skew of [1, 4])
			expect(repetitionsIn(...Array.from({ length: 12 }, () => drawn(rows, values, skew)))).toEqual([]);
});

it.each([1000, 1e9])("finds a repeated export of %i possible rows", (values) => {
	const first = drawn(500, values);
	expect(repetitionsIn(first, drawn(100, values), Float64Array.of(...first, 1, 2))).toMatchObject([
		{ part: 2, earlier: 0 },
	]);
});

it("finds a small overlap of files that repeat rows themselves", () => {
	const month = () =>
		Float64Array.from(
			[...drawn(900, 1e12)].flatMap((row, i) => Array(i % 8 === 0 ? 2 + (i % 5) : 1).fill(row)),
		);
	const [june, july] = [month(), month()];
	expect(repetitionsIn(june, july)).toEqual([]);
	expect(repetitionsIn(june, Float64Array.of(...june.slice(0, 70), ...july))).toEqual([
		{ part: 1, earlier: 0, rows: 70 },
	]);
});

it("estimates the repeated rows of a large folder from a sample", () => {
	const rows = drawn(500_000, 1e15);
	const [found] = repetitionsIn(rows.slice(0, 300_000), rows.slice(295_000));
	expect(found?.rows).toBeCloseTo(5000, -2.7);
});
