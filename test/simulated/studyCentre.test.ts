/** A coordinating centre without records, and three hospitals that publish their schema. */
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, it } from "vitest";
import type { FederationView, PendingRequest } from "../../node/api/federation/membership.ts";
import { addDataset } from "../../node/cli/data/addDataset.ts";
import { readInvitation } from "../../node/cli/federation/invitation.ts";
import { Fleet } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";

const NAMES = ["Institute", "North", "South", "East"];
const SOURCE = "so it uses the schema published by East, North, South.";
const packed = await readFile(join(import.meta.dirname, "../../data/simulated-trial.csv.gz"));
const rows = String(gunzipSync(packed))
	.trim()
	.split("\n")
	.slice(1)
	.map((line) => line.split(","))
	.map(([arm, age, , outcome]) => [arm!, age!, outcome!]);
let fleet: Fleet;

function schemaWith(maxAge: number) {
	const columns = {
		arm: { kind: "category", values: ["control", "treatment"] },
		age: { kind: "number", bounds: [0, maxAge] },
	};
	const label = { kind: "class", column: "outcome", classes: ["alive", "died"] };
	return { name: "ward", label, features: { scale: "symmetric", columns } };
}

async function publish(hospital: number, name: string, maxAge: number): Promise<void> {
	const node = fleet.node(hospital);
	const path = join(node.directory, `${name}.csv`);
	const own = rows.filter((_, row) => row % 3 === hospital - 1);
	await writeFile(path, ["arm,age,outcome", ...own.map((row) => row.join())].join("\n"));
	await addDataset(node.client, { name, path, description: schemaWith(maxAge) });
	await node.call("data.publish", { name });

	const centre = fleet.node(0);
	await centre.until(`the schema of ${node.organization}`, async () => {
		const { datasets } = await centre.call("data.offers", {});
		const { holders = [] } = datasets.find((one) => one.name === name) ?? {};
		return holders.find(({ organization }) => organization === node.organization);
	});
}

function runAt(index: number, ...args: string[]) {
	const { directory } = fleet.node(index);
	return runCli(["--data-dir", directory, ...args], { cwd: directory });
}

function atCentre(...args: string[]) {
	return runAt(0, ...args);
}

async function succeed(...args: string[]) {
	const run = await atCentre(...args);
	expect(run.code, run.stderr).toBe(0);
	return run;
}

beforeAll(async () => {
	fleet = await Fleet.start(4, (index) => ({
		organization: NAMES[index]!,
		budgets: { epsilon: 20, delta: 1e-4 },
	}));
	await fleet.found({
		privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] },
		dataRequirements: { minimumRecords: 10 },
	});
	await Promise.all([1, 2, 3].map((hospital) => publish(hospital, "ward", 110)));
});

afterAll(() => fleet?.end());

it("fits the pooled model, and reports on it and predicts with it", async () => {
	const [a, b, c, d] = ["treatment", "control"].flatMap((arm) =>
		["died", "alive"].map((outcome) => rows.filter((row) => row[0] === arm && row[2] === outcome).length),
	) as [number, number, number, number];

	const { job, answer, notes } = JSON.parse(
		(await succeed("fit", "outcome ~ arm", "--data", "ward", "--json")).stdout,
	);
	expect(notes.join(" ")).toContain(`${SOURCE} Without records, this node cannot check`);
	expect(answer.organizations).toBe(3);
	expect(answer.analyses[0].coefficients[1].estimate).toBeCloseTo(Math.log((a * d) / (b * c)), 6);

	const centre = fleet.node(0);
	const { outputs } = await centre.call("model.predict", { job, rows: [{ arm: "treatment" }] });
	expect(outputs![0]!.at(-1)).toBeCloseTo(a / (a + b), 5);
	const report = await centre.call("job.report", { job, format: "html" });
	expect(Buffer.from(report.base64, "base64").toString()).toContain("Institute");
});

it("answers a query whose categories come from the published schema", async () => {
	const query = "query histogram --data ward --by arm --epsilon 1 --delta 1e-7".split(" ");
	expect((await atCentre(...query)).stderr).toContain("add --federation");

	const { stdout, stderr } = await succeed(...query, "--federation");
	expect(stderr).toContain(SOURCE);
	expect(stdout).toMatch(/control.*treatment/s);
});

it("trains and exports a model whose card states the epsilon that the hospitals spent", async () => {
	const train = "train --data ward --epsilon 2".split(" ");
	expect((await atCentre(...train)).stderr).toContain("add --federation");

	const { stdout } = await succeed(...train, "--federation", "--expected-records", "600", "--json");
	const { job, participants, budget, cost } = JSON.parse(stdout);
	expect([participants.toSorted(), budget, cost.epsilon]).toEqual([["East", "North", "South"], undefined, 2]);
	expect(await readdir(join(fleet.node(0).directory, "model"))).toContain("model.onnx");

	await fleet.node(1).untilCompleted(job);
	const [here, there] = await Promise.all(
		[0, 1].map((index) =>
			fleet.node(index).call("model.predict", { job, rows: [{ arm: "control", age: 70 }] }),
		),
	);
	expect(here!.outputs).toEqual(there!.outputs);
	const spent = (await fleet.node(1).call("model.show", { job })).cost.parts[0]!.epsilon!;
	expect(cost.parts[0].epsilon).toBeGreaterThanOrEqual(spent);
});

it("shows the published columns, and proposes nothing for a wrong name or for schemas that differ", async () => {
	expect((await succeed("data", "show", "ward")).stdout).toMatch(/published by East.*age.*0 to 110/s);
	const centre = fleet.node(0);
	const before = (await centre.call("job.list", {})).jobs.length;
	expect((await atCentre("fit", "outcome ~ arm", "--data", "wrad")).stderr).toContain("Did you mean ward?");

	await Promise.all([publish(1, "icu", 110), publish(2, "icu", 120)]);
	const fit = ["fit", "outcome ~ arm", "--data", "icu"];
	expect((await atCentre(...fit)).stderr).toContain("that of South differs in column age");
	const named = await atCentre(...fit, "--wait-for", "South", "--check");
	expect(named.stdout).toContain("so it uses the schema published by South.");
	expect((await centre.call("job.list", {})).jobs).toHaveLength(before);
});

const FIT = ["fit", "outcome ~ arm", "--data", "ward"];

async function succeedAt(index: number, ...args: string[]): Promise<string> {
	const { code, stdout, stderr } = await runAt(index, ...args);
	expect(code, stderr).toBe(0);
	return `${stdout} ${stderr}`.replace(/\s+/g, " ");
}

async function approveAt(indices: readonly number[], requestId: string): Promise<void> {
	for (const node of indices.map((index) => fleet.node(index))) {
		await node.untilFederation("the amendment", ({ pending }) =>
			pending.some((one) => one.requestId === requestId),
		);
		await node.call("federation.approve", { requestId });
	}
}

function untilMarked(count: number) {
	const isMarked = ({ rules }: FederationView) =>
		(rules.membersWithoutRecords as string[] | undefined)?.length === count;
	return Promise.all(fleet.nodes.slice(0, 4).map((node) => node.untilFederation("the mark", isMarked)));
}

it("tells a hospital how to mark the centre, and leaves it out once every member has approved", async () => {
	const command = "federation amend --without-records Institute";
	expect(await succeedAt(1, ...FIT)).toContain("Covers 3 of 4");
	const refused = await runAt(1, ...FIT, "--wait-for", "Institute");
	expect(refused.stderr.replace(/\s+/g, " ")).toContain(`althing ${command}`);

	expect(await succeedAt(1, ...command.split(" "))).toMatch(/WEAKER.*Approvals needed: 4/);
	const [{ requestId }] = (await fleet.node(1).call("federation.show", {})).pending as [PendingRequest];
	await approveAt([2, 3], requestId);
	const waiting = await fleet
		.node(1)
		.untilFederation("three approvals", ({ pending }) => pending[0]?.approvals.length === 3);
	expect(waiting.pending[0]).toMatchObject({ approvalsNeeded: 4 });
	await approveAt([0], requestId);
	await untilMarked(1);

	const fitted = await succeedAt(1, ...FIT);
	expect(fitted).toContain("Covers all 3 organizations");
	expect(fitted).not.toContain("Institute");
	expect(await succeedAt(1, "federation", "show")).toMatch(
		/3 of the 3 members that have records.*Institute \S+ yes no/,
	);
});

it("invites a second centre, which no job counts even after it has registered the dataset", async () => {
	const sponsor = await fleet.add({ organization: "Sponsor" });
	await sponsor.start();
	const invitation = { organization: "Sponsor", withoutRecords: true };
	const { ticket, amendment } = await fleet.node(1).call("federation.invite", invitation);
	await expect(
		fleet.node(1).call("federation.invite", { ...invitation, organization: "Other" }),
	).rejects.toThrow("still pending");
	await approveAt([2, 3], amendment!);
	await untilMarked(2);
	await sponsor.call("federation.join", { ticket });
	await fleet.connected();

	const [path, schema] = [join(fleet.node(1).directory, "ward.csv"), join(sponsor.directory, "ward.json")];
	await writeFile(schema, JSON.stringify(schemaWith(110)));
	expect(await succeedAt(4, "data", "add", "ward", path, "--schema", schema)).toContain(
		"--with-records Sponsor",
	);
	expect((await sponsor.call("data.show", { name: "ward" })).warnings).toContainEqual(
		expect.stringContaining("--with-records Sponsor"),
	);

	for (const index of [1, 0, 4])
		expect(await succeedAt(index, ...FIT)).toMatch(/Covers (all )?3 organizations: East, North and South/);
});

it("marks a founder, and several invited organizations in one amendment", async () => {
	const founder = await fleet.add({ organization: "Founder" });
	await founder.start();
	const index = fleet.nodes.indexOf(founder);
	await succeedAt(index, "federation", "create", "other", "--without-records");
	await succeedAt(index, "federation", "invite", "A", "B", "--without-records", "--output", ".");

	const names = ["A", "B", "Founder"];
	const { members, rules } = await founder.untilFederation("the marks", (view) => view.charterVersion === 2);
	expect([members[0]!.withoutRecords, rules.membersWithoutRecords]).toEqual([true, names]);
	expect((await readInvitation(join(founder.directory, "a.ticket"))).rules).toEqual(rules);
});
