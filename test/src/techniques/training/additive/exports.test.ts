/** A column that is mostly one value gets the steepest ramps, so it shows where float32 rounding matters. */

import * as tf from "@tensorflow/tfjs-core";
import { loadLayersModel } from "@tensorflow/tfjs-layers";
import { InferenceSession, Tensor } from "onnxruntime-node";
import { expect, it } from "vitest";
import { exportLayersModel } from "#src/learning/formats/layersModel.ts";
import { exportOnnx } from "#src/learning/formats/onnx/onnx.ts";
import { recordsJson } from "#src/learning/formats/recordsJson.ts";
import { exportSafetensors, importSafetensors } from "#src/learning/formats/safetensors.ts";
import { scorerOf } from "#src/techniques/training/additive/scorer.ts";
import { shapesOf } from "#src/techniques/training/additive/terms.ts";
import { loadTfjs } from "#test/src/learning/engine/tfjsBackend.ts";
import { rowAt } from "../exactSums.ts";
import {
	batchOf,
	drawsOf,
	fitted,
	type Job,
	jobOf,
	mean,
	numbers,
	predictions,
	TWO_CLASSES,
} from "./fitting.ts";

const sigmoid = (logOdds: number) => 1 / (1 + Math.exp(-logOdds));
const lastOutputs = (outputs: Float32Array, rows: number) =>
	Array.from({ length: rows }, (_, row) => outputs[((row + 1) * outputs.length) / rows - 1]!);

async function byOnnx({ model, spec }: Job, parameters: Float32Array, values: number[]) {
	const file = exportOnnx({ model, parameters }, spec.data.description);
	const session = await InferenceSession.create(file, { intraOpNumThreads: 1 });
	const outputs = await session.run({ x0: new Tensor(Float32Array.from(values), [values.length, 1]) });
	await session.release();
	return lastOutputs(Object.values(outputs)[0]!.data as Float32Array, values.length);
}

async function byTfjs({ model, spec }: Job, parameters: Float32Array, values: number[]) {
	const files = exportLayersModel({ model, parameters }, spec.data.description);
	const { modelTopology, weightsManifest } = JSON.parse(files.modelJson);
	const weightData = new Uint8Array(files.weights).buffer;
	await loadTfjs();
	const loaded = await loadLayersModel(
		tf.io.fromMemory({ modelTopology, weightSpecs: weightsManifest[0].weights, weightData }),
	);
	const outputs = tf.tidy(() =>
		(loaded.predict(tf.tensor2d(values, [values.length, 1])) as tf.Tensor).dataSync<"float32">(),
	);
	loaded.dispose();
	return lastOutputs(outputs, values.length);
}

/** Follows the rule beside the weights, as a program that holds its records in float32 would. */
function bySafetensors(job: Job, parameters: Float32Array, values: number[]) {
	const read = importSafetensors(exportSafetensors({ model: job.model, parameters }));
	const rule = recordsJson(job.model, job.spec.data.description).inputs![0]!;
	if (!("clampedTo" in rule)) throw new TypeError("The column is not a number.");

	const [[least, largest], [low, high]] = [rule.clampedTo, rule.scaledTo];
	const features = Float32Array.from(values, (value) => {
		const clamped = Math.min(largest, Math.max(least, Math.fround(value)));
		return low + ((high - low) * (clamped - least)) / (largest - least);
	});
	return predictions(read, read.parameters, { features, labels: new Float32Array(0), rows: values.length });
}

it.each([
	{ bounds: [1000, 1030], usual: 1013.3, share: 0.97, spread: 4 },
	{ bounds: [52.3, 52.7], usual: 52.52, share: 0.8, spread: 0.05 },
	{ bounds: [52.3, 52.7], usual: 52.52, share: 0.3, spread: 0.05 },
	{ bounds: [0, 1000], usual: 0, share: 0.97, spread: 300 },
	{ bounds: [0, 1e6], usual: 0, share: 0.8, spread: 20 },
	{ bounds: [0, 100], usual: 100, share: 0.9, spread: 30 },
])(
	"learns and exports a column in $bounds with a share of $share at $usual",
	{ tags: "slow", timeout: 60_000 },
	async ({ bounds, usual, share, spread }) => {
		const job = jobOf(numbers(1, bounds), TWO_CLASSES);
		const { uniform, normal } = drawsOf(2);
		const other = (): number => {
			const value = usual + spread * normal();
			return value > bounds[0]! && value < bounds[1]! ? value : other();
		};
		const values = Array.from({ length: 3000 }, () => (uniform() < share ? usual : other()));
		const batch = batchOf(
			job,
			values.map((value) => [value, Number(uniform() < sigmoid(value === usual ? -2 : 2))]),
		);

		const { additive: state, parameters } = fitted(job, batch, { sigma: 10 });
		const stored = await predictions(job, parameters, batch);
		const meanWhere = (isUsual: boolean) =>
			mean(stored.filter((_, row) => (values[row] === usual) === isUsual));
		expect(meanWhere(false) - meanWhere(true)).toBeGreaterThan(0.5);

		const { scores, score } = scorerOf(job.terms, state, state.average);
		const { slope, offsets } = state.calibration;
		const others = {
			trained: values.map((_, row) => {
				score(rowAt(batch, row));
				return sigmoid(slope * (scores[1]! - scores[0]!) + offsets[1]! - offsets[0]!);
			}),
			onnx: await byOnnx(job, parameters, values),
			tfjs: await byTfjs(job, parameters, values),
			safetensors: await bySafetensors(job, parameters, values),
		};
		for (const [name, found] of Object.entries(others))
			expect
				.soft(Math.max(...found.map((one, row) => Math.abs(one - stored[row]!))), name)
				.toBeLessThan(0.002);
	},
);

it.each([-1, 0.25, 1])("puts wide ramps within the bounds around a tie at %d", (tie) => {
	const { terms } = jobOf(numbers(1, [1000, 1030]), TWO_CLASSES);
	const { knots, median } = shapesOf(terms, new Float64Array(7).fill(tie))[0]!;

	expect(median).toBe(tie);
	expect(knots).toContain(tie);
	expect(Math.max(...knots.map(Math.abs))).toBeLessThanOrEqual(1);
	for (const [k, knot] of knots.slice(1).entries()) expect(knot - knots[k]!).toBeGreaterThan(2 ** -9);
});

it("keeps close quantiles of a column with loose bounds", () => {
	const { terms } = jobOf(numbers(1, [0, 1e6]), TWO_CLASSES, {}, "none");
	const quantiles = [20, 25, 30, 35, 40, 45, 50];
	expect(shapesOf(terms, Float64Array.from(quantiles))[0]!.knots).toEqual(quantiles);
});
