/** The report of one part of the suite: Vitest's JSON report, with only that part's tests. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { REPORTS, type Report } from "../test-summary.ts";
import { partOf, partsLoading, ROOT } from "./placement.ts";

type FileResult = Report["testResults"][number];

export function reportPath(part: string): string {
	return join(REPORTS, `${part}.json`);
}

export function writeReport(part: string, report: Report): void {
	mkdirSync(REPORTS, { recursive: true });
	writeFileSync(reportPath(part), JSON.stringify(report));
}

/** Returns the entry for a failure outside any test. */
export function failure(name: string, message: string): FileResult {
	return { name, status: "failed", message, assertionResults: [] };
}

/**
 * Removes the tests of other parts from a file's results. A test that no part would run becomes a failure.
 * @param maySkip false if a skipped test is a failure too
 */
export function ownResults(part: string, result: FileResult, maySkip: boolean): FileResult {
	const file = relative(ROOT, result.name);
	const loading = partsLoading(file);
	const assertionResults = result.assertionResults.flatMap((test) => {
		const fail = (why: string) => ({
			...test,
			status: "failed",
			failureMessages: [`"${test.title}" ${why}`],
		});
		const owner = partOf(file, test.tags ?? []);
		if (!loading.has(owner)) return fail(`never runs in ${owner}. Write its tag after "tags:" in this file.`);
		if (owner !== part) return [];

		// A failed hook skips tests too, and is reported itself.
		if (maySkip || result.status === "failed" || test.status === "passed") return test;
		return fail("was skipped, although ALTHING_TEST_ALL=1. Install what it needs with .ci/install.");
	});
	return { ...result, assertionResults };
}
