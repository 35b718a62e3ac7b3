/** Summarizes the CPU profiles that Node.js writes for each of its threads under `--cpu-prof`. */
import { readdir, readFile } from "node:fs/promises";
import type { Profiler } from "node:inspector";
import { join } from "node:path";
import type { Cell } from "./bench.ts";

/** Idle threads are sampled too, so the default of 1 ms would distort a daemon that has many threads. */
const INTERVAL_US = 5000;

/** A span of the monotonic clock, which all processes of a machine share. */
export interface Span {
	readonly fromUs: number;
	readonly toUs: number;
}

export function readClockUs(): number {
	return Number(process.hrtime.bigint() / 1000n);
}

/** Returns the environment variables with which a Node.js process writes its profiles to `folder` when it exits. */
export function requestProfiles(folder: string): Record<string, string> {
	return {
		NODE_OPTIONS: `--cpu-prof --cpu-prof-interval=${INTERVAL_US} --cpu-prof-dir=${JSON.stringify(folder)}`,
	};
}

/**
 * Returns the functions with the most samples of their own, over all profiles in `folder`. Idle threads are left out, but
 * a thread that is blocked inside a function counts for that function.
 * @param span only samples within it count
 */
export async function listTopFunctions(
	folder: string,
	count: number,
	span: Span = { fromUs: 0, toUs: Number.POSITIVE_INFINITY },
): Promise<Record<string, Cell>[]> {
	const samples = new Map<string, number>();
	for (const file of await readdir(folder)) {
		const profile: Profiler.Profile = JSON.parse(await readFile(join(folder, file), "utf8"));
		for (const name of listSampledFunctions(profile, span)) samples.set(name, (samples.get(name) ?? 0) + 1);
	}
	samples.delete("(idle)");

	const total = [...samples.values()].reduce((sum, own) => sum + own, 0);
	return [...samples]
		.sort(([, one], [, other]) => other - one)
		.slice(0, count)
		.map(([name, own]) => ({ Function: name, Samples: own, "Share (%)": (100 * own) / total }));
}

function* listSampledFunctions(profile: Profiler.Profile, { fromUs, toUs }: Span): Generator<string> {
	const names = new Map(profile.nodes.map(({ id, callFrame }) => [id, nameFunction(callFrame)]));
	let nowUs = profile.startTime;
	let sampledUs = Number.NEGATIVE_INFINITY;
	for (const [index, id] of (profile.samples ?? []).entries()) {
		nowUs += profile.timeDeltas![index]!;
		// V8 adds a sample at every deoptimization, which would count as a whole interval.
		if (nowUs - sampledUs < INTERVAL_US / 2) continue;
		sampledUs = nowUs;
		if (nowUs >= fromUs && nowUs <= toUs) yield names.get(id)!;
	}
}

function nameFunction({ functionName, url, lineNumber }: Profiler.ProfileNode["callFrame"]): string {
	const name = functionName || "(anonymous)";
	return url === "" ? name : `${name} (${url.split("/").at(-1)}:${lineNumber + 1})`;
}
