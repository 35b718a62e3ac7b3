import { describe, expect, it } from "vitest";
import { initialParameters } from "#src/learning/model.ts";
import { initialOptimizerState } from "#src/learning/optimizer.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { afterAutomaticRound } from "#src/techniques/training/automatic/automaticRound.ts";
import { initialAutomaticState } from "#src/techniques/training/automatic/automaticState.ts";
import { columnsOfSchema } from "#src/techniques/training/automatic/columns.ts";
import { optimizerOf } from "#src/techniques/training/job/trainingChoice.ts";
import { modelOf } from "#src/techniques/training/plan/plan.ts";
import { training } from "#src/techniques/training/technique.ts";
import {
	batchOf,
	drawsOf,
	mean,
	numbers,
	predictions,
	SIGMA,
	specOf,
	TWO_CLASSES,
} from "../additive/fitting.ts";
import { automaticSum } from "../exactSums.ts";

const COLUMNS = numbers(4, [-10, 10]);

/** Returns the mean predicted risk over the true rate, which is about 5%. */
async function riskRatio(model: object, calibration: boolean): Promise<number> {
	const spec = specOf(COLUMNS, TWO_CLASSES, {
		model,
		training: { rounds: 100, optimizer: "automatic", calibration },
	});
	const job = { spec, model: modelOf(spec), columns: columnsOfSchema(spec.data.description) };
	const { uniform, normal } = drawsOf(5);
	const rows = Array.from({ length: 4000 }, () => [normal(), normal(), normal(), normal()]);
	const batch = batchOf(
		job,
		rows.map((x) => [...x, Number(uniform() < 1 / (1 + Math.exp(3.5 - x[0]!)))]),
	);

	const trainer = await createTrainer({ model: job.model });
	const parameters = initialParameters(job.model, new Uint8Array(32));
	const optimizer = initialOptimizerState(optimizerOf(spec), parameters.length);
	let now = { parameters, optimizer, automatic: initialAutomaticState(job.model, job.columns, parameters) };
	for (let round = 0; round < spec.training.rounds; round++) {
		const sum = await automaticSum(job, trainer, now.automatic, batch, round);
		now = afterAutomaticRound(
			job,
			now,
			{ values: sum.map((value) => value + SIGMA * normal()), sigma: SIGMA, survivors: 1 },
			round,
		);
	}
	await trainer.dispose();
	return mean(await predictions(job, now.parameters, batch)) / mean(batch.labels);
}

describe("calibration", { tags: "slow", timeout: 60_000 }, () => {
	it.each([
		{ kind: "logistic_regression" },
		{ kind: "softmax_regression" },
		{ kind: "multilayer_perceptron", hidden: [4] },
	])("gives a $kind the rate of a rare class", async (model) =>
		expect(Math.abs((await riskRatio(model, true)) - 1)).toBeLessThan(0.15),
	);

	it("is needed", async () => {
		expect(await riskRatio({ kind: "softmax_regression" }, false)).toBeLessThan(0.6);
	});

	it("is the default", () => {
		const proposed = (keys: object) =>
			training.proposed!(specOf(COLUMNS, TWO_CLASSES, { model: { kind: "softmax_regression" }, ...keys }))
				.training;
		expect(proposed({}).calibration).toBe(true);
		expect(proposed({ training: { calibration: false } })).not.toHaveProperty("calibration");
		expect(proposed({ training: { optimizer: "adam" } })).not.toHaveProperty("calibration");
	});

	it("is refused with another optimizer", () => {
		const keys = {
			model: { kind: "softmax_regression" },
			training: { optimizer: "adam", calibration: true },
		};
		expect(() => specOf(COLUMNS, TWO_CLASSES, keys)).toThrow(/needs training.optimizer automatic/);
	});
});
