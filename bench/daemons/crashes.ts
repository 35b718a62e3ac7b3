/** Kills nodes at random while jobs run, and checks that every job completes and no node equivocates. */

import { setTimeout as sleep } from "node:timers/promises";
import { AlthingError } from "../../crypto/error.ts";
import type { JobDetail } from "../../node/api/jobs/jobs.ts";
import type { RpcClient } from "../../node/rpc/client.ts";
import type { Daemon } from "../../testnet/daemon.ts";
import { until } from "../../testnet/deadline.ts";
import { seededRandomForTests } from "../../testnet/simulate/seededRandom.ts";
import type { Bench } from "../bench.ts";
import { withDaemons } from "./builtDaemons.ts";
import { DATA, type FleetSetting, fleetJob, startFleet } from "./fleetOfJobs.ts";
import { resumeHalted } from "./resumeHalted.ts";
import { type SignedStatements, signedStatementsOf } from "./statementsInJournal.ts";

interface Options {
	readonly [name: string]: readonly number[];
	readonly nodes: readonly number[];
	readonly jobs: readonly number[];
	readonly rounds: readonly number[];
	readonly kills: readonly number[];
	readonly restarts: readonly number[];
	readonly seed: readonly number[];
	readonly minutes: readonly number[];
}

/** The maximum time between one node's return and the next kill. */
const PAUSE_MS = 1500;
/** The maximum time for which a killed node stays down. */
const AWAY_MS = 2000;

export const crashes: Bench<Options> = {
	name: "crashes",
	summary: "job completion and journal consistency when nodes are killed at random",
	options: {
		nodes: { description: "daemons, 3 to 20", default: [5] },
		jobs: { description: "jobs that run at a time; completed ones are followed by others", default: [3] },
		rounds: { description: "rounds of each job", default: [20] },
		kills: { description: "times that one node is killed and started again", default: [100] },
		restarts: { description: "number of times to kill and restart all nodes together", default: [20] },
		seed: { description: "seed for which node is killed, and when", default: [1] },
		minutes: { description: "timeout in minutes", default: [30] },
	},
	libraries: ["libp2p", "onnxruntime-node", "level"],
	notes: [
		"Real daemons over libp2p on this machine, killed by SIGKILL at random moments. When all kills are over, the jobs that run are waited for.",
		"Then every journal is opened and each node's own signed statements are compared: two votes of an iteration, or a skip beside a final statement, would be a contradiction.",
	],
	async run({ nodes, jobs, rounds, kills, restarts, seed, minutes }) {
		return await withDaemons("crashes", DATA, nodes[0] ?? 5, async (daemons, stopping) => {
			const timeout = AbortSignal.timeout((minutes[0] ?? 30) * 60_000);
			const signal = AbortSignal.any([stopping, timeout]);
			const setting = { rounds: rounds[0] ?? 20, running: 100 };
			await startFleet(daemons, setting, signal);
			const campaign = new Campaign(daemons, setting, jobs[0] ?? 3, seed[0] ?? 1, signal);
			await campaign.run(kills[0] ?? 100, restarts[0] ?? 20);
			await Promise.all(daemons.map((daemon) => daemon.stop()));
			const journals = await Promise.all(daemons.map(({ organization }) => signedStatementsOf(organization)));
			const total = (count: (one: SignedStatements) => number) =>
				journals.reduce((sum, one) => sum + count(one), 0);
			const row = {
				nodes: daemons.length,
				kills: kills[0] ?? 100,
				restartsOfAll: restarts[0] ?? 20,
				jobsCompleted: campaign.completed,
				jobsOtherwise: campaign.otherwise,
				roundsCertified: campaign.rounds,
				roundsVoid: campaign.voidRounds,
				differentModels: campaign.differentModels,
				statements: total(({ count }) => count),
				contradictions: total(({ contradictions }) => contradictions.length),
			};
			return [{ title: "crashes", rows: [row] }];
		});
	},
};

/** Keeps jobs running while nodes are killed. */
class Campaign {
	completed = 0;
	otherwise = 0;
	rounds = 0;
	voidRounds = 0;
	differentModels = 0;
	readonly #daemons: readonly Daemon[];
	readonly #setting: FleetSetting;
	readonly #jobs: number;
	readonly #random: () => number;
	readonly #signal: AbortSignal;
	#submitted = 0;
	#running: string[] = [];

	constructor(
		daemons: readonly Daemon[],
		setting: FleetSetting,
		jobs: number,
		seed: number,
		signal: AbortSignal,
	) {
		this.#daemons = daemons;
		this.#setting = setting;
		this.#jobs = jobs;
		this.#random = seededRandomForTests(seed);
		this.#signal = signal;
	}

	/** Kills single nodes and all nodes together, in random order. */
	async run(kills: number, restarts: number): Promise<void> {
		let [ofOne, ofAll] = [kills, restarts];
		while (ofOne + ofAll > 0) {
			await this.#keepRunning();
			await this.#pause(PAUSE_MS);
			const isAll = this.#random() * (ofOne + ofAll) < ofAll;
			const victims = isAll ? this.#daemons : [this.#pick()];
			if (isAll) ofAll--;
			else ofOne--;
			await Promise.all(victims.map((daemon) => daemon.kill()));
			console.error(`killed ${isAll ? "all" : victims[0]!.name}; ${ofOne + ofAll} to go`);
			await this.#pause(AWAY_MS);
			await Promise.all(victims.map((daemon) => daemon.start(this.#signal)));
			await Promise.all(victims.map(({ client }) => resumeHalted(client)));
		}
		for (const job of this.#running) await this.#end(job);
	}

	#pick(): Daemon {
		return this.#daemons[Math.floor(this.#random() * this.#daemons.length)] as Daemon;
	}

	async #pause(mostMs: number): Promise<void> {
		await sleep(mostMs * this.#random(), undefined, { signal: this.#signal });
	}

	async #keepRunning(): Promise<void> {
		const [first] = this.#daemons as [Daemon];
		for (const job of [...this.#running]) {
			const { state } = await first.client.call("job.show", { job });
			if (state !== "completed") continue;
			await this.#end(job);
			this.#running = this.#running.filter((one) => one !== job);
		}
		while (this.#running.length < this.#jobs) {
			const spec = { ...fleetJob(this.#setting, this.#submitted++) };
			this.#running.push((await this.#pick().client.call("job.submit", { spec })).id);
		}
	}

	/** Waits until the job has ended at all nodes, and compares their views of it. */
	async #end(job: string): Promise<void> {
		const ended = await Promise.all(
			this.#daemons.map(({ client, name }) =>
				until(() => endOf(client, job), {
					what: `job ${job} to end at ${name}`,
					timeoutMs: 10 * 60_000,
					signal: this.#signal,
				}),
			),
		);
		if (ended.every(({ state }) => state === "completed")) this.completed++;
		else this.otherwise++;
		const [{ history }] = ended as [(typeof ended)[number]];
		this.rounds += history.length;
		this.voidRounds += history.filter(({ survivors }) => survivors.length === 0).length;
		const models = await Promise.all(this.#daemons.map(({ client }) => client.call("model.show", { job })));
		if (new Set(models.map(({ hash }) => hash)).size > 1) this.differentModels++;
	}
}

const ENDS = new Set(["completed", "failed", "aborted", "rejected"]);

/** Returns the job if it has ended at a node. A node that has just started may not have loaded it yet. */
export async function endOf(client: RpcClient, job: string): Promise<JobDetail | undefined> {
	try {
		const detail = await client.call("job.show", { job });
		return ENDS.has(detail.state) ? detail : undefined;
	} catch (error) {
		if (error instanceof AlthingError) return undefined;
		throw error;
	}
}
