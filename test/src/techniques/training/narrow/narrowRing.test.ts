/** Large jobs through the worker's tasks, with a trainer whose updates the test chooses. */
import { describe, expect, it } from "vitest";
import { validatedNorm } from "#protocols/aggregation/configuration/validationRules.ts";
import { addInto, reduce } from "#protocols/aggregation/tasks/pieces.ts";
import { JobCache } from "#src/jobs/jobCache.ts";
import type { LocalJob } from "#src/jobs/localJob.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import { fromRing } from "#src/privacy/fixedPoint.ts";
import { normOf, valuesOf } from "#src/privacy/values.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { BFLOAT16_ERROR } from "#src/techniques/training/plan/narrowPlan.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import type { NoisedRing } from "#src/techniques/training/plan/trainingPlan.ts";
import { parametersInState } from "#src/techniques/training/release/globalState.ts";
import { dropLowBits, restoreLowBits } from "#src/techniques/training/release/narrow/noisedRing.ts";
import { training } from "#src/techniques/training/technique.ts";
import { trainingWorkerTasks } from "#src/techniques/training/workerTasks.ts";
import { vectorOf } from "#test/src/privacy/kernel/unpaid.ts";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import { digitsJob, digitsSites, type Overrides, WHO } from "../federation.ts";
import { flowerJob } from "../ownLoop/flowerSites.ts";

const model = { kind: "multilayer_perceptron", hidden: [1000, 1000] };
const EXACT = {
	privacy: { mechanism: "none" },
	training: {
		algorithm: "fedavg",
		serverLearningRate: 1,
		localBatch: 64,
		localLearningRate: 0.02,
		expectedBatch: undefined,
	},
};

const largeJob = (overrides: Overrides = {}): ResolvedJobSpec => ({
	...digitsJob({ model, ...overrides }),
});
const planOf = (spec: ResolvedJobSpec, who = WHO) =>
	training.jobPlan(spec, who, planTraining(spec, who)) as SumPlan;

describe("the choice of a ring", () => {
	it.each([
		[2, 16],
		[5, 16],
		[6, 17],
		[100, 19],
	])("without noise, %d participants get %d bits", (participants, bits) => {
		const who = { participants, corruption: 0, minimumSurvivors: participants };
		expect(planOf(largeJob(EXACT), who).ring?.bits).toBe(bits);
	});

	it("with noise, five participants get at most 16 bits, and the same noise and events", () => {
		const [narrow, full] = [largeJob(), largeJob({ aggregation: { narrowRing: false } })];
		expect(planOf(narrow).modulusBits).toBeLessThanOrEqual(16);
		expect(planOf(narrow).wrapProbability).toBeLessThan(2 ** -36);
		expect(planTraining(narrow, WHO).noise).toEqual(planTraining(full, WHO).noise);
		expect(planOf(narrow).total).toEqual(planOf(full).total);
		expect(planOf(narrow).ownSlack! / planOf(full).ownSlack!).toBeCloseTo(1, 2);
	});

	it.each<[string, Overrides]>([
		["aggregation.narrowRing", { ...EXACT, aggregation: { narrowRing: false } }],
		["training.optimizer adam", { ...EXACT, training: { ...EXACT.training, optimizer: "adam" } }],
		["robustness.mode reputation", { ...EXACT, robustness: { mode: "reputation", attackers: 1 } }],
		["robustness.largestWeight", { ...EXACT, robustness: { mode: "norm_bound", largestWeight: 100 } }],
		["robustness.mode norm_bound", { robustness: { mode: "norm_bound", clientMomentum: 0 } }],
		["compression", { compression: {} }],
	])("keeps the full ring for %s, and says so", (key, overrides) => {
		const spec = largeJob(overrides);
		expect(planTraining(spec, WHO).narrow).toBeUndefined();
		expect(planOf(spec).ring?.reason).toContain(key);
	});

	it("leaves a small model its full ring", () => {
		for (const spec of [digitsJob(), digitsJob(EXACT)])
			expect(planTraining(spec, WHO).narrow).toBeUndefined();
	});

	it("does not round a loop's large buffers", () => {
		const usual = flowerJob();
		const tensors = { layout: [["w", [1_000_000]]], buffers: [["counts", [20_000]]] };
		const spec = { ...usual, model: { ...usual.model, ...tensors } } as ResolvedJobSpec;
		expect(planTraining(spec, WHO).narrow).toMatchObject({ segments: [{ offset: 0, length: 1_000_000 }] });
	});

	it("discloses the limbs of a job without noise", () => {
		const idsOf = (spec: ResolvedJobSpec) => training.disclosure(spec).items.map(({ id }) => id);
		expect(idsOf(largeJob(EXACT))).toContain("narrow_sums");
		expect(idsOf(largeJob())).toEqual(idsOf(digitsJob({ model })));
	});
});

it("with noise, rounding has no bias and stays below a tenth of a share", () => {
	const ring = planTraining(largeJob(), WHO).narrow as NoisedRing;
	const [unit, fullBits] = [2 ** ring.droppedBits, ring.modulusBits + ring.droppedBits];
	const random = seededRandomForTests(1);
	const values = Int32Array.from({ length: 100_000 }, () => (random() - 0.5) * 2 * unit * 7);
	const vector = Uint32Array.from(values, (value) => value & (2 ** fullBits - 1));
	dropLowBits(vector, ring);
	expect(vector.every((word) => word < 2 ** ring.modulusBits)).toBe(true);

	restoreLowBits(vector, ring);
	const errors = Float64Array.from(fromRing(vector, fullBits), (value, i) => (value - values[i]!) / unit);
	expect(Math.abs(errors.reduce((sum, error) => sum + error) / errors.length)).toBeLessThan(0.004);
	expect(normOf(valuesOf(errors)) / Math.sqrt(errors.length)).toBeLessThan(ring.shareUnits / 10);
});

/** Runs rounds as the protocol does, without masks. */
function openRounds(spec: ResolvedJobSpec, attached?: object) {
	const who = { participants: 3, corruption: 0, minimumSurvivors: 3 };
	const plan = planOf(spec, who);
	const planned = planTraining(spec, who);
	const sites = digitsSites(30)
		.slice(0, 3)
		.map((data, site) => ({
			job: {
				jobId: "job",
				spec,
				plan: planned,
				records: { kind: "parts", ...data },
				threads: 1,
				backend: "native",
			} as unknown as LocalJob,
			tasks: trainingWorkerTasks(new JobCache(2 ** 30), attached && ({ ...attached, site } as never)),
		}));

	const start = attached && new Float32Array(planned.parameterCount);
	return {
		plan,
		initial: plan.initialState("job", new Uint8Array(32), start),
		async run(round: number, state: Uint8Array, mayNarrow = true, present = [0, 1, 2]) {
			const narrow = mayNarrow ? plan.narrowFrom?.(state) : undefined;
			const { modulusBits } = narrow ?? plan;
			const task = { round, state, isNarrow: narrow !== undefined };
			const vectors = [];
			for (const { job, tasks } of present.map((site) => sites[site]!))
				vectors.push(vectorOf((await tasks.contribute(job, task)).result));
			const sum = new Uint32Array(vectors[0]!.length);
			for (const vector of vectors) addInto(sum, vector, modulusBits);
			reduce(sum, modulusBits);

			const opened = { ...task, sum, survivors: present.length };
			const { result } = await sites[0]!.tasks.apply(sites[0]!.job, opened);
			const before = parametersInState(state, planned.parameterCount);
			const step = Float64Array.from(
				parametersInState(result.state, before.length),
				(value, i) => value - before[i]!,
			);
			return { ...result, narrow, vectors, step };
		},
	};
}

const distance = (one: Float64Array, other: Float64Array) =>
	normOf(valuesOf(one.map((value, i) => value - other[i]!))) / normOf(valuesOf(other));

describe("rounds", { tags: "slow" }, () => {
	it("of the node's own steps equal those of the full ring, up to the rounding of both", async () => {
		const { run, initial } = openRounds(
			largeJob({ ...EXACT, robustness: { mode: "none" }, aggregation: { updateNormBound: 0.01 } }),
		);
		const first = await run(0, initial);
		expect(first.narrow).toBeUndefined();

		const [narrow, full] = [await run(1, first.state), await run(1, first.state, false)];
		expect(narrow.narrow?.modulusBits).toBe(16);
		expect(narrow.metrics).toEqual(full.metrics);
		expect(narrow.metrics.loss).toBeGreaterThan(0);
		expect(distance(narrow.step, full.step)).toBeLessThan(2 * BFLOAT16_ERROR);
	});

	it("under a norm bound have honest inputs within the bound that validation checks", async () => {
		const { run, initial } = openRounds(largeJob({ ...EXACT, aggregation: { updateNormBound: 0.001 } }));
		const { state } = await run(0, initial);
		const [narrow, full] = [await run(1, state), await run(1, state, false)];
		const rules = narrow.narrow!.screening!;
		for (const vector of narrow.vectors) {
			expect(validatedNorm(vector, rules, 16)).toBeLessThanOrEqual(rules.normBound);
			expect(validatedNorm(vector, rules, 16)).toBeGreaterThan(0.99 * rules.normBound);
		}
		expect(distance(narrow.step, full.step)).toBeLessThan(2 * BFLOAT16_ERROR);
	});

	it("with noise take steps of the same size as in the full ring", async () => {
		const stepOf = async (narrowRing: boolean) => {
			const { run, initial, plan } = openRounds(largeJob({ aggregation: { narrowRing } }));
			const { step, vectors } = await run(0, initial);
			expect(vectors[0]!.every((word) => word < 2 ** plan.modulusBits)).toBe(true);
			return normOf(valuesOf(step));
		};
		expect(Math.abs((await stepOf(true)) / (await stepOf(false)) - 1)).toBeLessThan(0.007);
	});

	describe("of an app", () => {
		const SIZES = { first: 600_000, variance: 64, frozen: 20_000, tiny: 400_000, counter: 1 };
		const MAGNITUDES = { first: 1e-2, variance: 1e-4, frozen: 0, tiny: 1e-6, counter: 100 };
		const WEIGHTS = [5000, 300, 20];
		const names = Object.keys(SIZES) as (keyof typeof SIZES)[];
		const tensorOf = (values: Float64Array, name: keyof typeof SIZES) => {
			const from = names.slice(0, names.indexOf(name)).reduce((sum, one) => sum + SIZES[one], 0);
			return values.subarray(from, from + SIZES[name]);
		};
		const deltas = WEIGHTS.map((_, site) => {
			const random = seededRandomForTests(site + 1);
			const delta = new Float64Array(1_020_065);
			for (const name of names)
				tensorOf(delta, name).set(
					tensorOf(delta, name).map(() => MAGNITUDES[name] * (random() - 0.5) ** 7 * 128),
				);
			return delta;
		});
		const mean = deltas[0]!.map(
			(_, i) => WEIGHTS.reduce((sum, weight, site) => sum + weight * deltas[site]![i]!, 0) / 5320,
		);

		function openApp(growth: { factor: number }) {
			const usual = flowerJob({ training: { algorithm: "fedavg", rounds: 9 } });
			const spec = {
				...usual,
				model: { ...usual.model, layout: names.map((name) => [name, [SIZES[name]]]) },
			};
			return openRounds(spec as ResolvedJobSpec, {
				releaseAnswers() {},
				async askApp(this: { site: number }, { kind }: { kind: string }) {
					const delta = kind === "train" && {
						delta: deltas[this.site]!.map((value) => value * growth.factor),
					};
					return { weight: WEIGHTS[this.site], metrics: new Map(), ...delta };
				},
			});
		}

		it("keep each large tensor within the error of bfloat16, and the others exact", async () => {
			const { run, initial } = openApp({ factor: 1 });
			const { state } = await run(0, initial);
			const [narrow, full] = [await run(1, state), await run(1, state, false)];
			expect(narrow.narrow?.modulusBits).toBe(16);
			for (const name of ["first", "tiny"] as const)
				expect(distance(tensorOf(narrow.step, name), tensorOf(mean, name))).toBeLessThan(BFLOAT16_ERROR / 2);
			for (const name of ["variance", "frozen", "counter"] as const)
				expect(
					distance(
						tensorOf(narrow.step, name).map((x) => x + 1),
						tensorOf(full.step, name).map((x) => x + 1),
					),
				).toBe(0);
		});

		it("discard a sum that does not fit, and give up the narrow ring after the second", async () => {
			const growth = { factor: 1 };
			const { run, initial, plan } = openApp(growth);
			let { state } = await run(0, initial);
			growth.factor = 3;
			({ state } = await run(1, state));

			for (const [round, factor] of [
				[2, 30],
				[4, 1e5],
			] as const) {
				growth.factor = factor;
				const discarded = await run(round, state);
				expect(discarded.isDiscarded).toBe(true);
				expect(Buffer.compare(discarded.state, state)).toBe(0);
				growth.factor = 3;
				({ state } = await run(round + 1, state, false));
			}
			expect(plan.narrowFrom?.(state)).toBeUndefined();
		});

		it("refuse a change that the full ring would refuse, because the round after a void one would need it", async () => {
			const growth = { factor: 1 };
			const { run, initial } = openApp(growth);
			const { state } = await run(0, initial);
			// The small tensors stay within the limit.
			const saved = deltas[0]![7]!;
			deltas[0]![7] = 1e12;
			try {
				for (const mayNarrow of [false, true])
					await expect(run(1, state, mayNarrow)).rejects.toMatchObject({ code: "learning.not_finite" });
			} finally {
				deltas[0]![7] = saved;
			}
		});

		it("report a sum that is too short for its scale, and use the full ring while the largest site is away", async () => {
			const { run, initial } = openApp({ factor: 1 });
			const { state } = await run(0, initial);
			const coarse = await run(1, state, true, [1, 2]);
			const next = await run(2, coarse.state, true, [1, 2]);
			const returned = await run(3, next.state);
			const last = await run(4, returned.state);

			const rounds = [coarse, next, returned, last];
			expect(rounds.map(({ narrow }) => narrow?.modulusBits)).toEqual([16, undefined, undefined, 16]);
			expect(rounds.map(({ isCoarse = false }) => isCoarse)).toEqual([true, false, false, false]);
			expect(distance(tensorOf(last.step, "first"), tensorOf(mean, "first"))).toBeLessThan(BFLOAT16_ERROR);
		});

		it.each([
			["keep shrinking", [1, 0.1, 0.01, 0.001, 0.001, 0.001], [64, 16, 64, 64, 64, 16]],
			["start at zero", [0, 1, 1], [64, 64, 16]],
		])("lose no round if the updates %s", async (_, factors, widths) => {
			const growth = { factor: 1 };
			const { run, initial } = openApp(growth);
			let state = initial;
			for (const [round, factor] of factors.entries()) {
				growth.factor = factor;
				const result = await run(round, state);
				expect([round, result.narrow?.modulusBits ?? 64]).toEqual([round, widths[round]]);
				expect(result.isDiscarded).toBeUndefined();
				({ state } = result);
			}
		});
	});
});
