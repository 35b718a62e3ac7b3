/** Jobs without noise report their metrics at any scale, and only those that were measured. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { addWide } from "#crypto/masking/wideRing.ts";
import { evaluationView } from "#node/models/evaluationView.ts";
import { evaluationFacts, recordedFacts, shownMetrics } from "#node/models/records.ts";
import { prepare } from "#src/data/schema.ts";
import { NO_LOSS_CAP } from "#src/learning/loss.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { Noise } from "#src/privacy/kernel/noise.ts";
import { trainingDisclosure } from "#src/techniques/training/disclosure.ts";
import { finalContribution } from "#src/techniques/training/evaluation/finalContribution.ts";
import { releasedMetrics } from "#src/techniques/training/evaluation/finalEvaluation.ts";
import { metricsText } from "#src/techniques/training/evaluation/metricText.ts";
import {
	decodeRealSums,
	encodeRealSums,
	planLimbBits,
} from "#src/techniques/training/evaluation/realSums.ts";
import { checkJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { AttachedTrainer } from "#src/techniques/training/local/attachedTrainer.ts";
import type { Ask } from "#src/techniques/training/local/trainerMessage.ts";
import { epochLoop } from "#src/techniques/training/ownLoop/localLoops.ts";
import { applyLoopRound, loopContribution } from "#src/techniques/training/ownLoop/loopRound.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { initialState } from "#src/techniques/training/release/globalState.ts";
import { splitHeldOut } from "#test/src/data/split/splitHeldOut.ts";
import { TestFederation } from "../federation.ts";
import { numbered, questioning } from "../local/digitsProcess.ts";
import { flowerJob, runFlowerJob } from "../ownLoop/flowerSites.ts";

const WHO = { participants: 3, corruption: 0, minimumSurvivors: 3 };
const { flower: _, ...TRAINER } = flowerJob().model as { flower: unknown };
const LABEL = { kind: "number", column: "y", bounds: [50, 250] };
const TESTED = 4;

function regressionJob(training: object = {}) {
	return flowerJob({
		data: { set: "app", description: { name: "app-v1", label: LABEL, features: { heldBy: "trainer" } } },
		model: { ...TRAINER, loop: "epoch" },
		training: { algorithm: "fedavg", rounds: 8, ...training },
	});
}

type Facts = Record<string, unknown>;
/** Answers an evaluation of the model after this many rounds. */
type Evaluate = (request: Facts, rounds: number) => Facts;

/** Runs an `epoch=` loop on three equal sites, and returns each round's view. */
async function runEpochs(evaluate: Evaluate, training: object = {}) {
	const spec = regressionJob(training);
	const plan = planTraining(spec, WHO);
	const data = numbered({ train: { rows: 8 }, heldOut: { rows: TESTED } } as never);
	const ask: Ask = async ({ facts, arrays }) =>
		facts.kind === "evaluate"
			? { facts: evaluate(facts, arrays.parameters![0]!), arrays: {} }
			: { facts: { steps: 1 }, arrays: { values: Float32Array.of(1, 1, 1) } };
	const trainer = new AttachedTrainer(spec, plan, data.train);
	trainer.begin(questioning(ask));

	let state = initialState(spec, plan, "job", new Uint8Array(32), new Float32Array(3));
	const views = [];
	for (let round = 0; round < spec.training.rounds; round++) {
		const own = await loopContribution(
			{ spec, plan },
			round,
			state.parameters,
			epochLoop({ spec, plan }, trainer, data),
		);
		const sum = new Uint32Array(own.length);
		for (let site = 0; site < WHO.participants; site++) addWide(sum, own);
		const applied = applyLoopRound({ spec, plan }, state, { round, sum });
		views.push(evaluationView(applied.metrics));
		state = applied.state;
		if (applied.finished) break;
	}
	return { views, best: state.best };
}

function answerWith(loss: number, more: Facts = {}): Facts {
	return {
		evaluated: TESTED,
		lossSum: TESTED * loss,
		lossSquares: 1,
		correct: 0,
		scoreKind: "none",
		...more,
	};
}

it("adds real numbers in any ring", async () => {
	const values = fc.array(fc.double({ min: -1e30, max: 1e30, noNaN: true }), { minLength: 1, maxLength: 20 });
	const property = fc.property(values, fc.integer({ min: 6, max: 32 }), (terms, modulusBits) => {
		const limbBits = planLimbBits(modulusBits, terms.length);
		const sum = terms
			.map((term) => encodeRealSums([term], limbBits))
			.reduce((total, own) => total.map((value, i) => (value + own[i]!) % 2 ** modulusBits));
		const size = terms.reduce((total, term) => total + Math.abs(term), 0);
		const error = decodeRealSums(sum, limbBits)[0]! - terms.reduce((total, term) => total + term, 0);
		expect(Math.abs(error)).toBeLessThan(1e-14 * size + 1e-27);
	});
	await fc.assert(property, { seed: 1, numRuns: 50 });

	const marked = encodeRealSums([undefined, Number.NaN, -Infinity, 2 ** 136, -(2 ** 135)], 24);
	expect(decodeRealSums(marked, 24)).toEqual([undefined, Number.NaN, Number.NaN, Number.NaN, -(2 ** 135)]);
});

describe("a trainer's loop", () => {
	it.each([1e-6, 64, 1e12, -1000])("stops by a loss of the scale %d, and shows no error", async (scale) => {
		const lossAfter = (rounds: number) => scale + Math.abs(scale * (rounds - 3)) / 10;
		const { views, best } = await runEpochs((_, rounds) => answerWith(lossAfter(rounds)), {
			patience: 2,
		});
		expect(best?.rounds).toBe(3);
		expect(views).toHaveLength(6);
		expect(Object.keys(views[0]!)).toEqual(["evaluationLoss"]);
		expect(views[0]!.evaluationLoss! / lossAfter(0)).toBeCloseTo(1, 12);
	});

	it("reports a loss that is not finite, and counts it as no improvement", async () => {
		const evaluate: Evaluate = (_, rounds) => answerWith(rounds < 2 ? 9 : NO_LOSS_CAP / TESTED);
		const { views, best } = await runEpochs(evaluate, { patience: 2 });
		expect(best?.rounds).toBe(1);
		expect(views.at(-1)).toEqual({ notFinite: ["loss"], stoppedEarly: true });
		expect(metricsText(views[2]!)).toBe("loss not finite");
	});

	it("neither stops nor chooses by a score that is not measured", async () => {
		const { views, best } = await runEpochs(() => answerWith(1), {
			patience: 1,
			keep: { best: { lowest: "error" } },
		});
		expect([views.length, best]).toEqual([8, undefined]);
	});

	it.each([
		[{ scoreKind: "graded", correct: -2 }, 300],
		[{ scoreKind: "hits", correct: 3 }, undefined],
		[{ scoreKind: "graded", correct: 3, correctSquares: 3 }, undefined],
	])("converts the score %j to the mean error %s", async (score, error) => {
		const { views } = await runEpochs(() => answerWith(1, score), { rounds: 1 });
		expect(views[0]!.meanError).toBe(error);
	});

	it("leaves out failing records, and does not clamp a named metric", async () => {
		const answer = { ...answerWith(3), evaluated: 2, "count:value": 3, "total:value": -90 };
		const { views } = await runEpochs(() => answer, { rounds: 1, metrics: { value: [0, 1] } });
		expect(views).toEqual([{ evaluationLoss: 6, namedMetrics: [{ name: "value", value: -30 }] }]);
	});

	it.each([{ evaluated: undefined }, { evaluated: TESTED + 1 }, { evaluated: 0.5 }, { lossSum: "1" }])(
		"refuses the answer %j",
		async (bad) => {
			await expect(runEpochs(() => answerWith(1, bad))).rejects.toMatchObject({
				code: "trainer.no_answer",
			});
		},
	);
});

it("averages an app's metrics at any scale, and marks one that is not finite", async () => {
	const metrics = { large: [0, 1], small: [0, 1], wild: [0, 1], unsent: [0, 1] };
	const spec = flowerJob({ training: { algorithm: "fedavg", rounds: 1, metrics } });
	const reported = (site: number) => ({ large: 1e12, small: 1e-9, wild: site === 1 ? NO_LOSS_CAP : 1 });
	const run = await runFlowerJob(spec, (site) => ({
		weight: 1e6,
		metrics: new Map(Object.entries(reported(site))),
		delta: new Float32Array(3),
	}));
	expect(evaluationView(run.metrics[0]!)).toEqual({
		namedMetrics: [
			{ name: "large", value: 1e12 },
			{ name: "small", value: expect.closeTo(1e-9, 20) },
		],
		notFinite: ["wild"],
	});
});

it.each([{}, { compression: { bits: 4 } }])(
	"does not cap a built-in model's loss or error with %j",
	async (keys) => {
		const description = {
			name: "y",
			label: LABEL,
			features: { scale: "symmetric", columns: { x: { kind: "number", bounds: [0, 1] } } },
		};
		const job = {
			name: "y",
			data: { set: "y", description },
			model: { kind: "linear_regression" },
		};
		const training = { rounds: 2, finalEvaluationShare: 0.8 };
		const spec = resolveJobSpec(checkJobSpec({ ...job, training, privacy: { mechanism: "none" }, ...keys }));
		const labels = Float32Array.from({ length: 100 }, (_, row) => (row % 2 === 0 ? 100 : 200));
		const records = {
			features: Float32Array.from(labels, (_, row) => row / 100),
			labels,
			rows: 100,
			columns: ["x"],
			labelNames: [],
		};
		const data = splitHeldOut(prepare(records, spec.data.description), new Uint8Array(32), 0.2);
		const sites = await TestFederation.create(spec, [data, data, data], WHO);
		const parameters = Float32Array.of(0, 50);
		sites.state = { ...sites.state, parameters };

		const errors = [...data.heldOut.labels].map((label) => 50 - label);
		const mean = (values: number[]) => values.reduce((sum, value) => sum + value) / values.length;
		const truth = {
			loss: expect.closeTo(mean(errors.map((one) => one ** 2))),
			error: expect.closeTo(100 * mean(errors)),
		};
		const trainer = await createTrainer({ model: sites.plan.model });
		const evaluation = await trainer.evaluate(parameters, data.heldOut, sites.plan.lossBound);
		expect(await sites.round()).toMatchObject(truth);

		const sum = finalContribution(spec.privacy, sites.plan.final!, evaluation, new Noise());
		const final = releasedMetrics(sites.plan.final!, { sum, survivors: 1 }, spec.data.description);
		expect(final).toMatchObject({ ...truth, coversSampling: 1 });
		expect(final.errorHigh! - final.error!).toBeGreaterThan(20);
		expect(final.errorHigh! - final.error!).toBeLessThan(50);
		await Promise.all([sites.dispose(), trainer.dispose()]);
	},
);

it("stores a negative loss and the marks with a model", () => {
	const hash = "ab".repeat(32);
	const facts = recordedFacts({
		...evaluationFacts({ loss: -3, ...{ "nan:value": 1 } }, 2),
		...{ participants: 3, parameterCount: 3, canonicalHash: hash, resultHash: hash },
	});
	expect(shownMetrics(facts as never, { spec: regressionJob() })).toEqual({
		evaluationLoss: -3,
		notFinite: ["value"],
		evaluatedRounds: 2,
	});
});

it("discloses the further sums", () => {
	expect(JSON.stringify(trainingDisclosure(regressionJob()))).toContain("squares");
});
