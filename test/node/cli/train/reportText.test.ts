import { expect, it } from "vitest";
import { reportText } from "#node/cli/train/result/reportText.ts";
import type { Trained } from "#node/cli/train/result/trainedModel.ts";

const TRAINING = { kind: "training", epsilon: 1.76912, delta: 1e-6 } as const;
const TYPED = { epsilon: 2, delta: 1e-6, method: "single" };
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
	cost: {
		status: "known",
		...TYPED,
		counted: TYPED,
		parts: [TRAINING],
		notProtected: ["the schema", "the size"],
	},
	delta: 1e-6,
	warnings: [],
};

it.each([
	["alone", TRAINED],
	[
		"after a measurement",
		{ ...TRAINED, epsilon: { description: 0.46, size: 0.04, training: 1.77 }, totalEpsilon: 2 },
	],
])("states only the epsilon that was typed for a job %s", (_, trained) => {
	const text = reportText(trained);
	expect(text).toContain("Privacy: epsilon 2 at delta 0.000001.");
	expect(text).not.toMatch(/1\.7|0\.46|released earlier/);
	expect(text).toContain("Not protected: the schema; the size.");
	expect(text).toContain("plan: cdcdcdcdcdcd\n");
});

it("states the model's total if it contains a measurement from before the command", () => {
	const counted = { epsilon: 2.01, delta: 1e-6, method: "rdp-filter" };
	const parts = [TRAINING, { kind: "schema", epsilon: 0.6, delta: 1e-7 } as const];
	const text = reportText({ ...TRAINED, cost: { ...TRAINED.cost, ...counted, counted, parts } });
	expect(text).toMatch(/epsilon 2\.01 at delta 0\.000001.*\nThat is more than --epsilon/);
});
