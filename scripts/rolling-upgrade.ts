/**
 * Upgrades four daemons from a commit to this checkout, one at a time, during a job. Prints what operators see, and
 * fails unless the job completes with one model and no node blames another.
 * Usage: `node scripts/rolling-upgrade.ts COMMIT [ROUNDS]`.
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Fleet, type FleetNode } from "../test/daemon/fleet.ts";
import { ORGANIZATIONS, rollingUpgrade, STUDY } from "../test/daemon/rollingUpgrade.ts";
import { checkOut, programOf, ROOT } from "./releases/earlierBuild.ts";

const [commit, rounds = "100"] = process.argv.slice(2);
if (commit === undefined) throw new Error("usage: node scripts/rolling-upgrade.ts COMMIT [ROUNDS]");

const folder = mkdtempSync(join(tmpdir(), "althing-upgrade-"));
const installed = (organization: string) => join(folder, `${organization}.mjs`);

function install(organization: string, program: string): void {
	rmSync(installed(organization), { force: true });
	symlinkSync(program, installed(organization));
}

/** Runs a command with the node's own build, and prints the lines of its output that match. */
function show({ organization, directory }: FleetNode, command: string, lines = /./): void {
	const args = [installed(organization), "--data-dir", directory, ...command.split(" ")];
	const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: folder, encoding: "utf8" });
	const output = `${stderr}${stdout}`.split("\n").filter((line) => lines.test(line));
	console.log([`${organization}$ althing ${command}`, ...output, ""].join("\n"));
}

async function showStudy(node: FleetNode): Promise<void> {
	show(node, "job check study.yaml", /upgrade/);
	const { id } = await node.call("job.submit", { spec: STUDY });
	show(node, `job status ${id}`, /^(state|now)/);
	await node.untilJob(id, ({ state }) => state === "completed");
	show(node, `job show ${id}`, /^(state|note)/);
}

async function upgraded(fleet: Fleet, count: number, job: string): Promise<void> {
	const [first, last] = [fleet.node(0), fleet.node(3)];
	const { round } = await first.call("job.status", { job });
	console.log(`# ${count} of 4 nodes upgraded; the job is in round ${round} of ${rounds}\n`);
	if (count === 1) {
		show(first, "peers");
		show(last, "peers");
		show(first, "job check study.yaml", /upgrade/);
	}
	if (count === 3) {
		show(first, "doctor", /builds|versions/);
		await showStudy(first);
	}
	if (count === 4) show(first, "peers");
}

try {
	writeFileSync(join(folder, "study.yaml"), JSON.stringify(STUDY));
	checkOut(commit, join(folder, "checkout"));
	const [earlier, current] = [await programOf(join(folder, "checkout")), await programOf(ROOT)];
	for (const organization of ORGANIZATIONS) install(organization, earlier);
	const fleet = await Fleet.start(4, (index) => ({
		organization: ORGANIZATIONS[index]!,
		program: installed(ORGANIZATIONS[index]!),
		policy: { techniques: ["federated_learning"] },
	}));
	try {
		const hash = await rollingUpgrade(fleet, {
			rounds: Number(rounds),
			install: async ({ organization }) => install(organization, current),
			upgraded: (count, job) => upgraded(fleet, count, job),
		});
		console.log(`# The job completed with model ${hash} on all four nodes. No node blamed another.`);
	} finally {
		await fleet.end();
	}
} finally {
	rmSync(folder, { recursive: true, force: true });
}
