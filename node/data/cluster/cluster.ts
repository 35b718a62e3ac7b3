/**
 * Runs the tasks of passes on the organization's Ray cluster. Ray schedules and retries them. A pass that the cluster
 * cannot serve fails, and is never read on this machine instead.
 */

import { AlthingError } from "#crypto/error.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { passEnded } from "#src/data/cancellation.ts";
import { RESTART_THE_NODE } from "../../api/restartText.ts";
import { buildId } from "../../build.ts";
import type { RayConfig } from "../../config/ray.ts";
import { restoreError } from "../../workers/messages.ts";
import type { MapExecutor } from "../streaming/mapExecutor.ts";
import type { MapTask, StreamResult } from "../streaming/streamTasks.ts";
import { type ClusterWorker, type Driver, RayDriver } from "./driver.ts";
import { type Answer, faultError, type ProbedSet, type Request } from "./messages.ts";
import { KEY_BYTES, readClusterKey, Sealer } from "./sealing.ts";

/** After this long without a pass, the driver ends, and the workers' map processes with it. */
export const IDLE_MS = 300_000;
/**
 * How far a pass runs ahead of its oldest open task, for each CPU. This bounds the answers that wait in the node's memory
 * and lets passes take turns, while an autoscaler still sees demand.
 */
export const TASKS_PER_CPU = 8;
/** Assumed until the cluster reports a worker. */
const ASSUMED_CPUS = 4;

/** A connection, with the key of one pass. */
interface Channel {
	readonly driver: Driver;
	readonly sealer: Sealer;
	readonly passKey: Uint8Array;
}

export class Cluster implements MapExecutor {
	readonly config: RayConfig;
	/** Taken at the start, because an upgrade replaces the files under a running node. */
	readonly build = buildId();
	readonly #connect: () => Driver;
	#driver: Driver | undefined;
	#idle: NodeJS.Timeout | undefined;
	#users = 0;
	#cpus = 0;
	#isStopped = false;

	/** Connects at the first use. @param config with an absolute `keyFile` */
	constructor(config: RayConfig, connect: () => Driver = () => new RayDriver(config)) {
		this.config = config;
		this.#connect = connect;
	}

	get minTasks(): number {
		return TASKS_PER_CPU * Math.floor(this.#cpus || ASSUMED_CPUS);
	}

	/** @throws the error of the first failed task in their order, as local threads do; AlthingError `cluster.*` */
	map(
		tasks: readonly MapTask[],
		onAnswer: (index: number, result: StreamResult) => void,
		signal: AbortSignal,
	): Promise<void> {
		return this.#using(async (channel) => {
			const over = new AbortController();
			const started: Promise<void>[] = [];
			const start = async (index: number) => {
				const result = await ask(channel, { task: tasks[index]! }, AbortSignal.any([signal, over.signal]));
				onAnswer(index, result as StreamResult);
			};
			try {
				for (const oldest of tasks.keys()) {
					while (started.length < Math.min(tasks.length, oldest + this.minTasks)) {
						const answered = start(started.length);
						// Thrown in its turn.
						answered.catch(() => {});
						started.push(answered);
					}
					await started[oldest];
					await this.#workersOf(channel);
				}
			} finally {
				over.abort();
			}
		});
	}

	/** @throws AlthingError `cluster.*` */
	workers(): Promise<readonly ClusterWorker[]> {
		return this.#using((channel) => this.#workersOf(channel));
	}

	/**
	 * Checks that a worker has the node's key and build, and can reach these datasets.
	 * @param worker its id; by default Ray chooses
	 * @throws AlthingError `cluster.*`, `data.*`
	 */
	async probe(sets: readonly ProbedSet[], signal: AbortSignal, worker?: string): Promise<void> {
		const probe = sets.map(({ location, settings }) => ({ location, settings }));
		await this.#using((channel) => ask(channel, { probe }, signal, worker));
	}

	/** Ends all tasks, and resolves when the driver has exited. */
	async stop(): Promise<void> {
		this.#isStopped = true;
		clearTimeout(this.#idle);
		await this.#driver?.close();
	}

	async #workersOf({ driver }: Channel): Promise<readonly ClusterWorker[]> {
		const workers = await driver.workers();
		this.#cpus = workers.reduce((sum, { cpus }) => sum + cpus, 0);
		return workers;
	}

	async #using<T>(use: (channel: Channel) => Promise<T>): Promise<T> {
		const sealer = new Sealer(await readClusterKey(this.config.keyFile), this.build);
		if (this.#isStopped) throw passEnded("the dataset");
		if (this.#driver === undefined || this.#driver.hasEnded) this.#driver = this.#connect();
		clearTimeout(this.#idle);
		this.#users++;
		try {
			return await use({ driver: this.#driver, sealer, passKey: randomBytes(KEY_BYTES) });
		} finally {
			if (--this.#users === 0) this.#idle = setTimeout(() => void this.#driver?.close(), IDLE_MS).unref();
		}
	}
}

async function ask(
	{ driver, sealer, passKey }: Channel,
	request: Request,
	signal: AbortSignal,
	worker?: string,
): Promise<unknown> {
	const task = sealer.sealTask(passKey, request);
	const { host, fault, box } = await driver.run(task.box, signal, worker);
	if (fault !== undefined) throw faultError(fault, host);
	const opened = sealer.openAnswer(task.answerKey, box);
	if (opened === undefined)
		throw new AlthingError(
			"cluster.not_authentic",
			`An answer from Ray worker ${host} was changed, or belongs to another task, so the pass was discarded. Check who has access to the cluster.`,
		);
	if (opened.build !== sealer.build)
		throw new AlthingError(
			"cluster.other_build",
			`Ray worker ${host} has build ${opened.build} of Althing, and this node has ${sealer.build}. Install the same package on both, and ${RESTART_THE_NODE} if you upgraded it.`,
		);
	const answer = opened.payload as Answer;
	if ("result" in answer) return answer.result;
	const { code, message } = answer.error;
	const advice = code === "data.changed" ? " But first check that this worker sees the node's files." : "";
	throw restoreError({ ...answer.error, message: `On Ray worker ${host}: ${message}${advice}` });
}
