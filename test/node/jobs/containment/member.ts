/** Members that run the faulty technique in one process, over real stores and a simulated network. */
import { EventEmitter, once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, vi } from "vitest";
import type { JsonObject } from "#node/api/common.ts";
import type { JobState, JobSummary } from "#node/api/jobs/jobs.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { Jobs } from "#node/jobs/jobs.ts";
import type { JobsOptions } from "#node/jobs/jobsOptions.ts";
import type { WorkerTask } from "#node/jobs/tasks/trainingTasks.ts";
import { DiskSpace } from "#node/store/diskSpace.ts";
import { openStore } from "#node/store/index.ts";
import { keysForTests } from "#test/protocols/aggregation/cohortSimulation.ts";
import { realClock, SimulatedWorld } from "#testnet/simulate/network.ts";
import { jobsOptions, NO_TRAINERS, onThisThread } from "../jobsOptions.ts";
import { charterOf } from "../oneNode.ts";
import { faults, pass } from "./faultyTechnique.ts";

const description = { label: { kind: "none" }, features: { count: 1 } };
const dataset = { description, trainingRows: 80, heldOutRows: 20, content: "same" };
export const datasets = {
	get: () => dataset,
	forAdmission: () => ({ ...dataset, exactSizes: dataset }),
	streamed: () => undefined,
	requireUnchanged: async () => {},
	records: async () => ({}),
	streams: { forget: async () => {} },
	attachedJobs: NO_TRAINERS,
	deliveries: { pin: async () => {}, rangeOf: () => undefined },
};
const pool = {
	tell() {},
	run: async (task: WorkerTask) => onThisThread(task.kind === "aggregate" ? pass("aggregate", task) : task),
} as never;

export class Member {
	jobs!: Jobs;
	readonly options: JobsOptions;
	readonly fatal: unknown[] = [];
	readonly #events = new EventEmitter();
	#skippedMs = 0;

	constructor(options: JobsOptions) {
		this.options = {
			...options,
			nowMs: () => performance.now() + this.#skippedMs,
			publish: () => this.#events.emit("event"),
			onFatal: (error) => this.fatal.push(error),
		};
	}

	get peer(): string {
		return this.options.self.peer;
	}

	/** Starts or restarts the member's jobs from its journal. */
	async start(changes: Partial<JobsOptions> = {}): Promise<void> {
		await this.jobs?.stop();
		const records = new Map<string, Uint8Array[]>();
		for await (const { kind, body } of this.options.store.journal.replay())
			records.set(kind, [...(records.get(kind) ?? []), body]);
		this.jobs = await Jobs.open({ ...this.options, records, ...changes });
	}

	async submit(name = "job", keys: JsonObject = {}): Promise<string> {
		const spec = {
			name,
			technique: "tally",
			data: { set: "patients" },
			aggregation: { phaseTimeoutMs: 1000 },
			...keys,
		};
		return (await this.jobs.submit({ spec })).id;
	}

	async until(job: string, state: JobState): Promise<JobSummary> {
		for (;;) {
			const next = once(this.#events.setMaxListeners(0), "event");
			const found = (await this.jobs.list()).find(({ id }) => id === job);
			if (found?.state === state) return found;
			await next;
		}
	}

	skip(ms: number): void {
		this.#skippedMs += ms;
	}

	/** Closes the ended jobs, as if nobody had used them for a minute. */
	async closeIdle(): Promise<void> {
		this.#skippedMs += 60_000;
		await this.jobs.watch.closeIdle();
	}

	/** Runs the periodic check, as if half a minute passed each time, until the job's status matches. */
	async checkUntil(job: string, status: object): Promise<void> {
		const check = async () => {
			this.#skippedMs += 30_000;
			await this.jobs.watch.checkStalled();
			const found = await this.jobs.status({ job });
			expect(found, `${found.reason} ${found.now?.message}`).toMatchObject(status);
		};
		await vi.waitFor(check, { timeout: 30_000 });
	}
}

/** Starts members named Site 0, Site 1 and so on. The test fails if any of them would have stopped its node. */
export async function startMembers(
	count = 3,
	defaults = { epsilon: 1, delta: 1e-6 },
): Promise<[Member, Member, Member, ...Member[]]> {
	const directory = await mkdtemp(join(tmpdir(), "althing-containment-"));
	const world = new SimulatedWorld({ clock: realClock, seed: 1 });
	const keys = keysForTests(count);
	const unnamed = charterOf(keys, {
		privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] },
		dataRequirements: { minimumRecords: 1 },
	});
	const nameOf = (peer: string) => `Site ${keys.findIndex((key) => key.peer === peer)}`;
	const charter = {
		...unnamed,
		members: unnamed.members.map((one) => ({ ...one, organization: nameOf(one.peer) })),
	};

	const members: Member[] = [];
	for (const self of keys) {
		const folder = join(directory, self.peer);
		const store = await openStore({
			directory: folder,
			key: new Uint8Array(32),
			space: new DiskSpace(folder),
		});
		const budgets = new Budgets({ journal: store.journal, records: [], defaults });
		await budgets.openAccount("patients");
		const network = world.join(self.peer, { classify: () => "member" });
		const own = {
			self,
			network,
			store,
			budgets,
			charter,
			directory,
			datasets: datasets as never,
			pool,
			gatherMs: 30_000,
		};
		const member = new Member(jobsOptions({ ...own, technique: "tally", onFatal() {} }));
		await member.start();
		members.push(member);
	}

	onTestFinished(async () => {
		await Promise.all(members.map(({ jobs }) => jobs.stop()));
		faults.clear();
		for (const { options } of members) await options.store.close();
		await rm(directory, { recursive: true });
		expect(members.flatMap(({ fatal }) => fatal)).toEqual([]);
	});
	return members as [Member, Member, Member];
}
