/**
 * Records what this release shows of the released stores, or prints every line that now differs from the recording.
 * Usage: `node scripts/presentation.ts record|diff STORE...`, where a store is a folder in test/released.
 */
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import manifest from "../package.json" with { type: "json" };
import type { ReleasedOrganizations } from "../test/released/organizations.ts";
import { collectReadings } from "../test/released/presentation/collect.ts";
import { runCommand } from "../test/released/presentation/commandLine.ts";
import { listLines } from "../test/released/presentation/facts.ts";
import { openStore, readRecording, STORES, writeRecording } from "../test/released/presentation/recording.ts";

const NORTH = "north-clinic";
/** These know no witness that a policy could name: one predates the audit log, and one has no federation. */
const UNWITNESSED = ["03bc768", "e17b3432/rareGaps"];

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

async function record(store: string, organizations: ReleasedOrganizations): Promise<void> {
	const { version } = manifest;
	if (version.includes("-")) throw new Error(`Only a release makes recordings, and this is ${version}.`);
	const readings = await collectReadings(organizations);
	const evidence = UNWITNESSED.includes(store) ? undefined : await collectEvidence(organizations);
	writeRecording(store, { version, readings, ...(evidence && { evidence }) });
}

async function diff(store: string, organizations: ReleasedOrganizations): Promise<void> {
	const [recorded, current] = [organizations.path("recorded"), organizations.path("current")];
	writeFileSync(recorded, `${listLines(readRecording(store).readings).sort(byPath).join("\n")}\n`);
	writeFileSync(
		current,
		`${listLines(await collectReadings(organizations))
			.sort(byPath)
			.join("\n")}\n`,
	);
	spawnSync("diff", ["-U0", "--label", store, "--label", "now", recorded, current], { stdio: "inherit" });
}

/** The sort is stable, so the lines of one text keep their order. */
function byPath(a: string, b: string): number {
	return a.split(" = ", 1)[0]!.localeCompare(b.split(" = ", 1)[0]!);
}

const [action, ...stores] = process.argv.slice(2) as [string, ...string[]];
const run = { record, diff }[action];
if (run === undefined || stores.length === 0 || !stores.every((one) => STORES.includes(one)))
	throw new Error(`usage: node scripts/presentation.ts record|diff ${STORES.join("|")}...`);
for (const store of stores) {
	const organizations = await openStore(store);
	try {
		await run(store, organizations);
	} finally {
		await organizations.end();
	}
}
