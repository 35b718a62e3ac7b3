/**
 * Decides whether a split model has converged. It uses only the test losses, which every participant already
 * learns.
 */
import { type AnswerWarning, warningsField } from "../../jobs/results/answerWarnings.ts";
import { scheduleOf } from "./schedule.ts";
import type { VerticalJob } from "./verticalSpec.ts";

/** The held-out loss may vary by this share of its last value over the second half of the epochs. */
const SETTLED_WITHIN = 0.01;
/** A loss drifts if its net change over those epochs is this share of its range there, and of its change over all epochs. */
const DRIFT_SHARE = { ofRange: 0.9, ofAllEpochs: 0.25 };

/**
 * The answer of a split model's job; undefined before its last round.
 * @param rounds the finished rounds, in order; those that end an epoch have a loss
 */
export function splitModelAnswer(
	spec: VerticalJob,
	rounds: readonly { readonly round: number; readonly evaluationLoss?: number | undefined }[],
): object | undefined {
	if (rounds.at(-1)?.round !== scheduleOf(spec).rounds - 1) return undefined;
	const { epochs } = spec.training;
	if (spec.privacy.mechanism !== "none")
		return { epochs, ...warningsField([notConverged("the noise of differential privacy keeps it moving.")]) };
	const losses = rounds.flatMap(({ evaluationLoss }) => evaluationLoss ?? []);
	const late = losses.slice(Math.max(0, Math.floor(losses.length / 2) - 1));
	const heldOutLoss = late.at(-1) ?? null;
	const change = late.length < 2 ? null : Math.max(...late) - Math.min(...late);
	const hasSettled =
		change !== null && change <= SETTLED_WITHIN * heldOutLoss! && !drifts(losses[0]!, late, change);
	const advice =
		"its test loss has not settled. If the loss is falling, raise training.epochs or training.learningRate. If it oscillates, lower the learning rate.";
	return {
		epochs,
		heldOutLoss,
		lateLossChange: change,
		...warningsField([!hasSettled && notConverged(advice)]),
	};
}

/** With small steps a loss moves little but steadily, however far it is from its minimum. */
function drifts(firstLoss: number, late: readonly number[], range: number): boolean {
	const changeFrom = (loss: number) => Math.abs(loss - late.at(-1)!);
	const net = changeFrom(late[0]!);
	return net >= DRIFT_SHARE.ofRange * range && net >= DRIFT_SHARE.ofAllEpochs * changeFrom(firstLoss);
}

function notConverged(why: string): AnswerWarning {
	return { code: "fit.not_converged", message: `The model has not been shown to converge: ${why}` };
}
