/** What one record can do to a private training job, at the edges of its settings. */
import { describe, expect, it } from "vitest";
import { checkAnyJob, checkSignedJob, resolveSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { clippingTargets } from "#src/learning/clipping.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { fromRing } from "#src/privacy/fixedPoint.ts";
import { checkJobSpec, type ResolvedJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { LocalTrainer } from "#src/techniques/training/local/contribution.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { initialState } from "#src/techniques/training/release/globalState.ts";
import { planTuning, tuningSchema } from "#src/techniques/training/tuning.ts";

const ALONE = { participants: 1, corruption: 0, minimumSurvivors: 1 };
const unit = { kind: "number", bounds: [-1, 1] };
const description = {
	name: "table",
	label: { kind: "class", column: "y", classes: ["no", "yes"] },
	features: { scale: "symmetric", columns: { a: unit, b: unit } },
};

const jobFile = (training: object, privacy: object, others: object = {}) => ({
	name: "job",
	technique: "federated_learning",
	data: { set: "table", description },
	model: { kind: "logistic_regression" },
	training,
	privacy: { mechanism: "distributed_gaussian", epsilon: 2, delta: 1e-6, ...privacy },
	...others,
});

const table = (rows: number[][]) => ({
	rows: rows.length,
	features: Float32Array.from(rows.flatMap(([a, b]) => [a!, b!])),
	labels: Float32Array.from(rows, (row) => row[2]!),
	columns: ["a", "b"],
	labelNames: [],
});

/** Returns the norm of a round's update without its noise, in sensitivities. */
async function updateNorm(spec: ResolvedJobSpec, rows: number[][], round = 0): Promise<number> {
	const planned = planTraining(spec, ALONE);
	const plan = { ...planned, noise: planned.noise.map((level) => ({ ...level, parameterSigma: 0 })) };
	const trainer = await createTrainer({ model: plan.model, threads: 1 });
	const site = new LocalTrainer({ spec, plan, trainer, data: { train: table(rows), heldOut: table([]) } });

	const { vector } = await site.contribute(round, initialState(spec, plan, "job", new Uint8Array(32)));
	await trainer.dispose();

	const update = fromRing(vector, plan.encoding.modulusBits).subarray(0, plan.layout.update);
	return Math.hypot(...update) / plan.encoding.sensitivity;
}

describe("a tiny clipping norm", () => {
	const file = (clippingNorm: number) =>
		jobFile({ optimizer: "sgd", rounds: 1, expectedBatch: 10 }, { samplingRate: 1, clippingNorm });

	it("bounds a record at the minimum", async () => {
		const norm = await updateNorm(resolveJobSpec(checkJobSpec(file(1e-9))), [[1, -1, 1]]);
		expect(norm).toBeGreaterThan(0.8);
		expect(norm).toBeLessThanOrEqual(1);
	});

	it.each([0.99e-9, 8e-46])("is refused at %d", (norm) => {
		expect(() => checkAnyJob({ ...file(norm), technique: "differential_privacy" })).toThrow(/below 1e-9/);
		expect(() => checkJobSpec(file(norm))).toThrow(/clippingNorm below 1e-9.*Use a larger norm/);
	});

	it("is refused in a tuning candidate", () => {
		const tuning = tuningSchema.parse({ candidates: [{ clippingNorm: 8e-46 }], epsilon: 2, delta: 1e-6 });
		expect(() => planTuning(checkJobSpec(file(1)), tuning, 10)).toThrow(/clippingNorm below/);
	});

	it("loads in a signed job, which a member refuses", () => {
		const spec = resolveSpecification(checkSignedJob(file(8e-46)));
		expect(() => traitsOf(spec).requireSafe?.(3)).toThrow(/is no longer supported/);
	});

	it("is refused by the engine below the lowest adaptive norm", () => {
		const { model } = planTraining(resolveJobSpec(checkJobSpec(file(1))), ALONE);
		expect(clippingTargets(model, { mode: "flat", norm: 1e-9 / 2 ** 20 })[0]).toBeGreaterThan(0);
		expect(() => clippingTargets(model, { mode: "flat", norm: 2 ** -51 })).toThrow(/at least 2\^-50/);
	});
});

describe("an error while reading records", () => {
	const vanishing = { rounds: 2, localLearningRate: 5e-324, localLearningRateDecay: 0.5 };
	const jobOf = (...keys: Parameters<typeof jobFile>) => resolveJobSpec(checkJobSpec(jobFile(...keys)));

	it.each(["fedavg", "scaffold", "fednova"])(
		"gives an organization a zero update with %s",
		async (algorithm) => {
			const spec = jobOf({ algorithm, ...vanishing }, { unit: "client" });
			expect([await updateNorm(spec, [], 1), await updateNorm(spec, [[1, -1, 1]], 1)]).toEqual([0, 0]);
		},
	);

	it("does not keep a round from completing in personal training", async () => {
		const training = { optimizer: "sgd", rounds: 2, expectedBatch: 10 };
		const spec = jobOf(training, { samplingRate: 1 }, { personalization: { method: "ditto" } });
		const failing = { ...spec, personalization: { ...spec.personalization!, learningRate: 0 } };
		expect(await updateNorm(failing, [[1, -1, 1]])).toBe(await updateNorm(spec, [[1, -1, 1]]));
	});

	it("still shows in a job without differential privacy", async () => {
		const file = { ...jobFile({ algorithm: "fedavg", ...vanishing }, {}), privacy: { mechanism: "none" } };
		const spec = resolveJobSpec(checkJobSpec(file));
		await expect(updateNorm(spec, [[1, -1, 1]], 1)).rejects.toMatchObject({
			code: "learning.invalid_argument",
		});
	});
});
