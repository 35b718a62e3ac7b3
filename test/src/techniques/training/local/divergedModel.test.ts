import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { initialParameters, multilayerPerceptron } from "#src/learning/model.ts";
import { createTrainer, type Trainer } from "#src/learning/trainer.ts";
import { requireAnswers } from "#src/techniques/training/local/divergedModel.ts";

const model = multilayerPerceptron(2, [16, 16, 16, 16, 16, 16, 16, 16], 2, "relu");
const data = {
	set: "ab",
	description: {
		name: "ab",
		label: { kind: "class" as const, column: "outcome", classes: ["0", "1"] },
		features: { count: 2, bounds: [0, 1] as [number, number], scale: "symmetric" as const },
	},
};
const healthy = initialParameters(model, new Uint8Array(32).fill(1));

let trainer: Trainer;
beforeAll(async () => {
	trainer = await createTrainer({ model });
});
afterAll(() => trainer.dispose());

describe("requireAnswers", () => {
	it("lets a model pass that answers", async () => {
		await requireAnswers(trainer, healthy, { data });
	});

	it("refuses one whose numbers overflow on their way, though its parameters are finite", async () => {
		const diverged = healthy.map((value) => 1e6 * value);
		expect(diverged.every(Number.isFinite)).toBe(true);
		const refusal = { code: "training.diverged", message: expect.stringContaining("learning rate") };
		await expect(requireAnswers(trainer, diverged, { data })).rejects.toMatchObject(refusal);
		// Of several common models each must answer.
		const both = Float32Array.of(...healthy, ...diverged);
		await expect(requireAnswers(trainer, both, { data })).rejects.toMatchObject(refusal);
	});
});
