/**
 * Records what this release shows of the released stores, or prints every line that now differs from the recording.
 * Usage: `node scripts/presentation.ts record|diff COMMIT...`.
 */
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import manifest from "../package.json" with { type: "json" };
import { RELEASED_COMMITS, type ReleasedCommit } from "../test/released/commits.ts";
import type { ReleasedOrganizations } from "../test/released/organizations.ts";
import { collectReadings } from "../test/released/presentation/collect.ts";
import { runCommand } from "../test/released/presentation/commandLine.ts";
import { listLines } from "../test/released/presentation/facts.ts";
import { openStore, readRecording, writeRecording } from "../test/released/presentation/recording.ts";

const NORTH = "north-clinic";

async function collectEvidence(organizations: ReleasedOrganizations): Promise<Record<string, string>> {
	const path = (name: string) => organizations.path(NORTH, name);
	const althing = (...args: string[]) => runCommand(["--data-dir", path("node"), ...args]);
	await althing("compliance", "report", "--output", path("report.html"));
	await althing("audit", "export", "--output", path("log.bundle"));
	const client = await organizations.client(NORTH);
	writeFileSync(path("policy.txt"), (await client.call("audit.policy", {})).policy);

	const names = ["report.html", "log.bundle", "policy.txt"];
	return Object.fromEntries(names.map((name) => [name, readFileSync(path(name), "base64")]));
}

async function record(commit: ReleasedCommit, organizations: ReleasedOrganizations): Promise<void> {
	const { version } = manifest;
	if (version.includes("-")) throw new Error(`Only a release makes recordings, and this is ${version}.`);
	const readings = await collectReadings(organizations);
	// The oldest store has no audit log, so it knows no witness that a policy could name.
	const evidence = commit === "03bc768" ? undefined : await collectEvidence(organizations);
	writeRecording(commit, { version, readings, ...(evidence && { evidence }) });
}

async function diff(commit: ReleasedCommit, organizations: ReleasedOrganizations): Promise<void> {
	const [recorded, current] = [organizations.path("recorded"), organizations.path("current")];
	writeFileSync(recorded, `${listLines(readRecording(commit).readings).sort(byPath).join("\n")}\n`);
	writeFileSync(
		current,
		`${listLines(await collectReadings(organizations))
			.sort(byPath)
			.join("\n")}\n`,
	);
	spawnSync("diff", ["-U0", "--label", commit, "--label", "now", recorded, current], { stdio: "inherit" });
}

/** The sort is stable, so the lines of one text keep their order. */
function byPath(a: string, b: string): number {
	return a.split(" = ", 1)[0]!.localeCompare(b.split(" = ", 1)[0]!);
}

const [action, ...commits] = process.argv.slice(2) as [string, ...ReleasedCommit[]];
const run = { record, diff }[action];
if (run === undefined || commits.length === 0 || !commits.every((one) => RELEASED_COMMITS.includes(one)))
	throw new Error(`usage: node scripts/presentation.ts record|diff ${RELEASED_COMMITS.join("|")}...`);
for (const commit of commits) {
	const organizations = await openStore(commit);
	try {
		await run(commit, organizations);
	} finally {
		await organizations.end();
	}
}
