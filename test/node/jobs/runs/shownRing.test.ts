import { expect, it, onTestFinished, vi } from "vitest";
import { createOutput } from "#node/cli/common/output.ts";
import { jobText } from "#node/cli/jobs/jobText.ts";
import { ComputingNodes } from "./computingNodes.ts";

const schema = {
	name: "visits",
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	features: { scale: "symmetric", columns: { age: { kind: "number", bounds: [0, 100] } } },
};
const rows = Array.from({ length: 20 }, (_, i) => `${i * 5},${i < 10 ? "no" : "yes"}`);
const csv = ["age,ill", ...rows].join("\n");

it("shows the ring of a large model with its reason", { tags: "slow", timeout: 120_000 }, async () => {
	const policy = { techniques: ["federated_learning" as const], maximumParameters: 2_000_000 };
	const all = await ComputingNodes.withFiles("visits", new Array(3).fill({ schema, csv }), policy);
	onTestFinished(() => all.close());
	const { id: job } = await all.submit(
		JSON.stringify({
			name: "ill",
			technique: "federated_learning",
			data: { set: "visits", description: schema },
			model: { kind: "multilayer_perceptron", hidden: [1024, 1024] },
			training: { rounds: 1 },
			privacy: { epsilon: 2, delta: 1e-6 },
			aggregation: { narrowRing: false },
		}),
	);
	const { jobs } = all.nodes[1]!;
	const started = async () => (await jobs.show({ job }).catch(() => undefined))?.secureSum;
	await vi.waitUntil(started, { timeout: 60_000, interval: 20 });

	const shown = await jobs.show({ job });
	const silent = { write: () => true };
	const text = jobText(shown, createOutput(false, { stdout: silent, stderr: silent }));
	expect(text).toMatch(/^ring:? +\d+ bits: the job sets aggregation.narrowRing to false$/m);
	expect(text).toMatch(/at most \d+ of the participants (is|are) dishonest\. That number can be higher/);
	await jobs.abort({ job });
});
