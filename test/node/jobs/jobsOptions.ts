/** What jobs take of the node around them where a test does not say otherwise, and the worker threads' part on this one. */
import { join } from "node:path";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import type { Budgets } from "#node/budget/budgets.ts";
import type { JobsOptions } from "#node/jobs/jobsOptions.ts";
import { performOnKeys } from "#node/jobs/tasks/keyTasks.ts";
import { LocalStates } from "#node/jobs/tasks/localStates.ts";
import type { WorkerTask } from "#node/jobs/tasks/trainingTasks.ts";
import type { Store } from "#node/store/index.ts";
import { runPiece } from "#protocols/aggregation/index.ts";
import type { Charter } from "#protocols/federation/index.ts";
import { compareProtocols, quickestProtocol } from "#src/catalog/protocolChoice.ts";
import { techniqueOf } from "#src/catalog/techniques.ts";
import { JobCache } from "#src/jobs/jobCache.ts";

export const FEDERATION = "ab".repeat(32);
const ignored = { inc() {}, set() {}, observe() {} };
export const log = { child: () => log, info() {}, warn() {}, debug() {}, error() {} } as never;
/** The `attachedJobs` of a node without trainers. */
export const NO_TRAINERS = {
	forget: async () => {},
	models: { named: async (job: unknown) => job, notices: () => [] },
	errors: { subscribe: () => () => {} },
	delayOf: () => ({}),
};

/** @param own what this node has, its folder among it, and whatever else is to differ */
export function jobsOptions({
	charter,
	directory,
	technique,
	...own
}: {
	readonly self: SigningKey;
	readonly store: Store;
	readonly budgets: Budgets;
	readonly charter: Charter;
	readonly directory: string;
	/** That its policy allows. */
	readonly technique: string;
} & Pick<JobsOptions, "network" | "datasets" | "onFatal"> &
	Partial<Omit<JobsOptions, "charter">>): JobsOptions {
	return {
		of: "federation",
		pool: { tell() {}, run: (task: WorkerTask) => onThisThread(task) } as never,
		siteStates: new LocalStates(own.store, own.self.peer),
		startingModels: {} as never,
		evaluatedModels: { withDerivation: async (spec: unknown) => spec } as never,
		policy: {
			maximumEpsilon: 10,
			maximumDelta: 1,
			techniques: [technique as "secure_mpc"],
			dataSets: "all",
			maximumParameters: 1000,
			maximumMemoryMiB: 256,
			exactResultsPerYear: 100,
			keysQueriedPerYear: 50_000,
			autoApproveJobs: true,
			exactDisclosures: "allow",
		},
		characteristics: {},
		// Nodes may take up two jobs in different orders, and each wait for the other's for minutes.
		limits: { running: 2, taskSeconds: 60, messageBytes: 2 ** 26 },
		timing: { heartbeatMs: 1000, suspicionMs: 10_000, stallMs: 60_000 },
		gatherMs: 1000,
		resultsDirectory: join(directory, `results of ${own.self.peer}`),
		federationId: FEDERATION,
		charter: () => charter,
		charterByHash: () => charter,
		records: new Map(),
		log,
		nowMs: () => performance.now(),
		metrics: new Proxy({}, { get: () => ignored }) as never,
		publish: () => {},
		onRound: async () => {},
		...own,
	};
}

/** What a worker thread does. @param sites that it keeps from task to task */
export async function onThisThread(task: WorkerTask, sites = new JobCache(0)): Promise<unknown> {
	switch (task.kind) {
		case "plan":
			return { kind: "planned", plan: techniqueOf(task.spec).plan(task.spec, task.participation) };
		case "compareProtocols":
			return { kind: "protocols", estimates: await compareProtocols(task.job, task.circumstances) };
		case "quickestProtocol":
			return { kind: "protocol", name: await quickestProtocol(task.job, task.circumstances) };
		case "aggregate":
			return { kind: "aggregated", result: runPiece(task.piece) };
		case "site": {
			type Task = (job: unknown, task: unknown) => Promise<{ readonly result: unknown }>;
			const tasks = await techniqueOf(task.job.spec).workerTasks(sites);
			const { result } = await (tasks as Record<string, Task>)[task.name]!(task.job, task.task);
			return { kind: "site", result };
		}
		case "keys":
			return { kind: "keys", result: performOnKeys(task.name, task.given) };
		default:
			throw new Error(task.kind);
	}
}
