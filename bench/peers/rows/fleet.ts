/** Compares nodes that run many jobs, and idle nodes. */
import { setTimeout as sleep } from "node:timers/promises";
import { AlthingError } from "#crypto/error.ts";
import { cpuSecondsOf, innerPid, launchedIn, memoryOf, withDescendants } from "../../processes.ts";
import { CORES, roundLimit, SITES } from "../limits.ts";
import { ALTHING, type Figures } from "../runner.ts";
import type { Running } from "../sandbox.ts";
import type { Comparison } from "./comparison.ts";

/** As in bench/daemons/fleetOfJobs.ts. */
const FLEET_JOB = { widths: [64, 10], expectedBatch: 700 };

export const jobs: Comparison = {
	needs: [],
	async measure({ runner, machine, isShort }) {
		const setting = { nodes: 3, jobs: isShort ? 4 : 40, rounds: 3 };
		const row = async (how: string, atOnce: boolean) => {
			const work = `${setting.jobs} jobs ${how}`;
			const ours = await runner.measure(work, ALTHING, runner.node("jobs", { ...setting, atOnce }));
			const { cpuSeconds, seconds } = roundLimit(machine, setting.nodes, FLEET_JOB);
			const limit = setting.jobs * setting.rounds * (atOnce ? cpuSeconds / CORES : seconds);
			return { work, unit: "s", figure: "seconds", ours, peers: [], limit };
		};
		return [await row("in sequence", false), await row("in parallel", true)];
	},
};

export const idle: Comparison = {
	needs: ["flower", "flare"],
	async measure({ runner, machine, isShort }) {
		const setting = { sites: SITES, jobs: [] };
		const watch = (running: Running) => watchIdle(running, isShort ? 1 : 50, isShort ? 2 : 60);
		// Measure concurrently, since idle nodes do not compete for CPU.
		const [ours, ...peers] = await Promise.all([
			runner.measure("idle", ALTHING, runner.node("idle", setting), watch),
			runner.measure("idle", "Flower", runner.python("flower", "flower_deployment", setting), watch),
			runner.measure("idle", "FLARE", runner.python("flare", "flare_deployment", setting), watch),
		]);
		return [
			{ work: "Idle node, RSS", unit: "MB", figure: "rssMB", ours, peers, limit: machine.rssMB },
			{ work: "Idle node, PSS", unit: "MB", figure: "pssMB", ours, peers, limit: machine.pssMB },
			{ work: "Idle node, share of a core", unit: "%", figure: "percent", ours, peers, limit: 0 },
		];
	},
};

/** Returns means over the nodes that the launcher reports, each including the processes that it started. */
async function watchIdle({ pid, next }: Running, settleSeconds: number, seconds: number): Promise<Figures> {
	const named = (await next("idle")).pids as number[];
	await sleep(settleSeconds * 1000);
	const nodes = launchedIn(pid).filter((one) => named.includes(innerPid(one)));
	const before = cpuSecondsOf(withDescendants(nodes));
	await sleep(seconds * 1000);
	if (nodes.filter((node) => memoryOf([node]).rssMB > 0).length < SITES)
		throw new AlthingError("bench.program_ended", "a node ended");
	const processes = withDescendants(nodes);
	const { rssMB, pssMB } = memoryOf(processes);
	const percent = (100 * (cpuSecondsOf(processes) - before)) / seconds;
	return { rssMB: rssMB / SITES, pssMB: pssMB / SITES, percent: percent / SITES };
}
