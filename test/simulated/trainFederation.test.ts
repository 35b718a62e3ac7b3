/** `althing train --data NAME --federation` at three nodes, one of which approves by hand. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import type { Session } from "../../node/cli/common/session.ts";
import { addDataset } from "../../node/cli/data/addDataset.ts";
import { train } from "../../node/cli/train/train.ts";
import { seededRandomForTests } from "../../testnet/simulate/seededRandom.ts";
import { Fleet } from "../daemon/fleet.ts";
import { runOn } from "../machines.ts";
import { runCli } from "../node/cli/cli.ts";

const description = {
	name: "patients",
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	features: {
		scale: "symmetric",
		columns: { age: { kind: "number", bounds: [30, 90] }, glucose: { kind: "number", bounds: [80, 180] } },
	},
};

let fleet: Fleet;
let output = "";

beforeAll(async () => {
	fleet = await Fleet.start(3, (index) => ({ policy: { autoApproveJobs: index < 2 } }));
	output = join(fleet.base, "model");
	await fleet.found();
	for (const [index, node] of fleet.nodes.entries()) {
		const random = seededRandomForTests(index + 1);
		const rows = Array.from({ length: 1500 }, () => {
			const [age, glucose] = [30 + 60 * random(), 80 + 100 * random()];
			return `${age},${glucose},${(age - 60) / 60 + (glucose - 130) / 100 > 0 ? "yes" : "no"}\n`;
		});
		const path = join(node.directory, "patients.csv");
		await writeFile(path, `age,glucose,ill\n${rows.join("")}`);
		await addDataset(node.client, { name: "patients", path, description });
	}
});

afterAll(() => fleet?.end());

it.each([
	[["--epsilon", "2", "--bounds", "age=0,110"], "cannot be used with option '--bounds"],
	[["--epsilon", "90"], "charter does not allow this job"],
])("refuses %j", async (flags, message) => {
	const command = ["train", "--data", "patients", "--federation", ...flags];
	const { stderr } = await runCli(["--data-dir", fleet.node(0).directory, ...command]);
	expect(stderr).toContain(message);
});

it("makes a job without a unit protect the schema's persons", async () => {
	const data = { set: "patients", description: { ...description, person: "patient" } };
	const file = JSON.stringify({ data, model: { kind: "boosted_trees" }, privacy: { epsilon: 2 } });
	const { cost } = await fleet.node(0).call("job.check", { file });
	expect(cost?.promise).toMatchObject({ unit: "person" });
});

it("trains after one approval, within epsilon at every node, and exports the model", async () => {
	const session = { out: { note: () => {} } } as unknown as Session;
	const options = {
		data: "patients",
		federation: true,
		epsilon: 2,
		delta: 1e-6,
		format: "onnx",
		output,
		force: false,
		// The command has no flag for this, and 100 take too long.
		rounds: 50,
	} as const;
	const approver = fleet.node(2);
	const [trained] = await Promise.all([
		runOn(fleet.node(0).directory, () => train(session, fleet.node(0).client, undefined, options)),
		approver
			.until("a proposal", async () => (await approver.call("job.list", {})).jobs[0]?.id)
			.then((job) => approver.call("job.approve", { job })),
	]);
	expect(trained).toMatchObject({ model: { kind: "additive" }, participants: { length: 3 } });
	expect(trained.accuracy).toBeGreaterThan(0.6);
	const card = await readFile(join(output, "model-card.md"), "utf8");
	expect(card).toMatch(/patients.*Covers all 3 organizations/s);
	expect(card).not.toContain("at most f");
	expect(card).toContain("| 2.000 |");
	expect(card).toContain(`| epsilon ${Number(trained.jobEpsilonSpent?.toPrecision(4))} at`);
	expect(trained.jobEpsilonSpent).toBeLessThanOrEqual(trained.jobEpsilon!);
	for (const node of fleet.nodes) {
		const [account] = (await node.call("budget.show", { dataset: "patients" })).budgets;
		expect(account!.epsilonSpent).toBeGreaterThan(1.95);
		expect(account!.epsilonSpent).toBeLessThanOrEqual(2);
	}
});
