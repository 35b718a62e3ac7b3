/** The fast ways of the ONNX backend against TensorFlow.js, which unfolds windows and knows none of them. */

import { expect, test } from "vitest";
import type { z } from "zod";
import { channelBlock } from "#src/learning/engine/emitter/channelBlock.ts";
import { type modelSchema, parameterCount, parameterLayout, parseModel } from "#src/learning/model.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { randomBatch, randomParameters, relativeDistance } from "../reference.ts";
import { createTrainerOn } from "./tfjsBackend.ts";

type Layers = z.input<typeof modelSchema>["layers"];

const CLIPPING = { mode: "flat", norm: 1 } as const;
const WIDE = { kind: "conv2d", filters: 16 } as const;
const POINTWISE = { ...WIDE, kernelSize: [1, 1] } satisfies Layers[number];
const TANH: Layers[number] = { kind: "activation", function: "tanh" };
const CASES: Record<string, Layers> = {
	"uneven padding": [POINTWISE, { ...WIDE, filters: 48, kernelSize: [2, 3], padding: "same" }],
	"no padding, no bias": [POINTWISE, { ...WIDE, kernelSize: [3, 2], useBias: false }, POINTWISE],
	"strides that leave pixels over": [POINTWISE, { ...WIDE, kernelSize: [2, 1], strides: [2, 3] }],
	"padded strides": [{ ...WIDE, kernelSize: [3, 4], strides: [2, 1], padding: "same" }],
	"channels that fill no blocks": [
		POINTWISE,
		{ ...WIDE, filters: 18, kernelSize: [1, 1] },
		POINTWISE,
		{ ...WIDE, filters: 4, kernelSize: [2, 2] },
	],
	"tiling pools after ReLU": [POINTWISE, { kind: "activation", function: "relu" }, { kind: "maxPool2d" }],
	"overlapping pools": [POINTWISE, { kind: "maxPool2d", poolSize: [3, 3], strides: [2, 2], padding: "same" }],
	"pools of one pixel": [POINTWISE, { kind: "maxPool2d", poolSize: [1, 1], strides: [2, 2] }],
	"wide kernels on planes and on blocks": [
		{ ...WIDE, kernelSize: [5, 5], padding: "same" },
		{ ...WIDE, filters: 32, kernelSize: [2, 6], padding: "same" },
	],
	"a kernel higher than the image": [
		{ ...WIDE, kernelSize: [10, 1] },
		{ ...WIDE, kernelSize: [7, 1], padding: "same" },
	],
	"pools of several blocks after tanh": [
		{ ...POINTWISE, filters: 32 },
		TANH,
		{ kind: "maxPool2d" },
		POINTWISE,
	],
	"pools of planes between blocks": [
		POINTWISE,
		{ kind: "groupNorm", groups: 2 },
		{ kind: "maxPool2d" },
		POINTWISE,
	],
	"residual sums of blocks": [POINTWISE, { kind: "residual", layers: [TANH, POINTWISE] }, TANH, POINTWISE],
	"pools that fill the image exactly": [
		{ ...WIDE, filters: 32, kernelSize: [2, 1] },
		{ kind: "maxPool2d", poolSize: [2, 3] },
		{ ...WIDE, kernelSize: [2, 2], padding: "same" },
	],
	"large pools": [POINTWISE, { kind: "maxPool2d", poolSize: [4, 3], strides: [3, 3], padding: "same" }],
};

function setUp(layers: Layers) {
	const model = parseModel({
		inputs: 11 * 9 * 3,
		inputShape: [11, 9, 3],
		layers: [...layers, { kind: "flatten" }, { kind: "dense", units: 3 }],
		task: "multiclass",
	});
	return {
		model,
		parameters: randomParameters(parameterCount(model), 1, 0.2),
		batch: randomBatch(model, 3, 2),
	};
}

test("the runtime computes on blocks of channels on x64", async () => {
	expect(process.arch === "x64" ? [8, 16] : [undefined]).toContain(await channelBlock());
});

test.each(Object.entries(CASES))(
	"the backends agree on every tensor's gradient: %s",
	{ tags: "slow" },
	async (_, layers) => {
		const { model, parameters, batch } = setUp(layers);
		// A blank image, in which every window is a tie.
		batch.features.fill(0.5, 0, model.inputs);
		const sumOn = async (backend: "onnx" | "tfjs") => {
			const trainer = await createTrainerOn(backend, model, 2);
			const clipped = await trainer.clippedGradientSum(parameters, batch, CLIPPING);
			const plain = await trainer.gradientSum(parameters, batch);
			await trainer.dispose();
			return [clipped, plain].flatMap(({ sum }) =>
				parameterLayout(model).map(({ offset, length }) => sum.subarray(offset, offset + length)),
			);
		};
		const expected = await sumOn("tfjs");
		for (const [i, gradient] of (await sumOn("onnx")).entries())
			expect(relativeDistance(gradient, expected[i]!)).toBeLessThan(1e-5);
	},
);

test.each(Object.entries(CASES))("a record that is not finite reaches no other: %s", async (_, layers) => {
	const { model, parameters, batch } = setUp(layers);
	const trainer = await createTrainer({ model });
	const others = {
		features: batch.features.subarray(0, 2 * model.inputs),
		labels: batch.labels.subarray(0, 2),
		rows: 2,
	};
	const without = await trainer.clippedGradientSum(parameters, others, CLIPPING);
	for (const value of [Number.NaN, Number.POSITIVE_INFINITY]) {
		batch.features[2 * model.inputs] = value;
		const { sum } = await trainer.clippedGradientSum(parameters, batch, CLIPPING);
		expect(relativeDistance(sum, without.sum)).toBe(0);
	}
	await trainer.dispose();
});
