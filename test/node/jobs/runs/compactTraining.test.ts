/** A job with a compact state records most of its models only on demand. */
import { expect, it, onTestFinished, vi } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { ComputingNodes } from "./computingNodes.ts";

const schema = {
	name: "visits",
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	features: { scale: "symmetric", columns: { age: { kind: "number", bounds: [0, 100] } } },
};
const csv = ["age,ill", ...Array.from({ length: 500 }, (_, i) => `${i / 5},${i < 250 ? "no" : "yes"}`)].join(
	"\n",
);
const SLOW = { tags: "slow", timeout: 120_000 };

async function startJob(members: number, training: object) {
	const policy = { techniques: ["federated_learning" as const], maximumParameters: 10_000 };
	const all = await ComputingNodes.withFiles("visits", new Array(members).fill({ schema, csv }), policy);
	onTestFinished(() => all.close());
	const { id } = await all.submit(
		JSON.stringify({
			name: "ill",
			technique: "federated_learning",
			data: { set: "visits", description: schema },
			model: { kind: "additive" },
			training: { finalEvaluationShare: 0.5, ...training },
			privacy: { epsilon: 2, delta: 1e-6 },
		}),
	);
	return { all, id };
}

it("records its checkpoints with their evaluations, and its last model", SLOW, async () => {
	const { all, id } = await startJob(3, { rounds: 52, evaluateEveryRounds: 20, keep: { every: 20 } });
	await all.answersOf(id);

	for (const { models } of all.nodes) {
		const after = (rounds: number, of = models) => of.find(({ round }) => round + 1 === rounds);
		// The last is the final evaluation.
		await vi.waitFor(() => expect([20, 40, 52, 53].filter((rounds) => !after(rounds))).toEqual([]));
		for (const rounds of [21, 41]) expect(after(rounds)?.commonMetrics).toHaveProperty("loss");
		expect(after(52)!.modelHash).toEqual(after(52, all.nodes[0]!.models)!.modelHash!);
	}
	expect(all.fatal).toEqual([]);
});

it("records the model of its last round when it is aborted", SLOW, async () => {
	const { all, id } = await startJob(3, { rounds: 500, evaluateEveryRounds: 1, finalEvaluationShare: 1 });
	const { jobs, models, store } = all.nodes[0]!;
	await vi.waitUntil(async () => (await jobs.show({ job: id })).history.length >= 3, { timeout: 30_000 });
	await jobs.abort({ job: id });

	const { history, model } = await jobs.show({ job: id });
	const certified = models.filter(({ isUncertified }) => !isUncertified);
	expect(model).toBe(id);
	expect(certified.at(-1)!.round).toBe(history.at(-1)!.round);
	expect(await store.blobs.has(toHex(certified.at(-1)!.stateHash))).toBe(true);
	expect(all.fatal).toEqual([]);
});

it("records its newest model on demand, and when the node stops", SLOW, async () => {
	const { all, id } = await startJob(3, { rounds: 500, finalEvaluationShare: 1 });
	const { jobs, models, store } = all.nodes[0]!;
	const lastRound = async () => (await jobs.show({ job: id })).history.at(-1)?.round ?? -1;
	for (const wanted of [0, 3]) {
		await vi.waitUntil(async () => (await lastRound()) >= wanted, { timeout: 30_000, interval: 5 });
		const round = await lastRound();
		await jobs.recordNewestModels(id.slice(0, 6));
		expect(models.at(-1)!.round).toBeGreaterThanOrEqual(round);
	}

	const round = await lastRound();
	await jobs.stop();
	expect(models.at(-1)!.round).toBeGreaterThanOrEqual(round);
	expect(await store.blobs.has(toHex(models.at(-1)!.stateHash))).toBe(true);
	expect(all.fatal).toEqual([]);
});

it("has the journal's last model after a crash, although its run never opens", SLOW, async () => {
	const { all, id } = await startJob(3, { rounds: 500, finalEvaluationShare: 1 });
	const { jobs, models, open } = all.nodes[0]!;
	await vi.waitUntil(async () => (await jobs.show({ job: id })).history.length >= 3, { timeout: 30_000 });
	await jobs.stop();
	// A crash would have lost what the node recorded as it stopped.
	models.length = 0;

	const halted = await open({ isAfterCrash: true, haltsJobs: true });
	onTestFinished(() => halted.stop());
	await halted.abort({ job: id });
	const { history } = await halted.show({ job: id });
	expect(models.map(({ round }) => round)).toEqual([history.at(-1)!.round]);
	expect(all.fatal).toEqual([]);
});
