/** The bound on vectors that are mostly noise: honest ones keep to it, garbage can be told from them, nothing else is told. */
import { expect, test } from "vitest";
import { largestProjectedNorm } from "#crypto/masking/signProjection.ts";
import { fromRing } from "#src/privacy/fixedPoint.ts";
import { checkJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { trainingCharges } from "#src/techniques/training/plan/charges.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { inputValidationRules, normBoundAfter } from "#src/techniques/training/release/robustUpdate.ts";
import { digitsJob, digitsSites, type Overrides, TestFederation, WHO } from "../../federation.ts";

const robustness = { mode: "norm_bound", clientMomentum: 0 };
const ofClients: Overrides = {
	training: { algorithm: "fedavg", expectedBatch: undefined, localEpochs: 1, localBatch: 64 },
	privacy: { mechanism: "distributed_gaussian", unit: "client", epsilon: 16, delta: 1e-6, clippingNorm: 1 },
};

test.each([
	["records", {}],
	["organizations", ofClients],
])("with noise in shares for %s holds whoever keeps to the job, and the sum is the same", async (_, of) => {
	const bounded = digitsJob({ ...of, robustness });
	const free = planTraining(digitsJob(of), WHO);
	const federation = await TestFederation.create(bounded, digitsSites(5));
	try {
		const { plan, state } = federation;
		const { normBound, ...rules } = inputValidationRules(bounded, plan, state);
		expect(rules).toEqual({ coordinates: plan.layout.update, hidesLengths: true });
		// The ring is larger, and nothing else of the plan differs.
		expect(largestProjectedNorm(plan.encoding.modulusBits)).toBeGreaterThanOrEqual(normBound);
		expect({ ...plan.encoding, modulusBits: 0 }).toEqual({ ...free.encoding, modulusBits: 0 });
		expect(plan.noise).toEqual(free.noise);
		for (const site of [0, 4]) {
			const { vector } = await federation.contribution(site);
			const update = fromRing(vector.subarray(0, plan.layout.update), plan.encoding.modulusBits);
			const length = Math.hypot(...update);
			expect(length).toBeGreaterThan(0);
			expect(1.5 * length).toBeLessThan(normBound);
		}
		expect(state.normBound).toBeUndefined();
		expect(normBoundAfter(bounded, plan, state, [normBound])).toEqual({});
		// It costs what the job costs, beside a certainty that is not one, and is given back like it.
		const facts = { round: 0, level: 0, newCycles: 0, samplerDistance: 0 };
		const [charge] = trainingCharges(bounded, plan, WHO, facts);
		const [before] = trainingCharges(digitsJob(of), free, WHO, facts);
		expect(charge).toEqual({ ...before, extraDelta: charge?.extraDelta });
		expect(charge!.extraDelta - before!.extraDelta).toBeCloseTo(1e-13, 20);
	} finally {
		federation.dispose();
	}
});

test("is refused where something would be carried from round to round, or be told", () => {
	const refusal = (choice: object, more: Overrides = {}) => {
		const { robustness: _, ...spec } = digitsJob(more);
		return () => checkJobSpec({ ...spec, robustness: choice });
	};
	expect(refusal(robustness)).not.toThrow();
	expect(refusal({ mode: "norm_bound" })).toThrow(/clientMomentum must be 0/);
	expect(refusal({ mode: "reputation", attackers: 1 })).toThrow(/reveals 17 projections.*Use norm_bound/);
	expect(refusal(robustness, { compression: { coordinates: "random", share: 0.5 } })).toThrow(
		/without compression/,
	);
});

test("is refused where noise and batch leave no room in any ring", () => {
	const training = { expectedBatch: 300_000 };
	expect(() => planTraining(digitsJob({ training, robustness }), WHO)).toThrow(
		/too large to distinguish them from invalid vectors/,
	);
});
