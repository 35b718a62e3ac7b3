/** The counts of the survey, compared with those of the records themselves. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { advanceFit, startFit } from "#src/techniques/boostedSplines/fit/fit.ts";
import { FitSite } from "#src/techniques/boostedSplines/fit/site.ts";
import { binOf } from "#src/techniques/trees/model/treeModel.ts";
import { createSetting, generateRows, NUMBER, type Row, toRecords } from "./fitting.ts";

/** Runs a fit of one numeric column up to the end of its survey. */
function survey(rows: readonly Row[]) {
	const setting = createSetting("binary", [NUMBER]);
	const site = new FitSite(setting, toRecords(rows));
	let state = startFit(setting);
	while (state.stage !== "census") state = advanceFit(setting, state, site.computeValues(state));
	return state;
}

/** Returns the number of records in each bin, as the model states it and as the values give it. Missing values come last. */
function countBins(values: readonly number[]) {
	const rows = generateRows(values.length, (_, i) => ({ codes: [values[i]!], label: i % 2 }));
	const bins = survey(rows).design.bins[0]!;
	return {
		stated: bins.shares.map((share) => Math.round(share * values.length)),
		actual: bins.shares.map(
			(_, bin) => values.filter((value) => binOf(bins, Math.fround(value)) === bin).length,
		),
	};
}

const repeat = (value: number, count: number) => new Array<number>(count).fill(value);

test("a round number is counted once, however often the range above it is divided", () => {
	const years = [1999, 2000, 2001, 2002].flatMap((year) => repeat(year, 100));
	expect(countBins([...years, ...repeat(Number.NaN, 50)]).stated).toEqual([100, 100, 100, 100, 50]);
});

test("four records with a round number do not pass for the smallest cell", () => {
	const justAbove = Array.from({ length: 200 }, (_, i) => 1000.001 + i / 2000);
	const { actual } = countBins([...repeat(1000, 4), ...justAbove]);
	expect(Math.min(...actual.slice(0, -1))).toBeGreaterThanOrEqual(10);
});

test("every bin states the number of records that it holds, to within a cell and the rounding of the total", async () => {
	const cluster = fc.record({
		start: fc.constantFrom(-2000, -100, -1, 0, 0.1, 0.8, 1, 20, 1000, 2000, 16_777_216),
		step: fc.constantFrom(1e-7, 1e-3, 0.01, 1, 50),
		counts: fc.array(fc.integer({ min: 0, max: 40 }), { maxLength: 12 }),
	});
	await fc.assert(
		fc.property(fc.array(cluster, { maxLength: 4 }), (clusters) => {
			const values = clusters.flatMap(({ start, step, counts }) =>
				counts.flatMap((count, i) => repeat(start + i * step, count)),
			);
			const { stated, actual } = countBins([...values, ...repeat(-5e4, 40), ...repeat(Number.NaN, 40)]);
			expect(stated).toHaveLength(actual.length);
			for (const [bin, count] of actual.entries()) expect(Math.abs(stated[bin]! - count)).toBeLessThan(15);
			expect(Math.min(...actual)).toBeGreaterThanOrEqual(10);
		}),
	);
});
