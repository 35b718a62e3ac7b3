/** What organizations do from Python: train a model by code of their own, follow jobs, read models and budgets. */
import { type ChildProcess, execFile, spawn, spawnSync } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { digitsJob, digitsSlice, Fleet, type FleetNode } from "./fleet.ts";

const TEST_MS = 90_000;
/** All tests of the Python package, which take about half a minute of processor time. */
const SDK_TESTS_MS = 600_000;
/** Of Python packages, from wherever pip has them. */
const INSTALL_MS = 300_000;
const HAS_PYTHON =
	spawnSync("python3", ["-c", "import sys, pip; sys.exit(sys.version_info < (3, 11))"]).status === 0;
const SDK = join(import.meta.dirname, "../../sdk/python");
const CODE = join(import.meta.dirname, "fixtures/digits-trainer");
const DESCRIPTION = {
	name: "digits-v1",
	label: { kind: "class", column: "digit", classes: Array.from({ length: 10 }, (_, digit) => `${digit}`) },
	features: { heldBy: "trainer" },
};

/** Where there is none, pip installs them. */
const GIVEN_PACKAGES = process.env.ALTHING_PYTHON_PACKAGES;

let packages = "";
let fleet: Fleet;

function environmentOf(node: FleetNode, more: Record<string, string> = {}) {
	return { ...process.env, PYTHONPATH: packages, ALTHING_DATA_DIR: node.directory, ...more };
}

interface Trainer {
	readonly child: ChildProcess;
	/** All that it prints, once it has ended. */
	readonly told: Promise<string>;
}

/** The process that trains for a node, attached when it resolves. */
async function startTrainer(node: FleetNode): Promise<Trainer> {
	const child = spawn("python3", [join(CODE, "train.py"), join(node.directory, "digits.csv")], {
		env: environmentOf(node, { PYTHONDONTWRITEBYTECODE: "1" }),
		stdio: ["ignore", "pipe", "inherit"],
	});
	const told = text(child.stdout);
	await expect
		.poll(async () => (await node.call("trainer.show", { name: "digits-trainer" })).attached, {
			timeout: 30_000,
		})
		.toBe(true);
	return { child, told };
}

describe.skipIf(!HAS_PYTHON)("from Python", () => {
	beforeAll(async () => {
		fleet = await Fleet.start(3, () => ({ budgets: { epsilon: 8, delta: 1e-5 } }));
		await fleet.found();
		if (GIVEN_PACKAGES !== undefined) {
			packages = [join(SDK, "src"), GIVEN_PACKAGES].join(delimiter);
			return;
		}
		packages = await mkdtemp(join(tmpdir(), "althing-python-"));
		await promisify(execFile)("python3", [
			"-m",
			"pip",
			"install",
			"--quiet",
			"--target",
			packages,
			`${SDK}[notebook]`,
		]);
	}, INSTALL_MS + TEST_MS);

	afterAll(async () => {
		await fleet?.end();
		if (GIVEN_PACKAGES === undefined) await rm(packages, { recursive: true, force: true });
	});

	it("organizations train a model by their own code, in private, over the kill of a process and of a node", {
		timeout: TEST_MS,
	}, async () => {
		const name = "digits-trainer";
		const trainers = await Promise.all(
			fleet.nodes.map(async (node, index) => {
				await writeFile(join(node.directory, "digits.csv"), digitsSlice(index, 3));
				// The last node starts its process by itself.
				const command = ["env", `PYTHONPATH=${packages}`, "python3", join(CODE, "train.py"), "digits.csv"];
				const start = index === 2 ? { start: { command, directory: node.directory } } : {};
				await node.call("trainer.add", { name, folder: CODE, ...start });
				const trainer = index === 2 ? undefined : await startTrainer(node);
				await node.call("data.add", { name: "held", path: `trainer://${name}`, description: DESCRIPTION });
				return trainer;
			}),
		);
		const { model } = await fleet.node(0).call("trainer.show", { name });
		const spec = { ...digitsJob({ rounds: 12, set: "held" }), model };
		const { id } = await fleet.node(0).call("job.submit", { spec });
		await fleet.node(0).untilJob(id, ({ history }) => history.length >= 3);
		trainers[1]!.child.kill("SIGKILL");
		trainers[1] = await startTrainer(fleet.node(1));
		await fleet.node(0).untilJob(id, ({ history }) => history.length >= 6);
		// Its trainer goes on training meanwhile, and attaches again by itself.
		await fleet.node(0).kill();
		await fleet.node(0).start();
		const { history, finalEvaluation } = await fleet.node(0).untilCompleted(id);
		expect(finalEvaluation?.accuracy).toBeGreaterThan(0.6);
		expect(history.at(-1)?.epsilonSpent).toBeGreaterThan(1);
		// Every process has the trained model, and ends.
		const told = await Promise.all([trainers[0]?.told, trainers[1]?.told]);
		expect(told[0]).toMatch(/^weights \d/);
		expect(new Set(told)).toHaveLength(1);
	});

	it("a node is called, followed and read", { timeout: SDK_TESTS_MS }, async () => {
		const node = fleet.node(0);
		await node.call("data.add", {
			name: "digits-8x8",
			path: join(node.directory, "digits.csv"),
			description: "digits-8x8",
		});
		const spec = { ...digitsJob({ rounds: 12 }), technique: "differential_privacy" };
		const { id } = await node.call("job.submit", { spec });
		await node.untilCompleted(id);
		const { stderr } = await promisify(execFile)(
			"python3",
			["-m", "unittest", "discover", "--start-directory", join(SDK, "tests")],
			{ env: environmentOf(node, { ALTHING_JOB: id, PYTHONDONTWRITEBYTECODE: "1" }) },
		);
		expect(stderr).toMatch(/\nOK/);
	});
});
