/** How private tuning scores a trial on the test set: the sums that get noise, and what the noisy sums say. */
import { AlthingError } from "#crypto/error.ts";
import { type Predictions, widthOf } from "../../learning/measures/predictions.ts";
import { rankedPairs } from "../../learning/measures/ranking.ts";
import type { Batch, Trainer } from "../../learning/trainer.ts";
import { normalQuantile } from "../../statistics/normal.ts";
import type { ResolvedJobSpec } from "./job/jobSpec.ts";
import type { TrainingPlan } from "./plan/trainingPlan.ts";
import { networkOutputs, PREDICTED_ROWS } from "./quality/networkOutputs.ts";

/** The AUC, the number of correct predictions, or a regression's summed loss over minus 8. */
export type TuningMeasure = "auc" | "accuracy" | "loss";

/** Grid of a score's sum, per held-out record. */
const SCORE_UNITS = 1024;
/** One record moves a trial's rounded sums by at most this, in the L2 norm. */
export const SCORE_SENSITIVITY = SCORE_UNITS + 1;
export const MAX_SCORE_SUMS = 2;
/** Grid of {@link pairSums}. It leaves room for their sensitivity, and for rounding two sums. */
const PAIR_UNITS = Math.floor((SCORE_SENSITIVITY - 2) / Math.sqrt(1.25));

/** @throws AlthingError `tuning.unsupported` if a regression is asked for a classifier's score */
export function measureFor({ model }: TrainingPlan, asked: TuningMeasure | undefined): TuningMeasure {
	if (model.task !== "regression") return asked ?? "accuracy";
	if (asked === undefined) return "loss";
	throw new AlthingError(
		"tuning.unsupported",
		`A regression has no ${asked}, and is scored by its loss. Remove score from the tuning file.`,
	);
}

/** Returns a model's exact, whole sums over the test set, of sensitivity {@link SCORE_SENSITIVITY}. */
export async function scoreSums(
	measure: TuningMeasure,
	{ spec, plan, trainer }: { spec: ResolvedJobSpec; plan: TrainingPlan; trainer: Trainer },
	parameters: Float32Array,
	heldOut: Batch,
): Promise<Float64Array> {
	if (measure !== "auc") {
		const { lossSum, correct } = await trainer.evaluate(parameters, heldOut, plan.lossBound);
		return Float64Array.of(
			Math.round((measure === "loss" ? -lossSum / plan.lossBound : correct) * SCORE_UNITS),
		);
	}

	const { label } = spec.data.description;
	const classes = label.kind === "class" ? label.classes.length : 0;
	const [{ inputs }, width] = [plan.model, widthOf({ classes })];
	const predict = networkOutputs(spec, trainer, parameters);
	const features = new Float32Array(PREDICTED_ROWS * inputs);
	const outputs = new Float64Array((heldOut.rows + PREDICTED_ROWS) * width);
	for (let first = 0; first < heldOut.rows; first += PREDICTED_ROWS) {
		features.fill(0).set(heldOut.features.subarray(first * inputs, (first + PREDICTED_ROWS) * inputs));
		outputs.set(await predict(features), first * width);
	}
	return pairSums({ classes, outputs, labels: heldOut.labels.subarray(0, heldOut.rows) });
}

/**
 * Returns how many pairs of records with different labels are ranked rightly, and how many wrongly, each over the number of
 * records n. The AUC is the first's share of both. With more than two classes, each of a pair's two classes decides half of it.
 *
 * A further record adds at most n pairs, x, to at most n² / 2 pairs, n y. The sums move by (x - y) / (n + 1). Neither vector has a
 * negative entry, so the squared norm of that is at most (n² + n² / 4) / (n + 1)², which is below 1.25.
 */
export function pairSums(predictions: Predictions): Float64Array {
	let [right, all] = [0, 0];
	for (const { ordered, positives, negatives } of rankedPairs(predictions)) {
		right += ordered;
		all += positives * negatives;
	}

	const divisor = Math.max(1, predictions.labels.length) * (predictions.classes > 2 ? 2 : 1);
	return Float64Array.of(right, all - right).map((pairs) => Math.round((pairs / divisor) * PAIR_UNITS));
}

/** Returns what trials are ranked by. All share the number of pairs, so the difference ranks them as their AUC does. */
export function meritOf([gained = 0, lost = 0]: Float64Array): number {
	return gained - lost;
}

/**
 * Returns the best trial's score, and an interval that contains its true score with at least 95% confidence. Choosing the best
 * favours positive noise. The lower end therefore holds for all trials at once, by a union bound over their expected number; the
 * number that ran must stay secret.
 * @param sums the trial's noisy sums, each with noise of scale `sigma`
 */
export function scoreOfBest(
	measure: TuningMeasure,
	[gained = 0, lost = 0]: Float64Array,
	{ sigma, meanTrials }: { readonly sigma: number; readonly meanTrials: number },
): { score: number; scoreInterval: [low: number, high: number] } {
	const reach = (tail: number) => -normalQuantile(tail) * sigma;
	const [low, high] = [gained - reach(0.025 / Math.max(1, meanTrials)), gained + reach(0.025)];
	if (measure !== "auc")
		return { score: gained / SCORE_UNITS, scoreInterval: [low / SCORE_UNITS, high / SCORE_UNITS] };

	// At the true AUC, gained - AUC x pairs is noise alone, of scale at most sigma.
	const pairs = gained + lost;
	if (pairs <= 0) return { score: 0.5, scoreInterval: [0, 1] };
	const share = (sum: number) => Math.max(0, Math.min(1, sum / pairs));
	return { score: share(gained), scoreInterval: [share(low), share(high)] };
}
