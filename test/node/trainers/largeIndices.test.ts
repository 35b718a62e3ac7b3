/** Records that float32 cannot number, from the sampler to a Python trainer. heldRecords.test.ts splits that many. */
import { join } from "node:path";
import { expect, it } from "vitest";
import { batchOfExamples } from "#src/data/batches/exampleBatches.ts";
import { poissonSample } from "#src/data/batches/poissonSampling.ts";
import type { Dataset } from "#src/data/dataset.ts";
import { featureOfIndex } from "#src/techniques/training/local/recordIndices.ts";
import { findPython } from "../../python.ts";
import { openBench } from "../../replay/trainers/trainerBench.ts";

const { program: PYTHON, hasNumpy: HAS_NUMPY } = findPython();
const SDK = join(import.meta.dirname, "../../../sdk/python/src");
const [BEYOND, RATE] = [400_000, 0.01];
/** Prints the indices from 2^24 on that were sampled. It reads no record, so it attaches only a few. */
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
        # The last call is the step. Earlier ones test the clipping.
        sampled[:] = records[records >= 2**24].tolist()
        return self.gradient_sum(records) * min(1, norm), 0
input()
serve("replay", Model(), [numpy.random.default_rng(1).bytes(32 * 100)])
print(sampled)
`;

it.skipIf(!HAS_NUMPY)(
	"samples records beyond 2^24 like all others",
	{ tags: "slow" },
	async ({ onTestFinished }) => {
		const rows = 2 ** 24 + BEYOND;
		const examples = poissonSample(rows, RATE);
		const records: Dataset = {
			columns: ["index"],
			labelNames: [],
			rows,
			features: new Float32Array(rows),
			labels: new Float32Array(rows),
		};
		for (const index of examples) records.features[index] = featureOfIndex(index);
		const bench = await openBench([PYTHON, "-B", "-c", TRAINER], { PYTHONPATH: SDK });
		onTestFinished(() => bench.close());

		const observed = await bench.observe("indices", [], batchOfExamples(records, examples, 1));

		const sampled: number[] = JSON.parse(String(observed?.course.at(-1)));
		expect(sampled).toEqual([...examples.filter((index) => index >= 2 ** 24)]);
		expect(new Set(sampled).size).toBe(sampled.length);
		expect(Math.max(...sampled)).toBeLessThan(rows);
		// The standard deviation is 45.
		for (const parity of [0, 1])
			expect(
				Math.abs(sampled.filter((index) => index % 2 === parity).length - (RATE * BEYOND) / 2),
			).toBeLessThan(270);
	},
);
