/** Three nodes over real stores, ledgers and threads of computations, in one process. */

import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { vi } from "vitest";
import { generateIdentitySeed, type SigningKey, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import type { JsonObject } from "#node/api/common.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { Datasets } from "#node/data/datasets.ts";
import type { JobPolicy } from "#node/jobs/admission/judgement.ts";
import { Jobs } from "#node/jobs/jobs.ts";
import type { JobsOptions } from "#node/jobs/jobsOptions.ts";
import type { RoundModel } from "#node/jobs/runs/run.ts";
import type { Network } from "#node/network/port.ts";
import { openStore, type Store } from "#node/store/index.ts";
import type { Charter } from "#protocols/federation/index.ts";
import { parseAnyJob } from "#src/catalog/specification.ts";
import type { Dataset } from "#src/data/dataset.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { columnIn, type KeyPass, passOverKeys } from "#src/techniques/psi/lists/keyPasses.ts";
import { realClock, SimulatedWorld } from "#testnet/simulate/network.ts";
import { jobsOptions, NO_TRAINERS } from "../jobsOptions.ts";
import { charterOf } from "../oneNode.ts";

/** What an organization has registered under one name. */
export interface Registered {
	readonly description: DatasetSchema;
	readonly dataset: Dataset;
}

/** A CSV file, which the node registers and reads as a daemon does. */
export interface TableFile {
	readonly schema: Record<string, unknown>;
	/** Absent at an organization without records. */
	readonly csv?: string;
	readonly organization?: string;
}

interface Node {
	readonly jobs: Jobs;
	readonly open: (startup?: JobsOptions["startup"]) => Promise<Jobs>;
	readonly store: Store;
	readonly budgets: Budgets;
	readonly network: Network;
	/** What it has published, and the rounds whose model it would have recorded. */
	readonly events: { readonly type: string; readonly data: JsonObject }[];
	readonly models: RoundModel[];
	/** In force: a test changes it as a restart with another configuration would. */
	readonly policy: { -readonly [Key in keyof JobPolicy]: JobPolicy[Key] };
}

async function* inTwoBlocks(keys: readonly string[]): AsyncIterable<readonly string[]> {
	yield keys.slice(0, 2);
	yield keys.slice(2);
}

export class ComputingNodes {
	readonly keys: readonly SigningKey[];
	readonly nodes: Node[] = [];
	readonly fatal: unknown[] = [];
	readonly #charter: Charter;
	/** Added to the nodes' clocks. */
	skippedMs = 0;
	#current: Charter | undefined;
	readonly #world = new SimulatedWorld({ clock: realClock, seed: 1 });
	readonly #registries: Datasets[] = [];
	#directory = "";

	private constructor(organizations: number, rules: object = {}, names: readonly string[] = []) {
		this.keys = Array.from({ length: organizations }, () => signingKeyFromSeed(generateIdentitySeed()));
		this.#charter = charterOf(
			this.keys,
			{
				minimumCohort: Math.min(3, organizations),
				privacyFloor: {
					requireDifferentialPrivacy: false,
					techniques: ["none", "site_gaussian", "distributed_gaussian"],
				},
				dataRequirements: { minimumRecords: 1 },
				...rules,
			},
			names,
		);
	}

	/** @param technique that their policies allow @param data by organization: its data sets, by name */
	static async open(
		technique: string,
		data: readonly Readonly<Record<string, Registered>>[],
		policies: readonly Partial<JobPolicy>[] = [],
	): Promise<ComputingNodes> {
		const all = new ComputingNodes(data.length);
		all.#directory = await mkdtemp(join(tmpdir(), "althing-computing-"));
		for (const [place, registered] of data.entries())
			await all.#open(technique, place, registered, policies[place]);
		return all;
	}

	/** @param files by organization: its table, which it registers as `set` */
	static async withFiles(
		set: string,
		files: readonly TableFile[],
		policy: Pick<JobPolicy, "techniques"> & Partial<JobPolicy>,
		rules: object = {},
	): Promise<ComputingNodes> {
		const all = new ComputingNodes(
			files.length,
			rules,
			files.map(({ organization = "Org" }) => organization),
		);
		all.#directory = await mkdtemp(join(tmpdir(), "althing-computing-"));
		for (const [place, file] of files.entries()) await all.#open("", place, {}, policy, { ...file, set });
		return all;
	}

	async #registry(store: Store, budgets: Budgets, { set, schema, csv }: TableFile & { set: string }) {
		const path = join(this.#directory, `${this.#registries.length}.csv`);
		const streaming = { batchMemoryMiB: 8, engineMemoryMiB: 256, engineThreads: 1, thresholdMiB: 1 };
		const datasets = await Datasets.open(
			store,
			(...account) => budgets.openAccount(...account),
			() => [],
			streaming,
			() => ({ jobs: NO_TRAINERS }) as never,
		);
		this.#registries.push(datasets);
		if (csv === undefined) return datasets;

		await writeFile(path, csv);
		await datasets.add({ name: set, path, description: schema, accept: true });
		return datasets;
	}

	async #open(
		technique: string,
		place: number,
		data: Readonly<Record<string, Registered>>,
		policy: Partial<JobPolicy> = {},
		file?: TableFile & { readonly set: string },
	): Promise<void> {
		const self = this.keys[place]!;
		const store = await openStore({ directory: join(this.#directory, `${place}`), key: new Uint8Array(32) });
		const budgets = new Budgets({
			journal: store.journal,
			records: [],
			defaults: { epsilon: 10, delta: 1e-4 },
		});
		for (const name of Object.keys(data)) await budgets.openAccount(name);
		const get = (name: string) => {
			const registered = data[name];
			return registered === undefined
				? undefined
				: {
						name,
						trainingRows: registered.dataset.rows,
						heldOutRows: 0,
						splitKey: new Uint8Array(32),
						description: registered.description,
					};
		};
		const [events, models]: [Node["events"], Node["models"]] = [[], []];
		const options = jobsOptions({
			self,
			network: this.#world.join(self.peer, { classify: () => "member" }),
			store,
			budgets,
			charter: this.#charter,
			directory: this.#directory,
			technique,
			nowMs: () => performance.now() + this.skippedMs,
			datasets: {
				get,
				forAdmission: (which: string | object) => {
					const dataset = typeof which === "string" ? get(which) : which;
					return dataset && { ...dataset, exactSizes: dataset };
				},
				streamed: () => undefined,
				requireUnchanged: async () => {},
				records: async ({ name }: { name: string }) => data[name]?.dataset,
				source: (which: string | { name: string }) =>
					data[typeof which === "string" ? which : which.name]?.dataset,
				attachedJobs: NO_TRAINERS,
				deliveries: { pin: async () => {}, rangeOf: () => undefined },
				streams: {
					forget: async () => {},
					overKeys: ({ keys = [], columns, features }: Dataset, pass: KeyPass) => {
						const column = columns.indexOf(columnIn(pass) ?? "");
						const numberOf = (record: number) => features[record * columns.length + column] as number;
						return passOverKeys(inTwoBlocks(keys), pass, numberOf);
					},
				},
			} as never,
			publish: (event) => void events.push(event),
			onRound: async (_job, model) => void models.push(model),
			onFatal: (error) => this.fatal.push(error),
		});
		const inForce = { ...options.policy, ...policy };
		const datasets = file ? await this.#registry(store, budgets, file) : options.datasets;
		const open = async (startup?: JobsOptions["startup"]) => {
			const records = new Map<string, Uint8Array[]>();
			for await (const { kind, body } of store.journal.replay())
				records.set(kind, [...(records.get(kind) ?? []), body]);
			return Jobs.open({
				...options,
				charter: () => this.#current ?? this.#charter,
				datasets,
				records,
				...(startup && { startup }),
				policy: inForce,
			});
		};
		const { network } = options;
		this.nodes.push({ jobs: await open(), open, store, budgets, network, events, models, policy: inForce });
	}

	/** Stops a node's jobs, and recovers them from its store and ledger. */
	async restart(place: number, whileStopped: () => void): Promise<void> {
		const node = this.nodes[place]!;
		await node.jobs.stop();
		whileStopped();
		this.nodes[place] = { ...node, jobs: await node.open() };
	}

	/** Cuts these nodes off from each other and from the rest. Without any, it connects all nodes again. */
	isolate(...places: number[]): void {
		const peers = this.keys.map(({ peer }) => peer);
		const rest = peers.filter((_, place) => !places.includes(place));
		if (places.length === 0) this.#world.heal();
		else this.#world.partition(rest, ...places.map((place) => [peers[place]!]));
	}

	/** Puts a charter in force that lacks a member, and cuts its links. Running nodes need `charterChanged`. */
	expel(place: number): void {
		const { peer } = this.keys[place]!;
		const members = this.#charter.members.filter((one) => one.peer !== peer);
		this.#current = { ...this.#charter, version: this.#charter.version + 1, members };
		this.#world.partition(
			[peer],
			members.map((one) => one.peer),
		);
	}

	/** Puts a charter with other rules in force. Jobs keep naming the first version. */
	amend(rules: Partial<Charter["rules"]>): void {
		const { version, rules: before } = this.#charter;
		this.#current = { ...this.#charter, version: version + 1, rules: { ...before, ...rules } };
		for (const { jobs } of this.nodes) jobs.watch.charterChanged();
	}

	/** At the first node. */
	async submit(file: string): Promise<{ readonly id: string }> {
		return this.nodes[0]!.jobs.submit({ spec: parseAnyJob(file, "job.yaml") as never });
	}

	/** Submits the job. @returns what each is told when it is over */
	async answersTo(file: string): Promise<unknown[]> {
		return this.answersOf((await this.submit(file)).id);
	}

	answersOf(id: string): Promise<unknown[]> {
		return Promise.all(
			this.nodes.map(async ({ jobs }, place) => {
				await vi.waitFor(
					async () => {
						const { state, reason } = await jobs.show({ job: id });
						if (state !== "completed") throw new Error(`Node ${place} has the state ${state}: ${reason}`);
					},
					{ timeout: 40_000 },
				);
				return (await jobs.show({ job: id })).answer;
			}),
		);
	}

	/** Waits until the job has failed at the first node. */
	async failureOf(file: string): Promise<void> {
		const { jobs } = this.nodes[0]!;
		const { id } = await this.submit(file);
		await vi.waitUntil(async () => (await jobs.show({ job: id })).state === "failed", { timeout: 20_000 });
	}

	async close(): Promise<void> {
		await Promise.all(this.nodes.map(({ jobs }) => jobs.stop()));
		await Promise.all(this.#registries.map(({ streams }) => streams.stop()));
		for (const { store } of this.nodes) await store.close();
		await rm(this.#directory, { recursive: true });
	}
}
