/** Jobs at the edges of their keys' ranges, each of which once broke a node or failed after it was accepted. */

import { afterAll, expect, test } from "vitest";
import { planEncoding } from "../../src/privacy/fixedPoint.ts";
import { MAX_SIGMA } from "../../src/privacy/integerNoise.ts";
import { nameOf, type Table } from "./generator/tables.ts";
import type { Mapping } from "./generator/vocabulary.ts";
import { runInProcess } from "./runners/inProcess.ts";
import { Sites } from "./runners/sites.ts";

const sites = new Sites();
afterAll(() => sites.remove());

function run({ data, ...keys }: Mapping & { data?: Mapping }) {
	const isVertical = data?.records !== undefined;
	const table: Table = { units: 60, label: "binary", hasPersons: false, cells: "clean", isVertical };
	const file = { name: "edge", ...keys, data: { set: nameOf(table), ...data } };
	return runInProcess({ file, table, members: 3, stretched: [] }, sites);
}

const EXACT = { mechanism: "none" };
const AGE = { column: "age", bounds: [0, 120] };
const noised = (epsilon: number, delta = 1e-6) => ({ mechanism: "distributed_gaussian", epsilon, delta });
const query = (keys: Mapping) => ({
	technique: "query",
	query: { privacy: { epsilon: 1, delta: 1e-6 }, ...keys },
});
const bins = (column: string, cells: number) => ({
	column,
	edges: Array.from({ length: cells + 1 }, (_, at) => at),
});
const training = (keys: Mapping) => ({ model: { kind: "logistic_regression" }, ...keys });
const program = (keys: Mapping, privacy: Mapping = EXACT) => ({
	technique: "secure_mpc",
	protocol: "secret_sharing",
	program: keys,
	privacy,
});
const vertical = (privacy: Mapping) => ({
	technique: "vertical_learning",
	data: { records: 60, classes: ["well", "ill"] },
	model: { kind: "split_logistic_regression" },
	training: { epochs: 3, batch: 32 },
	privacy,
});

test.for(
	Object.entries({
		"vertical learning at a small epsilon": vertical(noised(0.1)),
		"a table of 65,536 cells": query({ kind: "contingencyTable", by: [bins("age", 256), bins("days", 256)] }),
		"a program at a large epsilon": program({ name: "sum", ...AGE }, noised(30)),
	}),
)("completes %s", { tags: "slow" }, async ([, job]) => {
	expect(await run(job)).toEqual({ end: "completed" });
});

test.for<[string, Mapping, string]>([
	["a job larger than a proposal", query({ kind: "histogram", by: bins("cost", 30_000) }), "job.too_large"],
	["a program's unknown column", program({ name: "sum", ...AGE, column: "height" }), "query.unknown_column"],
	["a program's sum of categories", program({ name: "sum", ...AGE, column: "arm" }), "query.not_numeric"],
	[
		"a program's unknown category",
		program({ name: "sum", ...AGE, where: [{ column: "arm", equals: "none" }] }),
		"query.unknown_category",
	],
	[
		"a program that would exceed its delta",
		program({ name: "sum", ...AGE }, noised(60)),
		"cannot be guaranteed",
	],
	["vertical learning that would exceed its delta", vertical(noised(1, 1e-20)), "cannot be guaranteed"],
	[
		"a norm bound that no grid can hold",
		training({ privacy: EXACT, aggregation: { updateNormBound: 1e-310 }, compression: { bits: 8 } }),
		"too small to quantize",
	],
	[
		"loss reports with more noise than can be sampled",
		training({
			privacy: { ...noised(0.01), samplingRate: 1 },
			training: { rounds: 2000, expectedBatch: 500 },
			selection: { strategy: "utility", size: 3 },
		}),
		"loss reports",
	],
])("refuses %s", async ([, job, reason]) => {
	expect(await run(job)).toEqual({ end: "refused", reason: expect.stringContaining(reason) });
});

test("keeps a large model's noise within the sampler's range", () => {
	const request = { length: 25e6, clippingNorm: 1, maximumContributors: 4, perSiteBound: 16 };
	const { sensitivity } = planEncoding({ ...request, largestNoiseMultiplier: 200 });
	expect(100 * sensitivity).toBeLessThanOrEqual(MAX_SIGMA);
	expect(() => planEncoding({ ...request, largestNoiseMultiplier: 2000 })).toThrow("less noise");
});
