/**
 * Prints `N passed, N failed` (and `, N skipped`, if any) from Vitest's JSON report. A test file that fails
 * to load, or fails outside a test, counts as one failure. The reasons go to standard error, so that they
 * appear at the end of a long log.
 * Usage: `node scripts/test-summary.ts [REPORT]`. Exits with 1 if a test failed, no test ran, or the report
 * is missing.
 */
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";

interface Report {
	readonly testResults: readonly {
		readonly name: string;
		readonly status: string;
		readonly message?: string;
		readonly assertionResults: readonly {
			readonly status: string;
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

if (process.argv[1] && resolve(process.argv[1]) === import.meta.filename) {
	const path = resolve(process.argv[2] ?? join(import.meta.dirname, "../reports/tests.json"));
	const report = JSON.parse(readFileSync(path, "utf8")) as Report;
	const summary = summarize(report);
	for (const reason of reasonsOf(report)) console.error(reason);
	console.log(closingLine(summary));
	process.exitCode = summary.failed === 0 && summary.passed > 0 ? 0 : 1;
}
