import { expect, it } from "vitest";
import { reportText } from "../../../../node/cli/train/result/reportText.ts";
import type { Trained } from "../../../../node/cli/train/result/trainedModel.ts";

const TRAINING = { kind: "training", epsilon: 1.76912, delta: 1e-6 } as const;
const TRAINED: Trained = {
	job: "ab".repeat(16),
	dataset: "credit",
	files: [],
	budget: { spent: 3, limit: 10, delta: 1e-5 },
	unit: "record",
	epsilon: { description: 0, size: 0, training: 2 },
	jobEpsilon: 1.77,
	totalEpsilon: 1.77,
	planHash: "cd".repeat(32),
	jobEpsilonSpent: 1.76912,
	cost: { status: "known", epsilon: 1.76912, parts: [TRAINING], notProtected: ["the schema", "the size"] },
	delta: 1e-6,
	warnings: [],
};

it("states the epsilon of the model card, and why it is below the one asked for", () => {
	const text = reportText(TRAINED);
	expect(text).toMatch(/^training +1\.769\ntotal, at most +1\.769$/m);
	expect(text).toContain("got epsilon 1.77 instead of 2, so that the budget is charged at most 2.");
	expect(text).toContain("Not protected: the schema; the size.");
	expect(text).not.toContain("earlier releases");
});

it("states the composed total of several parts, and the plan", () => {
	const text = reportText({
		...TRAINED,
		epsilon: { description: 0.46, size: 0.04, training: 1.77 },
		totalEpsilon: 2,
	});
	expect(text).toMatch(/^schema +0\.46\ncounting records +0\.04\ntraining +1\.769\ntotal, composed +2$/m);
	expect(text).toContain("plan: cdcdcdcdcdcd\n");
	expect(text).not.toContain("instead of");
});

it("states the model's total if it contains a measurement from before the command", () => {
	const counted = { epsilon: 2.01, delta: 1e-6, method: "rdp-filter" };
	const parts = [TRAINING, { kind: "schema", epsilon: 0.6, delta: 1e-7 } as const];
	const text = reportText({ ...TRAINED, cost: { ...TRAINED.cost, ...counted, counted, parts } });
	expect(text).toContain(
		"earlier releases, which its card lists. Its total: epsilon 2.01 at delta 0.000001.",
	);
});
