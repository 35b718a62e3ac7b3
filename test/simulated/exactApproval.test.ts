/** Exact jobs on three nodes that set `autoApproveJobs`, and leave `exactDisclosures` at its default. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";

const ROWS = 100;
const description = {
	name: "patients",
	features: {
		scale: "unit",
		columns: {
			age: { kind: "number", bounds: [0, 100] },
			sex: { kind: "category", values: ["f", "m"] },
			cd4: { kind: "number", bounds: [0, 2000] },
		},
	},
};
let fleet: Fleet;

beforeAll(async () => {
	fleet = await Fleet.start(3, () => ({ policy: { exactDisclosures: undefined } }));
	await fleet.found({ privacyFloor: { allowExactResults: true } });
	for (const [index, node] of fleet.nodes.entries()) {
		const lines = Array.from({ length: ROWS }, (_, row) =>
			[20 + row / 2 + index / 10, "fm"[row % 2], 300 + ((row * 37) % 700)].join(),
		);
		const path = join(node.directory, "patients.csv");
		await writeFile(path, ["age,sex,cd4", ...lines].join("\n"));
		await node.call("data.add", { name: "patients", path, description, accept: true });
	}
});

afterAll(() => fleet?.end());

function buildTraining(name: string, data: object = {}) {
	return {
		name,
		technique: "federated_learning",
		data: { set: "patients", label: "cd4", features: ["sex"], ...data },
		model: { kind: "linear_regression" },
		training: { rounds: 2 },
		privacy: { mechanism: "none" },
		waitFor: "all",
	};
}

const untilAsked = (node: FleetNode, job: string) =>
	node.untilEvent("job.approval_wanted", (event) => event.job === job);

it("waits for a person at every node but that of the admin who submitted it, also after a restart", async () => {
	const [own, ...others] = fleet.nodes as [FleetNode, ...FleetNode[]];
	const { id: job } = await own.call("job.submit", { spec: buildTraining("plain") });
	await own.untilJob(job, ({ decision }) => decision === "accepted");
	for (const node of others) await untilAsked(node, job);

	await own.stop();
	await own.start();
	for (const node of others) await node.call("job.approve", { job });
	for (const node of fleet.nodes) await node.untilCompleted(job);
});

it("waits at its own node too if a data scientist submitted it", async () => {
	const node = fleet.node(0);
	const { token } = await node.call("token.create", { name: "analyst", role: "data_scientist" });
	const analyst = node.connect(token);
	const { id: job } = await analyst.call("job.submit", { spec: buildTraining("of-analyst") });
	await untilAsked(node, job);
	await node.call("job.abort", { job });
});

it("holds a training whose label singles out a patient, even where the policy allows exact results", async () => {
	const node = fleet.node(1);
	await node.stop();
	await node.configure({});
	await node.start();
	const expression = "case when age between 30.05 and 30.15 then cd4 else 0 end";
	const spec = buildTraining("one", { derive: { y: { expression, bounds: [0, 2000] } }, label: "y" });
	const { id: job } = await fleet.node(0).call("job.submit", { spec });
	await untilAsked(node, job);

	const { stdout, stderr } = await runCli(["--data-dir", node.directory, "job", "approve", job]);
	expect(stdout + stderr).toMatch(/Flagged when.*`y` in this job is the same for all but 1 of your records/s);
});
