/** Unchanged scripts for FLARE's Client API on three nodes, compared with FLARE itself. */

import { type ChildProcess, execFile } from "node:child_process";
import { once } from "node:events";
import { appendFile, cp, mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { RoundView } from "#node/api/jobs/jobs.ts";
import { describeAbortedTrainers } from "#node/cli/jobs/abortText.ts";
import { readCodeFolder } from "#node/cli/jobs/codeFolder.ts";
import { canRunIsolated, ISOLATED } from "#testnet/ray/isolation.ts";
import { findPython } from "../../python.ts";
import { approveFromInbox } from "../asPeopleDo.ts";
import { digitsSlice, Fleet, type FleetNode } from "../fleet.ts";

const TEST_MS = 900_000;
const ROUNDS = 3;
const ROOT = join(import.meta.dirname, "../../..");
const SDK = join(ROOT, "sdk/python/src");
const TESTS = join(import.meta.dirname, "tests");
/** The nodes' Python has no nvflare. */
const PLAIN = { PYTHONPATH: SDK, PYTHONDONTWRITEBYTECODE: "1", OMP_NUM_THREADS: "1" };
const WITH_FLARE = {
	...PLAIN,
	PATH: process.env.PATH,
	PYTHONPATH: [SDK, process.env.ALTHING_FLARE_PACKAGES, process.env.ALTHING_PYTHON_PACKAGES]
		.filter(Boolean)
		.join(delimiter),
};
const SCHEMA = {
	name: "digits-v1",
	label: { kind: "class", column: "digit", classes: [..."0123456789"] },
	features: { heldBy: "trainer" },
};
const canRun = canRunIsolated(WITH_FLARE, "nvflare", "torch", "pytorch_lightning", "transformers");

type Tensors = Record<string, number[]>;
type Metrics = Record<string, number>;

let scratch: string;
const children: ChildProcess[] = [];

function python(cwd: string, env: NodeJS.ProcessEnv, ...args: string[]) {
	const running = promisify(execFile)("env", [...ISOLATED, "python3", ...args], {
		cwd,
		env: { ...WITH_FLARE, HOME: cwd, ...env },
		maxBuffer: 2 ** 24,
	});
	children.push(running.child);
	return running;
}

/** Runs a program in a new folder, and returns the JSON file that it writes there. */
async function resultOf(file: string, program: string, ...args: string[]) {
	const cwd = await mkdtemp(join(scratch, "run-"));
	await python(cwd, {}, join(TESTS, program), ...args);
	const result: { tensors: Tensors; metrics: Metrics[]; steps?: number[] } = JSON.parse(
		await readFile(join(cwd, file), "utf8"),
	);
	return result;
}

function underFlare(folder: string, sites: readonly string[]) {
	return resultOf("reference.json", "reference.py", folder, `${ROUNDS}`, ...sites);
}

/** Returns the largest difference of a value. */
function distance(own: Tensors, flare: Tensors): number {
	expect(Object.keys(own).sort()).toEqual(Object.keys(flare).sort());
	const differences = Object.entries(own).flatMap(([name, values]) =>
		values.map((value, i) => value - flare[name]![i]!),
	);
	return Math.max(...differences.map(Math.abs));
}

function near(rounds: readonly Metrics[]) {
	return rounds.map((round) =>
		Object.fromEntries(Object.entries(round).map(([key, value]) => [key, expect.closeTo(value, 4)])),
	);
}

function named({ namedMetrics = [] }: RoundView): Metrics {
	return Object.fromEntries(namedMetrics.map(({ name, value }) => [name, value]));
}

function jobOf(name: string, training: object, model: object = {}) {
	return {
		name,
		data: { set: name },
		model: { kind: "trainer", name, ...model },
		training,
		privacy: { mechanism: "none" },
		aggregation: { phaseTimeoutMs: 30_000 },
	};
}

beforeAll(async () => {
	scratch = await mkdtemp(join(tmpdir(), "flare-"));
});
afterAll(async () => {
	for (const child of children) child.kill("SIGKILL");
	await rm(scratch, { recursive: true, force: true });
});

describe.skipIf(!canRun)("the FLARE adapter", { timeout: TEST_MS }, () => {
	it.each(["adapter_cases.py", "job_cases.py"])("passes %s without a node", async (file) => {
		const { stderr } = await python(scratch, {}, join(TESTS, file));
		expect(stderr).toMatch(/OK\n$/);
	});

	it.for([
		{ folder: "lightning", steps: [10, 10, 10, 0] },
		{ folder: "huggingface", steps: [12, 12, 12, 12] },
	])("patches a $folder trainer as FLARE does", async ({ folder, steps }, { annotate }) => {
		const job = join(TESTS, folder, "job.py");
		const [flare, own] = await Promise.all([
			resultOf("reference.json", "reference.py", job),
			resultOf("althing.json", "local_node.py", job, `${ROUNDS}`),
		]);

		expect(distance(own.tensors, flare.tensors)).toBeLessThan(1e-5);
		expect(flare.metrics).toMatchObject(near(own.metrics.slice(0, ROUNDS)));
		expect(own.metrics.slice(0, ROUNDS).map((one) => Object.keys(one).length)).toEqual([1, 1, 1]);
		expect(own.steps).toEqual(steps);
		await annotate(`distance ${distance(own.tensors, flare.tensors)}`);
	});
});

describe.skipIf(!canRun)("a FLARE script with several ranks", { timeout: TEST_MS }, () => {
	const TORCHRUN = ["-m", "torch.distributed.run", "--nproc-per-node=2"];
	const RANKS = join(TESTS, "ranks");

	async function train(launcher: readonly string[], folder: string, ...args: string[]): Promise<Tensors> {
		const cwd = await mkdtemp(join(scratch, "ranks-"));
		await python(cwd, {}, ...launcher, join(TESTS, "local_node.py"), folder, `${ROUNDS}`, ...args);
		return JSON.parse(await readFile(join(cwd, "althing.json"), "utf8")).tensors;
	}

	it("trains the same model with two ranks as with one, however they learn of the job's end", async () => {
		const one = await train([], RANKS, "python3");
		for (const style of [[], ["broadcast"]])
			expect(distance(await train(TORCHRUN, RANKS, "python3", ...style), one)).toBeLessThan(1e-6);
	});

	it("ends all ranks if one fails", async () => {
		await expect(train(TORCHRUN, RANKS, "python3", "fail")).rejects.toThrow("rank 1 fails");
	});

	it("gives Lightning's ranks the model, whether Lightning or torchrun starts them", async () => {
		const folder = join(TESTS, "lightning");
		const one = await train([], folder, "1");
		for (const launcher of [[], TORCHRUN])
			expect(distance(await train(launcher, folder, "2"), one)).toBeLessThan(1e-5);
	});
});

describe.skipIf(!canRun)("a FLARE script on three nodes", { timeout: TEST_MS }, () => {
	let fleet: Fleet;
	const recordsOf = (place: number) => join(fleet.base, `site-${place}`, "digits.csv");
	const register = (node: FleetNode, name: string) =>
		node.call("data.add", { name, path: `trainer://${name}`, description: SCHEMA });

	async function weightsOf(job: string): Promise<Tensors> {
		const env = { ALTHING_DATA_DIR: fleet.node(0).directory };
		return JSON.parse((await python(scratch, env, join(TESTS, "weights.py"), job)).stdout);
	}

	beforeAll(async () => {
		fleet = await Fleet.empty();
		for (const place of [0, 1, 2]) {
			await mkdir(dirname(recordsOf(place)));
			// A half, a quarter and an eighth of the digits, so that the weights matter.
			await writeFile(recordsOf(place), digitsSlice(2 ** place - 1, 2 ** (place + 1)));
			const environment = { ...PLAIN, ALTHING_SITE_NAME: `site-${place + 1}` };
			const records = { digits: recordsOf(place) };
			await fleet.add({ bundles: { records, python: findPython().program, readOnly: [SDK], environment } });
		}
		await Promise.all(fleet.nodes.map((node) => node.start()));
		await fleet.found({ privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] } });
	}, TEST_MS);
	afterAll(() => fleet?.end());

	it("matches FLARE's FedAvg as sent code with arguments", async ({ annotate }) => {
		const folder = join(scratch, "example");
		await cp(join(ROOT, "examples/flare-pytorch"), folder, { recursive: true });
		// Both systems must start from the same model.
		await appendFile(join(folder, "model.py"), "torch.manual_seed(0)\n");
		const sites = [0, 1, 2].map((place) => `--data ${recordsOf(place)} --epochs 2 --lr 0.02`);
		const flare = await underFlare(folder, sites);

		const own = fleet.node(0);
		const spec = jobOf("digits", { rounds: ROUNDS }, { arguments: { epochs: 2, lr: 0.02 } });
		const submission = { spec, code: [...(await readCodeFolder(folder)).files] };
		const admit = async (node: FleetNode, request: string) => {
			await node.call("trainer.approve", { request });
			await register(node, "digits");
		};
		await admit(own, (await own.call("job.submit", submission).catch((thrown) => thrown)).facts.request);
		const { id: job } = await own.call("job.submit", submission);
		await Promise.all(
			fleet.nodes.slice(1).map(async (node) => {
				await node.untilEvent("job.approval_wanted", (event) => event.job === job);
				await admit(node, (await node.call("inbox.show", { request: job })).code!.request!);
				await node.call("job.approve", { job });
			}),
		);
		const { history, finalEvaluation } = await own.untilCompleted(job);

		const largest = distance(await weightsOf(job), flare.tensors);
		expect(largest).toBeLessThan(1e-4);
		expect(history.map(named)).toEqual(near(flare.metrics));
		expect(named(finalEvaluation!).val_loss).toBeLessThan(flare.metrics.at(-1)!.val_loss!);
		await expect
			.poll(async () => (await fleet.node(1).call("trainer.log", { name: "digits" })).text, {
				timeout: 60_000,
			})
			.toMatch(/site-2 has trained in round 2\n.*exit code 0\n$/);
		const { rounds } = await fleet.node(1).call("job.curve", { job });
		expect(rounds[0]?.scalars).toMatchObject([{ tag: "train_loss", count: 22 }]);
		await annotate(JSON.stringify({ largest, althing: history.map(named), flare: flare.metrics }));
	});

	/** Approves a project everywhere, and returns the function that starts it at a node. */
	async function addProject(name: string, folder: string) {
		for (const node of fleet.nodes) await node.call("trainer.add", { name, folder });
		return (place: number, jobArgument: string, env: NodeJS.ProcessEnv = {}) =>
			python(
				scratch,
				env,
				...["-m", "althing_node.flare", name, folder, "--site-name", `site-${place + 1}`],
				...["--data-dir", fleet.node(place).directory, "--", jobArgument],
			);
	}

	it.for(["fedopt", "fedprox"])(
		"matches FLARE with the job.py of %s, although a process fails and restarts",
		async (recipe, { annotate }) => {
			const folder = join(TESTS, "recipes");
			const flare = await resultOf("reference.json", "reference.py", join(folder, "job.py"), recipe);
			const start = await addProject(recipe, folder);
			const others = Promise.all([start(0, recipe), start(1, recipe)]);
			const failed = start(2, recipe, { FAIL_IN_ROUND: "2" }).catch((error) => error);
			for (const node of fleet.nodes) await Promise.race([others, register(node, recipe)]);

			const spec = { ...jobOf(recipe, {}), aggregation: { phaseTimeoutMs: 5000 } };
			const { id: job } = await fleet.node(0).call("job.submit", { spec });
			await approveFromInbox(fleet.nodes.slice(1), job);
			expect((await failed).stderr).toContain("ZeroDivisionError");
			await Promise.all([others, start(2, recipe)]);
			await fleet.node(0).untilCompleted(job);

			// FLARE's saved model keeps the first values of the excluded tensors. The node's does not have them.
			const shared = Object.entries(flare.tensors).filter(
				([name]) => recipe === "fedopt" || !/^head/.test(name),
			);
			const largest = distance(await weightsOf(job), Object.fromEntries(shared));
			expect(largest).toBeLessThan(1e-5);
			await annotate(`distance ${largest}`);
		},
	);

	it("starts the ranks that its job's command names", async () => {
		const folder = join(TESTS, "ranks");
		const start = await addProject("ranks", folder);
		const commands = ["python3 -m torch.distributed.run --nproc_per_node=2", "python3", "python3"];
		const ended = Promise.all(commands.map((command, place) => start(place, command)));
		for (const node of fleet.nodes) await Promise.race([ended, register(node, "ranks")]);
		const { id: job } = await fleet.node(0).call("job.submit", { spec: jobOf("ranks", {}) });
		await approveFromInbox(fleet.nodes.slice(1), job);
		await fleet.node(0).untilCompleted(job);

		expect((await ended)[0]!.stdout).toContain("rank 1 of 2 has ended");
		const one = await resultOf("althing.json", "local_node.py", folder, `${ROUNDS}`, "python3");
		expect(distance(await weightsOf(job), one.tensors)).toBeLessThan(1e-5);
	});

	it("interrupts a script when its job is aborted, and gives it exactly the rounds of the next job", async () => {
		const folder = join(TESTS, "endless");
		const processes = [];
		for (const node of fleet.nodes) {
			await node.call("trainer.add", { name: "endless", folder });
			const adapter = ["-m", "althing_node.flare", "endless", join(folder, "client.py")];
			processes.push(python(scratch, {}, ...adapter, "--data-dir", node.directory));
		}
		const ended = Promise.all(processes);
		const training = Promise.all(processes.map(({ child }) => once(child.stdout!, "data")));
		for (const node of fleet.nodes) await Promise.race([ended, register(node, "endless")]);

		const node = fleet.node(0);
		async function submit(settings: object): Promise<string> {
			const { id } = await node.call("job.submit", { spec: jobOf("endless", settings) });
			await approveFromInbox(fleet.nodes.slice(1), id);
			return id;
		}
		const aborted = await submit({ rounds: 100 });
		await training;
		await node.call("job.abort", { job: aborted });
		expect(describeAbortedTrainers((await node.call("job.show", { job: aborted })).spec)).toContain(
			"interrupts its training",
		);

		const { history, finalEvaluation } = await node.untilCompleted(await submit({}));
		expect(history.map(named)).toEqual([{ passes: 1 }, { passes: 2 }]);
		expect(named(finalEvaluation!)).toEqual({});
		for (const { stdout, stderr } of await ended) {
			expect(stdout).toBe("waits\nhas trained 2 times\n");
			expect(stderr).toContain(`Job ${aborted.slice(0, 12)} has ended (aborted)`);
		}
	});

	it("continues after a script's exception, and stops early", async () => {
		const folder = join(TESTS, "arrays");
		const start = (place: number, ...own: string[]) =>
			python(
				scratch,
				{ TARGET: "4.5" },
				...["-m", "althing_node.flare", "arrays", join(folder, "client.py"), "--model", "model:zeros"],
				...["--data-dir", fleet.node(place).directory, "--site-name", `site-${place + 1}`, "--", ...own],
			);
		for (const node of fleet.nodes) await node.call("trainer.add", { name: "arrays", folder });
		const others = Promise.all([start(0), start(1)]);
		const failed = start(2, "--fail-in-round", "1").catch((error) => error);
		for (const node of fleet.nodes) await Promise.race([others, register(node, "arrays")]);

		const node = fleet.node(0);
		const spec = {
			...jobOf("arrays", { rounds: 20, patience: 1, keep: { best: { lowest: "distance" } } }),
			// A round that needs the failed site starts again only after several of these.
			aggregation: { phaseTimeoutMs: 2000 },
		};
		await expect(node.call("job.submit", { spec: { ...spec, privacy: { epsilon: 4 } } })).rejects.toThrow(
			"no record-level privacy",
		);
		const { id: job } = await node.call("job.submit", { spec });
		await approveFromInbox(fleet.nodes.slice(1), job);
		expect(await failed).toMatchObject({
			code: 1,
			stderr: expect.stringMatching(/client.py", line \d+.*\n.*\nZeroDivisionError: in the script\n$/),
		});
		await Promise.all([others, start(2)]);

		// Each round adds (1 + 2 + 2 x 3) / 4, so none has gone without the third site.
		const { history } = await node.untilCompleted(job);
		expect(history.map(named)).toEqual(near([4.5, 2.25, 0, 2.25].map((value) => ({ distance: value }))));
		expect(await weightsOf(job)).toEqual({ numpy_key: [6.75, 6.75] });
	});
});
