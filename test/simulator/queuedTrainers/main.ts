/**
 * Plays jobs whose trainers wait in queues and are preempted, with default timeouts. Each argument is `JOB=HOURS`, with
 * the time in the queue, and gives one line of JSON. The simulator has no TLS, so the listener speaks plain HTTP here.
 */
import { mkdirSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { TrainerCredentials } from "#node/api/jobs/trainers.ts";
import { addDataset } from "#node/rpc/addDataset.ts";
import type { TrainerMessage } from "#src/techniques/training/local/trainerMessage.ts";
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
const AVERAGED = { training: { algorithm: "fedavg", rounds: ROUNDS }, privacy: { mechanism: "none" } };
const JOBS: Record<string, object> = {
	records: PRIVATE_STEPS,
	alone: { ...PRIVATE_STEPS, technique: "differential_privacy" },
	organizations: { ...AVERAGED, privacy: { ...NOISE, unit: "client" } },
	personal: { ...AVERAGED, personalization: { method: "fine_tuning" } },
	correlated: {
		training: { rounds: ROUNDS },
		privacy: { ...NOISE, correlation: "banded", minimumSeparation: 3 },
	},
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
	if (facts.kind === "evaluate")
		return { facts: { evaluated: count, lossSum: count / 2, correct: count }, arrays: {} };
	const values = Float32Array.of(facts.kind === "update" ? 0.125 : 0.01 * count, 0, 0);
	return { facts: { within: count, steps: 1 }, arrays: { values } };
}

function classify({ facts: { kind, steady } }: TrainerMessage): string {
	if (steady) return "check";
	return kind === "update" || kind === "clippedSum" ? "train" : `${kind}`;
}

interface Preemption {
	/** The process vanishes during the first request for whose kind this holds. */
	readonly leavesAt?: (kind: string) => boolean;
	/** How many polls without a request it sends before it vanishes. */
	readonly polls?: number;
}

class Cluster {
	readonly site: Site;
	readonly #create: () => ScriptedProcess;
	/** The steps of training that its processes have answered. */
	trained = 0;
	/** A step on a sample also asks for the sum of its filler. */
	requestsPerStep = 1;
	/** The kinds of the requests during which its processes have vanished. */
	readonly interrupted: string[] = [];
	/** The parameters that its last process got when the job ended. */
	model: number[] | undefined;

	constructor(site: Site, credentials: TrainerCredentials, code: string) {
		this.site = site;
		this.#create = () =>
			new ScriptedProcess(credentials, code, (options) => http.request({ ...options, agent: undefined }));
	}

	/** Runs a process until it has the trained model, or until it vanishes without a word. */
	async run({ leavesAt = () => false, polls = Infinity }: Preemption = {}): Promise<void> {
		if (this.model !== undefined) return;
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

				const kind = classify(question);
				if (leavesAt(kind)) return void this.interrupted.push(kind);
				if (kind === "train") this.trained += 1 / this.requestsPerStep;
				if (kind === "finished") this.model = [...question.arrays.parameters!];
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

async function submit(simulation: Simulation, keys: object) {
	const all = await Promise.all(simulation.sites.map((site) => prepare(simulation, site)));
	const [first, ...others] = all as [Cluster, ...Cluster[]];
	const partners = "technique" in keys ? [] : others;
	if ("privacy" in keys && "samplingRate" in Object(keys.privacy))
		for (const cluster of all) cluster.requestsPerStep = 2;
	await restart(first.site);

	const model = { kind: "trainer", name: "ward" };
	const spec = { name: "queued", technique: "federated_learning", data: { set: "wards" }, model, ...keys };
	const { id: job } = await first.site.call("job.submit", { spec: spec as never });
	await simulation.sleep(MINUTE_MS);
	// A job without noise needs a person's approval.
	for (const { site } of partners)
		if ((await site.call("job.show", { job })).state === "proposed") await site.call("job.approve", { job });
	return { job, first, partners };
}

async function restart(site: Site): Promise<void> {
	site.kill();
	await site.start();
}

async function readStatus({ site }: Cluster, job: string): Promise<string> {
	return (await site.cli("job", "show", job)).stdout.replaceAll(/\s+/g, " ");
}

async function readEnd(simulation: Simulation, { site, trained, model }: Cluster, job: string) {
	const { state, history } = (await awaitEnd(simulation, site, job))!;
	return {
		state,
		survivors: history.map(({ survivors }) => survivors.length),
		trained,
		model,
		zeros: site.log.filter(({ msg }) => msg.includes("replaced by zeros")).length,
		differences: (await site.call("budget.audit", {})).differences,
		epsilonSpent: (await site.call("budget.show", {})).budgets[0]?.epsilonSpent ?? 0,
	};
}

async function playUndisturbed(simulation: Simulation, keys: object) {
	const { job, first, partners } = await submit(simulation, keys);
	await Promise.all([first, ...partners].map((cluster) => cluster.run()));
	return readEnd(simulation, first, job);
}

async function playPreempted(simulation: Simulation, keys: object, queueMs: number) {
	const { job, first, partners } = await submit(simulation, keys);
	const runUntilTrained = (count: number) =>
		first.run({ leavesAt: (kind) => kind === "train" && first.trained >= count });
	await simulation.sleep(queueMs);
	const whileQueued = await readStatus(first, job);

	// More preemptions in a row than the failures that would stop the job.
	const running = partners.map((cluster) => cluster.run());
	for (let preemption = 0; preemption < 5; preemption++) {
		await runUntilTrained(2);
		await simulation.sleep(2 * MINUTE_MS);
	}
	await simulation.sleep(queueMs);
	const whilePreempted = await Promise.all([first, ...partners].map((cluster) => readStatus(cluster, job)));

	await restart(first.site);
	await simulation.sleep(5 * MINUTE_MS);
	await runUntilTrained(3);

	// The first of these attaches while the node still waits for an answer. They leave after the last round's training,
	// which is then repeated, in the final evaluation, and while a personal model is trained.
	let evaluations = 0;
	for (const leavesAt of [
		(kind: string) => kind === "evaluate" && first.trained >= ROUNDS,
		(kind: string) => kind === "evaluate" && ++evaluations === 2,
		(kind: string) => kind === "train",
	]) {
		await first.run({ leavesAt });
		await simulation.sleep(2 * MINUTE_MS);
	}
	await Promise.all([first.run(), ...running]);

	const ends = await Promise.all([first, ...partners].map((cluster) => readEnd(simulation, cluster, job)));
	return { whileQueued, whilePreempted, interrupted: first.interrupted, ends };
}

const OPTIONS = {
	seed: 1,
	members: 3,
	config: () => ({ ...DEFAULT_CONFIG, trainers: { listen: { host: "127.0.0.1" } } }),
	rules: {
		privacyFloor: { requireDifferentialPrivacy: false, techniques: ["distributed_gaussian", "none"] },
	},
};

for (const argument of process.argv.slice(2)) {
	const [name = "", hours] = argument.split("=");
	const queueMs = Number(hours) * 60 * MINUTE_MS;
	const options = { ...OPTIONS, maximumMs: 2 * queueMs + 60 * MINUTE_MS };
	const undisturbed = await simulate(options, (simulation) => playUndisturbed(simulation, JOBS[name]!));
	const preempted = await simulate(options, (simulation) => playPreempted(simulation, JOBS[name]!, queueMs));
	console.log(JSON.stringify({ ...preempted.result, undisturbed: undisturbed.result }));
}
