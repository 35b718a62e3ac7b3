/** Standing approvals on three nodes. The university submits, and officers decide at both hospitals. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import type { JsonObject } from "../../node/api/common.ts";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { eventually } from "../eventually.ts";
import { readClock } from "../machines.ts";
import { runCli } from "../node/cli/cli.ts";
import { schemaOf, TABLES } from "../src/techniques/study/trial/trying.ts";

const NAMES = ["University", "Lakeside Clinic", "City Hospital"];
const PURPOSE = "Recurrence study (IRB 2027-014)";
const UNTIL = `${new Date(readClock()).getUTCFullYear() + 1}-12-31`;
const COLUMNS = ["death", "age", "nodes", "hormon", "chemo", "pgr"];
const table = Object.fromEntries(COLUMNS.map((name) => [name, TABLES.rotterdam![name]!]));
const PREDICTORS = ["age", "nodes", "hormon", "chemo"];
const MODELS = ["age", "age + nodes", "hormon + chemo"];
let fleet: Fleet;
let university: FleetNode;
let clinic: FleetNode;
let hospital: FleetNode;

beforeAll(async () => {
	const policy = { autoApproveJobs: false, exactDisclosures: "require_approval" };
	fleet = await Fleet.start(3, (index) => ({ organization: NAMES[index]!, ...(index > 0 && { policy }) }));
	[university, clinic, hospital] = [fleet.node(0), fleet.node(1), fleet.node(2)];
	await fleet.found({ privacyFloor: { allowExactResults: true } });

	const lines = table.age!.map((_, row) => COLUMNS.map((name) => table[name]![row]).join());
	for (const [index, node] of fleet.nodes.entries()) {
		const path = join(node.directory, "patients.csv");
		await writeFile(path, [COLUMNS.join(), ...lines.filter((_, row) => row % 3 === index)].join("\n"));
		await node.call("data.add", {
			name: "patients",
			path,
			description: schemaOf(table) as never,
			accept: true,
		});
	}
});

afterAll(() => fleet?.end());

async function althing({ directory }: FleetNode, ...args: string[]): Promise<string> {
	const { code, stdout, stderr } = await runCli(["--data-dir", directory, ...args]);
	expect(code, stderr).toBe(0);
	return stdout + stderr;
}

async function submit(name: string, formula: string, keys: JsonObject = {}): Promise<string> {
	const spec = {
		name,
		description: `${PURPOSE}: ${name}`,
		technique: "study",
		data: { set: "patients" },
		privacy: { mechanism: "none" },
		analyses: [{ kind: "glm", formula }],
		...keys,
	};
	return (await university.call("job.submit", { spec })).id;
}

function grant(node: FleetNode, purpose: string, limits: { epsilon?: number; exactAnalyses?: number }) {
	const terms = { members: ["University"], dataset: "patients", columns: ["death", ...PREDICTORS] };
	return node.call("approval.grant", { purpose, ...terms, techniques: ["study"], until: UNTIL, ...limits });
}

const asked = (node: FleetNode, id: string) =>
	node.untilEvent("job.approval_wanted", ({ job }) => job === id);
const accepted = (id: string) => clinic.untilJob(id, ({ decision }) => decision === "accepted");
const warningsOf = async (request: string) => (await clinic.call("inbox.show", { request })).warnings;
const approvalFor = async (wanted: string) =>
	(await clinic.call("approval.list", {})).approvals.find(({ purpose }) => purpose === wanted)!;
let fourth: string;

it("starts three fits at once, and leaves a fourth to a person", async () => {
	await althing(
		clinic,
		...["approval", "grant", "--purpose", PURPOSE, "--member", "University", "--dataset", "patients"],
		...["--columns", "death,age,nodes,hormon,chemo", "--technique", "study"],
		...["--exact-analyses", "3", "--until", UNTIL],
	);
	await grant(hospital, PURPOSE, { exactAnalyses: 3 });

	const runFit = (name: string, formula: string, ...more: string[]) =>
		althing(
			university,
			"fit",
			formula,
			"--data",
			"patients",
			"--name",
			name,
			"--purpose",
			`${PURPOSE}: ${name}`,
			...more,
		);
	expect(await runFit("fit-1", `death ~ ${MODELS[0]}`, "--timeout", "40")).toContain("age");
	for (const [at, model] of MODELS.slice(1).entries())
		await clinic.untilCompleted(await submit(`fit-${at + 2}`, `death ~ ${model}`));
	expect([clinic, hospital].flatMap((node) => node.eventsOf("job.approval_wanted"))).toEqual([]);

	fourth = await submit("fit-4", "death ~ age + pgr");
	await Promise.all([asked(clinic, fourth), asked(hospital, fourth)]);
	const { id } = await approvalFor(PURPOSE);
	const shown = await althing(clinic, "approval", "show", id);
	expect(shown).toContain("3 of 3 used");
	expect(shown.match(/University +completed +1 exact analysis/g)).toHaveLength(3);
	expect(await althing(clinic, "inbox", fourth)).toContain(`outside standing approval ${id}`);
	expect((await warningsOf(fourth))[0]).toMatch(
		/also reads pgr; it needs 1 exact analysis, and the approval has 0 left/,
	);
	expect(await althing(clinic, "job", "show", "fit-1")).toContain(`standing approval ${id}, granted by`);
});

it("keeps the count through a crash, and accepts a waiting job when a grant covers it", async () => {
	await clinic.kill();
	await clinic.start();
	await eventually(async () => expect((await clinic.call("inbox.list", {})).requests).toHaveLength(1));
	expect((await approvalFor(PURPOSE)).left.exactAnalyses).toBe(0);

	const like = ["--like", fourth, "--exact-analyses", "1", "--until", UNTIL];
	expect(await althing(clinic, "approval", "grant", ...like)).toMatch(
		/columns: +death, age, pgr\n[\s\S]*fit-4/,
	);
	await hospital.call("job.approve", { job: fourth });
	await clinic.untilCompleted(fourth);
});

it("holds a flagged study within the terms, and takes no share for it", async () => {
	await grant(clinic, "Outliers", { exactAnalyses: 5 });
	const own = table.age!.findIndex((_, row) => row % 3 === 1);
	const others = ["age", "nodes", "chemo"].map((name) => `${name} <> ${table[name]![own]}`).join(" OR ");
	const job = await submit("without-few", "death ~ age", {
		description: "Outliers",
		data: { set: "patients", where: others },
	});

	await asked(clinic, job);
	const request = await clinic.call("inbox.show", { request: job });
	expect(request.trial?.state).toBe("flagged");
	expect(request.warnings[0]).toContain("within the terms of standing approval");
	expect((await grant(clinic, "Outliers", { exactAnalyses: 5 })).jobs).toEqual([]);
	await clinic.call("job.reject", { job });
});

it("gives the last share to one of two jobs, passes it on, and withdraws on revocation", async () => {
	const { id: approval } = await grant(clinic, "Pilot", { epsilon: 1 });
	const keys = { description: "pilot", privacy: { mechanism: "distributed_gaussian", epsilon: 0.6 } };
	const jobs = await Promise.all(["a", "b"].map((name) => submit(name, "death ~ hormon", keys)));
	const { job: second } = await clinic.untilEvent("job.approval_wanted", ({ job }) => jobs.includes(job!));
	const first = jobs.find((job) => job !== second)!;
	await accepted(first);
	expect((await warningsOf(second!))[0]).toContain("needs epsilon 0.6, and the approval has 0.4 left");

	// The hospital has approved neither, so nothing has started.
	await university.call("job.abort", { job: first });
	await accepted(second!);
	expect((await approvalFor("Pilot")).used.epsilon).toBe(0.6);

	const revoked = await clinic.call("approval.revoke", { approval });
	expect(revoked).toMatchObject({ state: "revoked", used: { epsilon: 0 } });
	expect(revoked.jobs.map(({ state }) => state)).toEqual(["aborted", "aborted"]);
	const late = await submit("late", "death ~ hormon", keys);
	await asked(clinic, late);
	expect((await warningsOf(late))[0]).toContain("the approval was revoked");
});

it("shows what ran under each approval in a report that verifies", async () => {
	const [report, bundle] = [join(fleet.base, "report.html"), join(fleet.base, "log.jsonl")];
	await althing(clinic, "compliance", "report", "--law", "gdpr", "--output", report);
	await althing(clinic, "audit", "export", "--output", bundle);
	const policy = join(fleet.base, "policy");
	await writeFile(policy, (await clinic.call("audit.policy", {})).policy);
	await althing(clinic, "compliance", "verify", report, bundle, "--policy", policy);

	const text = await readFile(report, "utf8");
	const { id } = (await clinic.call("approval.list", {})).approvals.at(-1)!;
	expect(text).toContain(`Standing approval ${id}`);
	expect(text).toContain(`It was accepted under standing approval ${id}`);
	expect(text).not.toContain("accepted it automatically");
});

it("warns of an approval that is used up, until it is renewed by the doctor's command", async () => {
	const { id, limits, columns } = await approvalFor(PURPOSE);
	const warning = async () =>
		(await clinic.call("node.doctor", {})).checks.find(({ name }) => name === `approval ${id}`);
	const [, command = ""] = /`althing (.+)`/.exec((await warning())?.remedy ?? "") ?? [];
	await eventually(async () => expect(await althing(clinic, "alert", "list")).toContain(`approval ${id}`));

	expect(await althing(clinic, ...command.split(" "))).toContain(`Approval ${id} also stays active`);
	expect(await approvalFor(PURPOSE)).toMatchObject({ state: "active", columns, limits, left: limits });
	expect(await warning()).toBeUndefined();

	const renewal = ["approval", "renew", (await approvalFor("Pilot")).id, "--until", UNTIL];
	expect((await runCli(["--data-dir", clinic.directory, ...renewal])).stderr).toContain("was revoked");
});
