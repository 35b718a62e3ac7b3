/** A job with a compact state records its model only after some rounds. */
import { expect, it, onTestFinished, vi } from "vitest";
import { toHex } from "../../../../crypto/encoding/cbor.ts";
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

it("records the models that it evaluates or keeps, and its last", SLOW, async () => {
	const { all, id } = await startJob(3, { rounds: 52, evaluateEveryRounds: 20, keep: { every: 25 } });
	await all.answersOf(id);

	for (const { models } of all.nodes) {
		// The last is the final evaluation.
		await vi.waitFor(() => expect(models.map(({ round }) => round + 1)).toEqual([20, 25, 40, 50, 52, 53]));
		expect(models[4]!.modelHash).toEqual(all.nodes[0]!.models[4]!.modelHash!);
	}
	expect(all.fatal).toEqual([]);
});

it("records the model of its last round when it is aborted", SLOW, async () => {
	const { all, id } = await startJob(3, { rounds: 500, evaluateEveryRounds: 1, finalEvaluationShare: 1 });
	const { jobs, models, store } = all.nodes[0]!;
	await vi.waitUntil(async () => (await jobs.show({ job: id })).history.length >= 3, { timeout: 30_000 });
	expect((await jobs.show({ job: id })).model).toBeUndefined();
	await jobs.abort({ job: id });

	const { history, model } = await jobs.show({ job: id });
	const certified = models.filter(({ isUncertified }) => !isUncertified);
	expect(model).toBe(id);
	expect(certified.at(-1)!.round).toBe(history.at(-1)!.round);
	expect(await store.blobs.has(toHex(certified.at(-1)!.stateHash))).toBe(true);
	expect(all.fatal).toEqual([]);
});

it("records the model of its last round while it waits for members", SLOW, async () => {
	const { all, id } = await startJob(3, { rounds: 500, finalEvaluationShare: 1 });
	const { jobs, models } = all.nodes[0]!;
	await vi.waitUntil(async () => (await jobs.show({ job: id })).history.length >= 3, { timeout: 30_000 });
	all.isolate(0);

	await vi.waitFor(
		async () => {
			const { state, history, model } = await jobs.show({ job: id });
			expect([state, model, models.at(-1)?.round]).toEqual(["waiting", id, history.at(-1)!.round]);
		},
		{ timeout: 60_000 },
	);
});
