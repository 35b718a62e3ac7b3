import { describe, expect, it } from "vitest";
import { techniqueOf, traitsOf } from "#src/catalog/techniques.ts";
import { generatedTable } from "#testnet/simulate/generatedTables.ts";
import { PRIVATE, treeJob } from "./treeJobs.ts";

const { description } = generatedTable("readmissions", 0);
const kind = "explainable_boosting";

describe("a job for tables", () => {
	it.each([
		[{ kind: "boosted_tree" }, {}, /logistic_regression.*boosted_trees/],
		[{ kind, depth: 3 }, {}, /unknown key "depth"/],
		[{ kind, pairs: [["age", "height"]] }, {}, /names column "height"/],
		[{ kind, pairs: [["age", "age"]] }, {}, /two different columns/],
		[{ kind, bins: { edges: { ward: [1] } } }, {}, /is a category/],
		[{ kind, bins: { edges: { age: [18] } } }, {}, /greater than the column's lower bound/],
		[{ kind: "boosted_trees", depth: 12, bins: { count: 256 } }, {}, /Lower depth/],
		[{ kind }, { selection: { strategy: "utility", size: 3 } }, /needs privacy.mechanism/],
		[{ kind }, { technique: "differential_privacy" }, /would train without privacy/],
	])("refuses %j with %j", (model, keys, message) => {
		expect(() => treeJob(description, model, keys)).toThrow(message);
	});

	it("refuses records without a label, and those that a trainer holds", () => {
		expect(() => treeJob({ ...description, label: { kind: "none" } }, { kind })).toThrow(/no label/);
		expect(() => treeJob({ ...description, features: { heldBy: "trainer" } }, { kind })).toThrow(
			/trainer holds/,
		);
	});

	it("is unfit for a site with more records than its sums have room for", () => {
		const spec = treeJob(description, { kind });
		const unfit = (trainingRows: number) =>
			techniqueOf(spec).unfit(spec, { description, trainingRows, heldOutRows: 1, submitted: false });
		expect(unfit(100_000)).toBeUndefined();
		expect(unfit(200_000)?.reason).toMatch(/set data.maximumRecordsPerSite to 200000/);
	});

	it("is checked in time that grows with its length alone", () => {
		const wide = {
			...description,
			features: { count: 10_000, bounds: [0, 1], scale: "unit" },
			ignore: Array.from({ length: 50_000 }, (_, i) => `c${i}`),
		};
		const before = process.cpuUsage();
		treeJob(wide, { kind, bins: { by: "bounds", count: 256 } });
		expect(process.cpuUsage(before).user / 1000).toBeLessThan(2000);
	});

	it("runs at one organization alone", () => {
		const spec = treeJob(description, { kind }, { technique: "differential_privacy", privacy: PRIVATE });
		expect(traitsOf(spec)).toMatchObject({ run: "alone", rounds: 30, promise: PRIVATE });
	});
});
