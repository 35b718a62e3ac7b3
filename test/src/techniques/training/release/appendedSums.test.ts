/** Jobs with `training.records: all` and `optimizer: append`: what is asked, stored, charged, disclosed and refused. */

import { describe, expect, it } from "vitest";
import { metricNotes } from "#node/models/cardMetrics.ts";
import { JobCache } from "#src/jobs/jobCache.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import { checkJobSpec, type ResolvedJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { AttachedTrainer } from "#src/techniques/training/local/attachedTrainer.ts";
import type { TrainerMessage } from "#src/techniques/training/local/trainerMessage.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { trainedPart } from "#src/techniques/training/release/appendedSums.ts";
import { encodeGlobalState, initialState } from "#src/techniques/training/release/globalState.ts";
import { applyRelease } from "#src/techniques/training/release/release.ts";
import { training } from "#src/techniques/training/technique.ts";
import { trainingWorkerTasks } from "#src/techniques/training/workerTasks.ts";
import { vectorOf } from "#test/src/privacy/kernel/unpaid.ts";
import { questioning } from "../local/digitsProcess.ts";

const WHO = { participants: 3, corruption: 0, minimumSurvivors: 3 };
const HASH = "0".repeat(64);
const MODEL = { kind: "trainer", name: "glm", code: HASH, base: HASH, start: HASH };
const EXACT = { privacy: { mechanism: "none" }, robustness: { mode: "none" } };
const NOISE = {
	mechanism: "distributed_gaussian",
	epsilon: 2,
	delta: 1e-6,
	samplingRate: 1,
	clippingNorm: 2,
};
const PRIVATE = { privacy: NOISE, training: { expectedBatch: 100 } };

function jobOf({ training: keys, ...rest }: { readonly training?: object; readonly [key: string]: unknown }) {
	const label = { kind: "class", column: "y", classes: ["a", "b"] };
	const layout = [
		["other", [1]],
		["sums", [2, 2]],
	];
	const spec = checkJobSpec({
		name: "glm",
		technique: "federated_learning",
		data: { set: "glm", description: { name: "glm", label, features: { heldBy: "trainer" } } },
		model: { ...MODEL, layout },
		training: { rounds: 3, optimizer: "append", records: "all", ...keys },
		aggregation: { updateNormBound: 4 },
		...rest,
	});
	return resolveJobSpec(training.proposed!(spec));
}

function numbers(from: number, rows: number) {
	const features = Float32Array.from({ length: rows }, (_, row) => from + row);
	return { features, labels: new Float32Array(rows), rows, columns: ["record"], labelNames: [] };
}

/** All rounds of one organization, whose trainer always answers `values`. */
async function run(spec: ResolvedJobSpec, values: readonly number[], trainingRows = 8) {
	const plan = planTraining(spec, WHO);
	const records = { kind: "parts", train: numbers(0, trainingRows), heldOut: numbers(trainingRows, 2) };
	const trainer = new AttachedTrainer(spec, plan, records.train);
	const asked: TrainerMessage[] = [];
	const ask = async (message: TrainerMessage) => {
		asked.push(message);
		return {
			facts: { within: 0, lossSum: 0, correct: 0, evaluated: 0 },
			arrays: { values: Float32Array.from(values) },
		};
	};
	trainer.begin(questioning(ask, { onFailure: () => {} }));
	const tasks = trainingWorkerTasks(new JobCache(2 ** 30), trainer);
	let state = initialState(spec, plan, "job", new Uint8Array(32), new Float32Array(5));
	const metrics: object[] = [];
	for (let round = 0; round < spec.training.rounds; round++) {
		const job = { jobId: "job", spec, plan, records } as never;
		const { result } = await tasks.contribute(job, { round, state: encodeGlobalState(state) } as never);
		const released = applyRelease({ spec, plan, state, round, sum: vectorOf(result), survivors: 1 });
		state = released.state;
		metrics.push(released.metrics);
	}
	return { parameters: [...state.parameters], asked, metrics };
}

describe("without noise", () => {
	it("stores each sum in the next row, unweighted however many records there are", async () => {
		const { parameters, asked, metrics } = await run(jobOf(EXACT), [1, 2, -1, 0.5, 0.25], 150_000);
		expect(parameters).toEqual([0, 2 / 4, -1 / 4, (2 * 0.5) / 4, (2 * 0.25) / 4]);
		expect(asked.map(({ facts }) => facts)).toEqual(
			new Array(3).fill({ kind: "gradientSum", exact: true, append: true, norm: 4 }),
		);
		expect(new Set(asked[0]!.arrays.records).size).toBe(150_002);
		expect(metrics).toEqual([{}, {}, {}]);
	});

	it("takes a sum as long as the bound, and never shortens a longer one", async () => {
		expect((await run(jobOf(EXACT), [0, 4, 0, 0, 0])).parameters).toEqual([0, 1, 0, 0, 0]);
		await expect(run(jobOf(EXACT), [0, 4.001, 0, 0, 0])).rejects.toMatchObject({ code: "trainer.no_answer" });
	});

	it("leaves the held-out records out unless the job says otherwise", async () => {
		const { asked } = await run(jobOf({ ...EXACT, training: { records: "train" } }), [0, 1, 0, 0, 0]);
		expect([...asked[0]!.arrays.records!]).toEqual([0, 1, 2, 3, 4, 5, 6, 7]);
	});
});

describe("with noise", () => {
	const spec = jobOf(PRIVATE);
	const planOf = (job: ResolvedJobSpec) => training.jobPlan(job, WHO, planTraining(job, WHO)) as SumPlan;

	it("asks for clipped sums of all records, and keeps the noise of one row only", async () => {
		const { parameters, asked } = await run(
			jobOf({ ...PRIVATE, training: { expectedBatch: 100, rounds: 1 } }),
			[0, 0, 0, 0, 0],
		);
		expect(asked).toHaveLength(1);
		expect(asked[0]!.facts).toMatchObject({ kind: "clippedSum", append: true });
		expect(asked[0]!.arrays.records).toHaveLength(10);
		expect([parameters[0], ...parameters.slice(3)]).toEqual([0, 0, 0]);
		expect(Math.hypot(...parameters)).toBeGreaterThan(0);
	});

	it("charges both parts of the budget what an ordinary job charges the training part", () => {
		const ordinary = planOf(
			jobOf({ ...PRIVATE, training: { expectedBatch: 100, records: "train", optimizer: "sgd" } }),
		);
		const twice = <Charge extends object>(charge: Charge) => [charge, { ...charge, partition: "heldOut" }];
		const plan = planOf(spec);
		expect(plan.rounds).toBe(3);
		expect(plan.total).toEqual(twice(ordinary.total[0]!));
		const facts = { round: 0, level: 0, newCycles: 0, samplerDistance: 1e-30 };
		expect(plan.charges(facts)).toEqual(twice(ordinary.charges(facts)[0]!));
	});

	it("counts the held-out records against the public batch", () => {
		const own = { trainingRows: 80, description: spec.data.description, submitted: false };
		expect(training.unfit(spec, { ...own, heldOutRows: 20 })).toBeUndefined();
		expect(training.unfit(spec, { ...own, heldOutRows: 21 })?.code).toBe("job.batch_too_small");
	});
});

it("discloses that held-out records are used, and no held-out metrics", () => {
	for (const spec of [jobOf(EXACT), jobOf(PRIVATE)]) {
		const { items } = training.disclosure(spec);
		expect(items.map(({ id }) => id)).not.toContain("held_out_metrics");
		expect(items.find(({ id }) => id === "aggregate")?.what).toMatch(
			/information matrix.*including the held-out ones/,
		);
	}
});

it("exports the sums without the tensors that keep their initial values", () => {
	const spec = jobOf(EXACT);
	const trained = { model: planTraining(spec, WHO).model, parameters: Float32Array.of(9, 1, 2, 3, 4) };
	const { model, parameters } = trainedPart(spec, trained);
	expect([model.tensors, [...parameters]]).toEqual([[["sums", [2, 2]]], [1, 2, 3, 4]]);
	expect(trainedPart(jobOf({ ...EXACT, training: { optimizer: "sgd" } }), trained)).toBe(trained);
});

it("says on the card that the model has seen the held-out records", () => {
	expect(metricNotes(jobOf(EXACT), {}, 3)).toEqual([expect.stringContaining("fitted to all records")]);
	const heldOut = jobOf({ ...EXACT, training: { records: "train" } });
	expect(metricNotes(heldOut, {}, 3)).toEqual([expect.stringContaining("its trainer reported none")]);
});

it.each<[string, Parameters<typeof jobOf>[0]]>([
	["model.kind trainer", { ...EXACT, model: { kind: "logistic_regression" } }],
	["last tensor is a matrix", { ...EXACT, model: { ...MODEL, layout: [["sums", [4]]] } }],
	["training.algorithm fedsgd", { ...EXACT, training: { algorithm: "fedavg" } }],
	["finalEvaluationShare", { ...EXACT, training: { finalEvaluationShare: 0.5 } }],
	["personalization", { ...EXACT, personalization: { method: "ditto" } }],
	["robustness.mode none", { privacy: EXACT.privacy }],
	["privacy.clipping other than adaptive", { ...PRIVATE, privacy: { ...NOISE, clipping: "adaptive" } }],
	["noiseSchedule other than adaptive", { ...PRIVATE, privacy: { ...NOISE, noiseSchedule: "adaptive" } }],
])("refuses a job that lacks: %s", (need, keys) => {
	expect(() => jobOf(keys)).toThrow(new RegExp(`needs .*${need}`));
});
