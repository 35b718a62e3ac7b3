/** One plan for every client, and the RPC behind it, at three nodes of which only the first approves by itself. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { addDataset } from "../../node/rpc/addDataset.ts";
import { MAX_FILE_RUNS } from "../../node/training/fileRuns.ts";
import { datasetSchemaShape } from "../../src/data/schema.ts";
import { trainingPlanHash } from "../../src/techniques/training/job/openTraining.ts";
import { defaultPlan } from "../../testnet/rehearsal/ownJob.ts";
import { formOf } from "../../web/pages/newJob/form.ts";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";
import { surroundingsOf } from "../web/jobForm.ts";

const SCHEMA = {
	name: "visits",
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	features: { scale: "symmetric", columns: { age: { kind: "number", bounds: [0, 110] } } },
};
const ALONE = { data: "visits", epsilon: 2 };

let fleet: Fleet;
let node: FleetNode;
let path = "";

async function written(name: string, text: string): Promise<string> {
	await writeFile(join(fleet.base, name), text);
	return join(fleet.base, name);
}

function table(header: string, shift: number): string {
	const rows = Array.from({ length: 400 }, (_, i) => `${shift + i / 7},${i > 200 ? "yes" : "no"}\n`);
	return `${header}\n${rows.join("")}`;
}

beforeAll(async () => {
	fleet = await Fleet.start(3, (index) => ({
		policy: { autoApproveJobs: index === 0, maximumParameters: 2000 },
	}));
	node = fleet.node(0);
	await fleet.found();
	path = await written("visits.csv", table("age,ill", 20));
	for (const { client } of fleet.nodes)
		await addDataset(client, { name: "visits", path, description: SCHEMA });
});

afterAll(() => fleet?.end());

const cli = (...args: string[]) => runCli(["--data-dir", node.directory, ...args]);
const signedHash = async (job: string) => trainingPlanHash((await node.call("job.show", { job })).spec);

async function clientOf(role: "admin" | "data_scientist", name: string) {
	const { token } = await node.call("token.create", { name, role });
	return node.connect(token);
}

describe("one plan hash", () => {
	it("comes from the CLI, the testnet, the dashboard and a job file", async () => {
		const { hash } = await node.call("train.plan", { ...ALONE, federation: true });
		const line = `Plan: ${hash.slice(0, 12)}`;

		const command = cli(
			"train",
			"--data",
			"visits",
			"--federation",
			"--epsilon",
			"2",
			"--output",
			join(fleet.base, "none"),
		);
		const job = await node.until("a proposal", async () => (await node.call("job.list", {})).jobs[0]?.id);
		await node.call("job.abort", { job });
		expect((await command).stderr).toContain(line);
		expect(await signedHash(job)).toBe(hash);

		expect((await defaultPlan(node.client, "visits", { epsilon: 2 })).hash).toBe(hash);

		const form = formOf(surroundingsOf(datasetSchemaShape.parse(SCHEMA)), { "privacy.epsilon": "2" });
		expect((await node.call("job.check", { file: form.file })).plan?.hash).toBe(hash);

		const file = await written("job.yaml", "data: { set: visits }\nprivacy: { epsilon: 2 }\n");
		expect((await cli("job", "check", file)).stdout).toContain(line);
		const submitted = JSON.parse((await cli("--json", "job", "submit", file)).stdout);
		expect([submitted.plan.hash, await signedHash(submitted.id)]).toEqual([hash, hash]);
		await node.call("job.abort", { job: submitted.id });
	});

	it("comes from a file and from its dataset, and the ledger counts nearly all of epsilon", async () => {
		const { hash, cost } = await node.call("train.plan", ALONE);
		// Without the dataset's schema, the command would estimate its own, which is another plan.
		const schema = await written("visits.json", JSON.stringify(SCHEMA));
		const terms = ["--schema", schema, "--label", "ill", "--epsilon", "2"];
		const args = ["train", path, ...terms, "--output", join(fleet.base, "model")];
		const { planHash, budget, detail } = JSON.parse((await cli("--json", ...args)).stdout);

		expect(planHash, detail).toBe(hash);
		expect(budget.spent).toBeCloseTo(cost.ledgerEpsilon, 2);
		expect(budget.spent).toBeGreaterThan(1.95);
		expect(budget.spent).toBeLessThanOrEqual(2);
	});
});

it("keeps the epsilon and the settings of a job that names its model", async () => {
	const spec = { data: { set: "visits" }, model: { kind: "additive" }, privacy: { epsilon: 2 } };
	const { plan, cost } = await node.call("job.check", { file: JSON.stringify(spec) });
	expect([plan, cost?.promise?.epsilon]).toEqual([undefined, 2]);
});

it("plans a linear model where the policy refuses the additive one", async () => {
	const names = Array.from({ length: 30 }, (_, i) => `x${i}`);
	const rows = Array.from({ length: 100 }, (_, row) => [
		...names.map((_, i) => ((row + 7) ** 2 * (i + 3)) % 101),
		row % 2 ? "yes" : "no",
	]);
	const columns = Object.fromEntries(names.map((name) => [name, SCHEMA.features.columns.age]));
	const description = { ...SCHEMA, name: "wide", features: { scale: "symmetric", columns } };
	const wide = await written("wide.csv", [[...names, "ill"], ...rows].join("\n"));
	await addDataset(node.client, {
		name: "wide",
		path: wide,
		description,
		budgetOf: "wide",
		reason: "other people",
	});

	const asked = { data: "wide", epsilon: 2 };
	expect((await node.call("train.plan", asked)).model).toEqual({
		kind: "softmax_regression",
		reason: "an additive model would be refused",
	});
	await expect(node.call("train.plan", { ...asked, model: "additive" })).rejects.toMatchObject({
		code: "policy.model_size",
	});
});

it.each([
	["data.not_found", { data: "absent" }],
	["policy.epsilon", { epsilon: 12 }],
	["train.epsilon_too_small", { epsilon: 0.001 }],
	["data.bad_derivation", { label: "nobody" }],
	["usage.invalid", { rowsPerPerson: 2 }],
	["usage.invalid", { waitFor: "all" }],
	["usage.invalid", { hidden: 4, model: "additive" }],
	["model.wrong_format", { format: "xgboost", model: "additive" }],
	["model.wrong_format", { format: "tfjs", time: "days", event: "ill" }],
] as const)("refuses a plan with %s for %j", async (code, asked) => {
	await expect(node.call("train.plan", { ...ALONE, ...asked })).rejects.toMatchObject({ code });
});

it("lets a data scientist train on a dataset, but never name a path", async () => {
	const scientist = await clientOf("data_scientist", "ann");
	for (const named of [path, join(fleet.base, "absent.csv")])
		await expect(
			scientist.call("train.start", { file: { path: named }, label: "ill", epsilon: 1 }),
		).rejects.toMatchObject({
			code: "rpc.forbidden",
		});

	const { started } = await scientist.call("train.start", { ...ALONE, federation: true });
	expect(started!.plan.hash).toBe(await signedHash(started!.job));
	await node.call("job.abort", { job: started!.job });
});

describe("a training on a file", () => {
	const declared = { bounds: ["age=0,110"], categories: ["ill=no,yes"] };

	it("announces its charge, and spends nothing if it is cancelled there", async () => {
		const file = { path: await written("other.csv", table("age,ill", 31.5)), ...declared };
		const other = await clientOf("admin", "bob");
		const kinds: string[] = [];

		let { paused } = await node.call("train.start", { file, label: "ill", epsilon: 1, stepwise: true });
		const { run } = paused!;
		await expect(other.call("train.continue", { run, answer: "yes" })).rejects.toMatchObject({
			code: "train.not_found",
		});
		while (paused!.step.kind !== "charge") {
			kinds.push(paused!.step.kind);
			({ paused } = await node.call("train.continue", { run, answer: "yes" }));
		}

		expect(kinds).toEqual(["reading", "format", "grounds"]);
		const cancel = () => node.call("train.continue", { run, answer: "cancel" });
		await expect(cancel()).rejects.toMatchObject({ code: "train.cancelled", facts: { epsilonSpent: 0 } });
		await expect(cancel()).rejects.toMatchObject({ code: "train.not_found" });
		expect((await node.call("budget.show", { dataset: "other" })).budgets[0]!.epsilonSpent).toBe(0);
	});

	it("takes no line that could be a record for the header, unless someone says so", async () => {
		const file = { path: await written("doubtful.csv", table("age,yes", 44.25)) };
		await expect(node.call("train.start", { file, label: "yes", epsilon: 1 })).rejects.toMatchObject({
			code: "data.no_header",
			facts: { epsilonSpent: 0 },
		});
	});

	it("is refused while too many wait", async () => {
		const request = { file: { path }, label: "ill", epsilon: 1, stepwise: true };
		const runs: string[] = [];
		while (runs.length < MAX_FILE_RUNS) runs.push((await node.call("train.start", request)).paused!.run);

		await expect(node.call("train.start", request)).rejects.toMatchObject({ code: "train.busy" });
		for (const run of runs)
			await node.call("train.continue", { run, answer: "cancel" }).catch(() => undefined);
	});
});

it("never takes over the name given to a local training", async () => {
	const wards = await written("wards.csv", table("age,ill", 31));
	await addDataset(node.client, { name: "wards", path: wards, description: SCHEMA });
	const startNamed = async (name: string) => {
		const { job } = (await node.call("train.start", { data: "wards", epsilon: 1, name })).started!;
		await node.untilCompleted(job);
	};

	await startNamed("visits");
	const plan = async (flags = {}) =>
		(await node.call("train.plan", { ...ALONE, federation: true, ...flags })).job;
	expect((await plan()).name).toBe("visits-federated");
	expect((await plan({ name: "visits" })).name).toBe("visits");

	await startNamed("relapse");
	const file = {
		path: await written("relapses.csv", table("age,relapse", 32)),
		bounds: ["age=0,110"],
		categories: ["relapse=no,yes"],
	};
	const { proposed } = await node.call("train.start", {
		file,
		label: "relapse",
		epsilon: 2,
		federation: true,
	});
	expect(proposed!.name).toBe("relapse-federated");
	await node.call("job.abort", { job: proposed!.measurement! });
});
