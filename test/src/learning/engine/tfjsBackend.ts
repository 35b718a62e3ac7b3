/** A reference for the ONNX backend: the same programs, run operation by operation on TensorFlow.js. */
import * as tf from "@tensorflow/tfjs-core";
import "@tensorflow/tfjs-backend-wasm";
import { BatchedTrainer } from "#src/learning/engine/batchedTrainer.ts";
import type { Backend, ProgramInputs, ProgramKind, ProgramOutputs } from "#src/learning/engine/operations.ts";
import { buildProgram } from "#src/learning/engine/programs.ts";
import { type Model, parameterLayout, parseModel } from "#src/learning/model.ts";
import { createTrainer, type EngineTrainer } from "#src/learning/trainer.ts";
import { eagerOperations } from "./eagerOperations.ts";

export type ComparedBackend = "onnx" | "tfjs";

export async function createTrainerOn(
	backend: ComparedBackend,
	model: Model,
	threads = 1,
): Promise<EngineTrainer> {
	if (backend === "onnx") return createTrainer({ model, threads });
	const parsed = parseModel(model);
	return new BatchedTrainer(parsed, await createTfjsBackend(parsed));
}

export async function loadTfjs(): Promise<void> {
	if (!(await tf.setBackend("wasm"))) throw new Error("TensorFlow.js did not start.");
}

export async function createTfjsBackend(model: Model): Promise<Backend> {
	await loadTfjs();
	const slots = parameterLayout(model);
	return {
		name: "tfjs (WASM)",
		async run(kind: ProgramKind, inputs: ProgramInputs): Promise<ProgramOutputs> {
			const { size, parameters } = inputs;
			const matrix = (values: Float32Array) => tf.tensor2d(values, [size, values.length / size]);
			const results = tf.tidy(() => {
				const { logits, gradients, squaredNorms } = buildProgram(eagerOperations, model, kind, {
					features: matrix(inputs.features),
					labels: matrix(inputs.labels),
					weights: matrix(inputs.weights),
					rowsPerExample: inputs.rowsPerExample ?? 1,
					clippingNorms: tf.tensor2d(inputs.clippingNorms, [1, inputs.clippingNorms.length]),
					dropoutMasks: inputs.dropoutMasks.map(matrix),
					parameters: slots.map((slot) =>
						tf.tensor(parameters.subarray(slot.offset, slot.offset + slot.length), [...slot.shape]),
					),
				});
				return [logits, ...gradients, ...(squaredNorms === undefined ? [] : [squaredNorms])];
			});
			try {
				const arrays = await Promise.all(results.map((tensor) => tensor.data<"float32">()));
				const gradients = kind === "logits" ? [] : arrays.slice(1, 1 + slots.length);
				return {
					logits: arrays[0]!,
					gradients,
					squaredNorms: arrays[1 + gradients.length] ?? new Float32Array(0),
				};
			} finally {
				tf.dispose(results);
			}
		},
		// Nothing outlives a run: tidy and the dispose above free every tensor.
		dispose: async () => {},
	};
}
