/** Memory and round time over a long training job, on built daemons at default settings. */
import { AlthingError } from "../../crypto/error.ts";
import type { Bench, Table } from "../bench.ts";
import { cpuSecondsOf, memoryOf } from "../processes.ts";
import { amount, type Cells, describeRun, record } from "../results/results.ts";
import { withDaemons } from "./builtDaemons.ts";
import {
	addExampleData,
	type DefaultFleet,
	federate,
	peakMBOf,
	pidsOf,
	trainExample,
} from "./defaultFleet.ts";

type Options = {
	readonly nodes: readonly number[];
	readonly rounds: readonly number[];
	readonly every: readonly number[];
	readonly record: string;
};

type Row = Table["rows"][number];

const DATASET = "digits-8x8";
const MiB = 2 ** 20;

export const steady: Bench<Options> = {
	name: "steady",
	summary: "memory and round time over a long training job at default settings",
	options: {
		nodes: { description: "daemons, 3 to 20", default: [5] },
		rounds: { description: "rounds of the job", default: [2000] },
		every: { description: "rounds between two readings, at least 2", default: [100] },
		record: { description: "update the benchmarks page", default: "no", choices: ["no", "yes"] },
	},
	libraries: ["libp2p", "onnxruntime-node", "level"],
	notes: [
		"Requires Linux. Trains configs/jobs/digits-8x8.yaml, with differential privacy and secure aggregation. All daemons share this machine's cores.",
		"Times are means since the previous row, or since round 1. CPU is that of one daemon with all its threads.",
		"Memory is that of the daemon that uses the most. The resident set includes the code of Node.js, DuckDB and ONNX Runtime, which the proportional set divides among the processes that share it. The peak is the largest resident set since the daemon started. Heap and external memory are the main thread's, from /metrics, and include garbage.",
	],
	async run(options) {
		const [nodes, rounds, every] = [options.nodes[0]!, options.rounds[0]!, options.every[0]!];
		if (every < 2 || every > rounds)
			throw new AlthingError("bench.bad_option", "--every must be between 2 and --rounds.");
		// Without a handler, SIGTERM would skip the exit hook that kills the daemons.
		process.once("SIGTERM", () => process.exit(1));
		const run = describeRun();
		const rows = await withDaemons("steady", DATASET, nodes, (daemons, signal) =>
			measure({ daemons, signal }, rounds, every),
		);
		if (options.record === "yes")
			await record("steady", { run, setting: `${nodes} nodes`, rows: published(rows) });
		return [{ title: `${nodes} nodes`, rows }];
	},
};

/** Returns the memory of the first reading, of every fifth, and of the last. */
function published(rows: readonly Row[]): Cells[] {
	return rows
		.filter((_, index) => index === 0 || index % 5 === 4 || index === rows.length - 1)
		.map((row) => ({
			Round: Number(row.round).toLocaleString("en"),
			Resident: amount(Number(row.residentMiB), "MiB"),
			"Peak so far": amount(Number(row.peakMiB), "MiB"),
			"Main thread's heap, with garbage": amount(Number(row.heapMiB), "MiB"),
		}));
}

async function measure(fleet: DefaultFleet, rounds: number, every: number): Promise<Row[]> {
	const ports = await federate(fleet);
	await addExampleData(fleet, DATASET);
	const pids = pidsOf(fleet.daemons);
	const markOf = (round: number) => ({ round, seconds: performance.now() / 1000, cpu: cpuSecondsOf(pids) });
	const rows: Promise<Row>[] = [];
	let last = markOf(0);
	await trainExample(fleet, DATASET, rounds, (round) => {
		if (round === 1) last = markOf(round);
		if (round % every !== 0) return;
		const [from, to] = [last, markOf(round)];
		last = to;
		const memories = pids.map((pid) => memoryOf([pid]));
		const figures = {
			round,
			secondsPerRound: (to.seconds - from.seconds) / (round - from.round),
			cpuSecondsPerRound: (to.cpu - from.cpu) / (round - from.round) / pids.length,
			residentMiB: largestMiB(memories.map(({ rssMB }) => rssMB)),
			proportionalMiB: largestMiB(memories.map(({ pssMB }) => pssMB)),
			peakMiB: largestMiB(pids.map(peakMBOf)),
		};
		const row = heapOf(ports).then((heap) => ({ ...figures, ...heap }));
		// A failed reading is reported below, after the job.
		row.catch(() => undefined);
		rows.push(row);
	});
	return await Promise.all(rows);
}

const largestMiB = (megabytes: readonly number[]) => (Math.max(...megabytes) * 1e6) / MiB;

async function heapOf(ports: readonly number[]): Promise<Row> {
	const pages = await Promise.all(
		ports.map(async (port) => (await fetch(`http://127.0.0.1:${port}/metrics`)).text()),
	);
	const mostMiB = (metric: string) =>
		Math.max(...pages.map((page) => Number(new RegExp(`^\\w*${metric} (\\d+)$`, "m").exec(page)?.[1]))) / MiB;
	return {
		heapMiB: mostMiB("nodejs_heap_size_total_bytes"),
		heapUsedMiB: mostMiB("nodejs_heap_size_used_bytes"),
		externalMiB: mostMiB("nodejs_external_memory_bytes"),
	};
}
