/**
 * Measures the median milliseconds of SGD and DP-SGD steps, and writes gradients for comparison with
 * PyTorch's.
 */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { randomBytes } from "#crypto/primitives/random.ts";
import { initialParameters } from "#src/learning/model.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { median } from "../../bench.ts";
import { CLIPPING_NORM, MODELS, type ModelName, prepareSteps } from "../dpsgdStep.ts";
import { readSetting, say } from "./measurement.ts";

/** As in python/torch_steps.py. */
const WARM_UP_STEPS = 2;
const MIN_STEPS = 5;

const { batch: rows, seconds, folder } = readSetting<{ batch: number; seconds: number; folder: string }>();

async function writeGradients(name: ModelName): Promise<void> {
	const write = (part: string, values: ArrayLike<number>) =>
		writeFile(join(folder, `${name}.${part}`), Float32Array.from(values));
	const model = MODELS[name]();
	const trainer = await createTrainer({ model });
	const parameters = initialParameters(model, randomBytes(32));
	const features = Float32Array.from(randomBytes(model.inputs * rows), (byte) => byte / 255);
	const labels = Float32Array.from(randomBytes(rows), (byte) => byte % 10);
	const batch = { features, labels, rows };
	for (const [part, values] of Object.entries({ parameters, features, labels })) await write(part, values);
	await write("plain", (await trainer.gradientSum(parameters, batch)).sum);
	const clipped = await trainer.clippedGradientSum(parameters, batch, { mode: "flat", norm: CLIPPING_NORM });
	await write("private", clipped.sum);
	await trainer.dispose();
}

const figures: Record<string, number> = {};
for (const name of ["dense", "convolutional"] as const) {
	await writeGradients(name);
	const { step, dispose } = await prepareSteps(name, rows);
	for (const kind of ["plain", "private"] as const) {
		await step(kind);
		const times: number[] = [];
		const endMs = performance.now() + seconds * 1000;
		while (times.length < WARM_UP_STEPS + MIN_STEPS || performance.now() < endMs) {
			const beforeMs = performance.now();
			await step(kind);
			times.push(performance.now() - beforeMs);
		}
		figures[`${kind} ${name}`] = median(times.slice(WARM_UP_STEPS));
	}
	await dispose();
}
say("result", figures);
