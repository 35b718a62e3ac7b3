/** Runs many concurrent jobs on real daemons, with small models on the digits dataset. */
import { readFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { AlthingError } from "../../crypto/error.ts";
import { JOB_ROUND_EVENT } from "../../node/api/eventTypes.ts";
import type { Daemon } from "../../testnet/daemon.ts";
import { EventFeed } from "../../testnet/eventFeed.ts";
import { type Bench, median, quantile, type Table } from "../bench.ts";
import { withDaemons } from "./builtDaemons.ts";
import { DATA, fleetJob, startFleet } from "./fleetOfJobs.ts";

interface Options {
	readonly [name: string]: readonly number[] | string;
	readonly jobs: readonly number[];
	readonly rounds: readonly number[];
	readonly nodes: readonly number[];
	readonly running: readonly number[];
	readonly heavy: readonly number[];
	readonly order: string;
	readonly minutes: readonly number[];
}

const SAMPLE_MS = 2000;
const LOOK_MS = 10;
const SHARES = [0.1, 0.25, 0.5, 0.75, 0.9, 1];

export const jobs: Bench<Options> = {
	name: "jobs",
	summary: "fairness, waiting time, memory and CPU with many concurrent jobs",
	options: {
		jobs: { description: "number of jobs submitted together", default: [100] },
		rounds: { description: "rounds of each job", default: [5] },
		nodes: { description: "daemons, 3 to 20", default: [3] },
		running: {
			description: "jobs that train at the same time at a node; the others are queued",
			default: [100],
		},
		heavy: {
			description: "jobs among them that train a perceptron of 64-512-512-10 instead of a softmax regression",
			default: [0],
		},
		order: {
			description: "together, or serial: each job is submitted when the one before has completed",
			default: "together",
		},
		minutes: { description: "timeout in minutes", default: [15] },
	},
	libraries: ["libp2p", "onnxruntime-node", "level"],
	notes: [
		"Real daemons run over libp2p on this machine, with one worker thread each. Every job uses distributed differential privacy and secure aggregation, and is charged to one account per node.",
		"Progress is the certified rounds of each job at the first node at a share of the whole time; Jain's index is (sum x)^2 / (n sum x^2), 1 when all jobs have had as many rounds.",
		"CPU, memory and event-loop delay are those of the daemons' own metrics, all threads, from the first submission to the last completion; memory per job is the growth from before the submission to the peak, divided by the jobs. Waits are of tasks for the worker thread.",
	],
	async run({ jobs: counts, rounds, nodes, running, heavy, order, minutes }) {
		if (order !== "together" && order !== "serial")
			throw new AlthingError("bench.bad_option", `--order is together or serial, not ${order}.`);
		const totals: Row[] = [];
		const progress: Row[] = [];
		const retries: Row[] = [];
		for (const count of counts) {
			for (const limit of running) {
				for (const large of heavy) {
					const figures = await measure({
						jobs: count,
						rounds: rounds[0] ?? 5,
						nodes: nodes[0] ?? 3,
						running: limit,
						heavy: large,
						isSerial: order === "serial",
						timeoutMs: (minutes[0] ?? 15) * 60_000,
					});
					totals.push(figures.total);
					progress.push(...figures.progress);
					retries.push(...figures.retries);
				}
			}
		}
		return [
			{ title: "jobs", rows: totals },
			{ title: "rounds per job over time", rows: progress },
			{ title: "attempts that ended without a sum", rows: retries },
		];
	},
};

type Row = Table["rows"][number];

interface Setting {
	readonly jobs: number;
	readonly rounds: number;
	readonly nodes: number;
	readonly running: number;
	readonly heavy: number;
	readonly isSerial: boolean;
	readonly timeoutMs: number;
}

interface Figures {
	readonly total: Row;
	readonly progress: readonly Row[];
	readonly retries: readonly Row[];
}

/** A certified round at the first node. */
interface Certified {
	readonly atMs: number;
	readonly job: string;
}

function measure(setting: Setting): Promise<Figures> {
	return withDaemons("jobs", DATA, setting.nodes, async (daemons, stopping) => {
		await startFleet(daemons, setting, stopping);
		return await train(daemons, setting, stopping);
	});
}

async function train(daemons: readonly Daemon[], setting: Setting, signal: AbortSignal): Promise<Figures> {
	const [first] = daemons as [Daemon];
	const feeding = new AbortController();
	const feed = new EventFeed(daemons, AbortSignal.any([signal, feeding.signal]));
	const certified: Certified[] = [];
	const completions = new Map<string, number>();
	const retries = new Map<string, number>();
	let failed = 0;
	feed.listen((daemon, { type, job, data }) => {
		if (job === undefined) return;
		if (type === "job.retry") {
			const reason = String(data.reason);
			retries.set(reason, (retries.get(reason) ?? 0) + 1);
		}
		if (type === JOB_ROUND_EVENT && daemon === first) certified.push({ atMs: performance.now(), job });
		if (type === "job.state" && data.state === "completed")
			completions.set(job, (completions.get(job) ?? 0) + 1);
		if (type === "job.state" && (data.state === "failed" || data.state === "rejected")) failed += 1;
	});
	const before = await Promise.all(daemons.map(metricsOf));
	const samples: Metrics[][] = [before];
	const startedMs = performance.now();
	const isOpen = (id: string) =>
		completions.get(id) !== daemons.length &&
		failed === 0 &&
		performance.now() - startedMs < setting.timeoutMs;
	const ids = await submit(daemons, setting, async (id) => {
		while (setting.isSerial && isOpen(id)) await sleep(LOOK_MS, undefined, { signal });
	});
	const submittedMs = performance.now();
	const done = () => ids.filter((id) => completions.get(id) === daemons.length).length;
	while (ids.some(isOpen)) {
		await sleep(SAMPLE_MS, undefined, { signal });
		samples.push(await Promise.all(daemons.map(metricsOf)));
	}
	const endedMs = performance.now();
	const after = await Promise.all(daemons.map(metricsOf));
	samples.push(after);
	feeding.abort();
	const seconds = (endedMs - startedMs) / 1000;
	const waits = samples.flat().flatMap(({ longestWaits }) => longestWaits);
	const peak = daemons.map((_, node) => Math.max(...samples.map((sample) => sample[node]!.residentMiB)));
	const cpu = after.map((metrics, node) => metrics.cpuSeconds - before[node]!.cpuSeconds);
	const growth = peak.map((value, node) => value - before[node]!.residentMiB);
	return {
		total: {
			jobs: setting.jobs,
			heavy: setting.heavy,
			runningLimit: setting.running,
			mostAtOnce: mostAtOnce(certified),
			completed: done(),
			failed,
			retries: [...retries.values()].reduce((sum, count) => sum + count, 0),
			seconds,
			submitSeconds: (submittedMs - startedMs) / 1000,
			roundsPerSecond: certified.length / seconds,
			cpuSecondsPerNode: median(cpu),
			cpuSecondsPerJob: median(cpu) / setting.jobs,
			rssBeforeMiB: median(before.map(({ residentMiB }) => residentMiB)),
			rssPeakMiB: Math.max(...peak),
			rssEndMiB: Math.max(...after.map(({ residentMiB }) => residentMiB)),
			rssPerJobMiB: median(growth) / setting.jobs,
			eventLoopP99Ms: Math.max(...samples.flat().map(({ loopP99Ms }) => loopP99Ms)),
			mostQueued: Math.max(...samples.flat().map(({ queued }) => queued)),
			mostOutstanding: Math.max(...samples.flat().map(({ outstanding }) => outstanding)),
			medianLongestWaitSeconds: median(waits),
			longestWaitSeconds: Math.max(0, ...waits),
		},
		retries: [...retries].map(([reason, times]) => ({
			jobs: setting.jobs,
			heavy: setting.heavy,
			runningLimit: setting.running,
			times,
			reason,
		})),
		progress: SHARES.map((share) => {
			const until = startedMs + share * (endedMs - startedMs);
			const counts = new Map(ids.map((id) => [id, 0]));
			for (const { atMs, job } of certified) if (atMs <= until) counts.set(job, (counts.get(job) ?? 0) + 1);
			const rounds = [...counts.values()];
			return {
				jobs: setting.jobs,
				heavy: setting.heavy,
				runningLimit: setting.running,
				shareOfTime: share,
				least: Math.min(...rounds),
				lowerQuartile: quantile(rounds, 0.25),
				median: median(rounds),
				most: Math.max(...rounds),
				jainIndex: jainIndex(rounds),
			};
		}),
	};
}

/** Returns the largest number of jobs that were between their first and their last round at one time. */
function mostAtOnce(certified: readonly Certified[]): number {
	const byJob = [...Map.groupBy(certified, ({ job }) => job).values()];
	const spans = byJob.map((rounds) => ({ firstMs: rounds[0]!.atMs, lastMs: rounds.at(-1)!.atMs }));
	const runningAt = (ms: number) =>
		spans.filter(({ firstMs, lastMs }) => firstMs <= ms && ms <= lastMs).length;
	return Math.max(0, ...spans.map(({ firstMs }) => runningAt(firstMs)));
}

/**
 * Submits each node's jobs one at a time, as a person or a script would.
 * @returns the job ids
 */
async function submit(
	daemons: readonly Daemon[],
	setting: Setting,
	afterEach: (id: string) => Promise<void>,
): Promise<string[]> {
	const lanes = setting.isSerial ? 1 : daemons.length;
	const ids: string[] = [];
	await Promise.all(
		Array.from({ length: lanes }, async (_, lane) => {
			for (let number = lane; number < setting.jobs; number += lanes) {
				const { client } = daemons[number % daemons.length] as Daemon;
				const { id } = await client.call("job.submit", { spec: { ...fleetJob(setting, number) } });
				ids.push(id);
				await afterEach(id);
			}
		}),
	);
	return ids;
}

/**
 * Jain's fairness index (Jain, Chiu and Hawe, DEC-TR-301, 1984). It ranges from 1/n, when one has everything,
 * to 1, when all are equal.
 */
export function jainIndex(values: readonly number[]): number {
	const sum = values.reduce((total, value) => total + value, 0);
	const squares = values.reduce((total, value) => total + value * value, 0);
	return squares === 0 ? 1 : sum ** 2 / (values.length * squares);
}

interface Metrics {
	readonly cpuSeconds: number;
	readonly residentMiB: number;
	readonly loopP99Ms: number;
	readonly queued: number;
	readonly outstanding: number;
	/** The longest wait of each running job, in seconds. */
	readonly longestWaits: readonly number[];
}

/** Values read from a daemon's /metrics endpoint. */
async function metricsOf(daemon: Daemon): Promise<Metrics> {
	const response = await fetch(`http://127.0.0.1:${await healthPort(daemon)}/metrics`);
	const text = await response.text();
	const values = (name: string) =>
		text
			.split("\n")
			.filter((line) => line.startsWith(`${name} `) || line.startsWith(`${name}{`))
			.map((line) => Number(line.slice(line.lastIndexOf(" ") + 1)));
	const value = (name: string) => values(name)[0] ?? 0;
	return {
		cpuSeconds: value("process_cpu_seconds_total"),
		residentMiB: value("process_resident_memory_bytes") / 2 ** 20,
		loopP99Ms: value("nodejs_eventloop_lag_p99_seconds") * 1000,
		queued: value("althing_jobs_queued"),
		outstanding: values("althing_job_tasks_outstanding").reduce((sum, one) => sum + one, 0),
		longestWaits: values("althing_job_longest_wait_seconds"),
	};
}

async function healthPort(daemon: Daemon): Promise<number> {
	const log = await readFile(daemon.logFile, "utf8");
	const line = log.split("\n").find((text) => text.includes("health endpoints"));
	if (line === undefined)
		throw new AlthingError("bench.no_health", `${daemon.name} has not said where its metrics are.`);
	return (JSON.parse(line) as { port: number }).port;
}
