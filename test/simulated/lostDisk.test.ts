import { mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, it } from "vitest";
import { parse } from "yaml";
import { RECORD_KINDS } from "../../node/api/compliance/recordKinds.ts";
import { addDataset } from "../../node/cli/data/addDataset.ts";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import {
	type Answers,
	type Arguments,
	differences,
	ROUND_STATISTICS,
	readOnlyAnswers,
} from "../daemon/readOnlyAnswers.ts";
import { letTimePass } from "../eventually.ts";
import { runCli } from "../node/cli/cli.ts";

const SET = "simulated-trial";
const NAMES = ["North Clinic", "Harbor Hospital", "Lakeside"];
const fileOf = (path: string) => readFile(join(import.meta.dirname, "../..", path));
const STUDY = { ...parse(String(await fileOf("configs/jobs/study.yaml"))), name: "survival" };
const COUNT = {
	name: "patients",
	technique: "query",
	data: { set: SET },
	query: { kind: "count", privacy: { epsilon: 1, delta: 1e-6 } },
};
const MODEL = {
	name: "risk",
	technique: "federated_learning",
	data: { set: SET },
	model: { kind: "softmax_regression" },
	training: { algorithm: "fedsgd", rounds: 2, serverLearningRate: 1, expectedBatch: 200 },
	privacy: { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6, samplingRate: 0.3, clippingNorm: 1 },
};
const OWN_MODEL = {
	...MODEL,
	name: "own-risk",
	technique: "differential_privacy",
	privacy: { epsilon: 1, delta: 1e-6, samplingRate: 0.3, clippingNorm: 1 },
};

/** The answers that may differ, by the subject under which `restore` prints that. */
const PRINTED: Record<string, RegExp> = {
	"frozen budgets": /^budget\.(tree|show) .*\.frozen(By)?:/,
	Identity:
		/^(budget\.state \.(signature|statement\.organization)|audit\.(checkpoint|policy|prove)|node\.status \.peer)/,
	Membership:
		/^(federation\.|budget\.missed|node\.expiries|peer\.list|opening\.list|data\.offers|node\.status \.(addresses|ready|federation|connectedPeers))/,
	"Key share": /^keys\.show/,
	Participation: /^compliance\.records .*(participationRounds|securityParameters)/,
	"Round statistics": ROUND_STATISTICS,
	Tokens: /^token\.list/,
	Witnesses: /^audit\.witnesses/,
};
/** No store holds these: they describe the process, the moment, fresh randomness or the length of the log. */
const OF_THE_MOMENT = [
	/^(node\.(doctor|resources)|node\.status \.startedAt|budget\.clock|compliance\.status|data\.show \.summary)/,
	/^(audit\.checks|disk\.show)/,
	/^privacy\.\w+ .*\.(exhaustedAt|at):/,
	/^budget\.state .*\.(madeAt|limit|commitment|blinding):/,
	/^audit\.(entries|verify) \.(size|checkpoints):/,
];

let fleet: Fleet;
let [north, harbor, lakeside] = [] as unknown as [FleetNode, FleetNode, FleetNode];
let formerPeer: string;
let auditorToken: string;
let asked: Arguments;
let before: Answers;
const jobs: string[] = [];

beforeAll(async () => {
	const policy = { exactResultsPerYear: 1 };
	fleet = await Fleet.start(3, (index) => ({
		organization: NAMES[index]!,
		policy: index === 1 ? policy : {},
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

	for (const spec of [STUDY, COUNT, MODEL]) jobs.push(await completed(north, spec));
	jobs.push(await completed(harbor, OWN_MODEL, [harbor]));
	await harbor.until(
		"the model's signature",
		async () => (await harbor.call("model.show", { job: jobs[2]! })).signature ?? undefined,
	);
	await harbor.call("data.publish", { name: SET, accept: true });
	await harbor.call("budget.limit", { account: SET, analyst: "North Clinic", epsilon: 6 });
	auditorToken = (await harbor.call("token.create", { name: "auditor", role: "auditor" })).token;
	formerPeer = harbor.peer;
});

afterAll(() => fleet?.end());

async function completed(submitter: FleetNode, spec: object, at = fleet.nodes): Promise<string> {
	const { id } = await submitter.call("job.submit", { spec: spec as never });
	await Promise.all(at.map((node) => node.untilCompleted(id)));
	return id;
}

async function althing(node: FleetNode, ...args: string[]): Promise<string> {
	const { code, stdout, stderr } = await runCli(["--data-dir", node.directory, ...args]);
	expect(code, stderr).toBe(0);
	return stdout;
}

/** Leaves an empty mount point, restores into it and starts the node. */
async function replaceDisk(backup: string): Promise<string> {
	await harbor.kill();
	for (const name of await readdir(harbor.directory))
		await rm(join(harbor.directory, name), { recursive: true });
	await mkdir(join(harbor.directory, "lost+found"));

	const printed = await althing(
		harbor,
		"restore",
		join(fleet.base, backup),
		"--passphrase-file",
		harbor.passphraseFile,
	);
	await harbor.start();
	return printed;
}

async function expectSameResults(): Promise<void> {
	const after = await readOnlyAnswers(harbor, asked, /^(job\.(?!list)|model\.)/);
	const ofJobs = new Map([...before].filter(([call]) => after.has(call)));
	expect(differences(ofJobs, after).filter((line) => !ROUND_STATISTICS.test(line))).toEqual([]);
}

it("restores a node in place, with every answer that it does not list as different", async () => {
	// The members are still signing the charter and the models.
	await letTimePass(10_000);
	const { size } = await harbor.call("audit.entries", { limit: 1 });
	asked = {
		job: jobs,
		dataset: [SET],
		account: [SET],
		name: [SET],
		index: [1],
		from: [0],
		to: [size],
		"audit.entries to": [size],
		"compliance.report logSize": [size],
		"audit.entries limit": [1000],
		"job.report format": ["html", "csv"],
		"job.rounds first": [0, 1],
		kind: RECORD_KINDS,
	};
	before = await readOnlyAnswers(harbor, asked);
	expect(await althing(harbor, "backup", join(fleet.base, "backup"))).not.toContain("omits");
	await completed(north, { ...COUNT, name: "after-the-backup" });

	const printed = await replaceDisk("backup");

	const found = differences(before, await readOnlyAnswers(harbor, asked));
	const excuses = Object.entries(PRINTED).flatMap(([subject, paths]) =>
		printed.includes(`${subject}:`) ? paths : [],
	);
	expect(found.filter((line) => ![...OF_THE_MOMENT, ...excuses].some((paths) => paths.test(line)))).toEqual(
		[],
	);
	expect(printed).not.toMatch(/Unknown|Unreadable|Other files/);
});

it("shows the results, and lets nobody continue or reuse anything", async () => {
	expect(await althing(harbor, "job", "ls")).toMatch(/survival.*completed/);
	expect(await althing(harbor, "job", "show", jobs[1]!.slice(0, 8))).toContain("Lakeside");

	await expect(harbor.call("job.resume", { job: jobs[0]! })).rejects.toMatchObject({ code: "job.ended" });
	const auditor = harbor.connect(auditorToken);
	await expect(auditor.call("node.status", {})).rejects.toMatchObject({ code: "rpc.unauthenticated" });
	const ask = harbor.call("query.ask", { dataset: SET, query: COUNT.query as never });
	await expect(ask).rejects.toMatchObject({ code: "budget.frozen" });
});

it("replaces the old identity in the federation", async () => {
	await althing(north, "federation", "expel", "Harbor Hospital", "--reason", "lost its disk");
	const request = await lakeside.until("the expulsion", async () =>
		(await lakeside.call("federation.pending", {})).pending.find(({ kind }) => kind === "expel"),
	);
	await althing(lakeside, "federation", "approve", request.requestId);
	await north.untilFederation("two members", ({ members }) => members.length === 2);

	await althing(north, "federation", "invite", "Harbor Hospital", "--output", fleet.base);
	await althing(harbor, "federation", "join", "--ticket-file", join(fleet.base, "harbor-hospital.ticket"));
	await fleet.connected();

	const { members } = await north.call("federation.show", {});
	expect(members.map(({ peer }) => peer)).not.toContain(formerPeer);
	await expectSameResults();
});

it("runs a new job once the budget is reconciled, and grants no exact result twice", async () => {
	expect(await althing(north, "job", "ls")).toContain("after-the-backup");
	await althing(harbor, "budget", "set", SET, "--epsilon", "9", "--delta", "9e-6");
	await althing(harbor, "budget", "set", "organization", "--epsilon", "23", "--delta", "2.9e-5");
	await althing(harbor, "budget", "unfreeze", "organization");

	const job = await completed(north, { ...COUNT, name: "recovered" });
	expect((await harbor.call("job.show", { job })).history[0]?.survivors).toHaveLength(3);
	await althing(harbor, "job", "ls");

	const { id } = await north.call("job.submit", { spec: { ...STUDY, name: "again" } });
	const refused = await harbor.untilJob(id, ({ decision }) => decision !== "pending");
	expect(JSON.stringify(refused.participants)).toContain("exactResultsPerYear");
	await north.call("job.abort", { job: id }).catch(() => undefined);
});

it("keeps the results of both identities through a change of passphrase and a second restore", async () => {
	const next = join(fleet.base, "next-passphrase");
	await writeFile(next, "another passphrase\n", { mode: 0o600 });
	await althing(
		harbor,
		"passphrase",
		"change",
		"--passphrase-file",
		harbor.passphraseFile,
		"--new-passphrase-file",
		next,
	);
	await writeFile(harbor.passphraseFile, await readFile(next));
	await harbor.stop();
	await harbor.start();
	await expectSameResults();

	await althing(harbor, "backup", join(fleet.base, "second"));
	await replaceDisk("second");

	await expectSameResults();
	const listed = (await harbor.call("job.list", {})).jobs.filter(({ state }) => state === "completed");
	expect(listed.map(({ name }) => name)).toEqual(["recovered", "own-risk", "risk", "patients", "survival"]);
	expect(await harbor.call("budget.audit", {})).toMatchObject({ differences: [] });
});
