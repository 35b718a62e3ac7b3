/** A node restarts after it has paid for a round, and before anyone has its vector. */
import { expect, it, onTestFinished, vi } from "vitest";
import { isFree } from "#src/privacy/budget/charges.ts";
import { ComputingNodes } from "./computingNodes.ts";

const schema = {
	name: "visits",
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	features: { scale: "symmetric", columns: { age: { kind: "number", bounds: [0, 100] } } },
};
const rows = Array.from({ length: 3000 }, (_, i) => `${(i % 1000) / 10},${i % 1000 >= 500 ? "yes" : "no"}`);
const csv = ["age,ill", ...rows].join("\n");
const EPSILON = 2;

// Spec: CHG-6, CHG-13
it.each([
	{ members: 3, kind: "softmax_regression", rounds: 20, omitted: 0 },
	{ members: 2, kind: "additive", rounds: 50, omitted: 1 },
	{ members: 2, kind: "boosted_trees", rounds: 4, omitted: 1 },
])(
	"$members members get their $kind model within its epsilon",
	{ tags: ["slow", "extended"], timeout: 120_000 },
	async ({ members, kind, rounds, omitted }) => {
		const files = new Array(members).fill({ schema, csv });
		const all = await ComputingNodes.withFiles(
			"visits",
			files,
			{ techniques: ["federated_learning"], maximumParameters: 10_000 },
			members === 2 ? { sumsOfTwo: true } : {},
		);
		onTestFinished(() => all.close());
		const { network, budgets } = all.nodes[1]!;
		const { id } = await all.submit(
			JSON.stringify({
				name: "ill",
				technique: "federated_learning",
				data: { set: "visits", description: schema },
				model: { kind },
				training: { rounds, finalEvaluationShare: 1 },
				privacy: { epsilon: EPSILON, delta: 1e-6 },
				aggregation: { phaseTimeoutMs: 2000 },
			}),
		);

		const hasPaid = () => budgets.ledger.chargesOf(id, 2).length > 0;
		const send = network.send.bind(network);
		const lossy = vi.spyOn(network, "send").mockImplementation(async (...message) => {
			if (!hasPaid()) await send(...message);
		});
		await vi.waitUntil(hasPaid, { timeout: 30_000 });
		await all.restart(1, () => lossy.mockRestore());
		await all.answersOf(id);

		for (const [place, node] of all.nodes.entries()) {
			const { finalEvaluation, codedNotices = [] } = await node.jobs.show({ job: id });
			expect(await node.budgets.spentBy("visits", id, { delta: 1e-6 })).toBeLessThan(1.001 * EPSILON);
			// Chance is 0.5.
			expect(finalEvaluation!.accuracy).toBeGreaterThan(0.6);

			const expected = place === 1 ? omitted : 0;
			expect(node.budgets.ledger.jobs.listCharges(id).filter(isFree)).toHaveLength(expected);
			expect(codedNotices.map(({ code }) => code)).toEqual(expected === 0 ? [] : ["job.records_omitted"]);
		}
		// The round was sent twice, whether under one charge or two.
		const attempts = budgets.ledger
			.chargesOf(id, 2)
			.flatMap((one) => [...one.liveAttempts, ...one.deadAttempts]);
		expect(attempts).toHaveLength(2);
		expect(all.fatal).toEqual([]);
	},
);
