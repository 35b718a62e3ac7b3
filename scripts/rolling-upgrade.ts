/**
 * Upgrades four daemons from a commit to this checkout or a tarball, one at a time, during a private job. Fails unless
 * the job completes with one model, a new job runs, the ledgers and audit logs verify, and no node blames another. Then
 * runs new jobs, with every kind of study, in a federation that has two nodes of each build.
 * Usage: `node scripts/rolling-upgrade.ts COMMIT [ROUNDS] [--tarball FILE]`.
 */
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { commitText } from "../node/build.ts";
import { digitsJob, Fleet } from "../test/daemon/fleet.ts";
import { ORGANIZATIONS, rollingUpgrade } from "../test/daemon/rollingUpgrade.ts";
import { install } from "./package/installation.ts";
import { buildCommit, programOf, ROOT } from "./releases/earlierBuild.ts";
import { runEverywhere, verifyRecords } from "./releases/fleetChecks.ts";
import { type Programs, tryMixedFederation } from "./releases/mixedFederation.ts";
import { tryMixedRelay } from "./releases/mixedRelay.ts";

const NEW_JOB_ROUNDS = 4;

const { values, positionals } = parseArgs({
	options: { tarball: { type: "string" } },
	allowPositionals: true,
});
const [commit] = positionals;
const rounds = Number(positionals[1] ?? 60);
if (commit === undefined || !Number.isInteger(rounds))
	throw new Error("usage: node scripts/rolling-upgrade.ts COMMIT [ROUNDS] [--tarball FILE]");

const folder = mkdtempSync(join(tmpdir(), "althing-upgrade-"));
const linkPath = (organization: string) => join(folder, `${organization}.mjs`);

function link(organization: string, program: string): void {
	rmSync(linkPath(organization), { force: true });
	symlinkSync(program, linkPath(organization));
}

async function prepareCurrent(): Promise<string> {
	if (values.tarball === undefined) return programOf(ROOT);
	await install(resolve(values.tarball), join(folder, "installed"));
	return join(folder, "installed/node_modules/althing/bin/althing.mjs");
}

async function showProgress(fleet: Fleet, job: string): Promise<void> {
	const { round } = await fleet.node(0).call("job.status", { job });
	const statuses = await Promise.all(fleet.nodes.map((node) => node.call("node.status", {})));
	const builds = statuses.map(
		({ organization, version, commit }) =>
			`${organization} ${version}${commit ? ` (${commitText(commit)})` : ""}`,
	);
	console.log(`round ${round} of ${rounds}: ${builds.join(", ")}`);
}

async function upgradeDuringJob({ earlier, current }: Programs): Promise<void> {
	for (const organization of ORGANIZATIONS) link(organization, earlier);
	const fleet = await Fleet.start(4, (index) => ({
		organization: ORGANIZATIONS[index]!,
		program: linkPath(ORGANIZATIONS[index]!),
	}));

	try {
		const hash = await rollingUpgrade(fleet, {
			rounds,
			install: async ({ organization }) => link(organization, current),
			upgraded: (_, job) => showProgress(fleet, job),
			async completed() {
				const spec = digitsJob({
					name: "new-job",
					rounds: NEW_JOB_ROUNDS,
					epsilon: 1,
					phaseTimeoutMs: 20_000,
				});
				await runEverywhere(fleet, fleet.node(3), spec);
				await verifyRecords(fleet, rounds + NEW_JOB_ROUNDS);
			},
		});
		console.log(`The job completed with model ${hash} on all four nodes. No node blamed another.`);
	} finally {
		await fleet.end();
	}
}

try {
	const programs = { earlier: await buildCommit(commit), current: await prepareCurrent() };

	console.log(`# Four nodes upgrade from ${commit} during a private job`);
	await upgradeDuringJob(programs);
	console.log("\n# New jobs in a federation that has both builds");
	await tryMixedFederation(programs);
	console.log("\n# A member relays between the two builds");
	await tryMixedRelay(programs);
} finally {
	rmSync(folder, { recursive: true, force: true });
}
