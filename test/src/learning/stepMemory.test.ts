import { expect, test } from "vitest";
import { trainLocally } from "#src/learning/localTraining.ts";
import { multilayerPerceptron, parameterCount } from "#src/learning/model.ts";
import { createTrainer, type Trainer } from "#src/learning/trainer.ts";
import { discard } from "#src/privacy/values.ts";
import { randomBatch, randomParameters } from "./reference.ts";

const model = multilayerPerceptron(100, [40], 3, "relu");
const parameters = randomParameters(parameterCount(model), 1, 0.1);
const PLAN = { epochs: 2, batchSize: 32, learningRate: 0.1 };

test("a long vector is given back, a part of one is not", () => {
	const vector = new Float32Array(10_000);
	discard(vector.subarray(1));
	expect(vector.length).toBe(10_000);
	discard(vector);
	expect(vector.length).toBe(0);
});

test.each([31, 32])("steps on %i rows leave the caller's records", async (rows) => {
	const trainer = await createTrainer({ model });
	const data = randomBatch(model, rows, 2);
	await trainer.gradientSum(parameters, data);
	await trainLocally(trainer, parameters, data, PLAN);
	await trainer.dispose();
	expect(data).toEqual(randomBatch(model, rows, 2));
});

test("steps leave the answers of an attached trainer to it", async () => {
	const sum = new Float32Array(parameters.length);
	const attached: Partial<Trainer> = { gradientSum: async () => ({ sum, lossSum: 0, examples: 1 }) };
	await trainLocally(attached as Trainer, parameters, randomBatch(model, 1, 2), PLAN);
	expect(sum.length).toBe(parameters.length);
});
