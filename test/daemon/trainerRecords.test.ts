/** A private job on more records than float32 can number. */
import { spawn, spawnSync } from "node:child_process";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { expect, it } from "vitest";
import { digitsJob, Fleet } from "./fleet.ts";

const TEST_MS = 400_000;
const PYTHON = process.env.ALTHING_PYTHON ?? "/usr/bin/python3";
const HAS_NUMPY = spawnSync(PYTHON, ["-c", "import numpy"]).status === 0;
const SDK = join(import.meta.dirname, "../../sdk/python/src");
const [NAME, BEYOND, RATE] = ["large", 500_000, 0.01];
/** Prints the indices from 2^24 on that were sampled. */
const TRAINER = `
import numpy
from althing_node.trainer import serve
sampled = []
class Model:
    layout, base = [("weight", [1])], "0" * 64
    def read(self): return numpy.zeros(1, numpy.float32)
    def write(self, parameters): pass
    def evaluate(self, records, bound): return 0, 0
    def gradient_sum(self, records): return numpy.full(1, float(len(records)))
    def clipped_sum(self, records, norm):
        sampled.extend(records[records >= 2**24].tolist())
        return self.gradient_sum(records) * min(1, norm), 0
serve("${NAME}", Model(), [numpy.random.default_rng(1).bytes(32 * (2**24 + ${BEYOND}))])
print(sampled)
`;

it.skipIf(!HAS_NUMPY)(
	"samples records beyond 2^24 like all others",
	{ timeout: TEST_MS },
	async ({ onTestFinished }) => {
		const fleet = await Fleet.start(1, () => ({ budgets: { epsilon: 8, delta: 1e-5 } }));
		onTestFinished(() => fleet.end());
		const node = fleet.node(0);
		await node.call("trainer.add", {
			name: NAME,
			folder: join(import.meta.dirname, "fixtures/digits-trainer"),
		});
		const child = spawn(PYTHON, ["-B", "-c", TRAINER], {
			env: { PYTHONPATH: SDK, ALTHING_DATA_DIR: node.directory },
			stdio: ["ignore", "pipe", "inherit"],
		});
		onTestFinished(() => void child.kill());
		const printed = json(child.stdout) as Promise<number[]>;
		await expect
			.poll(async () => (await node.call("trainer.show", { name: NAME })).records, {
				timeout: TEST_MS,
				interval: 500,
			})
			.toBe(2 ** 24 + BEYOND);
		const label = { kind: "class", column: "outcome", classes: ["home", "stays"] };
		const description = { name: NAME, label, features: { heldBy: "trainer" } };
		await node.call("data.add", { name: NAME, path: `trainer://${NAME}`, description });
		await expect
			.poll(async () => (await node.call("data.show", { name: NAME })).reading, {
				timeout: TEST_MS,
				interval: 500,
			})
			.toBeFalsy();
		const { id } = await node.call("job.submit", {
			spec: {
				...digitsJob({ set: NAME }),
				technique: "differential_privacy",
				model: { kind: "trainer", name: NAME },
				training: { rounds: 1, expectedBatch: 140_000 },
				privacy: { mechanism: "distributed_gaussian", epsilon: 2, delta: 1e-9, samplingRate: RATE },
			},
		});
		await node.untilJob(id, ({ state }) => state === "completed");
		const sampled = await printed;
		expect(new Set(sampled).size).toBe(sampled.length);
		expect(Math.max(...sampled)).toBeLessThan(2 ** 24 + BEYOND);
		// Four fifths are training records. The standard deviation is 45.
		for (const parity of [0, 1])
			expect(
				Math.abs(sampled.filter((index) => index % 2 === parity).length - 0.4 * RATE * BEYOND),
			).toBeLessThan(270);
	},
);
