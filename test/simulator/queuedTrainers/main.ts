/**
 * Plays a job whose three trainers wait in queues and are preempted, with default timeouts, and prints a line of JSON
 * for each job that its arguments name. The simulator has no TLS, so the listener speaks plain HTTP here.
 */
import { mkdirSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { TrainerCredentials } from "../../../node/api/jobs/trainers.ts";
import { addDataset } from "../../../node/rpc/addDataset.ts";
import type { TrainerMessage } from "../../../src/techniques/training/local/trainerMessage.ts";
import { ScriptedProcess } from "../../node/trainers/scriptedProcess.ts";
import { DEFAULT_CONFIG, type Simulation, type Site, simulate } from "../runtime/index.ts";
import { awaitEnd } from "../runtime/samples.ts";

const MINUTE_MS = 60_000;
const ROUNDS = 6;
const SCHEMA = {
	name: "wards-v1",
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	features: { heldBy: "trainer" },
};
const NOISE = { mechanism: "distributed_gaussian", epsilon: 2, delta: 1e-7, clippingNorm: 1 };
const PRIVATE_STEPS = {
	training: { rounds: ROUNDS, expectedBatch: 200 },
	privacy: { ...NOISE, samplingRate: 0.2 },
};
const JOBS: Record<string, object> = {
	records: PRIVATE_STEPS,
	alone: { ...PRIVATE_STEPS, technique: "differential_privacy" },
	organizations: { training: { algorithm: "fedavg", rounds: ROUNDS }, privacy: { ...NOISE, unit: "client" } },
	exact: { training: { algorithm: "fedavg", rounds: ROUNDS }, privacy: { mechanism: "none" } },
};

let lastPort = 0;
https.createServer = ((_: unknown, serve: http.RequestListener) =>
	http
		.createServer({ requestTimeout: 0 }, serve)
		.prependListener("connection", (socket) =>
			Object.assign(socket, { remoteAddress: "10.9.0.1", remotePort: ++lastPort }),
		)) as never;
syncBuiltinESMExports();

/** Every record has the gradient (0.01, 0, 0), and local training adds 0.125 to the first parameter. */
function answer({ facts, arrays }: TrainerMessage): TrainerMessage {
	const count = arrays.records?.length ?? 0;
	if (facts.kind === "evaluate") return { facts: { lossSum: count / 2, correct: count }, arrays: {} };
	const values = Float32Array.of(facts.kind === "update" ? 0.125 : 0.01 * count, 0, 0);
	return { facts: { within: count, steps: 1 }, arrays: { values } };
}

class Cluster {
	readonly site: Site;
	readonly #create: () => ScriptedProcess;
	/** The rounds' requests for training that its processes have answered. */
	trained = 0;

	constructor(site: Site, credentials: TrainerCredentials, code: string) {
		this.site = site;
		this.#create = () =>
			new ScriptedProcess(credentials, code, (options) => http.request({ ...options, agent: undefined }));
	}

	/**
	 * Runs a process until it has the trained model, or until it vanishes without a word.
	 * @param steps how many requests for training it answers. It vanishes during the next
	 * @param polls how many polls without a request it sends before it vanishes
	 */
	run({ steps = Infinity, polls = Infinity } = {}): Promise<void> {
		return this.site.run(async () => {
			const process = this.#create();
			// The node may be restarting.
			const attach = (): ReturnType<typeof process.attach> =>
				process.attach().catch(() => sleep(2000).then(attach));
			let reply = await attach();
			for (;;) {
				const { question, code } = reply;
				if (code !== undefined && code !== "trainer.not_attached") throw new Error(code);
				if (question === undefined && polls-- <= 0) return;
				if (question === undefined) {
					reply = code === undefined ? await process.send("next").catch(attach) : await attach();
					continue;
				}

				const { kind, steady } = question.facts;
				const trains = (kind === "update" || kind === "clippedSum") && !steady;
				if (trains && steps-- <= 0) return;
				this.trained += Number(trains);
				reply = await process.send(`answer/${question.id}`, answer(question)).catch(attach);
				if (kind === "finished") return;
			}
		});
	}
}

async function prepare(simulation: Simulation, site: Site): Promise<Cluster> {
	const folder = join(site.home, "code");
	mkdirSync(folder, { recursive: true });
	site.writeFile("code/train.py", "train()\n");
	await site.call("trainer.add", { name: "ward", folder });
	const { credentials, view } = await site.call("trainer.grant", { name: "ward", dataset: "wards" });
	const cluster = new Cluster(site, credentials, view.code);
	await Promise.all([
		cluster.run({ polls: 1 }),
		addDataset(site.rpc, { name: "wards", path: "trainer://ward", description: SCHEMA }),
	]);
	await simulation.sleep(2 * MINUTE_MS);
	return cluster;
}

async function play(simulation: Simulation, keys: object, queueMs: number) {
	const clusters = await Promise.all(simulation.sites.map((site) => prepare(simulation, site)));
	const [first, second, third] = clusters as [Cluster, Cluster, Cluster];
	const isAlone = "technique" in keys;
	const others = isAlone ? [] : [second, third];
	const restart = async ({ site }: Cluster) => {
		site.kill();
		await site.start();
	};
	await restart(first);

	const model = { kind: "trainer", name: "ward" };
	const spec = { name: "queued", technique: "federated_learning", data: { set: "wards" }, model, ...keys };
	const { id: job } = await first.site.call("job.submit", { spec: spec as never });
	const look = async ({ site }: Cluster) => {
		const { state, history } = await site.call("job.show", { job });
		const { stdout } = await site.cli("job", "show", job);
		return { state, rounds: history.length, shown: stdout.replaceAll(/\s+/g, " ") };
	};
	await simulation.sleep(queueMs);
	const allQueued = await look(first);

	// More preemptions in a row than the failures that would stop the job.
	const running = others.map((cluster) => cluster.run());
	await first.run({ steps: 2 });
	for (let preemption = 0; preemption < 4; preemption++) {
		await simulation.sleep(2 * MINUTE_MS);
		await first.run({ steps: 0 });
	}
	await simulation.sleep(queueMs);
	const preempted = await look(first);
	const atPartner = isAlone ? undefined : await look(second);

	await restart(first);
	await simulation.sleep(5 * MINUTE_MS);
	const returnedMs = simulation.nowMs;
	// The second process attaches while the node still waits for the first one's answer.
	await first.run({ steps: 1 });
	await Promise.all([first.run(), ...running]);
	const resumedSeconds = (simulation.nowMs - returnedMs) / 1000;

	const ends = [];
	for (const { site, trained } of [first, ...others]) {
		const { state, history } = (await awaitEnd(simulation, site, job))!;
		const { differences } = await site.call("budget.audit", {});
		const epsilonSpent = (await site.call("budget.show", {})).budgets[0]?.epsilonSpent;
		const zeros = site.log.filter(({ msg }) => msg.includes("replaced by zeros")).length;
		const survivors = history.map((round) => round.survivors.length);
		ends.push({
			state,
			survivors,
			trained,
			zeros,
			differences,
			epsilonSpent,
			jobEpsilon: history.at(-1)?.epsilonSpent,
			logLines: site.log.length,
		});
	}
	return { allQueued, preempted, atPartner, resumedSeconds, ends };
}

const [hours = "", ...names] = process.argv.slice(2);
for (const name of names) {
	const config = () => ({ ...DEFAULT_CONFIG, trainers: { listen: { host: "127.0.0.1" } } });
	const rules = {
		privacyFloor: { requireDifferentialPrivacy: false, techniques: ["distributed_gaussian", "none"] },
	};
	const { result, cpuMs } = await simulate({ seed: 1, members: 3, config, rules }, (simulation) =>
		play(simulation, JOBS[name]!, Number(hours) * 60 * MINUTE_MS),
	);
	console.log(JSON.stringify({ ...result, cpuMs }));
}
