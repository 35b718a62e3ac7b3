import { expect, it } from "vitest";
import { parseOpenJob } from "#src/catalog/protocolChoice.ts";
import { applyGradient, initialOptimizerState } from "#src/learning/optimizer.ts";
import { checkJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { rateFactorsOf } from "#src/techniques/training/job/learningRateFactors.ts";
import { optimizerOf } from "#src/techniques/training/job/trainingChoice.ts";
import { withFineTuning } from "#src/techniques/training/job/untunedJob.ts";

const HASH = "ab".repeat(32);
const ADAPTER = 100_000;

/** A job file as the node completes it for a trainer with an adapter. */
function submitted(keys: string) {
	const text = `name: notes\ndata: {set: notes}\nmodel: {kind: trainer, name: notes}\nprivacy: {epsilon: 4}\n${keys}`;
	const layout = [
		["adapter", [ADAPTER]],
		["head", [2]],
	];
	const model = { kind: "trainer", name: "notes", code: HASH, base: HASH, start: HASH, layout };
	return checkJobSpec(withFineTuning({ ...parseOpenJob(text, "job.yaml"), model }, { adapter: 0.25 }));
}

it("takes smaller steps in the tensors that a trainer names", () => {
	const spec = submitted("");
	expect(spec.privacy).toMatchObject({ samplingRate: 0.1 });
	const settings = { ...optimizerOf(spec), factors: rateFactorsOf(spec) };
	const count = ADAPTER + 2;
	const state = initialOptimizerState(settings, count);
	const { parameters } = applyGradient(
		settings,
		state,
		new Float32Array(count),
		new Float64Array(count).fill(-1),
	);
	expect(new Set(parameters.subarray(0, ADAPTER)).size).toBe(1);
	expect([...parameters.subarray(-3)]).toEqual([0.0035, 0.014, 0.014].map((step) => expect.closeTo(step, 6)));
});

it.each([
	["training: {rounds: 40}", { adapter: 0.25 }],
	["training: {serverLearningRate: 0.014}", undefined],
	["training: {optimizer: adam}", undefined],
	["training: {learningRateFactors: {head: 0.5}}", { head: 0.5 }],
])("keeps what a job states: %s", (keys, factors) => {
	expect(submitted(keys).training.learningRateFactors).toEqual(factors);
});

it("refuses an unknown tensor", () => {
	expect(() => submitted("training: {learningRateFactors: {other: 0.5}}")).toThrow("names other");
});
