import { expect, it } from "vitest";
import { warningsIn } from "#src/jobs/results/answerWarnings.ts";
import { splitModelAnswer } from "#src/techniques/vertical/convergence.ts";
import { verticalJobSchema } from "#src/techniques/vertical/verticalSpec.ts";

/** An epoch has four rounds, after one for the alignment. */
function answerAfter(
	losses: readonly number[],
	epochs = losses.length,
	privacy: object = { mechanism: "none" },
) {
	const spec = verticalJobSchema.parse({
		name: "trial",
		technique: "vertical_learning",
		data: { set: "trial", records: 64, classes: ["no", "yes"] },
		model: { kind: "split_logistic_regression" },
		training: { epochs },
		privacy,
	});
	return splitModelAnswer(
		spec,
		losses.map((evaluationLoss, epoch) => ({ round: 4 * (epoch + 1), evaluationLoss })),
	);
}

it("warns unless the held-out loss has settled over the second half of the epochs", () => {
	expect(answerAfter([0.7, 0.504, 0.502, 0.5])).toEqual({
		epochs: 4,
		heldOutLoss: 0.5,
		lateLossChange: expect.closeTo(0.004),
	});
	for (const losses of [[0.7, 0.506, 0.502, 0.5], [0.7, 0.5, 0.6, 0.5], [0.5]])
		expect(warningsIn(answerAfter(losses))).toMatchObject([{ code: "fit.not_converged" }]);
});

it("always warns with differential privacy, and has no answer before the last round", () => {
	const noised = { mechanism: "distributed_gaussian", epsilon: 8, delta: 1e-6 };
	expect(warningsIn(answerAfter([0.5, 0.5], 2, noised))).toHaveLength(1);
	expect(answerAfter([0.5, 0.5], 3)).toBeUndefined();
});

it("does not take slow progress for convergence", () => {
	expect(warningsIn(answerAfter([0.692, 0.691, 0.69, 0.689]))).toMatchObject([{ code: "fit.not_converged" }]);
	expect(warningsIn(answerAfter([0.501, 0.5, 0.502, 0.501]))).toEqual([]);
});
