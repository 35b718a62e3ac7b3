/** What keeps a federation's noise close to a curator's: smaller shares in fast rounds, a fine grid and short float32 sums. */
import { describe, expect, it } from "vitest";
import { settingOf } from "#node/jobs/tasks/roundCosts.ts";
import { fastSetOf } from "#protocols/aggregation/fast/rules.ts";
import { BatchedTrainer } from "#src/learning/engine/batchedTrainer.ts";
import { createOnnxBackend } from "#src/learning/engine/onnxBackend.ts";
import type { Backend } from "#src/learning/engine/operations.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { withUnit } from "#src/privacy/budget/units.ts";
import { requireCovered } from "#src/privacy/kernel/coverage.ts";
import { splitShare } from "#src/privacy/noiseShares.ts";
import { MEASURING_ROUNDS } from "#src/techniques/training/job/automaticChoice.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { LocalTrainer } from "#src/techniques/training/local/contribution.ts";
import { trainingCharges } from "#src/techniques/training/plan/charges.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { splitShareOf } from "#src/techniques/training/plan/trainingPlan.ts";
import { initialState } from "#src/techniques/training/release/globalState.ts";
import { applyRelease } from "#src/techniques/training/release/release.ts";
import { training } from "#src/techniques/training/technique.ts";
import { digitsJob, digitsSites, type Overrides, WHO } from "./federation.ts";

const SET = { members: 5, tolerated: 2 };
const SEED = new Uint8Array(32);
const PRIVACY = { epsilon: 8, samplingRate: 0.5 };
const CORRELATED = { epsilon: 8, correlation: "tree", minimumSeparation: 2 };
const AUTOMATIC = { optimizer: "automatic", rounds: 40, serverLearningRate: 1 };

const proposed = (overrides?: Overrides) => training.proposed!(digitsJob(overrides)) as ResolvedJobSpec;

describe("a plan", () => {
	it.each([100, 700, 1280, 4000, 25_000])(
		"has at most 1.15 times a curator's noise at a batch of %i",
		(expectedBatch) => {
			const plan = planTraining(proposed({ training: { expectedBatch } }), WHO);
			const { sigmaFast } = splitShareOf(plan, plan.noise[0]!, SET)!;
			const factor = (sigmaFast * Math.sqrt(5)) / (plan.noiseMultiplier * plan.encoding.scale);
			expect(factor).toBeGreaterThan(Math.sqrt(5 / 4));
			expect(factor).toBeLessThan(1.15);
		},
	);

	it("splits no share with correlated noise, or if nobody may drop out", () => {
		const plans = [
			planTraining(proposed({ privacy: CORRELATED }), WHO),
			planTraining(proposed(), { ...WHO, minimumSurvivors: 5 }),
		];
		for (const plan of plans) expect(splitShareOf(plan, plan.noise[0]!, SET)).toBeUndefined();
	});

	// Spec: FAST-11
	it("splits no share for sums of two, whose epsilon depends on no other member", () => {
		const set = fastSetOf({ members: ["a", "b", "c", "d"], corruption: 0 }, 4);
		const splits = [2, 3].map((minimumSurvivors) => {
			const spec = proposed({ aggregation: { minimumSurvivors } });
			const plan = planTraining(spec, { participants: 4, corruption: 0, minimumSurvivors });
			return splitShareOf(plan, plan.noise[0]!, set) !== undefined;
		});
		expect(splits).toEqual([false, true]);
	});

	it("keeps the coarser grid if validation has no room for the finer one", () => {
		const model = { kind: "multilayer_perceptron", hidden: [1024] };
		const findScale = (robustness: object) =>
			planTraining(proposed({ model, robustness }), WHO).encoding.scale;
		expect(findScale({ mode: "norm_bound", clientMomentum: 0 })).toBeLessThan(findScale({ mode: "none" }));
	});

	it("charges the samplers' slack twice", () => {
		const facts = { round: 0, level: 0, samplerDistance: 2 ** -60, newCycles: 0 };
		const spec = proposed();
		const plan = planTraining(spec, WHO);
		const { shareCounts: _, ...unsplit } = plan;
		const [split, whole] = [plan, unsplit].map(
			(one) => trainingCharges(spec, one, WHO, facts)[0]!.extraDelta,
		);
		expect(split! / whole!).toBeCloseTo(2, 6);
	});
});

describe("a share", () => {
	const counts = { minimumSurvivors: 4, knownShares: 1 };

	it("is split into parts of at least 4 units", () => {
		expect(splitShare(8, counts, SET)).toMatchObject({
			sigmaFast: expect.closeTo(Math.sqrt(48)),
			sigmaTopUp: expect.closeTo(4),
		});
		expect(splitShare(7.99, counts, SET)).toBeUndefined();
		expect(splitShare(7, { ...counts, minimumSurvivors: 2 }, SET)).toBeUndefined();
	});

	it.each([{ members: 4 }, { tolerated: 0 }])("stays whole for a set with %o", (other) => {
		expect(splitShare(1000, counts, { ...SET, ...other })).toBeUndefined();
	});
});

describe("a contribution", () => {
	it.each<Overrides>([
		{},
		{ privacy: { ...PRIVACY, clipping: "adaptive" } },
		{ privacy: { epsilon: 8, unit: "client" }, training: { expectedBatch: undefined } },
		{ compression: {} },
	])("has two vectors that differ in the update, under one charge, with %o", async (overrides) => {
		const spec = proposed(overrides);
		const plan = planTraining(spec, WHO);
		const trainer = await createTrainer({ model: plan.model });
		const site = new LocalTrainer({ spec, plan, data: digitsSites(5)[0]!, trainer });
		const { vector, fast, draws } = await site.contribute(
			0,
			initialState(spec, plan, "job", SEED),
			{},
			undefined,
			SET,
		);
		await trainer.dispose();

		const { update } = plan.layout;
		expect(fast!.vector.subarray(update)).toEqual(vector.subarray(update));
		expect(fast!.vector).not.toEqual(vector);
		const setting = settingOf({ spec, participation: WHO }, 0);
		const charges = trainingCharges(spec, plan, WHO, {
			round: 0,
			level: 0,
			samplerDistance: 0,
			newCycles: 0,
		});
		const costs = withUnit(charges, setting.promise);
		expect(() => requireCovered(draws, costs, setting)).not.toThrow();
		const moreKnown = { ...setting, shares: { ...setting.shares!, known: 2 } };
		expect(() => requireCovered(draws, costs, moreKnown)).toThrow("less noise");
	});

	it.each([{}, AUTOMATIC])("adds no more rows in float32 than the plan assumes, with %o", async (keys) => {
		const spec = proposed({ training: { ...keys, expectedBatch: 1280 } });
		const plan = planTraining(spec, WHO);
		const backend = await createOnnxBackend(plan.model);
		const sizes: number[] = [];
		const run: Backend["run"] = (kind, inputs) => {
			if (kind === "flat") sizes.push(inputs.size);
			return backend.run(kind, inputs);
		};
		const trainer = new BatchedTrainer(plan.model, {
			name: "watched",
			run,
			dispose: () => backend.dispose(),
		});
		const site = new LocalTrainer({ spec, plan, data: digitsSites(1)[0]!, trainer });
		let state = initialState(spec, plan, "job", SEED);
		for (let round = 0; sizes.length === 0 && round <= MEASURING_ROUNDS; round++) {
			const { vector: sum } = await site.contribute(round, state);
			({ state } = applyRelease({ spec, plan, state, round, sum, survivors: 1 }));
		}
		await trainer.dispose();
		expect([plan.summation?.chunkRows, Math.max(...sizes)]).toEqual([128, 128]);
	});
});

describe("a large batch", () => {
	const large = (overrides: Overrides = {}) =>
		planTraining(proposed({ ...overrides, training: { expectedBatch: 4000 } }), WHO);

	it("is shuffled, unless it is compressed or its noise is correlated", () => {
		expect(large().summation).toEqual({ chunkRows: 256, isShuffled: true });
		for (const other of [{ compression: {} }, { privacy: CORRELATED }])
			expect(large(other).summation).toEqual({ chunkRows: 128 });
	});

	it("has the same sum in an order of its own each time", async () => {
		const { model, parameterCount, summation } = large();
		const backend = await createOnnxBackend(model);
		const orders: string[] = [];
		const run: Backend["run"] = (kind, inputs) => {
			orders.push(inputs.labels.join(""));
			return backend.run(kind, inputs);
		};
		const trainer = new BatchedTrainer(model, { name: "watched", run, dispose: () => backend.dispose() });
		const { train } = digitsSites(1)[0]!;
		const sumWith = async (how: typeof summation) =>
			(
				await trainer.clippedGradientSum(new Float32Array(parameterCount), train, {
					mode: "flat",
					norm: 1,
					...how,
				})
			).sum;

		const sums = [await sumWith({ chunkRows: 256 }), await sumWith(summation), await sumWith(summation)];
		await trainer.dispose();
		expect(new Set(orders).size).toBe(orders.length);
		for (const sum of sums)
			expect(Math.hypot(...sum.map((value, i) => value - sums[0]![i]!))).toBeLessThan(1e-3);
	});
});

it("the automatic optimizer uses the noise that a fast sum has", () => {
	const spec = proposed({ training: AUTOMATIC });
	const plan = planTraining(spec, WHO);
	const sum = new Uint32Array(plan.length).fill(100 * plan.encoding.scale, 0, 1);
	const release = { spec, plan, state: initialState(spec, plan, "job", SEED), round: 0, sum, survivors: 5 };
	const [fast, full] = [SET, undefined].map(
		(fastSet) => applyRelease({ ...release, fastSet }).state.automatic!.noise,
	);
	expect(fast! / full!).toBeCloseTo(Math.sqrt(3 / 4));
});
