/** The PyTorch example, unchanged, as two ranks in one organization and as one process in the others. */

import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { canRunIsolated, ISOLATED } from "../../testnet/ray/isolation.ts";
import { digitsJob, digitsSlice, Fleet, type FleetNode } from "./fleet.ts";

const TEST_MS = 600_000;
const NAME = "digits-pytorch";
const ROUNDS = 20;
const CODE = join(import.meta.dirname, "../../examples", NAME);
const SCRIPT = join(CODE, "train.py");
const SDK = join(import.meta.dirname, "../../sdk/python/src");
const { PATH, ALTHING_PYTHON_PACKAGES, ALTHING_RAY_PACKAGES } = process.env;
const ENV = {
	PATH,
	PYTHONPATH: [SDK, ALTHING_PYTHON_PACKAGES, ALTHING_RAY_PACKAGES].filter(Boolean).join(delimiter),
	PYTHONDONTWRITEBYTECODE: "1",
	PYTHONUNBUFFERED: "1",
	OMP_NUM_THREADS: "1",
	GLOO_SOCKET_IFNAME: "lo",
	RAY_USAGE_STATS_ENABLED: "0",
	RAY_DEDUP_LOGS: "0",
};
const TORCHRUN =
	"-m torch.distributed.run --nproc_per_node=2 --master_addr=127.0.0.1 --max_restarts=1 --monitor_interval=1";
const ON_LOCAL_RAY = `
import ray, runpy, sys
ray.init("local", num_cpus=2, include_dashboard=False, object_store_memory=10**8, _node_ip_address="127.0.0.1")
runpy.run_path(sys.argv[1], run_name="__main__")
`;

let fleet: Fleet;
let scratch: string;
const children: ChildProcess[] = [];

function start({ directory }: FleetNode, args: readonly string[]) {
	const child = spawn("env", [...ISOLATED, "python3", ...args], {
		cwd: directory,
		env: { ...ENV, ALTHING_DATA_DIR: directory, HOME: scratch, TMPDIR: scratch },
		stdio: ["ignore", "pipe", "inherit"],
	});
	children.push(child);
	return { pid: child.pid!, ended: Promise.all([text(child.stdout), once(child, "exit")]) };
}

async function childrenOf(pid: number): Promise<number[]> {
	return (await readFile(`/proc/${pid}/task/${pid}/children`, "utf8")).match(/\d+/g)?.map(Number) ?? [];
}

/**
 * @param disturb is called in mid-job with the process that holds the launcher's namespace
 * @returns the figures for the test report
 */
async function expectTrained(set: string, launcher: string[], disturb?: (pid: number) => Promise<void>) {
	const trainers = fleet.nodes.map((node, place) => start(node, place === 0 ? launcher : [SCRIPT]));
	const label = { kind: "class", column: "digit", classes: [..."0123456789"] };
	const description = { name: "digits-v1", label, features: { heldBy: "trainer" } };
	for (const node of fleet.nodes) {
		await expect
			.poll(async () => (await node.call("trainer.show", { name: NAME })).attached, {
				timeout: TEST_MS,
				interval: 500,
			})
			.toBe(true);
		await node.call("data.add", { name: set, path: `trainer://${NAME}`, description });
	}
	const node = fleet.node(0);
	const { norm, largest } = await node.call("trainer.check", { name: NAME });
	expect(largest / norm).toBeCloseTo(1, 3);
	const { id } = await node.call("job.submit", {
		spec: {
			...digitsJob({ set }),
			model: { kind: "trainer", name: NAME },
			training: { rounds: ROUNDS, expectedBatch: 460, optimizer: "adam", serverLearningRate: 0.02 },
			aggregation: { minimumSurvivors: 3, phaseTimeoutMs: 10_000 },
		},
	});
	await node.untilJob(id, ({ history }) => history.length >= 2);
	await disturb?.(trainers[0]!.pid);
	const ended = await Promise.all(trainers.map((trainer) => trainer.ended));
	expect(ended.map(([, [status]]) => status)).toEqual([0, 0, 0]);
	const { history } = await node.untilCompleted(id);
	expect(history.map((round) => round.survivors.length)).toEqual(new Array(ROUNDS).fill(3));
	expect(history.at(-1)?.epsilonSpent).toBeCloseTo(6, 1);
	const accuracies = ended.map(([output]) => output.match(/[\d.]+(?=% accuracy)/g)?.map(Number) ?? []);
	expect(accuracies.map(({ length }) => length)).toEqual([2, 1, 1]);
	expect(new Set(accuracies[0]).size).toBe(1);
	expect(Math.min(...accuracies.flat())).toBeGreaterThan(40);
	return JSON.stringify({ accuracies, epsilon: history.at(-1)?.epsilonSpent, influence: largest / norm });
}

describe.skipIf(!canRunIsolated(ENV, "torch"))("ranks without a node", { timeout: TEST_MS }, () => {
	const TESTS = join(SDK, "../tests");
	const run = (...args: string[]) =>
		promisify(execFile)("env", [...ISOLATED, "python3", ...args], {
			cwd: TESTS,
			env: { ...ENV, ALTHING_DATA_DIR: TESTS },
		});

	it("pass the slow cases", async () => {
		expect((await run("rank_cases.py", "Thorough", "Frozen")).stderr).not.toContain("FAILED");
	});

	it("meet again after a restart, and let one rank train alone", async () => {
		expect((await run(...TORCHRUN.split(" "), "rank_launches.py")).stderr).toContain(
			"Rank 0 of 2 trains alone",
		);
	});
});

describe.skipIf(!canRunIsolated(ENV, "torch", "pandas"))(
	"a trainer of two ranks",
	{ timeout: TEST_MS },
	() => {
		beforeAll(async () => {
			scratch = await mkdtemp(join(tmpdir(), "ranks-"));
			fleet = await Fleet.start(3, () => ({ budgets: { epsilon: 20, delta: 1e-5 } }));
			await fleet.found();
			for (const [place, node] of fleet.nodes.entries()) {
				await writeFile(join(node.directory, "digits-8x8.csv"), digitsSlice(place, 3));
				await node.call("trainer.add", { name: NAME, folder: CODE });
			}
		}, TEST_MS);
		afterAll(async () => {
			for (const child of children) child.kill("SIGKILL");
			await fleet?.end();
			await rm(scratch, { recursive: true, force: true });
		});

		it("trains under torchrun, and misses no round when a rank is killed", async ({ annotate }) => {
			const figures = await expectTrained("torchrun", [...TORCHRUN.split(" "), SCRIPT], async (pid) => {
				const [launcher] = await childrenOf(pid);
				const ranks = await childrenOf(launcher!);
				expect(ranks).toHaveLength(2);
				process.kill(ranks[1]!, "SIGKILL");
			});
			await annotate(figures);
		});

		it.skipIf(!canRunIsolated(ENV, "ray", "pyarrow"))("trains under Ray Train", async ({ annotate }) => {
			await annotate(await expectTrained("ray", ["-c", ON_LOCAL_RAY, join(CODE, "on_ray.py")]));
		});
	},
);
