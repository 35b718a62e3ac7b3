import { expect, test } from "vitest";
import { checkJobSpec } from "../../../../src/training/job/jobSpec.ts";
import { TREE_JOB } from "../treeJob.ts";

const sparse = { ...TREE_JOB, aggregation: { graph: "sparse" } };
const training = { algorithm: "fedavg", rounds: 4 };
const plain = { ...sparse, training, privacy: { mechanism: "none" }, robustness: { mode: "none" } };

test("a sparse graph is in the signed job only where it is asked for", () => {
	for (const job of [sparse, plain]) expect(checkJobSpec(job).aggregation.graph).toBe("sparse");
	expect(checkJobSpec({ ...sparse, aggregation: {} }).aggregation).not.toHaveProperty("graph");
});

test.each([
	["the default bound", { robustness: undefined }, /norm_bound has everybody judge/],
	["a selection", { selection: { strategy: "uniform", size: 6 } }, /leave it or selection out/],
	["cohorts", { aggregation: { graph: "sparse", cohortSize: 4 } }, /leave it or aggregation.cohortSize out/],
	[
		"a buffer",
		{ training: { ...training, schedule: "buffered", bufferSize: 4 } },
		/synchronous, not buffered/,
	],
])("a sparse graph does not go with %s", (_, keys, message) => {
	expect(() => checkJobSpec({ ...plain, ...keys })).toThrow(message);
});
