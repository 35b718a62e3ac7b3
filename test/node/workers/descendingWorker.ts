/** Takes as many gradient steps on ONNX Runtime as it is asked for, and counts them in `workerData`. */
import { workerData } from "node:worker_threads";
import { serveTasks } from "#node/workers/serveTasks.ts";
import { multilayerPerceptron } from "#src/learning/model.ts";
import { createTrainer } from "#src/learning/trainer.ts";

const taken = workerData as Int32Array;
const [rows, inputs] = [4096, 16];
const batch = { rows, features: new Float32Array(rows * inputs), labels: new Float32Array(rows) };

serveTasks<number, undefined>(async (steps) => {
	const trainer = await createTrainer({ model: multilayerPerceptron(inputs, [256, 256], 3, "relu") });
	const parameters = new Float32Array(trainer.parameterCount);
	for (let step = 0; step < steps; step++) {
		await trainer.gradientSum(parameters, batch);
		Atomics.add(taken, 0, 1);
	}
	return { result: undefined };
});
