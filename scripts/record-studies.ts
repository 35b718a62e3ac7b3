/**
 * Runs the studies of test/released/studies/cases.ts with a commit's code, and
 * writes their hashes and answers to test/released/COMMIT/studies.json.br. Usage: `node scripts/record-studies.ts COMMIT`.
 */
import { cpSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { CASES } from "../test/released/studies/cases.ts";
import { findUnpinnedModes, writeStudies } from "../test/released/studies/recording.ts";
import type * as runner from "../test/released/studies/run.ts";
import { describeTable } from "../test/released/studies/tables.ts";
import { checkOut, ROOT } from "./releases/earlierBuild.ts";

const RUNNER = "test/released/studies";

async function record(commit: string, checkout: string): Promise<void> {
	checkOut(commit, checkout);
	cpSync(join(ROOT, RUNNER), join(checkout, RUNNER), { recursive: true });
	const released: typeof runner = await import(pathToFileURL(join(checkout, RUNNER, "run.ts")).href);

	const studies = CASES.map((study) => {
		const description = describeTable(study);
		return { study, description, outcome: released.runCase(study, description) };
	});
	const modes = released.listModes();
	const unpinned = findUnpinnedModes({ studies }, modes);
	if (unpinned.length > 0)
		throw new Error(
			`No study has a result for these kinds and mechanisms. Add them to ${RUNNER}/cases.ts.\n${unpinned.join("\n")}`,
		);

	mkdirSync(join(ROOT, "test/released", commit), { recursive: true });
	writeStudies(commit, { studies });
	console.log(`recorded ${studies.length} studies`);
}

const [commit] = process.argv.slice(2);
if (commit === undefined) throw new Error("usage: node scripts/record-studies.ts COMMIT");
const folder = mkdtempSync(join(tmpdir(), "althing-record-"));
try {
	await record(commit, join(folder, "checkout"));
} finally {
	rmSync(folder, { recursive: true, force: true });
}
