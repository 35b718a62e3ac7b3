/** Creates trainers, which compute the gradients, evaluation and predictions of one model. */
import { AlthingError } from "../../crypto/error.ts";
import { uninterrupted } from "../uninterrupted.ts";
import { BatchedTrainer } from "./engine/batchedTrainer.ts";
import type { EngineTrainer } from "./engine/contract.ts";
import type { Backend } from "./engine/operations.ts";
import { createSparseBackend } from "./engine/sparseBackend.ts";
import { linearRegression, type Model, parameterCount, parseModel } from "./model.ts";

export type { Batch } from "./batch.ts";
export type {
	ClippedGradientSum,
	EngineTrainer,
	Evaluation,
	GradientSum,
	Trainer,
} from "./engine/contract.ts";

/** `sparse` computes only the outputs of ReLU perceptrons (engine/sparseBackend.ts). */
export type BackendName = "onnx" | "sparse";

export interface TrainerOptions {
	readonly model: Model;
	/** Default `onnx`. */
	readonly backend?: BackendName;
	/** CPU threads per graph in the onnx backend. Clipped and embedding gradients always use one. Default 1. */
	readonly threads?: number;
}

/**
 * A trainer of `model`.
 * @throws AlthingError `learning.invalid_model`, `learning.backend_unavailable`.
 */
export async function createTrainer(options: TrainerOptions): Promise<EngineTrainer> {
	const model = parseModel(options.model);
	if (model.tensors !== undefined) return elsewhere(parameterCount(model));
	return new BatchedTrainer(model, await createBackend(model, options));
}

/** Returns a stub for a network that an external trainer computes. It only knows the parameter count. */
function elsewhere(count: number): EngineTrainer {
	const refuse = async (): Promise<never> => {
		throw new AlthingError(
			"learning.computed_elsewhere",
			"This network is computed by the organizations' own trainers, not by the node: load its weights there (`althing model export --format safetensors`).",
		);
	};
	return {
		parameterCount: count,
		backend: "own trainer",
		clippedGradientSum: refuse,
		gradientSum: refuse,
		evaluate: refuse,
		scoreRows: refuse,
		predict: refuse,
		logits: refuse,
		dispose: async () => {},
	};
}

/** Loads ONNX Runtime on demand, so that it neither slows startup nor stops a node that does not need it. */
async function createBackend(model: Model, { backend = "onnx", threads }: TrainerOptions): Promise<Backend> {
	if (backend === "sparse") return createSparseBackend(model);
	try {
		return (await uninterrupted(() => import("./engine/onnxBackend.ts"))).createOnnxBackend(model, threads);
	} catch (cause) {
		if (cause instanceof AlthingError) throw cause;
		throw new AlthingError(
			"learning.backend_unavailable",
			`ONNX Runtime does not load on this machine (${cause instanceof Error ? cause.message : cause}). Install Althing again, for this platform.`,
			{ backend },
			{ cause },
		);
	}
}

/**
 * Computes a tiny model's gradient, and returns the name of the runtime.
 * @throws AlthingError `learning.backend_unavailable`
 */
export async function checkBackend(): Promise<string> {
	const trainer = await createTrainer({ model: linearRegression(1) });
	const batch = { features: Float32Array.of(1), labels: Float32Array.of(1), rows: 1 };
	await trainer.clippedGradientSum(new Float32Array(2), batch, { mode: "flat", norm: 1 });
	await trainer.dispose();
	return trainer.backend;
}
