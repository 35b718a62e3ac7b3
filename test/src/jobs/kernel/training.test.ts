/** What the kernel refuses of a training technique, and that it refuses no correct plan. */

import * as fc from "fast-check";
import { describe, expect, it, onTestFinished } from "vitest";
import { settingOf } from "#node/jobs/tasks/roundCosts.ts";
import { sumSample } from "#src/jobs/kernel/sampleSums.ts";
import { Sampler, type SampleSource } from "#src/jobs/kernel/samples.ts";
import type { WriteRow } from "#src/jobs/kernel/statistic.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { tightAnswer } from "#src/privacy/budget/statement.ts";
import { withUnit } from "#src/privacy/budget/units.ts";
import { Allowance } from "#src/privacy/kernel/allowance.ts";
import { concatenateSums, padSum, scaleSum } from "#src/privacy/kernel/boundedSums.ts";
import { requireCovered, withSlack } from "#src/privacy/kernel/coverage.ts";
import { takeSum } from "#src/privacy/kernel/custody.ts";
import { samplerDistanceOf } from "#src/privacy/kernel/draws.ts";
import { Noise } from "#src/privacy/kernel/noise.ts";
import type { BoundedSum } from "#src/privacy/kernel/opaque.ts";
import { whole } from "#src/privacy/values.ts";
import { LocalTrainer } from "#src/techniques/training/local/contribution.ts";
import { openUpdate } from "#src/techniques/training/local/statedUpdate.ts";
import { localStepNoise } from "#src/techniques/training/plan/noise/localNoisePlan.ts";
import { widestFastSet } from "#src/techniques/training/plan/trainingPlan.ts";
import { type JobKeys, openSite, planJob, tableOf } from "./site.ts";

const job = planJob({ model: "additive" });
const data = { train: tableOf(40), heldOut: tableOf(10) };
const GRID = { scale: 1000, coordinateBound: 2 ** 24, modulusBits: 32 };
const ENGINE = { model: job.planned.model, trainer: {} as never };
const STAMP = { sampleId: "one", sampling: { kind: "poisson", rate: 0.1 } } as const;
const STREAMED = { trainingRows: 40, drawnFrom: { rows: 40, width: 2 }, batches: [tableOf(4)], stamp: STAMP };

function sampler(privacy = {}, source: Partial<SampleSource> = {}, kind = "additive") {
	const keys = { privacy: { mechanism: "distributed_gaussian", ...privacy }, model: { kind }, training: {} };
	return new Sampler(keys, { train: data.train, streamed: undefined, expectedBatch: 40, ...source });
}

const ofRows = (write: WriteRow) => ({ kind: "rows" as const, length: 1, factor: 1, write });
const COUNT = ofRows((_, into) => into.fill(7));
const count = () => sumSample(sampler().draw(), COUNT, ENGINE);
const totalOf = (sum: BoundedSum) => whole(takeSum(sum).totals)[0];

describe("a sample", () => {
	it("shows nothing, and yields one sum", async () => {
		const sample = sampler().draw();
		expect(Reflect.ownKeys(sample)).toEqual([]);
		expect(totalOf(await sumSample(sample, COUNT, ENGINE))).toBe(40);
		await expect(sumSample(sample, COUNT, ENGINE)).rejects.toThrow("used twice");
	});

	it("counts a person once, and reads at most the job's rows of each", async () => {
		const sample = sampler({ unit: "person", rowsPerPerson: 3 }, { train: tableOf(5, 9) }).draw();
		let rows = 0;
		expect(totalOf(await sumSample(sample, COUNT, { ...ENGINE, canaries: () => rows++ }))).toBe(5);
		expect(rows).toBe(15);
	});

	it("is refused if the public batch size is too small", () => {
		expect(() => sampler({}, { expectedBatch: 39 })).toThrow("expectedBatch");
		const draw = (rows: number) =>
			sampler(
				{ samplingRate: 0.1 },
				{ expectedBatch: 4, streamed: { ...STREAMED, batches: [tableOf(rows)] } },
			).draw();
		expect(() => draw(80)).not.toThrow();
		expect(() => draw(81)).toThrow("expectedBatch");
	});

	it.each([
		["another rate", { samplingRate: 0.2 }, STREAMED],
		["rows for persons", { samplingRate: 0.1, unit: "person" }, STREAMED],
		["no stamp", { samplingRate: 0.1 }, { trainingRows: 40, batches: [] }],
	])("is refused from a pass with %s", (_, privacy, streamed) => {
		expect(() => sampler(privacy, { streamed })).toThrow("not sampled as the job says");
	});

	it("serves one step of a streamed round", () => {
		const steps = sampler({ samplingRate: 0.1 }, { streamed: STREAMED });
		steps.draw();
		expect(() => steps.draw()).toThrow("more steps");
	});

	it("hides an attached trainer's record numbers from a function", async () => {
		await expect(sumSample(sampler({}, {}, "trainer").draw(), COUNT, ENGINE)).rejects.toThrow(
			"attached trainer",
		);
	});
});

describe("a row's function", () => {
	it("gets a copy of one row, and counts as zero if it throws", async () => {
		const write: WriteRow = ({ features, label }, into) => {
			into[0] = features.fill(9).buffer.byteLength / 16;
			if (label === 1) throw new Error("Mrs Smith");
		};
		expect(totalOf(await sumSample(sampler().draw(), ofRows(write), ENGINE))).toBe(10);
	});

	it("is refused for its state before the sample, and never because of it", async () => {
		const changeAfter = (rows: number) => {
			let seen = 0;
			const statistic = ofRows((_, into) => into.fill(Number(++seen > rows)));
			return sumSample(sampler().draw(), statistic, ENGINE);
		};
		await expect(changeAfter(1)).rejects.toThrow("rows before it");
		await expect(changeAfter(20)).resolves.toBeDefined();
	});

	it("cannot make the scale depend on the rows", async () => {
		const statistic = ofRows((_, into) => {
			into[0] = 1;
			statistic.factor /= 2;
		});
		expect(totalOf(await sumSample(sampler().draw(), statistic, ENGINE))).toBe(40);
	});
});

describe("moments", () => {
	const ofPerson = (u: number[], blockSizes = [2], canaries?: WriteRow) =>
		sumSample(
			sampler({ unit: "person" }, { train: tableOf(1, 4) }).draw(),
			{ kind: "moments", write: (_, into) => into.set(u), blockSizes, weights: [0.2, 0.4, 0.4], factor: 5 },
			{ ...ENGINE, canaries },
		);
	const EXPECTED = [1, 1.2, 1.6, 0.72, 0.96 * Math.SQRT2, 1.28].map((value) => expect.closeTo(value, 8));

	it("are those of the clipped vector, which attains the bound", async () => {
		const { totals, bound } = takeSum(await ofPerson([30, 40]));
		expect([...whole(totals)]).toEqual(EXPECTED);
		expect(bound).toBeCloseTo(3, 4);
		expect([...whole(takeSum(await ofPerson([30, 40], [2], () => {})).totals)]).toEqual(EXPECTED);
	});

	it("only count a vector that is not finite, and refuse blocks that overlap", async () => {
		expect([...whole(takeSum(await ofPerson([Number.NaN, 1])).totals)]).toEqual([1, 0, 0, 0, 0, 0]);
		await expect(ofPerson([1, 1], [2, -2, 2])).rejects.toThrow("no whole size");
	});
});

describe("a bounded sum", () => {
	it("gives its noise the sensitivity, rate and partition, once", async () => {
		const sum = padSum(
			await sumSample(sampler({ samplingRate: 0.5 }).draw(), { ...COUNT, factor: -3 }, ENGINE),
			4,
		);
		const encode = () => new Noise().encodeSum(sum, GRID, { name: "sum", sigma: 10 }, new Uint32Array(4));
		expect(encode()).toMatchObject({
			sensitivity: expect.closeTo(3002.05, 1),
			samplingRate: 0.5,
			reads: ["train"],
		});
		expect(encode).toThrow("used twice");
	});

	it.each<[string, (sum: BoundedSum, other: BoundedSum) => unknown]>([
		["different samples", concatenateSums],
		["no finite bound", (sum) => scaleSum(sum, Number.NaN)],
		["longer than its place", (sum) => padSum(sum, 0)],
		["not rounded", (sum) => new Noise().addTo(sum, { name: "sum", sigma: 10 })],
		[
			"more than the clipping norm",
			(sum) => openUpdate({ ...job, plan: job.planned } as never, job.spec.privacy as never, sum),
		],
	])("is refused: %s", async (reason, use) => {
		const [sum, other] = [await count(), await count()];
		expect(() => use(sum, other)).toThrow(reason);
	});
});

describe("a node", () => {
	const open = async (...given: Parameters<typeof openSite>) => {
		const site = await openSite(...given);
		onTestFinished(site.close);
		return site;
	};

	it("accepts a streamed sample for one contribution", async () => {
		const site = await open(job);
		await site.release(1, STREAMED);
		await expect(site.release(2, STREAMED)).rejects.toThrow("two contributions");
		await site.release(2, { ...STREAMED, stamp: { ...STAMP, sampleId: "another" } });
	});

	it.each([
		[
			"less noise",
			{
				planned: {
					...job.planned,
					encoding: { ...job.planned.encoding, scale: 2 * job.planned.encoding.scale },
				},
			},
		],
		["epsilon that it states", { spec: { ...job.spec, privacy: { ...job.spec.privacy, epsilon: 0.99 } } }],
	])("charges nothing for a wrong plan: %s", async (reason, changes) => {
		const site = await open({ ...job, ...changes }, data);
		await expect(site.release(0)).rejects.toThrow(reason);
		expect(site.charged()).toEqual([]);
	});

	it("refuses a loss report whose charge can be refunded", async () => {
		const own = planJob({ selection: { strategy: "power_of_choice", size: 3, candidates: 4 } });
		await (await open(own, data)).release(0);

		const charges: typeof own.plan.charges = (facts) =>
			own.plan.charges(facts).map((one) => ({ ...one, standing: false }));
		await expect((await open({ ...own, plan: { ...own.plan, charges } }, data)).release(0)).rejects.toThrow(
			"less noise",
		);
	});

	it("releases nothing that was computed with canaries", async () => {
		const site = new LocalTrainer({ ...ENGINE, spec: job.spec, plan: job.planned, data, canaries: () => {} });
		expect((await site.contribute(1, job.state)).draws).toContainEqual({ kind: "exact" });
	});

	it("stops at the job's epsilon if the rounds exceed the plan's total", async () => {
		// One Gaussian release has epsilon 1 at delta 1e-6 with a multiplier of 4.22, so two need 5.97.
		const costs = [{ partition: "train", event: gaussian(6) }] as const;
		const allowance = new Allowance({ epsilon: 1, delta: 1e-6 }, costs, async (queries) =>
			queries.map(tightAnswer),
		);
		for (const round of [0, 1, 1]) await allowance.spend(round, costs);
		await expect(allowance.spend(2, costs)).rejects.toThrow("epsilon that it states");
	});
});

const SGD = { model: "multilayer_perceptron", training: { optimizer: "sgd" } };

it.each<[string, JobKeys]>([
	["an additive model", { model: "additive" }],
	["the automatic optimizer", { training: { optimizer: "automatic", calibration: true } }],
	["a regression", { model: "linear_regression", training: { optimizer: "automatic" } }],
	["flat clipping", SGD],
	["clipping per layer", { ...SGD, privacy: { clipping: "per_layer" } }],
	["adaptive clipping", { ...SGD, privacy: { clipping: "adaptive" } }],
	["local steps", { privacy: { mechanism: "site_gaussian", clipping: "automatic" } }],
])("the derived sensitivity is within the plan's, and changes no charge: %s", async (_, keys) => {
	const options = fc.record({
		clippingNorm: fc.integer({ min: 1, max: 50_000 }).map((steps) => steps / 997),
		batch: fc.oneof(fc.integer({ min: 1, max: 600 }), fc.integer({ min: 1, max: 8192 })),
		unit: fc.constantFrom({}, { unit: "person" }, { unit: "person", sitesPerPerson: 3 }),
	});
	const property = fc.property(options, async ({ clippingNorm, batch, unit }) => {
		const isLocal = keys.privacy?.mechanism === "site_gaussian";
		const own = planJob({
			...keys,
			// Without sampling, calibration is quick.
			privacy: { ...keys.privacy, ...unit, samplingRate: 1, clippingNorm },
			training: { ...keys.training, [isLocal ? "localBatch" : "expectedBatch"]: batch },
		});
		const { spec, planned: plan, state } = own;
		const { sensitivity } = isLocal ? localStepNoise(plan, clippingNorm, batch).grid : plan.encoding;
		const trainer = await createTrainer({ model: plan.model });
		const site = new LocalTrainer({
			spec,
			plan,
			trainer,
			data: { train: tableOf(0), heldOut: tableOf(0) },
		});

		for (const round of [0, 10, 20, 49]) {
			const automatic = state.automatic && { automatic: { ...state.automatic, measured: round } };
			const { draws, level } = await site.contribute(
				round,
				{ ...state, ...automatic },
				{},
				undefined,
				widestFastSet(plan),
			);
			const setting = settingOf(own, 0);
			const facts = { round, level, samplerDistance: samplerDistanceOf(draws), newCycles: 0 };
			const costs = withUnit(own.plan.charges(facts), setting.promise);

			expect(draws[0]?.kind === "gaussian" && draws[0].mechanism.sensitivity).toBeLessThanOrEqual(
				sensitivity,
			);
			requireCovered(draws, costs, setting);
			expect(withSlack(costs, draws, setting)).toEqual(costs);
		}
		await trainer.dispose();
	});
	await fc.assert(property, { numRuns: 8 });
});
