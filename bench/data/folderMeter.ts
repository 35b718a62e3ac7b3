/** Runs one pass of the `folders` benchmark, and measures all its processes from outside. */
import { fork } from "node:child_process";
import { on, once } from "node:events";
import { processFile, withDescendants } from "../../testnet/ray/isolation.ts";
import type { LocalRay } from "../../testnet/ray/localRay.ts";
import type { FolderOrder, PassMessage } from "./folderPass.ts";

const SAMPLE_MS = 500;
const TICKS_PER_SECOND = 100;

export interface FolderFigures {
	readonly seconds: number;
	readonly cpuSeconds: number;
	/** Before the pass: loading the code, connecting, and starting the map processes. */
	readonly startCpuSeconds: number;
	readonly nodePeakMiB: number;
	/** Of the largest map process, or 0 without Ray. */
	readonly workerPeakMiB: number;
	readonly result: string;
}

/** @param victim the worker that is killed in mid-pass */
export async function measured(order: FolderOrder, ray?: LocalRay, victim?: number): Promise<FolderFigures> {
	const child = fork(new URL("./folderPass.ts", import.meta.url), [JSON.stringify(order)]);
	const exited = once(child, "exit");
	/** The last reading of each process, so that those which end still count. */
	const ticks = new Map<number, number>();
	let workerPeakMiB = 0;
	const sampleCpuSeconds = () => {
		for (const pid of withDescendants([child.pid!, ...(ray?.roots ?? [])])) {
			const [user, system] = processFile(pid, "stat").split(") ").at(-1)!.split(" ").slice(11, 13);
			if (system !== undefined) ticks.set(pid, Number(user) + Number(system));
			if (processFile(pid, "cmdline").includes("map-worker"))
				workerPeakMiB = Math.max(workerPeakMiB, peakMiB(pid));
		}
		return [...ticks.values()].reduce((sum, one) => sum + one, 0) / TICKS_PER_SECOND;
	};
	const before = sampleCpuSeconds();
	const timer = ray && setInterval(sampleCpuSeconds, SAMPLE_MS);
	let [startMs, atStart, isKilled] = [0, 0, false];
	try {
		for await (const [message] of on(child, "message", { close: ["exit"] }) as AsyncIterable<[PassMessage]>) {
			const now = sampleCpuSeconds();
			if (message === "started") [startMs, atStart, workerPeakMiB] = [performance.now(), now, 0];
			else if (message === "midway") {
				if (victim !== undefined) ray?.kill(victim);
				isKilled = true;
			} else if (victim !== undefined && !isKilled)
				throw new Error("The pass was too short to kill a worker.");
			else
				return {
					seconds: (performance.now() - startMs) / 1000,
					cpuSeconds: now - atStart,
					startCpuSeconds: atStart - before,
					nodePeakMiB: peakMiB(child.pid!),
					workerPeakMiB,
					result: message.result,
				};
		}
		throw new Error(`The ${order.pass} pass failed.`);
	} finally {
		clearInterval(timer);
		child.kill();
		await exited;
	}
}

function peakMiB(pid: number): number {
	return Number(/VmHWM:\s*(\d+)/.exec(processFile(pid, "status"))?.[1] ?? 0) / 1024;
}
