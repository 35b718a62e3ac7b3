/** Samples the node's load while the page is open. Use Prometheus for longer histories. */
import type { ResultOf } from "../../rpc/types.ts";

const KEPT_SAMPLES = 300;
/** Over less, the processor's use is mostly that of answering. */
const MIN_STEP_MS = 500;

export interface LoadSample {
	readonly atMs: number;
	readonly cpuSeconds: number;
	/** In use since the sample before. */
	readonly cores: number | undefined;
	readonly runningTasks: number;
	readonly waitingTasks: number;
}

/** Begins anew when the node has restarted or its clock was set back. */
export function withSample(
	samples: readonly LoadSample[],
	{ clock, workers, process: { cpuSeconds } }: Omit<ResultOf<"node.resources">, "disk">,
): readonly LoadSample[] {
	const sample = { ...workers, atMs: Date.parse(clock.now), cpuSeconds, cores: undefined };
	const last = samples.at(-1);
	if (last === undefined || cpuSeconds < last.cpuSeconds || sample.atMs < last.atMs) return [sample];
	const stepMs = sample.atMs - last.atMs;
	if (stepMs < MIN_STEP_MS) return samples;
	const cores = (1000 * (cpuSeconds - last.cpuSeconds)) / stepMs;
	return [...samples, { ...sample, cores }].slice(-KEPT_SAMPLES);
}
