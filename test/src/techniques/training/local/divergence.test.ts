/** Local training that diverges on one record takes as many steps as otherwise. */
import { expect, test } from "vitest";
import { createTrainer, type Trainer } from "#src/learning/trainer.ts";
import { LocalTrainer } from "#src/techniques/training/local/contribution.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { initialState } from "#src/techniques/training/release/globalState.ts";
import { digitsJob, digitsSites, WHO } from "../federation.ts";

/** The starting model overflows only on a record whose first two pixels are set. */
async function steps(personalization: object | undefined, hasRecord: boolean) {
	const spec = digitsJob({
		model: { kind: "multilayer_perceptron", hidden: [8], activation: "relu" },
		privacy: { mechanism: "distributed_gaussian", epsilon: 3, delta: 1e-6, unit: "client" },
		training: {
			algorithm: "fedavg",
			expectedBatch: undefined,
			localEpochs: 5,
			localBatch: 16,
			localLearningRate: 0.05,
		},
		personalization,
	} as never);
	const plan = planTraining(spec, WHO);
	const real = await createTrainer({ model: plan.model });
	let count = 0;
	let diverged = false;
	const trainer = {
		gradientSum(parameters, batch) {
			if (parameters.every(Number.isFinite)) count++;
			return real.gradientSum(parameters, batch).catch((error) => {
				diverged = true;
				throw error;
			});
		},
		evaluate: (...given) => real.evaluate(...given),
	} as Trainer;
	const data = structuredClone(digitsSites(5)[0]!);
	const { features, rows } = data.train;
	const inputs = features.length / rows;
	for (let row = 0; row < rows; row++) features.fill(0, row * inputs, row * inputs + 2);
	if (hasRecord) features.fill(1, 0, 2);
	const state = initialState(spec, plan, "job", new Uint8Array(32));
	// The weights of these pixels are those whose gradient they alone turn on.
	const one = { rows: 1, labels: data.train.labels.slice(0, 1), features: new Float32Array(inputs) };
	const start = state.parameters.map((value) => Math.abs(value) + 0.01);
	const without = (await real.gradientSum(start, one)).sum;
	one.features.fill(1, 0, 2);
	const withIt = (await real.gradientSum(start, one)).sum;
	const ofPixel = (i: number) => without[i] === 0 && withIt[i] !== 0;
	state.parameters.set(start.map((value, i) => (ofPixel(i) ? 3e38 : i < inputs * 8 ? value : value + 1)));
	diverged = false;
	await new LocalTrainer({ spec, plan, data, trainer }).contribute(0, state);
	await real.dispose();
	expect(diverged).toBe(hasRecord);
	return count;
}

test.each([
	["fedavg", undefined],
	["pfedme", { method: "pfedme" }],
	["fedrep", { method: "fedrep" }],
])("%s with unit: client", async (_, personalization) => {
	expect(await steps(personalization, true)).toBe(await steps(personalization, false));
});
