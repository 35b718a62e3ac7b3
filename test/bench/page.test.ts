import { readFile } from "node:fs/promises";
import { expect, it } from "vitest";
import { generatePage } from "../../bench/page.ts";
import { describeRun, PAGE, withResults } from "../../bench/results/results.ts";

const page = await readFile(PAGE, "utf8");

it("the benchmarks page is up to date (npx node bench/page.ts)", { tags: "slow" }, async () => {
	expect(page).toBe(await generatePage());
});

it("replaces a table, and states the version that it was measured with", () => {
	const run = { ...describeRun(), version: "9.9" };
	const results = (Result: string) => ({ defaults: { run, setting: "3 nodes", rows: [{ Result }] } });
	const written = withResults(page, results("2 s"));
	expect(written).toMatch(/version 9\.9.*3 nodes\.\n\n\| Result \|\n\| --- \|\n\| 2 s \|\n\nMachine: /);
	expect(withResults(withResults(page, results("1 s")), results("2 s"))).toBe(written);
});

it("shows recordings in one table only if they come from one run", () => {
	const run = describeRun();
	const recording = (Result: string, commit: string) => ({
		run: { ...run, commit },
		setting: "",
		rows: [{ Result }],
	});
	const withLoopbackOf = (commit: string) =>
		withResults(page, { distant: recording("1 s", "a"), loopback: recording("2 s", commit) });
	expect(withLoopbackOf("a")).toContain("| 1 s |\n| 2 s |");
	expect(withLoopbackOf("b")).toMatch(/\| 1 s \|\n\n.*commit b.*\| 2 s \|/s);
});

it("refuses a page without markers", () => {
	expect(() => withResults("# Benchmarks", {})).toThrow("no markers");
});
