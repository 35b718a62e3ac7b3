/** A job continues by itself when a trainer that was interrupted in mid-round is back. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { findPython } from "../python.ts";
import { digitsJob, Fleet, type FleetNode } from "./fleet.ts";

const TEST_MS = 120_000;
const { program: PYTHON, hasNumpy: HAS_NUMPY } = findPython();
const CODE = join(import.meta.dirname, "fixtures/digits-trainer");
const SDK = join(import.meta.dirname, "../../sdk/python/src");
const NAME = "digits-trainer";
const ROUNDS = 3;

/** Runs a script that gets Ctrl-C while it evaluates in its second round. */
const INTERRUPTED = `
import runpy, sys
from althing_node import trainer
serve = trainer.serve
def interrupted(name, model, digests):
    answers = [model.evaluate]
    def evaluate(*given):
        if not answers:
            raise KeyboardInterrupt
        return answers.pop()(*given)
    model.evaluate = evaluate
    serve(name, model, digests)
trainer.serve = interrupted
sys.argv.pop(0)
runpy.run_path(sys.argv[0], run_name="__main__")
`;

/** Runs a script with its records in the opposite order. */
const REORDERED = `
import runpy, sys
from althing_node import trainer
serve = trainer.serve
trainer.serve = lambda name, model, digests: serve(name, model, digests[::-1])
sys.argv.pop(0)
runpy.run_path(sys.argv[0], run_name="__main__")
`;

let fleet: Fleet;
const children: ChildProcess[] = [];

function startTrainer(node: FleetNode, wrapper?: string): Promise<unknown> {
	const script = [join(CODE, "train.py"), join(node.directory, "digits.csv")];
	const child = spawn(PYTHON, wrapper === undefined ? script : ["-c", wrapper, ...script], {
		env: { PYTHONPATH: SDK, ALTHING_DATA_DIR: node.directory, PYTHONDONTWRITEBYTECODE: "1" },
		stdio: "ignore",
	});
	children.push(child);
	return once(child, "exit");
}

/** Submits a job, and resolves when the first node's trainer has been interrupted. */
async function interruptedJob(nodes: readonly FleetNode[], keys: object) {
	const exits = nodes.map((node, place) => startTrainer(node, place === 0 ? INTERRUPTED : undefined));
	const label = { kind: "class", column: "digit", classes: [..."0123456789"] };
	const description = { name: "digits-v1", label, features: { heldBy: "trainer" } };
	const set = `held-${children.length}`;
	for (const node of nodes) {
		await expect
			.poll(async () => (await node.call("trainer.show", { name: NAME })).attached, { timeout: 30_000 })
			.toBe(true);
		await node.call("data.add", { name: set, path: `trainer://${NAME}`, description });
	}
	const { id } = await fleet.node(0).call("job.submit", {
		spec: {
			...digitsJob({ set }),
			model: { kind: "trainer", name: NAME },
			training: { rounds: ROUNDS, expectedBatch: 300, evaluateEveryRounds: 1 },
			privacy: { mechanism: "distributed_gaussian", epsilon: 2, delta: 1e-6, samplingRate: 0.2 },
			...keys,
		},
	});
	await exits[0];
	return { id, exits };
}

async function expectPaidInFull(id: string, survivors: number): Promise<void> {
	const { history } = await fleet.node(0).untilCompleted(id);
	expect(history.map((round) => round.survivors.length)).toEqual(new Array(ROUNDS).fill(survivors));
	expect(history.at(-1)?.epsilonSpent).toBeCloseTo(2, 1);
}

describe.skipIf(!HAS_NUMPY)("a trainer that is interrupted and started again", { timeout: TEST_MS }, () => {
	beforeAll(async () => {
		fleet = await Fleet.start(4, () => ({ budgets: { epsilon: 8, delta: 1e-5 } }));
		await fleet.found({ privacyFloor: { techniques: ["distributed_gaussian", "site_gaussian"] } });
		await fleet.addDigits();
		for (const node of fleet.nodes) await node.call("trainer.add", { name: NAME, folder: CODE });
	}, TEST_MS);
	afterAll(() => {
		for (const child of children) child.kill();
		return fleet?.end();
	});

	it("continues a single organization's job, also after a resume that came too early", async () => {
		const node = fleet.node(0);
		const { id } = await interruptedJob([node], { technique: "differential_privacy" });
		const waiting = () => node.untilJob(id, ({ reason }) => /continues when its trainer/.test(`${reason}`));
		await waiting();
		await node.call("job.resume", { job: id });
		await waiting();
		await Promise.all([startTrainer(node), expectPaidInFull(id, 1)]);
	});

	it("rejoins a round that needs it", async () => {
		const aggregation = { minimumSurvivors: 4, phaseTimeoutMs: 5000 };
		const { id, exits } = await interruptedJob(fleet.nodes, { aggregation });
		await Promise.all([...exits, startTrainer(fleet.node(0)), expectPaidInFull(id, 4)]);
	});

	it("rejoins a round under MPC, also after a start with the wrong records", {}, async () => {
		const { id, exits } = await interruptedJob(fleet.nodes, {
			training: { algorithm: "fedavg", rounds: ROUNDS, localBatch: 128, evaluateEveryRounds: 1 },
			privacy: { mechanism: "site_gaussian", epsilon: 2, delta: 1e-6, samplingRate: 0.2 },
			robustness: { mode: "secret_sharing", rule: "coordinate_median", attackers: 1 },
			aggregation: { phaseTimeoutMs: 10_000 },
		});
		void startTrainer(fleet.node(0), REORDERED);
		await fleet
			.node(0)
			.untilJob(id, ({ reason }) => /have changed.*continues when its trainer/.test(`${reason}`));
		await Promise.all([...exits, startTrainer(fleet.node(0)), expectPaidInFull(id, 4)]);
	});
});
