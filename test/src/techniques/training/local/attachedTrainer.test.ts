/** The node's algorithms with a model that another process computes: what they ask, and what becomes of bad answers. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { createTrainer, type Trainer } from "#src/learning/trainer.ts";
import { decode, fromRing } from "#src/privacy/fixedPoint.ts";
import { AttachedTrainer, type Questioning } from "#src/techniques/training/local/attachedTrainer.ts";
import { LocalTrainer } from "#src/techniques/training/local/contribution.ts";
import {
	measureInfluence,
	requireBoundedMetrics,
	requireSameSums,
} from "#src/techniques/training/local/influence.ts";
import type { Ask, TrainerMessage } from "#src/techniques/training/local/trainerMessage.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import type { TrainingPlan } from "#src/techniques/training/plan/trainingPlan.ts";
import { type GlobalState, initialState } from "#src/techniques/training/release/globalState.ts";
import { digitsJob, digitsSites, type Overrides, seededBytesForTests, WHO } from "../federation.ts";
import { answering, numbered, questioning, withTrainer } from "./digitsProcess.ts";

const PROMISE = { epsilon: 8, delta: 1e-6 };
/** Every record in every step, so that two sites draw the same. */
const EVERYONE = { ...PROMISE, samplingRate: 1 };
const RECORDS = { mechanism: "distributed_gaussian", ...EVERYONE };
const CLIENTS = { mechanism: "distributed_gaussian", unit: "client", ...PROMISE };
const NONE = { mechanism: "none" };
/** Of algorithms that count on what sites claim. */
const TRUSTING = { robustness: { mode: "none" } };
const LOCAL = { localEpochs: 2, localBatch: 50, expectedBatch: undefined };

let engine: Trainer;
beforeAll(async () => {
	engine = await createTrainer({ model: planTraining(digitsJob(), WHO).model });
});
afterAll(() => engine.dispose());

/** A site's part of a round, its noise left out. */
async function contribution(
	job: ReturnType<typeof digitsJob>,
	data: ReturnType<typeof numbered>,
	trainer: Trainer,
	plan: TrainingPlan,
	state: GlobalState,
) {
	const quiet = {
		...plan,
		noiseMultiplier: 1e-6,
		noise: plan.noise.map((level) => ({ ...level, parameterSigma: 0, metricSigma: 0 })),
	};
	const key = new Uint8Array(32);
	const slots = Uint32Array.from({ length: data.train.rows }, (_, row) => row % 4);
	const site = new LocalTrainer({
		spec: job,
		plan: quiet,
		data,
		trainer,
		participationKey: key,
		slots: plan.correlation === undefined ? undefined : slots,
		random: seededBytesForTests(1),
	});
	const { vector, own } = await site.contribute(0, state);
	return { update: decode(fromRing(vector, plan.encoding.modulusBits), plan.encoding), own };
}

it.each<[string, Overrides]>([
	["record-level noise in shares", { privacy: RECORDS, training: { expectedBatch: 1800 } }],
	["adaptive clipping", { privacy: { ...RECORDS, clipping: "adaptive" }, training: { expectedBatch: 1800 } }],
	[
		"banded noise",
		{
			privacy: { ...RECORDS, samplingRate: undefined, correlation: "banded", minimumSeparation: 4 },
			training: { expectedBatch: 1800 },
		},
	],
	[
		"private steps at the site",
		{
			privacy: { mechanism: "site_gaussian", ...EVERYONE },
			training: { ...LOCAL, algorithm: "fedavg", localBatch: 1800 },
		},
	],
	["fedsgd over whole organizations", { privacy: CLIENTS, training: { expectedBatch: undefined } }],
	["scaffold over whole organizations", { privacy: CLIENTS, training: { ...LOCAL, algorithm: "scaffold" } }],
	["scaffold", { privacy: NONE, training: { ...LOCAL, algorithm: "scaffold" } }],
	["fedprox", { privacy: NONE, training: { ...LOCAL, algorithm: "fedprox" } }],
	["fednova", { ...TRUSTING, privacy: NONE, training: { ...LOCAL, algorithm: "fednova" } }],
	[
		"momentum inside the site",
		{ privacy: NONE, training: { ...LOCAL, algorithm: "fedavg", localMomentum: 0.5 } },
	],
	["ditto", { privacy: NONE, training: LOCAL, personalization: { method: "ditto" } }],
	[
		"pfedme",
		{ privacy: NONE, training: { ...LOCAL, algorithm: "fedavg" }, personalization: { method: "pfedme" } },
	],
	[
		"clusters",
		{ ...TRUSTING, privacy: NONE, training: LOCAL, personalization: { method: "clustered", jointRounds: 0 } },
	],
])("trains as the node's own model does: %s", async (_, overrides) => {
	const job = digitsJob(overrides);
	const attachedJob = withTrainer(job);
	const [data] = digitsSites(5);
	const numbers = numbered(data!);
	const plan = planTraining(attachedJob, WHO);
	const attached = new AttachedTrainer(attachedJob, plan, numbers.train);
	attached.begin(questioning(answering(engine, data!)));
	const state = initialState(attachedJob, plan, "job", new Uint8Array(32), new Float32Array(650));
	const asked = await contribution(attachedJob, numbers, attached, plan, state);
	// The engine's shorter float32 sums would give its plan another unit for the metrics.
	const ownPlan = { ...planTraining(job, WHO), noise: plan.noise, encoding: plan.encoding };
	const own = await contribution(job, data!, engine, ownPlan, state);
	expect(asked.update.length).toBe(own.update.length);
	expect(Math.hypot(...own.update.subarray(0, plan.layout.update))).toBeGreaterThan(0);
	const furthest = (one: ArrayLike<number>, other: ArrayLike<number>) =>
		Math.max(...Array.from(one, (value, i) => Math.abs(value - other[i]!)));
	expect(furthest(asked.update, own.update)).toBeLessThan(2e-3);
	for (const kept of ["parameters", "controlVariate"] as const)
		expect(furthest(asked.own[kept] ?? [], own.own[kept] ?? [])).toBeLessThan(1e-4);
	expect(asked.own.evaluation?.records).toBe(own.own.evaluation?.records);
});

/** Three parameters and six records. */
const small = withSmallModel();
function withSmallModel(privacy: object = { ...RECORDS, clippingNorm: 2 }, training: object = {}) {
	const { model, ...job } = withTrainer(digitsJob({ privacy, training }));
	if (model.kind !== "trainer") throw new Error(model.kind);
	const spec = {
		...job,
		model: {
			...model,
			layout: [
				["conv.weight", [2]],
				["conv.bias", [1]],
			] as never,
		},
	};
	return { spec, plan: planTraining(spec, WHO) };
}
const SIX = { features: Float32Array.from([0, 2, 4, 5, 6, 7]), labels: new Float32Array(6), rows: 6 };
const START = new Float32Array(3);
const FLAT = { mode: "flat", norm: 2 } as const;

const smallForOrganizations = withSmallModel({ ...CLIENTS, clippingNorm: 2 }, { expectedBatch: undefined });

function asking(
	answer: (message: TrainerMessage) => TrainerMessage,
	more: Partial<Questioning> = {},
	job = small,
) {
	const asked: TrainerMessage[] = [];
	const failures: string[] = [];
	const trainer = new AttachedTrainer(job.spec, job.plan, SIX);
	const ask: Ask = async (message) => {
		asked.push(message);
		return answer(message);
	};
	trainer.begin(questioning(ask, { onFailure: ({ code }) => failures.push(code), ...more }));
	return { trainer, asked, failures };
}

const valued = (values: number[], facts: object = { within: 0, steps: 1 }): TrainerMessage => ({
	facts: { ...facts },
	arrays: { values: Float32Array.from(values) },
});
const failing = (code: string) => (): never => {
	throw new AlthingError(code, "not there");
};

describe("an answer", () => {
	it("is asked for by the numbers of the records, clipped to a little less than the norm", async () => {
		const { trainer, asked } = asking(() => valued([0.5, 0, 0], { within: 4 }));
		const sum = await trainer.clippedGradientSum(START, SIX, FLAT);
		expect(sum).toEqual({ sum: Float32Array.of(0.5, 0, 0), lossSum: 0, examples: 6, withinNorm: 4 });
		expect([...asked[0]!.arrays.records!]).toEqual([0, 2, 4, 5, 6, 7]);
		expect(asked[0]!.facts.norm).toBeLessThan(2);
		expect(asked[0]!.facts.norm).toBeGreaterThan(1.9999);
		await trainer.clippedGradientSum(START, { ...SIX, features: new Float32Array(0), rows: 0 }, FLAT);
		expect(asked).toHaveLength(1);
	});

	it("serves automatic clipping, scaled up, and clipping by layer", async () => {
		const { trainer, asked } = asking(() => valued([0.01, 0, 0]));
		const { sum } = await trainer.clippedGradientSum(START, SIX, { mode: "automatic", norm: 2 });
		expect(sum[0]).toBeCloseTo(2, 6);
		await trainer.clippedGradientSum(START, SIX, { mode: "perLayer", norms: [1] });
		expect(Object.keys(asked[1]!.facts.norms as object)).toEqual(["conv"]);
	});

	it.each([
		["too long", () => valued([13, 0, 0])],
		["not finite", () => valued([Number.NaN, 0, 0])],
		["of another model", () => valued([0, 0])],
		["without its count", () => valued([0, 0, 0], {})],
		["missing, since the process fell silent", failing("trainer.silent")],
		["of a process that was started with other records", failing("trainer.other_records")],
		["missing, since the process ended with an error", failing("trainer.failed")],
	])("that is %s makes the node sit the round out, with one error for every cause", async (_, answer) => {
		const { trainer, failures } = asking(answer);
		await expect(trainer.clippedGradientSum(START, SIX, FLAT)).rejects.toMatchObject({
			code: "trainer.no_answer",
			message: expect.stringMatching(/^the trainer gave no usable answer, .* `althing trainer log \S+`/),
		});
		expect(failures).toHaveLength(1);
	});

	it("of an evaluation that cannot be is the worst one, unless the job protects records", async () => {
		for (const facts of [{ lossSum: 100, correct: 1 }, { lossSum: 1, correct: 7 }, {}]) {
			const answer = () => ({ facts, arrays: {} });
			const { trainer } = asking(answer, {}, smallForOrganizations);
			expect(await trainer.evaluate(START, SIX, 8)).toEqual({ lossSum: 48, correct: 0, examples: 6 });
			await expect(asking(answer).trainer.evaluate(START, SIX, 8)).rejects.toMatchObject({
				code: "trainer.no_answer",
			});
		}
	});

	it("of an evaluation may exceed its bound by rounding", async () => {
		const { trainer } = asking(() => ({ facts: { lossSum: 48 + 1e-12, correct: 0 }, arrays: {} }));
		expect((await trainer.evaluate(START, SIX, 8)).lossSum).toBe(48);
	});

	it("is asked for with a note that records are protected, where they are", async () => {
		for (const job of [small, smallForOrganizations]) {
			const { trainer, asked } = asking(() => valued([1, 0, 0]), {}, job);
			await trainer.gradientSum(START, SIX);
			await trainer.trainEpochs(START, SIX, { epochs: 1, batchSize: 2, learningRate: 1 });
			expect(asked.map(({ facts }) => facts.private === true)).toEqual([job === small, job === small]);
		}
	});

	it("for whole organizations is zeros once records were given; before that the site sits the round out", async () => {
		let isThere = true;
		const answer = () => (isThere ? valued([1, 0, 0]) : failing("trainer.away")());
		const { trainer, failures } = asking(answer, {}, smallForOrganizations);
		await trainer.clippedGradientSum(START, SIX, FLAT);
		isThere = false;
		expect((await trainer.gradientSum(START, SIX)).sum).toEqual(new Float32Array(3));
		expect(await trainer.trainEpochs(START, SIX, { epochs: 1, batchSize: 2, learningRate: 1 })).toEqual({
			delta: new Float32Array(3),
			steps: 0,
		});
		expect(failures).toEqual(["trainer.away", "trainer.away"]);
		trainer.begin(questioning(failing("trainer.away") as unknown as Ask));
		await expect(trainer.gradientSum(START, SIX)).rejects.toMatchObject({ code: "trainer.away" });
	});

	it("is nothing once the job has gone on without it", async () => {
		const { trainer } = asking(failing("trainer.late"));
		await expect(trainer.gradientSum(START, SIX)).rejects.toMatchObject({ code: "trainer.late" });
	});

	it("without a bound that is not finite is training that diverges, as of any model", async () => {
		const { trainer, failures } = asking(() => valued([Number.POSITIVE_INFINITY, 0, 0]));
		const plan = { epochs: 1, batchSize: 2, learningRate: 1 };
		await expect(trainer.gradientSum(START, SIX)).rejects.toMatchObject({ code: "learning.not_finite" });
		await expect(trainer.trainEpochs(START, SIX, plan)).rejects.toMatchObject({
			code: "learning.not_finite",
		});
		expect(failures).toEqual([]);
	});
});

describe("clipping of each record by itself", () => {
	const mixing = ({ arrays }: TrainerMessage) => valued([9 * (arrays.records?.length ?? 0), 0, 0]);

	it("is tried before the first private sum, and a failure there is none of the code's", async () => {
		let checks = 0;
		const more = { isChecked: false, onChecked: () => void checks++ };
		const { trainer, asked } = asking(() => valued([1, 0, 0]), more);
		await trainer.clippedGradientSum(START, SIX, FLAT);
		await trainer.clippedGradientSum(START, SIX, FLAT);
		expect({ checks, asked: asked.length, steady: asked[0]?.facts.steady }).toEqual({
			checks: 1,
			asked: 6,
			steady: true,
		});
		const silent = asking(failing("trainer.silent"), more);
		await expect(silent.trainer.clippedGradientSum(START, SIX, FLAT)).rejects.toMatchObject({
			code: "trainer.no_answer",
		});
		expect(silent.failures).toEqual(["trainer.silent"]);
		const { trainer: bad } = asking(mixing, more);
		await expect(bad.clippedGradientSum(START, SIX, FLAT)).rejects.toMatchObject({
			code: "trainer.not_clipped",
			// The measured distance comes from the records.
			message: expect.not.stringMatching(/\d/),
		});
	});

	it("finds records that influence each other, which every other check passes", async () => {
		const gradients = [3, -1, 2, 0.5, -2].map((value) => value / 4);
		const answers = (gradientOf: (record: number, mean: number) => number): Ask => {
			return async ({ arrays, facts }) => {
				const records = [...(arrays.records as Uint32Array)];
				const mean = records.reduce((sum, record) => sum + gradients[record]!, 0) / records.length;
				const norm = facts.norm as number;
				const clipped = (record: number) => Math.max(-norm, Math.min(norm, gradientOf(record, mean)));
				return valued([records.reduce((total, record) => total + clipped(record), 0), 0, 0]);
			};
		};
		const records = Uint32Array.from([0, 1, 2, 3, 4]);
		const honest = answers((record) => gradients[record]!);
		const { largest } = await measureInfluence(honest, START, records, { norm: 0.5 });
		expect(largest).toBeCloseTo(0.5, 6);
		const mixed = answers((_, mean) => 100 * mean);
		await expect(measureInfluence(mixed, START, records, { norm: 0.5 })).rejects.toMatchObject({
			code: "trainer.not_clipped",
		});
	});

	it("goes with figures to which a record adds its share at most", async () => {
		const records = Uint32Array.from([0, 1, 2, 3]);
		const check = (each: Record<string, number>) =>
			requireBoundedMetrics(
				async ({ arrays }) => {
					const sums = Object.entries(each).map(([name, value]) => [name, value * arrays.records!.length]);
					return { facts: Object.fromEntries(sums), arrays: {} };
				},
				START,
				records,
				8,
			);
		await check({ lossSum: 8, correct: 1 });
		for (const each of [
			{ lossSum: 10, correct: 1 },
			{ lossSum: -2, correct: 1 },
			{ lossSum: 1, correct: 30 },
		])
			await expect(check(each)).rejects.toMatchObject({ code: "trainer.not_clipped" });
		await expect(check({ lossSum: 0, correct: 0, failed: 1 })).rejects.toThrow(
			/fails on each of its first 4 records/,
		);
	});

	it("is of the same sum as without clipping, which a mean is not", async () => {
		const records = Uint32Array.from([0, 1, 2, 3, 4, 5]);
		const summing = (divisor: number): Ask => {
			return async ({ facts }) => valued([8 / (facts.kind === "gradientSum" ? divisor : 1), 0, 0]);
		};
		await requireSameSums(summing(1), START, records);
		await expect(requireSameSums(summing(6), START, records)).rejects.toMatchObject({
			code: "trainer.other_sum",
		});
	});
});

it("reports no made-up metrics if the trainer fails while it evaluates in a job without noise", async () => {
	const exact = withSmallModel(NONE, { expectedBatch: undefined });
	const evaluate = (answer: () => TrainerMessage) =>
		asking(answer, {}, exact).trainer.evaluate(START, SIX, 8);
	expect(await evaluate(() => valued([], { lossSum: 1, correct: 5 }))).toMatchObject({ correct: 5 });
	for (const answer of [failing("trainer.failed"), failing("trainer.silent"), () => valued([], {})])
		await expect(evaluate(answer)).rejects.toMatchObject({ code: "trainer.no_answer" });
});

it("contributes no zeros if the trainer fails while it trains in a job without noise", async () => {
	const exact = withSmallModel(NONE, { expectedBatch: undefined });
	const { trainer } = asking(failing("trainer.failed"), {}, exact);
	const plan = { epochs: 1, batchSize: 2, learningRate: 1 };
	await expect(trainer.gradientSum(START, SIX)).rejects.toMatchObject({ code: "trainer.no_answer" });
	await expect(trainer.trainEpochs(START, SIX, plan)).rejects.toMatchObject({ code: "trainer.no_answer" });
});
