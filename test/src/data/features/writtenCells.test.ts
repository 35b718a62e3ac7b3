import { expect, it } from "vitest";
import { WRITTEN, writtenOf } from "#src/data/features/writtenCells.ts";

const bounds: [string, string] = ["1900-01-01", "2030-12-31"];

it.each([
	["2020-01-02", false, false],
	["2020-01-02T00:00:00+05:30", false, false],
	["2020-01-02 00:00:00 +05:30", false, false],
	["1/2/2020, 12:00 AM", false, false],
	["03apr1980:00:00:00", false, false],
	["2020-01-02 14:00", true, false],
	["1/2/2020, 12:00 PM", true, false],
	["03apr1980:23:00:00", true, false],
	["2020-01-02T00:30", true, true],
	["2020-01-02 14:00:01", true, true],
])("tells what a date and a timestamp lose of %s", (cell, losesTime, losesMinutes) => {
	const isConverted = (kind: "date" | "timestamp") =>
		writtenOf({ name: "", kind, bounds })!(cell) === WRITTEN.converted;
	expect([isConverted("date"), isConverted("timestamp")]).toEqual([losesTime, losesMinutes]);
});
