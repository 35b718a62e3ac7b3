/** The shares of a timestamp's hours, weekdays and months, compared with those of the records. */
import { expect, test } from "vitest";
import type { FeatureColumn } from "#src/data/features/featureColumns.ts";
import { splitIntoParts } from "#src/techniques/boostedSplines/explanation/parts.ts";
import { createSetting, fitSites, generateRows } from "../fit/fitting.ts";

const VISIT: FeatureColumn = {
	name: "visit",
	kind: "timestamp",
	bounds: ["2020-01-01", "2025-01-01"],
	parts: ["hour"],
};

/** Returns the number of records that the explanation gives each hour, and last the missing values. */
function countByHour(hours: readonly number[]): number[] {
	const rows = generateRows(hours.length, ({ below, flip }, i) => ({
		codes: [19_000 + below(300) + hours[i]! / 24],
		label: flip(0),
	}));
	const { final } = fitSites(createSetting("binary", [VISIT]), [rows]);
	const { shares } = splitIntoParts(final, [VISIT]).find(({ column }) => column.name === "visit: hour")!;
	return shares.map((share) => Math.round(share * hours.length));
}

const repeat = (value: number, count: number) => new Array<number>(count).fill(value);
const OFFICE_HOURS = Array.from({ length: 300 }, (_, i) => 8 + (i % 10));

test("missing timestamps are not spread over the hours without records", () => {
	const counts = countByHour([...OFFICE_HOURS, ...repeat(Number.NaN, 150)]);
	expect(counts).toEqual([...repeat(0, 8), ...repeat(30, 10), ...repeat(0, 6), 150]);
});

test("the records of rare hours do not count as missing", () => {
	const rare = [0, 1, 2, 3, 4, 5, 6, 7, 18, 19, 20, 21, 22, 23].flatMap((hour) => repeat(hour, 5));
	const counts = countByHour([...OFFICE_HOURS, ...rare]);
	expect(counts).toEqual([...repeat(5, 8), ...repeat(30, 10), ...repeat(5, 6), 0]);
});
