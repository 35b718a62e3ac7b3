import { expect, it } from "vitest";
import { leavesRoundOpen } from "#src/techniques/training/job/loopChoice.ts";
import { applyLoopRound, loopContribution } from "#src/techniques/training/ownLoop/loopRound.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { initialState } from "#src/techniques/training/release/globalState.ts";
import { training } from "#src/techniques/training/technique.ts";
import { flowerJob } from "./flowerSites.ts";

const { flower: _, ...TRAINER } = flowerJob().model as { flower: unknown };
const FEDAVG = { algorithm: "fedavg", rounds: 1 };

function epochJob(sections: object = {}, model: object = {}) {
	return flowerJob({ model: { ...TRAINER, loop: "epoch", buffers: [["mean", [1]]], ...model }, ...sections });
}

it.each([
	[{ serverLearningRate: 0.5 }, 4],
	[{ optimizer: "adam", serverLearningRate: 0.25, momentum: 0.9 }, 0.25],
])("steps the parameters with %j, and only averages the buffers", async (optimizer, stepped) => {
	const spec = epochJob({ training: { ...FEDAVG, ...optimizer } });
	const plan = planTraining(spec, { participants: 3, corruption: 0, minimumSurvivors: 3 });
	const state = initialState(spec, plan, "job", new Uint8Array(32), Float32Array.of(0, 0, 0, 1));
	const sum = await loopContribution({ spec, plan }, 0, state.parameters, {
		evaluate: async () => ({
			weight: 4,
			metrics: new Map(),
			tested: { lossSum: 2, correct: 3, examples: 4 },
		}),
		train: async () => ({ weight: 7, metrics: new Map(), delta: new Float32Array(4).fill(8) }),
	});

	const applied = applyLoopRound({ spec, plan }, state, { round: 0, sum });
	expect([...applied.state.parameters]).toEqual([...new Array(3).fill(expect.closeTo(stepped, 6)), 9]);
	expect(applied.metrics).toEqual({ loss: 0.5, accuracy: 0.75, uncapped: 1 });
});

it.each([
	[{}, true],
	[{ training: { rounds: 3, localBatch: 8, patience: 1 }, aggregation: { updateNormBound: 10 } }, true],
	[{ training: { algorithm: "fedavg" } }, false],
	[{ training: { serverLearningRate: 0.1 } }, false],
	[{ robustness: { mode: "norm_bound" } }, false],
	[{ aggregation: { updateNormBound: 1 } }, false],
	[{ privacy: { epsilon: 1 } }, false],
])("a job file with %j leaves the round open: %s", (keys, isOpen) => {
	expect(leavesRoundOpen({ privacy: { mechanism: "none" }, ...keys })).toBe(isOpen);
});

it.each([
	[{ privacy: { epsilon: 4 } }, {}, "no record-level privacy"],
	[{ training: { ...FEDAVG, localLearningRate: 1 } }, {}, "training.localLearningRate has no effect"],
	[{ training: { ...FEDAVG, keep: { best: { lowest: "error" } } } }, {}, "one of loss, accuracy"],
	[{}, { arguments: { lr: 1 } }, "requires code that is distributed with the job"],
	[{}, { loop: "flare" }, "averages all its arrays"],
])("refuses %j with the model's %j", (sections, model, message) => {
	expect(() => epochJob(sections, model)).toThrow(message);
});

it("reports errors only for sent code without noise", () => {
	const spec = epochJob({ training: { ...FEDAVG, patience: 1 } }, { bundle: true, arguments: { lr: 1 } });
	expect(training.proposed!(spec).model).toMatchObject({ errorReports: true });
	expect(training.proposed!(epochJob()).model).not.toHaveProperty("errorReports");

	const noised = { privacy: { epsilon: 1 }, training: {}, robustness: undefined };
	const job = (more: object) => flowerJob({ ...noised, model: { ...TRAINER, bundle: true, ...more } });
	expect(training.proposed!(job({})).model).not.toHaveProperty("errorReports");
	expect(() => job({ errorReports: true })).toThrow("needs privacy.mechanism none");
});
