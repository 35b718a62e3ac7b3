/**
 * Prometheus metrics for rounds, jobs and the process. monitoring/stateMetrics.ts and libp2p add theirs to
 * the same registry.
 */

import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from "prom-client";
import type { NodeStatus } from "../api/operations/node.ts";

type JobUse = NodeStatus["work"][number];

export interface NodeMetrics {
	readonly rounds: Counter<"outcome">;
	readonly roundSeconds: Histogram;
	readonly roundBytes: Counter<"direction">;
	readonly retries: Counter;
	readonly faults: Counter<"code">;
	readonly charterVersion: Gauge;
}

/** Registers the metrics. Call it once per registry. */
export function declareMetrics(registry: Registry): NodeMetrics {
	const registers = [registry];
	const metrics: NodeMetrics = {
		rounds: new Counter({
			name: "althing_rounds_total",
			help: "Certified training rounds, by outcome.",
			labelNames: ["outcome"],
			registers,
		}),
		roundSeconds: new Histogram({
			name: "althing_round_duration_seconds",
			help: "Time from the start of a round to its certificate.",
			buckets: [0.25, 0.5, 1, 2, 5, 10, 30, 60, 300],
			registers,
		}),
		roundBytes: new Counter({
			name: "althing_round_bytes_total",
			help: "Bytes of training messages and payloads.",
			labelNames: ["direction"],
			registers,
		}),
		retries: new Counter({
			name: "althing_round_retries_total",
			help: "Round attempts that ended without an aggregate on this node.",
			registers,
		}),
		faults: new Counter({
			name: "althing_peer_faults_total",
			help: "Protocol violations by peers, by code.",
			labelNames: ["code"],
			registers,
		}),
		charterVersion: new Gauge({
			name: "althing_charter_version",
			help: "The current charter version.",
			registers,
		}),
	};
	// Start each series at 0, because Prometheus does not count a first sample as an increase.
	for (const outcome of ["released", "void"]) metrics.rounds.inc({ outcome }, 0);
	for (const direction of ["sent", "received"]) metrics.roundBytes.inc({ direction }, 0);
	return metrics;
}

/** The jobs' resource use at the time of a scrape. */
export interface JobLoad {
	readonly uses: readonly JobUse[];
	readonly queued: readonly string[];
}

/**
 * A registry that adds prom-client's default process metrics on the first scrape. Sampling the event-loop
 * delay wakes the process 100 times a second, which a node that is never scraped should not pay for.
 */
export class NodeRegistry extends Registry {
	#isScraped = false;

	override metrics(): Promise<string> {
		if (!this.#isScraped) collectDefaultMetrics({ register: this });
		this.#isScraped = true;
		return super.metrics();
	}
}

/** Registers gauges that read the jobs' load on each scrape. A job's series disappear when it ends. */
export function declareLoad(registry: Registry, load: () => JobLoad): void {
	const registers = [registry];
	const perJob = (name: string, help: string, value: (use: JobUse) => number) =>
		new Gauge({
			name,
			help,
			labelNames: ["job"],
			registers,
			collect() {
				this.reset();
				for (const use of load().uses) this.set({ job: use.job }, value(use));
			},
		});
	perJob(
		"althing_job_tasks_outstanding",
		"Tasks of a running job that worker threads have not finished.",
		({ outstanding }) => outstanding,
	);
	perJob(
		"althing_job_thread_seconds",
		"Seconds of worker thread time used by a running job.",
		({ threadSeconds }) => threadSeconds,
	);
	perJob(
		"althing_job_longest_wait_seconds",
		"The longest time that a running job's task waited for a worker thread.",
		({ longestWaitSeconds }) => longestWaitSeconds,
	);
	new Gauge({
		name: "althing_jobs_queued",
		help: "Jobs that are queued until a slot is free on this node.",
		registers,
		collect() {
			this.set(load().queued.length);
		},
	});
}
