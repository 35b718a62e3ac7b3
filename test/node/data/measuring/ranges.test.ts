import { describe, expect, it } from "vitest";
import { ColumnTally, FIRST_DATE_CELL } from "#node/data/measuring/columnTally.ts";
import {
	dateBounds,
	dateBulk,
	looksEstimated,
	numberBounds,
	numberBulk,
	seemsBinary,
	typicalDate,
	typicalNumber,
} from "#node/data/measuring/ranges.ts";

const SIGMA = 100;

/** The exact range cells of a column in which each value has this many records. */
function cellsOf(records: Record<string, number>) {
	const tally = new ColumnTally({ format: {}, publicRows: 100, asValues: false });
	for (const [value, count] of Object.entries(records)) for (let i = 0; i < count; i++) tally.add(value);
	return {
		numbers: { counts: tally.ranges.slice(0, FIRST_DATE_CELL), sigma: SIGMA },
		dates: { counts: tally.ranges.slice(FIRST_DATE_CELL), sigma: SIGMA },
	};
}

describe("bounds of numbers", () => {
	it.each([
		["years", { 1990: 5000 }, [0, 4096], 1536],
		["counts", { 0: 4000, 1: 900, 9: 5 }, [0, 16], 0],
		["zeros, with noise in the next cell", { 0: 4000, 0.0000015: 300, 1: 90 }, [0, 16], 0],
		["tiny numbers", { "2e-7": 4000 }, [0, 2 ** -18], 1.5 * 2 ** -20],
		["a long tail", { 1.5: 200, 3: 600, 6: 2000, 12: 1000, 24: 300, 400: 2 }, [-32, 512], 6],
		["ages", { 25: 1000, 50: 2000, 80: 1000 }, [0, 2048], 48],
		[
			"many records that show no negative one",
			{ 0.7: 200, 1.5: 500, 3: 9000, 6: 9000, 12: 9000 },
			[0, 256],
			6,
		],
		["delays", { "-3": 3000, 20: 1000, 400: 20 }, [-64, 512], -3],
		["negative values", { "-93": 5000 }, [-256, 128], -96],
		["values that fill no single cell", { 100: 300, 200: 300, 400: 300, 800: 300 }, [-1024, 16384], 192],
		["amounts beside a pile of zeros", { 0: 4000, 3000: 400, 6000: 400 }, [0, 131072], 0],
		["times in milliseconds", { 1700000000000: 5000 }, [0, 2 ** 41], 1.5 * 2 ** 39],
	])("hold %s", (_, records, bounds, typical) => {
		const { numbers } = cellsOf(records);
		const bulk = numberBulk(numbers)!;

		expect(numberBounds(bulk, numbers)).toEqual(bounds);
		expect(typicalNumber(bulk)).toBe(typical);
		expect(looksEstimated({ bounds, missing: typical })).toBe(true);
	});

	it("need a cell that stands out from the noise", () => {
		expect(numberBulk(cellsOf({ 5: 480 }).numbers)).toBeUndefined();
		expect(numberBulk(cellsOf({ 5: 481 }).numbers)).toMatchObject({ span: [4, 8] });
	});

	it.each([
		["ignore a far cell that noise may have filled", { 12: 5000, "2e9": 699 }, [8, 16]],
		["ignore such a cell below zero", { 12: 5000, "-2e9": 699 }, [8, 16]],
		["hold a far cell that is certainly filled", { 12: 5000, "2e9": 700 }, [8, 2 ** 31]],
		["hold a doubtful cell near the others", { 12: 5000, 500: 500 }, [8, 512]],
		["hold a doubtful cell beside zeros", { 0: 5000, "2e9": 500 }, [0, 2 ** 31]],
	])("%s", (_, records, span) => {
		expect(numberBulk(cellsOf(records).numbers)).toMatchObject({ span });
	});

	it("are told from written ones", () => {
		expect(looksEstimated({ bounds: [0, 110], missing: 48 })).toBe(false);
		expect(looksEstimated({ bounds: [0, 128], missing: 50 })).toBe(false);
	});
});

describe("bounds of dates", () => {
	it("are valid dates even if the values span all years", () => {
		const bulk = dateBulk(cellsOf({ "1900-01-01": 900, "2099-12-31": 1000 }).dates)!;

		expect(dateBounds(bulk)).toEqual(["1500-01-01", "2500-01-01"]);
		expect(typicalDate(bulk)).toBe("2099-07-01");
	});

	it("hold dates of birth, which fill no single year", () => {
		const births = Object.fromEntries(Array.from({ length: 50 }, (_, i) => [`${1940 + i}-05-06`, 100]));
		const [first, last] = dateBounds(dateBulk(cellsOf(births).dates)!);

		expect(first < "1940" && last > "1990").toBe(true);
	});
});

it.each([
	[{ 0: 4000, 1: 900 }, true],
	[{ 0: 4000, 1: 9 }, true],
	[{ 0: 9, 1: 4000 }, true],
	[{ 0: 4000, 1: 900, 2: 900 }, false],
	[{ 0: 4000, 0.3: 900, 1: 900 }, false],
	[{ "-1": 4000, 1: 900 }, false],
	[{ 0.3: 4000 }, false],
])("takes %j for flags: %s", (records, isBinary) => {
	expect(seemsBinary(numberBulk(cellsOf(records).numbers)!)).toBe(isBinary);
});
