/** Samples the node's load while the page is open. Use Prometheus for longer histories. */
import type { ResultOf } from "../../rpc/types.ts";

const KEPT_SAMPLES = 300;
/** Over a shorter interval, CPU use mostly reflects answering the request. */
const MIN_STEP_MS = 500;

export interface LoadSample {
	readonly atMs: number;
	readonly cpuSeconds: number;
	/** The cores in use since the previous sample. */
	readonly cores: number | undefined;
	readonly runningTasks: number;
	readonly waitingTasks: number;
}

/** Appends a sample. Starts over if the node restarted or its clock was set back. */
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
