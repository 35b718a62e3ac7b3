import { describe, expect, it } from "vitest";
import { float32ToBytes } from "#src/learning/littleEndian.ts";
import { initialParameters, type Model, multilayerPerceptron, parseModel } from "#src/learning/model.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { checkJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { startingModelOf, trainableModel } from "#src/techniques/training/job/startingModel.ts";

const INPUTS = 4;
const tanh = { kind: "activation", function: "tanh" } as const;

function trained(model: Model) {
	return { model, parameters: initialParameters(model, new Uint8Array(32).fill(7)) };
}

async function predictions({ model, parameters }: ReturnType<typeof trained>): Promise<number[]> {
	const trainer = await createTrainer({ model });
	const features = Float32Array.from({ length: 3 * INPUTS }, (_, i) => Math.sin(i));
	const outputs = [...(await trainer.predict(parameters, features))];
	await trainer.dispose();
	return outputs;
}

/** A job over records with so many classes (none: numbers) that says what is printed for a model. */
function jobOn(choice: object, classes: number) {
	const label =
		classes === 0
			? { kind: "number", column: "y", bounds: [0, 1] }
			: { kind: "class", column: "y", classes: Array.from({ length: classes }, (_, i) => `c${i}`) };
	return resolveJobSpec(
		checkJobSpec({
			name: "more",
			technique: "federated_learning",
			data: {
				set: "some",
				description: { name: "some", label, features: { count: INPUTS, bounds: [0, 1], scale: "unit" } },
			},
			model: choice,
			training: { algorithm: "fedavg", rounds: 2 },
			privacy: { mechanism: "none" },
		}),
	);
}

describe("a file's model as a job can train it", () => {
	const shaped = parseModel({
		inputs: INPUTS,
		inputShape: [2, 2],
		layers: [
			{ kind: "recurrent", cell: "gru", units: 3, sequences: false },
			{ kind: "dense", units: 3, useBias: true },
		],
		task: "multiclass",
	});
	it.each<[string, Model, string, number]>([
		["a linear regression", multilayerPerceptron(INPUTS, [], 1, "relu"), "linear_regression", 0],
		[
			"a logistic regression",
			multilayerPerceptron(INPUTS, [], 1, "relu", "binary"),
			"logistic_regression",
			2,
		],
		["a softmax regression", multilayerPerceptron(INPUTS, [], 3, "relu"), "softmax_regression", 3],
		["a perceptron", multilayerPerceptron(INPUTS, [5], 3, "tanh"), "layers", 3],
		["a network with shaped records", shaped, "layers", 3],
	])("%s keeps its parameters, and the job finds them again by their hash", (_, model, kind, classes) => {
		const given = trained(model);
		const { choice, parameters } = trainableModel(given);
		expect(choice.kind).toBe(kind);
		expect(parameters).toEqual(given.parameters);
		const start = startingModelOf(jobOn(choice, classes));
		expect(start).toMatchObject({ hash: choice.start, noised: false });
		expect(start?.read(float32ToBytes(parameters))).toEqual(parameters);
	});

	it("with one output for two classes, or without last biases, predicts what it did", async () => {
		const layers = [
			{ kind: "dense", units: 5, useBias: true },
			tanh,
			{ kind: "dense", units: 1, useBias: false },
		];
		const binary = trained(parseModel({ inputs: INPUTS, layers, task: "binary" }));
		const split = trainableModel(binary);
		const [one, two] = [await predictions(binary), await predictions(split)];
		expect(two).toHaveLength(2 * one.length);
		for (const [row, value] of one.entries()) expect(two[2 * row + 1]).toBeCloseTo(value, 6);
		const bytes = float32ToBytes(split.parameters);
		expect(startingModelOf(jobOn(split.choice, 2))?.read(bytes)).toEqual(split.parameters);

		const unbiased = trained(
			parseModel({
				inputs: INPUTS,
				layers: [{ kind: "dense", units: 3, useBias: false }],
				task: "multiclass",
			}),
		);
		const [before, after] = [await predictions(unbiased), await predictions(trainableModel(unbiased))];
		for (const [i, value] of before.entries()) expect(after[i]).toBeCloseTo(value, 6);
	});

	it("takes no other parameters, whoever sends them", () => {
		const { choice, parameters } = trainableModel(trained(multilayerPerceptron(INPUTS, [5], 3, "tanh")));
		const start = startingModelOf(jobOn(choice, 3));
		const changed = parameters.slice();
		changed[0]! += 1;
		for (const wrong of [changed, parameters.subarray(1), new Float32Array(0)])
			expect(() => start?.read(float32ToBytes(wrong))).toThrow(
				expect.objectContaining({ code: "job.other_starting_model" }),
			);
		expect(startingModelOf(jobOn({ kind: "softmax_regression" }, 3))).toBeUndefined();
	});
});
