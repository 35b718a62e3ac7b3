/**
 * Prints `N passed, N failed` (and `, N skipped`, if any) from Vitest's JSON report. A test file that fails
 * to load, or fails outside a test, counts as one failure. The reasons go to standard error, so that they
 * appear at the end of a long log.
 * Usage: `node scripts/test-summary.ts [REPORT...]`, by default all in reports/tests. Exits with 1 if a test
 * failed, no test ran, or a report is missing.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";

/** The folder with a report for each part of the suite that has run. */
export const REPORTS = join(import.meta.dirname, "../reports/tests");

export interface Report {
	readonly testResults: readonly {
		readonly name: string;
		readonly status: string;
		readonly message?: string;
		readonly assertionResults: readonly {
			readonly status: string;
			readonly title?: string;
			readonly tags?: readonly string[];
			readonly failureMessages?: readonly string[] | null;
		}[];
	}[];
}

export interface Summary {
	readonly passed: number;
	readonly failed: number;
	readonly skipped: number;
}

export function summarize(report: Report): Summary {
	let [passed, failed, skipped] = [0, 0, 0];
	for (const file of report.testResults) {
		const count = (status: string) => file.assertionResults.filter((test) => test.status === status).length;
		const failedTests = count("failed");
		passed += count("passed");
		skipped += file.assertionResults.length - count("passed") - failedTests;
		failed += failedTests === 0 && file.status !== "passed" ? 1 : failedTests;
	}
	return { passed, failed, skipped };
}

const REASON_LINES = 4;
const LINE_CHARACTERS = 300;

/** Shortens each failure to its first line and its last lines, where a Python traceback names the error. */
export function reasonsOf(report: Report): string[] {
	return report.testResults.flatMap(({ name, message = "", assertionResults }) =>
		[message, ...assertionResults.flatMap((test) => test.failureMessages ?? [])]
			.filter((text) => text !== "")
			.map((text) => {
				const lines = text.split("\n").filter((line) => !/^\s*(at |$)/.test(line));
				lines.splice(1, lines.length - REASON_LINES);
				return [name, ...lines.map((line) => line.slice(0, LINE_CHARACTERS))].join("\n  ");
			}),
	);
}

/** The closing line that continuous integration reads. */
export function closingLine({ passed, failed, skipped }: Summary): string {
	return `${passed} passed, ${failed} failed${skipped === 0 ? "" : `, ${skipped} skipped`}`;
}

export function readReports(paths: readonly string[]): Report {
	return { testResults: paths.flatMap((path) => JSON.parse(readFileSync(path, "utf8")).testResults) };
}

/** Prints the reasons of all failures and the closing line. @returns whether tests ran, and none failed */
export function printSummary(report: Report): boolean {
	const summary = summarize(report);
	for (const reason of reasonsOf(report)) console.error(reason);
	console.log(closingLine(summary));
	return summary.failed === 0 && summary.passed > 0;
}

if (process.argv[1] && resolve(process.argv[1]) === import.meta.filename) {
	const paths = process.argv.slice(2);
	if (paths.length === 0) paths.push(...readdirSync(REPORTS).map((name) => join(REPORTS, name)));
	process.exitCode = printSummary(readReports(paths)) ? 0 : 1;
}
