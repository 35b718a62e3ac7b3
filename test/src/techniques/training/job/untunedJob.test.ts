import { describe, expect, it } from "vitest";
import { checkSignedJob, parseAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import { DECLARED_SIZE } from "#src/jobs/commonDisclosures.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { fitsPublicBatch } from "#src/techniques/training/plan/declaredBatch.ts";
import { training } from "#src/techniques/training/technique.ts";

function proposed(keys: string, kind = "softmax_regression", technique = "federated_learning") {
	const text = `name: digits\ntechnique: ${technique}\ndata: {set: digits-8x8}\nmodel: {kind: ${kind}}\n${keys}`;
	return resolveSpecification(asProposed(parseAnyJob(text, "job.yaml"))) as ResolvedJobSpec;
}

describe("an untuned job", () => {
	it.each(["federated_learning", "differential_privacy"])("needs only an epsilon under %s", (technique) => {
		const spec = proposed("privacy: {epsilon: 2}", "multilayer_perceptron", technique);
		expect(spec.privacy).toMatchObject({ mechanism: "distributed_gaussian", delta: 1e-6, samplingRate: 0.2 });
		expect(spec.model).toMatchObject({ hidden: [32] });
		expect(checkSignedJob(spec)).toEqual(spec);
		expect(() => proposed("privacy: {}", "multilayer_perceptron", technique)).toThrow(/privacy.epsilon/);
	});

	it.each([
		["privacy: {epsilon: 2}", { optimizer: "automatic", momentum: 0.85, rounds: 100 }],
		["privacy: {mechanism: none}", { optimizer: "automatic", momentum: 0 }],
		["training: {rounds: 36}\nprivacy: {epsilon: 2}", { optimizer: "automatic" }],
		["training: {rounds: 35}\nprivacy: {epsilon: 2}", { optimizer: "adam" }],
		["privacy: {epsilon: 2, clipping: adaptive}", { optimizer: "adam" }],
		["training: {schedule: gossip}\nprivacy: {mechanism: none}", { optimizer: "sgd" }],
	])("with %j gets %o", (keys, chosen) => {
		expect(proposed(keys).training).toMatchObject(chosen);
	});

	it.each([
		["training: {optimizer: automatic, rounds: 35}\nprivacy: {epsilon: 2}", /at least 36 training.rounds/],
		["training: {optimizer: automatic}\nprivacy: {epsilon: 2, clipping: adaptive}", /clipping flat/],
		["training: {optimizer: automatic, momentum: 0.9}\nprivacy: {mechanism: none}", /clientMomentum 0/],
	])("is refused with %j", (keys, message) => {
		expect(() => proposed(keys)).toThrow(message);
	});

	it("discloses the statistics that it measures", () => {
		const { items } = training.disclosure(proposed("privacy: {epsilon: 2}"));
		expect(items.find(({ id }) => id === "aggregate")?.what).toMatch(/means.*covariances/);
	});

	it("keeps the settings that it states", () => {
		const spec = proposed("training: {serverLearningRate: 3}\nprivacy: {epsilon: 2, samplingRate: 0.5}");
		expect(spec.training).toMatchObject({ optimizer: "sgd", serverLearningRate: 3, momentum: 0 });
		expect(spec.privacy).toMatchObject({ samplingRate: 0.5 });
	});

	it("is planned for the largest declared size, and discloses that", () => {
		const spec = proposed("privacy: {epsilon: 2}");
		const plan = training.plan(spec, {
			participants: 1,
			corruption: 0,
			minimumSurvivors: 1,
			largestSize: 500,
		});
		expect([500, 501].map((rows) => fitsPublicBatch(spec, rows, plan))).toEqual([true, false]);
		expect(training.disclosure(spec).items).toContain(DECLARED_SIZE);
	});
});

describe("an untuned job with a trainer", () => {
	const hash = `"${"0".repeat(64)}"`;
	const trainer = `trainer, name: ward, code: ${hash}, base: ${hash}, start: ${hash}, layout: [[w, [1]]]`;

	it.each([
		["{}", { rounds: 200, serverLearningRate: 0.014, momentum: 0.5, evaluateEveryRounds: 20 }, 0.1],
		["{rounds: 1600}", { optimizer: "adam", serverLearningRate: 0.005, evaluateEveryRounds: 160 }, 0.2],
		["{rounds: 4}", { serverLearningRate: 0.02, evaluateEveryRounds: 1 }, 0.2],
		["{momentum: 0.9}", { rounds: 100, optimizer: "sgd", serverLearningRate: 1 }, 0.2],
	])("with training %s gets %o, and samples %d", (keys, chosen, samplingRate) => {
		const spec = proposed(`training: ${keys}\nprivacy: {epsilon: 2}`, trainer);
		expect(spec).toMatchObject({ training: chosen, privacy: { samplingRate } });
		expect(checkSignedJob(spec)).toEqual(spec);
	});

	it("gets nothing if it states its rounds and batch", () => {
		const keys = "training: {rounds: 30, expectedBatch: 400}\nprivacy: {epsilon: 2, samplingRate: 0.1}";
		expect(proposed(keys, trainer).training).toMatchObject({
			optimizer: "sgd",
			serverLearningRate: 1,
			momentum: 0,
			evaluateEveryRounds: 1,
		});
	});

	it.each(["0", "many"])("is refused with %s rounds", (rounds) => {
		const keys = `training: {rounds: ${rounds}}\nprivacy: {epsilon: 2}`;
		expect(() => proposed(keys, trainer)).toThrow(/training.rounds/);
	});
});

describe("a job that states its rounds and batch", () => {
	it("gets no untuned settings", () => {
		const spec = proposed(
			"training: {rounds: 5, expectedBatch: 50}\nprivacy: {epsilon: 2, samplingRate: 0.1}",
		);
		expect(spec.training).toMatchObject({ optimizer: "sgd", serverLearningRate: 1, momentum: 0 });
		expect(training.disclosure(spec).items).not.toContain(DECLARED_SIZE);
	});

	it.each([
		[0.5, 0.9],
		[0.9, 0],
	])("with server momentum %d gets client momentum %d", (momentum, clientMomentum) => {
		const spec = proposed(`training: {rounds: 5, momentum: ${momentum}}\nprivacy: {mechanism: none}`);
		expect(spec.robustness).toEqual({ mode: "norm_bound", clientMomentum });
	});
});
