/** Compares a participant's work on its records with the same work at an earlier commit. */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { checkOut, ROOT } from "#scripts/releases/earlierBuild.ts";
import { type Bench, median } from "../../bench.ts";
import type { Step } from "./timer.ts";
import { ROWS, WORKLOAD_NAMES } from "./workloads.ts";

const FOLDER = relative(ROOT, import.meta.dirname);

export const kernel: Bench<{ against: string; only: string; runs: readonly number[] }> = {
	name: "kernel",
	summary: "CPU time of private training, queries and studies at one participant, beside an earlier commit",
	options: {
		against: {
			description: "the commit; by default one whose techniques sample and clip",
			default: "679337535",
		},
		only: { description: "a part of the names of the workloads to run", default: "" },
		runs: { description: "runs of each workload, after one to warm up", default: [5] },
	},
	libraries: ["onnxruntime-node"],
	notes: [
		`${ROWS} made-up rows of 8 numbers, or persons with 4 of those rows each. Queries and evaluations read a Parquet file.`,
		"Each commit has its own process, and they take turns after every round or pass.",
		"It counts the work on the records, and leaves out planning, the ledger and secure aggregation.",
	],
	async run({ against, only, runs: [runs] }) {
		const folder = mkdtempSync(join(tmpdir(), "althing-kernel-"));
		try {
			const earlier = join(folder, "earlier");
			checkOut(against, earlier);
			// There, the workloads import the earlier code.
			cpSync(import.meta.dirname, join(earlier, FOLDER), { recursive: true });

			const rows = [];
			for (const workload of WORKLOAD_NAMES.filter((name) => name.includes(only)))
				rows.push({ workload, ...(await compare([earlier, ROOT], [workload, folder], runs!)) });
			return [{ title: `Median CPU time, and its ratio to ${against}`, rows }];
		} finally {
			rmSync(folder, { recursive: true });
		}
	},
};

async function compare(checkouts: readonly string[], args: readonly string[], runs: number) {
	const timers = checkouts.map((checkout) => fork(join(checkout, FOLDER, "timer.ts"), args));
	try {
		await Promise.all(timers.map(nextMessage));
		await timeRun(timers);

		const pairs = [];
		for (let run = 0; run < runs; run++) pairs.push(await timeRun(timers));
		const ratios = pairs.map(([earlierMs, nowMs]) => nowMs / earlierMs);
		return {
			"earlier ms": median(pairs.map(([ms]) => ms)),
			"now ms": median(pairs.map(([, ms]) => ms)),
			ratio: median(ratios),
			lowest: Math.min(...ratios),
			highest: Math.max(...ratios),
		};
	} finally {
		for (const timer of timers) timer.kill();
	}
}

/** Returns the CPU milliseconds of one run in each of the two processes. */
async function timeRun(timers: readonly ChildProcess[]): Promise<[number, number]> {
	const totalsMs: [number, number] = [0, 0];
	const running = new Set(timers.keys());
	while (running.size > 0)
		for (const index of running) {
			timers[index]!.send("step");
			const step = await nextMessage(timers[index]!);
			if (step.done) running.delete(index);
			else totalsMs[index]! += step.value;
		}
	return totalsMs;
}

async function nextMessage(timer: ChildProcess): Promise<Step> {
	const ended = new AbortController();
	const abort = () => ended.abort("A workload failed; its error is above.");
	timer.once("exit", abort);
	const [step] = await once(timer, "message", { signal: ended.signal });
	timer.off("exit", abort);
	return step;
}
