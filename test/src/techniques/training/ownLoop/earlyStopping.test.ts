import { expect, it } from "vitest";
import { parseOpenJob } from "#src/catalog/protocolChoice.ts";
import { initialOptimizerState } from "#src/learning/optimizer.ts";
import { decodeGlobalState, encodeGlobalState } from "#src/techniques/training/release/globalState.ts";
import { flowerJob, runFlowerJob } from "./flowerSites.ts";

const TRAINING = { algorithm: "fedavg", rounds: 8, metrics: { loss: [0, 9], acc: [0, 9] } };

/** Each round adds 1 to the parameters. The model after n rounds is evaluated as `values[n - 1]`. */
function run(training: object, values: (number | undefined)[]) {
	return runFlowerJob(flowerJob({ training: { ...TRAINING, ...training } }), (_, { kind }, [rounds]) => {
		const value = values[rounds! - 1];
		if (kind === "train") return { weight: 1, metrics: new Map(), delta: Float32Array.of(1, 1, 1) };
		return {
			weight: 1,
			metrics: new Map(value === undefined ? [] : Object.entries({ loss: value, acc: value })),
		};
	});
}

it("stops after as many evaluations without gain as its patience", async () => {
	const { parameters, best, metrics } = await run({ patience: 2 }, [5, 6, 3, 3, 4, 1, 1]);
	expect(best).toMatchObject({ rounds: 3, parameters: Float32Array.of(3, 3, 3) });
	expect(parameters).toEqual(Float32Array.of(5, 5, 5));
	expect(metrics.at(-1)).toMatchObject({ "own:loss": 4, stoppedEarly: 1 });
});

it("runs all rounds without patience, or while the model improves", async () => {
	const highest = await run({ keep: { best: { highest: "acc" } } }, [5, 6, 3, 3, 4, 1, 1]);
	expect([highest.best?.rounds, highest.parameters[0]]).toEqual([2, 8]);
	const improving = await run({ patience: 1 }, [7, 6, 5, 4, 3, 2, 1]);
	expect([improving.best?.rounds, improving.parameters[0]]).toEqual([7, 8]);
});

it("counts only the rounds that evaluate", async () => {
	expect((await run({ patience: 2 }, [1, undefined, undefined, 2, 2])).parameters[0]).toBe(5);
	expect((await run({ patience: 2, evaluateEveryRounds: 2 }, [0, 1, 0, 2, 0, 2, 0])).parameters[0]).toBe(6);
});

it("leaves the state of a job without a best model as it was", async () => {
	expect((await run({}, [3, 2, 1])).best).toBeUndefined();
});

it("stores the best model in the global state, and refuses one of another size", () => {
	const optimizer = initialOptimizerState({ learningRate: 1, momentum: 0 }, 2);
	const best = { rounds: 1, metrics: { loss: 0.5 }, evaluationsSince: 0, parameters: Float32Array.of(3, 4) };
	const stored = (parameters: Float32Array) =>
		encodeGlobalState({ parameters: Float32Array.of(1, 2), optimizer, best: { ...best, parameters } });
	expect(decodeGlobalState(stored(best.parameters), 2).best).toEqual(best);
	expect(() => decodeGlobalState(stored(Float32Array.of(3)), 2)).toThrow("damaged");
});

it("keeps at most 100 checkpoints", () => {
	const keeping = (rounds: number) => flowerJob({ training: { ...TRAINING, rounds, keep: { every: 2 } } });
	expect(keeping(201).training.keep).toEqual({ every: 2 });
	expect(() => keeping(202)).toThrow("Set it to 3 or more");
});

it.each([
	[{ patience: 1, metrics: { acc: [0, 1] } }, "monitors loss, which this job does not report.*one of acc"],
	[{ patience: 1, keep: { best: false } }, "needs a best model"],
	[{ keep: { best: true }, finalEvaluationShare: 1 }, "needs a learning curve"],
])("refuses %j", (training, message) => {
	expect(() => flowerJob({ training: { ...TRAINING, ...training } })).toThrow(new RegExp(message));
});

it("refuses patience for a built-in model, and leaves a trainer's to the node", () => {
	const file = (model: string) =>
		`name: a\ndata: {set: a}\nmodel: ${model}\nprivacy: {mechanism: none}\ntraining: {patience: 2}`;
	expect(() => parseOpenJob(file("{kind: logistic_regression}"), "job.yaml")).toThrow("runs its own loop");
	expect(parseOpenJob(file("{kind: trainer, name: a}"), "job.yaml").training).toEqual({ patience: 2 });
});
