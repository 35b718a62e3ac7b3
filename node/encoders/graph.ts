/** Runs an encoder's graph. Its batch is always one, because a quantized graph scales its values by the whole batch. */
import { availableParallelism } from "node:os";
import { InferenceSession, type Tensor } from "onnxruntime-node";
import { disableTelemetry } from "../../src/learning/engine/telemetry.ts";
import { uninterrupted } from "../../src/uninterrupted.ts";

/** More threads gain little on one record, and the node has other work. */
const MAX_THREADS = 4;

export interface Graph {
	readonly inputs: readonly string[];
	readonly outputs: readonly string[];
	run(
		feeds: Record<string, Tensor>,
		output: string,
	): Promise<{ values: Float32Array; shape: readonly number[] }>;
	close(): Promise<void>;
}

export async function openGraph(model: Uint8Array): Promise<Graph> {
	disableTelemetry();
	const options: InferenceSession.SessionOptions = {
		intraOpNumThreads: Math.min(MAX_THREADS, availableParallelism()),
		logSeverityLevel: 4,
		extra: { session: { intra_op: { allow_spinning: "0" } } },
	};
	const session = await uninterrupted(() => InferenceSession.create(model, options));
	return {
		inputs: session.inputNames,
		outputs: session.outputNames,
		async run(feeds, output) {
			const { data, dims } = (await uninterrupted(() => session.run(feeds, [output])))[output]!;
			if (!(data instanceof Float32Array)) throw new TypeError(`Its output ${output} is not float32.`);
			return { values: data, shape: dims };
		},
		close: () => uninterrupted(() => session.release()),
	};
}
