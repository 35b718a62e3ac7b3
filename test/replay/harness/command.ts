/** Runs the audit in processes of its own, for tests: it replaces the generator, the calendar and worker threads. */
import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { CaseReport } from "./audit.ts";

const path = (relative: string) => fileURLToPath(new URL(relative, import.meta.url));

/** @param options as README.md lists them */
export function replayAudit<Report = CaseReport>(...options: readonly string[]): Promise<Report[]> {
	const args = ["--import", path("../process/prepare.ts"), path("../main.ts"), "--json", ...options];
	return new Promise((resolve, reject) => {
		execFile(process.execPath, args, { maxBuffer: 2 ** 28 }, (error, stdout) => {
			// Findings are for the test to judge.
			if (error !== null && error.code !== FINDINGS_EXIT_CODE) reject(error);
			else
				resolve(
					stdout
						.trim()
						.split("\n")
						.map((line) => JSON.parse(line)),
				);
		});
	});
}

export const FINDINGS_EXIT_CODE = 3;
