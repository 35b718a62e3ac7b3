/** A member loses its disk twice, and catches up on what it did after each backup. */
import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, it } from "vitest";
import { parse } from "yaml";
import { addDataset } from "../../node/cli/data/addDataset.ts";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { eventually } from "../eventually.ts";
import { runCli } from "../node/cli/cli.ts";

const SET = "simulated-trial";
const NAMES = ["North Clinic", "Harbor Hospital", "Lakeside"];
const fileOf = (path: string) => readFile(join(import.meta.dirname, "../..", path));
const STUDY = { ...parse(String(await fileOf("configs/jobs/study.yaml"))), name: "survival" };
const count = (name: string) => ({
	name,
	technique: "query",
	data: { set: SET },
	query: { kind: "count", privacy: { epsilon: 1, delta: 1e-6 } },
});
const MODEL = {
	name: "risk",
	technique: "federated_learning",
	data: { set: SET },
	model: { kind: "softmax_regression" },
	training: { algorithm: "fedsgd", rounds: 2, serverLearningRate: 1, expectedBatch: 200 },
	privacy: { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6, samplingRate: 0.3, clippingNorm: 1 },
};

let fleet: Fleet;
let [north, harbor, lakeside] = [] as unknown as [FleetNode, FleetNode, FleetNode];
let spentBeforeLoss: number;

beforeAll(async () => {
	fleet = await Fleet.start(3, (index) => ({
		organization: NAMES[index]!,
		policy: index === 1 ? { exactResultsPerYear: 1 } : {},
	}));
	[north, harbor, lakeside] = [fleet.node(0), fleet.node(1), fleet.node(2)];
	await fleet.found({
		privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] },
		dataRequirements: { minimumRecords: 10 },
	});
	const [header, ...lines] = String(gunzipSync(await fileOf(`data/${SET}.csv.gz`)))
		.trim()
		.split("\n");
	for (const [index, node] of fleet.nodes.entries()) {
		const path = join(fleet.base, `trial-${index}.csv`);
		await writeFile(path, `${[header, ...lines.filter((_, row) => row % 3 === index)].join("\n")}\n`);
		await addDataset(node.client, { name: SET, path, description: SET });
	}

	await harbor.call("data.publish", { name: SET, accept: true });
	await north.call("budget.limit", { account: SET, analyst: "Harbor Hospital", epsilon: 1.3 });
	const terms = {
		dataset: SET,
		columns: "all",
		techniques: ["query"],
		epsilon: 1,
		until: "2099-01-01",
	} as const;
	await north.call("approval.grant", { purpose: "Counts", members: ["Harbor Hospital"], ...terms } as never);
	await completed(north, count("before"));
	await althing(harbor, "backup", join(fleet.base, "backup"));

	await completed(harbor, count("patients"));
	for (const spec of [MODEL, STUDY]) await completed(north, spec);
	spentBeforeLoss = await spentAtHarbor();
});

afterAll(() => fleet?.end());

async function completed(submitter: FleetNode, spec: object): Promise<void> {
	const { id } = await submitter.call("job.submit", { spec: spec as never });
	await Promise.all(fleet.nodes.map((node) => node.untilCompleted(id)));
}

async function althing(node: FleetNode, ...args: string[]): Promise<string> {
	const { code, stdout, stderr } = await runCli(["--data-dir", node.directory, ...args]);
	expect(code, stderr).toBe(0);
	return stdout;
}

async function spentAtHarbor(): Promise<number> {
	return (await harbor.call("budget.show", { dataset: SET })).budgets[0]!.epsilonSpent!;
}

/** Returns the arguments that restore it. */
async function loseDisk(backup: string): Promise<string[]> {
	await harbor.kill();
	await rm(harbor.directory, { recursive: true });
	return ["restore", join(fleet.base, backup), "--passphrase-file", harbor.passphraseFile];
}

async function findRequest(member: FleetNode): Promise<string> {
	return (await member.untilFederation("the request", ({ pending }) => pending.length > 0)).pending[0]!
		.requestId;
}

async function approve(member: FleetNode): Promise<void> {
	await member.call("federation.approve", { requestId: await findRequest(member) });
}

function untilCollected() {
	return eventually(async () => {
		const view = await harbor.call("budget.missed", {});
		expect(view.stage).toBe("collected");
		return view;
	});
}

const doctor = async (node: FleetNode) => (await node.call("node.doctor", {})).checks;
const schemasAtNorth = async () => JSON.stringify((await north.call("data.offers", {})).datasets);

async function refusalBy(member: FleetNode, submitter: FleetNode, spec: object): Promise<string | undefined> {
	const { id } = await submitter.call("job.submit", { spec: spec as never });
	const { participants } = await member.untilJob(id, ({ decision }) => decision !== "pending");
	await submitter.call("job.abort", { job: id }).catch(() => undefined);
	return participants.find(({ organization }) => organization === member.organization)?.reason;
}

it("is back after one approval from each member, and has charged what it missed", async () => {
	await althing(harbor, ...(await loseDisk("backup")));
	await harbor.start();
	const request = await findRequest(north);
	await eventually(async () =>
		expect(await althing(harbor, "budget", "missed")).toContain(`althing federation approve ${request}`),
	);
	await Promise.all([approve(north), approve(lakeside)]);

	await untilCollected();
	const stdout = await althing(harbor, "budget", "missed");
	expect(stdout).toMatch(/patients .* epsilon 1 .*\n.*risk .* epsilon 1 .*\n.*survival .* an exact result/);
	expect(stdout).not.toContain(" before ");
	expect(stdout).toContain("althing budget unfreeze organization");

	await harbor.stop();
	await harbor.start();
	expect(await spentAtHarbor()).toBeCloseTo(spentBeforeLoss, 6);
	expect(await althing(harbor, "job", "ls")).toMatch(/risk +missed +accepted/);
	expect(await harbor.call("budget.audit", {})).toMatchObject({ differences: [], overdrawn: [] });
	expect((await harbor.call("budget.report", {})).rows).toContainEqual(
		expect.objectContaining({ spender: "North Clinic", purpose: "risk" }),
	);
});

it("describes the missed jobs in its records and reports, and when it is asked for a model", async () => {
	expect((await althing(harbor, "compliance", "records", "jobs")).match(/status: +missed/g)).toHaveLength(3);

	const path = join(fleet.base, "report.html");
	await althing(harbor, "compliance", "report", "--law", "hipaa", "--output", path);
	const report = await readFile(path, "utf8");
	expect(report.match(/missed \(ran after the backup\)/g)).toHaveLength(3);
	expect(report).not.toContain("job from before the log");

	await expect(harbor.call("model.show", { job: "risk" })).rejects.toThrow("This node missed job");
});

it("stays frozen and publishes nothing until a person confirms", async () => {
	await fleet.connected();
	expect(await doctor(harbor)).toContainEqual(
		expect.objectContaining({
			name: "restore",
			remedy: expect.stringContaining("budget unfreeze organization"),
		}),
	);
	expect(await refusalBy(harbor, north, count("early"))).toContain("frozen");
	expect(await schemasAtNorth()).not.toContain("Harbor Hospital");

	expect(await althing(harbor, "budget", "unfreeze", "organization")).toMatch(
		/Lakeside has reported.*patients/s,
	);
	await north.until(
		"the schema",
		async () => (await schemasAtNorth()).includes("Harbor Hospital") || undefined,
	);
	expect((await doctor(harbor)).map(({ name }) => name)).not.toContain("restore");
});

it("has gained no exact result and no budget at the others, which are told of their approvals", async () => {
	expect(await refusalBy(harbor, north, STUDY)).toContain("exactResultsPerYear");
	expect(await refusalBy(north, harbor, count("again"))).toContain("its submitter may spend epsilon 1.3");

	const { analysts } = await north.call("budget.limit", {
		account: SET,
		analyst: "Harbor Hospital",
		epsilon: 2,
	});
	expect(analysts).toMatchObject([{ epsilon: 2 }]);
	expect(JSON.stringify(await doctor(north))).toContain("no longer covers Harbor Hospital");
});

it("charges nothing twice after a second loss, and freezes again if it was unfrozen before its return", async () => {
	await althing(harbor, "backup", join(fleet.base, "second"));
	await completed(north, count("between"));
	for (const [index, { client }] of fleet.nodes.entries())
		await addDataset(client, {
			name: "copy",
			path: join(fleet.base, `trial-${index}.csv`),
			description: SET,
		});
	await completed(north, { ...count("renamed"), data: { set: "copy" } });
	const spent = await spentAtHarbor();
	await althing(harbor, ...(await loseDisk("second")));
	await harbor.start();

	const unfreeze = () => harbor.call("budget.unfreeze", { account: "organization" });
	expect((await unfreeze()).notice).toContain("freezes again");

	await Promise.all([approve(north), approve(lakeside)]);
	const { jobs, frozen } = await untilCollected();
	expect(frozen).toEqual(["organization"]);
	expect(jobs.flatMap(({ name, epsilon }) => (epsilon ? name : []))).toEqual(["between", "renamed"]);
	// The split of a job on an unknown name is unknown too, which costs a little more.
	const counted = await spentAtHarbor();
	expect(counted).toBeGreaterThan(spent - 1e-6);
	expect(counted).toBeLessThan(spent + 0.1);

	const listed = /Dataset copy is not in the backup.*\(renamed\), submitted by North Clinic/s;
	expect(await althing(harbor, "budget", "show")).toMatch(listed);
	expect(JSON.stringify(await doctor(harbor))).toMatch(listed);
	await althing(harbor, "budget", "attribute", "copy", "--to", SET);
	expect(await althing(harbor, "budget", "tree")).not.toMatch(listed);
	expect(await spentAtHarbor()).toBeCloseTo(counted, 9);
	expect(await harbor.call("budget.audit", {})).toMatchObject({ differences: [] });
});
