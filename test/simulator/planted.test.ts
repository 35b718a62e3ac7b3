import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import type { PlantedCase } from "./planted/search.ts";
import { describeReport, listFailureNames } from "./scenarios/report.ts";
import { Runner } from "./scenarios/runner.ts";

const FOLDER = join(import.meta.dirname, "planted/cases");
const CASES = readdirSync(FOLDER).map((file) => ({
	bug: basename(file, ".json"),
	scenario: JSON.parse(readFileSync(join(FOLDER, file), "utf8")) as PlantedCase,
}));

describe("planted bugs", { tags: ["slow"], timeout: 600_000 }, () => {
	let runner: Runner | undefined;
	afterAll(() => runner?.close());

	// These come first, so that one process plays them all, and founds the federations without a bug.
	it.for(CASES)("the case of $bug passes without the bug", async ({ scenario }) => {
		runner ??= new Runner();
		const report = await runner.play(scenario);
		expect(report.failures, describeReport(report)).toEqual([]);
	});

	it.for(CASES)("the case of $bug fails with the bug", async ({ bug, scenario }) => {
		runner ??= new Runner();
		const report = await runner.play(scenario, bug);
		const advice = "If the checks are right, replace the case as test/simulator/planted/README.md describes.";
		expect(listFailureNames(report), `${describeReport(report)}\n${advice}\n`).toContain(scenario.failure);
	});
});
