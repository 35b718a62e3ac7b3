import { describe, expect, it } from "vitest";
import { oversizedTestSet } from "#node/jobs/admission/testSetRoom.ts";
import { coarseSumNotices, widened } from "#node/jobs/admission/widening.ts";
import { checkAnyJob, checkSignedJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import { planJob } from "#test/src/catalog/jobPlan.ts";
import { sitesOf } from "#test/src/techniques/wideSumsForTests.ts";

const description = {
	name: "wide",
	label: { kind: "class", column: "label", classes: ["0", "1"] },
	features: { count: 64, bounds: [0, 16], scale: "unit" },
};
const privacy = { epsilon: 1, delta: 1e-10 };
const trees = (samplingRate: number) => ({
	technique: "federated_learning",
	model: { kind: "boosted_trees" },
	training: { rounds: 20, evaluateEveryRounds: 20 },
	privacy: { ...privacy, samplingRate },
});
const JOBS = {
	count: { query: { kind: "count", privacy } },
	mean: { query: { kind: "mean", column: "x0", bounds: [0, 16], privacy } },
	evaluation: { model: { kind: "trained", job: "ab", hash: "0".repeat(64) }, evaluation: { privacy } },
	trees: trees(1),
	"sampled trees": trees(0.01),
};

function job(keys: object) {
	return resolveSpecification(
		asProposed(
			checkAnyJob({ name: "wide", technique: "query", data: { set: "wide", description }, ...keys }),
		),
	);
}

describe.each(Object.entries(JOBS))("%s", (_, keys) => {
	const spec = job(keys);
	const planAt = (largestSize: number, sites = 10, asked = spec) =>
		planJob(asked, { ...sitesOf(sites), largestSize }) as SumPlan;

	it.each([3, 5, 10])(
		"is planned at every size among %i sites, and is signed with sumBits at 64 bits only",
		(sites) => {
			const widths = [1e7, 2e7, 5e7, 1e8, 2e8, 5e8, 1e9, 3.8e9, 1e10].map((size) => {
				const plan = planAt(size, sites);
				const signed = checkSignedJob(widened(spec, plan, undefined) ?? spec);
				expect("sumBits" in signed.aggregation).toBe(plan.modulusBits === 64);
				return plan.modulusBits;
			});
			expect(widths.join()).toMatch(/^(32,)+(64,)+64$/);
		},
	);

	it("keeps 32 bits while they fit, and says when 64 would be more precise", () => {
		expect(coarseSumNotices(planAt(1e5))).toEqual([]);
		const coarse = planAt(3e8, 3);
		expect(widened(spec, coarse, undefined)).toBeUndefined();
		expect(coarseSumNotices(coarse)).toEqual([expect.stringContaining("aggregation.sumBits")]);
		const wide = planAt(3e8, 3, job({ ...keys, aggregation: { sumBits: 64 } }));
		expect(wide).toMatchObject({ modulusBits: 64, total: coarse.total });
		expect(() => job({ ...keys, aggregation: { sumBits: 48 } })).toThrow(/sumBits/);
	});
});

it("gives a single organization 64 bits as soon as they are more precise", () => {
	const spec = job({ ...trees(1), technique: "differential_privacy" });
	const plan = planJob(spec, { ...sitesOf(1), largestSize: 5e8 });
	expect(widened(spec, plan, undefined)).toMatchObject({ aggregation: { sumBits: 64 } });
});

it.each([
	{ privacy: { epsilon: 1, samplingRate: 0.1 }, ring: { length: 3, modulusBits: 64 } },
	// Uncapped sums are added in limbs, whose ring does not grow with the test set.
	{ privacy: { mechanism: "none" }, ring: { length: 72, modulusBits: 32 } },
])("widens a network's final evaluation for the submitter's test set with $privacy", ({ privacy, ring }) => {
	const spec = job({
		technique: "federated_learning",
		model: { kind: "logistic_regression" },
		training: { rounds: 2, finalMetrics: "basic", expectedBatch: 100 },
		privacy,
	});
	const narrow = planJob(spec, sitesOf(10));
	expect(widened(spec, narrow, { heldOutRows: narrow.testRecordRoom! })).toBeUndefined();
	const wide = checkSignedJob(widened(spec, narrow, { heldOutRows: narrow.testRecordRoom! + 1 }));
	const plan = planJob(wide, sitesOf(10));
	expect(plan).toMatchObject({ evaluationRing: ring });
	expect(oversizedTestSet(wide, plan, { heldOutRows: 2 ** 35 })).toBeUndefined();
	expect(oversizedTestSet(wide, plan, { heldOutRows: 2 ** 35 + 1 })?.reason).toMatch(/smaller dataset/);
});
