/**
 * Runs a federation of three with the code of a commit, and stops it during a job. Writes the data directories, and what
 * that commit answers about them, to test/released/COMMIT. Usage: `node scripts/record-organizations.ts COMMIT`.
 */
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { gzipSync } from "node:zlib";
import { INITIAL_TECHNIQUES } from "../node/config/techniques.ts";
import { Fleet } from "../test/daemon/fleet.ts";
import { EXACT_RESULTS } from "../test/daemon/smallStudy.ts";
import type * as opener from "../test/released/organizations.ts";
import { checkOut, programOf, ROOT } from "./releases/earlierBuild.ts";
import { collectAnswers, collectPredictions } from "./releases/organizations/answers.ts";
import { packOrganizations } from "./releases/organizations/archive.ts";
import { addFiles } from "./releases/organizations/files.ts";
import { completeJobs, interruptJob } from "./releases/organizations/jobs.ts";

const ORGANIZATIONS = ["North Clinic", "Harbor Hospital", "Eastgate"];
const OPENER = "test/released/organizations.ts";
const HOUR_MS = 3_600_000;

async function runFederation(program: string, archive: string): Promise<void> {
	const fleet = await Fleet.start(ORGANIZATIONS.length, (index) => ({
		program,
		organization: ORGANIZATIONS[index]!,
		policy: { techniques: INITIAL_TECHNIQUES, autoApproveJobs: false },
	}));
	try {
		await fleet.found(EXACT_RESULTS);
		const { token } = await fleet.node(0).call("token.create", { name: "analyst", role: "data_scientist" });
		writeFileSync(join(fleet.node(0).directory, "analyst.token"), `${token}\n`, { mode: 0o600 });
		await addFiles(fleet);
		await completeJobs(fleet, program);
		await interruptJob(fleet);
		await packOrganizations(fleet, archive);
	} finally {
		await fleet.end();
	}
}

async function record(commit: string, checkout: string): Promise<void> {
	checkOut(commit, checkout);
	const records = join(ROOT, "test/released", commit);
	const archive = join(records, "organizations.tar.gz");
	mkdirSync(records, { recursive: true });
	await runFederation(await programOf(checkout), archive);

	// In the checkout, the tests' own helper starts the commit's daemons and uses its command line.
	cpSync(join(ROOT, OPENER), join(checkout, OPENER));
	const released: typeof opener = await import(pathToFileURL(join(checkout, OPENER)).href);
	const date = new Date(Math.ceil(Date.now() / HOUR_MS) * HOUR_MS).toISOString().replace(".000", "");
	const organizations = await released.ReleasedOrganizations.unpackArchive(archive, date);
	try {
		await organizations.start();
		writeFileSync(
			join(records, "answers.json.gz"),
			gzipSync(JSON.stringify(await collectAnswers(organizations))),
		);
		writeFileSync(
			join(records, "predictions.json"),
			`${JSON.stringify(await collectPredictions(organizations, "north-clinic"))}\n`,
		);
	} finally {
		await organizations.end();
	}
	console.log(`Add this line to UNPACKED_AT in test/released/commits.ts:\n\t"${commit}": "${date}",`);
}

const [commit] = process.argv.slice(2);
if (commit === undefined) throw new Error("usage: node scripts/record-organizations.ts COMMIT");
const folder = mkdtempSync(join(tmpdir(), "althing-record-"));
try {
	await record(commit, join(folder, "checkout"));
} finally {
	rmSync(folder, { recursive: true, force: true });
}
