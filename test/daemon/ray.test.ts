/** One organization reads its folder on a real Ray cluster. Two others hold the same folder, and read it themselves. */
import { mkdir, rename, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { addDataset } from "../../node/cli/data/addDataset.ts";
import { builtProgram } from "../../scripts/builtPackage.ts";
import { CLIENT_ADDRESS, canRunRay, LocalRay } from "../../testnet/ray/localRay.ts";
import { runCli, startCli } from "../node/cli/cli.ts";
import { digitsJob, Fleet, type FleetNode } from "./fleet.ts";

const TEST_MS = 240_000;
const SOON = { timeout: 150_000, interval: 500 };
const SET = "visits";
const [FILES, ROWS] = [4, 1000];
const description = {
	name: SET,
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	features: { scale: "unit", columns: { age: { kind: "number", bounds: [0, 100] } } },
};
const training = {
	...digitsJob({ set: SET, rounds: 2, epsilon: 2, phaseTimeoutMs: 60_000 }),
	model: { kind: "logistic_regression" },
};
const privacy = { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6 };
const trees = { ...training, model: { kind: "boosted_trees", depth: 1 }, training: { rounds: 2 }, privacy };
const COUNT = ["query", "count", "--data", SET, "--epsilon", "1"];

let ray: LocalRay;
let workers: number[];
let fleet: Fleet;
let node: FleetNode;
let path: string;

const passes = async () => (await node.call("data.passes", {})).passes;
const althing = (...args: string[]) => runCli(["--data-dir", node.directory, ...args]);
const rayChecks = async () =>
	(await node.call("node.doctor", {})).checks.filter(({ name }) => name.startsWith("Ray"));

async function completed(job: string) {
	await expect.poll(() => node.call("job.status", { job }), SOON).toMatchObject({ state: "completed" });
	return node.call("job.show", { job });
}

/** Stops map processes, so that their next tasks stay under way. Returns the function that lets them continue. */
function freeze(roots?: number[]): () => void {
	const frozen = ray.mapProcesses(roots);
	expect(frozen).not.toEqual([]);
	for (const pid of frozen) process.kill(pid, "SIGSTOP");
	return () => {
		for (const pid of ray.mapProcesses()) if (frozen.includes(pid)) process.kill(pid, "SIGCONT");
	};
}

/** Shows that `work` waits for the workers, and then lets them do it. */
async function onRay<T>(work: () => Promise<T>, meanwhile?: () => Promise<unknown>): Promise<T> {
	const thaw = freeze();
	const seen = async () => {
		await expect.poll(passes, SOON).toMatchObject([{ path, runsOn: "ray" }]);
		await meanwhile?.();
	};
	return (await Promise.all([work(), seen().finally(thaw)]))[0];
}

describe.skipIf(!canRunRay("grpc")).each([
	["a machine of the cluster", false],
	["Ray Client", true],
])("a node that connects as %s", { timeout: TEST_MS }, (_, isClient) => {
	let model: string;

	beforeAll(async () => {
		ray = new LocalRay();
		await ray.start(builtProgram("althing.mjs"), { withClientServer: isClient });
		workers = [await ray.addWorker(), await ray.addWorker()];
		const data = { ray: { ...ray.config, ...(isClient && { address: CLIENT_ADDRESS }) } };
		fleet = await Fleet.start(3, (index) => ({
			budgets: { epsilon: 24, delta: 1e-4 },
			...(index === 0 && { data }),
		}));
		await fleet.found({
			privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] },
		});
		node = fleet.node(0);
		path = join(fleet.base, SET);
		await mkdir(path);
		const rows = Array.from({ length: ROWS }, (_, i) => `${i / 10},${i % 8 === 0 ? "yes" : "no"}\n`);
		for (let file = 0; file < FILES; file++)
			await writeFile(join(path, `${file}.csv`), ["age,ill\n", ...rows.filter((_, i) => i % FILES === file)]);
	}, TEST_MS);
	afterAll(() => Promise.all([fleet?.end(), ray?.end()]), TEST_MS);

	it("has doctor check each worker", async () => {
		const program = join(dirname(ray.config.python), "althing");
		await rename(program, `${program}.away`);
		const missing = { state: "failed", detail: expect.stringContaining("cannot run") };
		const checks = await rayChecks().finally(() => rename(`${program}.away`, program));
		expect(checks).toMatchObject([{ state: "ok" }, missing, missing]);
		expect(await rayChecks()).toMatchObject(new Array(3).fill({ state: "ok" }));
	});

	it("registers a folder", async () => {
		const add = ({ client }: FleetNode) => addDataset(client, { name: SET, path, description, stream: true });
		const [added] = await onRay(() => Promise.all(fleet.nodes.map(add)));
		expect(added).toMatchObject({ rows: ROWS });
		expect(await rayChecks()).toMatchObject(new Array(3).fill({ state: "ok" }));
	});

	it("answers the federation's query", async () => {
		const asked = () => althing(...COUNT, "--delta", "1e-6", "--federation");
		expect(await onRay(asked)).toMatchObject({ code: 0 });
	});

	it.each([
		["histograms", trees],
		["batches", training],
	])("trains from %s", async (_, spec) => {
		({ id: model } = await onRay(() => node.call("job.submit", { spec })));
		for (const { survivors } of (await completed(model)).history) expect(survivors).toHaveLength(3);
	});

	it("evaluates a model alone and with the federation", async () => {
		await onRay(async () => expect(await althing("model", "evaluate", model)).toMatchObject({ code: 0 }));
		const args = ["model", "evaluate", model, "--federation", "--epsilon", "1", "--delta", "1e-6"];
		await onRay(async () => expect(await althing(...args)).toMatchObject({ code: 0 }));
	});

	it("shows a study's progress, and fits it exactly although a worker dies in mid-task", async () => {
		const [, thawSurvivor] = workers.map((worker) => freeze([worker]));
		const fit = startCli(["--data-dir", node.directory, "fit", "ill ~ 1", "--data", SET]);
		await fit.noted(`Reading ${path} on Ray: 0 of ${FILES} files`).finally(thawSurvivor);
		await expect.poll(passes, SOON).toMatchObject([{ filesDone: FILES - 1 }]);
		const job = (await passes())[0]!.job!;
		ray.kill(workers[0]!);
		expect((await fit.ended).code).toBe(0);
		// The files differ in their share of the ill, so one that is lost or counted twice would change the odds.
		const estimate = /"estimate":([^,]+)/.exec(JSON.stringify((await completed(job)).answer))?.[1];
		expect(Number(estimate)).toBeCloseTo(Math.log(1 / 7), 6);
	});

	it("cancels the tasks of an aborted job", async () => {
		const before = ray.mapProcesses();
		const abort = async () => {
			const job = (await passes())[0]!.job!;
			expect((await althing("job", "status", job)).stdout).toContain(`of ${FILES} files`);
			await node.call("job.abort", { job });
			await expect.poll(passes, SOON).toEqual([]);
		};
		await onRay(() => node.call("job.submit", { spec: trees }), abort);
		await expect.poll(() => ray.mapProcesses(), SOON).not.toEqual(expect.arrayContaining(before));
		const { count } = JSON.parse((await althing("--json", ...COUNT)).stdout).answer;
		// Laplace noise of scale 1: false alarms below 1e-12.
		expect(Math.abs(count.value - ROWS)).toBeLessThan(30);
	});

	it("leaves no map process when it stops, and charges no query without its cluster", async () => {
		expect((await node.stop()).code).toBe(0);
		await expect.poll(() => ray.mapProcesses(), SOON).toEqual([]);
		await node.configure({ data: { ray: { ...ray.config, address: "127.0.0.1:1" } } });
		await node.start();
		const { rows } = await node.call("budget.report", {});
		expect((await althing(...COUNT)).stderr).toContain("cluster.unreachable");
		expect((await node.call("budget.report", {})).rows).toEqual(rows);
		expect(await rayChecks()).toMatchObject([{ state: "failed" }]);
	});
});
