/** Creates ONNX Runtime sessions with the settings that the clipping bounds assume. */
import { InferenceSession } from "onnxruntime-node";
import { uninterrupted } from "../../uninterrupted.ts";
import { disableTelemetry } from "./telemetry.ts";

/** A compiled graph. */
export interface Session {
	run(feeds: InferenceSession.FeedsType): Promise<InferenceSession.ReturnType>;
	release(): Promise<void>;
}

/**
 * Compiles an ONNX file.
 * @param threads CPU threads within the graph
 * @param keepsMemory whether the graph keeps a step's memory for the next one
 */
export async function createSession(file: Uint8Array, threads: number, keepsMemory = true): Promise<Session> {
	disableTelemetry();
	const options: InferenceSession.SessionOptions = {
		intraOpNumThreads: threads,
		interOpNumThreads: 1,
		executionMode: "sequential",
		// Graph optimization turns fast matrix transposes into slow four-axis ones and doubles compile time.
		// Disabling it also keeps the arithmetic exactly as the clipping bounds assume.
		graphOptimizationLevel: "disabled",
		// Planning all memory in advance uses a third more than reusing blocks, and is no faster.
		enableMemPattern: false,
		enableCpuMemArena: keepsMemory,
		logSeverityLevel: 3,
	};
	const session = await uninterrupted(() => InferenceSession.create(file, options));
	return {
		run: (feeds) => uninterrupted(() => session.run(feeds)),
		release: () => uninterrupted(() => session.release()),
	};
}
