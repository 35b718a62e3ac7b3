/** Creates trainers, which compute the gradients, evaluation and predictions of one model. */
import { AlthingError } from "../../crypto/error.ts";
import { uninterrupted } from "../uninterrupted.ts";
import { BatchedTrainer } from "./engine/batchedTrainer.ts";
import type { EngineTrainer } from "./engine/contract.ts";
import type { Backend } from "./engine/operations.ts";
import { createSparseBackend } from "./engine/sparseBackend.ts";
import { type Model, parameterCount, parseModel } from "./model.ts";

export type { Batch } from "./batch.ts";
export type {
	ClippedGradientSum,
	EngineTrainer,
	Evaluation,
	GradientSum,
	Trainer,
} from "./engine/contract.ts";

export type BackendName = "onnx" | "tfjs";
/** `sparse` is no setting, because it computes only the outputs of ReLU perceptrons (engine/sparseBackend.ts). */
export type EngineName = BackendName | "sparse";

export interface TrainerOptions {
	readonly model: Model;
	/** Default `onnx`. */
	readonly backend?: EngineName;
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

/** Loads a runtime on demand, so that an unused one neither slows startup nor stops the node. */
async function createBackend(model: Model, { backend = "onnx", threads }: TrainerOptions): Promise<Backend> {
	if (backend === "sparse") return createSparseBackend(model);
	try {
		if (backend === "tfjs") return await (await import("./engine/tfjsBackend.ts")).createTfjsBackend(model);
		return (await uninterrupted(() => import("./engine/onnxBackend.ts"))).createOnnxBackend(model, threads);
	} catch (cause) {
		if (cause instanceof AlthingError) throw cause;
		throw new AlthingError(
			"learning.backend_unavailable",
			`The ${backend} backend does not load on this machine (${cause instanceof Error ? cause.message : cause}): choose the other one, or install its package for this platform.`,
			{ backend },
			{ cause },
		);
	}
}

export interface BackendDescription {
	readonly backend: BackendName;
	readonly runtime: string;
	readonly available: boolean;
	/** Names the missing dependency or feature, if any. */
	readonly note?: string;
}

/** Reports which backends work on this machine, by computing a tiny model's gradient on each. */
export async function describeBackends(): Promise<BackendDescription[]> {
	const model: Model = {
		inputs: 1,
		layers: [{ kind: "dense", units: 1, useBias: true }],
		task: "regression",
	};
	const describe = async (backend: BackendName): Promise<BackendDescription> => {
		try {
			const trainer = await createTrainer({ model, backend });
			const batch = { features: Float32Array.of(1), labels: Float32Array.of(1), rows: 1 };
			await trainer.clippedGradientSum(new Float32Array(2), batch, { mode: "flat", norm: 1 });
			await trainer.dispose();
			const missing = backend === "tfjs" ? await missingNativeTfjs() : undefined;
			const note = missing === undefined ? {} : { note: describeMissingTfjs(missing) };
			return { backend, runtime: trainer.backend, available: true, ...note };
		} catch (error) {
			const note = error instanceof Error ? error.message : String(error);
			return { backend, runtime: "none", available: false, note };
		}
	};
	return [await describe("onnx"), await describe("tfjs")];
}

function describeMissingTfjs(reason: string): string {
	const isAbsent = reason.startsWith("Cannot find module '@tensorflow/tfjs-node'");
	return `the optional accelerator @tensorflow/tfjs-node ${isAbsent ? "is not installed" : `is not in use: ${reason}`}`;
}

async function missingNativeTfjs(): Promise<string | undefined> {
	const { loadTfjs } = await import("./engine/tfjsBackend.ts");
	return (await loadTfjs()).nativeUnavailable;
}
