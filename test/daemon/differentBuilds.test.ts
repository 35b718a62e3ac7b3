/** Four daemons, of which some run a copy of the sources that computes other results. */
import { mkdir, rm, symlink } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import type { JobDetail } from "../../node/api/jobs/jobs.ts";
import { SOFTWARE } from "../../node/version.ts";
import { DEFAULT_TIMING } from "../../protocols/aggregation/sum/sumDecision.ts";
import { builtProgram } from "../../scripts/builtPackage.ts";
import { runCli } from "../node/cli/cli.ts";
import { buildAltered, replaceInSources } from "./alteredBuild.ts";
import { digitsJob, Fleet, type FleetNode } from "./fleet.ts";
import { approveIfHeld, completeEverywhere } from "./generatedStudies.ts";
import { addSlices, EXACT_RESULTS, ORGANIZATIONS, STUDY } from "./smallStudy.ts";

vi.setConfig({ testTimeout: 300_000, hookTimeout: 240_000 });

const RIDGE = { ...STUDY, analyses: [{ kind: "glm", formula: "age ~ arm", ridge: 1 }] };
const HALVES = [
	["East", "West"],
	["North", "South"],
];

let fleet: Fleet;

const linkPath = (organization: string) => join(fleet.base, `${organization}.mjs`);

async function alterSources(copy: string): Promise<void> {
	await replaceInSources(join(copy, "src/techniques/study"), '"study.ridge"', '"study.shrunk"');
	const step = "const stepped = globalOptimizerOf(spec, plan).step(state, released);";
	await replaceInSources(
		join(copy, "src/techniques/training/release"),
		step,
		`${step} stepped.parameters[0] += 1;`,
	);
}

beforeAll(async () => {
	fleet = await Fleet.empty();
	const copy = join(fleet.base, "copy");
	await mkdir(copy);
	const altered = await buildAltered(copy, () => alterSources(copy));

	for (const [index, organization] of ORGANIZATIONS.entries()) {
		await symlink(index < 2 ? builtProgram("althing.mjs") : altered, linkPath(organization));
		await fleet.add({
			organization,
			program: linkPath(organization),
		});
	}
	await Promise.all(fleet.nodes.map((node) => node.start()));
	await fleet.found(EXACT_RESULTS);
	await Promise.all([fleet.addDigits(), addSlices(fleet, STUDY.data.set)]);
});

afterAll(() => fleet?.end());

async function althing({ directory }: FleetNode, ...args: string[]): Promise<string> {
	const { code, stdout, stderr } = await runCli(["--data-dir", directory, ...args]);
	expect(code, stderr).toBe(0);
	return stdout.replace(/\s+/g, " ");
}

async function submit(spec: object): Promise<string> {
	const { id } = await fleet.node(0).call("job.submit", { spec: { ...spec, waitFor: "all" } });
	await Promise.all(fleet.nodes.map((node) => approveIfHeld(node, id)));
	return id;
}

/** Waits until the node knows every member's result. A later report has no event, so this also looks after a pause. */
async function untilSplit(node: FleetNode, job: string, isCertified = false): Promise<JobDetail> {
	await node.untilEvent("job.results_differ", (event) => event.job === job);
	const look = async () => {
		const detail = await node.call("job.show", { job });
		expect(detail.resultSplit?.members.filter(({ resultHash }) => resultHash)).toHaveLength(4);
		expect(detail.resultSplit?.certifiedHash !== undefined).toBe(isCertified);
		return detail;
	};
	return vi.waitFor(look, { timeout: 60_000, interval: 500 });
}

function groupMembers({ resultSplit }: JobDetail, key: "resultHash" | "build"): string[][] {
	const groups = [...Map.groupBy(resultSplit!.members, (member) => member[key]).values()];
	return groups.map((group) => group.map(({ organization }) => organization).sort()).sort();
}

function listLogged({ log }: FleetNode, job: string) {
	return log.filter((line) => line.code === "job.results_differ" && line.job === job);
}

async function installOriginal(node: FleetNode): Promise<void> {
	await node.stop();
	await rm(linkPath(node.organization));
	await symlink(builtProgram("althing.mjs"), linkPath(node.organization));
	await node.start();
	await fleet.connected();
}

it("a training job that two builds compute differently stalls, and every participant says why", async () => {
	const job = await submit(digitsJob());

	for (const node of fleet.nodes) {
		const detail = await untilSplit(node, job);
		expect(detail.resultSplit?.round).toBe(0);
		expect(groupMembers(detail, "resultHash")).toEqual(HALVES);
		expect(detail.notices?.[0]).toContain("have the submitter run `althing job abort");
	}

	// The attempts that follow add nothing to the log.
	const north = fleet.node(0);
	const retries = north.eventsOf("job.retry", job).length;
	const logged = listLogged(north, job).length;
	await north.until("another attempt", () => north.eventsOf("job.retry", job)[retries]);
	expect(listLogged(north, job)).toHaveLength(logged);

	await althing(north, "job", "abort", job);
	for (const node of fleet.nodes) await node.untilJob(job, ({ state }) => state === "aborted");
});

it("a study's different result is reported, also after a restart, and the remedy works", async () => {
	const [north, south, east, west] = fleet.nodes as [FleetNode, FleetNode, FleetNode, FleetNode];
	const stalled = await submit(RIDGE);

	const splits = await Promise.all(fleet.nodes.map((node) => untilSplit(node, stalled)));
	const { resultSplit } = splits[0]!;
	for (const [index, detail] of splits.entries()) {
		expect(detail).toMatchObject({ resultSplit });
		expect(groupMembers(detail, "resultHash")).toEqual(HALVES);
		expect(groupMembers(detail, "build")).toEqual(HALVES);
		expect(listLogged(fleet.node(index), stalled)[0]?.msg).toContain("computed different results");
	}
	const [shown, status] = [
		await althing(south, "job", "show", stalled),
		await althing(south, "job", "status", stalled),
	];
	for (const { organization, resultHash, build } of resultSplit!.members)
		for (const text of [shown, status]) {
			expect(text).toContain(`${organization} ("${SOFTWARE}", build ${build})`);
			expect(text).toContain(`Result ${resultHash!.slice(0, 12)}: `);
		}
	expect(JSON.parse(await althing(south, "--json", "job", "show", stalled))).toMatchObject({ resultSplit });

	await south.kill();
	await south.start();
	expect(await untilSplit(south, stalled)).toMatchObject({ resultSplit });

	// With three against one, the study finishes with the majority's result.
	await althing(south, "job", "abort", stalled);
	await north.untilJob(stalled, ({ state }) => state === "aborted");
	await installOriginal(east);
	const outvoted = await submit(RIDGE);
	for (const node of fleet.nodes) {
		// If West coordinates the last decision, the others first have to give up on it.
		await node.untilCompleted(outvoted, 2 * DEFAULT_TIMING.stallMs);
		const detail = await untilSplit(node, outvoted, true);
		expect(groupMembers(detail, "resultHash")).toEqual([["East", "North", "South"], ["West"]]);
		const { certifiedHash, members } = detail.resultSplit!;
		expect(members).toContainEqual(
			expect.objectContaining({ organization: "North", resultHash: certifiedHash }),
		);
		expect(detail.notices?.[0]).toContain(`A quorum certified result ${certifiedHash!.slice(0, 12)}`);
		expect(listLogged(node, outvoted)).toHaveLength(1);
	}

	await installOriginal(west);
	const views = await completeEverywhere(fleet, north, RIDGE);
	expect(fleet.nodes.flatMap((node) => listLogged(node, views[0]!.id))).toEqual([]);
});
