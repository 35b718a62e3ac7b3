/** Projects for Flower's older API, compared with Flower's own server, under the current version and an older one. */

import { mkdir, readFile, writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { bundleOf, kindOf } from "#node/trainers/bundle.ts";
import { flowerJob, runFlowerJob } from "../../src/techniques/training/ownLoop/flowerSites.ts";
import { approveFromInbox } from "../asPeopleDo.ts";
import { Fleet, type FleetNode } from "../fleet.ts";
import {
	addWhenAttached,
	DIGITS,
	namedMetricsByRound,
	OLD_PYTHON,
	TESTS,
	useFlower,
	useOldFlower,
	writeDigits,
} from "./flowerProcesses.ts";

const TEST_MS = 900_000;
const REFERENCE = join(TESTS, "older_reference.py");
const FOLDER = join(TESTS, "digits");
const { ALTHING_FLOWER_PACKAGES, ALTHING_OLDFLOWER_PACKAGES } = process.env;
const current = useFlower(ALTHING_FLOWER_PACKAGES);
const older = useOldFlower(ALTHING_OLDFLOWER_PACKAGES);
const canRun = current.canRun && older.canRun && ALTHING_OLDFLOWER_PACKAGES !== undefined;

type Curve = [round: number, value: number][];

interface History {
	readonly losses_distributed: Curve;
	readonly losses_centralized: Curve;
	readonly metrics_distributed: Record<string, Curve>;
	readonly metrics_distributed_fit: Record<string, Curve>;
}

function near(curve: Curve) {
	return curve.map(([round, value]) => [round, expect.closeTo(value, 4)]);
}

/** A round of the node has Flower's training metrics, and its evaluation of the round before. */
function asRounds({ losses_distributed, metrics_distributed, metrics_distributed_fit }: History) {
	const rounds: Record<string, unknown>[] = [{}, {}, {}, {}];
	for (const [name, curve] of Object.entries({ ...metrics_distributed, loss: losses_distributed }))
		for (const [round, value] of curve) rounds[round]![name] = expect.closeTo(value, 4);
	for (const [name, curve] of Object.entries(metrics_distributed_fit))
		for (const [round, value] of curve) rounds[round - 1]![`train_${name}`] = expect.closeTo(value, 4);
	return rounds;
}

describe.skipIf(!canRun).for([
	{ version: "1.47", flower: current, ownSteps: [] as string[], outcome: "OK" },
	// Its LocalDpMod is refused, so the case that measures the noise does not apply.
	{
		version: "1.12",
		flower: older,
		// It has no bias correction, so it takes its own step, as strategy_cases.py tests.
		ownSteps: ["FedAdam"],
		outcome: "OK (skipped=1)",
	},
])(
	"the older API of flwr $version",
	{ timeout: TEST_MS },
	({ flower: { python, scratch }, ownSteps, outcome }) => {
		it("passes its cases without a node", async () => {
			const { stderr } = await python(scratch(), join(TESTS, "older_cases.py"));
			expect(stderr.trimEnd().split("\n").at(-1)).toBe(outcome);
		});

		it("maps each strategy to a job with Flower's result", async () => {
			const references: { name: string; job: object; parameters: number[] }[] = JSON.parse(
				(await python(scratch(), REFERENCE)).stdout,
			);
			expect(references).toHaveLength(6);
			for (const { name, job, parameters: expected } of references.filter(
				(one) => !ownSteps.includes(one.name),
			)) {
				// The clients of older_reference.py.
				const { parameters } = await runFlowerJob(flowerJob(job), (site, { config }, values) => {
					const factor = site + Number(config["server-round"]) + Number(config["proximal-mu"] ?? 0);
					const delta = values.map((value, i) => 0.5 * ([50, -0.001, 1][i]! * factor - value));
					return { weight: [1, 700, 3e6][site]!, metrics: new Map(), delta };
				});
				for (const [i, value] of parameters.entries()) expect(value / expected[i]!, name).toBeCloseTo(1, 5);
			}
		});
	},
);

describe.skipIf(!canRun)("the older API on three nodes", { timeout: TEST_MS }, () => {
	let fleet: Fleet;
	let directories: string[];
	const jobOf = (name: string, model: object = {}) => ({
		name,
		data: { set: name },
		model: { kind: "trainer", name, ...model },
		privacy: { mechanism: "none" },
		aggregation: { phaseTimeoutMs: 30_000 },
	});

	async function roundsOf(id: string) {
		const { history, finalEvaluation } = await fleet.node(0).untilCompleted(id);
		return namedMetricsByRound([...history, finalEvaluation!]);
	}

	async function run(name: string, start: (directory: string, place: number) => Promise<unknown>) {
		for (const node of fleet.nodes) await node.call("trainer.add", { name, folder: FOLDER });
		const processes = Promise.all(directories.map(start));
		await addWhenAttached(fleet, name, processes);

		const { id } = await fleet.node(0).call("job.submit", { spec: jobOf(name) });
		await approveFromInbox(fleet.nodes.slice(1), id);
		return { outputs: await processes, rounds: await roundsOf(id) };
	}

	async function inFlower({ python, scratch }: typeof older, kind: string) {
		const { stdout } = await python(scratch(), REFERENCE, kind, FOLDER, ...directories);
		return JSON.parse(stdout) as { history: History; distance: number };
	}

	beforeAll(async () => {
		fleet = await Fleet.empty();
		for (const place of [0, 1, 2]) {
			const records = join(fleet.base, `records-${place}`);
			await mkdir(records);
			await writeDigits(records, place);
			await fleet.add({
				bundles: {
					records: { sent: join(records, "digits.csv") },
					python: OLD_PYTHON,
					readOnly: older.packages,
					environment: { PYTHONPATH: older.packages.join(delimiter), OMP_NUM_THREADS: 1 },
					flowerNodeConfig: "client-args='--data digits.csv'",
				},
			});
		}
		await Promise.all(fleet.nodes.map((node) => node.start()));
		await fleet.found({ privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] } });
		directories = fleet.nodes.map(({ directory }) => directory);
		for (const [place, directory] of directories.entries()) await writeDigits(directory, place);
	}, TEST_MS);
	afterAll(() => fleet?.end());

	it("runs server_fn with the submitter's configuration, through a crash", async ({ annotate }) => {
		await writeFile(join(directories[2]!, "crash"), "");
		const { rounds } = await run("app", async (directory, place) => {
			const options = ["--node-config=data-path='digits.csv'", `--run-config=lr=${[1, 0.3, 0.1][place]}`];
			const start = () => current.python(directory, "-m", "althing_node.flower", "app", FOLDER, ...options);
			if (place === 2) await expect(start()).rejects.toThrow("The test ends this process");
			await start();
		});

		const { history, distance } = await inFlower(current, "app");
		expect(distance).toBeLessThan(1e-6);
		expect(rounds).toEqual(asRounds(history));
		await annotate(JSON.stringify({ althing: rounds.at(-1), flower: history.losses_distributed, distance }));
	});

	it("runs a pair of scripts under the older version, by hand and as sent code", async ({ annotate }) => {
		const { rounds, outputs } = await run("pair", (directory, place) => {
			const options = ["--client-args=--epochs 3", `--server-args=--lr ${[0.8, 0.8, 5][place]}`];
			return older.python(directory, "-m", "althing_node.flower", "pair", FOLDER, ...options);
		});

		const { history, distance } = await inFlower(older, "scripts");
		expect(distance).toBeLessThan(1e-6);
		expect(rounds).toEqual(asRounds(history));
		expect(outputs).toMatchObject(Array(3).fill({ stdout: "The client has ended.\n" }));
		for (const directory of directories) {
			const own: History = JSON.parse(await readFile(join(directory, "history.json"), "utf8"));
			expect(own.losses_centralized).toEqual(near(history.losses_centralized));
			expect(own.losses_distributed).toEqual(near(history.losses_distributed));
			for (const key of ["metrics_distributed", "metrics_distributed_fit"] as const)
				expect(own[key]).toEqual({ accuracy: near(history[key].accuracy!) });
		}
		await annotate(JSON.stringify({ althing: rounds.at(-1), flower: history.losses_distributed, distance }));

		const code = [
			{
				path: "althing.yaml",
				text: "arguments: { server.lr: { min: 0, max: 1 }, client.epochs: { choices: [3] } }",
			},
		];
		for (const path of ["client.py", "server.py", "task.py"])
			code.push({ path, text: await readFile(join(FOLDER, path), "utf8") });
		const submission = { spec: jobOf("sent", { arguments: { "server.lr": 0.8, "client.epochs": 3 } }), code };
		const own = fleet.node(0);
		const admit = async (node: FleetNode, request: string) => {
			await node.call("trainer.approve", { request });
			await node.call("data.add", { name: "sent", path: "trainer://sent", description: DIGITS });
		};
		await admit(own, (await own.call("job.submit", submission).catch((thrown) => thrown)).facts.request);
		const { id: job } = await own.call("job.submit", submission);
		for (const node of fleet.nodes.slice(1)) {
			await node.untilEvent("job.approval_wanted", (event) => event.job === job);
			await admit(node, (await node.call("inbox.show", { request: job })).code!.request!);
			await node.call("job.approve", { job });
		}
		expect(await roundsOf(job)).toEqual(asRounds(history));
	});
});

describe("a folder with client.py and server.py", () => {
	const pair = { "client.py": "import flwr as fl", "server.py": "" };
	const kind = (files: Record<string, string>) =>
		kindOf(bundleOf(Object.entries(files).map(([path, text]) => ({ path, text }))));

	it("is sent as a Flower project, unless its train.py can attach", () => {
		expect(kind(pair)).toBe("flower");
		expect(kind({ ...pair, "train.py": "def train(): ..." })).toBe("flower");
		expect(kind({ ...pair, "train.py": "from althing_node.torch import train" })).toBe("script");
	});

	it("is refused without Flower, or without one of them", () => {
		expect(() => kind({ ...pair, "client.py": "import socket" })).toThrow("is not a Flower app");
		expect(() => kind({ "client.py": "import flwr" })).toThrow("client.py and server.py");
	});
});
