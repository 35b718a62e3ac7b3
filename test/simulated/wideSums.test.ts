/** Jobs between whole nodes, one of which declares a capacity of ten billion records. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import type { JsonObject } from "../../node/api/common.ts";
import { digitsSlice, Fleet, type FleetNode } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";

const SET = "digits-8x8";
const PRIVACY = ["--epsilon", "1", "--delta", "1e-6"];

async function answerOf(node: FleetNode, ...args: string[]) {
	const { code, stdout, stderr } = await runCli(["--data-dir", node.directory, "--json", ...args]);
	expect(code, stderr + stdout).toBe(0);
	return JSON.parse(stdout);
}

it("queries, trees and evaluations take 64 bits without being told to", async () => {
	const fleet = await Fleet.start(3);
	onTestFinished(() => fleet.end());
	await fleet.found();
	const [large, small] = [fleet.node(0), fleet.node(1)];
	for (const [index, node] of fleet.nodes.entries()) {
		const path = join(node.directory, "digits.csv");
		await writeFile(path, digitsSlice(index, 3));
		const size = node === large ? ["--stream", "--capacity", "10000000000"] : [];
		await answerOf(node, "data", "add", SET, path, "--schema", SET, ...size);
	}
	const count = async (node: FleetNode, ...flags: string[]) =>
		(await answerOf(node, "query", "count", "--data", SET, ...PRIVACY, ...flags)).answer.count.value;
	expect(await count(large)).toBeCloseTo(599, -2);
	for (const node of [large, small]) expect(await count(node, "--federation")).toBeCloseTo(1797, -2);

	const train = async (submitter: FleetNode, keys: JsonObject) => {
		const spec = { name: "wide", technique: "federated_learning", data: { set: SET }, ...keys };
		const { id: job } = await submitter.call("job.submit", { spec });
		await Promise.all(fleet.nodes.map((node) => node.untilCompleted(job)));
		expect(new Set(await Promise.all(fleet.nodes.map((node) => node.modelHash(job)))).size).toBe(1);
		return await small.call("job.show", { job });
	};
	const trees = { model: { kind: "boosted_trees" }, training: { rounds: 4 } };
	await train(small, { ...trees, privacy: { epsilon: 1, samplingRate: 0.5 } });
	const { id, spec } = await train(large, { ...trees, privacy: { epsilon: 1 } });
	expect(spec).toMatchObject({ aggregation: { sumBits: 64 } });
	const own = await Promise.all(fleet.nodes.map((node) => node.call("model.evaluate", { job: id })));
	const all = await answerOf(large, "model", "evaluate", id, "--federation", ...PRIVACY);
	expect(Math.abs(own.reduce((rest, { records }) => rest - records, all.records))).toBeLessThan(
		10 * all.noiseRecords,
	);

	const network = await train(large, {
		model: { kind: "softmax_regression" },
		training: { rounds: 1, expectedBatch: 200_000, optimizer: "sgd", finalMetrics: "basic" },
		privacy: { mechanism: "distributed_gaussian", epsilon: 0.3, delta: 1e-10, samplingRate: 2e-5 },
	});
	expect(network.spec).toMatchObject({ training: { testRecordsPerSite: "maximum" } });
	for (const node of fleet.nodes)
		expect(await node.call("budget.audit", {})).toMatchObject({ differences: [], overdrawn: [] });
});
