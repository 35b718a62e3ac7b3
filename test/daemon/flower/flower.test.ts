/** Unchanged Flower apps on three nodes, compared with Flower's own strategies. */

import { type ChildProcess, execFile } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { RoundView } from "../../../node/api/jobs/jobs.ts";
import { canRunIsolated, ISOLATED } from "../../../testnet/ray/isolation.ts";
import { flowerJob, runFlowerJob } from "../../src/techniques/training/ownLoop/flowerSites.ts";
import { approveFromInbox } from "../asPeopleDo.ts";
import { digitsSlice, Fleet } from "../fleet.ts";

const TEST_MS = 900_000;
const ROOT = join(import.meta.dirname, "../../..");
const REFERENCE = join(import.meta.dirname, "tests/reference.py");
const { PATH, ALTHING_PYTHON_PACKAGES, ALTHING_FLOWER_PACKAGES } = process.env;
const ENV = {
	PATH,
	PYTHONPATH: [join(ROOT, "sdk/python/src"), ALTHING_FLOWER_PACKAGES, ALTHING_PYTHON_PACKAGES]
		.filter(Boolean)
		.join(delimiter),
	PYTHONDONTWRITEBYTECODE: "1",
	OMP_NUM_THREADS: "1",
	FLWR_TELEMETRY_ENABLED: "0",
	FLWR_DISABLE_UPDATE_CHECK: "1",
};
const canRun = canRunIsolated(ENV, "flwr", "torch", "sklearn");

let scratch: string;
const children: ChildProcess[] = [];

function python(cwd: string, ...args: string[]) {
	const running = promisify(execFile)("env", [...ISOLATED, "python3", ...args], {
		cwd,
		env: { ...ENV, HOME: scratch, ALTHING_DATA_DIR: cwd },
	});
	children.push(running.child);
	return running;
}

beforeAll(async () => {
	scratch = await mkdtemp(join(tmpdir(), "flower-"));
});
afterAll(async () => {
	for (const child of children) child.kill("SIGKILL");
	await rm(scratch, { recursive: true, force: true });
});

describe.skipIf(!canRun)("the Flower adapter", { timeout: TEST_MS }, () => {
	it("passes its cases without a node", async () => {
		const { stderr } = await python(scratch, join(import.meta.dirname, "tests/adapter_cases.py"));
		expect(stderr).toMatch(/OK\n$/);
	});

	it("maps each strategy to a job with Flower's result", async () => {
		const references: { name: string; job: object; parameters: number[] }[] = JSON.parse(
			(await python(scratch, REFERENCE)).stdout,
		);
		expect(references).toHaveLength(6);
		for (const { name, job, parameters: expected } of references) {
			// The clients of reference.py.
			const { parameters } = await runFlowerJob(flowerJob(job), (site, { config }, values) => {
				const factor = site + Number(config["server-round"]) + Number(config["proximal-mu"] ?? 0);
				const delta = values.map((value, i) => Number(config.lr) * ([50, -0.001, 1][i]! * factor - value));
				return { weight: [1, 700, 3e6][site]!, metrics: new Map(), delta };
			});
			for (const [i, value] of parameters.entries()) expect(value / expected[i]!, name).toBeCloseTo(1, 5);
		}
	});
});

describe.skipIf(!canRun)("a Flower app on three nodes", { timeout: TEST_MS }, () => {
	let fleet: Fleet;
	beforeAll(async () => {
		fleet = await Fleet.start(3);
		await fleet.found({ privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] } });
		// A half, a quarter and an eighth of the digits, so that the weights matter.
		for (const [place, node] of fleet.nodes.entries())
			await writeFile(join(node.directory, "digits.csv"), digitsSlice(2 ** place - 1, 2 ** (place + 1)));
	}, TEST_MS);
	afterAll(() => fleet?.end());

	it.for(["flower-sklearn", "flower-pytorch"])("matches FedAvg: %s", async (name, { annotate }) => {
		const folder = join(ROOT, "examples", name);
		for (const node of fleet.nodes) await node.call("trainer.add", { name, folder });
		const apps = Promise.all(
			fleet.nodes.map(({ directory }) =>
				python(
					directory,
					"-m",
					"althing_node.flower",
					name,
					folder,
					"--node-config",
					"data-path='digits.csv'",
				),
			),
		);
		const label = { kind: "class", column: "digit", classes: [..."0123456789"] };
		const description = { name: "digits-v1", label, features: { heldBy: "trainer" } };
		for (const node of fleet.nodes) {
			const isAttached = async () => (await node.call("trainer.show", { name })).attached;
			await Promise.race([apps, expect.poll(isAttached, { timeout: TEST_MS, interval: 500 }).toBe(true)]);
			await node.call("data.add", { name, path: `trainer://${name}`, description });
		}

		const node = fleet.node(0);
		const job = {
			name,
			data: { set: name },
			model: { kind: "trainer", name },
			aggregation: { phaseTimeoutMs: 30_000 },
		};
		await expect(node.call("job.submit", { spec: { ...job, privacy: { epsilon: 4 } } })).rejects.toThrow(
			"no record-level privacy",
		);
		await expect(node.call("trainer.check", { name })).rejects.toThrow("no record-level privacy");
		const { id } = await node.call("job.submit", { spec: { ...job, privacy: { mechanism: "none" } } });
		const request = await approveFromInbox(fleet.nodes.slice(1), id);
		expect(JSON.stringify(request)).toContain("no record-level privacy");
		await apps;
		const { history, finalEvaluation } = await node.untilCompleted(id);

		const directories = fleet.nodes.map(({ directory }) => directory);
		const flower = JSON.parse((await python(scratch, REFERENCE, folder, ...directories)).stdout);
		expect(flower.distance).toBeLessThan(1e-4);
		const named = ({ namedMetrics = [] }: RoundView) =>
			Object.fromEntries(namedMetrics.map((metric) => [metric.name, metric.value]));
		const rounds = [...history, finalEvaluation!].map(named);
		// A round has Flower's training metrics, and its evaluation of the round before.
		const expected = [0, 2, 4, 6].map((at) =>
			Object.entries<number>({ ...flower.metrics[at - 1], ...flower.metrics[at] }),
		);
		expect(rounds).toEqual(
			expected.map((round) =>
				Object.fromEntries(round.map(([key, value]) => [key, expect.closeTo(value, 4)])),
			),
		);
		const model = await node.call("model.show", { job: id });
		expect(model.namedMetrics).toEqual(finalEvaluation!.namedMetrics);
		await annotate(
			JSON.stringify({ althing: rounds.at(-1), flower: flower.metrics.at(-1), distance: flower.distance }),
		);
	});
});
