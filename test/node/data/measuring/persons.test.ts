import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { withUndescribedFile } from "#node/data/measuring/fileTallies.ts";
import { measureColumns } from "#node/data/measuring/findings.ts";
import { schemaOf } from "#node/data/measuring/measuredSchema.ts";
import { planMeasuring } from "#node/data/measuring/measuringPlan.ts";

/** 1,500 persons with two rows each, and one with 1,000 rows that nobody else's resemble. */
async function measured(person: string | undefined, planned = person) {
	const folder = await mkdtemp(join(tmpdir(), "althing-measuring-"));
	onTestFinished(() => rm(folder, { recursive: true }));
	const path = join(folder, "visits.csv");
	const usual = Array.from(
		{ length: 3000 },
		(_, i) => `P${i % 1500},${41 + 2 * (i % 10)},cardio,${i % 2 ? "up" : "down"}`,
	);
	await writeFile(
		path,
		["who,age,ward,trend", ...Array(1000).fill("P9999,9000,isolation,up"), ...usual].join("\n"),
	);
	return withUndescribedFile({ path, person }, {}, async ({ header, publicRows, tally }) => {
		const request = { header, publicRows, label: "trend", declared: new Map(), epsilon: 4, delta: 1e-6 };
		const plan = planMeasuring({ ...request, person: planned });
		const tallies = await tally(plan);
		return {
			publicRows,
			tallies,
			schema: schemaOf("visits", plan, await measureColumns(plan, tallies, async () => {})),
		};
	});
}

it("finds bounds and categories from counts of persons", { tags: "slow" }, async () => {
	const { publicRows, tallies, schema } = await measured("who");
	expect([tallies.rows, publicRows]).toEqual([1501, 1600]);
	expect(Object.fromEntries(tallies.columns.get("ward")!.values.keys)).toEqual({
		cardio: 1500,
		isolation: 1,
	});
	expect(tallies.columns.get("age")!.ranges.filter((count) => count > 0)).toEqual([1500, 1]);
	expect(schema?.person).toBe("who");
	expect(JSON.stringify(schema?.features)).not.toMatch(/isolation|who/);
	expect(JSON.stringify((await measured(undefined)).schema)).toContain("isolation");
});

it("refuses a person column that the file or the plan lacks", { tags: "slow" }, async () => {
	await expect(measured("nobody")).rejects.toMatchObject({ code: "data.no_person" });
	await expect(measured(undefined, "who")).rejects.toMatchObject({ code: "data.no_person" });
});
