/**
 * Losses and predictions from logits, in double precision and outside the graphs: a few operations
 * per example, the same for every backend.
 */
import { type Model, outputUnits, type Task } from "./model.ts";

/**
 * The loss of one example: squared error (z - y)^2, logistic loss, or softmax cross-entropy in nats.
 * Not finite when a logit is not, or overflows.
 */
export function exampleLoss(task: Task, logits: Float32Array, label: number): number {
	const z = logits[0]!;
	switch (task) {
		case "regression":
			return (z - label) ** 2;
		case "binary":
			// log(1 + e^z) - y z without overflow.
			return Math.max(z, 0) - z * label + Math.log1p(Math.exp(-Math.abs(z)));
		case "multiclass": {
			let largest = z;
			for (let i = 1; i < logits.length; i++) largest = Math.max(largest, logits[i]!);
			let total = 0;
			for (let i = 0; i < logits.length; i++) total += Math.exp(logits[i]! - largest);
			return Math.log(total) + largest - logits[label]!;
		}
	}
}

/** The loss bound of an evaluation that caps nothing. A value that is not finite counts as this, so sums stay numbers. */
export const NO_LOSS_CAP = 2 ** 120;
/** A sum of this size or more has such a term, even if it was divided by a person's number of rows. */
export const NOT_FINITE_FROM = 2 ** 90;

/** Like {@link exampleScore}, but a regression's score falls below 0 if its error exceeds the labels' range. */
export function uncappedScore(task: Task, logits: Float32Array, label: number): number {
	if (task !== "regression") return exampleScore(task, logits, label);
	const distance = Math.abs(logits[0]! - label) / 2;
	return distance < NO_LOSS_CAP ? 1 - distance : -NO_LOSS_CAP;
}

/**
 * Scores a prediction in [0, 1]. Classification scores 1 if correct. Regression scores closeness to the
 * label, where both are in [-1, 1]. The score has the same sensitivity as a count, and resolves small errors
 * better than the squared loss.
 */
export function exampleScore(task: Task, logits: Float32Array, label: number): number {
	if (task !== "regression") return Number(isCorrect(task, logits, label));
	const distance = Math.abs(logits[0]! - label) / 2;
	return Number.isNaN(distance) ? 0 : Math.max(0, 1 - distance);
}

/** Whether the most likely class is the label. Always false for regression. */
export function isCorrect(task: Task, logits: Float32Array, label: number): boolean {
	switch (task) {
		case "regression":
			return false;
		case "binary":
			return Number.isFinite(logits[0]) && (logits[0]! > 0 ? 1 : 0) === label;
		case "multiclass": {
			const own = logits[label]!;
			// Ties go to the first logit. Any NaN counts as a wrong answer.
			for (let i = 0; i < logits.length; i++) {
				if (!(i < label ? logits[i]! < own : logits[i]! <= own)) return false;
			}
			return true;
		}
	}
}

/**
 * Returns row-major predictions: the value (regression), the probability of class 1 (binary) or the
 * probability of each class (multiclass).
 */
export function predictionsFromLogits(model: Model, logits: Float32Array): Float32Array {
	switch (model.task) {
		case "regression":
			return logits.slice();
		case "binary":
			return logits.map((z) => 1 / (1 + Math.exp(-z)));
		case "multiclass": {
			const classes = outputUnits(model);
			const probabilities = new Float32Array(logits.length);
			for (let start = 0; start < logits.length; start += classes) {
				const row = logits.subarray(start, start + classes);
				const largest = row.reduce((a, b) => Math.max(a, b), Number.NEGATIVE_INFINITY);
				let total = 0;
				for (const z of row) total += Math.exp(z - largest);
				row.forEach((z, i) => {
					probabilities[start + i] = Math.exp(z - largest) / total;
				});
			}
			return probabilities;
		}
	}
}
