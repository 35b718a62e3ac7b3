/** Models for tables between whole nodes: trained through a crash, signed and exported. */
import { readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Fleet } from "../daemon/fleet.ts";
import { eventually } from "../eventually.ts";
import { runCli } from "../node/cli/cli.ts";

const spec = {
	name: "digits",
	technique: "federated_learning",
	data: { set: "digits-8x8" },
	model: { kind: "explainable_boosting", pairs: 1, bins: { count: 4 } },
	training: { rounds: 14 },
	privacy: { mechanism: "distributed_gaussian", epsilon: 6, delta: 1e-6 },
	aggregation: { phaseTimeoutMs: 1000 },
};

let fleet: Fleet;
let job = "";
let folder = "";

function althing(...args: string[]) {
	return runCli(["--data-dir", folder, ...args]);
}

async function answerOf(...args: string[]) {
	const { code, stdout, stderr } = await althing("--json", ...args);
	expect(code, stderr + stdout).toBe(0);
	return JSON.parse(stdout);
}

beforeAll(async () => {
	fleet = await Fleet.start(3);
	await fleet.found();
	await fleet.addDigits();
	const crashing = fleet.node(1);
	folder = crashing.directory;
	({ id: job } = await fleet.node(0).call("job.submit", { spec }));
	await crashing.untilJob(job, ({ round }) => round >= 5);
	await crashing.kill();
	await crashing.start();
	await Promise.all(fleet.nodes.map((node) => node.untilCompleted(job)));
});

afterAll(() => fleet?.end());

describe("explainable boosting, with a node killed on the way", () => {
	it("leaves one model, and ledgers that charged what was released", async () => {
		expect(new Set(await Promise.all(fleet.nodes.map((node) => node.modelHash(job)))).size).toBe(1);
		for (const node of fleet.nodes) {
			const audit = await node.call("budget.audit", {});
			expect(audit).toMatchObject({ differences: [], overdrawn: [] });
			expect(audit.charges.released).toBeGreaterThan(0);
		}
		expect((await althing("model", "show", job)).stdout).toContain("## What the model depends on");
	});

	it("is exported with its curves, in files that the federation has signed", async () => {
		const statement = async () => (await fleet.node(1).call("model.show", { job })).signature?.statement;
		await eventually(async () => expect(await statement()).toBeDefined());
		for (const format of ["onnx", "xgboost"]) {
			const { files } = await answerOf(
				"model",
				"export",
				job,
				"--format",
				format,
				"--output",
				folder,
				"--force",
			);
			expect(await statement()).toContain(`${files[0].sha256}  model.${format}`);
		}
		expect(await readdir(folder)).toEqual(
			expect.arrayContaining(["curves.svg", "importances.svg", "effects.json"]),
		);
	});

	it("is measured for free at one node, and at the cost of all held-out records together", async () => {
		const charges = () =>
			Promise.all(
				fleet.nodes.map(async (node) => {
					const audit = await node.call("budget.audit", {});
					expect(audit).toMatchObject({ differences: [], overdrawn: [] });
					return audit.charges.released;
				}),
			);
		const before = await charges();
		const own = await Promise.all(
			fleet.nodes.map((node) => node.call("model.evaluate", { job, by: "digit" })),
		);
		expect(own[0]!.groups?.each).toHaveLength(10);
		expect(await charges()).toEqual(before);
		const all = await answerOf(
			"model",
			"evaluate",
			job,
			..."--federation --sites --epsilon 6 --delta 1e-6".split(" "),
		);
		const records = own.reduce((sum, one) => sum + one.records, 0);
		const right = own.reduce((sum, one) => sum + one.records * one.measures.accuracy!.value, 0);
		expect(Math.abs(all.records - records)).toBeLessThan(8 * all.noiseRecords);
		expect(Math.abs(all.measures.accuracy.value * records - right)).toBeLessThan(6 * all.noiseRecords);
		expect(all.sites.gaps.accuracy).toBeDefined();
		await Promise.all(fleet.nodes.map((node) => node.untilCompleted(all.job)));
		expect(await charges()).toEqual(before.map((released) => released + 1));

		const { spec: asked } = await fleet.node(0).call("job.show", { job: all.job });
		const other = {
			...asked,
			model: { kind: "trained", job, hash: "0".repeat(64) },
			evaluation: { privacy: { epsilon: 0.1, delta: 1e-6 } },
		};
		const { id } = await fleet.node(0).call("job.submit", { spec: other });
		const refused = await fleet.node(0).untilJob(id, ({ state }) => state === "rejected");
		expect(refused.reason).toContain("no such released global model");
	});

	it("refuses what is for networks, and says what to do instead", async () => {
		const file = join(folder, "job.json");
		await writeFile(file, JSON.stringify(spec));
		for (const [advice, ...command] of [
			["onnx, xgboost", "model", "export", job, "--format", "safetensors"],
			["omit --personal", "model", "export", job, "--personal"],
			["contains trees", "model", "import", join(folder, "model.xgboost.json")],
			["budget audit", "privacy", "audit", "--data", "digits-8x8", "--job", file],
			[
				"onnx, tfjs, safetensors",
				"train",
				"none.csv",
				"--label",
				"y",
				"--epsilon",
				"1",
				"--model",
				"additive",
				"--format",
				"xgboost",
			],
		]) {
			const { code, stderr } = await althing(...command);
			expect(stderr).toContain(advice);
			expect(code).not.toBe(0);
		}
	});
});

it("althing train makes boosted trees of one organization's file", async () => {
	const file = join(folder, "doses.csv");
	const doses = Array.from({ length: 4000 }, (_, i) => i / 40);
	// No linear model gets a band in the middle right.
	const lines = doses.map((dose) => `${dose},${dose > 25 && dose < 75 ? "better" : "worse"}\n`);
	await writeFile(file, `dose,outcome\n${lines.join("")}`);
	const options = "--label outcome --event worse --epsilon 6 --model boosted_trees --format xgboost".split(
		" ",
	);
	const { job: alone, files } = await answerOf("train", file, ...options, "--output", join(folder, "doses"));
	expect(files[0].path).toMatch(/model\.xgboost\.json$/);
	const { classes } = await fleet.node(1).call("model.predict", { job: alone, rows: [[10], [50], [90]] });
	expect(classes).toEqual(["worse", "better", "worse"]);
});

it("althing train chooses trees for a file if the format needs them", async () => {
	const file = join(folder, "ages.csv");
	const lines = Array.from({ length: 2000 }, (_, i) => `${i / 20},${i > 1000 ? "old" : "young"}\n`);
	await writeFile(file, `age,group\n${lines.join("")}`);
	const options = "--label group --event old --epsilon 6 --format xgboost".split(" ");
	const { files } = await answerOf("train", file, ...options, "--output", join(folder, "ages"));
	expect(files[0].path).toMatch(/model\.xgboost\.json$/);
});
