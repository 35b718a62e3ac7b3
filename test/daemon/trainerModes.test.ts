/** Organizations' own trainers where the node takes the steps: with noise at the site, and with records that raise. */
import { spawn } from "node:child_process";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { findPython } from "../python.ts";
import { digitsJob, Fleet, type FleetNode } from "./fleet.ts";

const TEST_MS = 90_000;
const { program: PYTHON, hasNumpy: HAS_NUMPY } = findPython();
const CODE = join(import.meta.dirname, "fixtures/digits-trainer");
const SDK = join(import.meta.dirname, "../../sdk/python/src");
const NAME = "digits-trainer";
const ROUNDS = 4;

/** Runs a script in which every 50th record has a label that is no digit, and raises. */
const FAILING = `
import runpy, sys, numpy
load = numpy.loadtxt
def with_typing_errors(*given, **named):
    rows = load(*given, **named)
    rows[::50, -1] = 99
    return rows
numpy.loadtxt = with_typing_errors
sys.argv.pop(0)
runpy.run_path(sys.argv[0], run_name="__main__")
`;

let fleet: Fleet;

/** The process that trains for a node, attached when it resolves. @returns all that it prints, once it has ended */
async function startTrainer(node: FleetNode, fails: boolean): Promise<{ readonly told: Promise<string> }> {
	const script = [join(CODE, "train.py"), join(node.directory, "digits.csv")];
	const child = spawn(PYTHON, fails ? ["-c", FAILING, ...script] : script, {
		env: { PYTHONPATH: SDK, ALTHING_DATA_DIR: node.directory, PYTHONDONTWRITEBYTECODE: "1" },
		stdio: ["ignore", "pipe", "inherit"],
	});
	const told = text(child.stdout);
	await expect
		.poll(async () => (await node.call("trainer.show", { name: NAME })).attached, { timeout: 30_000 })
		.toBe(true);
	return { told };
}

describe.skipIf(!HAS_NUMPY)("organizations' own trainers", () => {
	beforeAll(async () => {
		fleet = await Fleet.start(3, () => ({ budgets: { epsilon: 8, delta: 1e-5 } }));
		await fleet.found({ privacyFloor: { techniques: ["site_gaussian"] } });
		await fleet.addDigits();
	}, TEST_MS);
	afterAll(() => fleet?.end());

	it("take private steps with control variates, beside a personal model, and nobody sees that records fail", {
		timeout: TEST_MS,
	}, async () => {
		const classes = Array.from({ length: 10 }, (_, digit) => `${digit}`);
		const label = { kind: "class", column: "digit", classes };
		const description = { name: "digits-v1", label, features: { heldBy: "trainer" } };
		const trainers = await Promise.all(
			fleet.nodes.map(async (node, place) => {
				await node.call("trainer.add", { name: NAME, folder: CODE });
				const trainer = await startTrainer(node, place === 2);
				await node.call("data.add", { name: "held", path: `trainer://${NAME}`, description });
				return trainer;
			}),
		);
		const { id } = await fleet.node(0).call("job.submit", {
			spec: {
				...digitsJob({ set: "held" }),
				model: { kind: "trainer", name: NAME },
				training: { algorithm: "scaffold", rounds: ROUNDS, localLearningRate: 0.5, localBatch: 128 },
				privacy: { mechanism: "site_gaussian", epsilon: 7, delta: 1e-6, samplingRate: 0.2 },
				personalization: { method: "ditto" },
				// Local steps take their time where a machine does much else.
				aggregation: { phaseTimeoutMs: 5000, contributionTimeoutMs: 30_000 },
			},
		});
		const seen = await Promise.all(fleet.nodes.map((node) => node.untilCompleted(id)));
		const [first, , failing] = seen.map(({ history }) => history);
		// Model and figure both have noise; guessing is right once in ten.
		expect(first?.at(-1)?.accuracy).toBeGreaterThan(0.3);
		expect(first?.map(({ survivors }) => survivors.length)).toEqual(new Array(ROUNDS).fill(3));
		// It has paid for every round.
		expect(failing?.map(({ epsilonSpent }) => epsilonSpent)).toEqual(
			first?.map(({ epsilonSpent }) => epsilonSpent),
		);
		await fleet.node(2).untilLogged(({ msg }) => /cannot compute some records/.test(`${msg}`));
		// Every process ends with its organization's own model.
		const told = await Promise.all(trainers.map((trainer) => trainer.told));
		expect(new Set(told)).toHaveLength(3);
	});
});
