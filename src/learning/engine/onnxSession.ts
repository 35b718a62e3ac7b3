/** Creates ONNX Runtime sessions with the settings that the clipping bounds assume. */
import { InferenceSession } from "onnxruntime-node";
import { disableTelemetry } from "./telemetry.ts";
import { uninterrupted } from "./uninterrupted.ts";

/** A compiled graph. */
export interface Session {
	run(feeds: InferenceSession.FeedsType): Promise<InferenceSession.ReturnType>;
	release(): Promise<void>;
}

/** Compiles an ONNX file. @param threads CPU threads within the graph */
export async function createSession(file: Uint8Array, threads: number): Promise<Session> {
	disableTelemetry();
	const options: InferenceSession.SessionOptions = {
		intraOpNumThreads: threads,
		interOpNumThreads: 1,
		executionMode: "sequential",
		// Its rewrites turn fast transposes of matrices into slow ones of four axes, and double the time to
		// compile. Without them the arithmetic is also exactly that which the bounds of clipping assume.
		graphOptimizationLevel: "disabled",
		// A plan of the whole memory in advance takes a third more than reusing blocks, and saves no time.
		enableMemPattern: false,
		logSeverityLevel: 3,
	};
	const session = await uninterrupted(() => InferenceSession.create(file, options));
	return {
		run: (feeds) => uninterrupted(() => session.run(feeds)),
		release: () => uninterrupted(() => session.release()),
	};
}
