/** The codes by which stored datasets are split. A change of any pinned value moves records between the parts. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { canonicalNumber, canonicalText } from "#node/data/files/canonicalCell.ts";
import { shortestDecimal, widenCells } from "#node/data/sources/columns/float32Cells.ts";

/** Spellings of one value each. */
const VALUES = [
	["", " ", "NA", "NaN", "<NA>", "NaT", "#N/A", "NULL", "\\N", "None"],
	["1", "1.0", "1,0", "+1", "01", "1e0", "true", "TRUE", "True", "t", "yes", "WAHR", "100%"],
	["0", "-0", "0.0", "false", "FALSE", "f", "no", "FALSCH"],
	["-2.5", "-2,5", "\u22122.5", "-2.50", "-2.5E+00"],
	["1200", "1200.0", "1,200", "1.200", "1 200", "1'200", "1,200.00", "1.200,00"],
	["1234567.5", "1,234,567.5", "1.234.567,5"],
	["100000", "1e+05", "100,000"],
	["0.04348729035652743", "0.0434872903565274", "0,0434872903565274"],
	["1700000001", "1700000001.0", "1,700,000,001"],
	["1700000002"],
	["1e-5", "0.00001000000000000000081803053914031309545862313825637102127075195312"],
	["inf", "Inf", "Infinity"],
	[
		"1980-04-23",
		"23.04.1980",
		"23.4.80",
		"4/23/1980",
		"23/04/80",
		"1980/4/23",
		"23-Apr-80",
		"23APR1980",
		"1980-04-23 00:00:00",
		"1980-04-23T00:00:00Z",
		"4/23/1980 12:00 AM",
	],
	["1980-04-24"],
	["1980-04-23 14:05:09.123+01", "1980-04-23T14:05:09", "23.04.1980 14:05", "4/23/80 2:05 PM"],
	["09:05:00", "9:05", "9:05 am"],
	["Röntgen", "Ro\u0308ntgen", " Röntgen         "],
	["intensive care unit", "intensive care unit "],
	["intensive care units"],
];

it("has one code for all spellings of a value, and another for each other value", () => {
	for (const spellings of VALUES) expect(new Set(spellings.map(canonicalText)).size, spellings[0]).toBe(1);
	expect(new Set(VALUES.map(([text]) => canonicalText(text!))).size).toBe(VALUES.length);
});

it("gives a number the code of its text", async () => {
	const numbers = fc.oneof(fc.double({ noNaN: true }), fc.integer());
	await fc.assert(
		fc.property(numbers, (value) => canonicalText(String(value)) === canonicalNumber(value)),
		{ seed: 28, numRuns: 1000 },
	);
});

it("widens a float32 to the decimal that a CSV export has", async () => {
	// As numpy prints them.
	for (const value of [0.1, -0.7, 250.1, 1e-10, 3.4028235e38, 1048576.2, 1700000100, 0.33333334, 16777216])
		expect(shortestDecimal(Math.fround(value))).toBe(value);
	await fc.assert(
		fc.property(fc.float(), (cell) => Object.is(Math.fround(shortestDecimal(cell)), cell)),
		{ seed: 28, numRuns: 2000 },
	);
});

it("widens float32 cells in bulk as it does singly", () => {
	const powers = Float32Array.from({ length: 25 }, (_, i) => 10 ** (i - 12));
	const edges = [...new Uint32Array(powers.buffer), 1, 0x7f800000, 0x80000000].flatMap((bits) => [
		bits - 1,
		bits,
		bits + 1,
	]);
	const spread = Array.from({ length: 100_000 }, (_, i) => i * 42_949);
	const cells = new Float32Array(new Uint32Array([...edges, ...spread]).buffer);
	const widened = new Float64Array(cells);
	widenCells(widened, 0, cells.length);
	expect(cells.find((cell, i) => !Object.is(shortestDecimal(cell), widened[i]))).toBeUndefined();
});
