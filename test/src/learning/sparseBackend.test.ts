import { expect, it } from "vitest";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { type Model, multilayerPerceptron, parameterCount } from "#src/learning/model.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { chooseBackend } from "#src/techniques/training/job/backendChoice.ts";

const random = seededRandomForTests(1);
const draw = (length: number, density = 1) =>
	Float32Array.from({ length }, () => (random() < density ? 2 * random() - 1 : 0));

/** Computes a perceptron from its definition, in double precision. */
function computeLogits({ layers }: Model, parameters: Float32Array, row: Float32Array): number[] {
	let [values, at] = [Array.from(row), 0];
	for (const layer of layers) {
		if (layer.kind !== "dense") {
			values = values.map((value) => Math.max(0, value));
			continue;
		}
		const { units } = layer;
		const [kernel, bias] = [parameters.subarray(at), parameters.subarray(at + values.length * units)];
		at += (values.length + 1) * units;
		values = Array.from({ length: units }, (_, unit) =>
			values.reduce((sum, value, i) => sum + value * kernel[i * units + unit]!, bias[unit]!),
		);
	}
	return values;
}

it.each([
	{ hidden: [20, 30], outputs: 1, density: 0.3, rows: 1 },
	{ hidden: [20, 30], outputs: 3, density: 0.2, rows: 545 },
	{ hidden: [40, 900], outputs: 2, density: 0.05, rows: 33 },
	{ hidden: [5, 5], outputs: 2, density: 1, rows: 31 },
	{ hidden: [5, 5], outputs: 2, density: 0, rows: 4 },
	{ hidden: [], outputs: 2, density: 0.5, rows: 64 },
])("equals the definition: %j", async ({ hidden, outputs, density, rows }) => {
	const model = multilayerPerceptron(7, hidden, outputs, "relu");
	const trainer = await createTrainer({ model, backend: "sparse" });
	const features = draw(7 * rows);
	// The second parameters must not find the program of the first.
	for (const parameters of [1, 2].map(() => draw(parameterCount(model), density))) {
		const expected = Array.from({ length: rows }, (_, row) =>
			computeLogits(model, parameters, features.subarray(7 * row, 7 * row + 7)),
		).flat();
		const logits = await trainer.logits(parameters, features);
		expect(Array.from(logits)).toEqual(expected.map((value) => expect.closeTo(value, 4)));
	}
});

it("computes a row without its neighbors", async () => {
	const model = multilayerPerceptron(3, [9, 9], 1, "relu");
	const trainer = await createTrainer({ model, backend: "sparse" });
	const [parameters, row] = [draw(parameterCount(model)), draw(3)];
	const among = new Float32Array(3 * 50).fill(3e38);
	among.set(row, 3 * 37);
	expect((await trainer.logits(parameters, among))[37]).toBe((await trainer.logits(parameters, row))[0]);
});

it("refuses gradients and other networks", async () => {
	const model = multilayerPerceptron(1, [2], 1, "relu");
	const trainer = await createTrainer({ model, backend: "sparse" });
	const batch = { features: draw(1), labels: draw(1), rows: 1 };
	await expect(trainer.gradientSum(draw(parameterCount(model)), batch)).rejects.toThrow(/no gradients/);

	const smooth = multilayerPerceptron(1, [2], 1, "tanh");
	await expect(createTrainer({ model: smooth, backend: "sparse" })).rejects.toThrow(/only ReLU/);
});

it.each([
	["additive", {}, "sparse"],
	["additive", { derivation: { where: "age > 65" } }, "onnx"],
	["multilayer_perceptron", {}, "onnx"],
])("is chosen only for an additive model whose work is not padded: %s %j", (kind, description, expected) => {
	expect(chooseBackend({ model: { kind }, data: { description } } as never)).toBe(expected);
});
